package klamm;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;

/** The key or the value of a {@link TopicRecord}. It keeps the bytes, and derives the other forms on each call. */
final class RecordData {
  private static final RecordData NULL = new RecordData(null, false, null, null);

  private final byte[] bytes;
  private final boolean isBinary;
  /** The JSON that the cluster has decoded with a schema, or null. */
  private final String decoded;
  /** The reason why the data does not match its schema, or null. */
  private final String error;

  private RecordData(byte[] bytes, boolean isBinary, String decoded, String error) {
    this.bytes = bytes;
    this.isBinary = isBinary;
    this.decoded = decoded;
    this.error = error;
  }

  /** Reads the {@code key} or the {@code value} of a record or a header in the control API. */
  static RecordData of(Json record, String name) {
    String text = record.get(name).text();
    String base64 = record.get(name + "_base64").text();
    if (text == null && base64 == null) {
      return NULL;
    }
    byte[] bytes = base64 == null ? text.getBytes(StandardCharsets.UTF_8) : Base64.getDecoder().decode(base64);
    return new RecordData(bytes, base64 != null, record.get("decoded_" + name).text(), record.get(name + "_error").text());
  }

  byte[] bytes() {
    return bytes == null ? null : bytes.clone();
  }

  String text() {
    return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
  }

  String base64() {
    return isBinary ? Base64.getEncoder().encodeToString(bytes) : null;
  }

  /** Returns why {@link #decode} cannot be called, or null if it can. */
  String decodingError() {
    if (error == null && isBinary && decoded == null) {
      return "it is binary, and has no schema id of the cluster's Schema Registry";
    }
    return error;
  }

  /** Returns the data as maps, lists and scalars, or its text if that is not JSON. */
  Object decode() {
    String json = decoded == null ? text() : decoded;
    try {
      return json == null ? null : Json.read(json).value();
    } catch (IllegalArgumentException _) {
      return json;
    }
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof RecordData data && Arrays.equals(bytes, data.bytes);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(bytes);
  }

  @Override
  public String toString() {
    if (decoded != null) {
      return decoded;
    }
    return isBinary ? "base64:" + base64() : String.valueOf(text());
  }
}
