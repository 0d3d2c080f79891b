//! Decodes excerpts of records with the schemas in the cluster's Schema Registry.
//!
//! Few records are ever shown, so a record is kept in encoded form until a finding needs it.
//! Without the `schema-registry` feature, only a decoder that the caller provides is used.

use std::fmt;
use std::sync::Arc;

use klamm_world::World;

use crate::text::{field, line, printable};

/// The maximum size of the key and value of a record that is kept. Others are shown as bytes.
const MAX_RECORD_BYTES: usize = 64 << 10;

/// The header that can hold the schema id of a value.
pub(crate) const VALUE_ID_HEADER: &str = "__value_schema_id";

/// Returns whether a key or value starts with the magic byte, or has its schema id in a header.
pub(crate) const fn has_schema_id(data: &[u8], id_header: Option<&[u8]>) -> bool {
    matches!(data, [0, ..]) || id_header.is_some()
}

/// JSON or the reason why there is none, or `None` for data without a schema id.
pub(crate) type Decoded = Option<Result<String, String>>;

/// A function of a key or value and of the header with its schema id.
type Decoder = Box<dyn Fn(&[u8], Option<&[u8]>) -> Decoded + Send + Sync>;

/// A record whose key or value may have a schema id.
#[derive(Debug, Clone)]
pub(crate) struct Encoded(Arc<[Part; 2]>);

/// A key or a value.
#[derive(Debug)]
struct Part {
    data: Option<Vec<u8>>,
    id_header: Option<Vec<u8>>,
}

impl Encoded {
    /// Returns a copy of a record that the cluster's registry may be able to decode.
    pub(crate) fn new<'a>(
        world: &World,
        key: Option<&[u8]>,
        value: Option<&[u8]>,
        header: impl Fn(&str) -> Option<&'a [u8]>,
    ) -> Option<Self> {
        let size = key.map_or(0, <[u8]>::len) + value.map_or(0, <[u8]>::len);
        if !world.has_schema_registry() || size > MAX_RECORD_BYTES {
            return None;
        }
        let parts = [(key, header("__key_schema_id")), (value, header(VALUE_ID_HEADER))];
        parts.iter().find(|(data, id_header)| data.is_some_and(|data| has_schema_id(data, *id_header)))?;
        let copy = |bytes: Option<&[u8]>| bytes.map(<[u8]>::to_vec);
        let parts = parts.map(|(data, id_header)| Part { data: copy(data), id_header: copy(id_header) });
        Some(Self(Arc::new(parts)))
    }
}

/// The means to decode records.
#[derive(Default)]
pub(crate) struct Schemas {
    /// The caller's decoder, which replaces the registry.
    pub(crate) decoder: Option<Decoder>,
    registry: registry::Replayed,
}

impl Schemas {
    pub(crate) fn update(&mut self, world: &World) {
        self.registry.update(world);
    }

    pub(crate) fn has_value_subject(&self, topic: &str) -> bool {
        self.registry.has_subject(&format!("{topic}-value"))
    }

    /// Returns the reason that a value cannot be decoded with its schema, if the topic has schemas.
    pub(crate) fn value_error(&self, topic: &str, record: &Encoded) -> Option<String> {
        let [_, Part { data, id_header }] = &*record.0;
        // Other binary values, such as small numbers, also start with the magic byte.
        let data = data.as_deref().filter(|_| self.has_value_subject(topic))?;
        self.registry.decode(data, id_header.as_deref(), &format!("{topic}-value"))?.err()
    }

    /// Formats a record of `topic` on one line. Data that cannot be decoded is shown as bytes, with
    /// the reason.
    pub(crate) fn excerpt(&self, topic: &str, record: &Encoded) -> String {
        let format = |part: &Part, role: &str| {
            let (data, id_header) = (part.data.as_deref()?, part.id_header.as_deref());
            let decoded = match &self.decoder {
                Some(decode) => decode(data, id_header),
                None => self.registry.decode(data, id_header, &format!("{topic}-{role}")),
            };
            Some(match decoded {
                None => field(data),
                Some(Ok(json)) => field(json.as_bytes()),
                Some(Err(reason)) => format!("{} ({})", field(data), printable(&reason)),
            })
        };
        let [key, value] = &*record.0;
        line(format(key, "key"), format(value, "value"))
    }
}

impl fmt::Debug for Schemas {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Schemas").finish_non_exhaustive()
    }
}

#[cfg(feature = "schema-registry")]
mod registry {
    use klamm_schema_registry::Registry;

    use super::{Decoded, World};

    /// The Schema Registry's state at the current point of the replay.
    #[derive(Default)]
    pub(super) struct Replayed {
        registry: Registry,
        /// The number of the world's changes that the registry has.
        applied: usize,
    }

    impl Replayed {
        pub(super) fn update(&mut self, world: &World) {
            for change in world.schema_changes().iter().skip(self.applied) {
                // A schema that a later release recorded in another form is reported as not found.
                if let Ok(change) = serde_json::from_str(change) {
                    let _ = self.registry.apply(&change);
                }
                self.applied += 1;
            }
        }

        pub(super) fn has_subject(&self, subject: &str) -> bool {
            self.registry.by_subject(subject, None).is_ok()
        }

        pub(super) fn decode(&self, data: &[u8], id_header: Option<&[u8]>, subject: &str) -> Decoded {
            let decoded = self.registry.decode(data, id_header, Some(subject))?;
            Some(decoded.map(|decoded| decoded.json).map_err(|error| error.to_string()))
        }
    }
}

#[cfg(not(feature = "schema-registry"))]
mod registry {
    use super::{Decoded, World};

    #[derive(Default)]
    pub(super) struct Replayed;

    impl Replayed {
        pub(super) const fn update(&mut self, _: &World) {}

        pub(super) const fn has_subject(&self, _: &str) -> bool {
            false
        }

        pub(super) const fn decode(&self, _: &[u8], _: Option<&[u8]>, _: &str) -> Decoded {
            None
        }
    }
}
