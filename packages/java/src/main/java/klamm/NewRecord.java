package klamm;

import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A record to produce: {@code NewRecord.of(order).key("o-1").header("trace", "7f").partition(2)}.
 * It is immutable, so each method returns a copy. {@link Klamm#produce(String, Object)} lists the
 * types that a value, a key or a header can have.
 */
public final class NewRecord {
  /** The fields of the record in the control API. */
  private final Map<String, Object> fields;

  private final List<Map<String, Object>> headers;
  private final Map<String, Object> schema;

  private NewRecord(Map<String, Object> fields, List<Map<String, Object>> headers, Map<String, Object> schema) {
    this.fields = fields;
    this.headers = headers;
    this.schema = schema;
  }

  /**
   * Creates a record without a key.
   *
   * @param value the value, or null for a tombstone
   * @return the record
   * @throws IllegalArgumentException if the value is not a string, bytes or plain data
   */
  public static NewRecord of(Object value) {
    return new NewRecord(withData(Map.of(), "value", value), List.of(), Map.of());
  }

  /** Returns the argument if it is a record, and otherwise a record with that value. */
  static NewRecord from(Object valueOrRecord) {
    return valueOrRecord instanceof NewRecord record ? record : of(valueOrRecord);
  }

  /**
   * Sets the key, which selects the partition unless one is set.
   *
   * @param key the key, or null for none
   * @return a copy with the key
   */
  public NewRecord key(Object key) {
    return new NewRecord(withData(fields, "key", key), headers, schema);
  }

  /**
   * Adds a header. Several headers can have the same name.
   *
   * @param name the header's key
   * @param value the header's value, or null for none
   * @return a copy with the header
   */
  public NewRecord header(String name, Object value) {
    List<Map<String, Object>> added = new ArrayList<>(headers);
    added.add(withData(Map.of("key", name), "value", value));
    return new NewRecord(fields, added, schema);
  }

  /**
   * Sets the partition.
   *
   * @param partition the partition index
   * @return a copy with the partition
   */
  public NewRecord partition(int partition) {
    return new NewRecord(with(fields, "partition", partition), headers, schema);
  }

  /**
   * Selects the subject whose schema encodes the value, instead of {@code TOPIC-value}.
   *
   * @param subject a subject in the Schema Registry
   * @return a copy with the subject
   */
  public NewRecord subject(String subject) {
    return new NewRecord(fields, headers, with(schema, "subject", subject));
  }

  /**
   * Selects the version of the value's schema, instead of the latest.
   *
   * @param version a version of the subject, starting at 1
   * @return a copy with the version
   */
  public NewRecord version(int version) {
    return new NewRecord(fields, headers, with(schema, "version", version));
  }

  @Override
  public String toString() {
    return "NewRecord" + Json.write(json());
  }

  Map<String, Object> json() {
    Map<String, Object> json = headers.isEmpty() ? fields : with(fields, "headers", headers);
    return schema.isEmpty() ? json : with(json, "value_schema", schema);
  }

  private static Map<String, Object> with(Map<String, Object> fields, String name, Object value) {
    Map<String, Object> copy = new HashMap<>(fields);
    copy.put(name, value);
    return copy;
  }

  /** Returns a copy in which the field {@code name} has the data as text, or {@code name_base64} has its bytes. */
  private static Map<String, Object> withData(Map<String, Object> fields, String name, Object data) {
    Map<String, Object> copy = new HashMap<>(fields);
    copy.remove(name);
    copy.remove(name + "_base64");
    if (data instanceof byte[] bytes) {
      copy.put(name + "_base64", Base64.getEncoder().encodeToString(bytes));
    } else if (data != null) {
      copy.put(name, PlainData.text(data, name));
    }
    return copy;
  }
}
