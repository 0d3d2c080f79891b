//! Integration tests of the control API, and the generators for the code and docs derived from its
//! tables.
#![expect(clippy::unwrap_used, reason = "a panic in a helper fails its test")]

mod alerts;
mod description;
mod life;
mod logins;
mod metrics;
mod page;
mod rows;
mod why;
mod words;
