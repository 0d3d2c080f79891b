//! A broker's disk, its log directories, and the logs on it that have no replica yet
//! (`LogManager`).
//!
//! [`Storage`] owns the disk and depends only on the configuration. The replica manager decides
//! which logs exist and what happens to them.

pub(crate) mod log_dirs;

use klamm_common::TopicPartition;
use klamm_log::{Disk, Log, LogError};
use klamm_sorted::{DynSort as _, SortedMap};

use self::log_dirs::{Dir, LoadedLogs, LogDirs};

/// The broker's on-disk state.
#[derive(Debug, Clone)]
pub(crate) struct Storage {
    pub(crate) disk: Box<dyn Disk>,
    pub(crate) dirs: LogDirs,
    /// Logs found on the disk that the metadata has not assigned to a replica yet.
    pub(crate) unclaimed: LoadedLogs,
    /// Future logs found on the disk, from interrupted replica moves.
    pub(crate) unclaimed_futures: LoadedLogs,
    /// The directories requested for replicas that do not exist yet
    /// (`LogManager.preferredLogDirs`).
    pub(crate) preferred_dirs: SortedMap<TopicPartition, Dir>,
}

/// Iterates over the unclaimed logs of a directory. Its checkpoint files must keep their entries.
pub(crate) fn logs_in(unclaimed: &LoadedLogs, dir: Dir) -> impl Iterator<Item = &Log> {
    unclaimed.values().filter(move |(at, _)| *at == dir).map(|(_, loaded)| &loaded.log)
}

impl Storage {
    /// Creates the storage from the opened directories and the logs found in them.
    pub(crate) fn new(
        disk: Box<dyn Disk>,
        dirs: LogDirs,
        unclaimed: LoadedLogs,
        unclaimed_futures: LoadedLogs,
    ) -> Self {
        Self { disk, dirs, unclaimed, unclaimed_futures, preferred_dirs: SortedMap::new() }
    }

    /// Returns the candidate directories for a new log: those that are online and not cordoned,
    /// with the fewest logs first (`LogManager.nextLogDirs`). If all are cordoned, returns the
    /// first, since the replica was assigned before that happened.
    pub(crate) fn next_dirs(&self, replica_dirs: impl Iterator<Item = Dir>) -> Vec<Dir> {
        let mut dirs = self.dirs.online();
        if dirs.len() > 1 {
            let mut counts: SortedMap<Dir, usize> = SortedMap::new();
            for dir in replica_dirs.chain(self.unclaimed.values().map(|(dir, _)| *dir)) {
                *counts.entry(dir).or_default() += 1;
            }
            let first = dirs[0];
            dirs.retain(|dir| !self.dirs.is_cordoned(*dir));
            if dirs.is_empty() {
                return vec![first];
            }
            dirs.dyn_sort_by_key(|dir| counts.get(dir).copied().unwrap_or(0));
        }
        dirs
    }

    /// Returns the free space of a directory in bytes, or `None` if no limit is known.
    pub(crate) fn free_bytes(&self, dir: Dir) -> Option<u64> {
        self.disk.free_bytes(self.dirs.path(dir).trim_start_matches('/'))
    }

    /// Returns the capacity of a directory's volume in bytes, if it is known.
    pub(crate) fn capacity(&self, dir: Dir) -> Option<u64> {
        self.disk.capacity(self.dirs.path(dir).trim_start_matches('/'))
    }

    /// Removes the files of a directory's logs that were deleted at least `delay_ms` ago. Returns
    /// the time at which the next ones are due.
    pub(crate) fn remove_deleted(
        &mut self,
        dir: Dir,
        now_ms: i64,
        delay_ms: i64,
    ) -> Result<Option<i64>, LogError> {
        match self.dirs.manager_mut(dir) {
            Some(manager) => manager.on_time(&mut *self.disk, now_ms, delay_ms),
            None => Ok(None),
        }
    }
}
