//! Integration tests of the control API, and the generators for the docs derived from its tables.
#![expect(clippy::unwrap_used, reason = "a panic in a helper fails its test")]

mod alerts;
mod bodies;
mod console;
mod explain;
mod lifecycle;
mod metrics;
mod openapi;
mod reference;
mod sasl;
mod schemas;
mod scopes;
mod search;
mod timeline;
