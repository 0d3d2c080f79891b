//! Where a leader writes what it stamps: small batches whole, and the heads of large ones.
//!
//! A slice of a request keeps the whole buffer in memory that the request was read into. For a
//! large batch that is little more than the batch. A small one is copied, so that a log costs what
//! it stores, however the records came.

use bytes::{Bytes, BytesMut};
use klamm_wire::record::batch::RecordBatch;

/// A batch below this size is copied, in bytes. It is half of the least that a connection reads
/// into.
const SMALL: usize = 8 << 10;
/// The size of a log's first pages, and of its largest, in bytes.
const PAGE: (usize, usize) = (1 << 10, 64 << 10);
/// A new page is begun only for a batch that fits into it so many times: little of it stays empty.
const PIECES: usize = 8;

/// Memory that many batches share.
#[derive(Debug, Clone, Default)]
pub(crate) struct Pages {
    /// What is left of the newest page.
    room: BytesMut,
}

impl Pages {
    /// The slices of `batch` with a new base offset and leader epoch. A leader changes nothing
    /// else. Pages grow with the bytes that the segment has `stored`.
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
