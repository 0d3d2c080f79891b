package klamm;

import java.util.List;
import java.util.StringJoiner;

/**
 * The state of the whole cluster at one point in time.
 *
 * @param kafkaVersion the emulated Kafka version
 * @param klammVersion the version of klamm
 * @param activeController the ID of the active controller, or -1 if there was none
 * @param ready whether every node was running and ready
 * @param nodes every broker and controller
 * @param topics all topics, including internal ones
 * @param groups every group
 * @param connections the number of open client connections
 */
public record Snapshot(
    String kafkaVersion,
    String klammVersion,
    int activeController,
    boolean ready,
    List<NodeState> nodes,
    List<Topic> topics,
    List<Group> groups,
    int connections) {
  static Snapshot of(Json snapshot) {
    Json cluster = snapshot.get("cluster");
    return new Snapshot(
        cluster.get("kafka_version").text(),
        cluster.get("klamm_version").text(),
        cluster.get("active_controller").id(),
        cluster.get("ready").flag(),
        cluster.get("nodes").list().stream().map(NodeState::of).toList(),
        snapshot.get("topics").list().stream().map(Topic::of).toList(),
        snapshot.get("groups").list().stream().map(Group::of).toList(),
        snapshot.get("connections").id());
  }

  /** Formats one line per node, non-internal partition and group. */
  @Override
  public String toString() {
    StringBuilder out = new StringBuilder();
    for (NodeState node : nodes) {
      out.append(String.format("%s %d  %s%n", node.role(), node.id(), node.state()));
    }
    for (Topic topic : topics) {
      for (Partition partition : topic.internal() ? List.<Partition>of() : topic.partitions()) {
        out.append(
            String.format(
                "%s-%d  leader %s  epoch %d  ISR %s  log end %d  high watermark %d%n",
                topic.name(),
                partition.partition(),
                partition.leader() < 0 ? "none" : partition.leader(),
                partition.leaderEpoch(),
                partition.isr(),
                partition.logEnd(),
                partition.highWatermark()));
      }
    }
    for (Group group : groups) {
      StringJoiner offsets = new StringJoiner(", ").setEmptyValue("none");
      for (Group.Offset offset : group.offsets()) {
        offsets.add(offset.topic() + "-" + offset.partition() + " at " + offset.offset());
      }
      out.append(
          String.format(
              "group %s  %s  generation %d  %d members  committed offsets %s%n",
              group.id(), group.state(), group.generation(), group.members().size(), offsets));
    }
    return out.toString().stripTrailing();
  }
}
