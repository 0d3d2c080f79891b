//! Tests of JSON Schema through the public `Schema` type.

mod compatibility;
mod limits;
mod parsing;
mod properties;
mod validation;

use std::sync::Arc;

use serde_json::Value;

use crate::schema::{Schema, SchemaType};

const DRAFT_4: &str = "http://json-schema.org/draft-04/schema#";
const DRAFT_2020: &str = "https://json-schema.org/draft/2020-12/schema";

fn parse_text(text: &str) -> Result<Schema, String> {
    Schema::parse(SchemaType::Json, text, &[]).map_err(|error| error.to_string())
}

fn parse(schema: &Value) -> Result<Schema, String> {
    parse_text(&schema.to_string())
}

fn parse_with(schema: &Value, references: Vec<(&str, Schema)>) -> Schema {
    let references = references.into_iter().map(|(name, schema)| (name.to_owned(), Arc::new(schema)));
    Schema::parse(SchemaType::Json, &schema.to_string(), &references.collect::<Vec<_>>()).unwrap()
}

fn validate(schema: &Schema, document: &Value) -> Result<(), String> {
    schema.decode(document.to_string().as_bytes()).map(drop).map_err(|error| error.to_string())
}

/// Returns the broken rules as `RULE path`, separated by commas.
fn violations(reader: &Schema, writer: &Schema) -> String {
    let found = reader.incompatibilities(writer);
    found.iter().map(|it| format!("{} {}", it.rule, it.path)).collect::<Vec<_>>().join(", ")
}
