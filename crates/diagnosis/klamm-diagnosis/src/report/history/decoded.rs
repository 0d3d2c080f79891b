//! The keys and values that were decoded with their schemas.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use klamm_sorted::SortedMap;
use serde::Deserialize;
use serde_json::Value;

use super::record::{Content, preview};

/// A key or value as `klamm_server::report_schemas` returns it. Its bytes are in base64.
#[derive(Deserialize)]
struct Entry {
    id_header: Option<String>,
    bytes: String,
    decoded: Value,
}

/// The decoded payloads, by their schema id header and their bytes.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(from = "Vec<Entry>")]
pub struct DecodedPayloads(SortedMap<(Option<String>, String), Value>);

impl From<Vec<Entry>> for DecodedPayloads {
    fn from(entries: Vec<Entry>) -> Self {
        let mut payloads = SortedMap::new();
        for Entry { id_header, bytes, decoded } in entries {
            payloads.insert((id_header, bytes), decoded);
        }
        Self(payloads)
    }
}

/// The key or the value of a record.
#[derive(Clone, Copy)]
pub(super) enum Part {
    Key,
    Value,
}

impl Part {
    /// Returns the part's bytes, and the header that can identify its schema.
    fn of(self, content: &Content) -> Option<(&[u8], Option<&[u8]>)> {
        let (bytes, name) = match self {
            Self::Key => (&content.key, "__key_schema_id"),
            Self::Value => (&content.value, "__value_schema_id"),
        };
        let header = content.headers.iter().rfind(|(key, _)| key == name);
        Some((bytes.as_deref()?, header.and_then(|(_, value)| value.as_deref())))
    }
}

impl DecodedPayloads {
    /// Returns the schema, and the JSON text or the error.
    pub(super) fn get(&self, content: &Content, part: Part) -> Option<&Value> {
        let (bytes, header) = part.of(content).filter(|_| !self.0.is_empty())?;
        self.find(bytes, header)
    }

    /// Returns the JSON text or the error, for the excerpt of a finding.
    pub(super) fn text(&self, bytes: &[u8], header: Option<&[u8]>) -> Option<Result<String, String>> {
        let decoded = self.find(bytes, header)?;
        let field = |name: &str| decoded[name].as_str().map(str::to_owned);
        field("json").map(Ok).or_else(|| field("error").map(Err))
    }

    fn find(&self, bytes: &[u8], header: Option<&[u8]>) -> Option<&Value> {
        self.0.get(&(header.map(|header| STANDARD.encode(header)), STANDARD.encode(bytes)))
    }

    /// Returns the start of the JSON text, or else of the bytes.
    pub(super) fn preview(&self, content: &Content, part: Part) -> Option<String> {
        let json = self.get(content, part).and_then(|decoded| decoded["json"].as_str());
        Some(preview(json.map_or(part.of(content)?.0, str::as_bytes)))
    }
}
