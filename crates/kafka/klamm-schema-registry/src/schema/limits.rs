//! Limits on schemas and payloads, which bound the time, memory and stack space that they can use.

/// The maximum size of a schema's text, in bytes.
pub const MAX_SCHEMA_BYTES: usize = 1 << 20;

/// The maximum nesting depth of a schema or a value.
pub const MAX_DEPTH: usize = 100;

/// The maximum number of schemas that one schema can reference, directly or indirectly.
pub const MAX_REFERENCES: usize = 1000;

/// The maximum length of a chain of references.
pub const MAX_REFERENCE_DEPTH: usize = 50;

/// The maximum size of a schema's text together with that of its direct and indirect references.
pub const MAX_TOTAL_SCHEMA_BYTES: usize = 4 << 20;

/// The maximum size of a payload that is decoded, in bytes.
pub const MAX_PAYLOAD_BYTES: usize = 16 << 20;

/// The maximum number of values in a payload, counting every field and element.
pub const MAX_VALUES: usize = 1_000_000;

/// The maximum number of incompatibilities that one comparison reports.
pub const MAX_INCOMPATIBILITIES: usize = 100;

/// The maximum memory that the decoded form of a payload may need, in bytes.
pub const MAX_DECODED_BYTES: usize = 128 << 20;

/// The maximum number of digits in an Avro decimal.
pub const MAX_DECIMAL_DIGITS: usize = 2000;

/// The maximum length of a full name in an Avro or Protobuf schema, in bytes.
pub const MAX_NAME_BYTES: usize = 512;

/// The maximum number of tokens in a Protobuf schema. A field has about five.
pub const MAX_PROTOBUF_TOKENS: usize = 100_000;

/// The maximum number of types, fields and symbols that a comparison of Avro schemas visits.
pub const MAX_AVRO_COMPARISON_STEPS: usize = 1_000_000;

/// The maximum nesting depth of a Protobuf schema, and the maximum number of parts of its names.
pub const MAX_PROTOBUF_DEPTH: usize = 31;
