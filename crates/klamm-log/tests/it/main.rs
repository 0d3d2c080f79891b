//! Integration tests of the storage engine's public API.
#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod basics;
mod checks;
mod compaction;
mod compaction_txn;
mod hostile;
mod manager;
mod memory;
mod model;
mod producers;
mod replication;
mod rot;
mod segments;
mod support;
