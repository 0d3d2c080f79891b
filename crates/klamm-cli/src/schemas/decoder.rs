//! Decodes the keys and values that `klamm consume` prints.

use std::fmt;
use std::time::Duration;

use klamm_schema_registry::framing::{self, KEY_SCHEMA_ID_HEADER, SchemaId, VALUE_SCHEMA_ID_HEADER};
use klamm_schema_registry::schema::Schema;
use klamm_sorted::SortedMap;
use klamm_wire::Record;
use serde_json::Value;

use super::RegistryOptions;
use super::loader::{LoadError, Loader};
use crate::client::ClientSecurityConfig;
use crate::errors::UsageError;
use crate::output;

/// A key or a value that has a schema id.
pub(crate) struct Decoded<'a> {
    id: SchemaId,
    bytes: &'a [u8],
    /// The data as JSON, or the reason why it cannot be decoded.
    json: Result<String, String>,
}

impl Decoded<'_> {
    /// Returns the fields for the JSON form of the record. Their names start with `name`, and their
    /// values are JSON text.
    pub(crate) fn fields(self, name: &str) -> [(String, String); 2] {
        let id: Value = match self.id {
            SchemaId::Id(id) => id.into(),
            SchemaId::Guid(_) => self.id.to_string().into(),
        };
        let data = match self.json {
            Ok(json) => (format!("{name}_decoded"), json),
            Err(reason) => (format!("{name}_error"), Value::from(reason).to_string()),
        };
        [(format!("{name}_schema_id"), id.to_string()), data]
    }
}

/// Formats the value as JSON, or else the bytes and the reason.
impl fmt::Display for Decoded<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.json {
            Ok(json) => f.write_str(json),
            Err(reason) => {
                f.write_str("0x")?;
                self.bytes.iter().try_for_each(|byte| write!(f, "{byte:02x}"))?;
                write!(f, " ({})", output::printable(reason))
            }
        }
    }
}

pub(crate) struct Decoder {
    topic: String,
    /// The loader, or the reason why the registry cannot be used.
    loader: Result<Loader, String>,
    /// Whether the registry was named on the command line. If it only comes from the environment
    /// or from the client properties, its failure does not end the command.
    is_required: bool,
    has_warned: bool,
    schemas: SortedMap<SchemaId, Result<Schema, String>>,
}

impl Decoder {
    /// Returns a decoder for the records of `topic`, or `None` if no registry is configured.
    pub(crate) fn new(
        options: &RegistryOptions,
        config: &ClientSecurityConfig,
        retry_timeout: Duration,
        topic: &str,
    ) -> Result<Option<Self>, UsageError> {
        let is_required = options.schema_registry.is_some();
        let loader = match options.client(config, retry_timeout) {
            None => return Ok(None),
            Some(Err(error)) if is_required => return Err(error),
            Some(client) => client.map(Loader::new).map_err(|error| error.to_string()),
        };
        Ok(Some(Self {
            topic: topic.to_owned(),
            loader,
            is_required,
            has_warned: false,
            schemas: SortedMap::new(),
        }))
    }

    /// Decodes the key and the value. Each is `None` if it has no schema id.
    pub(crate) fn decode<'a>(&mut self, record: &Record<'a>) -> anyhow::Result<[Option<Decoded<'a>>; 2]> {
        let header =
            |name: &str| record.headers.iter().filter(|header| header.key == name.as_bytes()).last()?.value;
        Ok([
            self.decode_part(record.key, header(KEY_SCHEMA_ID_HEADER), "key")?,
            self.decode_part(record.value, header(VALUE_SCHEMA_ID_HEADER), "value")?,
        ])
    }

    fn decode_part<'a>(
        &mut self,
        bytes: Option<&'a [u8]>,
        id_header: Option<&[u8]>,
        role: &str,
    ) -> anyhow::Result<Option<Decoded<'a>>> {
        let Some((bytes, (id, data))) =
            bytes.and_then(|bytes| Some((bytes, framing::split(bytes, id_header)?)))
        else {
            return Ok(None);
        };
        if !self.schemas.contains_key(&id) {
            let schema = self.load(id, role)?;
            self.schemas.insert(id, schema);
        }
        let json = match &self.schemas[&id] {
            Ok(schema) => {
                schema.decode_to_json(&data).map_err(|error| format!("does not match schema {id}: {error}"))
            }
            Err(reason) => Err(format!("cannot load schema {id}: {reason}")),
        };
        Ok(Some(Decoded { id, bytes, json }))
    }

    /// Returns the schema or the reason why there is none. The outer error ends the command.
    fn load(&mut self, id: SchemaId, role: &str) -> anyhow::Result<Result<Schema, String>> {
        let loaded = match &mut self.loader {
            Ok(loader) => loader.by_id(id, &format!("{}-{role}", self.topic)),
            Err(reason) => Err(LoadError::Registry(reason.clone())),
        };
        if let Err(LoadError::Registry(reason)) = &loaded {
            anyhow::ensure!(!self.is_required, "cannot load schema {id}: {reason}");
            if !std::mem::replace(&mut self.has_warned, true) {
                output::warn(&format!(
                    "{reason}; records with schemas that are not loaded yet are shown as bytes"
                ));
            }
            self.loader = Err(reason.clone());
        }
        Ok(loaded.map_err(|error| error.to_string()))
    }
}
