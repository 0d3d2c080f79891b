//! Avro, Protobuf and JSON schemas with their payloads: any input yields a result or an error, and
//! the stored form of a schema parses to itself.
//!
//! The first byte selects the format. The schema follows, and after a byte 0xff the payload, which
//! is also tried as JSON to encode and as a second schema to compare with.

#![no_main]

#[path = "../../../crates/kafka/klamm-schema-registry/tests/it/formats/invariants.rs"]
mod invariants;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use klamm_schema_registry::schema::{Schema, SchemaType};
use libfuzzer_sys::fuzz_target;

fuzz_target!(|data: &[u8]| {
    let Some((format, data)) = data.split_first() else { return };
    let mut parts = data.splitn(2, |byte| *byte == 0xff);
    let (schema, payload) = (parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
    let (kind, text) = match format % 4 {
        0 => (SchemaType::Avro, String::from_utf8_lossy(schema)),
        1 => (SchemaType::Protobuf, String::from_utf8_lossy(schema)),
        2 => (SchemaType::Protobuf, BASE64_STANDARD.encode(schema).into()),
        _ => (SchemaType::Json, String::from_utf8_lossy(schema)),
    };
    let Some(schema) = invariants::check_schema(kind, &text) else { return };
    invariants::check_payload(&schema, payload);
    if let Ok(other) = Schema::parse(kind, &String::from_utf8_lossy(payload), &[]) {
        schema.incompatibilities(&other);
        other.incompatibilities(&schema);
    }
});
