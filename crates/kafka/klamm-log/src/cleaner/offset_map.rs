//! Maps each key to its latest offset in bounded memory (`SkimpyOffsetMap`). Keys are identified by
//! a 128-bit hash.

use rustc_hash::FxHashMap;

use super::hash::hash128;

/// Bytes per entry as Kafka counts them: the hash (16) and the offset (8).
const ENTRY_BYTES: usize = 24;

/// The number of keys to hash before looking them up. The map is larger than the CPU caches, and
/// back-to-back lookups overlap their cache misses.
pub(super) const LOOKUP_BATCH_SIZE: usize = 64;

/// The hash of a record key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Key([u64; 2]);

impl Key {
    pub(super) fn of(key: &[u8]) -> Self {
        Self(hash128(key))
    }
}

/// The latest offset of each key.
#[derive(Debug, Clone)]
pub(super) struct OffsetMap {
    offsets: FxHashMap<Key, i64>,
    max_entries: usize,
    latest_offset: i64,
}

impl OffsetMap {
    /// Creates a map with room for as many keys as fit in `bytes` at `load_factor`. It holds at
    /// least one key, so that every compaction makes progress.
    pub(super) fn new(bytes: u64, load_factor: f64, latest_offset: i64) -> Self {
        let slots = usize::try_from(bytes).unwrap_or(usize::MAX) / ENTRY_BYTES;
        let max_entries = ((slots as f64 * load_factor) as usize).max(1);
        Self { offsets: FxHashMap::default(), max_entries, latest_offset }
    }

    /// Records `offset` as the latest offset of `key`. Returns `false` if the map is full. A full
    /// map rejects even keys that it already contains; everything above its latest offset is left
    /// for the next compaction.
    pub(super) fn put(&mut self, key: Key, offset: i64) -> bool {
        if self.offsets.len() >= self.max_entries {
            return false;
        }
        self.offsets.insert(key, offset);
        self.latest_offset = self.latest_offset.max(offset);
        true
    }

    /// Returns the latest offset of `key`, or -1 if the key is not in the map.
    pub(super) fn get(&self, key: Key) -> i64 {
        self.offsets.get(&key).copied().unwrap_or(-1)
    }

    /// Returns the highest offset scanned so far.
    pub(super) const fn latest_offset(&self) -> i64 {
        self.latest_offset
    }

    pub(super) fn set_latest_offset(&mut self, offset: i64) {
        self.latest_offset = self.latest_offset.max(offset);
    }
}

#[cfg(test)]
mod tests {
    use super::{Key, OffsetMap};

    #[test]
    fn full_map_rejects_further_puts() {
        let mut map = OffsetMap::new(10 * 24, 0.9, -1);
        for n in 0..9_u8 {
            assert!(map.put(Key::of(&[n]), n.into()));
        }
        assert!(!map.put(Key::of(&[0]), 9), "a full map also rejects existing keys");
        assert_eq!((map.latest_offset(), map.get(Key::of(&[0])), map.get(Key::of(&[9]))), (8, 0, -1));
    }

    #[test]
    fn zero_capacity_map_accepts_one_key() {
        let mut map = OffsetMap::new(0, 0.9, 4);
        assert!(map.put(Key::of(b"key"), 5));
        assert!(!map.put(Key::of(b"other"), 6));
        assert_eq!(map.latest_offset(), 5);
    }
}
