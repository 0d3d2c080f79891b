//! The transactions in the committed part of one partition's log.

use klamm_sorted::SortedMap;

use super::Entry;

/// The identity of a simulated client's transaction: the client id and the transaction's number.
pub(crate) type Tag = (u32, u64);

/// An open transaction of a producer in one partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct OpenTxn {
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
pub(crate) struct CompletedTxn {
    pub(crate) producer_id: i64,
    pub(crate) first: i64,
    pub(crate) marker: i64,
    pub(crate) commit: bool,
}

/// A committed transaction marker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Marker {
    pub(crate) offset: i64,
    pub(crate) producer_epoch: i16,
    pub(crate) coordinator_epoch: i32,
}

/// The transactions in the committed part of one partition's log.
#[derive(Debug, Clone, Default)]
pub(crate) struct Txns {
    /// The offset below which all batches have been applied.
    pub(crate) applied: i64,
    /// Whether the partition lost records, so that its transactions are unknown.
    pub(crate) is_lost: bool,
    pub(crate) open: SortedMap<i64, OpenTxn>,
    /// For each producer, the first offset of a transaction that may be open, but whose records
    /// were deleted before they were observed as committed.
    pub(crate) deleted_open: SortedMap<i64, i64>,
    /// Each producer's last batch of transactional records.
    pub(crate) last_batches: SortedMap<i64, Entry>,
    /// Ordered by marker offset.
    pub(crate) completed: Vec<CompletedTxn>,
    /// Each producer's last marker.
    pub(crate) markers: SortedMap<i64, Marker>,
}

/// The state of the transaction that a batch belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TxnState {
    Committed,
    Aborted,
    Open,
}

impl Txns {
    pub(crate) const EMPTY: Self = Self {
        applied: 0,
        is_lost: false,
        open: SortedMap::new(),
        deleted_open: SortedMap::new(),
        last_batches: SortedMap::new(),
        completed: Vec::new(),
        markers: SortedMap::new(),
    };

    /// Returns the first offset of the earliest open transaction.
    pub(crate) fn first_open(&self) -> Option<i64> {
        self.open.values().map(|open| open.first).min()
    }

    /// Returns the state of the transaction that a producer's batch belongs to, or `None` if it is
    /// not known yet.
    pub(crate) fn state_of(&self, producer_id: i64, base: i64) -> Option<TxnState> {
        if self.open.get(&producer_id).is_some_and(|open| open.first <= base) {
            return Some(TxnState::Open);
        }
        let from = self.completed.partition_point(|completed| completed.marker <= base);
        let completed = self.completed[from..]
            .iter()
            .find(|completed| completed.producer_id == producer_id && completed.first <= base);
        completed.map(|completed| if completed.commit { TxnState::Committed } else { TxnState::Aborted })
    }

    /// Returns `true` if a producer's record may belong to an aborted transaction. Compaction
    /// removes such records.
    pub(crate) fn may_be_aborted(&self, producer_id: i64, base: i64) -> bool {
        let known = self.open.contains_key(&producer_id);
        let known = known || self.completed.iter().any(|completed| completed.producer_id == producer_id);
        known && self.state_of(producer_id, base) != Some(TxnState::Committed)
    }

    /// Iterates over the aborted transactions with records in `from..to`.
    pub(crate) fn aborted(&self, from: i64, to: i64) -> impl Iterator<Item = &CompletedTxn> {
        let start = self.completed.partition_point(|completed| completed.marker < from);
        self.completed[start..].iter().filter(move |completed| !completed.commit && completed.first < to)
    }
}
