package klamm;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;

/**
 * A record stored in a replica's log.
 *
 * @param offset the offset
 * @param leaderEpoch the leader epoch of its batch
 * @param key the key as a string, or null if there is none
 * @param value the value as a string, or null for a tombstone
 * @param keyBase64 the key in base64, if it is binary
 * @param valueBase64 the value in base64, if it is binary
 * @param control whether the record is a transaction marker
 */
public record LogRecord(
    long offset, int leaderEpoch, String key, String value, String keyBase64, String valueBase64, boolean control) {
  /** The API's maximum page size. */
  private static final int PAGE = 1000;

  /** Fetches all pages of records. The path must end in {@code ?} or <code>&amp;</code>. */
  static <T> List<T> all(Api api, String path, Function<Json, T> parse) {
    List<T> all = new ArrayList<>();
    List<Json> page;
    long from = 0;
    do {
      page = api.get(path + "from=" + from + "&limit=" + PAGE).list();
      page.stream().map(parse).forEach(all::add);
      from = page.isEmpty() ? 0 : page.get(page.size() - 1).get("offset").number() + 1;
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

  static byte[] bytes(String text, String base64) {
    if (base64 != null) {
      return Base64.getDecoder().decode(base64);
    }
    return text == null ? null : text.getBytes(StandardCharsets.UTF_8);
  }
}
