//! Diagnoses about membership: why a consumer did not get a partition, or lost it.

use std::time::Duration;

use klamm_common::trace::phrases::{List, seconds};
use klamm_wire::StrBytes;

use super::groups::Member;
use super::{Case, Diagnosis, Rank, Reader, between, note};
use crate::finding::{Finding, FindingKind};
use crate::logs::LogId;
use crate::text::count;

/// The time within which a running consumer fetches its new partitions, or closes its connections.
const REACTION_TIME: Duration = Duration::from_secs(1);
/// The duration from which a join was held by the coordinator.
const SLOW_JOIN: Duration = Duration::from_millis(500);

impl Case<'_> {
    pub(super) fn join_diagnoses(&self, findings: &[Finding]) -> Vec<Diagnosis> {
        let mut diagnoses = Vec::new();
        for (group, members) in &self.evidence.groups.0 {
            let current =
                Vec::from_iter(members.iter().filter(|member| self.is_in_test(member.end(self.model))));
            let is_evicted = findings.iter().any(|finding| {
                finding.kind == FindingKind::MemberEvicted && finding.group.as_deref() == Some(group)
            });
            let found = [
                current.iter().rev().find_map(|member| self.without_records(group, member, members)),
                current.iter().filter(|_| !is_evicted).find_map(|member| self.poll_timeout(group, member)),
                self.shared(group, &current),
            ];
            diagnoses
                .extend(found.into_iter().flatten().map(|(rank, it)| (rank, it.with_group(Some(group)))));
        }
        diagnoses
    }

    /// Explains why a member never fetched a partition whose records its group has not received.
    fn without_records(&self, group: &StrBytes, member: &Member, members: &[Member]) -> Option<Diagnosis> {
        let (model, client, end) = (self.model, &member.client, member.end(self.model));
        let missed = self.evidence.clients.by_id.get(client).into_iter().flat_map(|it| &it.missed);
        let is_fetched =
            |log: LogId| self.reads_of(Reader::Group(group), log).any(|read| read.last_fetch > member.joined);
        let logs = member.topics.iter().chain(missed).flat_map(|topic| model.logs.of_topic(topic));
        let (log, records) = logs
            .filter(|log| !is_fetched(*log))
            .map(|log| (log, self.unreceived(Reader::Group(group), log, end)))
            .find(|(_, records)| !records.is_empty())?;
        let partition = &model.logs[log].partition;
        let unfetched = format!("never fetched {} of {partition}", count(records.len(), "record"));
        let assigned = member.assignments.first().map(|(at, _)| *at);
        let wait = between(member.joined, assigned.unwrap_or(end).min(end));
        let is_cut_short = assigned.is_none_or(|at| between(at, end) < REACTION_TIME);
        let mut others = members.iter().filter(|other| {
            other.joined < member.joined
                && [other.left, other.removed].into_iter().flatten().all(|at| at > member.joined)
        });
        let unclosed = others.clone().find(|other| other.disconnected(model).is_some_and(|at| at < end));
        let (kind, message, cause, fix) = if let Some(Member { client: other, .. }) = unclosed {
            (
                FindingKind::MemberNotClosed,
                format!("{client} {unfetched}, because group {group} was waiting for {other}"),
                format!(
                    "{other} disconnected without leaving the group, and stays a member until its session expires"
                ),
                "close every consumer, or give each test its own group",
            )
        } else if is_cut_short {
            let (cause, fix) = match others.next() {
                _ if wait < SLOW_JOIN => (
                    format!(
                        "it stopped {} after its first request to join",
                        seconds(between(member.joined, end))
                    ),
                    "poll in a loop until the records arrive",
                ),
                Some(other) => (
                    format!(
                        "it had waited {}, because a rebalance waits for {} to poll and rejoin",
                        seconds(wait),
                        other.client
                    ),
                    "close the consumers that you no longer poll, or give each its own group",
                ),
                None => (
                    format!(
                        "a group's first rebalance waits for group.initial.rebalance.delay.ms, and it had waited {}",
                        seconds(wait)
                    ),
                    "wait longer for the records, or set group.initial.rebalance.delay.ms=0",
                ),
            };
            (
                FindingKind::JoinPending,
                format!("{client} {unfetched}, because it was still joining group {group}"),
                cause,
                fix,
            )
        } else if members.iter().any(|other| other.was_assigned(partition)) {
            return None;
        } else if model.logs[log].created > member.joined || !member.topics.contains(&partition.topic) {
            (
                FindingKind::TopicCreatedLate,
                format!("{client} {unfetched}, which did not exist when it joined group {group}"),
                "the group assigns a new partition only after its consumers refresh their metadata"
                    .to_owned(),
                "create the topic before the consumer starts, or reduce metadata.max.age.ms",
            )
        } else {
            (
                FindingKind::NoAssignment,
                format!("{client} {unfetched}, because group {group} assigned it to no member"),
                "possibly the group's leader did not know the partition when it computed the assignment"
                    .to_owned(),
                "create the topic before the consumer starts, and check the assignor",
            )
        };
        let finding =
            note(kind, member.joined, &message, &cause, fix).with_client(client).with_partition(partition);
        Some((Rank::Likely, finding.with_records(&records, &model.schemas)))
    }

    /// A consumer that exceeds its poll interval leaves, and only Java's sends the reason. Unlike
    /// one that is closed, it stays connected.
    fn poll_timeout(&self, group: &StrBytes, member: &Member) -> Option<Diagnosis> {
        let (left, Member { client, poll_interval, .. }) = (member.left?, member);
        let has_waited = self.reads.iter().any(|read| {
            read.group == Some(group)
                && read
                    .first_delivery
                    .is_some_and(|at| between(at.max(member.joined), left) >= *poll_interval)
        });
        let is_running =
            between(left, member.disconnected(self.model).unwrap_or(self.model.now)) >= REACTION_TIME;
        (has_waited && is_running).then(|| {
            let finding = note(
                FindingKind::PollIntervalExceeded,
                left,
                &format!(
                    "{client} possibly exceeded max.poll.interval.ms, which is {}",
                    seconds(*poll_interval)
                ),
                &format!("it left group {group} that long after it had received records, and kept running"),
                "process fewer records per poll, or increase max.poll.interval.ms",
            );
            (Rank::Likely, finding.with_client(client))
        })
    }

    /// Finds two members that divided a topic with records between them.
    fn shared(&self, group: &StrBytes, members: &[&Member]) -> Option<Diagnosis> {
        let stem = |member: &Member| member.client.trim_end_matches(|c: char| !c.is_alphabetic()).to_owned();
        let diagnose = |(first, second): (&Member, &Member)| {
            let end = first.end(self.model).min(second.end(self.model));
            let is_written = |topic: &&StrBytes| {
                self.model.logs.of_topic(topic).any(|log| self.written(log).next().is_some())
            };
            let topic = first.topics.intersection(&second.topics).find(is_written)?;
            let share = |member: &Member| {
                let (at, partitions) = member.assignment_at(end)?;
                let names = Vec::from_iter(
                    partitions.iter().filter(|partition| partition.topic == *topic).map(ToString::to_string),
                );
                Some((*at, if names.is_empty() { "nothing".to_owned() } else { List(&names).to_string() }))
            };
            let ((_, own), (at, other)) = (share(first)?, share(second)?);
            let (one, two, is_earlier) = (&first.client, &second.client, !self.is_in_test(first.joined));
            let two_name = if one == two { "another consumer with the same client.id" } else { two };
            let origin = if is_earlier { " from an earlier test" } else { "" };
            let finding = note(
                FindingKind::GroupShared,
                at,
                &format!(
                    "{one}{origin} shares group {group} with {two_name}, so each gets only some records of {topic}"
                ),
                &format!(
                    "the group assigned {own} to {one}, and {other} to {}",
                    if one == two { "the other" } else { two }
                ),
                "give each consumer that must see every record its own group.id, and close it after its test",
            );
            // The instances of one application have similar ids, and are meant to share a group.
            let rank = if is_earlier || stem(first) != stem(second) { Rank::Possible } else { Rank::Weak };
            Some((rank, Finding { topic: Some(topic.to_string()), ..finding.with_client(two) }))
        };
        let (first, others) = members.split_first()?;
        let pairs =
            others.iter().map(|second| (*first, *second)).chain(others.windows(2).map(|it| (it[0], it[1])));
        pairs.filter_map(diagnose).min_by_key(|(rank, _)| *rank)
    }
}
