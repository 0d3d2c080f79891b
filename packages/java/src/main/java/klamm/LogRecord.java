package klamm;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;

/**
 * A record stored in a replica's log. {@link #equals} ignores the timestamp and the headers.
 *
 * @param offset the offset
 * @param leaderEpoch the leader epoch of its batch
 * @param key the key as a string, or null if there is none
 * @param value the value as a string, or null for a tombstone
 * @param keyBase64 the key in base64, if it is binary
 * @param valueBase64 the value in base64, if it is binary
 * @param control whether the record is a transaction marker
 * @param timestamp the timestamp in milliseconds since the Unix epoch, or -1 if there is none
 * @param timestampType {@code CreateTime} or {@code LogAppendTime}
 * @param headers the headers, in order, including duplicates
 */
public record LogRecord(
    long offset,
    int leaderEpoch,
    String key,
    String value,
    String keyBase64,
    String valueBase64,
    boolean control,
    long timestamp,
    String timestampType,
    List<Header> headers) {
  /** The API's maximum page size. */
  private static final int PAGE = 1000;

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
      return bytes(value, valueBase64);
    }
  }

  /**
   * Creates a record without a timestamp or headers, to compare others with.
   *
   * @param offset the offset
   * @param leaderEpoch the leader epoch of its batch
   * @param key the key as a string, or null if there is none
   * @param value the value as a string, or null for a tombstone
   * @param keyBase64 the key in base64, if it is binary
   * @param valueBase64 the value in base64, if it is binary
   * @param control whether the record is a transaction marker
   */
  public LogRecord(
      long offset, int leaderEpoch, String key, String value, String keyBase64, String valueBase64, boolean control) {
    this(offset, leaderEpoch, key, value, keyBase64, valueBase64, control, -1, "CreateTime", List.of());
  }

  /** Fetches all pages of records. The path must end in {@code ?} or <code>&amp;</code>. */
  static List<LogRecord> all(Api api, String path) {
    List<LogRecord> all = new ArrayList<>();
    List<Json> page;
    long from = 0;
    do {
      page = api.get(path + "from=" + from + "&limit=" + PAGE).list();
      page.stream().map(LogRecord::of).forEach(all::add);
      from = all.isEmpty() ? 0 : all.get(all.size() - 1).offset() + 1;
    } while (page.size() == PAGE);
    return all;
  }

  static LogRecord of(Json record) {
    return new LogRecord(
        record.get("offset").number(),
        record.get("leader_epoch").id(),
        record.get("key").text(),
        record.get("value").text(),
        record.get("key_base64").text(),
        record.get("value_base64").text(),
        record.get("control").flag(),
        record.get("timestamp").number(),
        record.get("timestamp_type").text(),
        record.get("headers").list().stream().map(Header::of).toList());
  }

  /**
   * Returns the raw key.
   *
   * @return the bytes; null if it has none
   */
  public byte[] keyBytes() {
    return bytes(key, keyBase64);
  }

  /**
   * Returns the raw value.
   *
   * @return the bytes; null for a tombstone
   */
  public byte[] valueBytes() {
    return bytes(value, valueBase64);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof LogRecord record && comparedFields().equals(record.comparedFields());
  }

  @Override
  public int hashCode() {
    return comparedFields().hashCode();
  }

  private List<Object> comparedFields() {
    return Arrays.asList(offset, leaderEpoch, key, value, keyBase64, valueBase64, control);
  }

  private static byte[] bytes(String text, String base64) {
    if (base64 != null) {
      return Base64.getDecoder().decode(base64);
    }
    return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
  }
}
