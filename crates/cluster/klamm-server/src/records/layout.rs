//! Distinguishes a file of values from a dump of records.

use serde_json::{Map, Value};

use super::record::encode_kcat_bytes;

/// The fields that have a dumped record's value.
const VALUE_FIELDS: [&str; 3] = ["value", "value_base64", "payload"];
/// The fields that suggest a dump if a line also has a value.
const ENVELOPE_FIELDS: [&str; 6] = ["key", "key_base64", "headers", "partition", "offset", "value_base64"];
/// All fields of a dump, without suffixes such as `_base64`.
const DUMP_FIELDS: [&str; 11] = [
    "broker",
    "headers",
    "key",
    "offset",
    "partition",
    "payload",
    "timestamp",
    "topic",
    "ts",
    "tstype",
    "value",
];

/// The meaning of a file's lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Layout {
    /// Each line is a record's value.
    Values,
    /// Each line describes a record, like the output of `klamm consume --json` and `kcat -J`.
    Dump,
    /// A dump whose records keep their offsets.
    Offsets,
}

impl Layout {
    pub(super) fn from_name(name: &str) -> Result<Self, String> {
        match name {
            "values" => Ok(Self::Values),
            "dump" => Ok(Self::Dump),
            "offsets" => Ok(Self::Offsets),
            _ => Err(format!("unknown records format {name:?}; use values, dump or offsets")),
        }
    }

    /// Guesses a file's layout from its first line.
    pub(super) fn guess(line: &[u8]) -> Self {
        let is_known = |field: &String| DUMP_FIELDS.contains(&field.split('_').next().unwrap_or_default());
        let is_dump = envelope(line).is_some_and(|fields| fields.keys().all(is_known));
        if is_dump { Self::Dump } else { Self::Values }
    }
}

/// Returns the fields of a line that resembles a dumped record.
pub(super) fn envelope(line: &[u8]) -> Option<Map<String, Value>> {
    let object: Map<String, Value> = serde_json::from_slice(&encode_kcat_bytes(line)).ok()?;
    let has = |names: &[&str]| names.iter().any(|name| object.contains_key(*name));
    (has(&VALUE_FIELDS) && has(&ENVELOPE_FIELDS)).then_some(object)
}
