//! Changes a store and keeps the journal entries.

use crate::error::Error;
use crate::store::{Change, Operation, Store, Version};

/// Write access to a store for the duration of one request.
pub(crate) struct Writer<'a> {
    store: &'a mut Store,
    pub(crate) now_ms: i64,
    changes: Vec<Change>,
}

impl<'a> Writer<'a> {
    pub(crate) fn new(store: &'a mut Store, now_ms: i64) -> Self {
        Self { store, now_ms, changes: Vec::new() }
    }

    pub(crate) fn store(&self) -> &Store {
        self.store
    }

    pub(crate) fn apply(&mut self, operations: impl IntoIterator<Item = Operation>) -> Result<(), Error> {
        for operation in operations {
            self.store.apply(&operation)?;
            self.changes.push(Change(operation));
        }
        Ok(())
    }

    /// Registers a version whose references are resolved.
    pub(crate) fn insert(&mut self, version: Version) {
        self.changes.push(Change(version.registration()));
        self.store.insert(version);
    }

    pub(crate) fn finish(self) -> Vec<Change> {
        self.changes
    }
}
