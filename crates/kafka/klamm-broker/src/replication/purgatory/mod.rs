//! Delayed operations, which wait for a condition or a deadline and complete exactly once
//! (`DelayedOperationPurgatory`).

pub(crate) mod delete_records;
pub(crate) mod fetch;
pub(crate) mod markers;
pub(crate) mod produce;

use std::ops::RangeBounds;

use klamm_common::{EventId, Timestamp};
use klamm_sorted::SortedSet;
use rustc_hash::FxHashMap;

/// The ID of a delayed operation. A purgatory never reuses one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct OpId(pub(crate) u64);

#[derive(Debug, Clone)]
struct Entry<K, O> {
    /// `None` while the operation is checked out.
    op: Option<O>,
    keys: Vec<K>,
    deadline: Timestamp,
    /// The trace event that parked the operation, used as the cause of its timeout.
    cause: Option<EventId>,
}

/// Delayed operations of one kind, indexed by watch key and by deadline.
///
/// An operation can be completed only by taking it out, so it cannot complete twice. Taking it out
/// also removes all of its watch keys, so nothing leaks.
#[derive(Debug, Clone)]
pub(crate) struct Purgatory<K, O> {
    next_id: u64,
    ops: FxHashMap<OpId, Entry<K, O>>,
    watched: SortedSet<(K, OpId)>,
    deadlines: SortedSet<(Timestamp, OpId)>,
}

impl<K, O> Default for Purgatory<K, O> {
    fn default() -> Self {
        Self { next_id: 0, ops: FxHashMap::default(), watched: SortedSet::new(), deadlines: SortedSet::new() }
    }
}

impl<K: Ord + Clone, O> Purgatory<K, O> {
    /// Adds an operation that watches `keys` until `deadline`. `cause` is the trace cause of its
    /// timeout.
    pub(crate) fn insert(
        &mut self,
        op: O,
        keys: Vec<K>,
        deadline: Timestamp,
        cause: Option<EventId>,
    ) -> OpId {
        let id = OpId(self.next_id);
        self.next_id += 1;
        for key in &keys {
            self.watched.insert((key.clone(), id));
        }
        self.deadlines.insert((deadline, id));
        self.ops.insert(id, Entry { op: Some(op), keys, deadline, cause });
        id
    }

    pub(crate) fn get_mut(&mut self, id: OpId) -> Option<&mut O> {
        self.ops.get_mut(&id)?.op.as_mut()
    }

    /// Returns the operations that are not checked out, with their deadlines, in deadline order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (OpId, &O, Timestamp)> {
        self.deadlines.iter().filter_map(|(at, id)| Some((*id, self.ops.get(id)?.op.as_ref()?, *at)))
    }

    /// Changes an operation's deadline.
    pub(crate) fn set_deadline(&mut self, id: OpId, deadline: Timestamp) {
        if let Some(entry) = self.ops.get_mut(&id) {
            self.deadlines.remove(&(entry.deadline, id));
            entry.deadline = deadline;
            self.deadlines.insert((deadline, id));
        }
    }

    /// Removes an operation so that it can be completed.
    pub(crate) fn take(&mut self, id: OpId) -> Option<O> {
        let Entry { op, keys, deadline, .. } = self.ops.remove(&id)?;
        for key in keys {
            self.watched.remove(&(key, id));
        }
        self.deadlines.remove(&(deadline, id));
        op
    }

    /// Checks an operation out to test whether it can complete. It keeps its ID, keys and deadline.
    /// The caller must then call [`Purgatory::check_in`] or [`Purgatory::take`].
    pub(crate) fn check_out(&mut self, id: OpId) -> Option<O> {
        self.ops.get_mut(&id)?.op.take()
    }

    /// Returns a checked-out operation that could not complete.
    pub(crate) fn check_in(&mut self, id: OpId, op: O) {
        if let Some(entry) = self.ops.get_mut(&id) {
            debug_assert!(entry.op.is_none(), "checked in an operation that was not checked out");
            entry.op = Some(op);
        }
    }

    /// Removes one watch key from an operation.
    pub(crate) fn unwatch(&mut self, id: OpId, key: &K) {
        if let Some(entry) = self.ops.get_mut(&id) {
            entry.keys.retain(|k| k != key);
        }
        self.watched.remove(&(key.clone(), id));
    }

    /// Returns the operations that watch a key in the range, with that key, in key order.
    pub(crate) fn watchers(&self, keys: impl RangeBounds<K>) -> Vec<(K, OpId)> {
        use std::ops::Bound;
        if self.watched.is_empty() {
            return Vec::new();
        }
        let low = match keys.start_bound() {
            Bound::Included(k) => Bound::Included((k.clone(), OpId(0))),
            Bound::Excluded(k) => Bound::Excluded((k.clone(), OpId(u64::MAX))),
            Bound::Unbounded => Bound::Unbounded,
        };
        let high = match keys.end_bound() {
            Bound::Included(k) => Bound::Included((k.clone(), OpId(u64::MAX))),
            Bound::Excluded(k) => Bound::Excluded((k.clone(), OpId(0))),
            Bound::Unbounded => Bound::Unbounded,
        };
        self.watched.range((low, high)).cloned().collect()
    }

    /// Returns the earliest deadline.
    pub(crate) fn next_deadline(&self) -> Option<Timestamp> {
        self.deadlines.first().map(|(at, _)| *at)
    }

    /// Returns the earliest expired operation and the trace cause of its timeout.
    pub(crate) fn first_due(&self, now: Timestamp) -> Option<(OpId, Option<EventId>)> {
        let (_, id) = self.deadlines.first().filter(|(at, _)| *at <= now)?;
        Some((*id, self.ops.get(id).and_then(|entry| entry.cause)))
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.ops.is_empty()
    }

    pub(crate) fn len(&self) -> usize {
        self.ops.len()
    }

    /// Returns the number of (key, operation) watch entries.
    pub(crate) fn watched(&self) -> usize {
        self.watched.len()
    }
}

#[cfg(test)]
mod tests {
    use klamm_sorted::SortedMap;
    use proptest::prelude::*;

    use super::*;

    #[derive(Debug, Clone)]
    enum Step {
        Insert { keys: Vec<u8>, deadline: u64 },
        Take(u8),
        CheckOutAndIn(u8),
        Unwatch { at: u8, key: u8 },
        Expire(u64),
    }

    fn step() -> impl Strategy<Value = Step> {
        prop_oneof![
            (prop::collection::vec(0_u8..6, 0..4), 0_u64..100)
                .prop_map(|(keys, deadline)| Step::Insert { keys, deadline }),
            any::<u8>().prop_map(Step::Take),
            any::<u8>().prop_map(Step::CheckOutAndIn),
            (any::<u8>(), 0_u8..6).prop_map(|(at, key)| Step::Unwatch { at, key }),
            (0_u64..100).prop_map(Step::Expire),
        ]
    }

    proptest! {
        /// Compares against a simple model: no operation completes twice, is lost, or leaves
        /// entries behind.
        #[test]
        fn operations_complete_once_and_do_not_leak(steps in prop::collection::vec(step(), 1..60)) {
            let mut purgatory: Purgatory<u8, usize> = Purgatory::default();
            let mut model: SortedMap<OpId, (usize, Vec<u8>, u64)> = SortedMap::new();
            let nth = |model: &SortedMap<OpId, _>, at: u8| {
                let ids: Vec<OpId> = model.keys().copied().collect();
                (!ids.is_empty()).then(|| ids[at as usize % ids.len()])
            };
            for (n, step) in steps.into_iter().enumerate() {
                match step {
                    Step::Insert { keys, deadline } => {
                        let id = purgatory.insert(n, keys.clone(), Timestamp(deadline), None);
                        prop_assert!(model.insert(id, (n, keys, deadline)).is_none());
                    }
                    Step::Take(at) => if let Some(id) = nth(&model, at) {
                        let (op, ..) = model.remove(&id).unwrap();
                        prop_assert_eq!(purgatory.take(id), Some(op));
                        prop_assert_eq!(purgatory.take(id), None);
                    },
                    Step::CheckOutAndIn(at) => if let Some(id) = nth(&model, at) {
                        let op = purgatory.check_out(id).unwrap();
                        prop_assert_eq!(purgatory.check_out(id), None);
                        purgatory.check_in(id, op);
                    },
                    Step::Unwatch { at, key } => if let Some(id) = nth(&model, at) {
                        purgatory.unwatch(id, &key);
                        model.get_mut(&id).unwrap().1.retain(|k| *k != key);
                    },
                    Step::Expire(now) => {
                        let due = model.iter().filter(|(_, (.., at))| *at <= now).map(|(id, (.., at))| (*at, *id)).min();
                        prop_assert_eq!(purgatory.first_due(Timestamp(now)), due.map(|(_, id)| (id, None)));
                    }
                }
                prop_assert_eq!(purgatory.len(), model.len());
                prop_assert_eq!(purgatory.next_deadline(), model.values().map(|(.., at)| Timestamp(*at)).min());
                for key in 0..6 {
                    let watching: Vec<OpId> =
                        model.iter().filter(|(_, (_, keys, _))| keys.contains(&key)).map(|(id, _)| *id).collect();
                    let found: Vec<OpId> = purgatory.watchers(key..=key).into_iter().map(|(_, id)| id).collect();
                    prop_assert_eq!(found, watching);
                }
            }
            for id in model.into_keys() {
                prop_assert!(purgatory.take(id).is_some());
            }
            prop_assert!(purgatory.is_empty() && purgatory.watched.is_empty() && purgatory.deadlines.is_empty());
        }
    }
}
