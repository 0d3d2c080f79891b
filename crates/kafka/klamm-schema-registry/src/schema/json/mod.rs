//! JSON Schema, drafts 4 to 2020-12.
//!
//! Parsing turns a schema and its references into one graph of subschemas, in which every `$ref` is
//! resolved and all drafts use the same keywords. Compatibility and validation work on that graph.

mod build;
mod compatibility;
mod graph;
mod limits;
mod pattern;
mod resolve;
#[cfg(test)]
mod tests;
mod text;
mod validate;
mod validation_cost;

use std::sync::{Arc, OnceLock};

use serde_json::Value;

use self::graph::Graph;
use self::resolve::Document;
use self::text::KeyOrder;
use self::validate::Validator;
use super::document::{Json, nearest};
use super::{DataError, Incompatibility, InvalidSchema};

pub(super) struct JsonSchema {
    text: String,
    normalized_text: String,
    document: Arc<Document>,
    graph: Graph,
    /// Compiled at first use, since most schemas are only stored and compared.
    validator: OnceLock<Result<Validator, DataError>>,
}

impl JsonSchema {
    pub(super) fn parse(text: &str, references: &[(&str, &Self)]) -> Result<Self, InvalidSchema> {
        let (value, source) = text::parse(text)?;
        let references =
            references.iter().map(|(name, schema)| ((*name).to_owned(), Arc::clone(&schema.document)));
        let document = Arc::new(Document { value, references: references.collect() });
        Ok(Self {
            text: source.print(KeyOrder::AsWritten),
            normalized_text: source.print(KeyOrder::Sorted),
            graph: build::graph(&document)?,
            document,
            validator: OnceLock::new(),
        })
    }

    pub(super) fn text(&self) -> &str {
        &self.text
    }

    pub(super) fn normalized_text(&self) -> String {
        self.normalized_text.clone()
    }

    pub(super) fn incompatibilities(&self, writer: &Self) -> Vec<Incompatibility> {
        compatibility::check(&self.graph, &writer.graph)
    }

    pub(super) fn decode(&self, payload: &[u8]) -> Result<Value, DataError> {
        let value = serde_json::from_slice(payload)
            .map_err(|error| DataError::new(format!("the payload is not JSON: {error}")))?;
        self.validate(&value)?;
        Ok(value)
    }

    pub(super) fn encode(&self, json: &Json) -> Result<Vec<u8>, DataError> {
        self.validate(&json.to_value(nearest))?;
        Ok(format!("{json:#}").into_bytes())
    }

    fn validate(&self, value: &Value) -> Result<(), DataError> {
        validation_cost::check(&self.graph, value)?;
        let validator = self.validator.get_or_init(|| Validator::compile(&self.graph));
        validator.as_ref().map_err(DataError::clone)?.validate(value)
    }
}

/// Shortens user text for a message.
fn abbreviate(text: &str) -> String {
    match text.char_indices().nth(200) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text.to_owned(),
    }
}
