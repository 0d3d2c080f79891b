//! The transactions in the committed part of one partition's log.

use klamm_sorted::SortedMap;

/// The identity of a simulated client's transaction: the client id and the transaction's number.
pub(crate) type Tag = (u32, u64);

/// An open transaction of a producer in one partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Open {
    pub(crate) first: i64,
    pub(crate) epoch: i16,
    pub(crate) tag: Option<Tag>,
    /// The number of the tag's records that the transaction contains.
    pub(crate) records: u64,
    /// The input records that were consumed to produce them.
    pub(crate) read: Vec<(i32, u64)>,
}

/// A completed transaction in one partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Done {
    pub(crate) producer_id: i64,
    pub(crate) first: i64,
    pub(crate) marker: i64,
    pub(crate) commit: bool,
}

/// The transactions in the committed part of one partition's log.
#[derive(Debug, Clone, Default)]
pub(crate) struct Txns {
    /// The offset below which all batches have been applied.
    pub(crate) folded: i64,
    pub(crate) open: SortedMap<i64, Open>,
    /// Ordered by marker offset.
    pub(crate) done: Vec<Done>,
    /// For each producer, the producer epoch and coordinator epoch of its last marker.
    pub(crate) markers: SortedMap<i64, (i16, i32)>,
}

/// The state of the transaction that a batch belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fate {
    Committed,
    Aborted,
    Open,
}

impl Txns {
    pub(crate) const EMPTY: Self =
        Self { folded: 0, open: SortedMap::new(), done: Vec::new(), markers: SortedMap::new() };

    /// Returns the first offset of the earliest open transaction.
    pub(crate) fn first_open(&self) -> Option<i64> {
        self.open.values().map(|open| open.first).min()
    }

    /// Returns the state of the transaction that a producer's batch belongs to, or `None` if it is
    /// not known yet.
    pub(crate) fn fate(&self, producer_id: i64, base: i64) -> Option<Fate> {
        if self.open.get(&producer_id).is_some_and(|open| open.first <= base) {
            return Some(Fate::Open);
        }
        let from = self.done.partition_point(|done| done.marker <= base);
        let done =
            self.done[from..].iter().find(|done| done.producer_id == producer_id && done.first <= base);
        done.map(|done| if done.commit { Fate::Committed } else { Fate::Aborted })
    }

    /// Returns `true` if a producer's record may belong to an aborted transaction. Compaction
    /// removes such records.
    pub(crate) fn may_be_aborted(&self, producer_id: i64, base: i64) -> bool {
        let known = self.open.contains_key(&producer_id);
        let known = known || self.done.iter().any(|done| done.producer_id == producer_id);
        known && self.fate(producer_id, base) != Some(Fate::Committed)
    }

    /// Iterates over the aborted transactions with records in `from..to`.
    pub(crate) fn aborted(&self, from: i64, to: i64) -> impl Iterator<Item = &Done> {
        let begin = self.done.partition_point(|done| done.marker < from);
        self.done[begin..].iter().filter(move |done| !done.commit && done.first < to)
    }
}
