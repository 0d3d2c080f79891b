//! Diagnoses about topics: records that went elsewhere, never arrived, expired or are malformed.

use std::time::Duration;

use klamm_common::trace::phrases::seconds;
use klamm_wire::StrBytes;

use super::{Case, Diagnosis, Rank, between, consumer, note};
use crate::finding::{Finding, FindingKind};
use crate::fix::Fix;
use crate::library::KLAMM_CLIENT;
use crate::logs::{Entry, EntryId, LogId};
use crate::text::count;

/// The number of a partition's values that are checked against the Schema Registry.
const MAX_DECODED: usize = 100;

/// The age from which a new record's timestamp is not the current time.
const OLD_TIMESTAMP: Duration = Duration::from_secs(3600);
/// A timestamp that is in 1970 as milliseconds, and centuries ahead as seconds.
const MAX_SECONDS: i64 = 10_000_000_000;

impl<'a> Case<'a> {
    pub(super) fn topic_diagnoses(&self) -> Vec<Diagnosis> {
        let logs = || self.model.logs.latest();
        let mut diagnoses = Vec::from_iter(logs().filter_map(|log| self.expired(log)));
        diagnoses.extend(logs().find_map(|log| self.undecodable(log)));
        diagnoses.extend(self.empty_topic());
        diagnoses
    }

    /// Iterates over the records that were written to a partition in this test.
    pub(super) fn written(&self, log: LogId) -> impl Iterator<Item = &'a Entry> {
        self.model.logs.appended(log, 0).filter(|record| self.is_in_test(record.appended))
    }

    /// Finds a topic that got no records, while a consumer waited for it and none received any.
    fn empty_topic(&self) -> Option<Diagnosis> {
        let (logs, clients) = (&self.model.logs, self.clients);
        if self.has_deliveries() || clients.has_simulated {
            return None;
        }
        // The time since which a consumer has waited for each topic.
        let mut awaited = Vec::new();
        for (group, member) in self.members().filter(|(_, it)| self.is_in_test(it.end(&self.model.history))) {
            awaited.extend(
                member.topics.iter().map(|topic| (topic, member.client(), Some(group), member.joined)),
            );
        }
        for read in self.reads.iter().filter(|read| self.is_in_test(read.last_fetch)) {
            awaited.push((self.topic_of(read.log), read.client, read.group, read.started));
        }
        let is_written = |log: &LogId| self.written(*log).next().is_some();
        let is_sent_to = |topic: &StrBytes| {
            let mut attempts = self.producers.attempts().iter();
            logs.of_topic(topic).any(|log| is_written(&log))
                || attempts.any(|attempt| attempt.partition.topic == *topic && self.is_in_test(attempt.sent))
        };
        let &(topic, client, group, since) = awaited.iter().find(|(topic, ..)| !is_sent_to(topic))?;

        let mut written = logs.latest().filter(is_written).map(|log| self.topic_of(log));
        let unread = written.find(|other| awaited.iter().all(|(topic, ..)| topic != other));
        let mut idle = clients.by_id.iter().filter(|(_, client)| !client.is_past_bootstrap);
        let (kind, cause) = match (unread, idle.find(|(_, client)| client.looked_up.contains(topic))) {
            (_, Some((producer, _))) => (
                FindingKind::TopicEmpty,
                format!(
                    "{producer} requested the topic's metadata, but sent no Produce request; possibly it did not flush, \
                     or the client rejected the record, as it does for a partition outside the topic's {}",
                    count(logs.of_topic(topic).count(), "partition")
                ),
            ),
            (Some(other), None) => (
                FindingKind::TopicNotRead,
                format!(
                    "no consumer read {other}, so possibly one of the names is wrong, or the application that links \
                     the topics is not running"
                ),
            ),
            (None, None) => (
                FindingKind::TopicEmpty,
                "possibly the producer has not run, has failed, was not flushed, or has other bootstrap servers".to_owned(),
            ),
        };
        let message =
            format!("{} waited for {topic}, but nothing was written to it", consumer(client, group));
        let finding = note(kind, since, &message, &cause, None).with_client(client);
        let subject = unread.filter(|_| kind == FindingKind::TopicNotRead).unwrap_or(topic);
        Some((Rank::Likely, Finding { topic: Some(subject.to_string()), ..finding }))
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
            self.is_in_test(logs[*id].appended) && !is_delivered && !self.shares.has_delivered(*id)
        };
        let unread: Vec<_> = logs.surviving(log, 0..logs[log].start).filter(is_unread).collect();
        let last = *unread.last().filter(|_| !self.clients.has_simulated)?;
        let (records, stored) = (logs.sorted(unread), between(logs[last].appended, at));
        let applied = format!("{key} applied {} after the last of them was written", seconds(stored));
        let (cause, fix) = match self.timestamp_of(last) {
            Some((timestamp, age)) if key == "retention.ms" && age > stored.max(OLD_TIMESTAMP) => {
                let unit = if timestamp < MAX_SECONDS { ", so possibly it is in seconds" } else { "" };
                let age = count(usize::try_from(age.as_secs() / 3600).unwrap_or(usize::MAX), "hour");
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
        // A poison pill that the test has inserted on purpose has no request, or one of klamm's.
        let attempts = self.producers.attempts().iter().filter(|attempt| {
            attempt.partition == logs[log].partition
                && &*attempt.client != KLAMM_CLIENT
                && self.is_in_test(attempt.sent)
        });
        let sent = attempts.flat_map(|attempt| &attempt.appended);
        let is_received = |id: &&EntryId| read.delivered.get(*id).is_some_and(|it| self.is_in_test(it.last));
        let mut received = sent.filter(is_received).take(MAX_DECODED).map(|id| &logs[*id]);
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
