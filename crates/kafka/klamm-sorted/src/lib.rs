//! Sorted maps and sets that compile quickly.
//!
//! They have the same API and behavior as the standard library's `BTreeMap` and `BTreeSet`. A
//! generic collection is monomorphized for every pair of key and value types, and klamm has
//! hundreds of pairs. These types generate about a quarter as much code as `BTreeMap`.
//!
//! Entries are stored in order, in chunks of a few kilobytes. A lookup does a binary search over
//! the chunks' first keys and then within one chunk. An insertion or removal shifts entries within
//! one chunk, and shifts the list of chunks only if a chunk is added or removed.

mod entry;
mod iter;
mod map;
#[cfg(feature = "serde")]
mod serde;
mod set;
mod sort;

pub use entry::{Entry, OccupiedEntry, VacantEntry};
pub use iter::{IntoIter, IntoKeys, IntoValues, Iter, IterMut, Keys, Values, ValuesMut};
pub use map::SortedMap;
pub use set::{Elements, IntoElements, SortedSet};
pub use sort::DynSort;
