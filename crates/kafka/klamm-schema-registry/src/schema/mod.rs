//! Avro, Protobuf and JSON Schema behind one type: parsing, compatibility, decoding and encoding.

mod avro;
mod data;
mod document;
mod error;
mod json;
pub mod limits;
mod protobuf;

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

use klamm_sorted::SortedSet;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use self::avro::AvroSchema;
pub(crate) use self::document::without_comments;
pub use self::error::{DataError, Incompatibility, InvalidSchema};
use self::json::JsonSchema;
use self::limits::{
    MAX_INCOMPATIBILITIES, MAX_PAYLOAD_BYTES, MAX_REFERENCE_DEPTH, MAX_REFERENCES, MAX_SCHEMA_BYTES,
    MAX_TOTAL_SCHEMA_BYTES,
};
use self::protobuf::ProtobufSchema;

/// A schema format, which the REST API calls `schemaType`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
#[non_exhaustive]
pub enum SchemaType {
    /// Apache Avro, the default of the REST API.
    #[default]
    Avro,
    /// Protocol Buffers.
    Protobuf,
    /// JSON Schema.
    Json,
}

impl SchemaType {
    /// Returns the name in the REST API: `AVRO`, `PROTOBUF` or `JSON`.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Avro => "AVRO",
            Self::Protobuf => "PROTOBUF",
            Self::Json => "JSON",
        }
    }
}

impl fmt::Display for SchemaType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl FromStr for SchemaType {
    type Err = InvalidSchema;

    fn from_str(name: &str) -> Result<Self, InvalidSchema> {
        [Self::Avro, Self::Protobuf, Self::Json].into_iter().find(|kind| kind.as_str() == name).ok_or_else(
            || InvalidSchema::new(format!("unknown schema type {name:?}; use AVRO, PROTOBUF or JSON")),
        )
    }
}

/// A parsed schema, together with the schemas that it references.
pub struct Schema {
    format: Format,
    references: Vec<Arc<Self>>,
    /// The length of the longest chain of references that starts here.
    reference_depth: usize,
}

enum Format {
    Avro(Box<AvroSchema>),
    Protobuf(Box<ProtobufSchema>),
    Json(Box<JsonSchema>),
}

impl Schema {
    /// Parses `text`. `references` has the name and the schema of each direct reference.
    ///
    /// A Protobuf schema is either `.proto` source or a base64 `FileDescriptorProto`. Nothing is
    /// read from the disk or the network.
    pub fn parse(
        kind: SchemaType,
        text: &str,
        references: &[(String, Arc<Self>)],
    ) -> Result<Self, InvalidSchema> {
        let reference_depth = check_limits(text, references)?;
        let format = match kind {
            SchemaType::Avro => {
                let references = of_type(kind, references, |format| match format {
                    Format::Avro(schema) => Some(&**schema),
                    _ => None,
                })?;
                Format::Avro(Box::new(AvroSchema::parse(text, &references)?))
            }
            SchemaType::Protobuf => {
                let references = of_type(kind, references, |format| match format {
                    Format::Protobuf(schema) => Some(&**schema),
                    _ => None,
                })?;
                Format::Protobuf(Box::new(ProtobufSchema::parse(text, &references)?))
            }
            SchemaType::Json => {
                let references = of_type(kind, references, |format| match format {
                    Format::Json(schema) => Some(&**schema),
                    _ => None,
                })?;
                Format::Json(Box::new(JsonSchema::parse(text, &references)?))
            }
        };
        let schemas = references.iter().map(|(_, schema)| Arc::clone(schema)).collect();
        let schema = Self { format, references: schemas, reference_depth };
        // The registry parses the stored text again after a restart.
        check_limits(schema.text(), references)?;
        Ok(schema)
    }

    /// Returns the schema's format.
    pub fn kind(&self) -> SchemaType {
        match self.format {
            Format::Avro(_) => SchemaType::Avro,
            Format::Protobuf(_) => SchemaType::Protobuf,
            Format::Json(_) => SchemaType::Json,
        }
    }

    /// Returns the text that the registry stores, returns and hashes.
    pub fn text(&self) -> &str {
        match &self.format {
            Format::Avro(schema) => schema.text(),
            Format::Protobuf(schema) => schema.text(),
            Format::Json(schema) => schema.text(),
        }
    }

    /// Returns the text that the registry stores with `normalize=true`.
    pub fn normalized_text(&self) -> String {
        match &self.format {
            Format::Avro(schema) => schema.normalized_text(),
            Format::Protobuf(schema) => schema.normalized_text(),
            Format::Json(schema) => schema.normalized_text(),
        }
    }

    /// Returns an Avro schema with its references inlined, or `None` for other formats.
    pub fn resolved_text(&self) -> Option<String> {
        match &self.format {
            Format::Avro(schema) => Some(schema.resolved_text()),
            Format::Protobuf(_) | Format::Json(_) => None,
        }
    }

    /// Returns a Protobuf schema as a base64 `FileDescriptorProto`, or `None` for other formats.
    pub fn serialized(&self) -> Option<String> {
        match &self.format {
            Format::Protobuf(schema) => Some(schema.serialized()),
            Format::Avro(_) | Format::Json(_) => None,
        }
    }

    /// Returns the reasons why this schema cannot read data that was written with `writer`. The
    /// list is empty if the schemas are compatible.
    pub fn incompatibilities(&self, writer: &Self) -> Vec<Incompatibility> {
        let mut found = match (&self.format, &writer.format) {
            (Format::Avro(reader), Format::Avro(writer)) => reader.incompatibilities(writer),
            (Format::Protobuf(reader), Format::Protobuf(writer)) => reader.incompatibilities(writer),
            (Format::Json(reader), Format::Json(writer)) => reader.incompatibilities(writer),
            _ => vec![Incompatibility {
                path: "#".to_owned(),
                rule: "SCHEMA_TYPE_CHANGED",
                message: format!("the reader's schema is {}, the writer's is {}", self.kind(), writer.kind()),
            }],
        };
        found.truncate(MAX_INCOMPATIBILITIES);
        found
    }

    /// Decodes the bytes that follow the schema id. For Protobuf, they start with the message
    /// indexes, unless the serializer omits those.
    pub fn decode(&self, payload: &[u8]) -> Result<Value, DataError> {
        if payload.len() > MAX_PAYLOAD_BYTES {
            return Err(DataError::new(format!(
                "the payload has {} bytes; at most {MAX_PAYLOAD_BYTES} are decoded",
                payload.len()
            )));
        }
        match &self.format {
            Format::Avro(schema) => schema.decode(payload),
            Format::Protobuf(schema) => schema.decode(payload),
            Format::Json(schema) => schema.decode(payload),
        }
    }

    /// Like [`Schema::decode`], but returns JSON text as [`Schema::to_json`] formats it. Unlike a
    /// [`Value`], it keeps all digits of the numbers in a JSON document.
    pub fn decode_to_json(&self, payload: &[u8]) -> Result<String, DataError> {
        let value = self.decode(payload)?;
        match &self.format {
            Format::Json(_) => Ok(format!("{:#}", parse_data(payload)?)),
            Format::Avro(_) | Format::Protobuf(_) => Ok(self.to_json(&value)),
        }
    }

    /// Formats a result of [`Schema::decode`] as JSON. The fields of Avro records are in the
    /// schema's order, and all other keys are sorted.
    pub fn to_json(&self, value: &Value) -> String {
        match &self.format {
            Format::Avro(schema) => schema.to_json(value),
            Format::Protobuf(_) | Format::Json(_) => value.to_string(),
        }
    }

    /// Encodes `value` as the bytes that follow the schema id. `message` selects a message of a
    /// Protobuf schema by name; the default is the first one.
    pub fn encode(&self, value: &Value, message: Option<&str>) -> Result<Vec<u8>, DataError> {
        self.encode_json(value.to_string().as_bytes(), message)
    }

    /// Like [`Schema::encode`], for JSON text. Integers and decimals keep all their digits.
    pub fn encode_json(&self, text: &[u8], message: Option<&str>) -> Result<Vec<u8>, DataError> {
        let json = parse_data(text)?;
        match (&self.format, message) {
            (Format::Protobuf(schema), _) => schema.encode(&json, message),
            (_, Some(message)) => Err(DataError::new(format!(
                "the message name {message:?} applies only to PROTOBUF schemas, but this schema is {}",
                self.kind()
            ))),
            (Format::Avro(schema), None) => schema.encode(&json),
            (Format::Json(schema), None) => schema.encode(&json),
        }
    }
}

/// Parses a key or a value, and sorts its keys.
fn parse_data(text: &[u8]) -> Result<document::Json, DataError> {
    // The outermost value does not count as nested.
    let parse = |text| document::parse(text, limits::MAX_DEPTH + 1);
    let json = str::from_utf8(text).map_err(|error| error.to_string()).and_then(parse);
    let mut json = json.map_err(|error| DataError::new(format!("invalid JSON: {error}")))?;
    json.sort_keys();
    Ok(json)
}

impl fmt::Debug for Schema {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Schema").field("kind", &self.kind()).field("text", &self.text()).finish()
    }
}

/// Checks the size of `text` and its references, and returns the depth of the references.
fn check_limits(text: &str, references: &[(String, Arc<Schema>)]) -> Result<usize, InvalidSchema> {
    if text.len() > MAX_SCHEMA_BYTES {
        return Err(InvalidSchema::new(format!(
            "the schema has {} bytes; the limit is {MAX_SCHEMA_BYTES}",
            text.len()
        )));
    }
    let depth = references.iter().map(|(_, schema)| schema.reference_depth + 1).max().unwrap_or(0);
    if depth > MAX_REFERENCE_DEPTH {
        return Err(InvalidSchema::new(format!(
            "the schema has a chain of {depth} references; the limit is {MAX_REFERENCE_DEPTH}"
        )));
    }
    let mut pending: Vec<&Arc<Schema>> = references.iter().map(|(_, schema)| schema).collect();
    // A caller may have parsed the same reference more than once.
    let (mut visited, mut texts) = (SortedSet::new(), SortedSet::new());
    while let Some(schema) = pending.pop() {
        if visited.insert(Arc::as_ptr(schema)) {
            texts.insert(schema.text());
            pending.extend(&schema.references);
        }
    }
    let count = texts.len().max(references.len());
    if count > MAX_REFERENCES {
        return Err(InvalidSchema::new(format!(
            "the schema has {count} direct and indirect references; the limit is {MAX_REFERENCES}"
        )));
    }
    let bytes = text.len() + texts.iter().map(|text| text.len()).sum::<usize>();
    if bytes > MAX_TOTAL_SCHEMA_BYTES {
        return Err(InvalidSchema::new(format!(
            "the schema and its references have {bytes} bytes; the limit is {MAX_TOTAL_SCHEMA_BYTES}"
        )));
    }
    Ok(depth)
}

/// Returns the references as schemas of one format, or an error for the first of another format.
fn of_type<'a, T>(
    kind: SchemaType,
    references: &'a [(String, Arc<Schema>)],
    select: impl Fn(&'a Format) -> Option<&'a T>,
) -> Result<Vec<(&'a str, &'a T)>, InvalidSchema> {
    let typed = references.iter().map(|(name, schema)| match select(&schema.format) {
        Some(selected) => Ok((name.as_str(), selected)),
        None => Err(InvalidSchema::new(format!(
            "the reference {name:?} is of type {}; it must have the schema's type, {kind}",
            schema.kind()
        ))),
    });
    typed.collect()
}
