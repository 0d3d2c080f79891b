//! Diagnoses about the choice of partitions: one that does not exist, and the order of records.

use std::collections::BTreeMap;

use klamm_common::TopicPartition;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{Request, StrBytes};
use klamm_world::World;

use super::{Case, Diagnosis, Rank, Reader, note};
use crate::finding::{Finding, FindingKind};
use crate::fix::Fix;
use crate::logs::{EntryId, LogId};
use crate::observer::{Model, partition_of};
use crate::producers::Attempt;
use crate::text::count;
use klamm_history::Moment;
use klamm_history::Sent;

/// The number of Metadata requests for an existing topic from which a client waits for something.
const REPEATED_LOOKUPS: usize = 4;

/// The partitions that did not exist when a client requested their committed offsets. A client that
/// knows the metadata sends no other request for them.
#[derive(Debug, Default)]
pub(super) struct MissingPartitions(SortedMap<(StrBytes, TopicPartition), Moment>);

impl MissingPartitions {
    pub(super) fn on_request(&mut self, model: &Model, world: &World, sent: &Sent) {
        let Request::OffsetFetch(request) = &sent.request else { return };
        let mut partitions = Vec::new();
        for topic in request.topics.iter().flatten() {
            partitions.extend(
                topic.partition_indexes.iter().map(|index| TopicPartition::new(topic.name.0.clone(), *index)),
            );
        }
        for topic in request.groups.iter().flat_map(|group| group.topics.iter().flatten()) {
            partitions.extend(
                topic
                    .partition_indexes
                    .iter()
                    .map(|index| partition_of(world, &topic.name, topic.topic_id, *index)),
            );
        }
        for partition in partitions.into_iter().filter(|partition| model.logs.find(partition).is_none()) {
            self.0.insert((sent.client.clone(), partition), sent.at);
        }
    }
}

/// A record with a key, and the request that wrote it.
#[derive(Debug, Clone, Copy)]
struct Keyed<'a> {
    attempt: &'a Attempt,
    id: EntryId,
}

impl Case<'_> {
    pub(super) fn partition_diagnoses(&self) -> Vec<Diagnosis> {
        let missing = self.missing_partition().or_else(|| self.awaited_partition());
        missing.into_iter().chain(self.split_key().or_else(|| self.spread())).collect()
    }

    fn missing_partition(&self) -> Option<Diagnosis> {
        let logs = &self.model.logs;
        for ((client, partition), at) in &self.evidence.missing_partitions.0 {
            let existing = logs.of_topic(&partition.topic).count();
            if !self.is_in_test(*at) || existing == 0 || logs.find_latest(partition).is_some() {
                continue;
            }
            let finding = note(
                FindingKind::PartitionMissing,
                *at,
                &format!("{client} requested the committed offset of {partition}, which does not exist"),
                &format!("{} has {}, numbered from 0", partition.topic, count(existing, "partition")),
                Some(Fix::ExistingPartition),
            );
            return Some((Rank::Likely, finding.with_client(client).with_partition(partition)));
        }
        None
    }

    /// Finds a client that keeps requesting the metadata of an existing topic, and never uses it.
    fn awaited_partition(&self) -> Option<Diagnosis> {
        let clients = self.evidence.clients.by_id.iter().filter(|(_, client)| !client.is_past_bootstrap);
        for (id, client) in clients.filter(|_| !self.model.has_faults()) {
            for (topic, lookups) in &client.looked_up {
                let existing = self.model.logs.of_topic(topic).count();
                if *lookups < REPEATED_LOOKUPS || existing == 0 || client.missed.contains(topic) {
                    continue;
                }
                let finding = note(
                    FindingKind::PartitionMissing,
                    client.first_request,
                    &format!(
                        "{id} requested the metadata of {topic} {lookups} times, and never wrote or fetched"
                    ),
                    &format!(
                        "possibly it waits for a partition that does not exist, because {topic} has {}, or it only \
                         inspects the topic",
                        count(existing, "partition")
                    ),
                    None,
                );
                let rank = if self.has_deliveries() { Rank::Weak } else { Rank::Possible };
                return Some((rank, Finding { topic: Some(topic.to_string()), ..finding.with_client(id) }));
            }
        }
        None
    }

    /// Finds the best evidence that the records of one key are in several partitions.
    fn split_key(&self) -> Option<Diagnosis> {
        // These can get millions of keys in random order, for which B-trees are faster.
        let mut first_of_key: BTreeMap<(&StrBytes, u64), Keyed<'_>> = BTreeMap::new();
        let mut partition_of_key: BTreeMap<(&StrBytes, &StrBytes, u64), i32> = BTreeMap::new();
        // The clients that choose partitions without regard to the key.
        let mut spreading = SortedSet::new();
        let mut splits = SortedMap::new();
        for attempt in self.producers.attempts().iter().filter(|attempt| self.is_in_test(attempt.sent)) {
            let TopicPartition { topic, partition } = &attempt.partition;
            for &id in &attempt.appended {
                let Some(key) = self.model.logs[id].content.key else { continue };
                if partition_of_key.entry((&attempt.client, topic, key)).or_insert(*partition) != partition {
                    spreading.insert(&attempt.client);
                }
                let second = Keyed { attempt, id };
                let first = *first_of_key.entry((topic, key)).or_insert(second);
                if first.attempt.partition != attempt.partition {
                    splits.entry((topic, &first.attempt.client, &attempt.client)).or_insert((first, second));
                }
            }
        }
        let diagnoses =
            splits.into_values().map(|(first, second)| self.describe_split(first, second, &spreading));
        diagnoses.min_by_key(|(rank, _)| *rank)
    }

    fn describe_split(
        &self,
        first: Keyed<'_>,
        second: Keyed<'_>,
        spreading: &SortedSet<&StrBytes>,
    ) -> Diagnosis {
        let (logs, one, two) = (&self.model.logs, first.attempt, second.attempt);
        let has_grown = logs
            .of_topic(&one.partition.topic)
            .any(|log| one.sent < logs[log].created && logs[log].created < two.sent);
        let (rank, cause, fix) = if has_grown {
            (
                Rank::Possible,
                "partitions were added in between, which changes the partition of most keys",
                None,
            )
        } else if spreading.contains(&one.client) || spreading.contains(&two.client) {
            let cause = "the partition is not chosen by the key, or several producers with one client.id use different partitioners";
            (Rank::Weak, cause, None)
        } else {
            let cause = "possibly the producers hash keys differently: by default, librdkafka uses CRC32, sarama FNV-1a, \
                         and the Java client murmur2";
            (Rank::Likely, cause, Some(Fix::SamePartitioner))
        };
        let message = format!(
            "one key is in two partitions: {} wrote it to {}, and {} to {}",
            one.client, one.partition, two.client, two.partition
        );
        let finding = note(FindingKind::KeySplit, two.sent, &message, cause, fix)
            .with_client(&two.client)
            .with_partition(&two.partition)
            .with_records(&[&logs[second.id]], &self.model.schemas);
        (rank, finding)
    }

    /// Finds a consumer that received the records of a topic from several partitions.
    fn spread(&self) -> Option<Diagnosis> {
        let mut partitions: SortedMap<_, SortedSet<LogId>> = SortedMap::new();
        for read in &self.reads {
            let Some(at) = read.last_delivery.filter(|at| self.is_in_test(*at)) else { continue };
            let topic = self.topic_of(read.log);
            let logs = partitions.entry((Reader::of(read), topic)).or_default();
            if logs.insert(read.log) && logs.len() > 1 {
                let reader =
                    read.group.map_or_else(|| read.client.to_string(), |group| format!("group {group}"));
                let finding = note(
                    FindingKind::OrderAcrossPartitions,
                    at,
                    &format!(
                        "{reader} read {topic} from several partitions, and there is no order across partitions"
                    ),
                    "Kafka keeps the order of records only within a partition",
                    Some(Fix::SameKey),
                );
                let finding = Finding { topic: Some(topic.to_string()), ..finding.with_client(read.client) };
                return Some((Rank::LastResort, finding));
            }
        }
        None
    }
}
