//! Encodes JSON keys and values with the schema of a subject.

use crate::Server;

/// The part of a record that a schema describes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Field {
    Key,
    Value,
}

impl Field {
    /// Returns `key` or `value`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Key => "key",
            Self::Value => "value",
        }
    }
}

/// The encoders of keys and values. Without an encoder, the input is produced as it is.
#[derive(Default)]
pub struct Encoders {
    pub key: Option<Encoder>,
    pub value: Option<Encoder>,
}

/// The schema for a key or a value. The default is the latest version of the subject `TOPIC-key` or
/// `TOPIC-value`, or no schema if that does not exist.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct SchemaChoice {
    pub subject: Option<String>,
    pub version: Option<u32>,
    /// The name of a Protobuf message, if it is not the schema's first.
    pub message: Option<String>,
}

impl SchemaChoice {
    /// Returns the result for a cluster without a Schema Registry.
    fn without_registry(&self) -> Result<Option<Encoder>, String> {
        if *self == Self::default() {
            return Ok(None);
        }
        Err("a schema is selected, but the cluster has no Schema Registry; start it with one".to_owned())
    }
}

impl Encoders {
    /// Returns encoders for the latest versions of the subjects `TOPIC-key` and `TOPIC-value`,
    /// where those exist.
    pub fn of_topic(server: &Server, topic: &str) -> Result<Self, String> {
        let find = |field| Encoder::find(server, topic, field, &SchemaChoice::default());
        Ok(Self { key: find(Field::Key)?, value: find(Field::Value)? })
    }
}

type Encode = dyn Fn(&[u8]) -> Result<Vec<u8>, String> + Send + Sync;

/// An encoder for one schema.
pub struct Encoder {
    /// The header in which a record can have its schema id instead.
    pub(crate) id_header: &'static str,
    encode: Box<Encode>,
}

impl Encoder {
    /// Returns the schema id and the encoded JSON. The error is human-readable.
    pub(crate) fn encode(&self, json: &[u8]) -> Result<Vec<u8>, String> {
        (self.encode)(json)
    }

    /// Encodes text as JSON, or else as one string, so that a key of the schema `"string"` needs no
    /// quotes. An invalid object or array remains an error, although many schemas allow any string.
    pub(crate) fn encode_text(&self, text: &[u8]) -> Result<Vec<u8>, String> {
        if matches!(text.trim_ascii_start(), [b'{' | b'[', ..]) {
            return self.encode(text);
        }
        self.encode(text).or_else(|error| {
            let string = serde_json::Value::from(String::from_utf8_lossy(text)).to_string();
            self.encode(string.as_bytes()).map_err(|_| error)
        })
    }
}

#[cfg(not(feature = "schema-registry"))]
impl Encoder {
    pub(crate) fn find(_: &Server, _: &str, _: Field, choice: &SchemaChoice) -> Result<Option<Self>, String> {
        choice.without_registry()
    }
}

#[cfg(feature = "schema-registry")]
mod with_schemas {
    use std::sync::Arc;

    use klamm_schema_registry::framing::{self, KEY_SCHEMA_ID_HEADER, VALUE_SCHEMA_ID_HEADER};
    use klamm_schema_registry::schema::Schema;
    use serde::de::IgnoredAny;

    use super::{Encoder, Field, SchemaChoice, Server};

    impl Encoder {
        /// Returns the encoder for a field of a topic's records, if a schema applies.
        pub(crate) fn find(
            server: &Server,
            topic: &str,
            field: Field,
            choice: &SchemaChoice,
        ) -> Result<Option<Self>, String> {
            let Some(hosted) = server.schema_registry() else { return choice.without_registry() };
            let subject = choice.subject.clone().unwrap_or_else(|| format!("{topic}-{}", field.name()));
            hosted.inspect(|registry| {
                let invalid = |error| format!("subject {subject}: {error}");
                let version = match registry.by_subject(&subject, choice.version) {
                    Err(_) if *choice == SchemaChoice::default() => return Ok(None),
                    found => found.map_err(invalid)?,
                };
                let schema = registry.schema(&version).map_err(invalid)?;
                Ok(Some(Self::new(field, subject.clone(), version.id, schema, choice.message.clone())))
            })
        }

        /// Creates an encoder for the schema with this id. `message` selects one of a Protobuf
        /// schema.
        pub fn new(
            field: Field,
            subject: String,
            id: u32,
            schema: Arc<Schema>,
            message: Option<String>,
        ) -> Self {
            let name = field.name();
            let encode = move |json: &[u8]| match schema.encode_json(json, message.as_deref()) {
                Ok(body) => Ok(framing::frame(id, &body)),
                Err(error) => Err(match serde_json::from_slice::<IgnoredAny>(json) {
                    Ok(_) => format!("the {name} does not match schema {id} of {subject}: {error}"),
                    Err(error) => format!("the {name} is not valid JSON: {error}"),
                }),
            };
            let id_header = match field {
                Field::Key => KEY_SCHEMA_ID_HEADER,
                Field::Value => VALUE_SCHEMA_ID_HEADER,
            };
            Self { id_header, encode: Box::new(encode) }
        }
    }
}
