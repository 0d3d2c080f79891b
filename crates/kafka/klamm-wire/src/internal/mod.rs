//! The schemas of Kafka's internal data: the internal topics and related files. `kafka-protocol`
//! does not provide these.
//!
//! `cargo xtask codegen` generates the modules from the schema files in a Kafka source tree, so the
//! names, types, versions and defaults are Kafka's. [`codec`] is written by hand.

pub mod codec;
pub mod metadata;
pub mod offsets;
pub mod quorum;
pub mod share;
pub mod storage;
pub mod txn;

pub use codec::{Schema, SchemaError};
