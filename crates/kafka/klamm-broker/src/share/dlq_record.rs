//! Dead-letter records (KIP-1191): finds the records that a share group could not process, and
//! builds the records that describe them in its dead-letter queue.

use bytes::Bytes;
use klamm_common::state::RecordState;
use klamm_sorted::SortedMap;
use klamm_wire::record::varint;
use klamm_wire::{BatchBuilder, RecordBatch, StrBytes};

use super::partition::SharePartition;
use klamm_coordinator::share_coordinator::state::StateBatch;

/// An upper bound on the encoding overhead of a record and its headers, in bytes.
const OVERHEAD: usize = 64;

/// Consecutive records that are dead-lettered for the same reason.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct DeadLetter {
    /// The first offset.
    pub(super) first: i64,
    /// The last offset.
    pub(super) last: i64,
    /// The delivery count.
    pub(super) deliveries: i16,
    /// Whether a member rejected the records. Otherwise they exceeded the delivery limit.
    pub(super) rejected: bool,
}

impl SharePartition {
    /// Returns the records among `changes` that must be written to the dead-letter queue.
    pub(super) fn dead_letters(&self, changes: &[StateBatch]) -> Vec<DeadLetter> {
        let mut letters: Vec<DeadLetter> = Vec::new();
        for change in changes.iter().filter(|change| change.state == RecordState::Archiving.id()) {
            let from = self.batches.range(..=change.first).next_back().map_or(change.first, |(at, _)| *at);
            let runs = self.batches.range(from..=change.last.max(from)).flat_map(|(_, batch)| batch.runs());
            for (first, last, state) in runs {
                let (first, last) = (first.max(change.first), last.min(change.last));
                if first > last || state.state != RecordState::Archiving {
                    continue;
                }
                let next = DeadLetter { first, last, deliveries: state.deliveries, rejected: state.rejected };
                match letters.last_mut() {
                    Some(before)
                        if before.last + 1 == first
                            && (before.deliveries, before.rejected) == (next.deliveries, next.rejected) =>
                    {
                        before.last = last;
                    }
                    _ => letters.push(next),
                }
            }
        }
        letters
    }

    /// Whether any records are still being written to the dead-letter queue.
    pub(super) fn has_dead_letters(&self) -> bool {
        let mut runs = self.batches.values().flat_map(|batch| batch.runs());
        runs.any(|(.., state)| state.state == RecordState::Archiving)
    }
}

/// The source of dead-lettered records, as reported in the headers.
pub(super) struct Origin<'a> {
    /// The topic name, or its ID if the topic was deleted.
    pub(super) topic: StrBytes,
    pub(super) partition: i32,
    pub(super) group: &'a StrBytes,
}

/// The key and the value of a record.
type Content = (Option<Bytes>, Option<Bytes>);

/// The contents of the next records to dead-letter.
#[derive(Debug, Clone, Default)]
pub(super) struct Contents {
    records: SortedMap<i64, Content>,
    /// The last offset that these contents cover.
    pub(super) last: i64,
}

impl Contents {
    /// Creates empty contents for the records up to `last`.
    pub(super) const fn none(last: i64) -> Self {
        Self { records: SortedMap::new(), last }
    }

    /// Reads the keys and values of the records `first..=last` from `batches`. A record that is
    /// unreadable or larger than `limit` bytes is dead-lettered without its contents.
    pub(super) fn read(batches: &[RecordBatch], (first, last): (i64, i64), limit: usize) -> Self {
        let read_to = batches.last().map_or(last, |batch| batch.header.last_offset());
        let mut contents = Self::none(last.min(read_to.max(first)));
        let copy = |bytes: Option<&[u8]>| bytes.map(Bytes::copy_from_slice);
        for batch in batches {
            let Ok(records) = batch.records(limit) else { continue };
            for record in records.iter().map_while(Result::ok) {
                let offset = batch.header.base_offset + i64::from(record.offset_delta);
                let size = i32::try_from(record.size).unwrap_or(i32::MAX);
                let fits = record.size as usize + varint::len_i32(size) <= limit;
                if fits && (first..=last).contains(&offset) {
                    contents.records.insert(offset, (copy(record.key), copy(record.value)));
                }
            }
        }
        contents
    }

    /// Builds a dead-letter batch for the records from `next` onwards: as many as fit in `limit`
    /// bytes, but at least one. Returns the batch and the last offset that it covers.
    pub(super) fn build_batch(
        &self,
        origin: &Origin<'_>,
        letter: DeadLetter,
        next: i64,
        limit: usize,
        timestamp: i64,
    ) -> (Bytes, i64) {
        let (partition, count) = (origin.partition.to_string(), letter.deliveries.to_string());
        let reason = if letter.rejected {
            "Offset rejected by client."
        } else {
            "Offset delivery count exceeded the threshold."
        };
        let mut batch = BatchBuilder::new();
        let mut last_included = next;
        for at in next..=self.last.min(letter.last).max(next) {
            let offset = at.to_string();
            let headers = [
                ("__dlq.errors.topic", origin.topic.as_str()),
                ("__dlq.errors.partition", &partition),
                ("__dlq.errors.offset", &offset),
                ("__dlq.errors.group", origin.group.as_str()),
                ("__dlq.errors.delivery.count", &count),
                ("__dlq.errors.message", reason),
            ]
            .map(|(key, value)| (key.as_bytes(), Some(value.as_bytes())));
            let (key, value) =
                self.records.get(&at).map_or((None, None), |(k, v)| (k.as_deref(), v.as_deref()));
            let header_sizes = headers.iter().map(|(key, value)| key.len() + value.map_or(0, <[u8]>::len));
            let size =
                header_sizes.sum::<usize>() + key.map_or(0, <[u8]>::len) + value.map_or(0, <[u8]>::len);
            if at > next && batch.size() + size + OVERHEAD > limit {
                break;
            }
            batch.push(timestamp, key, value, &headers);
            last_included = at;
        }
        (batch.build().map(|batch| batch.to_bytes()).unwrap_or_default(), last_included)
    }
}
