//! Ordering rules for the batches of an idempotent producer.

use klamm_common::TopicPartition;
use klamm_sorted::SortedMap;

use super::producer_id::ProducerIdState;
use super::{InFlight, Queue};

/// Returns `true` if an idempotent producer must not send a partition's first batch yet
/// (`RecordAccumulator.shouldStopDrainBatchesForPartition`).
pub(super) fn must_wait(
    producer_id: &ProducerIdState,
    in_flight: &SortedMap<i32, InFlight>,
    partition: &TopicPartition,
    queue: &Queue,
) -> bool {
    let (Some(identity), Some(first)) = (producer_id.current, queue.waiting.front()) else { return true };
    let Some((_, sequence)) = first.sequence else {
        return queue.sequences.blocks_new_batch(identity, has_sequenced(in_flight, partition, queue));
    };
    // A retried batch waits until it is the first unacknowledged one.
    let unacked = in_flight.values().filter(|it| it.partition == *partition && !it.batch.done);
    let sequences = unacked.map(|it| &it.batch).chain(&queue.waiting).filter_map(|batch| batch.sequence);
    sequences.map(|(_, sequence)| sequence).min() != Some(sequence)
}

/// Returns `true` if a partition has incomplete batches with a sequence number
/// (`hasInflightBatches`).
pub(super) fn has_sequenced(
    in_flight: &SortedMap<i32, InFlight>,
    partition: &TopicPartition,
    queue: &Queue,
) -> bool {
    queue.waiting.iter().any(|batch| batch.sequence.is_some())
        || in_flight
            .values()
            .any(|it| it.partition == *partition && !it.batch.done && it.batch.sequence.is_some())
}
