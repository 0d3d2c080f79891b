//! The order in which timers fire when they are due at the same time.
//!
//! Each broker component has its own timer table. Runs are deterministic only if ties between the
//! tables always resolve the same way, so the order is defined here.

use klamm_coordinator::CoordinatorTimer;
use klamm_coordinator::share_coordinator::key::SharePartitionKey;
use klamm_node::{TimerTable, Timestamp};

use crate::control::controller_channel as control;
use crate::handlers::waiting as requests;
use crate::replication;
use crate::upkeep;

/// A timer's priority among timers that are due at the same time.
pub(crate) trait Turn: Ord + Clone {
    /// Returns the priority. The lowest value fires first.
    fn turn(&self) -> u8;
}

impl Turn for control::Timer {
    fn turn(&self) -> u8 {
        match self {
            Self::Heartbeat => 0,
            Self::ControlledShutdownLimit => 1,
            Self::MetadataRetry => 2,
            Self::Assignments => 18,
            Self::DirectoryFailure(_) => 19,
        }
    }
}

impl Turn for replication::calls::Timer {
    fn turn(&self) -> u8 {
        match self {
            Self::AlterPartitionRetry => 3,
            Self::ShrinkIsrs => 4,
            Self::MoveReplicas => 10,
            Self::RemoveDeletedLogs => 12,
            Self::FetcherBackoff(_) => 13,
            Self::FollowDelay(_) => 14,
        }
    }
}

impl Turn for upkeep::Timer {
    fn turn(&self) -> u8 {
        match self {
            Self::CheckpointHighWatermarks => 5,
            Self::CheckpointLogs => 6,
            Self::Retention => 7,
            Self::Clean => 8,
            Self::RemoveDeletedSegments => 9,
            Self::Flush => 11,
        }
    }
}

impl Turn for requests::Timer {
    fn turn(&self) -> u8 {
        match self {
            Self::Forward(_) => 15,
            Self::AddPartitionsAgain(_) => 16,
            Self::FindCoordinator => 20,
        }
    }
}

/// The priority of end offset lookup timers.
pub(crate) const PARTITION_ENDS: u8 = 17;

impl Turn for CoordinatorTimer {
    fn turn(&self) -> u8 {
        21
    }
}

impl Turn for SharePartitionKey {
    fn turn(&self) -> u8 {
        22
    }
}

/// The priority of share coordinator request timers.
pub(crate) const SHARE_STATE: u8 = 23;
/// The priority of dead-letter queue timers.
pub(crate) const DEAD_LETTERS: u8 = 24;

/// Returns the deadline and priority of the table's earliest timer, if it is due.
pub(crate) fn first_due<K: Turn>(timers: &TimerTable<K>, now: Timestamp) -> Option<(Timestamp, u8)> {
    let (timer, at) = timers.iter().next().filter(|(_, at)| *at <= now)?;
    Some((at, timer.turn()))
}
