//! The storage engine: log segments in Kafka's exact on-disk format, stored on a [`Disk`]. It uses
//! no clock, threads or randomness of its own.
//!
//! A [`Log`] is one replica of one partition: its segments and their indexes, the leader epoch
//! cache and the producer state. A log owns no OS files. The disk is passed to each call, so a node
//! can be cloned as a plain value. [`LogManager`] manages a whole log directory: checkpoints, the
//! clean shutdown marker and deleted logs.
//!
//! The crate does not depend on brokers, clients or the network.
//!
//! Start reading at [`disk`] (the file abstraction), then `segment` and `index`, then `log` (the
//! state of one log). The modules `append`, `append_as_follower`, `read`, `truncate`, `roll`,
//! `retention`, `recovery` and `cleaner` each implement one log operation.

mod append;
mod append_as_follower;
mod arena;
pub mod checkpoint;
mod cleaner;
mod closed;
pub mod config;
pub mod disk;
mod error;
mod headers;
mod idle;
mod index;
mod invariants;
mod leader_epoch_cache;
mod log;
mod lookup;
mod manager;
mod names;
mod origin;
mod outlook;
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

pub use cleaner::{CleanReport, Cleanable, CleanerSettings, CleaningObstacle};
pub use closed::{ClosedLog, closed_logs, copy_log};
pub use config::LogConfig;
#[cfg(feature = "file")]
pub use disk::FileDisk;
pub use disk::{Disk, DiskError, FileId, MemoryDisk};
pub use error::{AppendError, InvalidRecords, LogError, ReadError, RecordError};
pub use index::AbortedTxn;
pub use leader_epoch_cache::{EpochEndOffset, EpochEntry, LeaderEpochCache};
pub use log::{FetchData, FetchIsolation, Log, LogAppendInfo, LogLimits, LogOffsets};
pub use lookup::{BatchLocation, OffsetIndexEntry, OffsetLookup};
pub use manager::{
    CLEAN_SHUTDOWN, Checkpoints, LoadedLog, LogManager, LogManagerSettings, META_PROPERTIES, MetaProperties,
};
pub use names::{offset_of, topic_partition_of};
pub use origin::{AppendOptions, AppendOrigin};
pub use outlook::SegmentOutlook;
pub use producer_state::{CompletedTxn, ExpiredProducer, VerificationGuard};
pub use recovery::LogOpenOptions;
pub use retention::DeletedSegments;
pub use segment::SegmentInfo;
pub use timestamp::{TimestampOffset, special_timestamp};
