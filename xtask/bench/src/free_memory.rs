//! Makes the cost of new memory the same for every measurement.
//!
//! A virtual machine returns free pages to its host after a few seconds. Their next use is then
//! several times slower, which would count against a target that keeps its records in memory.

use std::hint::black_box;

/// The factor by which more memory is prepared than the records need.
const MARGIN: usize = 4;

/// Uses and frees enough memory for this many bytes of records, so that the kernel has it at hand.
pub(crate) fn prepare(record_bytes: usize) {
    drop(black_box(vec![1_u8; record_bytes * MARGIN]));
}
