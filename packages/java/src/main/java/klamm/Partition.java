package klamm;

import java.util.List;

/**
 * A snapshot of a partition: the controller's metadata and each replica's log.
 *
 * @param topic the topic
 * @param partition the partition index
 * @param leader the leader's node id; -1 if there was none
 * @param leaderEpoch the leader's epoch
 * @param partitionEpoch the partition's epoch
 * @param replicas the replicas, the preferred leader first
 * @param isr the in-sync replicas
 * @param elr the eligible leader replicas
 * @param highWatermark the leader's high watermark; -1 if there was no leader
 * @param logEnd the next offset of the leader's log; -1 if there was no leader
 * @param logs the log of each replica whose broker was running
 */
public record Partition(
    String topic,
    int partition,
    int leader,
    int leaderEpoch,
    int partitionEpoch,
    List<Integer> replicas,
    List<Integer> isr,
    List<Integer> elr,
    long highWatermark,
    long logEnd,
    List<Log> logs) {

  /**
   * A replica's log. End offsets are exclusive.
   *
   * @param broker the replica's broker
   * @param leaderEpoch the leader epoch known to the broker
   * @param logStart the first offset
   * @param logEnd the next offset
   * @param highWatermark the high watermark
   * @param lastStableOffset the first offset of the earliest open transaction, or the high watermark
   */
  public record Log(
      int broker, int leaderEpoch, long logStart, long logEnd, long highWatermark, long lastStableOffset) {
    private static Log of(Json log) {
      return new Log(
          log.get("broker").id(),
          log.get("leader_epoch").id(),
          log.get("log_start_offset").number(),
          log.get("log_end_offset").number(),
          log.get("high_watermark").number(),
          log.get("last_stable_offset").number());
    }
  }

  static Partition of(Json partition) {
    return new Partition(
        partition.get("topic").text(),
        partition.get("partition").id(),
        partition.get("leader").id(),
        partition.get("leader_epoch").id(),
        partition.get("partition_epoch").id(),
        partition.get("replicas").ids(),
        partition.get("isr").ids(),
        partition.get("elr").ids(),
        partition.get("high_watermark").number(),
        partition.get("log_end_offset").number(),
        partition.get("logs").list().stream().map(Log::of).toList());
  }
}
