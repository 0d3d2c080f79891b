package klamm;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** A record in a partition of a topic. Its key and its value are available as bytes, as text and decoded. */
public final class TopicRecord {
  /** The API's maximum page size. */
  private static final int PAGE = 1000;

  private final int partition;
  private final long offset;
  private final int leaderEpoch;
  private final RecordData key;
  private final RecordData value;
  private final List<Header> headers;
  private final long timestamp;
  private final String timestampType;
  private final boolean control;

  /**
   * A header of a record.
   *
   * @param key the key
   * @param value the value as a string, or null if there is none
   * @param valueBase64 the value in base64, if it is binary
   */
  public record Header(String key, String value, String valueBase64) {
    private static Header of(Json header) {
      RecordData value = RecordData.of(header, "value");
      return new Header(header.get("key").text(), value.text(), value.base64());
    }

    /**
     * Returns the raw value.
     *
     * @return the bytes; null if it has none
     */
    public byte[] valueBytes() {
      if (valueBase64 != null) {
        return Base64.getDecoder().decode(valueBase64);
      }
      return value == null ? null : value.getBytes(StandardCharsets.UTF_8);
    }
  }

  TopicRecord(Json record) {
    partition = record.get("partition").id();
    offset = record.get("offset").number();
    leaderEpoch = record.get("leader_epoch").id();
    key = RecordData.of(record, "key");
    value = RecordData.of(record, "value");
    headers = List.copyOf(record.get("headers").list().stream().map(Header::of).toList());
    timestamp = record.get("timestamp").number();
    // All records share the two possible strings.
    timestampType = record.get("timestamp_type").text().intern();
    control = record.get("control").flag();
  }

  /** Fetches all pages of records. The path must end in {@code ?} or <code>&amp;</code>. */
  static List<TopicRecord> all(Api api, String path) {
    List<TopicRecord> all = new ArrayList<>();
    List<Json> page;
    long from = 0;
    do {
      page = api.get(path + "from=" + from + "&limit=" + PAGE).list();
      page.stream().map(TopicRecord::new).forEach(all::add);
      from = page.isEmpty() ? 0 : page.getLast().get("offset").number() + 1;
    } while (page.size() == PAGE);
    return all;
  }

  /**
   * Returns the record's partition.
   *
   * @return the partition index
   */
  public int partition() {
    return partition;
  }

  /**
   * Returns the record's position in its partition.
   *
   * @return the offset
   */
  public long offset() {
    return offset;
  }

  /**
   * Returns the leader epoch of the record's batch.
   *
   * @return the epoch
   */
  public int leaderEpoch() {
    return leaderEpoch;
  }

  /**
   * Returns the key as UTF-8 text. Invalid bytes are replaced.
   *
   * @return the text, or null if there is none
   */
  public String key() {
    return key.text();
  }

  /**
   * Returns the raw key.
   *
   * @return the bytes, or null if there is none
   */
  public byte[] keyBytes() {
    return key.bytes();
  }

  /**
   * Returns a binary key in base64.
   *
   * @return the encoded bytes, or null unless the key is binary
   */
  public String keyBase64() {
    return key.base64();
  }

  /**
   * Returns the value as UTF-8 text. Invalid bytes are replaced.
   *
   * @return the text, or null for a tombstone
   */
  public String value() {
    return value.text();
  }

  /**
   * Returns the raw value.
   *
   * @return the bytes, or null for a tombstone
   */
  public byte[] valueBytes() {
    return value.bytes();
  }

  /**
   * Returns a binary value in base64.
   *
   * @return the encoded bytes, or null unless the value is binary
   */
  public String valueBase64() {
    return value.base64();
  }

  /**
   * Like {@link #decodedValue()}, for the key.
   *
   * @return the decoded key, or null if there is none
   * @throws KlammException if the key does not match its schema, or is binary without a schema id
   */
  public Object decodedKey() {
    return decode(key, "key");
  }

  /**
   * Returns the value as plain data. A value with a schema id is decoded with that Avro, Protobuf or
   * JSON schema. Any other value is parsed as JSON, or returned as text if it is not JSON.
   *
   * @return a {@code Map}, {@code List}, {@code String} or {@code Boolean}; a {@code Long} for an integer, or
   *     a {@code BigInteger} beyond its range; a {@code Double} for another number; null for a tombstone
   * @throws KlammException if the value does not match its schema, or is binary without a schema id
   */
  public Object decodedValue() {
    return decode(value, "value");
  }

  /**
   * Returns a field of the {@linkplain #decodedValue() decoded value}: {@code field("customer", "id")}.
   *
   * @param path the field's name, after those of the fields that contain it
   * @return the field's value, or null if there is no such field. An integer is a {@code Long}
   * @throws KlammException if the value does not match its schema, or is binary without a schema id
   */
  public Object field(String... path) {
    Object current = decodedValue();
    for (String name : path) {
      current = current instanceof Map<?, ?> fields ? fields.get(name) : null;
    }
    return current;
  }

  /**
   * Returns all headers.
   *
   * @return the headers, in order, including duplicates
   */
  public List<Header> headers() {
    return headers;
  }

  /**
   * Returns the value of the last header with a name, as UTF-8 text.
   *
   * @param name the header's key
   * @return the text, or null if there is no such header or it has no value
   */
  public String header(String name) {
    for (Header header : headers.reversed()) {
      if (header.key().equals(name)) {
        return header.value();
      }
    }
    return null;
  }

  /**
   * Returns the record's timestamp.
   *
   * @return milliseconds since the Unix epoch, or -1 if there is none
   */
  public long timestamp() {
    return timestamp;
  }

  /**
   * Returns whether the producer or the broker has set the timestamp.
   *
   * @return {@code CreateTime} or {@code LogAppendTime}
   */
  public String timestampType() {
    return timestampType;
  }

  /**
   * Returns whether the record is a control record.
   *
   * @return true for a transaction marker
   */
  public boolean control() {
    return control;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof TopicRecord record && components().equals(record.components());
  }

  @Override
  public int hashCode() {
    return Objects.hash(partition, offset, key, value);
  }

  @Override
  public String toString() {
    return "TopicRecord[partition=%d, offset=%d, key=%s, value=%s, headers=%s, timestamp=%d, control=%b]"
        .formatted(partition, offset, key, value, headers, timestamp, control);
  }

  private List<Object> components() {
    return List.of(partition, offset, leaderEpoch, key, value, headers, timestamp, timestampType, control);
  }

  private Object decode(RecordData data, String name) {
    String error = data.decodingError();
    if (error != null) {
      throw new KlammException(
          "UNDECODABLE_RECORD",
          "cannot decode the %s of the record at partition %d, offset %d: %s; use %sBytes() for the raw data"
              .formatted(name, partition, offset, error, name));
    }
    return data.decode();
  }
}
