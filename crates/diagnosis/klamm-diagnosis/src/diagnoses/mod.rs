//! Diagnoses: what a failed test needs in addition to its findings.
//!
//! `rejections.rs`, `facts.rs` and `stalls.rs` state what was observed. The other modules guess.
//! Healthy runs have much of the same evidence, and the broker cannot know what a test expected, so
//! the guesses are ranked and a failure shows only the best.

mod clients;
mod commits;
mod facts;
mod joins;
mod leftovers;
mod partitions;
mod read_index;
mod reads;
mod rejections;
mod shares;
mod stalls;
mod stops;
mod topics;

use std::time::Duration;

use klamm_history::{Member, Moment};
use klamm_sorted::{DynSort as _, SortedSet};
use klamm_wire::StrBytes;
use klamm_world::World;

pub(crate) use self::clients::Clients;
pub(crate) use self::read_index::ReadIndex;
pub(crate) use self::rejections::Rejections;
pub(crate) use self::shares::Shares;
use crate::consumers::{Consumers, Read};
use crate::finding::{Finding, FindingKind, Severity};
use crate::fix::Fix;
use crate::logs::{Entry, LogId};
use crate::observer::Model;
use crate::producers::Producers;

/// How well something explains a failure, from the best.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Rank {
    /// A delivery guarantee is broken.
    Broken,
    /// Another error or warning.
    Finding,
    /// A client could not connect, or was rejected.
    Rejected,
    /// A consumer did not get records that were there, for a known reason.
    Likely,
    /// Tests often fail like this, but also pass.
    Possible,
    /// Most runs with this note are healthy.
    #[default]
    Weak,
    Configuration,
}

impl Rank {
    fn of(finding: &Finding) -> Self {
        match finding.kind {
            _ if finding.breaks.is_some() => Self::Broken,
            _ if finding.severity > Severity::Note => Self::Finding,
            FindingKind::ConsumerStuck | FindingKind::PartitionNotFetched | FindingKind::ProducerFenced => {
                Self::Likely
            }
            FindingKind::RecordNotRetried => Self::Possible,
            kind if kind.is_configuration() => Self::Configuration,
            _ => Self::Weak,
        }
    }
}

type Diagnosis = (Rank, Finding);

fn note(kind: FindingKind, at: Moment, message: &str, cause: &str, fix: Option<Fix>) -> Finding {
    Finding::new(kind, Severity::Note, at, message, fix).with_evidence(cause, None)
}

/// Returns the kinds of findings to which a finding can lead.
fn consequences(cause: &Finding) -> &'static [FindingKind] {
    use FindingKind as Kind;
    match cause.kind {
        Kind::CommittedBeforeAck | Kind::RequestRejected => &[Kind::RecordNotRetried],
        Kind::ProducerStopped => &[Kind::TransactionLeftOpen],
        Kind::RecordsExpired => &[Kind::RecordsSkipped],
        Kind::CommitTooLow => &[Kind::RecordsRedelivered, Kind::LagLeft],
        // The fault is the cause of an injected eviction, and the reaction to it matters.
        _ if cause.fault.is_some() => &[],
        Kind::MemberEvicted if cause.severity == Severity::Note => &[],
        Kind::PollIntervalExceeded | Kind::MemberEvicted => {
            &[Kind::CommitRejected, Kind::LagLeft, Kind::RecordsRedelivered, Kind::ConsumerStuck]
        }
        _ => &[],
    }
}

/// Returns `true` if a finding is about the client, the group or the partition of a cause.
fn is_affected_by(cause: &Finding, effect: &Finding) -> bool {
    let is_same_group = cause.group == effect.group;
    let is_same_partition = cause.topic == effect.topic && cause.partition == effect.partition;
    match cause.kind {
        FindingKind::RecordsExpired => is_same_partition,
        FindingKind::CommitTooLow => is_same_group && is_same_partition,
        FindingKind::PollIntervalExceeded | FindingKind::MemberEvicted => is_same_group,
        _ => cause.client == effect.client,
    }
}

/// Sorts diagnoses by their rank. A cause takes the place in front of its best consequence.
fn sort(ranked: &mut Vec<Diagnosis>) {
    ranked.dyn_sort_by_key(|(rank, _)| *rank);
    for index in 1..ranked.len() {
        let (cause, kinds) = (&ranked[index].1, consequences(&ranked[index].1));
        let is_consequence =
            |(_, earlier): &Diagnosis| kinds.contains(&earlier.kind) && is_affected_by(cause, earlier);
        if !kinds.is_empty()
            && let Some(position) = ranked[..index].iter().position(is_consequence)
        {
            let (_, cause) = ranked.remove(index);
            ranked.insert(position, (ranked[position].0, cause));
        }
    }
}

fn between(from: Moment, to: Moment) -> Duration {
    to.time.since(from.time)
}

/// Everything that is known about a test.
pub(crate) struct Case<'a> {
    pub(crate) model: &'a Model,
    pub(crate) producers: &'a Producers,
    pub(crate) consumers: &'a Consumers,
    pub(crate) reads: Vec<Read<'a>>,
    pub(crate) index: ReadIndex<'a>,
    pub(crate) clients: &'a Clients,
    pub(crate) rejections: &'a Rejections,
    pub(crate) shares: &'a Shares,
}

impl<'a> Case<'a> {
    /// Returns `findings` and the diagnoses in the order of their rank, and the facts. Explains the
    /// findings about clients that are stuck in `world`.
    pub(crate) fn explain(&self, world: &World, findings: &mut [Finding]) -> (Vec<Finding>, Vec<String>) {
        let mut ranked = self.rejection_diagnoses(world, findings);
        ranked.extend(self.connection_diagnoses());
        let premature = self.producers.premature_commits(self.model, &self.reads);
        ranked.extend(premature.into_iter().map(|finding| (Rank::Likely, finding)));
        ranked.extend(self.read_diagnoses());
        ranked.extend(self.stopped_producers());
        ranked.extend(self.share_diagnoses());
        ranked.extend(self.join_diagnoses(findings));
        ranked.extend(self.topic_diagnoses());
        ranked.extend(self.partition_diagnoses());
        let diagnoses = ranked.iter_mut().map(|(_, diagnosis)| diagnosis);
        let stalls = self.explain_stalls(world, &mut Vec::from_iter(diagnoses.chain(&mut *findings)));
        let stated =
            SortedSet::from_iter(ranked.iter().map(|(_, it)| (it.kind, it.topic.as_deref(), it.partition)));
        let is_repeated = |finding: &Finding| {
            let is_stated = |kind| stated.contains(&(kind, finding.topic.as_deref(), finding.partition));
            let is_stop =
                finding.kind == FindingKind::PartitionNotFetched && is_stated(FindingKind::ConsumerStopped);
            finding.severity == Severity::Note && (is_stated(finding.kind) || is_stop)
        };
        let others = Vec::from_iter(findings.iter().filter(|finding| !is_repeated(finding)).cloned());
        ranked.extend(others.into_iter().map(|finding| (Rank::of(&finding), finding)));
        sort(&mut ranked);
        let mut facts = self.facts();
        facts.extend(stalls.iter().map(|sentence| format!("why: {sentence}")));
        (ranked.into_iter().map(|(rank, finding)| Finding { rank, ..finding }).collect(), facts)
    }

    /// Iterates over the consumers that a group has had, in the order in which they joined.
    fn members_of(&self, group: &StrBytes) -> impl DoubleEndedIterator<Item = &'a Member> + use<'a> {
        let history = &self.model.history;
        history.group(group).into_iter().flat_map(|group| group.consumers(history))
    }

    /// Iterates over the consumers of all groups.
    fn members(&self) -> impl Iterator<Item = (&'a StrBytes, &'a Member)> + use<'a> {
        let history = &self.model.history;
        history.groups().flat_map(|(id, group)| group.consumers(history).map(move |member| (id, member)))
    }

    /// Returns `true` if any consumer has received a record in this test.
    fn has_deliveries(&self) -> bool {
        self.reads.iter().any(|read| read.last_delivery.is_some_and(|at| self.is_in_test(at)))
            || self.shares.has_delivered_since(self.model.test_start)
    }

    fn topic_of(&self, log: LogId) -> &'a StrBytes {
        &self.model.logs[log].partition.topic
    }

    fn is_in_test(&self, at: Moment) -> bool {
        at >= self.model.test_start
    }

    /// Iterates over the reads of a partition by a group, or by a client without one.
    fn reads_of(&self, reader: Reader<'a>, log: LogId) -> impl Iterator<Item = &Read<'a>> {
        self.index.of(reader, log).reads.iter().map(|index| &self.reads[*index])
    }

    /// Returns the records that were readable before `until`, and that a reader has neither
    /// received nor moved past.
    fn unreceived(&self, reader: Reader<'a>, log: LogId, until: Moment) -> Vec<&'a Entry> {
        let progress = self.index.of(reader, log);
        let logs = &self.model.logs;
        let records =
            logs.surviving(log, progress.position.max(progress.committed).max(logs[log].start)..i64::MAX);
        records.map(|id| &logs[id]).filter(|record| record.readable.is_some_and(|at| at < until)).collect()
    }
}

/// A group, or a client that reads without one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Reader<'a> {
    Group(&'a StrBytes),
    Client(&'a StrBytes),
}

impl<'a> Reader<'a> {
    fn of(read: &Read<'a>) -> Self {
        read.group.map_or(Self::Client(read.client), Self::Group)
    }
}

/// Formats a consumer as `CLIENT` or `CLIENT in group GROUP`.
fn consumer(client: &StrBytes, group: Option<&StrBytes>) -> String {
    group.map_or_else(|| client.to_string(), |group| format!("{client} in group {group}"))
}
