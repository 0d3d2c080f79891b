//! Diagnoses about topics: records that went elsewhere, never arrived, expired or are malformed.

use std::collections::{BTreeMap, BTreeSet};

use klamm_common::config::edit_distance;
use klamm_common::trace::phrases::seconds;
use klamm_wire::StrBytes;

use super::{Case, Diagnosis, Rank, Reader, between, consumer, note};
use crate::finding::{Finding, FindingKind};
use crate::logs::{Entry, LogId};
use crate::observer::Moment;
use crate::text::count;

/// The number of a partition's values that are checked against the Schema Registry.
const MAX_DECODED: usize = 100;

/// A consumer, and the time since which it has waited for a topic.
type Waiting<'a> = (&'a StrBytes, Option<&'a StrBytes>, Moment);

/// Returns whether two names differ only in case, separators, or a typo that is not in a number.
fn are_similar(one: &str, other: &str) -> bool {
    let only = |name: &str, is_kept: fn(&char) -> bool| {
        String::from_iter(name.to_lowercase().chars().filter(is_kept))
    };
    let [one_letters, other_letters] = [one, other].map(|name| only(name, char::is_ascii_alphabetic));
    let tolerated = (one_letters.len().min(other_letters.len()) / 4).min(2);
    one != other
        && only(one, char::is_ascii_digit) == only(other, char::is_ascii_digit)
        && edit_distance(&one_letters, &other_letters) <= tolerated
}

/// Returns whether a topic is often written and never read.
fn is_sink(topic: &str) -> bool {
    let name = topic.to_lowercase();
    name.starts_with('_') || ["dlt", "dlq", "dead", "changelog"].iter().any(|part| name.contains(part))
}

impl<'a> Case<'a> {
    pub(super) fn topic_diagnoses(&self) -> Vec<Diagnosis> {
        let logs = || self.model.logs.latest();
        let mut diagnoses = Vec::from_iter(logs().filter_map(|log| self.expired(log)));
        diagnoses.extend(logs().find_map(|log| self.undecodable(log)));
        let empty = self.awaited_empty_topics();
        diagnoses.extend(self.unread(&empty).or_else(|| self.unwritten(&empty)));
        diagnoses.extend(self.spread());
        diagnoses
    }

    /// Iterates over the records that were written to a partition in this test.
    pub(super) fn written(&self, log: LogId) -> impl Iterator<Item = &'a Entry> {
        self.model.logs.appended(log, 0).filter(|record| self.is_in_test(record.appended))
    }

    /// Returns an existing topic whose name is like this one.
    pub(super) fn similar_topic(&self, name: &str) -> Option<&'a StrBytes> {
        let logs = &self.model.logs;
        logs.latest().map(|log| &logs[log].partition.topic).find(|topic| are_similar(name, topic))
    }

    fn topic_of(&self, log: LogId) -> &'a StrBytes {
        &self.model.logs[log].partition.topic
    }

    /// Returns the topics without new records whose consumer has received nothing else either.
    fn awaited_empty_topics(&self) -> BTreeMap<&'a StrBytes, Waiting<'a>> {
        let has_received = |reader: Reader<'_>| {
            self.reads.iter().any(|read| {
                Reader::of(read) == reader && read.last_delivery.is_some_and(|at| self.is_in_test(at))
            })
        };
        let members =
            self.evidence.groups.members().filter(|(_, member)| self.is_in_test(member.end(self.model)));
        let subscribed = members.flat_map(|(group, it)| {
            it.topics.iter().map(move |topic| (topic, (&it.client, Some(group), it.joined)))
        });
        let reads = self.reads.iter().filter(|read| self.is_in_test(read.last_fetch));
        let fetched = reads.map(|read| (self.topic_of(read.log), (read.client, read.group, read.started)));
        let is_waiting = |(topic, (client, group, _)): &(&StrBytes, Waiting<'_>)| {
            self.model.logs.of_topic(topic).all(|log| self.written(log).next().is_none())
                && !has_received(group.map_or(Reader::Client(client), Reader::Group))
        };
        subscribed.chain(fetched).filter(is_waiting).collect()
    }

    /// Finds a topic that no consumer reads, while a consumer waits for another.
    fn unread(&self, empty: &BTreeMap<&StrBytes, Waiting<'_>>) -> Option<Diagnosis> {
        let is_wanted = |topic: &StrBytes| {
            self.reads.iter().any(|read| self.topic_of(read.log) == topic)
                || self.evidence.groups.members().any(|(_, member)| member.topics.contains(topic))
                || self.evidence.clients.by_id.values().any(|client| client.missed.contains(topic))
        };
        let unread = self.model.logs.latest().filter(|log| {
            self.written(*log).next().is_some()
                && !is_sink(self.topic_of(*log))
                && !is_wanted(self.topic_of(*log))
        });
        let pairs =
            unread.flat_map(|log| empty.iter().map(move |(awaited, waiting)| (log, *awaited, waiting)));
        let (log, awaited, (client, group, _)) =
            pairs.min_by_key(|(log, awaited, _)| !are_similar(self.topic_of(*log), awaited))?;
        let (topic, records) = (self.topic_of(log), Vec::from_iter(self.written(log)));
        let (rank, cause, fix) = match are_similar(topic, awaited) {
            true => (
                Rank::Likely,
                "the names are similar, so one of them is possibly misspelled",
                "use the same topic name in both",
            ),
            false => (
                Rank::Possible,
                "possibly one of the names is wrong, or the application that links the topics is not running",
                "check the topic names, and that the application has started with this cluster's bootstrap servers",
            ),
        };
        let total = self.model.logs.of_topic(topic).map(|log| self.written(log).count()).sum();
        let message = format!(
            "no consumer read the {} written to {topic}, while {} waited for {awaited}, which got none",
            count(total, "record"),
            consumer(client, *group)
        );
        let finding = note(FindingKind::TopicNotRead, records[0].appended, &message, cause, fix);
        Some((
            rank,
            finding
                .with_partition(&self.model.logs[log].partition)
                .with_records(&records, &self.model.schemas),
        ))
    }

    /// Finds a topic that a consumer waits for, and a producer that may have meant to write to it.
    fn unwritten(&self, empty: &BTreeMap<&StrBytes, Waiting<'_>>) -> Option<Diagnosis> {
        let silent = |topic: &StrBytes| {
            let mut clients = self.evidence.clients.by_id.iter();
            clients
                .find(|(_, client)| !client.is_past_bootstrap && client.looked_up.contains(topic))
                .map(|(id, _)| id)
        };
        let (topic, (client, group, at)) = empty.iter().min_by_key(|(topic, _)| silent(topic).is_none())?;
        let message =
            format!("{} waited for {topic}, but nothing was written to it", consumer(client, *group));
        let (message, cause) = match silent(topic) {
            Some(producer) => (
                format!("{message}, possibly because {producer} did not flush"),
                format!("{producer} requested the topic's metadata, but sent no Produce request"),
            ),
            None => (
                message,
                "possibly the producer failed, was not flushed, or has other bootstrap servers".to_owned(),
            ),
        };
        let fix = "flush the producer before it exits, and check the result of every send";
        let finding = note(FindingKind::TopicEmpty, *at, &message, &cause, fix)
            .with_client(silent(topic).unwrap_or(client));
        // An application can have idle listeners next to the one that the test is about.
        let is_idle = self.reads.iter().all(|read| read.last_delivery.is_none_or(|at| !self.is_in_test(at)));
        let rank = if is_idle || silent(topic).is_some() { Rank::Possible } else { Rank::Weak };
        Some((rank, Finding { topic: Some(topic.to_string()), ..finding }))
    }

    /// Finds the records that retention deleted before any consumer fetched them.
    fn expired(&self, log: LogId) -> Option<Diagnosis> {
        let logs = &self.model.logs;
        let (at, key) = logs[log].expiry?;
        let unread = logs.surviving(log, 0..logs[log].start).filter(|id| {
            self.is_in_test(logs[*id].appended) && !self.reads.iter().any(|read| read.delivered.contains(id))
        });
        let records = logs.sorted(unread);
        let age = between(records.last()?.appended, at);
        let finding = note(
            FindingKind::RecordsExpired,
            at,
            &format!(
                "retention deleted {} before any consumer had fetched from there",
                self.describe(log, &records)
            ),
            &format!("{key} applied {} after the last of them was written", seconds(age)),
            "increase the topic's retention; retention.ms counts from the timestamps that the producer sets",
        );
        Some((
            Rank::Likely,
            finding.with_partition(&logs[log].partition).with_records(&records, &self.model.schemas),
        ))
    }

    /// Finds a value that a consumer received, and that the registry's deserializers reject.
    fn undecodable(&self, log: LogId) -> Option<Diagnosis> {
        let (logs, topic) = (&self.model.logs, self.topic_of(log));
        let read = self
            .reads
            .iter()
            .find(|read| read.log == log && read.last_delivery.is_some_and(|at| self.is_in_test(at)))?;
        let mut received = read.delivered.iter().take(MAX_DECODED).map(|id| &logs[*id]);
        let (record, problem) =
            received.find_map(|it| Some((it, it.content.value_problem(&self.model.schemas, topic)?)))?;
        let finding = note(
            FindingKind::ValueNotDecodable,
            record.appended,
            &format!("a Schema Registry deserializer cannot decode {}", self.describe(log, &[record])),
            &problem,
            "write the values with the serializer for the topic's schema, and with this cluster's registry",
        );
        Some((
            Rank::Likely,
            finding.with_partition(&logs[log].partition).with_records(&[record], &self.model.schemas),
        ))
    }

    /// Finds a consumer that received the records of a topic from several partitions.
    fn spread(&self) -> Option<Diagnosis> {
        let mut partitions: BTreeMap<_, BTreeSet<LogId>> = BTreeMap::new();
        let received = self
            .reads
            .iter()
            .filter_map(|read| Some((read, read.last_delivery.filter(|at| self.is_in_test(*at))?)));
        for (read, at) in received {
            let (topic, logs) = (
                self.topic_of(read.log),
                partitions.entry((Reader::of(read), self.topic_of(read.log))).or_default(),
            );
            if logs.insert(read.log) && logs.len() > 1 {
                let finding = note(
                    FindingKind::OrderAcrossPartitions,
                    at,
                    &format!(
                        "{} read {topic} from several partitions, possibly in another order than the test expects",
                        consumer(read.client, read.group)
                    ),
                    "Kafka keeps the order within a partition, but there is no order across partitions",
                    "give the records whose order matters the same key, or compare them without their order",
                );
                return Some((
                    Rank::LastResort,
                    Finding { topic: Some(topic.to_string()), ..finding.with_client(read.client) },
                ));
            }
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn typos_are_similar_but_numbered_and_short_names_are_not() {
        for (one, other, expected) in [
            ("order-events", "order_event", true),
            ("Orders", "order", true),
            ("orders", "orders", false),
            ("orders-1", "orders-2", false),
            ("in", "on", false),
            ("orders", "payments", false),
        ] {
            assert_eq!(are_similar(one, other), expected, "{one} {other}");
        }
    }
}
