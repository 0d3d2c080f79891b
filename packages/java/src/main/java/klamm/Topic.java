package klamm;

import java.util.List;

/**
 * A snapshot of a topic.
 *
 * @param name the name
 * @param internal whether it is an internal Kafka topic
 * @param partitions the partitions, in order
 */
public record Topic(String name, boolean internal, List<Partition> partitions) {
  static Topic of(Json topic) {
    return new Topic(
        topic.get("name").text(),
        topic.get("internal").flag(),
        topic.get("partitions").list().stream().map(Partition::of).toList());
  }
}
