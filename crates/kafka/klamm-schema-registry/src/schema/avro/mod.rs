//! Avro schemas, as defined by the Avro 1.12 specification.

mod compatibility;
mod decimal;
mod decode;
mod encode;
mod order;
mod parse;
mod print;
mod types;

use serde_json::Value;

use self::order::Ordered;
use self::print::Form;
use self::types::{Definitions, Type};
use super::document::{self, Json};
use super::{DataError, Incompatibility, InvalidSchema};

pub(super) struct AvroSchema {
    text: String,
    root: Type,
    /// The named types that this schema defines.
    own: Definitions,
    /// The named types of this schema and of all its references.
    all: Definitions,
}

impl AvroSchema {
    /// Parses `text`, which can use all named types of the references.
    ///
    /// If a name has several definitions, the schema's own one applies, then that of a direct
    /// reference, then that of an indirect one.
    pub(super) fn parse(text: &str, references: &[(&str, &Self)]) -> Result<Self, InvalidSchema> {
        let mut all = Definitions::new();
        let direct = references.iter().map(|(_, reference)| &reference.own);
        let indirect = references.iter().map(|(_, reference)| &reference.all);
        for (name, definition) in direct.chain(indirect).flatten() {
            all.entry(name.clone()).or_insert_with(|| definition.clone());
        }
        let invalid = |message| InvalidSchema::new(format!("invalid Avro schema: {message}"));
        let (root, own) = parse::parse(
            &document::parse(&document::without_comments(text), super::limits::MAX_DEPTH).map_err(invalid)?,
            &mut all,
        )
        .map_err(invalid)?;
        let mut schema = Self { text: String::new(), root, own, all };
        if !references.is_empty() {
            print::print(&schema, Form::Resolved).map_err(invalid)?;
        }
        schema.text = print::print(&schema, Form::Stored).map_err(invalid)?;
        Ok(schema)
    }

    pub(super) fn text(&self) -> &str {
        &self.text
    }

    pub(super) fn normalized_text(&self) -> String {
        print::print(self, Form::Normalized).expect("the stored form has the same depth")
    }

    pub(super) fn resolved_text(&self) -> String {
        print::print(self, Form::Resolved).expect("the depth was checked when the schema was parsed")
    }

    pub(super) fn incompatibilities(&self, writer: &Self) -> Vec<Incompatibility> {
        compatibility::check(self, writer)
    }

    pub(super) fn decode(&self, payload: &[u8]) -> Result<Value, DataError> {
        Ok(decode::decode(self, payload)?)
    }

    pub(super) fn to_json(&self, value: &Value) -> String {
        serde_json::to_string(&Ordered { definitions: &self.all, ty: &self.root, value })
            .expect("all keys are strings")
    }

    pub(super) fn encode(&self, value: &Json) -> Result<Vec<u8>, DataError> {
        Ok(encode::encode(self, value)?)
    }
}
