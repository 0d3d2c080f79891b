//! Tests of the promises in `docs/reference/compatibility.md`.

mod released_docs;
mod stored;
