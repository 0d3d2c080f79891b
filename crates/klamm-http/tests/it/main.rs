//! Integration tests of the control API, and the generators for the code and docs derived from its
//! tables.
#![expect(clippy::unwrap_used, reason = "a panic in a helper fails its test")]

mod alerts;
mod openapi;
mod lifecycle;
mod sasl;
mod metrics;
mod reference;
mod timeline;
mod explain;
mod words;
