//! The future log that replaces a replica's log after a move to another directory (the partition
//! state of `ReplicaAlterLogDirsThread`).

use klamm_log::Log;

use crate::storage::log_dirs::Dir;

/// The progress of a move.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Promotion {
    /// The future log is still catching up, or its directory has not been reported to the
    /// controller.
    Copying,
    /// The new directory is being reported to the controller.
    Queued,
}

/// A future log, which will replace the replica's current log.
#[derive(Debug, Clone)]
pub(crate) struct FutureReplica {
    pub(crate) dir: Dir,
    pub(crate) log: Log,
    pub(crate) promotion: Promotion,
}
