//! Generates the step methods of each language package, with their doc comments, from the grammar
//! table.
//!
//! `KLAMM_WRITE_DOCS=1 cargo test -p klamm-http words` regenerates them.

mod go;
mod java;
mod python;
mod rust;
mod shared;
mod typescript;
