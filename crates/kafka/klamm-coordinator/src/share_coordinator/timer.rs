//! The share coordinator's timers.

/// A timer key of the share coordinator. The numbers are partitions of `__share_group_state`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ShareCoordinatorTimer {
    /// Loads the next chunk of the log.
    Load(i32),
    /// An append was not committed within the write timeout.
    WriteTimeout(i32),
    /// Deletes redundant records.
    Prune,
    /// Writes new snapshots of idle share-partitions.
    ColdSnapshots,
}
