//! The storage engine: Kafka's log segments, byte for byte, on a [`Disk`]. It has no clock, no
//! thread and no randomness of its own.
//!
//! A [`Log`] is one replica of one partition: its segments and their indexes, the cache of leader
//! epochs, and what is known of producers. A log owns no file. The disk is passed to each call, so
//! a node can be copied as plain values. [`LogManager`] looks after a whole log directory:
//! checkpoints, the mark of a clean shutdown, deleted logs.
//!
//! The crate knows nothing of brokers, clients or the network.
//!
//! Where to begin: [`disk`] (what a file is), then `segment` and `index`, then `log` (the state of
//! one log). The files `append`, `follow`, `read`, `truncate`, `roll`, `retention`, `recovery` and
//! `cleaner` each have one thing that a log does.

mod append;
pub mod checkpoint;
mod cleaner;
mod closed;
pub mod config;
pub mod disk;
mod error;
mod follow;
mod headers;
mod idle;
mod index;
mod invariants;
mod leader_epoch_cache;
mod log;
mod manager;
mod names;
mod origin;
mod pages;
pub mod producer_state;
mod read;
mod recovery;
mod retention;
mod roll;
mod segment;
mod timestamp;
mod truncate;
mod validate;
mod verify;

pub use cleaner::{CleanReport, Cleanable, CleanerSettings};
pub use closed::{ClosedLog, carry_log, closed_logs};
pub use config::LogConfig;
#[cfg(feature = "file")]
pub use disk::FileDisk;
pub use disk::{Disk, DiskError, FileId, MemoryDisk};
pub use error::{AppendError, LogError, ReadError, RecordIssue};
pub use index::AbortedTxn;
pub use leader_epoch_cache::{EpochEndOffset, EpochEntry, LeaderEpochCache};
pub use log::{FetchData, FetchIsolation, Log, LogAppendInfo, LogLimits, LogOffsets};
pub use manager::{LoadedLog, LogManager, LogManagerSettings, MetaProperties};
pub use origin::{AppendAs, AppendOrigin};
pub use producer_state::CompletedTxn;
pub use producer_state::VerificationGuard;
pub use recovery::OpenLog;
pub use retention::DeletedSegments;
pub use segment::SegmentInfo;
pub use timestamp::{TimestampOffset, special_timestamp};
