//! Tests of the promises in `docs/reference/compatibility.md`.
#![expect(clippy::unwrap_used, reason = "a test's helper fails its test by panicking")]

mod released_docs;
mod stored;
