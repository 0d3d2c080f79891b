//! The order in which timers fire when they are due at the same time.
//!
//! Each broker component has its own timer table. Runs are deterministic only if ties between the
//! tables always resolve the same way, so the order is defined here.

use klamm_common::{TimerTable, Timestamp};
use klamm_coordinator::CoordinatorTimer;
use klamm_coordinator::share_coordinator::key::SharePartitionKey;

use crate::controller_link::controller_channel as control;
use crate::handlers::pending_requests as requests;
use crate::log_maintenance;
use crate::replication;

/// A timer's priority among timers that are due at the same time.
pub(crate) trait TimerPriority: Ord + Clone {
    /// Returns the priority. The lowest value fires first.
    fn priority(&self) -> u8;
}

impl TimerPriority for control::Timer {
    fn priority(&self) -> u8 {
        match self {
            Self::Heartbeat => 0,
            Self::ControlledShutdownTimeout | Self::RegistrationTimeout | Self::StartupTimeout => 1,
            Self::MetadataRetry => 2,
            Self::Assignments => 18,
            Self::DirectoryFailure(_) => 19,
        }
    }
}

impl TimerPriority for replication::timers::Timer {
    fn priority(&self) -> u8 {
        match self {
            Self::AlterPartitionRetry => 3,
            Self::ShrinkIsrs => 4,
            Self::MoveReplicas => 10,
            Self::RemoveDeletedLogs => 12,
            Self::FetcherBackoff(_) => 13,
            Self::PartitionDelay(_) => 14,
        }
    }
}

impl TimerPriority for log_maintenance::Timer {
    fn priority(&self) -> u8 {
        match self {
            Self::CheckpointHighWatermarks => 5,
            Self::CheckpointLogs | Self::CheckpointLogStarts => 6,
            Self::Retention | Self::InitialRetention | Self::ExpireProducers => 7,
            Self::Clean => 8,
            Self::RemoveDeletedSegments => 9,
            Self::Flush => 11,
        }
    }
}

impl TimerPriority for requests::Timer {
    fn priority(&self) -> u8 {
        match self {
            Self::Forward(_) => 15,
            Self::AddPartitionsRetry(_) => 16,
            Self::FindCoordinator => 20,
        }
    }
}

/// The priority of end offset lookup timers.
pub(crate) const PARTITION_METADATA: u8 = 17;

impl TimerPriority for CoordinatorTimer {
    fn priority(&self) -> u8 {
        21
    }
}

impl TimerPriority for SharePartitionKey {
    fn priority(&self) -> u8 {
        22
    }
}

/// The priority of share coordinator request timers.
pub(crate) const SHARE_STATE: u8 = 23;
/// The priority of dead-letter queue timers.
pub(crate) const DLQ: u8 = 24;

/// Returns the deadline and priority of the table's earliest timer, if it is due.
pub(crate) fn first_due<K: TimerPriority>(timers: &TimerTable<K>, now: Timestamp) -> Option<(Timestamp, u8)> {
    let (timer, at) = timers.iter().next().filter(|(_, at)| *at <= now)?;
    Some((at, timer.priority()))
}
