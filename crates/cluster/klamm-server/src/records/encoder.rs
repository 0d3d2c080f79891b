//! Encodes JSON keys and values with the schema of a subject.

use crate::Server;

/// The part of a record that a schema describes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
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
}

#[cfg(not(feature = "schema-registry"))]
impl Encoders {
    /// Returns no encoders, because no cluster can have a Schema Registry.
    pub fn of_topic(_: &Server, _: &str) -> Result<Self, String> {
        Ok(Self::default())
    }
}

#[cfg(feature = "schema-registry")]
mod with_schemas {
    use std::sync::Arc;

    use klamm_schema_registry::framing::{self, KEY_SCHEMA_ID_HEADER, VALUE_SCHEMA_ID_HEADER};
    use klamm_schema_registry::schema::Schema;
    use serde::de::IgnoredAny;

    use super::{Encoder, Encoders, Field, Server};

    impl Encoders {
        /// Returns encoders for the latest versions of the subjects `TOPIC-key` and `TOPIC-value`,
        /// where those exist.
        pub fn of_topic(server: &Server, topic: &str) -> Result<Self, String> {
            let Some(hosted) = server.schema_registry() else { return Ok(Self::default()) };
            hosted.inspect(|registry| {
                let load = |field: Field| {
                    let subject = format!("{topic}-{}", field.name());
                    let Ok(version) = registry.by_subject(&subject, None) else { return Ok(None) };
                    let schema =
                        registry.schema(&version).map_err(|error| format!("subject {subject}: {error}"))?;
                    Ok::<_, String>(Some(Encoder::new(field, subject, version.id, schema, None)))
                };
                Ok(Self { key: load(Field::Key)?, value: load(Field::Value)? })
            })
        }
    }

    impl Encoder {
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
