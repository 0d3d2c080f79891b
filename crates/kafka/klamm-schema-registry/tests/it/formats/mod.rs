//! Tests of the schema formats, without the registry around them.

mod avro;
mod avro_compatibility;
mod bad_input;
mod framing;
mod invariants;
mod numbers;
mod pairs;
mod properties;
mod protobuf;
mod protobuf_compatibility;

use std::sync::Arc;

use klamm_schema_registry::schema::{Schema, SchemaType};
use serde_json::Value;

fn parse(kind: SchemaType, text: &str, references: &[(&str, &Arc<Schema>)]) -> Arc<Schema> {
    let references: Vec<_> =
        references.iter().map(|&(name, schema)| (name.to_owned(), schema.clone())).collect();
    Arc::new(Schema::parse(kind, text, &references).unwrap_or_else(|error| panic!("{error}\n{text}")))
}

fn avro(schema: &Value) -> Arc<Schema> {
    parse(SchemaType::Avro, &schema.to_string(), &[])
}

fn proto3(declarations: &str) -> Arc<Schema> {
    parse(SchemaType::Protobuf, &format!("syntax = 'proto3'; package p; {declarations}"), &[])
}

fn proto2(declarations: &str) -> Arc<Schema> {
    parse(SchemaType::Protobuf, &format!("syntax = 'proto2'; package p; {declarations}"), &[])
}

/// Returns the rule and the path of each incompatibility, separated by commas.
fn broken_rules(reader: &Schema, writer: &Schema) -> String {
    let found = reader.incompatibilities(writer);
    found.iter().map(|found| format!("{} {}", found.rule, found.path)).collect::<Vec<_>>().join(", ")
}

#[track_caller]
fn assert_error<T, E: ToString>(result: Result<T, E>, expected: &str) {
    let message = result.err().unwrap_or_else(|| panic!("expected the error {expected:?}")).to_string();
    assert!(message.contains(expected), "{message:?} does not contain {expected:?}");
}
