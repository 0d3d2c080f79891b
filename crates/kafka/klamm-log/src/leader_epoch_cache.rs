//! The leader epoch cache, which maps each leader epoch to its start offset
//! (`LeaderEpochFileCache`, KIP-101 and KIP-279).

/// A leader epoch and its start offset.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct EpochEntry {
    pub epoch: i32,
    /// The first offset written in this epoch.
    pub start_offset: i64,
}

/// The end offset of a leader epoch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct EpochEndOffset {
    /// The largest epoch in the log that is not above the requested one, or the requested epoch if
    /// the log has only later epochs.
    pub epoch: i32,
    /// The offset after the epoch's last record.
    pub end_offset: i64,
}

/// Epochs and their start offsets, both strictly increasing.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct LeaderEpochCache {
    entries: Vec<EpochEntry>,
}

impl LeaderEpochCache {
    /// Creates a cache from checkpoint entries. Entries that conflict with a later one are dropped.
    pub fn from_entries(entries: impl IntoIterator<Item = EpochEntry>) -> Self {
        let mut cache = Self::default();
        for entry in entries {
            cache.assign(entry.epoch, entry.start_offset);
        }
        cache
    }

    /// Returns the entries, oldest first.
    pub fn entries(&self) -> &[EpochEntry] {
        &self.entries
    }

    /// Records that `epoch` starts at `start_offset` and removes conflicting entries. Returns
    /// `false` if nothing changed.
    pub fn assign(&mut self, epoch: i32, start_offset: i64) -> bool {
        if epoch < 0 || start_offset < 0 {
            return false;
        }
        if let Some(last) = self.entries.last()
            && last.epoch == epoch
            && start_offset >= last.start_offset
        {
            return false;
        }
        while self.entries.last().is_some_and(|e| e.epoch >= epoch || e.start_offset >= start_offset) {
            self.entries.pop();
        }
        self.entries.push(EpochEntry { epoch, start_offset });
        self.assert_increasing();
        true
    }

    /// Panics in debug builds if epochs or start offsets are not strictly increasing. Every change
    /// affects one end of the cache, so only the two ends are checked.
    fn assert_increasing(&self) {
        let is_increasing = |pair: &[EpochEntry]| match pair {
            [before, after] => before.epoch < after.epoch && before.start_offset < after.start_offset,
            _ => true,
        };
        let entries = &self.entries;
        debug_assert!(
            is_increasing(entries.get(..2).unwrap_or_default())
                && is_increasing(entries.len().checked_sub(2).map_or(&[], |at| &entries[at..])),
            "leader epochs and start offsets must be strictly increasing: {entries:?}"
        );
    }

    /// Returns the latest epoch in the cache.
    pub fn latest_epoch(&self) -> Option<i32> {
        self.latest_entry().map(|e| e.epoch)
    }

    pub fn latest_entry(&self) -> Option<EpochEntry> {
        self.entries.last().copied()
    }

    pub fn earliest_entry(&self) -> Option<EpochEntry> {
        self.entries.first().copied()
    }

    /// Returns the end offset of `epoch` in a log that ends at `log_end_offset`. Returns `None`
    /// (`UNDEFINED_EPOCH`) if the epoch is negative or above all known epochs.
    pub fn end_offset_for(&self, epoch: i32, log_end_offset: i64) -> Option<EpochEndOffset> {
        if epoch < 0 {
            return None;
        }
        if self.latest_epoch() == Some(epoch) {
            return Some(EpochEndOffset { epoch, end_offset: log_end_offset });
        }
        let above = self.entries.partition_point(|e| e.epoch <= epoch);
        let higher = self.entries.get(above)?;
        let floor = above.checked_sub(1).map_or(epoch, |i| self.entries[i].epoch);
        Some(EpochEndOffset { epoch: floor, end_offset: higher.start_offset })
    }

    /// Removes the entries that start at or after `end_offset`. Returns `false` if nothing changed.
    pub fn truncate_from_end(&mut self, end_offset: i64) -> bool {
        let keep = self.entries.partition_point(|e| e.start_offset < end_offset);
        let changed = keep < self.entries.len();
        self.entries.truncate(keep);
        changed
    }

    /// Removes the epochs that end before `start_offset`, and moves the start of the epoch that
    /// contains it to `start_offset`. Returns `false` if nothing changed.
    pub fn truncate_from_start(&mut self, start_offset: i64) -> bool {
        let above = self.entries.partition_point(|e| e.start_offset <= start_offset);
        let Some(containing) = above.checked_sub(1) else { return false };
        if containing == 0 && self.entries[0].start_offset == start_offset {
            return false;
        }
        self.entries.drain(..containing);
        self.entries[0].start_offset = start_offset;
        self.assert_increasing();
        true
    }

    /// Removes all entries. Returns `false` if the cache was already empty.
    pub fn clear(&mut self) -> bool {
        let changed = !self.entries.is_empty();
        self.entries.clear();
        changed
    }
}
