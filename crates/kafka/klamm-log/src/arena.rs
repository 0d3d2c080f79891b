//! An arena for the bytes that a leader rewrites on append: small batches, and the headers of large
//! ones.
//!
//! A slice of a request keeps the request's whole read buffer alive. For a large batch that is
//! little more than the batch itself. A small batch is copied, so that a log's memory use matches
//! its size regardless of how the records arrived.

use bytes::{Bytes, BytesMut};
use klamm_wire::record::batch::RecordBatch;

/// Batches below this size in bytes are copied. It is half of a connection's smallest read buffer.
const SMALL_BATCH_BYTES: usize = 8 << 10;
/// The minimum and maximum page size in bytes.
const PAGE_SIZE_RANGE: (usize, usize) = (1 << 10, 64 << 10);
/// A new page is allocated only for a batch that fits in it this many times, which limits wasted
/// space.
const MIN_BATCHES_PER_PAGE: usize = 8;

/// Memory pages shared by many batches.
#[derive(Debug, Clone, Default)]
pub(crate) struct BatchArena {
    /// The unused part of the newest page.
    buffer: BytesMut,
}

impl BatchArena {
    /// Returns the slices of `batch` with a new base offset and leader epoch, the only fields that
    /// a leader changes. The page size grows with `stored`, the size of the segment.
    pub(crate) fn stamp(
        &mut self,
        batch: &RecordBatch,
        base_offset: i64,
        leader_epoch: i32,
        stored: u64,
    ) -> impl Iterator<Item = Bytes> + use<> {
        let is_small = batch.size() < SMALL_BATCH_BYTES;
        let copied: &[u8] = if is_small { &batch.body } else { &[] };
        let size = batch.head.len() + copied.len();
        let write = |buffer: &mut BytesMut| {
            buffer.extend_from_slice(&batch.head);
            buffer.extend_from_slice(copied);
            buffer[..8].copy_from_slice(&base_offset.to_be_bytes());
            buffer[12..16].copy_from_slice(&leader_epoch.to_be_bytes());
            buffer.split().freeze()
        };
        let page =
            usize::try_from(stored / 8).unwrap_or(usize::MAX).clamp(PAGE_SIZE_RANGE.0, PAGE_SIZE_RANGE.1);
        let stamped = if size <= self.buffer.capacity() {
            write(&mut self.buffer)
        } else if size * MIN_BATCHES_PER_PAGE <= page {
            self.buffer = BytesMut::with_capacity(page);
            write(&mut self.buffer)
        } else {
            write(&mut BytesMut::with_capacity(size))
        };
        std::iter::once(stamped).chain((!is_small).then(|| batch.body.clone()))
    }
}
