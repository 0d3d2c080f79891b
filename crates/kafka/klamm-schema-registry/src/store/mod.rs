//! The registry's state, how a change is applied to it, and the queries on it.

mod change;
mod definition;
mod settings;
mod subject;

use std::sync::Arc;

use klamm_sorted::{DynSort as _, SortedMap, SortedSet};

pub use self::change::Change;
pub(crate) use self::change::{Association, Lifecycle, Operation};
pub use self::definition::Reference;
pub(crate) use self::definition::{Content, Definition, Guid, Metadata, VERSION_PROPERTY};
pub(crate) use self::settings::{Config, Mode};
pub use self::subject::MAX_SUBJECT_BYTES;
pub(crate) use self::subject::{DEFAULT_CONTEXT, Subject, context_name};
use crate::error::{Code, Error};
use crate::schema::limits::MAX_REFERENCE_DEPTH;

/// One version of a subject.
#[derive(Debug, Clone)]
pub(crate) struct Version {
    pub(crate) subject: Subject,
    pub(crate) number: u32,
    pub(crate) id: u32,
    /// Whether the version is soft-deleted.
    pub(crate) deleted: bool,
    pub(crate) timestamp_ms: i64,
    pub(crate) definition: Arc<Definition>,
}

/// A subject and a version number.
type Key = (Subject, u32);

#[derive(Debug, Clone, Default)]
pub(crate) struct Store {
    versions: SortedMap<Key, Version>,
    by_id: SortedMap<u32, SortedSet<Key>>,
    by_guid: SortedMap<Guid, SortedSet<Key>>,
    /// The versions that refer to each version.
    referrers: SortedMap<Key, SortedSet<Key>>,
    /// The highest id that each context has used. Ids are not reused after a deletion.
    max_ids: SortedMap<String, u32>,
    configs: SortedMap<Subject, Config>,
    modes: SortedMap<Subject, Mode>,
    /// The associations by resource id and association type.
    associations: SortedMap<(String, String), Association>,
}

impl Store {
    /// Applies a change. After an error, the state is unchanged.
    pub(crate) fn apply(&mut self, operation: &Operation) -> Result<(), Error> {
        match operation.clone() {
            Operation::Register { subject, version, id, timestamp_ms, content } => {
                let target = |reference: &Reference| {
                    let target = Subject::parse(&reference.subject, subject.context());
                    Ok(Arc::clone(&self.version(&target, Some(reference.version), true)?.definition))
                };
                let targets = content.references.iter().map(target).collect::<Result<_, Error>>()?;
                let definition = Arc::new(Definition::new(content, targets));
                if definition.depth > MAX_REFERENCE_DEPTH {
                    return Err(Code::InvalidSchema.error("The chain of references is too long"));
                }
                self.insert(Version {
                    subject,
                    number: version,
                    id,
                    deleted: false,
                    timestamp_ms,
                    definition,
                });
            }
            Operation::SoftDelete { subject, version } => {
                self.version(&subject, Some(version), true)?;
                self.versions.entry((subject, version)).and_modify(|version| version.deleted = true);
            }
            Operation::Delete { subject, version } => {
                self.version(&subject, Some(version), true)?;
                self.remove(&(subject, version));
            }
            Operation::SetConfig { scope, config } => set(&mut self.configs, scope, config),
            Operation::SetMode { scope, mode } => set(&mut self.modes, scope, mode),
            Operation::CreateContext { context, max_id } => self.reserve(context, max_id),
            Operation::DeleteContext { context } => set(&mut self.max_ids, context, None),
            Operation::Associate { association } => {
                let key = (association.resource_id.clone(), association.association_type.clone());
                self.associations.insert(key, association);
            }
            Operation::Dissociate { resource_id, association_type } => {
                self.associations.remove(&(resource_id, association_type));
            }
        }
        Ok(())
    }

    /// Adds a version whose references are resolved. It has the effect of applying
    /// [`Version::registration`].
    pub(crate) fn insert(&mut self, version: Version) {
        let key = version.key();
        self.remove(&key);
        self.reserve(version.subject.context().to_owned(), version.id);
        self.by_id.entry(version.id).or_default().insert(key.clone());
        self.by_guid.entry(version.definition.guid).or_default().insert(key.clone());
        for target in version.targets() {
            self.referrers.entry(target).or_default().insert(key.clone());
        }
        self.versions.insert(key, version);
    }

    fn remove(&mut self, key: &Key) {
        let Some(version) = self.versions.remove(key) else { return };
        unindex(&mut self.by_id, &version.id, key);
        unindex(&mut self.by_guid, &version.definition.guid, key);
        for target in version.targets() {
            unindex(&mut self.referrers, &target, key);
        }
    }

    fn reserve(&mut self, context: String, id: u32) {
        let max_id = self.max_ids.entry(context).or_default();
        *max_id = id.max(*max_id);
    }

    /// Returns the operations that rebuild this state.
    pub(crate) fn snapshot(&self) -> Vec<Operation> {
        let mut operations = Vec::new();
        for (context, &max_id) in &self.max_ids {
            operations.push(Operation::CreateContext { context: context.clone(), max_id });
        }
        let mut versions: Vec<_> = self.all().collect();
        // A schema follows the schemas that it references.
        versions.dyn_sort_by_key(|version| version.definition.depth);
        for version in versions {
            operations.push(version.registration());
            operations.extend(version.deleted.then(|| version.deletion(false)));
        }
        for (scope, config) in &self.configs {
            operations.push(Operation::SetConfig { scope: scope.clone(), config: Some(config.clone()) });
        }
        for (scope, &mode) in &self.modes {
            operations.push(Operation::SetMode { scope: scope.clone(), mode: Some(mode) });
        }
        let associations = self.associations().cloned();
        operations.extend(associations.map(|association| Operation::Associate { association }));
        operations
    }

    /// Returns all versions, including soft-deleted ones, by subject and number.
    pub(crate) fn all(&self) -> impl Iterator<Item = &Version> {
        self.versions.values()
    }

    /// Returns a subject's versions in ascending order, with the soft-deleted ones if `deleted`.
    pub(crate) fn versions<'a>(
        &'a self,
        subject: &Subject,
        deleted: bool,
    ) -> impl DoubleEndedIterator<Item = &'a Version> + use<'a> {
        let range = self.versions.range((subject.clone(), 0)..=(subject.clone(), u32::MAX));
        range.map(|(_, version)| version).filter(move |version| deleted || !version.deleted)
    }

    pub(crate) fn latest(&self, subject: &Subject) -> Option<&Version> {
        self.versions(subject, false).next_back()
    }

    /// Returns an error unless the subject has a version, or a soft-deleted one if `deleted`.
    pub(crate) fn require(&self, subject: &Subject, deleted: bool) -> Result<(), Error> {
        self.versions(subject, deleted).next().map(drop).ok_or_else(|| subject.not_found())
    }

    /// Returns a version, or the latest one that is not deleted if `number` is `None`.
    pub(crate) fn version(
        &self,
        subject: &Subject,
        number: Option<u32>,
        deleted: bool,
    ) -> Result<&Version, Error> {
        let Some(number) = number else { return self.latest(subject).ok_or_else(|| subject.not_found()) };
        self.require(subject, deleted)?;
        let version = self.versions.get(&(subject.clone(), number));
        let version = version.filter(|version| deleted || !version.deleted);
        version.ok_or_else(|| Code::VersionNotFound.error(format!("Version {number} not found.")))
    }

    /// Returns the versions that have an id in a context, including soft-deleted ones.
    pub(crate) fn with_id<'a>(&'a self, id: u32, context: &str) -> impl Iterator<Item = &'a Version> {
        self.indexed(self.by_id.get(&id)).filter(move |version| version.subject.context() == context)
    }

    /// Returns the versions of all contexts that have a GUID, including soft-deleted ones.
    pub(crate) fn with_guid(&self, guid: Guid) -> impl Iterator<Item = &Version> {
        self.indexed(self.by_guid.get(&guid))
    }

    /// Returns the versions that refer to `version`, including soft-deleted ones.
    pub(crate) fn referrers<'a>(&'a self, version: &Version) -> impl Iterator<Item = &'a Version> + use<'a> {
        self.indexed(self.referrers.get(&version.key()))
    }

    fn indexed<'a>(&'a self, keys: Option<&'a SortedSet<Key>>) -> impl Iterator<Item = &'a Version> {
        keys.into_iter().flatten().filter_map(|key| self.versions.get(key))
    }

    /// Returns a version with an id in the context of `hint`, preferably one of that subject.
    ///
    /// If `hint` is in the default context and the id is not, a subject with the same name in
    /// another context is used, so that a consumer does not need to know the producer's context.
    pub(crate) fn by_id(&self, id: u32, hint: &Subject) -> Result<&Version, Error> {
        let preference = |version: &&Version| (version.subject != *hint, version.deleted);
        let elsewhere = || {
            let versions = self.indexed(self.by_id.get(&id)).filter(|_| hint.context() == DEFAULT_CONTEXT);
            versions.filter(|version| version.subject.name() == hint.name()).min_by_key(preference)
        };
        let found = self.with_id(id, hint.context()).min_by_key(preference).or_else(elsewhere);
        found.ok_or_else(|| schema_not_found(id))
    }

    pub(crate) fn by_guid(&self, guid: Guid) -> Result<&Version, Error> {
        self.with_guid(guid).min_by_key(|version| version.deleted).ok_or_else(|| schema_not_found(guid))
    }

    pub(crate) fn max_id(&self, context: &str) -> u32 {
        self.max_ids.get(context).copied().unwrap_or(0)
    }

    pub(crate) fn contexts(&self) -> SortedSet<&str> {
        self.max_ids.keys().map(String::as_str).chain([DEFAULT_CONTEXT]).collect()
    }

    /// Returns the configuration that was set for exactly this scope.
    pub(crate) fn own_config(&self, scope: &Subject) -> Option<&Config> {
        self.configs.get(scope)
    }

    /// Returns the configuration with inherited settings. It always has a compatibility level.
    pub(crate) fn config(&self, scope: &Subject) -> Config {
        let configs = scope.scopes().into_iter().filter_map(|scope| self.configs.get(&scope)).cloned();
        let mut config = configs.fold(Config::default(), Config::or);
        config.alias = self.own_config(scope).and_then(|own| own.alias.clone());
        config.compatibility_level.get_or_insert_default();
        config
    }

    /// Returns the subject that `subject` is an alias of, or else `subject` itself.
    pub(crate) fn resolve_alias(&self, subject: Subject) -> Subject {
        match self.own_config(&subject).and_then(|config| config.alias.as_deref()) {
            Some(alias) if !alias.is_empty() => Subject::parse(alias, subject.context()),
            _ => subject,
        }
    }

    /// Returns the mode that was set for exactly this scope.
    pub(crate) fn own_mode(&self, scope: &Subject) -> Option<Mode> {
        self.modes.get(scope).copied()
    }

    pub(crate) fn mode(&self, scope: &Subject) -> Mode {
        scope.scopes().iter().find_map(|scope| self.own_mode(scope)).unwrap_or_default()
    }

    pub(crate) fn check_writable(&self, scope: &Subject) -> Result<(), Error> {
        match self.mode(scope) {
            Mode::Readwrite | Mode::Import => Ok(()),
            mode @ (Mode::Readonly | Mode::ReadonlyOverride) => {
                let name =
                    if scope.is_context() { "The context".to_owned() } else { format!("Subject {scope}") };
                let message = format!("{name} is in read-only mode ({mode}); set the mode to READWRITE");
                Err(Code::OperationNotPermitted.error(message))
            }
        }
    }

    pub(crate) fn associations(&self) -> impl Iterator<Item = &Association> {
        self.associations.values()
    }
}

impl Version {
    fn key(&self) -> Key {
        (self.subject.clone(), self.number)
    }

    /// Returns the versions that this one refers to.
    pub(crate) fn targets(&self) -> impl Iterator<Item = (Subject, u32)> {
        let references = self.definition.content.references.iter();
        references
            .map(|reference| (Subject::parse(&reference.subject, self.subject.context()), reference.version))
    }

    pub(crate) fn registration(&self) -> Operation {
        Operation::Register {
            subject: self.subject.clone(),
            version: self.number,
            id: self.id,
            timestamp_ms: self.timestamp_ms,
            content: self.definition.content.clone(),
        }
    }

    pub(crate) fn deletion(&self, permanent: bool) -> Operation {
        let (subject, version) = self.key();
        if permanent {
            Operation::Delete { subject, version }
        } else {
            Operation::SoftDelete { subject, version }
        }
    }
}

pub(crate) fn schema_not_found(id: impl std::fmt::Display) -> Error {
    Code::SchemaNotFound.error(format!("Schema {id} not found"))
}

fn set<K: Ord, V>(map: &mut SortedMap<K, V>, key: K, value: Option<V>) {
    match value {
        Some(value) => map.insert(key, value),
        None => map.remove(&key),
    };
}

fn unindex<K: Ord>(index: &mut SortedMap<K, SortedSet<Key>>, entry: &K, key: &Key) {
    if let Some(keys) = index.get_mut(entry) {
        keys.remove(key);
        if keys.is_empty() {
            index.remove(entry);
        }
    }
}
