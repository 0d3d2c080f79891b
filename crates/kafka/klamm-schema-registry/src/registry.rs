//! The public entry points: requests, the journal, and lookups for decoding records.

use std::path::Path;
use std::sync::Arc;

use serde_json::Value;

use crate::error::{Code, Error};
use crate::framing::{self, SchemaId};
use crate::http::{Request, Response};
use crate::schema::{Schema, SchemaType};
use crate::store::{Change, Content, DEFAULT_CONTEXT, Guid, Reference, Store, Subject, Version};
use crate::writer::Writer;
use crate::{api, directory};

/// The state of a Schema Registry.
#[derive(Debug, Clone, Default)]
pub struct Registry {
    pub(crate) store: Store,
}

/// One version of a subject.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct SchemaVersion {
    /// The subject, qualified with its context unless that is the default one.
    pub subject: String,
    /// The version number, starting at 1.
    pub version: u32,
    /// The schema's id in the subject's context.
    pub id: u32,
    /// The schema's GUID, written as a UUID.
    pub guid: String,
    /// The schema's format.
    pub kind: SchemaType,
    /// The schema, as the registry returns it.
    pub text: String,
    /// The schema's direct references.
    pub references: Vec<Reference>,
    /// Whether the version is soft-deleted.
    pub deleted: bool,
    /// The time of the registration, in milliseconds since the Unix epoch.
    pub timestamp_ms: i64,
}

/// A record's key or value, decoded with its schema.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Decoded {
    /// The schema that the data was written with.
    pub schema: SchemaVersion,
    /// The data.
    pub value: Value,
    /// The data as [`Schema::decode_to_json`] formats it.
    pub json: String,
}

/// The result of registering a directory.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Registered {
    /// The changes to the registry.
    pub changes: Vec<Change>,
    /// The files that were skipped, and what else may be unexpected.
    pub warnings: Vec<String>,
}

impl Registry {
    /// Creates an empty registry.
    pub fn new() -> Self {
        Self::default()
    }

    /// Rebuilds a registry from its changes in order, each a JSON object, as in a recording.
    ///
    /// # Errors
    ///
    /// Fails if a change is malformed, or as [`Registry::apply`] does.
    pub fn from_json_changes(changes: impl IntoIterator<Item = impl AsRef<str>>) -> Result<Self, Error> {
        let mut registry = Self::new();
        for json in changes {
            let change = serde_json::from_str(json.as_ref());
            registry
                .apply(&change.map_err(|error| Code::Store.error(format!("invalid change: {error}")))?)?;
        }
        Ok(registry)
    }

    /// Handles a request to the REST API. `now_ms` is the time since the Unix epoch.
    pub fn handle(&mut self, request: &Request<'_>, now_ms: i64) -> Response {
        let mut writer = Writer::new(&mut self.store, now_ms);
        let content_type = request.negotiate();
        let result = content_type.clone().and_then(|_| api::handle(&mut writer, request));
        Response::new(result, content_type.ok(), writer.finish())
    }

    /// Applies a change that an earlier registry reported. A schema is parsed only on first use.
    ///
    /// # Errors
    ///
    /// Fails if the change needs a version that does not exist, which means that the journal is
    /// incomplete or out of order.
    pub fn apply(&mut self, change: &Change) -> Result<(), Error> {
        let result = self.store.apply(&change.0);
        result.map_err(|error| Code::Store.error(format!("cannot apply the change \"{change}\": {error}")))
    }

    /// Returns changes that rebuild the current state in an empty registry.
    pub fn snapshot(&self) -> Vec<Change> {
        self.store.snapshot().into_iter().map(Change).collect()
    }

    /// Registers the `.avsc`, `.proto` and `.json` files in `directory` and its subdirectories,
    /// with the references between them. Files that are already registered cause no change.
    ///
    /// A file's subject is its name without the extension. If several files have the same name,
    /// it is the path within `directory`. A `.json` file that is not a schema is skipped. A
    /// Protobuf file that another one imports has the import path as its subject, as with
    /// Confluent's serializers.
    ///
    /// # Errors
    ///
    /// Fails if there is no schema file, or one is unreadable, invalid or incompatible. The error
    /// names the file, and the registry is unchanged.
    pub fn register_directory(&mut self, directory: &Path, now_ms: i64) -> Result<Vec<Change>, Error> {
        Ok(self.register_files(directory, &[], now_ms)?.changes)
    }

    /// Like [`Registry::register_directory`], but skips the files and directories that match one of
    /// the `excluded` patterns. In those, `*` matches within a name, and `**` across directories.
    ///
    /// # Errors
    ///
    /// See [`Registry::register_directory`].
    pub fn register_files(
        &mut self,
        directory: &Path,
        excluded: &[String],
        now_ms: i64,
    ) -> Result<Registered, Error> {
        let mut store = self.store.clone();
        let mut writer = Writer::new(&mut store, now_ms);
        let warnings = directory::register(&mut writer, directory, excluded)?;
        let changes = writer.finish();
        self.store = store;
        Ok(Registered { changes, warnings })
    }

    /// Returns a version that has this id or GUID, even a soft-deleted one. `subject` selects the
    /// context of an id, and is preferred if several subjects have the schema.
    ///
    /// # Errors
    ///
    /// Fails if no schema has the id.
    pub fn by_id(&self, id: SchemaId, subject: Option<&str>) -> Result<SchemaVersion, Error> {
        self.find(id, subject).map(describe)
    }

    /// Returns a version of a subject, or the latest one if `version` is `None`.
    ///
    /// # Errors
    ///
    /// Fails if the subject or the version does not exist, or is soft-deleted.
    pub fn by_subject(&self, subject: &str, version: Option<u32>) -> Result<SchemaVersion, Error> {
        let subject = self.store.resolve_alias(Subject::parse(subject, DEFAULT_CONTEXT));
        self.store.version(&subject, version, false).map(describe)
    }

    /// Returns all versions, including soft-deleted ones, by subject and version.
    pub fn versions(&self) -> Vec<SchemaVersion> {
        self.store.all().map(describe).collect()
    }

    /// Returns a version's schema, parsed with its references.
    ///
    /// # Errors
    ///
    /// Fails if the version has been permanently deleted, or its schema came from a journal and
    /// is invalid.
    pub fn schema(&self, version: &SchemaVersion) -> Result<Arc<Schema>, Error> {
        let subject = Subject::parse(&version.subject, DEFAULT_CONTEXT);
        self.store.by_id(version.id, &subject)?.definition.schema_for_records()
    }

    /// Decodes a record's key or value. `id_header` is the record's `__key_schema_id` or
    /// `__value_schema_id` header, and `subject` is as in [`Registry::by_id`].
    ///
    /// Returns `None` if the data has no schema id, and an error if the id is unknown or the data
    /// does not match the schema.
    pub fn decode(
        &self,
        payload: &[u8],
        id_header: Option<&[u8]>,
        subject: Option<&str>,
    ) -> Option<Result<Decoded, Error>> {
        let (id, data) = framing::split(payload, id_header)?;
        Some(self.find(id, subject).and_then(|version| {
            let schema = version.definition.schema_for_records()?;
            let decoded = schema.decode(&data).and_then(|value| Ok((value, schema.decode_to_json(&data)?)));
            let (value, json) = decoded.map_err(|error| {
                Code::UnprocessableContent
                    .error(format!("The data does not match schema {}: {error}", version.id))
            })?;
            Ok(Decoded { schema: describe(version), json, value })
        }))
    }

    pub(crate) fn find(&self, id: SchemaId, subject: Option<&str>) -> Result<&Version, Error> {
        let hint = self.store.resolve_alias(Subject::parse(subject.unwrap_or_default(), DEFAULT_CONTEXT));
        match id {
            SchemaId::Id(id) => self.store.by_id(id, &hint),
            SchemaId::Guid(guid) => {
                let preferred = self.store.with_guid(Guid(guid)).find(|version| version.subject == hint);
                preferred.map_or_else(|| self.store.by_guid(Guid(guid)), Ok)
            }
        }
    }
}

fn describe(version: &Version) -> SchemaVersion {
    let Content { kind, text, references, .. } = version.definition.content.clone();
    SchemaVersion {
        subject: version.subject.to_string(),
        version: version.number,
        id: version.id,
        guid: version.definition.guid.to_string(),
        kind,
        text,
        references,
        deleted: version.deleted,
        timestamp_ms: version.timestamp_ms,
    }
}
