//! The sparse indexes of a segment: the offset index, the time index and the transaction index.
//!
//! Entries are stored and searched in the index file ([`Disk::contents`](crate::Disk::contents)).
//! Only the last entry and the entry count are cached.

mod offset;
mod sparse;
mod time;
mod transaction;

pub(crate) use offset::OffsetIndex;
pub(crate) use time::TimeIndex;
pub use transaction::AbortedTxn;
pub(crate) use transaction::TransactionIndex;

/// Returns whether `offset - base_offset` fits in an index entry, which stores a non-negative
/// `i32`.
pub(crate) const fn fits_relative_offset(offset: i64, base_offset: i64) -> bool {
    match offset.checked_sub(base_offset) {
        Some(relative) => relative >= 0 && relative <= i32::MAX as i64,
        None => false,
    }
}
