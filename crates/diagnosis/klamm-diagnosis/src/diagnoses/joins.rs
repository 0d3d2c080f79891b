//! Diagnoses about membership: why a consumer did not get a partition, or lost it.

use std::time::Duration;

use klamm_common::TopicPartition;
use klamm_common::trace::phrases::{List, seconds};
use klamm_sorted::SortedSet;
use klamm_wire::StrBytes;

use super::{Case, Diagnosis, Rank, Reader, between, note};
use crate::consumers::Read;
use crate::finding::{Finding, FindingKind};
use crate::fix::Fix;
use crate::logs::LogId;
use crate::text::count;
use klamm_history::Member;

/// The time within which a running consumer fetches its new partitions, or closes its connections.
const REACTION_TIME: Duration = Duration::from_secs(1);

/// The reason that a member never fetched a partition.
struct Reason {
    kind: FindingKind,
    /// The end of the message, after the records.
    clause: String,
    cause: String,
    fix: Option<Fix>,
}

fn topics_of(member: &Member) -> String {
    List(&Vec::from_iter(&member.topics)).to_string()
}

impl Case<'_> {
    pub(super) fn join_diagnoses(&self, findings: &[Finding]) -> Vec<Diagnosis> {
        let evictions = findings.iter().filter(|finding| finding.kind == FindingKind::MemberEvicted);
        let evicting_groups = SortedSet::from_iter(evictions.filter_map(|finding| finding.group.as_deref()));
        let mut diagnoses = Vec::new();
        for (group, _) in self.model.history.groups() {
            let current = Vec::from_iter(
                self.members_of(group).filter(|member| self.is_in_test(member.end(&self.model.history))),
            );
            let is_evicted = evicting_groups.contains(&group.as_str());
            let found = [
                current.iter().rev().find_map(|member| self.without_records(group, member)),
                current.iter().filter(|_| !is_evicted).find_map(|member| self.poll_timeout(group, member)),
            ];
            diagnoses
                .extend(found.into_iter().flatten().map(|(rank, it)| (rank, it.with_group(Some(group)))));
        }
        diagnoses
    }

    /// Explains why a member never fetched a partition whose records its group has not received.
    fn without_records(&self, group: &StrBytes, member: &Member) -> Option<Diagnosis> {
        let (model, client, end) = (self.model, member.client(), member.end(&self.model.history));
        let missed = self.clients.by_id.get(client).into_iter().flat_map(|it| &it.missed);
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
        let Reason { kind, clause, cause, fix } = reason;
        let message =
            format!("{client} never fetched {} of {partition}, {clause}", count(records.len(), "record"));
        let finding =
            note(kind, member.joined, &message, &cause, fix).with_client(client).with_partition(partition);
        Some((Rank::Likely, finding.with_records(&records, &model.schemas)))
    }

    /// Explains why a member got its assignment too late to use it, or never.
    fn unfinished_join(&self, group: &StrBytes, member: &Member) -> Option<Reason> {
        let (model, end) = (self.model, member.end(&self.model.history));
        let assigned = member.assignments.first().map(|(at, _)| *at);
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
            return Some(Reason {
                kind: FindingKind::MemberNotClosed,
                clause: format!("because group {group} was waiting for {other}"),
                cause: format!(
                    "{other} disconnected without leaving the group, and stays a member until its session expires"
                ),
                fix: (!model.has_faults()).then_some(Fix::CloseConsumer),
            });
        }
        let has_received =
            |read: &Read<'_>| read.group == Some(group) && read.last_delivery > Some(member.joined);
        if assigned.is_some_and(|at| between(at, end) >= REACTION_TIME || self.reads.iter().any(has_received))
        {
            return None;
        }
        let wait = between(member.joined, assigned.unwrap_or(end).min(end));
        let (delay, waited) = (model.initial_rebalance_delay, seconds(wait));
        let (cause, fix) = if others.is_empty() && !delay.is_zero() && !model.has_faults() {
            let cause = format!(
                "it had waited {waited}, and a group's first rebalance waits for group.initial.rebalance.delay.ms, which is {}",
                seconds(delay)
            );
            (cause, Some(Fix::InitialRebalanceDelay))
        } else if let Some(other) = others.first().filter(|_| !model.has_faults()) {
            (
                format!(
                    "it had waited {waited}, and a rebalance waits for {} to poll and rejoin",
                    other.client()
                ),
                None,
            )
        } else {
            (format!("it had waited {waited} for its assignment"), None)
        };
        let state =
            if assigned.is_some_and(|at| at < end) { "had only just joined" } else { "was still joining" };
        Some(Reason {
            kind: FindingKind::JoinPending,
            clause: format!("because it {state} group {group}"),
            cause,
            fix,
        })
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
            return Some(Reason {
                kind: FindingKind::TopicCreatedLate,
                clause: format!("which did not exist when it joined group {group}"),
                cause: "the group assigns a new partition only after its consumers refresh their metadata"
                    .to_owned(),
                fix: Some(Fix::CreateBeforeConsumer),
            });
        }
        if !member.topics.contains(&partition.topic) {
            return None;
        }
        let clause = format!("because group {group} assigned it to no member");
        let Some(other) = current.iter().find(|other| !other.topics.contains(&partition.topic)) else {
            let cause = "possibly the group's leader did not know the partition, or its assignor omitted it";
            return Some(Reason {
                kind: FindingKind::NoAssignment,
                clause,
                cause: cause.to_owned(),
                fix: None,
            });
        };
        let cause = format!(
            "the members subscribe to different topics, {} and {}, and some clients assign only their own",
            topics_of(member),
            topics_of(other)
        );
        Some(Reason {
            kind: FindingKind::SubscriptionsDiffer,
            clause,
            cause,
            fix: Some(Fix::GroupPerSubscription),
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
}
