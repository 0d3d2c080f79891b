package klamm;

import java.util.List;

/**
 * A record in a replica's log, with its timestamp and headers.
 *
 * @param record the offset, key and value
 * @param timestamp the timestamp in milliseconds since the Unix epoch, or -1 if there is none
 * @param timestampType {@code CreateTime} or {@code LogAppendTime}
 * @param headers the headers, in order, including duplicates
 */
public record FullRecord(LogRecord record, long timestamp, String timestampType, List<Header> headers) {
  /**
   * A header of a record.
   *
   * @param key the key
   * @param value the value as a string, or null if there is none
   * @param valueBase64 the value in base64, if it is binary
   */
  public record Header(String key, String value, String valueBase64) {
    private static Header of(Json header) {
      return new Header(header.get("key").text(), header.get("value").text(), header.get("value_base64").text());
    }

    /**
     * Returns the raw value.
     *
     * @return the bytes; null if it has none
     */
    public byte[] valueBytes() {
      return LogRecord.bytes(value, valueBase64);
    }
  }

  static FullRecord of(Json record) {
    return new FullRecord(
        LogRecord.of(record),
        record.get("timestamp").number(),
        record.get("timestamp_type").text(),
        record.get("headers").list().stream().map(Header::of).toList());
  }
}
