//! Integration tests of the storage engine's public API.

mod basics;
mod compaction;
mod compaction_txn;
mod corruption;
mod fuzz_headers;
mod manager;
mod memory;
mod model;
mod producers;
mod replication;
mod segments;
mod support;
mod validation;
