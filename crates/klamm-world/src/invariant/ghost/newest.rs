//! The newest record of each key of a compacted partition.

use bytes::Bytes;
use klamm_broker::StoredRecord;
use klamm_sorted::SortedMap;

/// The location of a key's newest record.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Place {
    pub(crate) offset: i64,
    /// `false` for a tombstone.
    pub(crate) stays: bool,
    pub(crate) producer_id: i64,
}

/// The newest committed record of each key.
#[derive(Debug, Clone)]
pub(crate) struct Newest {
    pub(crate) keys: SortedMap<Bytes, Place>,
    /// The offset up to which the log has been read.
    pub(crate) read: i64,
}

impl Newest {
    pub(crate) const EMPTY: Self = Self { keys: SortedMap::new(), read: 0 };

    /// Reads the records committed since the last call.
    pub(crate) fn read(&mut self, committed: i64, records: &[StoredRecord]) {
        let new = records.iter().filter(|record| (self.read..committed).contains(&record.offset));
        for record in new.filter(|record| !record.control) {
            if let Some(key) = &record.key {
                let place = Place {
                    offset: record.offset,
                    stays: record.value.is_some(),
                    producer_id: record.producer_id,
                };
                self.keys.insert(key.clone(), place);
            }
        }
        self.read = self.read.max(committed);
    }

    /// Resets the model after an expected loss of the records from `end` on. A replica may have
    /// compacted older records because of the lost ones, so only records committed from now on are
    /// checked.
    pub(crate) fn forget_up_to(&mut self, end: i64) {
        *self = Self { keys: SortedMap::new(), read: end };
    }
}
