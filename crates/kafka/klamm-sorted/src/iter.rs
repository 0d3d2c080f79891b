//! Iterators over a map.

use std::{fmt, slice, vec};

use crate::map::Position;

type Chunk<K, V> = Vec<(K, V)>;

/// An iterator over a map's entries, in key order.
pub struct Iter<'a, K, V> {
    pub(crate) chunks: &'a [Chunk<K, V>],
    pub(crate) from: Position,
    pub(crate) to: Position,
}

impl<K, V> Iter<'_, K, V> {
    /// Returns the number of remaining entries.
    fn remaining(&self) -> usize {
        let mut remaining = 0;
        let (mut chunk, mut entry) = self.from;
        while chunk < self.to.0 {
            remaining += self.chunks[chunk].len() - entry;
            chunk += 1;
            entry = 0;
        }
        if chunk == self.to.0 && self.to.1 > entry { remaining + self.to.1 - entry } else { remaining }
    }
}

impl<'a, K, V> Iterator for Iter<'a, K, V> {
    type Item = (&'a K, &'a V);

    fn next(&mut self) -> Option<(&'a K, &'a V)> {
        while self.from < self.to {
            let (chunk, entry) = self.from;
            if let Some(entry) = self.chunks[chunk].get(entry) {
                self.from.1 += 1;
                return Some((&entry.0, &entry.1));
            }
            self.from = (chunk + 1, 0);
        }
        None
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        let remaining = self.remaining();
        (remaining, Some(remaining))
    }
}

impl<'a, K, V> DoubleEndedIterator for Iter<'a, K, V> {
    fn next_back(&mut self) -> Option<(&'a K, &'a V)> {
        while self.from < self.to {
            if let Some(before) = self.to.1.checked_sub(1) {
                self.to.1 = before;
                let entry = &self.chunks[self.to.0][before];
                return Some((&entry.0, &entry.1));
            }
            self.to = (self.to.0 - 1, self.chunks[self.to.0 - 1].len());
        }
        None
    }
}

impl<K, V> ExactSizeIterator for Iter<'_, K, V> {}

impl<K, V> fmt::Debug for Iter<'_, K, V> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Iter").finish_non_exhaustive()
    }
}

impl<K, V> Clone for Iter<'_, K, V> {
    fn clone(&self) -> Self {
        Self { chunks: self.chunks, from: self.from, to: self.to }
    }
}

/// An iterator over a map's entries with mutable values, in key order.
pub struct IterMut<'a, K, V> {
    front: slice::IterMut<'a, (K, V)>,
    chunks: slice::IterMut<'a, Chunk<K, V>>,
    back: slice::IterMut<'a, (K, V)>,
}

impl<'a, K, V> IterMut<'a, K, V> {
    pub(crate) fn new(chunks: &'a mut [Chunk<K, V>]) -> Self {
        Self { front: [].iter_mut(), chunks: chunks.iter_mut(), back: [].iter_mut() }
    }

    pub(crate) fn between(chunks: &'a mut [Chunk<K, V>], from: Position, to: Position) -> Self {
        if from >= to {
            return Self::new(&mut []);
        }
        let (before, last) = chunks.split_at_mut(to.0);
        let last = match last.first_mut() {
            Some(last) => &mut last[..to.1],
            None => &mut [],
        };
        match before[from.0..].split_first_mut() {
            Some((first, between)) => {
                Self { front: first[from.1..].iter_mut(), chunks: between.iter_mut(), back: last.iter_mut() }
            }
            // Both ends are in the same chunk.
            None => Self { front: last[from.1..].iter_mut(), chunks: [].iter_mut(), back: [].iter_mut() },
        }
    }
}

impl<'a, K, V> Iterator for IterMut<'a, K, V> {
    type Item = (&'a K, &'a mut V);

    fn next(&mut self) -> Option<(&'a K, &'a mut V)> {
        loop {
            if let Some(entry) = self.front.next() {
                return Some((&entry.0, &mut entry.1));
            }
            match self.chunks.next() {
                Some(chunk) => self.front = chunk.iter_mut(),
                None if self.back.len() == 0 => return None,
                None => self.front = std::mem::take(&mut self.back),
            }
        }
    }
}

impl<K, V> fmt::Debug for IterMut<'_, K, V> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("IterMut").finish_non_exhaustive()
    }
}

impl<'a, K, V> DoubleEndedIterator for IterMut<'a, K, V> {
    fn next_back(&mut self) -> Option<(&'a K, &'a mut V)> {
        loop {
            if let Some(entry) = self.back.next_back() {
                return Some((&entry.0, &mut entry.1));
            }
            match self.chunks.next_back() {
                Some(chunk) => self.back = chunk.iter_mut(),
                None if self.front.len() == 0 => return None,
                None => self.back = std::mem::take(&mut self.front),
            }
        }
    }
}

/// An owning iterator over a map's entries, in key order.
pub struct IntoIter<K, V> {
    front: vec::IntoIter<(K, V)>,
    chunks: vec::IntoIter<Chunk<K, V>>,
    back: vec::IntoIter<(K, V)>,
}

impl<K, V> IntoIter<K, V> {
    pub(crate) fn new(chunks: Vec<Chunk<K, V>>) -> Self {
        Self { front: Vec::new().into_iter(), chunks: chunks.into_iter(), back: Vec::new().into_iter() }
    }
}

impl<K, V> Iterator for IntoIter<K, V> {
    type Item = (K, V);

    fn next(&mut self) -> Option<(K, V)> {
        loop {
            if let Some(entry) = self.front.next() {
                return Some(entry);
            }
            match self.chunks.next() {
                Some(chunk) => self.front = chunk.into_iter(),
                None => return self.back.next(),
            }
        }
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        let mut remaining = self.front.len() + self.back.len();
        for chunk in self.chunks.as_slice() {
            remaining += chunk.len();
        }
        (remaining, Some(remaining))
    }
}

impl<K, V> fmt::Debug for IntoIter<K, V> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("IntoIter").finish_non_exhaustive()
    }
}

impl<K, V> DoubleEndedIterator for IntoIter<K, V> {
    fn next_back(&mut self) -> Option<(K, V)> {
        loop {
            if let Some(entry) = self.back.next_back() {
                return Some(entry);
            }
            match self.chunks.next_back() {
                Some(chunk) => self.back = chunk.into_iter(),
                None => return self.front.next_back(),
            }
        }
    }
}

impl<K, V> ExactSizeIterator for IntoIter<K, V> {}

/// Defines an iterator over the keys or the values of an entry iterator.
macro_rules! half {
    ($(#[$doc:meta])* $name:ident<$($lifetime:lifetime)?> of $entries:ty, $item:ty, $part:tt) => {
        $(#[$doc])*
        pub struct $name<$($lifetime,)? K, V>(pub(crate) $entries);

        impl<$($lifetime,)? K, V> Iterator for $name<$($lifetime,)? K, V> {
            type Item = $item;

            fn next(&mut self) -> Option<$item> {
                match self.0.next() {
                    Some(entry) => Some(entry.$part),
                    None => None,
                }
            }

            fn size_hint(&self) -> (usize, Option<usize>) {
                self.0.size_hint()
            }
        }

        impl<$($lifetime,)? K, V> DoubleEndedIterator for $name<$($lifetime,)? K, V> {
            fn next_back(&mut self) -> Option<$item> {
                match self.0.next_back() {
                    Some(entry) => Some(entry.$part),
                    None => None,
                }
            }
        }

        impl<$($lifetime,)? K, V> fmt::Debug for $name<$($lifetime,)? K, V> {
            fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
                formatter.debug_struct(stringify!($name)).finish_non_exhaustive()
            }
        }
    };
}

half! {
    /// An iterator over a map's keys, in order.
    Keys<'a> of Iter<'a, K, V>, &'a K, 0
}
half! {
    /// An iterator over a map's values, in key order.
    Values<'a> of Iter<'a, K, V>, &'a V, 1
}
half! {
    /// A mutable iterator over a map's values, in key order.
    ValuesMut<'a> of IterMut<'a, K, V>, &'a mut V, 1
}
half! {
    /// An owning iterator over a map's keys, in order.
    IntoKeys<> of IntoIter<K, V>, K, 0
}
half! {
    /// An owning iterator over a map's values, in key order.
    IntoValues<> of IntoIter<K, V>, V, 1
}

impl<K, V> ExactSizeIterator for Keys<'_, K, V> {}
impl<K, V> ExactSizeIterator for Values<'_, K, V> {}

impl<K, V> Clone for Keys<'_, K, V> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}

impl<K, V> Clone for Values<'_, K, V> {
    fn clone(&self) -> Self {
        Self(self.0.clone())
    }
}
