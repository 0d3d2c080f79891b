//! The entry API of a map.

use std::fmt;

use crate::map::{Position, SortedMap};

/// An occupied or vacant entry, returned by [`SortedMap::entry`].
#[derive(Debug)]
pub enum Entry<'a, K, V> {
    /// The key is present.
    Occupied(OccupiedEntry<'a, K, V>),
    /// The key is absent.
    Vacant(VacantEntry<'a, K, V>),
}

/// An entry whose key is present.
pub struct OccupiedEntry<'a, K, V> {
    pub(crate) map: &'a mut SortedMap<K, V>,
    pub(crate) position: Position,
}

/// An entry whose key is absent.
pub struct VacantEntry<'a, K, V> {
    pub(crate) map: &'a mut SortedMap<K, V>,
    pub(crate) position: Position,
    pub(crate) key: K,
}

impl<'a, K, V> Entry<'a, K, V> {
    /// Inserts `value` if the entry is vacant, and returns the entry's value.
    pub fn or_insert(self, value: V) -> &'a mut V {
        match self {
            Self::Occupied(entry) => entry.into_mut(),
            Self::Vacant(entry) => entry.insert(value),
        }
    }

    /// Inserts the result of `value` if the entry is vacant, and returns the entry's value.
    pub fn or_insert_with(self, value: impl FnOnce() -> V) -> &'a mut V {
        match self {
            Self::Occupied(entry) => entry.into_mut(),
            Self::Vacant(entry) => entry.insert(value()),
        }
    }

    /// Inserts the default value if the entry is vacant, and returns the entry's value.
    pub fn or_default(self) -> &'a mut V
    where
        V: Default,
    {
        match self {
            Self::Occupied(entry) => entry.into_mut(),
            Self::Vacant(entry) => entry.insert(V::default()),
        }
    }

    /// Modifies the value if the entry is occupied.
    pub fn and_modify(mut self, change: impl FnOnce(&mut V)) -> Self {
        if let Self::Occupied(entry) = &mut self {
            change(entry.get_mut());
        }
        self
    }
}

impl<'a, K, V> OccupiedEntry<'a, K, V> {
    /// Returns the key.
    #[must_use]
    pub fn key(&self) -> &K {
        &self.map.chunks[self.position.0][self.position.1].0
    }

    /// Returns the value.
    #[must_use]
    pub fn get(&self) -> &V {
        &self.map.chunks[self.position.0][self.position.1].1
    }

    /// Returns a mutable reference to the value.
    pub fn get_mut(&mut self) -> &mut V {
        &mut self.map.chunks[self.position.0][self.position.1].1
    }

    /// Returns a mutable reference to the value with the lifetime of the map's borrow.
    #[must_use]
    pub fn into_mut(self) -> &'a mut V {
        &mut self.map.chunks[self.position.0][self.position.1].1
    }

    /// Replaces the value and returns the old one.
    pub fn insert(&mut self, value: V) -> V {
        std::mem::replace(self.get_mut(), value)
    }

    /// Removes the entry and returns its value.
    pub fn remove(self) -> V {
        self.remove_entry().1
    }

    /// Removes the entry and returns its key and value.
    pub fn remove_entry(self) -> (K, V) {
        self.map.remove_at(self.position)
    }
}

impl<'a, K, V> VacantEntry<'a, K, V> {
    /// Returns the key that would be inserted.
    #[must_use]
    pub const fn key(&self) -> &K {
        &self.key
    }

    /// Inserts the value and returns a mutable reference to it.
    pub fn insert(self, value: V) -> &'a mut V {
        let (chunk, entry) = self.map.insert_at(self.position, self.key, value);
        &mut self.map.chunks[chunk][entry].1
    }
}

impl<K: fmt::Debug, V: fmt::Debug> fmt::Debug for OccupiedEntry<'_, K, V> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_tuple("OccupiedEntry").field(self.key()).field(self.get()).finish()
    }
}

impl<K: fmt::Debug, V> fmt::Debug for VacantEntry<'_, K, V> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_tuple("VacantEntry").field(&self.key).finish()
    }
}
