//! Control records: transaction markers and the control records of the metadata log.
//!
//! The key is a version and a type, both `i16`. A batch of control records has the control bit set
//! and is never returned to consumer applications.

use bytes::{Buf, BufMut, Bytes, BytesMut};

use crate::record::batch::RecordBatch;
use crate::record::builder::BatchBuilder;

/// The type of a control record (`ControlRecordType`).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
#[repr(i16)]
pub enum ControlType {
    /// The transaction was aborted.
    Abort = 0,
    /// The transaction was committed.
    Commit = 1,
    /// The metadata quorum has a new leader.
    LeaderChange = 2,
    /// The start of a snapshot.
    SnapshotHeader = 3,
    /// The end of a snapshot.
    SnapshotFooter = 4,
    /// The finalized `kraft.version` (KIP-853).
    KRaftVersion = 5,
    /// The set of voters (KIP-853).
    KRaftVoters = 6,
}

impl ControlType {
    /// Returns the type in a control record's key, or `None` if the key is too short or the type is
    /// unknown.
    ///
    /// Any non-negative key version is accepted, because Kafka guarantees that later versions keep
    /// these leading fields.
    pub fn from_key(mut key: &[u8]) -> Option<Self> {
        if key.len() < 4 {
            return None;
        }
        let version = key.get_i16();
        if version < 0 {
            return None;
        }
        Some(match key.get_i16() {
            0 => Self::Abort,
            1 => Self::Commit,
            2 => Self::LeaderChange,
            3 => Self::SnapshotHeader,
            4 => Self::SnapshotFooter,
            5 => Self::KRaftVersion,
            6 => Self::KRaftVoters,
            _ => return None,
        })
    }

    /// Returns the key of a control record of this type.
    pub const fn key(self) -> [u8; 4] {
        let [high, low] = (self as i16).to_be_bytes();
        [0, 0, high, low]
    }
}

/// The marker that ends a transaction in each of its partitions (`EndTransactionMarker`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct EndTxnMarker {
    /// Whether the transaction was committed.
    pub committed: bool,
    /// The epoch of the transaction coordinator that wrote the marker.
    pub coordinator_epoch: i32,
}

impl EndTxnMarker {
    /// Reads the marker from a control record's key and value. Returns `None` if the record is not
    /// a transaction marker.
    pub fn read(key: &[u8], mut value: &[u8]) -> Option<Self> {
        let committed = match ControlType::from_key(key)? {
            ControlType::Abort => false,
            ControlType::Commit => true,
            _ => return None,
        };
        if value.len() < 6 || value.get_i16() < 0 {
            return None;
        }
        Some(Self { committed, coordinator_epoch: value.get_i32() })
    }

    /// Builds a batch that contains the marker (`MemoryRecords.withEndTransactionMarker`). The
    /// offset and leader epoch are assigned when it is appended.
    pub fn batch(self, producer_id: i64, producer_epoch: i16, timestamp: i64) -> RecordBatch {
        let kind = if self.committed { ControlType::Commit } else { ControlType::Abort };
        let mut value = BytesMut::with_capacity(6);
        value.put_i16(0);
        value.put_i32(self.coordinator_epoch);
        let builder = BatchBuilder::new().producer(producer_id, producer_epoch, -1).transactional();
        control_batch(builder, timestamp, [(kind, value.freeze())])
    }
}

/// Builds a batch of control records from already encoded values.
pub fn control_batch(
    builder: BatchBuilder,
    timestamp: i64,
    records: impl IntoIterator<Item = (ControlType, Bytes)>,
) -> RecordBatch {
    let mut builder = builder.control();
    for (kind, value) in records {
        builder.push(timestamp, Some(&kind.key()), Some(&value), &[]);
    }
    builder.build().expect("building an uncompressed batch cannot fail")
}
