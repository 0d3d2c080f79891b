package klamm;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * A record in a partition of a topic.
 *
 * @param partition the partition index
 * @param offset the offset
 * @param leaderEpoch the leader epoch of its batch
 * @param key the key as a string, or null if there is none
 * @param value the value as a string, or null for a tombstone
 * @param keyBase64 the key in base64, if it is binary
 * @param valueBase64 the value in base64, if it is binary
 * @param headers the headers, in order, including duplicates
 * @param timestamp the timestamp in milliseconds since the Unix epoch, or -1 if there is none
 * @param timestampType {@code CreateTime} or {@code LogAppendTime}
 * @param control whether the record is a transaction marker
 */
public record TopicRecord(
    int partition,
    long offset,
    int leaderEpoch,
    String key,
    String value,
    String keyBase64,
    String valueBase64,
    List<Header> headers,
    long timestamp,
    String timestampType,
    boolean control) {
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

  /** Fetches all pages of records. The path must end in {@code ?} or <code>&amp;</code>. */
  static List<TopicRecord> all(Api api, String path) {
    List<TopicRecord> all = new ArrayList<>();
    List<Json> page;
    long from = 0;
    do {
      page = api.get(path + "from=" + from + "&limit=" + PAGE).list();
      page.stream().map(TopicRecord::of).forEach(all::add);
      from = page.isEmpty() ? 0 : page.get(page.size() - 1).get("offset").number() + 1;
    } while (page.size() == PAGE);
    return all;
  }

  static TopicRecord of(Json record) {
    return new TopicRecord(
        record.get("partition").id(),
        record.get("offset").number(),
        record.get("leader_epoch").id(),
        record.get("key").text(),
        record.get("value").text(),
        record.get("key_base64").text(),
        record.get("value_base64").text(),
        record.get("headers").list().stream().map(Header::of).toList(),
        record.get("timestamp").number(),
        record.get("timestamp_type").text(),
        record.get("control").flag());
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

  private static byte[] bytes(String text, String base64) {
    if (base64 != null) {
      return Base64.getDecoder().decode(base64);
    }
    return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
  }
}
