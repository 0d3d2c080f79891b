//! The last offset of each key, within bounded memory (`SkimpyOffsetMap`): keys are told apart by
//! a 128-bit hash.

use rustc_hash::FxHashMap;

use super::hash::hash128;

/// Bytes that Kafka counts for a key: its hash (16) and its offset (8).
const ENTRY_BYTES: usize = 24;

/// How many keys are hashed before the map is asked for them. The map is larger than a
/// processor's caches, and look-ups that follow each other closely wait for memory together.
pub(super) const AT_ONCE: usize = 64;

/// A key as the map knows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) struct Key([u64; 2]);

impl Key {
    pub(super) fn of(key: &[u8]) -> Self {
        Self(hash128(key))
    }
}

/// The last offset of each key.
#[derive(Debug, Clone)]
pub(super) struct OffsetMap {
    offsets: FxHashMap<Key, i64>,
    most: usize,
    latest_offset: i64,
}

impl OffsetMap {
    /// A map for as many keys as fit into `bytes`, filled up to `load_factor`. It holds at least
    /// one key, so that each cleaning makes progress.
    pub(super) fn new(bytes: u64, load_factor: f64, latest_offset: i64) -> Self {
        let slots = usize::try_from(bytes).unwrap_or(usize::MAX) / ENTRY_BYTES;
        let most = ((slots as f64 * load_factor) as usize).max(1);
        Self { offsets: FxHashMap::default(), most, latest_offset }
    }

    /// Notes that `key` was last seen at `offset`; false when the map is full. A full map takes no
    /// key at all, not even one that it has. Everything above its latest offset waits for the next
    /// cleaning.
    pub(super) fn put(&mut self, key: Key, offset: i64) -> bool {
        if self.offsets.len() >= self.most {
            return false;
        }
        self.offsets.insert(key, offset);
        self.latest_offset = self.latest_offset.max(offset);
        true
    }

    /// Where `key` was last seen; -1 if it was not.
    pub(super) fn get(&self, key: Key) -> i64 {
        self.offsets.get(&key).copied().unwrap_or(-1)
    }

    /// The last offset that was looked at.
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
    fn a_map_holds_as_many_keys_as_fit_and_then_nothing_more() {
        let mut map = OffsetMap::new(10 * 24, 0.9, -1);
        for n in 0..9_u8 {
            assert!(map.put(Key::of(&[n]), n.into()));
        }
        assert!(!map.put(Key::of(&[0]), 9), "not even a key that it has");
        assert_eq!((map.latest_offset(), map.get(Key::of(&[0])), map.get(Key::of(&[9]))), (8, 0, -1));
    }

    #[test]
    fn a_map_without_room_takes_one_key() {
        let mut map = OffsetMap::new(0, 0.9, 4);
        assert!(map.put(Key::of(b"key"), 5));
        assert!(!map.put(Key::of(b"other"), 6));
        assert_eq!(map.latest_offset(), 5);
    }
}
