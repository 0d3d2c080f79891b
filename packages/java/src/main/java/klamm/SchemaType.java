package klamm;

/** The format of a schema in the Schema Registry. */
public enum SchemaType {
  /** An Avro schema. */
  AVRO,
  /** A Protocol Buffers definition. */
  PROTOBUF,
  /** A JSON Schema. */
  JSON
}
