//! Counts the records that the clients have received, committed and written.

use std::time::Duration;

use klamm_common::TopicPartition;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::StrBytes;

use crate::consumers::Read;
use crate::logs::EntryId;
use crate::observer::Model;
use crate::producers::Attempt;

/// What a group or a standalone consumer has received from one partition.
#[derive(Debug, Clone)]
pub struct Consumption {
    pub group: Option<StrBytes>,
    /// The client of the latest fetch.
    pub client: StrBytes,
    pub partition: TopicPartition,
    /// The number of different records.
    pub received: usize,
    /// The number of those that a later commit has covered.
    pub committed: usize,
    /// The first record that it has not committed, or else the last one.
    pub pending: Option<PendingRecord>,
    /// The records without the aborted ones, which a `read_committed` consumer discards.
    records: Vec<EntryId>,
}

/// A record that a consumer may still have been processing.
#[derive(Debug, Clone)]
pub struct PendingRecord {
    pub offset: i64,
    /// The key and the value on one line.
    pub excerpt: String,
    /// The time from the partition's latest delivery to the end of the recording.
    pub age: Duration,
}

/// What the producers with one `client.id` have written.
#[derive(Debug, Clone)]
pub struct Production {
    pub client: StrBytes,
    /// The number of records that are neither lost nor aborted.
    pub records: usize,
    /// The cluster time at which the last of them was appended, in milliseconds.
    pub last_at_ms: i64,
}

impl Consumption {
    /// Returns the number of different records that any of these readers has received, and that
    /// were not aborted.
    pub fn count_distinct(all: &[Self]) -> usize {
        SortedSet::from_iter(all.iter().flat_map(|read| &read.records)).len()
    }

    pub(crate) fn of(model: &Model, read: &Read<'_>) -> Self {
        // For each commit, the highest offset that it or a later one has.
        let mut highest = Vec::from_iter(read.commits.iter().map(|commit| commit.offset));
        for index in (1..highest.len()).rev() {
            highest[index - 1] = highest[index - 1].max(highest[index]);
        }
        let mut uncommitted: Vec<EntryId> = Vec::new();
        for (id, received) in read.delivered.iter() {
            let next_commit = read.commits.partition_point(|commit| commit.at < received.first);
            if highest.get(next_commit).is_none_or(|offset| *offset <= model.logs[*id].offset) {
                uncommitted.push(*id);
            }
        }
        let partition = model.logs[read.log].partition.clone();
        let pending =
            uncommitted.first().or_else(|| read.delivered.keys().next_back()).map(|id| PendingRecord {
                offset: model.logs[*id].offset,
                excerpt: model.logs[*id].content.excerpt(&model.schemas, &partition.topic),
                age: model.now().time.since(read.last_delivery.unwrap_or_default().time),
            });
        Self {
            group: read.group.cloned(),
            client: read.client.clone(),
            partition,
            received: read.delivered.len(),
            committed: read.delivered.len() - uncommitted.len(),
            pending,
            records: read.delivered.keys().copied().filter(|id| !model.logs[*id].aborted).collect(),
        }
    }
}

impl Production {
    pub(crate) fn of(model: &Model, attempts: &[Attempt]) -> Vec<Self> {
        let mut written: SortedMap<&StrBytes, SortedSet<EntryId>> = SortedMap::new();
        for attempt in attempts {
            let surviving = attempt.appended.iter().filter(|id| model.logs[**id].survives());
            written.entry(&attempt.client).or_default().extend(surviving.copied());
        }
        let mut all = Vec::new();
        for (client, entries) in written {
            let last_at_ms = entries.iter().map(|id| model.logs[*id].appended.time.as_millis()).max();
            all.push(Self {
                client: client.clone(),
                records: entries.len(),
                last_at_ms: last_at_ms.unwrap_or(0),
            });
        }
        all
    }
}
