//! Types for looking up offsets by timestamp.

/// The timestamps with a special meaning in ListOffsets (`ListOffsetsRequest`).
pub mod special_timestamp {
    /// The log end offset, high watermark or last stable offset, depending on the isolation level.
    pub const LATEST: i64 = -1;
    /// The log start offset.
    pub const EARLIEST: i64 = -2;
    /// The offset of the record with the largest timestamp (KIP-734).
    pub const MAX_TIMESTAMP: i64 = -3;
    /// The first offset on the local disk (KIP-405). Without tiered storage this is the log start
    /// offset.
    pub const EARLIEST_LOCAL: i64 = -4;
    /// The last offset in tiered storage (KIP-1005).
    pub const LATEST_TIERED: i64 = -5;
    /// The first offset not yet uploaded to tiered storage (KIP-1023).
    pub const EARLIEST_PENDING_UPLOAD: i64 = -6;
}

/// The result of a lookup by timestamp.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TimestampOffset {
    /// The record's timestamp in milliseconds, or -1 for special lookups.
    pub timestamp: i64,
    /// The record's offset, or -1 if there is none.
    pub offset: i64,
    /// The leader epoch in which the record was written.
    pub leader_epoch: Option<i32>,
}
