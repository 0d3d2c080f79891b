//! The `SortedMap` type.

use std::borrow::Borrow;
use std::cmp::Ordering;
use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::{Bound, Index, RangeBounds};

use crate::entry::{Entry, OccupiedEntry, VacantEntry};
use crate::iter::{IntoIter, IntoKeys, IntoValues, Iter, IterMut, Keys, Values, ValuesMut};

/// The index of a chunk and the index of an entry in that chunk.
pub(crate) type Position = (usize, usize);

/// A map that is sorted by key.
///
/// ```
/// let mut leaders = klamm_sorted::SortedMap::from([("payments", 2), ("orders", 1)]);
/// leaders.insert("orders", 3);
/// assert_eq!(leaders.first_key_value(), Some((&"orders", &3)));
/// ```
pub struct SortedMap<K, V> {
    /// No chunk is empty, except for the one that an empty map may retain.
    pub(crate) chunks: Vec<Vec<(K, V)>>,
    len: usize,
}

impl<K, V> SortedMap<K, V> {
    /// The maximum number of entries in a chunk. A chunk is about two kilobytes, because an
    /// insertion or removal shifts half of it on average.
    const CHUNK_CAPACITY: usize = {
        let entries = 2048 / (size_of::<(K, V)>() + 1);
        if entries < 32 {
            32
        } else if entries > 128 {
            128
        } else {
            entries
        }
    };

    /// A map that becomes empty keeps its allocation if the capacity is at most this many entries,
    /// because many maps hold an entry only occasionally.
    const MAX_RETAINED_CAPACITY: usize = 8;

    /// Creates an empty map without allocating.
    #[must_use]
    pub const fn new() -> Self {
        Self { chunks: Vec::new(), len: 0 }
    }

    /// Returns the number of entries.
    #[must_use]
    pub const fn len(&self) -> usize {
        self.len
    }

    /// Returns `true` if the map has no entries.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Removes all entries.
    pub fn clear(&mut self) {
        *self = Self::new();
    }

    /// Returns the last chunk whose first key is not greater than `key`, or else the first chunk.
    fn find_chunk<Q: Ord + ?Sized>(&self, key: &Q) -> usize
    where
        K: Borrow<Q>,
    {
        let (mut low, mut high) = (1, self.chunks.len());
        while low < high {
            let middle = (low + high) / 2;
            if self.chunks[middle][0].0.borrow().cmp(key) == Ordering::Greater {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        low - 1
    }

    /// Returns whether `key` is present, and its position or the position at which to insert it.
    fn find<Q: Ord + ?Sized>(&self, key: &Q) -> (bool, Position)
    where
        K: Borrow<Q>,
    {
        let chunk = if self.chunks.len() > 1 { self.find_chunk(key) } else { 0 };
        let Some(entries) = self.chunks.get(chunk) else { return (false, (0, 0)) };
        let (mut low, mut high) = (0, entries.len());
        while low < high {
            let middle = (low + high) / 2;
            match entries[middle].0.borrow().cmp(key) {
                Ordering::Less => low = middle + 1,
                Ordering::Greater => high = middle,
                Ordering::Equal => return (true, (chunk, middle)),
            }
        }
        (false, (chunk, low))
    }

    /// Returns the value for `key`.
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        match self.find(key) {
            (true, (chunk, entry)) => Some(&self.chunks[chunk][entry].1),
            _ => None,
        }
    }

    /// Returns the stored key and the value for `key`.
    pub fn get_key_value<Q: Ord + ?Sized>(&self, key: &Q) -> Option<(&K, &V)>
    where
        K: Borrow<Q>,
    {
        match self.find(key) {
            (true, position) => Some(self.at(position)),
            _ => None,
        }
    }

    /// Returns a mutable reference to the value for `key`.
    pub fn get_mut<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        match self.find(key) {
            (true, (chunk, entry)) => Some(&mut self.chunks[chunk][entry].1),
            _ => None,
        }
    }

    /// Returns `true` if the map contains `key`.
    pub fn contains_key<Q: Ord + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.find(key).0
    }

    /// Returns the entry with the smallest key.
    #[must_use]
    pub fn first_key_value(&self) -> Option<(&K, &V)> {
        if self.is_empty() { None } else { Some(self.at((0, 0))) }
    }

    /// Returns the entry with the greatest key.
    #[must_use]
    pub fn last_key_value(&self) -> Option<(&K, &V)> {
        if self.is_empty() { None } else { Some(self.at(self.last())) }
    }

    fn at(&self, (chunk, entry): Position) -> (&K, &V) {
        let entry = &self.chunks[chunk][entry];
        (&entry.0, &entry.1)
    }

    /// Returns the position of the last entry. The map must not be empty.
    fn last(&self) -> Position {
        let chunk = self.chunks.len() - 1;
        (chunk, self.chunks[chunk].len() - 1)
    }

    /// Inserts a value for `key` and returns the previous value, if any.
    pub fn insert(&mut self, key: K, value: V) -> Option<V>
    where
        K: Ord,
    {
        match self.find(&key) {
            (true, (chunk, entry)) => Some(std::mem::replace(&mut self.chunks[chunk][entry].1, value)),
            (false, position) => {
                self.insert_at(position, key, value);
                None
            }
        }
    }

    /// Inserts an entry at a position returned by `find`, and returns its final position.
    pub(crate) fn insert_at(&mut self, (mut chunk, mut entry): Position, key: K, value: V) -> Position {
        self.len += 1;
        if self.chunks.is_empty() {
            // `insert` is compiled for the next branch anyway, unlike `push`.
            self.chunks = Vec::with_capacity(1);
            self.chunks.insert(0, Vec::new());
        } else if self.chunks[chunk].len() >= Self::CHUNK_CAPACITY {
            // Keys are mostly inserted in order, so appending to a full chunk leaves it full
            // instead of splitting it in half.
            let half = if entry == Self::CHUNK_CAPACITY { entry } else { Self::CHUNK_CAPACITY / 2 };
            let rest = self.chunks[chunk].split_off(half);
            self.chunks.insert(chunk + 1, rest);
            if entry >= half {
                chunk += 1;
                entry -= half;
            }
        }
        self.chunks[chunk].insert(entry, (key, value));
        (chunk, entry)
    }

    /// Removes `key` and returns its value.
    pub fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<V>
    where
        K: Borrow<Q>,
    {
        match self.find(key) {
            (true, position) => Some(self.remove_at(position).1),
            _ => None,
        }
    }

    /// Removes `key` and returns the stored key and its value.
    pub fn remove_entry<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<(K, V)>
    where
        K: Borrow<Q>,
    {
        match self.find(key) {
            (true, position) => Some(self.remove_at(position)),
            _ => None,
        }
    }

    /// Removes and returns the entry with the smallest key.
    pub fn pop_first(&mut self) -> Option<(K, V)> {
        if self.is_empty() { None } else { Some(self.remove_at((0, 0))) }
    }

    /// Removes and returns the entry with the greatest key.
    pub fn pop_last(&mut self) -> Option<(K, V)> {
        if self.is_empty() { None } else { Some(self.remove_at(self.last())) }
    }

    pub(crate) fn remove_at(&mut self, (chunk, entry): Position) -> (K, V) {
        self.len -= 1;
        let removed = self.chunks[chunk].remove(entry);
        let left = self.chunks[chunk].len();
        if left == 0 {
            if self.len > 0 || self.chunks[chunk].capacity() > Self::MAX_RETAINED_CAPACITY {
                self.chunks.remove(chunk);
            }
        } else if left < Self::CHUNK_CAPACITY / 4 && chunk + 1 < self.chunks.len() {
            // Merge two nearly empty chunks, so that a map that has shrunk uses little memory.
            if left + self.chunks[chunk + 1].len() <= Self::CHUNK_CAPACITY / 2 {
                let mut next = self.chunks.remove(chunk + 1);
                self.chunks[chunk].append(&mut next);
            }
        }
        removed
    }

    /// Returns the entry for `key`, to inspect and modify it with a single lookup.
    pub fn entry(&mut self, key: K) -> Entry<'_, K, V>
    where
        K: Ord,
    {
        match self.find(&key) {
            (true, position) => Entry::Occupied(OccupiedEntry { map: self, position }),
            (false, position) => Entry::Vacant(VacantEntry { map: self, position, key }),
        }
    }

    /// Returns the entry with the smallest key, to modify or remove it.
    pub fn first_entry(&mut self) -> Option<OccupiedEntry<'_, K, V>> {
        if self.is_empty() { None } else { Some(OccupiedEntry { map: self, position: (0, 0) }) }
    }

    /// Returns the entry with the greatest key, to modify or remove it.
    pub fn last_entry(&mut self) -> Option<OccupiedEntry<'_, K, V>> {
        if self.is_empty() {
            return None;
        }
        let position = self.last();
        Some(OccupiedEntry { map: self, position })
    }

    /// Retains only the entries for which `keep` returns `true`.
    pub fn retain(&mut self, mut keep: impl FnMut(&K, &mut V) -> bool) {
        let mut len = 0;
        let mut chunk = 0;
        while chunk < self.chunks.len() {
            self.chunks[chunk].retain_mut(|entry| keep(&entry.0, &mut entry.1));
            len += self.chunks[chunk].len();
            if self.chunks[chunk].is_empty() {
                self.chunks.remove(chunk);
            } else {
                chunk += 1;
            }
        }
        self.len = len;
    }

    /// Eagerly removes and returns all entries for which `predicate` returns `true`.
    pub fn take_if(&mut self, mut predicate: impl FnMut(&K, &mut V) -> bool) -> IntoIter<K, V> {
        let mut taken = Vec::new();
        let mut chunk = 0;
        while chunk < self.chunks.len() {
            let entries = &mut self.chunks[chunk];
            let before = taken.len();
            taken.extend(entries.extract_if(.., |entry| predicate(&entry.0, &mut entry.1)));
            self.len -= taken.len() - before;
            if entries.is_empty() {
                self.chunks.remove(chunk);
            } else {
                chunk += 1;
            }
        }
        IntoIter::new(vec![taken])
    }

    /// Removes and returns the entries whose keys are `>= key`.
    #[must_use]
    pub fn split_off<Q: Ord + ?Sized>(&mut self, key: &Q) -> Self
    where
        K: Borrow<Q>,
    {
        let (_, (chunk, entry)) = self.find(key);
        if self.is_empty() {
            return Self::new();
        }
        let mut chunks = self.chunks.split_off(chunk);
        let rest = chunks[0].split_off(entry);
        let kept = std::mem::replace(&mut chunks[0], rest);
        if !kept.is_empty() {
            self.chunks.push(kept);
        }
        if chunks[0].is_empty() {
            chunks.remove(0);
        }
        let mut len = 0;
        for chunk in &chunks {
            len += chunk.len();
        }
        self.len -= len;
        Self { chunks, len }
    }

    /// Moves all entries of `other` into this map, replacing the values of existing keys.
    pub fn append(&mut self, other: &mut Self)
    where
        K: Ord,
    {
        for (key, value) in std::mem::take(other) {
            self.insert(key, value);
        }
    }

    /// Returns an iterator over the entries, in key order.
    #[must_use]
    pub fn iter(&self) -> Iter<'_, K, V> {
        Iter { chunks: &self.chunks, from: (0, 0), to: (self.chunks.len(), 0) }
    }

    /// Returns an iterator over the entries with mutable values, in key order.
    pub fn iter_mut(&mut self) -> IterMut<'_, K, V> {
        IterMut::new(&mut self.chunks)
    }

    /// Returns an iterator over the keys, in order.
    #[must_use]
    pub fn keys(&self) -> Keys<'_, K, V> {
        Keys(self.iter())
    }

    /// Returns an iterator over the values, in key order.
    #[must_use]
    pub fn values(&self) -> Values<'_, K, V> {
        Values(self.iter())
    }

    /// Returns a mutable iterator over the values, in key order.
    pub fn values_mut(&mut self) -> ValuesMut<'_, K, V> {
        ValuesMut(self.iter_mut())
    }

    /// Consumes the map and returns its keys, in order.
    #[must_use]
    pub fn into_keys(self) -> IntoKeys<K, V> {
        IntoKeys(self.into_iter())
    }

    /// Consumes the map and returns its values, in key order.
    #[must_use]
    pub fn into_values(self) -> IntoValues<K, V> {
        IntoValues(self.into_iter())
    }

    /// Returns the entries whose keys are in `range`, in order. A range whose end precedes its
    /// start is empty.
    pub fn range<Q: Ord + ?Sized>(&self, range: impl RangeBounds<Q>) -> Iter<'_, K, V>
    where
        K: Borrow<Q>,
    {
        let (from, to) = self.range_positions(range.start_bound(), range.end_bound());
        Iter { chunks: &self.chunks, from, to }
    }

    /// Returns the entries whose keys are in `range` with mutable values, in order.
    pub fn range_mut<Q: Ord + ?Sized>(&mut self, range: impl RangeBounds<Q>) -> IterMut<'_, K, V>
    where
        K: Borrow<Q>,
    {
        let (from, to) = self.range_positions(range.start_bound(), range.end_bound());
        IterMut::between(&mut self.chunks, from, to)
    }

    fn range_positions<Q: Ord + ?Sized>(&self, from: Bound<&Q>, to: Bound<&Q>) -> (Position, Position)
    where
        K: Borrow<Q>,
    {
        let from = match from {
            Bound::Unbounded => (0, 0),
            Bound::Included(key) => self.find(key).1,
            Bound::Excluded(key) => self.after(key),
        };
        let to = match to {
            Bound::Unbounded => (self.chunks.len(), 0),
            Bound::Included(key) => self.after(key),
            Bound::Excluded(key) => self.find(key).1,
        };
        (from, to)
    }

    /// Returns the position of the first entry whose key is greater than `key`.
    fn after<Q: Ord + ?Sized>(&self, key: &Q) -> Position
    where
        K: Borrow<Q>,
    {
        let (found, (chunk, entry)) = self.find(key);
        (chunk, entry + usize::from(found))
    }
}

// Not derived, because `Vec::clone` generates much more code than this.
impl<K: Clone, V: Clone> Clone for SortedMap<K, V> {
    fn clone(&self) -> Self {
        let mut chunks = Vec::with_capacity(self.chunks.len());
        for chunk in &self.chunks {
            let mut entries = Vec::with_capacity(chunk.len());
            for (key, value) in chunk {
                entries.push((key.clone(), value.clone()));
            }
            chunks.push(entries);
        }
        Self { chunks, len: self.len }
    }
}

impl<K, V> Default for SortedMap<K, V> {
    fn default() -> Self {
        Self::new()
    }
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for SortedMap<K, V> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_map().entries(self).finish()
    }
}

impl<K: PartialEq, V: PartialEq> PartialEq for SortedMap<K, V> {
    fn eq(&self, other: &Self) -> bool {
        self.len == other.len && self.iter().eq(other)
    }
}

impl<K: Eq, V: Eq> Eq for SortedMap<K, V> {}

impl<K: Ord, V: Ord> Ord for SortedMap<K, V> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.iter().cmp(other)
    }
}

impl<K: Ord, V: Ord> PartialOrd for SortedMap<K, V> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<K: Hash, V: Hash> Hash for SortedMap<K, V> {
    fn hash<H: Hasher>(&self, state: &mut H) {
        state.write_usize(self.len);
        for entry in self {
            entry.hash(state);
        }
    }
}

impl<K: Borrow<Q>, V, Q: Ord + ?Sized> Index<&Q> for SortedMap<K, V> {
    type Output = V;

    fn index(&self, key: &Q) -> &V {
        self.get(key).expect("key not found in map")
    }
}

impl<K: Ord, V> Extend<(K, V)> for SortedMap<K, V> {
    fn extend<I: IntoIterator<Item = (K, V)>>(&mut self, entries: I) {
        for (key, value) in entries {
            self.insert(key, value);
        }
    }
}

impl<K: Ord, V> FromIterator<(K, V)> for SortedMap<K, V> {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        let mut map = Self::new();
        map.extend(entries);
        map
    }
}

impl<K: Ord, V, const N: usize> From<[(K, V); N]> for SortedMap<K, V> {
    fn from(entries: [(K, V); N]) -> Self {
        Self::from_iter(entries)
    }
}

impl<K, V> IntoIterator for SortedMap<K, V> {
    type Item = (K, V);
    type IntoIter = IntoIter<K, V>;

    fn into_iter(self) -> IntoIter<K, V> {
        IntoIter::new(self.chunks)
    }
}

impl<'a, K, V> IntoIterator for &'a SortedMap<K, V> {
    type Item = (&'a K, &'a V);
    type IntoIter = Iter<'a, K, V>;

    fn into_iter(self) -> Iter<'a, K, V> {
        self.iter()
    }
}

impl<'a, K, V> IntoIterator for &'a mut SortedMap<K, V> {
    type Item = (&'a K, &'a mut V);
    type IntoIter = IterMut<'a, K, V>;

    fn into_iter(self) -> IterMut<'a, K, V> {
        self.iter_mut()
    }
}
