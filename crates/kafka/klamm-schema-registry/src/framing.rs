//! The wire format of Confluent's serializers, which identifies the schema of a key or value.
//!
//! The identifier is either a prefix of the payload or a record header.

use std::borrow::Cow;
use std::fmt;

/// The record header that identifies the schema of the key.
pub const KEY_SCHEMA_ID_HEADER: &str = "__key_schema_id";

/// The record header that identifies the schema of the value.
pub const VALUE_SCHEMA_ID_HEADER: &str = "__value_schema_id";

const MAGIC_ID: u8 = 0;
const MAGIC_GUID: u8 = 1;

/// The identifier of a registered schema.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum SchemaId {
    /// The number that the registry assigned.
    Id(u32),
    /// The hash of the schema.
    Guid([u8; 16]),
}

/// Formats the identifier as in the REST API: a number or a UUID.
impl fmt::Display for SchemaId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Id(id) => write!(f, "{id}"),
            Self::Guid(guid) => guid.iter().enumerate().try_for_each(|(index, byte)| {
                let separator = if matches!(index, 4 | 6 | 8 | 10) { "-" } else { "" };
                write!(f, "{separator}{byte:02x}")
            }),
        }
    }
}

/// Returns the schema's identifier and the encoded data, or `None` if the record has no identifier.
///
/// `id_header` is the value of [`KEY_SCHEMA_ID_HEADER`] or [`VALUE_SCHEMA_ID_HEADER`]. Without it,
/// the payload must start with a zero byte and a positive 32-bit id. A header also has the message
/// indexes of Protobuf data, which are moved to the start of the returned data.
pub fn split<'a>(payload: &'a [u8], id_header: Option<&[u8]>) -> Option<(SchemaId, Cow<'a, [u8]>)> {
    match id_header {
        Some(header) => read_id(header).map(|(id, indexes)| match indexes {
            [] => (id, Cow::Borrowed(payload)),
            _ => (id, Cow::Owned([indexes, payload].concat())),
        }),
        None => read_id(payload)
            .filter(|(id, _)| matches!(id, SchemaId::Id(_)))
            .map(|(id, data)| (id, data.into())),
    }
}

/// Returns `body` with the prefix for the schema `id`.
pub fn frame(id: u32, body: &[u8]) -> Vec<u8> {
    [&[MAGIC_ID][..], &id.to_be_bytes(), body].concat()
}

fn read_id(bytes: &[u8]) -> Option<(SchemaId, &[u8])> {
    match bytes.split_first()? {
        (&MAGIC_ID, rest) => {
            let (id, rest) = rest.split_first_chunk()?;
            let id = u32::try_from(i32::from_be_bytes(*id)).ok().filter(|id| *id > 0)?;
            Some((SchemaId::Id(id), rest))
        }
        (&MAGIC_GUID, rest) => rest.split_first_chunk().map(|(guid, rest)| (SchemaId::Guid(*guid), rest)),
        _ => None,
    }
}
