//! Diagnoses about membership: why a consumer did not get a partition, or lost it.

use std::time::Duration;

use klamm_common::TopicPartition;
use klamm_common::trace::phrases::{List, seconds};
use klamm_wire::StrBytes;

use super::{Case, Diagnosis, Rank, Reader, between, note};
use crate::consumers::Read;
use crate::finding::{Finding, FindingKind};
use crate::fix::Fix;
use crate::logs::LogId;
use crate::text::count;
use klamm_history::FaultRef;
use klamm_history::{FailedJoins, Member};

/// The time within which a running consumer fetches its new partitions, or closes its connections.
const REACTION_TIME: Duration = Duration::from_secs(1);
/// The duration from which a join was held by the coordinator.
const SLOW_JOIN: Duration = Duration::from_millis(500);

/// The reason that a member never fetched a partition.
struct Reason {
    kind: FindingKind,
    /// The end of the message, after the records.
    clause: String,
    cause: String,
    fault: Option<FaultRef>,
    fix: Option<Fix>,
}

impl Reason {
    const fn new(kind: FindingKind, clause: String, cause: String, fix: Option<Fix>) -> Self {
        Self { kind, clause, cause, fault: None, fix }
    }
}

fn rejected_join(group: &StrBytes, failed: &FailedJoins) -> Reason {
    let FailedJoins { api, error, fault, count: times, .. } = *failed;
    let outcome =
        error.map_or_else(|| "got no response".to_owned(), |error| format!("failed with {}", error.name()));
    let requests = if times == 1 { format!("{api} request") } else { format!("{times} {api} requests") };
    let cause = match &failed.below_min_isr {
        Some(partition) => format!(
            "its last {requests} {outcome}, while {partition} had fewer in-sync replicas than \
             min.insync.replicas, so the coordinator could not store the group"
        ),
        None => format!("its last {requests} {outcome}"),
    };
    let clause = format!("because it could not join group {group}");
    Reason { fault, ..Reason::new(FindingKind::JoinPending, clause, cause, None) }
}

fn topics_of(member: &Member) -> String {
    List(&Vec::from_iter(&member.topics)).to_string()
}

impl Case<'_> {
    pub(super) fn join_diagnoses(&self, findings: &[Finding]) -> Vec<Diagnosis> {
        let mut diagnoses = Vec::new();
        for (group, _) in self.model.history.groups() {
            let current = Vec::from_iter(
                self.members_of(group).filter(|member| self.is_in_test(member.end(&self.model.history))),
            );
            let is_evicted = findings.iter().any(|finding| {
                finding.kind == FindingKind::MemberEvicted && finding.group.as_deref() == Some(group)
            });
            let found = [
                current.iter().rev().find_map(|member| self.without_records(group, member)),
                current.iter().filter(|_| !is_evicted).find_map(|member| self.poll_timeout(group, member)),
                self.shared(group, &current),
            ];
            diagnoses
                .extend(found.into_iter().flatten().map(|(rank, it)| (rank, it.with_group(Some(group)))));
        }
        diagnoses
    }

    /// Explains why a member never fetched a partition whose records its group has not received.
    fn without_records(&self, group: &StrBytes, member: &Member) -> Option<Diagnosis> {
        let (model, client, end) = (self.model, member.client(), member.end(&self.model.history));
        let missed = self.evidence.clients.by_id.get(client).into_iter().flat_map(|it| &it.missed);
        // A later rebalance can take a partition away.
        let since = member.assignment_at(end).map_or(member.joined, |(at, _)| *at);
        let is_fetched = |log: LogId| {
            let is_unassigned =
                !self.members_of(group).any(|other| other.has_at(&model.logs[log].partition, end));
            let since = if is_unassigned { since } else { member.joined };
            self.reads_of(Reader::Group(group), log).any(|read| read.last_fetch > since)
        };
        let logs = member.topics.iter().chain(missed).flat_map(|topic| model.logs.of_topic(topic));
        let (log, records) = logs
            .filter(|log| !is_fetched(*log))
            .map(|log| (log, self.unreceived(Reader::Group(group), log, end)))
            .find(|(_, records)| !records.is_empty())?;
        let partition = &model.logs[log].partition;
        let reason = match self.unfinished_join(group, member) {
            Some(reason) => reason,
            None => self.unassigned(group, member, partition)?,
        };
        let Reason { kind, clause, cause, fault, fix } = reason;
        let message =
            format!("{client} never fetched {} of {partition}, {clause}", count(records.len(), "record"));
        let finding =
            note(kind, member.joined, &message, &cause, fix).with_client(client).with_partition(partition);
        let finding =
            Finding { fault: model.faults.get(fault), ..finding.with_records(&records, &model.schemas) };
        Some((Rank::Likely, finding))
    }

    /// Explains why a member got its assignment too late to use it, or never.
    fn unfinished_join(&self, group: &StrBytes, member: &Member) -> Option<Reason> {
        let (model, end) = (self.model, member.end(&self.model.history));
        let assigned = member.assignments.first().map(|(at, _)| *at);
        if let Some(failed) = member.failed_joins.as_ref().filter(|_| assigned.is_none()) {
            return Some(rejected_join(group, failed));
        }
        // The members that were in the group when this one joined, and until shortly before it
        // stopped.
        let is_present = |other: &&Member| {
            let mut exits = [other.left, other.removed].into_iter().flatten();
            other.joined < member.joined
                && exits.all(|at| at > member.joined && between(at, end) < REACTION_TIME)
        };
        let others: Vec<_> = self.members_of(group).filter(is_present).collect();
        // The members of one process disconnect at about the same time when it exits.
        let has_vanished = |other: &&&Member| {
            let is_early = |at| at < member.joined || between(at, end) >= REACTION_TIME;
            other.left.is_none() && other.closed(&model.history).is_some_and(is_early)
        };
        if let Some(unclosed) = others.iter().find(has_vanished) {
            let other = unclosed.client();
            return Some(Reason::new(
                FindingKind::MemberNotClosed,
                format!("because group {group} was waiting for {other}"),
                format!(
                    "{other} disconnected without leaving the group, and stays a member until its session expires"
                ),
                (!model.has_faults()).then_some(Fix::CloseConsumer),
            ));
        }
        let has_received =
            |read: &Read<'_>| read.group == Some(group) && read.last_delivery > Some(member.joined);
        if assigned.is_some_and(|at| between(at, end) >= REACTION_TIME || self.reads.iter().any(has_received))
        {
            return None;
        }
        let wait = between(member.joined, assigned.unwrap_or(end).min(end));
        let (delay, waited) = (model.initial_rebalance_delay, seconds(wait));
        let (cause, fix) = match others.first() {
            _ if wait < SLOW_JOIN && delay.is_zero() => (
                format!(
                    "it had only {} after its first request to join",
                    seconds(between(member.joined, end))
                ),
                Some(Fix::PollInLoop),
            ),
            _ if self.awaits_previous_member(group, member) => {
                (format!("it had waited {waited} for the session of its previous member to end"), None)
            }
            _ if model.has_faults() => (format!("it had waited {waited} for its assignment"), None),
            Some(other) => (
                format!(
                    "it had waited {waited}, because a rebalance waits for {} to poll and rejoin",
                    other.client()
                ),
                Some(Fix::CloseConsumer),
            ),
            None if !delay.is_zero() => (
                format!(
                    "it had waited {waited}, and a group's first rebalance waits for group.initial.rebalance.delay.ms, which is {}",
                    seconds(delay)
                ),
                Some(Fix::InitialRebalanceDelay),
            ),
            None => (format!("it had waited {waited} for its assignment"), None),
        };
        let state =
            if assigned.is_some_and(|at| at < end) { "had only just joined" } else { "was still joining" };
        Some(Reason::new(FindingKind::JoinPending, format!("because it {state} group {group}"), cause, fix))
    }

    /// Explains why no member of a group was assigned a partition, if none was.
    fn unassigned(&self, group: &StrBytes, member: &Member, partition: &TopicPartition) -> Option<Reason> {
        let model = self.model;
        let is_current = |other: &&Member| {
            other.end(&model.history) > member.joined && other.joined < member.end(&model.history)
        };
        let current: Vec<_> = self.members_of(group).filter(is_current).collect();
        let log = model.logs.find_latest(partition)?;
        // When a process closes its consumers, the last one can briefly get a new assignment.
        let mut closing = member.end(&model.history);
        for other in &current {
            if between(other.end(&model.history), member.end(&model.history)) < REACTION_TIME {
                closing = closing.min(other.end(&model.history));
            }
        }
        let is_assigned_at_end = |other: &&Member| other.has_at(partition, closing);
        if member.assignments.is_empty() || current.iter().any(is_assigned_at_end) {
            return None;
        }
        if model.logs[log].created > member.joined {
            return Some(Reason::new(
                FindingKind::TopicCreatedLate,
                format!("which did not exist when it joined group {group}"),
                "the group assigns a new partition only after its consumers refresh their metadata"
                    .to_owned(),
                Some(Fix::CreateBeforeConsumer),
            ));
        }
        if !member.topics.contains(&partition.topic) {
            return None;
        }
        let clause = format!("because group {group} assigned it to no member");
        Some(match current.iter().find(|other| !other.topics.contains(&partition.topic)) {
            Some(other) => Reason::new(
                FindingKind::SubscriptionsDiffer,
                format!("because the members of group {group} subscribe to different topics"),
                format!(
                    "one member subscribes to {}, and another to {}; the group's leader assigned {partition} to no \
                     member, because some clients assign only their own topics",
                    topics_of(member),
                    topics_of(other)
                ),
                Some(Fix::GroupPerSubscription),
            ),
            None => {
                let cause =
                    "possibly the group's leader did not know the partition, or its assignor omitted it";
                Reason::new(FindingKind::NoAssignment, clause, cause.to_owned(), None)
            }
        })
    }

    /// A consumer that exceeds its poll interval leaves, and only Java's sends the reason. Unlike
    /// one that is closed, it stays connected.
    fn poll_timeout(&self, group: &StrBytes, member: &Member) -> Option<Diagnosis> {
        let left =
            member.left.filter(|_| member.leave_reason.is_none() && member.rebalance_timeout.is_some())?;
        let (client, poll_interval) = (member.client(), member.rebalance_wait());
        let has_waited = self.reads.iter().any(|read| {
            read.group == Some(group)
                && read.first_delivery.is_some_and(|at| between(at.max(member.joined), left) >= poll_interval)
        });
        let is_running =
            between(left, member.closed(&self.model.history).unwrap_or_else(|| self.model.now()))
                >= REACTION_TIME;
        (has_waited && is_running).then(|| {
            let finding = note(
                FindingKind::PollIntervalExceeded,
                left,
                &format!(
                    "{client} possibly exceeded max.poll.interval.ms, which is {}",
                    seconds(poll_interval)
                ),
                &format!("it left group {group} at least that long after it had received records, and stayed connected"),
                Some(Fix::PollInterval),
            );
            (Rank::Likely, finding.with_client(client))
        })
    }

    /// Finds two members that divided a topic with records between them.
    fn shared(&self, group: &StrBytes, members: &[&Member]) -> Option<Diagnosis> {
        let diagnose = |(first, second): (&Member, &Member)| {
            let end = first.end(&self.model.history).min(second.end(&self.model.history));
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
            let (one, two, is_earlier) = (first.client(), second.client(), !self.is_in_test(first.joined));
            let two_name = if one == two { "another consumer with the same client.id" } else { two };
            let origin = if is_earlier { " from an earlier test" } else { "" };
            let finding = note(
                FindingKind::GroupShared,
                at,
                &format!(
                    "{one}{origin} shares group {group} with {two_name}, so each record of {topic} goes to only one of them"
                ),
                &format!(
                    "the group assigned {own} to {one}, and {other} to {}",
                    if one == two { "the other" } else { two }
                ),
                Some(Fix::OwnGroup),
            );
            // The instances of one application are meant to share a group.
            let rank = if is_earlier && self.is_in_test(second.joined) { Rank::Possible } else { Rank::Weak };
            Some((rank, Finding { topic: Some(topic.to_string()), ..finding.with_client(two) }))
        };
        let (first, others) = members.split_first()?;
        let pairs =
            others.iter().map(|second| (*first, *second)).chain(others.windows(2).map(|it| (it[0], it[1])));
        pairs.filter_map(diagnose).min_by_key(|(rank, _)| *rank)
    }
}
