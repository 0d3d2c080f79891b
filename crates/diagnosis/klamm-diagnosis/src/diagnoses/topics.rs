//! Diagnoses about topics: records that went elsewhere, never arrived, expired or are malformed.

use std::time::Duration;

use klamm_common::config::edit_distance;
use klamm_common::trace::phrases::seconds;
use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::StrBytes;

use super::{Case, Diagnosis, Rank, Reader, between, consumer, note};
use crate::finding::{Finding, FindingKind};
use crate::fix::Fix;
use crate::logs::{Entry, EntryId, LogId};
use crate::text::count;
use klamm_history::Moment;

/// The number of a partition's values that are checked against the Schema Registry.
const MAX_DECODED: usize = 100;

/// The age from which a new record's timestamp is not the current time.
const OLD_TIMESTAMP: Duration = Duration::from_secs(3600);
/// A timestamp that is in 1970 as milliseconds, and centuries ahead as seconds.
const MAX_SECONDS: i64 = 10_000_000_000;

/// A consumer, and the time since which it has waited for a topic.
type Waiting<'a> = (&'a StrBytes, Option<&'a StrBytes>, Moment);

/// Returns whether two names differ only in case, separators, or a typo that is not in a number.
fn are_similar(one: &str, other: &str) -> bool {
    let only = |name: &str, is_kept: fn(&char) -> bool| {
        String::from_iter(name.to_lowercase().chars().filter(is_kept))
    };
    let [one_letters, other_letters] = [one, other].map(|name| only(name, char::is_ascii_alphabetic));
    let tolerated = (one_letters.len().min(other_letters.len()) / 4).min(2);
    let sorted = |letters: &str| {
        let mut bytes = letters.as_bytes().to_vec();
        bytes.dyn_sort();
        bytes
    };
    // Two swapped letters count as two edits.
    let tolerated =
        if tolerated > 0 && sorted(&one_letters) == sorted(&other_letters) { 2 } else { tolerated };
    one != other
        && only(one, char::is_ascii_digit) == only(other, char::is_ascii_digit)
        && edit_distance(&one_letters, &other_letters) <= tolerated
}

/// Returns whether a topic is often written and never read.
fn is_sink(topic: &str) -> bool {
    let name = topic.to_lowercase();
    let words: Vec<_> = name.split(['-', '_', '.']).collect();
    let is_marked = words.iter().any(|word| ["dlt", "dlq", "dead", "changelog"].contains(word));
    name.starts_with('_') || is_marked || words.concat().contains("deadletter")
}

impl<'a> Case<'a> {
    pub(super) fn topic_diagnoses(&self) -> Vec<Diagnosis> {
        let logs = || self.model.logs.latest();
        let mut diagnoses = Vec::from_iter(logs().filter_map(|log| self.expired(log)));
        diagnoses.extend(logs().find_map(|log| self.undecodable(log)));
        let empty = self.awaited_empty_topics();
        diagnoses.extend(self.unread(&empty).or_else(|| self.unwritten(&empty)));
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

    /// Returns the topics without new records whose consumer has received nothing else either.
    fn awaited_empty_topics(&self) -> SortedMap<&'a StrBytes, Waiting<'a>> {
        let has_received = |reader: Reader<'_>| {
            self.reads.iter().any(|read| {
                Reader::of(read) == reader && read.last_delivery.is_some_and(|at| self.is_in_test(at))
            })
        };
        let members = self.members().filter(|(_, member)| self.is_in_test(member.end(&self.model.history)));
        let subscribed = members.flat_map(|(group, it)| {
            it.topics.iter().map(move |topic| (topic, (it.client(), Some(group), it.joined)))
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
    fn unread(&self, empty: &SortedMap<&StrBytes, Waiting<'_>>) -> Option<Diagnosis> {
        let is_wanted = |topic: &StrBytes| {
            self.evidence.clients.has_simulated
                || self.model.logs.of_topic(topic).any(|log| self.evidence.shares.reads(log))
                || self.reads.iter().any(|read| self.topic_of(read.log) == topic)
                || self.members().any(|(_, member)| member.topics.contains(topic))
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
        let is_similar = are_similar(topic, awaited);
        let name =
            if is_similar { "one of the similar names is misspelled" } else { "one of the names is wrong" };
        let cause = &format!("possibly {name}, or the application that links the topics is not running");
        let fix = Some(Fix::CorrectNameOrStartApplication);
        // An application can have an idle listener, and a topic that the test does not check.
        let rank = match (self.has_deliveries(), is_similar) {
            (false, _) => Rank::Likely,
            (true, true) => Rank::Possible,
            (true, false) => Rank::Weak,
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
    fn unwritten(&self, empty: &SortedMap<&StrBytes, Waiting<'_>>) -> Option<Diagnosis> {
        let silent = |topic: &StrBytes| {
            let mut clients = self.evidence.clients.by_id.iter();
            clients
                .find(|(_, client)| !client.is_past_bootstrap && client.looked_up.contains_key(topic))
                .map(|(id, _)| id)
        };
        let (topic, (client, group, at)) = empty.iter().min_by_key(|(topic, _)| silent(topic).is_none())?;
        let message =
            format!("{} waited for {topic}, but nothing was written to it", consumer(client, *group));
        let is_sent_to = self
            .producers
            .attempts()
            .iter()
            .any(|it| it.partition.topic == **topic && self.is_in_test(it.sent));
        let partitions = count(self.model.logs.of_topic(topic).count(), "partition");
        let (cause, fix) = match silent(topic) {
            _ if is_sent_to => ("every send to it has failed".to_owned(), None),
            Some(producer) if !self.model.has_faults() => (
                format!(
                    "{producer} requested the topic's metadata, but sent no Produce request; possibly it did not flush, \
                     or the client rejected the record, as it does for a partition outside the topic's {partitions}"
                ),
                Some(Fix::FlushOrExistingPartition),
            ),
            _ => ("possibly the producer has not run, has failed, was not flushed, or has other bootstrap servers".to_owned(), None),
        };
        let finding = note(FindingKind::TopicEmpty, *at, &message, &cause, fix)
            .with_client(silent(topic).unwrap_or(client));
        // An application can have idle listeners next to the one that the test is about.
        let rank = if self.has_deliveries() || is_sent_to { Rank::Weak } else { Rank::Likely };
        Some((rank, Finding { topic: Some(topic.to_string()), ..finding }))
    }

    /// Returns the timestamp that its producer gave a record, and its age when it was sent.
    fn timestamp_of(&self, id: EntryId) -> Option<(i64, Duration)> {
        let attempt = self.producers.attempts().iter().find(|attempt| attempt.appended.contains(&id))?;
        let position = attempt.appended.iter().position(|other| *other == id)?;
        let timestamp = attempt.records[position].timestamp?;
        let now = self.model.wall_epoch_ms + attempt.sent.time.as_millis();
        Some((timestamp, Duration::from_millis(now.saturating_sub(timestamp).try_into().ok()?)))
    }

    /// Finds the records that retention deleted before any consumer fetched them.
    fn expired(&self, log: LogId) -> Option<Diagnosis> {
        let logs = &self.model.logs;
        let (at, key) = logs[log].expiry?;
        let is_unread = |id: &EntryId| {
            let is_delivered = self.reads.iter().any(|read| read.delivered.contains_key(id));
            self.is_in_test(logs[*id].appended) && !is_delivered && !self.evidence.shares.has_delivered(*id)
        };
        let unread: Vec<_> = logs.surviving(log, 0..logs[log].start).filter(is_unread).collect();
        let last = *unread.last().filter(|_| !self.evidence.clients.has_simulated)?;
        let (records, stored) = (logs.sorted(unread), between(logs[last].appended, at));
        let applied = format!("{key} applied {} after the last of them was written", seconds(stored));
        let (cause, fix) = match self.timestamp_of(last) {
            Some((timestamp, age)) if key == "retention.ms" && age > stored.max(OLD_TIMESTAMP) => {
                let unit = if timestamp < MAX_SECONDS { ", so possibly it is in seconds" } else { "" };
                let hours = age.as_secs() / 3600;
                let age = if hours < 48 { format!("{hours} h") } else { format!("{} days", hours / 24) };
                (
                    format!("{applied}, because its timestamp {timestamp} was already {age} old{unit}"),
                    Fix::CurrentTimestamps,
                )
            }
            _ => (applied, Fix::Retention),
        };
        let message = format!(
            "retention deleted {} before any consumer had fetched from there",
            self.describe(log, &records)
        );
        let finding = note(FindingKind::RecordsExpired, at, &message, &cause, Some(fix));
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
        let mut received = read.delivered.keys().take(MAX_DECODED).map(|id| &logs[*id]);
        let (record, problem) =
            received.find_map(|it| Some((it, it.content.value_problem(&self.model.schemas, topic)?)))?;
        let finding = note(
            FindingKind::ValueNotDecodable,
            record.appended,
            &format!("a Schema Registry deserializer cannot decode {}", self.describe(log, &[record])),
            &problem,
            Some(Fix::RegistrySerializer),
        );
        Some((
            Rank::Likely,
            finding.with_partition(&logs[log].partition).with_records(&[record], &self.model.schemas),
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sink_is_recognized_by_whole_words() {
        for name in ["orders.DLT", "orders-dlq", "dead_letters", "DeadLetterQueue", "app-store-changelog"] {
            assert!(is_sink(name), "{name}");
        }
        assert!(!is_sink("deadlines") && !is_sink("headlines"));
    }

    #[test]
    fn typos_are_similar_but_numbered_and_short_names_are_not() {
        for (one, other, expected) in [
            ("order-events", "order_event", true),
            ("Orders", "order", true),
            ("orders", "ordres", true),
            ("orders", "orders", false),
            ("orders-1", "orders-2", false),
            ("in", "on", false),
            ("orders", "payments", false),
        ] {
            assert_eq!(are_similar(one, other), expected, "{one} {other}");
        }
    }
}
