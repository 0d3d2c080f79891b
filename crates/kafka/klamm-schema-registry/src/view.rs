//! Serializable views of subjects and decoded records, for the console and the HTML report.

use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Value, json};

use crate::framing;
use crate::registry::Registry;
use crate::store::{DEFAULT_CONTEXT, Subject, Version};

/// The maximum size of a decoded key or value, as JSON.
const MAX_JSON_BYTES: usize = 1 << 20;

/// A subject of the Schema Registry.
#[derive(Debug, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct SubjectSummary {
    /// The subject, qualified with its context unless that is the default one.
    pub name: String,
    /// The format of the latest version: `AVRO`, `PROTOBUF` or `JSON`.
    schema_type: &'static str,
    /// The compatibility level that applies to the subject.
    #[schemars(with = "String")]
    compatibility: Value,
    /// The number of versions, including soft-deleted ones.
    version_count: usize,
    latest_version: u32,
    /// The schema id of the latest version.
    latest_id: u32,
    /// Whether all versions are soft-deleted.
    deleted: bool,
}

/// A subject with its versions.
#[derive(Debug, Serialize, JsonSchema)]
pub struct SubjectDetails {
    #[serde(flatten)]
    summary: SubjectSummary,
    /// The versions in ascending order, including soft-deleted ones.
    versions: Vec<SubjectVersion>,
}

/// A version of a subject.
#[derive(Debug, Serialize, JsonSchema)]
struct SubjectVersion {
    version: u32,
    id: u32,
    guid: String,
    schema_type: &'static str,
    /// The schema's text.
    schema: String,
    references: Vec<SchemaReference>,
    deleted: bool,
}

/// A reference to a version of another subject.
#[derive(Debug, Serialize, JsonSchema)]
struct SchemaReference {
    /// The name that the schema uses for the reference.
    name: String,
    subject: String,
    version: u32,
}

/// A key or value that has a schema id. Either `json` or `error` is set.
#[derive(Debug, Serialize, JsonSchema)]
#[non_exhaustive]
pub struct DecodedPayload {
    /// The schema, or null if it is not registered.
    schema: Option<PayloadSchema>,
    /// The data as JSON text, which keeps 64-bit integers exact in every client.
    pub json: Option<String>,
    /// The reason why the data cannot be decoded.
    error: Option<String>,
}

/// The schema that a key or value was written with.
#[derive(Debug, Serialize, JsonSchema)]
struct PayloadSchema {
    id: u32,
    schema_type: &'static str,
    /// A subject that has the schema, preferably the topic's.
    subject: String,
    version: u32,
}

impl Registry {
    /// Returns all subjects by name, including soft-deleted ones.
    pub fn subject_summaries(&self) -> Vec<SubjectSummary> {
        let all: Vec<&Version> = self.store.all().collect();
        all.chunk_by(|a, b| a.subject == b.subject).filter_map(|versions| self.summarize(versions)).collect()
    }

    /// Returns a subject with its versions, or `None` if it has none.
    pub fn subject_details(&self, name: &str) -> Option<SubjectDetails> {
        let subject = Subject::parse(name, DEFAULT_CONTEXT);
        let versions: Vec<&Version> = self.store.versions(&subject, true).collect();
        Some(SubjectDetails {
            summary: self.summarize(&versions)?,
            versions: versions.into_iter().map(SubjectVersion::new).collect(),
        })
    }

    fn summarize(&self, versions: &[&Version]) -> Option<SubjectSummary> {
        let latest = versions.iter().rfind(|version| !version.deleted).or_else(|| versions.last())?;
        Some(SubjectSummary {
            name: latest.subject.to_string(),
            schema_type: latest.definition.content.kind.as_str(),
            compatibility: json!(self.store.config(&latest.subject).compatibility_level),
            version_count: versions.len(),
            latest_version: latest.number,
            latest_id: latest.id,
            deleted: latest.deleted,
        })
    }

    /// Like [`Registry::decode`], but returns only the JSON, or a clause with the reason for an
    /// error.
    pub fn decode_to_json(
        &self,
        payload: &[u8],
        id_header: Option<&[u8]>,
        subject: Option<&str>,
    ) -> Option<Result<String, String>> {
        let (id, data) = framing::split(payload, id_header)?;
        let Ok(version) = self.find(id, subject) else {
            return Some(Err(format!("the schema id {id} is not registered")));
        };
        let schema = version.definition.schema_for_records().map_err(|error| error.to_string());
        Some(schema.and_then(|schema| {
            schema.decode_to_json(&data).map_err(|error| format!("it does not match schema {id}: {error}"))
        }))
    }

    /// Like [`Registry::decode`], but returns the result or the error in a form for display.
    pub fn decode_for_display(
        &self,
        payload: &[u8],
        id_header: Option<&[u8]>,
        subject: Option<&str>,
    ) -> Option<DecodedPayload> {
        let (id, data) = framing::split(payload, id_header)?;
        let Ok(version) = self.find(id, subject) else {
            let error = Some(format!("the schema id {id} is not registered"));
            return Some(DecodedPayload { schema: None, json: None, error });
        };
        let decode = || {
            let schema = version.definition.schema_for_records().map_err(|error| error.to_string())?;
            let json = schema.decode_to_json(&data).map_err(|error| error.to_string())?;
            if json.len() > MAX_JSON_BYTES {
                return Err(format!("its JSON form exceeds {MAX_JSON_BYTES} bytes; use `klamm consume`"));
            }
            Ok(json)
        };
        let (json, error) = decode().map_or_else(|error| (None, Some(error)), |json| (Some(json), None));
        let schema = PayloadSchema {
            id: version.id,
            schema_type: version.definition.content.kind.as_str(),
            subject: version.subject.to_string(),
            version: version.number,
        };
        Some(DecodedPayload { schema: Some(schema), json, error })
    }
}

impl SubjectVersion {
    fn new(version: &Version) -> Self {
        let content = &version.definition.content;
        let references = content.references.iter().map(|reference| SchemaReference {
            name: reference.name.clone(),
            subject: Subject::parse(&reference.subject, version.subject.context()).to_string(),
            version: reference.version,
        });
        Self {
            version: version.number,
            id: version.id,
            guid: version.definition.guid.to_string(),
            schema_type: content.kind.as_str(),
            schema: content.text.clone(),
            references: references.collect(),
            deleted: version.deleted,
        }
    }
}
