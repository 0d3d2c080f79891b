//! Tests of the registry through its public API.

mod api;
mod directory;
mod exchanges;
mod formats;
mod harness;
