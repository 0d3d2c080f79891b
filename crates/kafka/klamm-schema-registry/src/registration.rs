//! Registers a schema, looks it up under a subject, and checks its compatibility.

use std::sync::Arc;

use klamm_sorted::DynSort as _;
use serde::Deserialize;
use serde_json::Value;

use crate::error::{Code, Error};
use crate::schema::SchemaType;
use crate::schema::limits::MAX_REFERENCES;
use crate::store::{
    Config, Content, Definition, Metadata, Mode, Reference, Store, Subject, VERSION_PROPERTY, Version,
};
use crate::writer::Writer;

/// The highest id and version number. Clients store them as 32-bit signed integers.
const MAX_NUMBER: u32 = i32::MAX.unsigned_abs();

/// The body of a registration, a lookup or a compatibility test.
#[derive(Default, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct SchemaRequest {
    schema: Option<String>,
    schema_type: Option<String>,
    references: Option<Vec<ReferenceRequest>>,
    metadata: Option<Metadata>,
    id: Option<i32>,
    version: Option<i32>,
    rule_set: Option<Value>,
    schema_tags_to_add: Option<Value>,
    schema_tags_to_remove: Option<Value>,
}

#[derive(Deserialize)]
struct ReferenceRequest {
    name: Option<String>,
    subject: Option<String>,
    /// The version, or -1 for the latest one.
    version: Option<i32>,
}

/// The version that a registration or a lookup results in.
pub(crate) struct Match {
    pub(crate) version: Version,
    /// Whether the stored content is identical to the requested one, rather than equivalent.
    pub(crate) identical: bool,
}

impl SchemaRequest {
    pub(crate) fn new(kind: SchemaType, text: &str, references: &[Reference]) -> Self {
        let references = references.iter().map(|reference| ReferenceRequest {
            name: Some(reference.name.clone()),
            subject: Some(reference.subject.clone()),
            version: i32::try_from(reference.version).ok(),
        });
        Self {
            schema: Some(text.to_owned()),
            schema_type: Some(kind.as_str().to_owned()),
            references: Some(references.collect()),
            ..Self::default()
        }
    }

    /// Parses the schema with its references, which may be soft-deleted if `deleted`.
    pub(crate) fn parse(
        &self,
        store: &Store,
        subject: &Subject,
        normalize: bool,
        deleted: bool,
    ) -> Result<Definition, Error> {
        reject_rules(self.rule_set.as_ref())?;
        if [&self.schema_tags_to_add, &self.schema_tags_to_remove].into_iter().flatten().any(has_content) {
            return Err(Error::unsupported("data contracts (schema tags)"));
        }
        let metadata = self.metadata.clone().unwrap_or_default();
        let Some(text) = self.schema.clone().filter(|text| !text.trim().is_empty()) else {
            // A request without a schema changes the metadata of the latest version.
            let latest = store.latest(subject).filter(|_| self.metadata.is_some());
            let latest = latest.ok_or_else(|| invalid("the request has no \"schema\", or it is empty"))?;
            return Ok(latest.definition.with_metadata(metadata));
        };
        let kind = self.schema_type.as_deref().map_or(Ok(SchemaType::Avro), str::parse)?;
        let requested = self.references.as_deref().unwrap_or_default();
        if requested.len() > MAX_REFERENCES {
            return Err(invalid(format!(
                "it has {} references; the limit is {MAX_REFERENCES}",
                requested.len()
            )));
        }
        let resolved = requested.iter().map(|reference| reference.resolve(store, subject, deleted));
        let mut resolved = resolved.collect::<Result<Vec<_>, _>>()?;
        let normalize = normalize || store.config(subject).normalize == Some(true);
        if normalize {
            resolved.dyn_sort_by(|a, b| a.0.cmp(&b.0));
            resolved.dedup_by(|a, b| a.0 == b.0);
        }
        let (references, targets) = resolved.into_iter().unzip();
        Definition::parse(Content { kind, text, references, metadata }, targets, normalize)
    }

    /// Adds the metadata that the configuration sets. A request without metadata also inherits
    /// that of the latest version.
    pub(crate) fn complete(&self, store: &Store, subject: &Subject, definition: &Definition) -> Definition {
        let metadata = self.metadata.clone().unwrap_or_else(|| {
            let latest = store.latest(subject).map(|latest| latest.definition.content.metadata.clone());
            let mut inherited = latest.unwrap_or_default();
            inherited.properties.remove(VERSION_PROPERTY);
            inherited
        });
        definition.with_metadata(store.config(subject).complete(&metadata))
    }
}

impl ReferenceRequest {
    fn resolve(
        &self,
        store: &Store,
        referrer: &Subject,
        deleted: bool,
    ) -> Result<(Reference, Arc<Definition>), Error> {
        let (Some(name), Some(subject), Some(version)) = (&self.name, &self.subject, self.version) else {
            return Err(invalid("each reference needs a \"name\", a \"subject\" and a \"version\""));
        };
        let number = (version != -1).then(|| u32::try_from(version).unwrap_or(0));
        let target = store.resolve_alias(Subject::parse(subject, referrer.context()));
        let target = store.version(&target, number, deleted).map_err(|_| {
            invalid(format!(
                "the reference {name:?} needs version {version} of subject '{subject}', which does not \
                 exist or is deleted; register it first"
            ))
        })?;
        // An alias can change, so the reference names the subject that it stands for.
        let subject = if target.subject == Subject::parse(subject, referrer.context()) {
            subject.clone()
        } else {
            format!(":{}:{}", target.subject.context(), target.subject.name())
        };
        Ok((
            Reference { name: name.clone(), subject, version: target.number },
            Arc::clone(&target.definition),
        ))
    }
}

/// Returns an error if a rule set has any rules. Confluent's community edition drops them silently.
pub(crate) fn reject_rules(rule_set: Option<&Value>) -> Result<(), Error> {
    if rule_set.is_some_and(has_content) {
        return Err(Error::unsupported("data contracts (rule sets, including field encryption)"));
    }
    Ok(())
}

fn has_content(value: &Value) -> bool {
    match value {
        Value::Array(items) => !items.is_empty(),
        Value::Object(members) => members.values().any(has_content),
        _ => false,
    }
}

fn invalid(reason: impl std::fmt::Display) -> Error {
    Code::InvalidSchema.error(format!("Invalid schema: {reason}"))
}

/// Returns the version of `subject` that has the requested schema.
pub(crate) fn look_up(
    store: &Store,
    subject: &Subject,
    request: &SchemaRequest,
    normalize: bool,
    deleted: bool,
) -> Result<Match, Error> {
    store.require(subject, deleted)?;
    let requested = request.parse(store, subject, normalize, deleted)?;
    let configured = requested.with_metadata(store.config(subject).complete(&requested.content.metadata));
    let versions: Vec<_> = store.versions(subject, deleted).collect();
    // Some clients compare this message.
    find(&versions, &[&requested, &configured]).ok_or_else(|| Code::SchemaNotFound.error("Schema not found"))
}

/// Returns the last of `versions` that is identical to a candidate, or else equivalent to one.
fn find(versions: &[&Version], candidates: &[&Definition]) -> Option<Match> {
    let search = |identical: bool| {
        let matches = |stored: &Definition, candidate: &Definition| {
            if identical { is_identical(stored, candidate) } else { stored.satisfies(candidate) }
        };
        let found = versions
            .iter()
            .filter(|version| candidates.iter().any(|candidate| matches(&version.definition, candidate)));
        let version = found.max_by_key(|version| (!version.deleted, version.number))?;
        Some(Match { version: (*version).clone(), identical })
    };
    search(true).or_else(|| search(false))
}

fn is_identical(a: &Definition, b: &Definition) -> bool {
    a.guid == b.guid && a.content == b.content
}

/// Registers a schema under `subject`, or returns the version that already has it.
pub(crate) fn register(
    writer: &mut Writer<'_>,
    subject: &Subject,
    request: &SchemaRequest,
    normalize: bool,
) -> Result<Match, Error> {
    subject.check()?;
    let store = writer.store();
    let requested = request.parse(store, subject, normalize, false)?;
    let completed = request.complete(store, subject, &requested);
    let positive =
        |number: Option<i32>| number.and_then(|number| u32::try_from(number).ok()).filter(|&n| n > 0);
    let (id, number) = (positive(request.id), positive(request.version));

    // A version of -1 requests a new version, unless the latest one has this schema.
    let only = number.or_else(|| Some(store.latest(subject).filter(|_| request.version == Some(-1))?.number));
    let candidates: Vec<_> = store
        .versions(subject, false)
        .filter(|version| {
            id.is_none_or(|id| id == version.id) && only.is_none_or(|only| only == version.number)
        })
        .collect();
    if let Some(existing) = find(&candidates, &[&requested, &completed]) {
        return Ok(existing);
    }

    store.check_writable(subject)?;
    let highest = store.versions(subject, true).next_back().map_or(0, |version| version.number);
    let (number, id, definition) = match (store.mode(subject), id) {
        (Mode::Import, Some(id)) => (number.map_or_else(|| next(highest, "version"), Ok)?, id, requested),
        (Mode::Import, None) => {
            return Err(Code::OperationNotPermitted.error(format!(
                "Subject {subject} is in IMPORT mode; specify the schema's \"id\", or change the mode"
            )));
        }
        (_, Some(id)) => {
            return Err(Code::OperationNotPermitted.error(format!(
                "Subject {subject} is not in IMPORT mode, so the registration cannot specify the id {id}"
            )));
        }
        (_, None) => {
            let number = next(highest, "version")?;
            let definition = with_version(completed, request, number)?;
            check_compatible(store, subject, &definition)?;
            (number, assign_id(store, subject, &definition)?, definition)
        }
    };
    let (timestamp_ms, definition) = (writer.now_ms, Arc::new(definition.unparsed()));
    let version = Version { subject: subject.clone(), number, id, deleted: false, timestamp_ms, definition };
    check_conflicts(store, &version)?;

    // The new version replaces the soft-deleted ones that have the same schema.
    let replaced = store.versions(subject, true).filter(|old| {
        old.deleted && old.id == id && old.number != number && store.referrers(old).next().is_none()
    });
    let deletions: Vec<_> = replaced.map(|old| old.deletion(true)).collect();
    writer.insert(version.clone());
    writer.apply(deletions)?;
    Ok(Match { version, identical: true })
}

fn next(highest: u32, what: &str) -> Result<u32, Error> {
    let exhausted = || Code::OperationNotPermitted.error(format!("There is no {what} after {highest}"));
    highest.checked_add(1).filter(|&next| next <= MAX_NUMBER).ok_or_else(exhausted)
}

/// Checks the version that a request specifies, and records it in the metadata. The value of the
/// property in the request does not matter.
fn with_version(definition: Definition, request: &SchemaRequest, next: u32) -> Result<Definition, Error> {
    let mut metadata = definition.content.metadata.clone();
    match request.version.unwrap_or(0) {
        0 if !metadata.properties.contains_key(VERSION_PROPERTY) => return Ok(definition),
        given if given > 0 && given.unsigned_abs() != next => {
            return Err(invalid(format!(
                "the request specifies version {given}, but the next version is {next}"
            )));
        }
        _ => {}
    }
    metadata.properties.insert(VERSION_PROPERTY.to_owned(), next.to_string());
    Ok(definition.with_metadata(metadata))
}

/// Returns the id that the schema has in the subject's context, or a new one.
fn assign_id(store: &Store, subject: &Subject, definition: &Definition) -> Result<u32, Error> {
    let mut known = store.with_guid(definition.guid);
    let known = known
        .find(|it| it.subject.context() == subject.context() && is_identical(&it.definition, definition));
    known.map_or_else(|| next(store.max_id(subject.context()), "id"), |version| Ok(version.id))
}

/// Checks that an imported version changes neither the meaning of an id nor a reference's target.
fn check_conflicts(store: &Store, new: &Version) -> Result<(), Error> {
    let Version { subject, number, id, definition, .. } = new;
    if store.with_id(*id, subject.context()).any(|other| !is_identical(&other.definition, definition)) {
        let message = format!("The id {id} belongs to another schema; import this one with a different id");
        return Err(Code::OperationNotPermitted.error(message));
    }
    if new.targets().any(|target| target == (subject.clone(), *number)) {
        return Err(invalid(format!("version {number} of subject '{subject}' cannot refer to itself")));
    }
    let replaced = store.version(subject, Some(*number), true).ok();
    let replaced = replaced.filter(|replaced| !is_identical(&replaced.definition, definition));
    replaced.map_or(Ok(()), |replaced| crate::deletion::check_unreferenced(store, &[replaced], true))
}

fn check_compatible(store: &Store, subject: &Subject, definition: &Definition) -> Result<(), Error> {
    let config = store.config(subject);
    let reasons = incompatibilities(&config, definition, store.versions(subject, false))?;
    if reasons.is_empty() {
        return Ok(());
    }
    Err(Code::IncompatibleSchema.error(format!(
        "Schema being registered is incompatible with an earlier schema for subject \"{subject}\" at the \
         compatibility level {}. {}",
        config.compatibility_level.unwrap_or_default(),
        reasons.join(". ")
    )))
}

/// Returns the reasons why `new` cannot follow `earlier`, which is in ascending order. They all
/// concern the latest incompatible version.
pub(crate) fn incompatibilities<'a>(
    config: &Config,
    new: &Definition,
    earlier: impl DoubleEndedIterator<Item = &'a Version>,
) -> Result<Vec<String>, Error> {
    let level = config.compatibility_level.unwrap_or_default();
    let group = |definition: &Definition| {
        definition.content.metadata.properties.get(config.compatibility_group.as_ref()?).cloned()
    };
    let earlier = earlier.rev().filter(|version| group(&version.definition) == group(new));
    let (schema, mut reasons) = (new.schema()?, Vec::new());
    for version in earlier.take(if level.is_transitive() { usize::MAX } else { 1 }) {
        let number = version.number;
        if level.is_backward() {
            let found = schema.incompatibilities(&*version.definition.schema()?);
            let roles = format!("The new schema (reader) cannot read data of version {number} (writer)");
            reasons.extend(found.iter().map(|reason| format!("{roles}: {reason}")));
        }
        if level.is_forward() {
            let found = version.definition.schema()?.incompatibilities(&schema);
            let roles = format!("Version {number} (reader) cannot read data of the new schema (writer)");
            reasons.extend(found.iter().map(|reason| format!("{roles}: {reason}")));
        }
        if !reasons.is_empty() {
            break;
        }
    }
    Ok(reasons)
}
