//! Disk faults.

use std::fmt;
use std::time::Duration;

use crate::TopicPartition;

/// The files that a disk fault applies to.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub enum DiskScope {
    /// All files.
    #[default]
    Everything,
    /// A partition's files.
    Partition(TopicPartition),
    /// A file, or all files under a directory, given by its path on the disk.
    Path(String),
}

impl fmt::Display for DiskScope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Everything => f.write_str("everything"),
            Self::Partition(partition) => partition.fmt(f),
            Self::Path(path) => f.write_str(path),
        }
    }
}

/// A kind of disk operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DiskOperation {
    /// Reads.
    Read,
    /// Writes, including changes to directories.
    Write,
    /// Flushes (fsync).
    Flush,
}

impl fmt::Display for DiskOperation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Read => "read",
            Self::Write => "write",
            Self::Flush => "flush",
        })
    }
}

/// The part of the unflushed data that survives a power loss. Flushed data always survives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PowerLossPolicy {
    /// No unflushed data survives.
    Nothing,
    /// All unflushed data survives.
    Everything,
    /// This many unflushed bytes survive in each file.
    Bytes(u64),
    /// All records below an offset survive.
    UpTo {
        /// The first offset that is lost.
        offset: i64,
    },
    /// A torn write: all records below an offset survive, plus the first bytes of the next batch.
    Torn {
        /// The first offset that is lost.
        offset: i64,
        /// The number of bytes of that batch that survive. The batch is always left incomplete.
        bytes: u64,
    },
}

impl fmt::Display for PowerLossPolicy {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nothing => f.write_str("nothing"),
            Self::Everything => f.write_str("everything"),
            Self::Bytes(bytes) => write!(f, "{bytes} bytes"),
            Self::UpTo { offset } => write!(f, "records up to offset {offset}"),
            Self::Torn { offset, bytes } => {
                write!(f, "records up to offset {offset} and {bytes} bytes of the next batch")
            }
        }
    }
}

/// The location of a byte on a disk.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DiskLocation {
    /// A byte of the batch that contains a given record.
    Batch {
        /// The partition.
        partition: TopicPartition,
        /// The record's offset.
        offset: i64,
        /// The position within the batch. 0 is the first byte of the base offset, and 61 is the
        /// first byte after the header.
        byte: u32,
    },
    /// A byte of a file.
    File {
        /// The file's path on the disk.
        path: String,
        /// The position within the file.
        position: u64,
    },
}

impl fmt::Display for DiskLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Batch { partition, offset, byte } => {
                write!(f, "byte {byte} of the batch of {partition} at offset {offset}")
            }
            Self::File { path, position } => write!(f, "byte {position} of {path}"),
        }
    }
}

/// A fault of a node's disk. It lasts until it is healed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DiskFault {
    /// Writes fail because the disk is full.
    Full {
        /// The affected files.
        scope: DiskScope,
        /// The number of bytes that can still be written before writes fail.
        after_bytes: u64,
    },
    /// Operations fail with an I/O error.
    Error {
        /// The affected files.
        scope: DiskScope,
        /// The kind of operation that fails.
        on: DiskOperation,
        /// The number of operations that fail, or `None` for all of them.
        times: Option<u32>,
    },
    /// Operations are slow, which also delays the node step that performs them.
    Slow {
        /// The affected files.
        scope: DiskScope,
        /// The kind of operation that is slow.
        on: DiskOperation,
        /// The delay added to each operation.
        by: Duration,
    },
    /// Determines which unflushed data survives the next power loss.
    AtPowerLoss {
        /// The affected files. This must be a partition for the offset-based variants of
        /// [`PowerLossPolicy`].
        scope: DiskScope,
        /// The data that survives.
        keep: PowerLossPolicy,
    },
    /// Silently flips bits of a stored byte. Healing the fault does not restore them.
    BitRot {
        /// The byte to corrupt.
        place: DiskLocation,
        /// The bits to flip. 0 flips all of them.
        mask: u8,
    },
    /// A directory becomes inaccessible, and every operation on it fails. Healing the fault
    /// restores the directory with its contents.
    LostDirectory {
        /// The affected directory.
        scope: DiskScope,
    },
}

impl fmt::Display for DiskFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Full { scope, after_bytes: 0 } => write!(f, "full for {scope}"),
            Self::Full { scope, after_bytes } => write!(f, "full for {scope} after {after_bytes} bytes"),
            Self::Error { scope, on, times } => {
                write!(f, "{on} errors on {scope}")?;
                times.map_or(Ok(()), |times| write!(f, ", {times} times"))
            }
            Self::Slow { scope, on, by } => write!(f, "{on} on {scope} slow by {by:?}"),
            Self::AtPowerLoss { scope, keep } => {
                f.write_str("the next power loss ")?;
                match (keep, scope) {
                    (PowerLossPolicy::Nothing, DiskScope::Everything) => {
                        f.write_str("discards all unflushed data")
                    }
                    (PowerLossPolicy::Everything, DiskScope::Everything) => {
                        f.write_str("preserves all unflushed data")
                    }
                    (PowerLossPolicy::Nothing, _) => write!(f, "discards the unflushed data of {scope}"),
                    (PowerLossPolicy::Everything, _) => write!(f, "preserves the unflushed data of {scope}"),
                    (_, DiskScope::Everything) => write!(f, "preserves {keep} of each file"),
                    _ => write!(f, "preserves {keep} of {scope}"),
                }
            }
            Self::BitRot { place, mask } => write!(f, "bit rot at {place} (mask {mask:#04x})"),
            Self::LostDirectory { scope } => write!(f, "lost directory of {scope}"),
        }
    }
}
