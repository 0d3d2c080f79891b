package klamm;

import java.util.List;

/**
 * A snapshot of a group, as seen by its coordinator.
 *
 * @param id the {@code group.id}
 * @param kind {@code classic}, {@code consumer} or {@code share}
 * @param state Kafka's name for the group state, such as {@code Stable}
 * @param generation the generation ID or group epoch
 * @param protocol the selected assignor, or null
 * @param coordinator the ID of the coordinating broker
 * @param members the members
 * @param offsets the committed offsets
 */
public record Group(
    String id,
    String kind,
    String state,
    int generation,
    String protocol,
    int coordinator,
    List<Member> members,
    List<Offset> offsets) {

  /**
   * A group member.
   *
   * @param id the member id
   * @param clientId the {@code client.id}
   * @param assigned the assigned partitions
   */
  public record Member(String id, String clientId, List<TopicPartition> assigned) {

    /**
     * Creates a member with no assigned partitions.
     *
     * @param id the member id
     * @param clientId the {@code client.id}
     */
    public Member(String id, String clientId) {
      this(id, clientId, List.of());
    }

    static Member of(Json member) {
      return new Member(
          member.get("id").text(),
          member.get("client_id").text(),
          member.get("assigned").list().stream()
              .map(place -> new TopicPartition(place.get("topic").text(), place.get("partition").id()))
              .toList());
    }
  }

  /**
   * A topic name and partition index.
   *
   * @param topic the partition's topic
   * @param partition the partition index
   */
  public record TopicPartition(String topic, int partition) {}

  /**
   * A committed offset.
   *
   * @param topic the partition's topic
   * @param partition its number, from 0
   * @param offset the offset to read from next
   */
  public record Offset(String topic, int partition, long offset) {}

  static Group of(Json group) {
    return new Group(
        group.get("id").text(),
        group.get("kind").text(),
        group.get("state").text(),
        group.get("generation").id(),
        group.get("protocol").text(),
        group.get("coordinator").id(),
        group.get("members").list().stream().map(Member::of).toList(),
        group.get("offsets").list().stream()
            .map(
                offset ->
                    new Offset(offset.get("topic").text(), offset.get("partition").id(), offset.get("offset").number()))
            .toList());
  }

  /**
   * Returns the group's committed offset for a partition.
   *
   * @param topic the partition's topic
   * @param partition the partition index
   * @return the next offset to read, or -1 if none is committed
   */
  public long committed(String topic, int partition) {
    return offsets.stream()
        .filter(offset -> offset.topic().equals(topic) && offset.partition() == partition)
        .mapToLong(Offset::offset)
        .findFirst()
        .orElse(-1);
  }
}
