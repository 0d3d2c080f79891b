//! Record batches: zero-copy views and builders.

pub mod batch;
pub mod builder;
pub mod compress;
pub mod control;
pub mod crc;
pub mod error;
pub mod inspect;
pub mod legacy;
mod lz4_hc;
pub mod recompress;
#[expect(clippy::module_inception, reason = "the file is named after Kafka's `Record`, like its siblings")]
pub mod record;
pub mod varint;
