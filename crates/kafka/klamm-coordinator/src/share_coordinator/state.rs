//! The persisted state of a share-partition (`ShareGroupOffset`), and the merging of state batches
//! (`PersisterStateBatchCombiner`).

use klamm_sorted::SortedMap;

/// The start offset of a share-partition that is not set until its first fetch.
pub const UNINITIALIZED_START_OFFSET: i64 = -1;

/// The delivery state of a range of consecutive records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StateBatch {
    /// The first record's offset.
    pub first: i64,
    /// The last record's offset.
    pub last: i64,
    /// Kafka's state code: 0 available, 2 acknowledged, 3 being sent to a dead-letter queue, 4
    /// archived.
    pub state: i8,
    /// The delivery count.
    pub count: i16,
}

/// A share-partition's state.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub(crate) struct ShareState {
    /// The number of snapshots written before the latest one.
    pub(crate) snapshot_epoch: i32,
    /// Bumped whenever the group coordinator reinitializes the share-partition.
    pub(crate) state_epoch: i32,
    /// The epoch of the partition leader that last wrote the state.
    pub(crate) leader_epoch: i32,
    /// The offset of the first record whose delivery is not complete, or
    /// [`UNINITIALIZED_START_OFFSET`].
    pub(crate) start_offset: i64,
    /// The number of records at or after the start offset whose delivery is complete; -1 if
    /// unknown.
    pub(crate) delivery_complete_count: i32,
    /// The creation time, in milliseconds.
    pub(crate) create_timestamp: i64,
    /// The time of the last snapshot, in milliseconds.
    pub(crate) write_timestamp: i64,
    /// The record states, sorted and non-overlapping. Records outside every batch are available.
    pub(crate) batches: Vec<StateBatch>,
}

/// The delivery count and state of a batch. The highest rank wins.
type Rank = (i16, i8);

/// Merges new batches into existing ones and drops offsets below `start_offset`. Where batches
/// overlap, the higher delivery count wins, then the higher state. Adjacent batches with the same
/// state and count are coalesced.
pub fn combine(existing: &[StateBatch], new: &[StateBatch], start_offset: i64) -> Vec<StateBatch> {
    let kept = existing.iter().chain(new).filter(|batch| start_offset == -1 || batch.last >= start_offset);
    let kept: Vec<StateBatch> =
        kept.map(|batch| StateBatch { first: batch.first.max(start_offset), ..*batch }).collect();
    if kept.len() < 2 {
        return kept;
    }
    // For each offset, the ranks that start (+1) or end (-1) there.
    let mut edges: SortedMap<i64, Vec<(Rank, i32)>> = SortedMap::new();
    for batch in &kept {
        let rank = (batch.count, batch.state);
        edges.entry(batch.first).or_default().push((rank, 1));
        edges.entry(batch.last + 1).or_default().push((rank, -1));
    }
    let mut open: SortedMap<Rank, i32> = SortedMap::new();
    let mut combined: Vec<StateBatch> = Vec::new();
    let mut range_start = 0;
    for (offset, changes) in edges {
        if let Some(((count, state), _)) = open.last_key_value() {
            push(
                &mut combined,
                StateBatch { first: range_start, last: offset - 1, state: *state, count: *count },
            );
        }
        for (rank, delta) in changes {
            let covering = open.entry(rank).or_default();
            *covering += delta;
            if *covering == 0 {
                open.remove(&rank);
            }
        }
        range_start = offset;
    }
    combined
}

fn push(batches: &mut Vec<StateBatch>, next: StateBatch) {
    if let Some(before) = batches.last_mut()
        && before.last + 1 == next.first
        && (before.state, before.count) == (next.state, next.count)
    {
        before.last = next.last;
        return;
    }
    batches.push(next);
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn batch(first: i64, last: i64, state: i8, count: i16) -> StateBatch {
        StateBatch { first, last, state, count }
    }

    #[test]
    fn higher_delivery_count_wins_on_overlap() {
        let existing = [batch(0, 9, 0, 1)];
        assert_eq!(
            combine(&existing, &[batch(3, 5, 2, 2)], 0),
            [batch(0, 2, 0, 1), batch(3, 5, 2, 2), batch(6, 9, 0, 1)]
        );
        assert_eq!(combine(&existing, &[batch(10, 12, 0, 1)], 4), [batch(4, 12, 0, 1)]);
        assert_eq!(combine(&existing, &[], 10), []);
        assert_eq!(combine(&existing, &[batch(0, 9, 4, 1)], -1), [batch(0, 9, 4, 1)]);
    }

    prop_compose! {
        fn some_batch()(first in 0_i64..30, len in 0_i64..10, state in prop::sample::select(vec![0_i8, 2, 4]), count in 1_i16..4)
            -> StateBatch {
            batch(first, first + len, state, count)
        }
    }

    proptest! {
        /// Compares against a per-offset reference model.
        #[test]
        fn each_offset_has_highest_ranked_state(
            existing in prop::collection::vec(some_batch(), 0..6),
            new in prop::collection::vec(some_batch(), 0..6),
            start in -1_i64..20,
        ) {
            let combined = combine(&existing, &new, start);
            let at = |batches: &[StateBatch], offset: i64| {
                batches.iter().filter(|b| b.first <= offset && offset <= b.last).map(|b| (b.count, b.state)).max()
            };
            let all: Vec<_> = existing.iter().chain(&new).copied().collect();
            for offset in 0..45 {
                let expected = if offset < start { None } else { at(&all, offset) };
                prop_assert_eq!(at(&combined, offset), expected, "at {}", offset);
            }
            for pair in combined.windows(2) {
                prop_assert!(pair[0].last < pair[1].first);
            }
        }
    }
}
