//! An arena for the bytes that a leader rewrites on append: small batches, and the headers of large
//! ones.
//!
//! A slice of a request keeps the request's whole read buffer alive. For a large batch that is
//! little more than the batch itself. A small batch is copied, so that a log's memory use matches
//! its size regardless of how the records arrived.

use bytes::{Bytes, BytesMut};
use klamm_wire::record::batch::RecordBatch;

/// Batches below this size in bytes are copied. It is half of a connection's smallest read buffer.
const SMALL: usize = 8 << 10;
/// The minimum and maximum page size in bytes.
const PAGE: (usize, usize) = (1 << 10, 64 << 10);
/// A new page is allocated only for a batch that fits in it this many times, which limits wasted
/// space.
const PIECES: usize = 8;

/// Memory pages shared by many batches.
#[derive(Debug, Clone, Default)]
pub(crate) struct Pages {
    /// The unused part of the newest page.
    room: BytesMut,
}

impl Pages {
    /// Returns the slices of `batch` with a new base offset and leader epoch, the only fields that
    /// a leader changes. The page size grows with `stored`, the size of the segment.
    pub(crate) fn stamp(
        &mut self,
        batch: &RecordBatch,
        base_offset: i64,
        leader_epoch: i32,
        stored: u64,
    ) -> impl Iterator<Item = Bytes> + use<> {
        let is_small = batch.size() < SMALL;
        let copied: &[u8] = if is_small { &batch.body } else { &[] };
        let size = batch.head.len() + copied.len();
        let write = |room: &mut BytesMut| {
            room.extend_from_slice(&batch.head);
            room.extend_from_slice(copied);
            room[..8].copy_from_slice(&base_offset.to_be_bytes());
            room[12..16].copy_from_slice(&leader_epoch.to_be_bytes());
            room.split().freeze()
        };
        let page = usize::try_from(stored / 8).unwrap_or(usize::MAX).clamp(PAGE.0, PAGE.1);
        let stamped = if size <= self.room.capacity() {
            write(&mut self.room)
        } else if size * PIECES <= page {
            self.room = BytesMut::with_capacity(page);
            write(&mut self.room)
        } else {
            write(&mut BytesMut::with_capacity(size))
        };
        std::iter::once(stamped).chain((!is_small).then(|| batch.body.clone()))
    }
}
