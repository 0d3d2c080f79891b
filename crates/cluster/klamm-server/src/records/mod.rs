//! Reads records from lines of text and JSON: the files of a cluster's initial records, and the
//! input of `klamm produce`.

mod decoder;
mod encoder;
pub mod file;
pub mod format;
mod layout;
pub mod lines;
pub mod record;
mod warnings;

pub use encoder::{Encoder, Encoders, Field, SchemaChoice};

/// The size at which a batch is complete.
pub const BATCH_BYTES: usize = 256 * 1024;
