//! The newest record of each key of a compacted partition.

use bytes::Bytes;
use klamm_broker::StoredRecord;
use klamm_sorted::SortedMap;

/// The location of a key's newest record.
#[derive(Debug, Clone, Copy)]
pub(crate) struct NewestRecord {
    pub(crate) offset: i64,
    pub(crate) leader_epoch: i32,
    /// `false` for a tombstone.
    pub(crate) has_value: bool,
    pub(crate) producer_id: i64,
}

/// The newest committed record of each key.
#[derive(Debug, Clone)]
pub(crate) struct NewestByKey {
    pub(crate) keys: SortedMap<Bytes, NewestRecord>,
    /// The offset up to which the log has been read.
    pub(crate) read: i64,
    /// The first leader epoch whose records are checked.
    pub(crate) first_epoch: i32,
}

impl NewestByKey {
    pub(crate) const EMPTY: Self = Self { keys: SortedMap::new(), read: 0, first_epoch: 0 };

    /// Reads the records committed since the last call.
    pub(crate) fn read(&mut self, committed: i64, records: &[StoredRecord]) {
        let new = records.iter().filter(|record| (self.read..committed).contains(&record.offset));
        for record in new.filter(|record| !record.control) {
            if let Some(key) = &record.key {
                let record_location = NewestRecord {
                    offset: record.offset,
                    leader_epoch: record.leader_epoch,
                    has_value: record.value.is_some(),
                    producer_id: record.producer_id,
                };
                self.keys.insert(key.clone(), record_location);
            }
        }
        self.read = self.read.max(committed);
    }

    /// Resets the model after an expected loss of the records from `end` on.
    pub(crate) fn reset_to(&mut self, end: i64) {
        self.keys.clear();
        self.read = end;
    }

    /// Stops checking the records of earlier epochs, because committed records were lost in
    /// `leader_epoch`. A replica may have compacted any earlier record in favor of a lost one. This
    /// includes lost records that another unclean election brings back.
    pub(crate) fn exempt_epochs_before(&mut self, leader_epoch: i32) {
        self.first_epoch = self.first_epoch.max(leader_epoch);
    }
}
