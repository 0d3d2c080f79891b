//! Decodes and encodes the keys and values of records with the cluster's Schema Registry.

use klamm_common::is_internal_topic;
use klamm_schema_registry::Registry;
use klamm_schema_registry::framing::{self, KEY_SCHEMA_ID_HEADER, VALUE_SCHEMA_ID_HEADER};
use klamm_schema_registry::view::DecodedPayload;
use klamm_server::Server;
use klamm_wire::Record;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::error::ApiError;

/// Calls `f` with the cluster's registry, or fails if it has none.
pub(crate) fn inspect_registry<T>(server: &Server, f: impl FnOnce(&Registry) -> T) -> Result<T, ApiError> {
    let message = "the cluster has no Schema Registry; start it with --schema-registry PORT";
    let registry =
        server.schema_registry().ok_or_else(|| ApiError::conflict("NO_SCHEMA_REGISTRY", message))?;
    Ok(registry.inspect(f))
}

/// A decoder for the records of one topic.
pub(crate) struct RecordDecoder {
    /// A copy, so that a long search does not block the registry's clients.
    registry: Registry,
    key_subject: String,
    value_subject: String,
}

impl RecordDecoder {
    /// Returns `None` without a registry, and for Kafka's internal topics, whose records can start
    /// with a zero byte by chance.
    pub(crate) fn new(server: &Server, topic: &str) -> Option<Self> {
        let registry = server.schema_registry().filter(|_| !is_internal_topic(topic))?;
        Some(Self {
            registry: registry.inspect(Registry::clone),
            key_subject: format!("{topic}-key"),
            value_subject: format!("{topic}-value"),
        })
    }

    /// Decodes the key, if it has a schema id.
    pub(crate) fn key(&self, record: &Record<'_>) -> Option<DecodedPayload> {
        let header = last_header(record, KEY_SCHEMA_ID_HEADER);
        self.registry.decode_for_display(record.key?, header, Some(&self.key_subject))
    }

    /// Decodes the value, if it has a schema id.
    pub(crate) fn value(&self, record: &Record<'_>) -> Option<DecodedPayload> {
        let header = last_header(record, VALUE_SCHEMA_ID_HEADER);
        self.registry.decode_for_display(record.value?, header, Some(&self.value_subject))
    }
}

fn last_header<'a>(record: &Record<'a>, name: &str) -> Option<&'a [u8]> {
    record.headers.iter().filter(|header| header.key == name.as_bytes()).last()?.value
}

/// The schema that encodes a key or value, which is then given as JSON text.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct SchemaChoice {
    subject: String,
    /// Defaults to the latest version.
    version: Option<u32>,
    /// The name of a Protobuf message. Defaults to the schema's first message.
    message: Option<String>,
}

/// Encodes the JSON of the field `part` and prefixes it with the schema id. Without a schema, it
/// returns the bytes unchanged.
pub(crate) fn encode(
    server: &Server,
    part: &str,
    schema: Option<SchemaChoice>,
    bytes: Option<Vec<u8>>,
) -> Result<Option<Vec<u8>>, ApiError> {
    let Some(SchemaChoice { subject, version, message }) = schema else { return Ok(bytes) };
    let json = bytes.ok_or_else(|| {
        ApiError::invalid(format!("{part}_schema is set, but {part} is not; a null {part} has no schema"))
    })?;
    let found = inspect_registry(server, |registry| {
        let version = registry.by_subject(&subject, version)?;
        registry.schema(&version).map(|schema| (version, schema))
    })?;
    let (version, schema) = found.map_err(|error| ApiError::invalid(format!("{part}_schema: {error}")))?;
    serde_json::from_slice::<serde::de::IgnoredAny>(&json).map_err(|error| {
        ApiError::invalid(format!("the {part} is not valid JSON: {error}; write a string in double quotes"))
    })?;
    let body = schema.encode_json(&json, message.as_deref()).map_err(|error| {
        let number = version.version;
        ApiError::invalid(format!("cannot encode the {part} with version {number} of {subject}: {error}"))
    })?;
    Ok(Some(framing::frame(version.id, &body)))
}
