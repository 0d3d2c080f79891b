//! Decodes the keys and values of records with the cluster's Schema Registry.

use klamm_common::is_internal_topic;
use klamm_schema_registry::Registry;
use klamm_schema_registry::framing::{KEY_SCHEMA_ID_HEADER, VALUE_SCHEMA_ID_HEADER};
use klamm_schema_registry::view::DecodedPayload;
use klamm_server::Server;
use klamm_wire::Record;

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
