package klamm;

import java.util.List;

/**
 * A record of a topic, with its partition, timestamp and headers.
 *
 * @param partition the partition index
 * @param record the offset, key and value
 * @param timestamp the timestamp in milliseconds since the Unix epoch, or -1 if there is none
 * @param timestampType {@code CreateTime} or {@code LogAppendTime}
 * @param headers the headers, in order, including duplicates
 */
public record TopicRecord(
    int partition, LogRecord record, long timestamp, String timestampType, List<FullRecord.Header> headers) {
  static TopicRecord of(Json json) {
    FullRecord full = FullRecord.of(json);
    return new TopicRecord(
        json.get("partition").id(), full.record(), full.timestamp(), full.timestampType(), full.headers());
  }

  /**
   * Returns the record's offset.
   *
   * @return the offset in its partition
   */
  public long offset() {
    return record.offset();
  }

  /**
   * Returns the key as a string.
   *
   * @return the key, or null if there is none
   */
  public String key() {
    return record.key();
  }

  /**
   * Returns the value as a string.
   *
   * @return the value, or null for a tombstone
   */
  public String value() {
    return record.value();
  }
}
