//! Fetches schemas with their references from a registry, and parses them.

use std::sync::Arc;

use klamm_net::client::{SchemaRegistryClient, SchemaRegistryError};
use klamm_schema_registry::framing::SchemaId;
use klamm_schema_registry::schema::limits::{MAX_REFERENCE_DEPTH, MAX_REFERENCES};
use klamm_schema_registry::schema::{InvalidSchema, Schema, SchemaType};
use klamm_sorted::SortedMap;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;

#[derive(Debug, Clone, thiserror::Error)]
pub(super) enum LoadError {
    /// The schema is missing or invalid. Other schemas may be fine.
    #[error("{0}")]
    Schema(String),
    /// The registry cannot be used.
    #[error("{0}")]
    Registry(String),
}

impl From<SchemaRegistryError> for LoadError {
    fn from(error: SchemaRegistryError) -> Self {
        match error {
            SchemaRegistryError::NotFound(message) => Self::Schema(message),
            other => Self::Registry(other.to_string()),
        }
    }
}

impl From<InvalidSchema> for LoadError {
    fn from(error: InvalidSchema) -> Self {
        Self::Schema(error.to_string())
    }
}

pub(super) struct Loader {
    client: SchemaRegistryClient,
    /// The schemas that others reference, by their paths.
    referenced: SortedMap<String, Arc<Schema>>,
}

impl Loader {
    pub(super) const fn new(client: SchemaRegistryClient) -> Self {
        Self { client, referenced: SortedMap::new() }
    }

    /// Loads the schema with this id. `subject` selects the context, as it does for deserializers.
    pub(super) fn by_id(&mut self, id: SchemaId, subject: &str) -> Result<Schema, LoadError> {
        let response = match id {
            SchemaId::Guid(_) => self.client.get(&format!("/schemas/guids/{id}")),
            SchemaId::Id(_) => {
                match self.client.get(&format!("/schemas/ids/{id}?subject={}", encode(subject))) {
                    // The subject may be named after the record's type, or after another topic.
                    Err(SchemaRegistryError::NotFound(_)) => self.client.get(&format!("/schemas/ids/{id}")),
                    response => response,
                }
            }
        };
        self.parse(&response?, 0, &mut 0)
    }

    /// Loads a version of a subject, or the latest one, and returns it with its id.
    pub(super) fn by_subject(
        &mut self,
        subject: &str,
        version: Option<u32>,
    ) -> Result<(u32, Schema), LoadError> {
        let version = version.map_or_else(|| "latest".to_owned(), |version| version.to_string());
        let response = self.client.get(&format!("/subjects/{}/versions/{version}", encode(subject)))?;
        let id =
            response["id"].as_u64().and_then(|id| u32::try_from(id).ok()).ok_or_else(|| incomplete("id"))?;
        Ok((id, self.parse(&response, 0, &mut 0)?))
    }

    /// Parses the schema in a response. `fetched` counts the requests for its references.
    fn parse(&mut self, response: &Value, depth: usize, fetched: &mut usize) -> Result<Schema, LoadError> {
        let kind = response["schemaType"].as_str().map_or(Ok(SchemaType::Avro), str::parse)?;
        let text = response["schema"].as_str().ok_or_else(|| incomplete("schema"))?;
        // A subject in a context is written `:.context:subject`. Its references can omit that.
        let context =
            response["subject"].as_str().and_then(|subject| subject.strip_prefix(":.")?.split_once(':'));
        let mut references = Vec::new();
        for reference in response["references"].as_array().into_iter().flatten() {
            let (Some(name), Some(subject), Some(version)) =
                (reference["name"].as_str(), reference["subject"].as_str(), reference["version"].as_i64())
            else {
                return Err(incomplete("name, subject or version of a reference"));
            };
            let subject = match context {
                Some((context, _)) if !subject.starts_with(":.") => format!(":.{context}:{subject}"),
                _ => subject.to_owned(),
            };
            let path = format!("/subjects/{}/versions/{version}?deleted=true", encode(&subject));
            references.push((name.to_owned(), self.reference(path, depth + 1, fetched)?));
        }
        Ok(Schema::parse(kind, text, &references)?)
    }

    fn reference(
        &mut self,
        path: String,
        depth: usize,
        fetched: &mut usize,
    ) -> Result<Arc<Schema>, LoadError> {
        if let Some(schema) = self.referenced.get(&path) {
            return Ok(schema.clone());
        }
        *fetched += 1;
        if depth > MAX_REFERENCE_DEPTH || *fetched > MAX_REFERENCES {
            return Err(LoadError::Schema(format!(
                "the references are circular, more than {MAX_REFERENCE_DEPTH} deep or more than {MAX_REFERENCES} in all"
            )));
        }
        let schema = Arc::new(self.parse(&self.client.get(&path)?, depth, fetched)?);
        self.referenced.insert(path, schema.clone());
        Ok(schema)
    }
}

fn encode(subject: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_').remove(b'.');
    utf8_percent_encode(subject, ESCAPED).to_string()
}

fn incomplete(field: &str) -> LoadError {
    LoadError::Registry(format!("the Schema Registry's response has no {field}; check its URL"))
}
