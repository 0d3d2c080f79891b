//! Diagnoses: possible causes of a failed test.
//!
//! Healthy runs have much of the same evidence, so a diagnosis is only a note, and is shown only
//! with a failure. The broker cannot know what a test expected, and therefore ranks them.

mod attempts;
mod clients;
mod commits;
mod facts;
mod joins;
mod leftovers;
mod obstacles;
mod partitions;
mod reads;
mod rejections;
mod shares;
mod static_members;
mod stops;
mod topics;

use std::time::Duration;

use klamm_common::{TraceEvent, TraceKind};
use klamm_sorted::DynSort as _;
use klamm_wire::{Response, StrBytes};
use klamm_world::World;

use self::attempts::Attempts;
use self::clients::Clients;
use self::partitions::MissingPartitions;
use self::reads::Fetches;
use self::rejections::Rejections;
use self::shares::Shares;
use self::static_members::StaticMembers;
use self::stops::Senders;
use crate::consumers::{Consumers, Read};
use crate::finding::{Finding, FindingKind, Severity};
use crate::fix::Fix;
use crate::logs::{Entry, LogId};
use crate::observer::Model;
use crate::producers::Producers;
use klamm_history::Moment;
use klamm_history::{Member, Sent};

/// How well something explains a failure, from the best.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Rank {
    /// A delivery guarantee is broken.
    Broken,
    /// Another error or warning.
    Finding,
    /// A client could not connect, or was rejected.
    Rejected,
    /// A consumer did not get records that were there, for a known reason.
    Likely,
    /// Tests often fail like this, but also pass. From here on, the facts are printed first.
    Possible,
    /// Most runs with this evidence are healthy, so its message must be a plain fact.
    Weak,
    /// Like `Weak`, and omitted if there is a better candidate than that.
    LastResort,
    Configuration,
}

impl Rank {
    fn of(finding: &Finding) -> Self {
        match finding.kind {
            _ if finding.breaks.is_some() => Self::Broken,
            _ if finding.severity > Severity::Note => Self::Finding,
            FindingKind::ConsumerStuck | FindingKind::PartitionNotFetched => Self::Likely,
            FindingKind::RecordNotRetried | FindingKind::ProducerFenced => Self::Possible,
            kind if kind.is_configuration() => Self::Configuration,
            _ => Self::Weak,
        }
    }
}

type Diagnosis = (Rank, Finding);

fn note(kind: FindingKind, at: Moment, message: &str, cause: &str, fix: Option<Fix>) -> Finding {
    Finding::new(kind, Severity::Note, at, message, fix).with_evidence(cause, None)
}

/// Returns `true` if `effect` is a consequence of `cause`.
fn leads_to(cause: &Finding, effect: &Finding) -> bool {
    use FindingKind as Kind;
    let is_same_group = cause.group == effect.group;
    let is_same_partition = cause.topic == effect.topic && cause.partition == effect.partition;
    match (cause.kind, effect.kind) {
        (Kind::CommittedBeforeAck, Kind::RecordNotRetried) => cause.client == effect.client,
        (Kind::RequestRejected, Kind::RecordNotRetried) => cause.client == effect.client && is_same_partition,
        (Kind::RecordsExpired, Kind::RecordsSkipped) => is_same_partition,
        (Kind::CommitTooLow, Kind::RecordsRedelivered | Kind::LagLeft) => {
            is_same_group && is_same_partition && !cause.fix.is_empty()
        }
        (Kind::ProducerStopped, Kind::TransactionLeftOpen) => cause.client == effect.client,
        // The fault is the cause of an injected eviction, and the reaction to it matters.
        (
            Kind::PollIntervalExceeded | Kind::MemberEvicted,
            Kind::CommitRejected | Kind::LagLeft | Kind::RecordsRedelivered | Kind::ConsumerStuck,
        ) => {
            is_same_group
                && cause.fault.is_none()
                && (cause.severity > Severity::Note || cause.kind != Kind::MemberEvicted)
        }
        _ => false,
    }
}

/// Sorts diagnoses by their rank. A cause takes the place in front of its best consequence.
fn sort(ranked: &mut Vec<Diagnosis>) {
    ranked.dyn_sort_by_key(|(rank, _)| *rank);
    for index in 1..ranked.len() {
        let is_consequence = |(_, earlier): &Diagnosis| leads_to(&ranked[index].1, earlier);
        if let Some(position) = ranked[..index].iter().position(is_consequence) {
            let (_, cause) = ranked.remove(index);
            ranked.insert(position, (ranked[position].0, cause));
        }
    }
}

fn between(from: Moment, to: Moment) -> Duration {
    to.time.since(from.time)
}

/// What only the diagnoses need to know about a run.
#[derive(Debug, Default)]
pub(crate) struct Evidence {
    attempts: Attempts,
    clients: Clients,
    rejections: Rejections,
    fetches: Fetches,
    missing_partitions: MissingPartitions,
    senders: Senders,
    shares: Shares,
    static_members: StaticMembers,
}

impl Evidence {
    pub(crate) fn on_instant(&mut self, model: &Model, world: &World) {
        self.clients.on_instant(model, world);
    }

    pub(crate) const fn on_simulated_client(&mut self) {
        self.clients.has_simulated = true;
    }

    pub(crate) fn on_request(&mut self, model: &Model, world: &World, sent: &Sent) {
        self.attempts.on_request(model, world, sent);
        self.clients.on_request(model, sent);
        self.static_members.on_request(sent);
        self.fetches.on_request(sent);
        self.missing_partitions.on_request(model, world, sent);
        self.senders.observe(sent, model.now());
    }

    /// Observes the end of a request, with the response that the client received, if any.
    pub(crate) fn on_outcome(
        &mut self,
        model: &Model,
        world: &World,
        sent: &Sent,
        response: Option<&Response>,
    ) {
        self.senders.observe(sent, model.now());
        self.attempts.on_outcome(model, world, sent, response);
        self.static_members.on_outcome(model, sent, response);
        let Some(response) = response else { return };
        self.clients.on_response(sent, response);
        self.rejections.on_response(model, world, sent, response);
        self.fetches.on_response(model, world, sent, response);
    }

    pub(crate) fn on_event(&mut self, model: &Model, event: &TraceEvent) {
        match &event.kind {
            TraceKind::Group(event) => self.static_members.on_event(model, event),
            TraceKind::Share(event) => self.shares.on_event(model, event),
            kind => {
                self.clients.on_event(model, kind);
                self.rejections.on_event(kind);
            }
        }
    }

    /// Combines the evidence with the consumers' progress, for the test that is running.
    pub(crate) fn examine<'a>(
        &'a self,
        model: &'a Model,
        producers: &'a Producers,
        consumers: &'a Consumers,
    ) -> Case<'a> {
        Case { model, evidence: self, producers, consumers, reads: consumers.reads(model) }
    }
}

/// Everything that is known about a test.
pub(crate) struct Case<'a> {
    model: &'a Model,
    evidence: &'a Evidence,
    producers: &'a Producers,
    consumers: &'a Consumers,
    reads: Vec<Read<'a>>,
}

impl<'a> Case<'a> {
    /// Returns `findings` and the diagnoses in the order of their rank, and facts about the run if
    /// none of them is a good explanation.
    pub(crate) fn explain(&self, findings: &[Finding]) -> (Vec<Finding>, Vec<String>) {
        let mut ranked = self.connection_diagnoses();
        ranked.extend(self.rejection_diagnoses());
        ranked.extend(self.static_member_diagnoses());
        let premature = self.producers.premature_commits(self.model, &self.reads);
        ranked.extend(premature.into_iter().map(|finding| (Rank::Likely, finding)));
        ranked.extend(self.read_diagnoses());
        ranked.extend(self.stopped_producers());
        ranked.extend(self.share_diagnoses());
        ranked.extend(self.join_diagnoses(findings));
        ranked.extend(self.topic_diagnoses());
        ranked.extend(self.partition_diagnoses());
        ranked.extend(self.waste_diagnoses());
        let is_repeated = |finding: &Finding| {
            ranked.iter().any(|(_, diagnosis)| {
                let is_same_kind = finding.kind == diagnosis.kind
                    || (finding.kind, diagnosis.kind)
                        == (FindingKind::PartitionNotFetched, FindingKind::ConsumerStopped);
                let is_same_place =
                    finding.topic == diagnosis.topic && finding.partition == diagnosis.partition;
                finding.severity == Severity::Note && is_same_kind && is_same_place
            })
        };
        let others = Vec::from_iter(findings.iter().filter(|finding| !is_repeated(finding)).cloned());
        ranked.extend(others.into_iter().map(|finding| (Rank::of(&finding), finding)));
        sort(&mut ranked);
        let best = ranked.first().map_or(Rank::Configuration, |(rank, _)| *rank);
        ranked.retain(|(rank, _)| *rank != Rank::LastResort || best >= Rank::Weak);
        let facts = if best >= Rank::Possible { self.facts() } else { Vec::new() };
        let diagnoses =
            ranked.into_iter().map(|(rank, finding)| Finding { is_weak: rank >= Rank::Weak, ..finding });
        (diagnoses.collect(), facts)
    }

    pub(crate) fn reads(&self) -> &[Read<'a>] {
        &self.reads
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

    /// Returns the consumer of a group that has last joined with a `client.id`.
    fn latest_member(&self, group: &StrBytes, client: &StrBytes) -> Option<&'a Member> {
        self.members_of(group).rfind(|member| member.client() == client)
    }

    /// Returns `true` if any consumer has received a record in this test.
    fn has_deliveries(&self) -> bool {
        self.reads.iter().any(|read| read.last_delivery.is_some_and(|at| self.is_in_test(at)))
            || self.evidence.shares.has_delivered_since(self.model.test_start)
    }

    fn topic_of(&self, log: LogId) -> &'a StrBytes {
        &self.model.logs[log].partition.topic
    }

    fn is_in_test(&self, at: Moment) -> bool {
        at >= self.model.test_start
    }

    /// Iterates over the reads of a partition by a group, or by a client without one.
    fn reads_of(&self, reader: Reader<'_>, log: LogId) -> impl Iterator<Item = &Read<'a>> {
        self.reads.iter().filter(move |read| read.log == log && Reader::of(read) == reader)
    }

    /// Returns the records that were readable before `until`, and that a reader has neither
    /// received nor moved past.
    fn unreceived(&self, reader: Reader<'_>, log: LogId, until: Moment) -> Vec<&'a Entry> {
        let positions = self.reads_of(reader, log).flat_map(|read| [read.position, read.committed_offset()]);
        let logs = &self.model.logs;
        let records = logs.surviving(log, positions.max().unwrap_or(0).max(logs[log].start)..i64::MAX);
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
