//! Observes which inputs reach the service during a scenario.
//!
//! A step can fail to write a record, and the cluster can lose it. The service must handle a record
//! that is still in the log, or that it has moved past while it was.

use std::sync::Arc;

use crate::service::{Delivery, Input, PartitionState};
use klamm_common::TopicPartition;
use klamm_history::Host;
use klamm_history::wait::partitions_of;
use klamm_scenario::RecordContent;
use klamm_server::Server;
use klamm_server::records::file::Entry;
use klamm_sorted::{DynSort as _, SortedMap, SortedSet};
use klamm_world::World;

use super::topics::{self, Log, StoredRecord};
use crate::supervisor::application::content_of;

/// A record that can be written to an input.
struct Candidate {
    topic: String,
    content: RecordContent,
}

/// A copy of a candidate in a log.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Stored {
    /// The index of the first candidate with its contents.
    candidate: usize,
    partition: TopicPartition,
    offset: i64,
}

/// What a partition had when it was last readable.
struct Contents {
    log: Log,
    copies: Vec<Stored>,
    /// The offset after its last committed record.
    end: i64,
}

/// The copies of a run's inputs.
pub(super) struct Arrivals {
    candidates: Arc<[Candidate]>,
    /// Whether a fetch shows that the service has moved past a record, because it does not commit.
    no_commits: bool,
    partitions: SortedMap<TopicPartition, Contents>,
    passed: SortedSet<Stored>,
}

/// The inputs that have reached the service.
pub(super) struct Delivered {
    candidates: Arc<[Candidate]>,
    /// Each copy with the index of its own candidate, in order.
    copies: Vec<Stored>,
}

impl Candidate {
    fn has_value(&self, topic: &str, value: Option<&Vec<u8>>) -> bool {
        self.topic == topic && self.content.value.as_ref() == value
    }
}

impl Arrivals {
    pub(super) fn new(inputs: &[Entry<'_>], no_commits: bool) -> Self {
        let candidate =
            |entry: &Entry<'_>| Candidate { topic: entry.file.topic.clone(), content: content_of(entry) };
        let candidates = inputs.iter().map(candidate).collect();
        Self { candidates, no_commits, partitions: SortedMap::new(), passed: SortedSet::new() }
    }

    /// Notes the records that the service has moved past, and reads the logs that have changed.
    pub(super) fn observe(&mut self, world: &World) {
        let names = SortedSet::from_iter(self.candidates.iter().map(|candidate| candidate.topic.clone()));
        let groups = world.groups();
        for name in &names {
            let Some(partitions) = partitions_of(world, name) else {
                self.partitions.retain(|partition, _| *partition.topic != **name);
                continue;
            };
            for partition in partitions {
                let is_known =
                    |log: &Log| self.partitions.get(&partition).is_some_and(|known| known.log == *log);
                if let Some(log) = topics::log(world, &partition).filter(|log| !is_known(log)) {
                    self.partitions.insert(partition.clone(), self.read(world, log));
                }
                let committed =
                    groups.values().filter_map(|status| status.group.offsets.get(&partition)).max();
                let passed =
                    if self.no_commits { Some(position(world, &partition)) } else { committed.copied() };
                let copies = self.partitions.get(&partition).into_iter().flat_map(|known| &known.copies);
                self.passed.extend(copies.filter(|copy| Some(copy.offset) < passed).cloned());
            }
        }
    }

    fn read(&self, world: &World, log: Log) -> Contents {
        let (records, mut copies) = (topics::read_committed(world, &log), Vec::new());
        for StoredRecord { offset, key, value, .. } in &records {
            let has_value = |candidate: &Candidate| candidate.has_value(&log.partition.topic, value.as_ref());
            let exact = self.candidates.iter().position(|it| has_value(it) && it.content.key == *key);
            // An inserted record takes the key of whichever record precedes it.
            let candidate = exact.or_else(|| self.candidates.iter().position(has_value));
            copies.extend(candidate.map(|candidate| Stored {
                candidate,
                partition: log.partition.clone(),
                offset: *offset,
            }));
        }
        Contents { log, copies, end: records.last().map_or(0, |record| record.offset + 1) }
    }

    /// Sets the service's position in a partition. An input ends at its last committed record.
    pub(super) fn correct(&self, world: &World, state: &mut PartitionState) {
        let partition = TopicPartition::new(state.topic.clone(), state.index);
        state.position = state.committed.iter().copied().fold(position(world, &partition), i64::max);
        if let Some(contents) = self.partitions.get(&partition) {
            state.end = contents.end;
        }
    }

    /// Gives each copy to a candidate with its contents that has none, or else to the last one.
    pub(super) fn delivered(&self) -> Delivered {
        let mut all: SortedSet<Stored> = self.passed.clone();
        all.extend(self.partitions.values().flat_map(|contents| contents.copies.iter().cloned()));
        let mut copies = Vec::from_iter(all);
        for same in copies.chunk_by_mut(|first, second| first.candidate == second.candidate) {
            let Candidate { topic, content } = &self.candidates[same[0].candidate];
            let is_same =
                |it: &Candidate| it.has_value(topic, content.value.as_ref()) && it.content.key == content.key;
            let indexes =
                Vec::from_iter((0..self.candidates.len()).filter(|index| is_same(&self.candidates[*index])));
            for (number, copy) in same.iter_mut().enumerate() {
                copy.candidate = indexes[number.min(indexes.len() - 1)];
            }
        }
        copies.dyn_sort();
        Delivered { candidates: Arc::clone(&self.candidates), copies }
    }
}

impl Delivered {
    pub(super) fn indexes(&self) -> Vec<usize> {
        self.copies.iter().map(|copy| copy.candidate).collect()
    }

    /// Returns all candidates, in the order of the runs without faults.
    pub(super) fn inputs(&self, server: &Server) -> Vec<Input> {
        let mut inputs = Vec::new();
        for Candidate { topic, content } in self.candidates.iter() {
            let record = topics::record(server, content.key.as_deref(), content.value.as_deref());
            inputs.push(Input { place: topic.clone(), record, delivery: Delivery::Undelivered });
        }
        for Stored { candidate, partition, offset } in self.copies.iter().rev() {
            let input = &mut inputs[*candidate];
            (input.place, input.delivery) = (format!("{partition} offset {offset}"), Delivery::Written);
            input.record.position = Some(topics::position(partition, *offset));
        }
        inputs
    }
}

/// Returns the offset up to which external consumers have fetched a partition's current log.
fn position(world: &World, partition: &TopicPartition) -> i64 {
    let readers = world.history().readers_of(world, partition);
    let external = readers.connections.iter().filter(|reach| reach.identity.host != Host::Simulated);
    external.map(|reach| reach.position).max().unwrap_or(0)
}
