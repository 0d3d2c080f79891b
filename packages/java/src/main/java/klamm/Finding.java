package klamm;

import java.util.List;

/**
 * Something that happened to an application's records, consumers or transactions. A component that
 * does not apply is null, or -1 if it is a number.
 *
 * @param kind a stable name, such as {@code record-lost}
 * @param severity {@code note}, {@code warning} or {@code error}
 * @param breaks the weakest guarantee that is broken: {@code at-least-once} or {@code exactly-once}
 * @param client the {@code client.id} of the affected client
 * @param group the consumer group
 * @param transactionalId the transactional ID
 * @param topic the topic
 * @param partition the partition index
 * @param offsets the affected offsets, limited to the first 100
 * @param count the number of records or occurrences
 * @param atMs the cluster time of the first occurrence
 * @param event the ID of the latest trace event at the first occurrence
 * @param record an excerpt of the first affected record
 * @param message what happened
 * @param cause why it happened
 * @param fault the fault that caused it
 * @param fix the usual fix
 */
public record Finding(
    String kind,
    String severity,
    String breaks,
    String client,
    String group,
    String transactionalId,
    String topic,
    int partition,
    List<Long> offsets,
    long count,
    long atMs,
    long event,
    String record,
    String message,
    String cause,
    FiredFault fault,
    String fix) {

  /**
   * An injected fault that fired, or a crash, power loss or shutdown of a node.
   *
   * @param id the ID of an injected fault, or -1 for a crash, power loss or shutdown
   * @param description a description of the fault
   * @param fired the number of times that it fired
   * @param atMs the cluster time at which it first fired
   * @param event the ID of the trace event of its first firing
   */
  public record FiredFault(int id, String description, long fired, long atMs, long event) {
    static FiredFault of(Json fault) {
      return new FiredFault(
          fault.get("id").id(),
          fault.get("description").text(),
          fault.get("fired").number(),
          fault.get("at_ms").number(),
          fault.get("event").number());
    }
  }

  static Finding of(Json finding) {
    Json fault = finding.get("fault");
    return new Finding(
        finding.get("kind").text(),
        finding.get("severity").text(),
        finding.get("breaks").text(),
        finding.get("client").text(),
        finding.get("group").text(),
        finding.get("transactional_id").text(),
        finding.get("topic").text(),
        finding.get("partition").id(),
        finding.get("offsets").list().stream().map(Json::number).toList(),
        finding.get("count").number(),
        finding.get("at_ms").number(),
        finding.get("event").number(),
        finding.get("record").text(),
        finding.get("message").text(),
        finding.get("cause").text(),
        fault.text() == null ? null : FiredFault.of(fault),
        finding.get("fix").text());
  }

  @Override
  public String toString() {
    return severity + "[" + kind + "]: " + message;
  }
}
