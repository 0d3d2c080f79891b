//! Checks expectations against the cluster.

use std::time::Duration;

use klamm_common::{NodeId, TopicPartition, TraceEvent};
use klamm_metadata::{BrokerRegistration, LeaderRecoveryState};
use klamm_sorted::DynSort as _;

use super::producer::Producer;
use super::quorum::controller_capability;
use super::step_error::StepError;
use super::{Runner, time};
use crate::backend::{Backend, Capability};
use crate::event_pattern::EventPattern;
use crate::expect::{BrokerFact, Expectation, GroupFact, PartitionFact, RecordPattern, ReplicaFact};
use crate::report::{Failure, Record};

/// Maximum number of near-miss trace events to show.
const MAX_NEAR_MISSES: usize = 5;
/// The tolerance for a throttle time when running in real time.
const THROTTLE_TOLERANCE: Duration = Duration::from_millis(500);

impl<T: Backend> Runner<T> {
    /// Returns the failures of the expectations that do not pass now.
    pub(super) fn check(&self, all: &[Expectation]) -> Vec<Failure> {
        all.iter().flat_map(|expectation| self.check_one(expectation)).collect()
    }

    /// Like `check`, but adds details for the report: near misses for an event that never happened,
    /// and an explanation of a partition's state.
    pub(super) fn check_with_details(&self, all: &[Expectation]) -> Vec<Failure> {
        let with_details = |expectation: &Expectation| {
            let mut failures = self.check_and_explain(expectation);
            let missing: Vec<_> = match expectation {
                Expectation::Happened { event, .. } => vec![event],
                Expectation::HappenedBefore { first, second } => vec![first, second],
                _ => Vec::new(),
            };
            if let Some(failure) = failures.first_mut() {
                if matches!(expectation, Expectation::Leads { .. }) {
                    failure.explanation = self.explain_balance();
                }
                let missing = missing.into_iter().filter(|event| self.find(event).next().is_none());
                missing.for_each(|event| failure.actual.push_str(&self.near_misses(event)));
            }
            failures
        };
        all.iter().flat_map(with_details).collect()
    }

    /// Counts the expectations, or properties of them, that the backend cannot observe.
    pub(super) fn count_unobservable(&self, all: &[Expectation]) -> usize {
        let hidden = |capability: Option<Capability>| {
            capability.is_some_and(|capability| !self.backend.can_observe(capability))
        };
        let facts = |expectation: &Expectation| match expectation {
            Expectation::Replica { facts, .. } => {
                facts.iter().filter(|fact| hidden(replica_capability(fact))).count()
            }
            Expectation::Group { facts, .. } if hidden(Some(Capability::Trace)) => {
                facts.iter().filter(|fact| matches!(fact, GroupFact::CaughtUp(_))).count()
            }
            Expectation::Controller { facts, .. } => {
                facts.iter().filter(|fact| hidden(controller_capability(fact))).count()
            }
            _ => 0,
        };
        all.iter().map(|one| if hidden(required_capability(one)) { 1 } else { facts(one) }).sum()
    }

    /// Returns `true` if the backend can observe none of the expectations.
    pub(super) fn is_unobservable(&self, all: &[Expectation]) -> bool {
        all.iter().all(|one| {
            required_capability(one).is_some_and(|capability| !self.backend.can_observe(capability))
        })
    }

    pub(super) fn check_one(&self, expectation: &Expectation) -> Vec<Failure> {
        if required_capability(expectation).is_some_and(|capability| !self.backend.can_observe(capability)) {
            return Vec::new();
        }
        match expectation {
            Expectation::Partition { partition, facts } => self.check_partition(partition, facts),
            Expectation::Replica { partition, broker, facts } => {
                self.check_replica(partition, *broker, facts)
            }
            Expectation::Log { partition, broker, from, records } => {
                self.check_log(partition, *broker, *from, records)
            }
            Expectation::SameLogs { partition, brokers } => self.check_same(partition, brokers),
            Expectation::Result { client, records, error, offset, throttle } => {
                let mut failures = self.check_results(client, records, error.as_deref(), *offset);
                failures.extend(throttle.iter().flat_map(|by| self.check_throttle(client, records, *by)));
                failures
            }
            Expectation::Consumed { client, partition, records, error } => {
                self.check_consumed(client, partition, records, error.as_deref())
            }
            Expectation::Fate { fate, partition, records } => self.check_fate(fate, partition, records),
            Expectation::Acquired { client, partition, records, deliveries } => {
                self.check_acquired(client, partition, records, *deliveries)
            }
            Expectation::Load { client, at_least, failed, lost } => {
                self.check_load(client, *at_least, *failed, *lost)
            }
            Expectation::Broker { broker, facts } => self.check_broker(*broker, facts),
            Expectation::Leads { broker, count } => {
                let leads =
                    self.leader_balance().and_then(|balance| Some(balance.brokers.get(broker)?.leads));
                let mut check = Check::new(format!("broker {broker}"));
                check.number("leads", *count, leads.and_then(|leads| i64::try_from(leads).ok()));
                check.failures
            }
            Expectation::Controller { controller, facts } => self.check_controller(*controller, facts),
            Expectation::Topic { topic, exists, partitions } => {
                let count = self.backend.topics().get(topic.as_bytes()).copied();
                let subject = format!("topic {topic}");
                let mut check = Check::new(subject);
                if let Some(exists) = exists {
                    check.flag("exists", *exists, count.is_some());
                }
                if let Some(partitions) = partitions {
                    check.number("partitions", (*partitions).into(), count.map(i64::from));
                }
                check.failures
            }
            Expectation::Records { topic, at_least } => self.check_records(topic, *at_least),
            Expectation::Group { group, facts } => self.check_group(group, facts),
            Expectation::Committed { group, partition, offset } => {
                self.check_committed(group, partition, *offset)
            }
            Expectation::Position { client, partition, offset } => {
                let positions = self.member_id(client).map(|id| self.backend.client_positions(id));
                let actual = positions.and_then(|positions| positions.get(partition).copied().flatten());
                let mut check = Check::new(format!("{client} on {partition}"));
                check.number("position", *offset, actual);
                check.failures
            }
            Expectation::Member { client, facts } => self.check_member(client, facts),
            Expectation::Disconnected { client, times } => {
                let actual = self.producers.get(client).map_or(0, Producer::disconnects);
                let mut check = Check::new(client.clone());
                check.number("disconnects while awaiting a response", *times, i64::try_from(actual).ok());
                check.failures
            }
            Expectation::Fired { fault, times } => {
                let fired = self.fired(fault);
                let passes = times.map_or(fired > 0, |times| u64::try_from(times) == Ok(fired));
                let expected = times
                    .map_or_else(|| "fired at least once".to_owned(), |times| format!("fired {times} times"));
                Check::new(format!("fault `{fault}`")).require(
                    passes,
                    expected,
                    format!("fired {fired} times"),
                )
            }
            Expectation::Happened { event, times } => {
                let found = self.find(event).count();
                let passes = match times {
                    Some(times) => i64::try_from(found) == Ok(*times),
                    None => found > 0,
                };
                let expected =
                    times.map_or_else(|| "at least once".to_owned(), |times| format!("{times} times"));
                Check::new("the trace").require(
                    passes,
                    format!("{event}: {expected}"),
                    format!("{found} times"),
                )
            }
            Expectation::Never { event } => {
                let found = self.find(event).next().map(|(_, line)| line);
                let actual = found.clone().unwrap_or_default();
                Check::new("the trace").require(found.is_none(), format!("never {event}"), actual)
            }
            Expectation::HappenedBefore { first, second } => {
                let positions = [first, second].map(|event| self.find(event).next().map(|(at, _)| at));
                let (passes, actual) = match positions {
                    [Some(one), Some(other)] => (one < other, "the reverse order".to_owned()),
                    [None, _] => (false, format!("{first}: never happened")),
                    [_, None] => (false, format!("{second}: never happened")),
                };
                Check::new("the trace").require(passes, format!("{first} before {second}"), actual)
            }
        }
    }

    /// Returns the index and text of each matching trace event since the first step.
    fn find(&self, event: &EventPattern) -> std::vec::IntoIter<(usize, String)> {
        self.events(|found| event.matches(found), ToString::to_string).into_iter()
    }

    /// Returns the trace events since the first step that satisfy the predicate, each with its
    /// index and formatted by `show`.
    fn events(
        &self,
        passes: impl Fn(&TraceEvent) -> bool,
        show: impl Fn(&TraceEvent) -> String,
    ) -> Vec<(usize, String)> {
        let found = self.backend.with_world(|world| {
            let trace = world.trace();
            let skip = self.trace_before.saturating_sub(trace.recorded() - trace.events().len() as u64);
            let events = trace.events().skip(usize::try_from(skip).unwrap_or(usize::MAX)).enumerate();
            events.filter(|(_, found)| passes(found)).map(|(at, found)| (at, show(found))).collect()
        });
        found.unwrap_or_default()
    }

    /// Formats the events that differ from the pattern in only one respect, as lines to append to
    /// the actual value.
    fn near_misses(&self, event: &EventPattern) -> String {
        let show = |found: &TraceEvent| {
            let node = found.node.map_or_else(|| "-".to_owned(), |node| node.to_string());
            format!(
                "+{} [{node}] {}: {}",
                time(found.at.since(self.started_at)),
                found.kind.name(),
                found.kind
            )
        };
        let near_misses = self.events(|found| event.nearly_matches(found), show);
        if near_misses.is_empty() {
            return String::new();
        }
        let more = near_misses.len().saturating_sub(MAX_NEAR_MISSES);
        let shown: Vec<_> =
            near_misses.into_iter().take(MAX_NEAR_MISSES).map(|(_, line)| format!("\n{line}")).collect();
        let more = if more > 0 { format!("\nand {more} more") } else { String::new() };
        format!("; similar events:{}{more}", shown.concat())
    }

    fn check_partition(&self, partition: &TopicPartition, facts: &[PartitionFact]) -> Vec<Failure> {
        let mut check = Check::new(partition.to_string());
        let Some(status) = self.backend.partition(&partition.topic, partition.partition) else {
            return check.require(
                false,
                "the partition exists".to_owned(),
                "the partition does not exist, or no controller is running".to_owned(),
            );
        };
        for fact in facts {
            match fact {
                PartitionFact::Leader(leader) => check.text("leader", &node(*leader), &node(status.leader)),
                PartitionFact::LeaderEpoch(epoch) => {
                    check.number("leader epoch", *epoch, Some(status.leader_epoch.into()))
                }
                PartitionFact::PartitionEpoch(epoch) => {
                    check.number("partition epoch", *epoch, Some(status.partition_epoch.into()));
                }
                PartitionFact::Isr(isr) => check.set("ISR", isr, &status.isr),
                PartitionFact::Elr(elr) => check.set("ELR", elr, &status.elr),
                PartitionFact::LastKnownLeader(leader) => {
                    check.text(
                        "last known leader",
                        &node(*leader),
                        &node(status.last_known_elr.first().copied()),
                    );
                }
                PartitionFact::Replicas(replicas) => {
                    check.text("replicas", &nodes(replicas), &nodes(&status.replicas))
                }
                PartitionFact::Adding(adding) => check.set("adding", adding, &status.adding_replicas),
                PartitionFact::Removing(removing) => {
                    check.set("removing", removing, &status.removing_replicas)
                }
                PartitionFact::Recovering(recovering) => check.flag(
                    "recovering",
                    *recovering,
                    status.leader_recovery_state == LeaderRecoveryState::Recovering,
                ),
                PartitionFact::LogEnd(end) => check.number("log end", *end, status.log_end()),
                PartitionFact::HighWatermark(mark) => {
                    check.number("high watermark", *mark, status.high_watermark())
                }
                PartitionFact::LastStableOffset(offset) => {
                    let leader = status.leader.and_then(|leader| status.logs.get(&leader));
                    let actual = leader.map(|log| log.last_stable_offset);
                    check.number("last stable offset", *offset, actual);
                }
            }
        }
        check.failures
    }

    fn check_replica(&self, at: &TopicPartition, broker: NodeId, facts: &[ReplicaFact]) -> Vec<Failure> {
        let mut check = Check::new(format!("replica of {at} on broker {broker}"));
        let status = self.backend.partition(&at.topic, at.partition);
        let log = status.and_then(|status| status.logs.get(&broker).copied());
        let is_observable = |fact: &&ReplicaFact| {
            replica_capability(fact).is_none_or(|capability| self.backend.can_observe(capability))
        };
        for fact in facts.iter().filter(is_observable) {
            match fact {
                ReplicaFact::Hosted(hosted) => check.flag("hosted", *hosted, log.is_some()),
                ReplicaFact::LogStart(start) => {
                    check.number("log start", *start, log.map(|log| log.log_start))
                }
                ReplicaFact::LogEnd(end) => check.number("log end", *end, log.map(|log| log.log_end)),
                ReplicaFact::HighWatermark(mark) => {
                    check.number("high watermark", *mark, log.map(|log| log.high_watermark));
                }
                ReplicaFact::LastStableOffset(offset) => {
                    check.number("last stable offset", *offset, log.map(|log| log.last_stable_offset));
                }
                ReplicaFact::LeaderEpoch(epoch) => {
                    check.number("leader epoch", *epoch, log.map(|log| log.leader_epoch.into()));
                }
                ReplicaFact::Epochs(expected) => {
                    let stored = self.backend.stored_log(broker, &at.topic, at.partition);
                    let actual: Vec<_> = stored
                        .iter()
                        .flat_map(|stored| &stored.epochs)
                        .map(|entry| (entry.epoch, entry.start_offset))
                        .collect();
                    check.text("epochs", &epochs(expected), &epochs(&actual));
                }
            }
        }
        check.failures
    }

    fn check_log(
        &self,
        at: &TopicPartition,
        broker: NodeId,
        from: Option<i64>,
        expected: &[RecordPattern],
    ) -> Vec<Failure> {
        let mut actual = self.records(broker, at);
        actual.retain(|record| from.is_none_or(|from| record.offset >= from));
        let passes = actual.len() == expected.len()
            && actual.iter().zip(expected).all(|(record, pattern)| {
                (pattern.value == *record.value || pattern.value == record.label())
                    && pattern.epoch.is_none_or(|expected| expected == record.epoch)
            });
        if passes {
            return Vec::new();
        }
        let subject = format!("log of {at} on broker {broker}");
        vec![Failure::new(subject, describe_patterns(expected), describe_records(&actual))]
    }

    fn check_same(&self, at: &TopicPartition, brokers: &[NodeId]) -> Vec<Failure> {
        let logs: Vec<_> = brokers.iter().map(|broker| (broker, self.records(*broker, at))).collect();
        let Some(((first, expected), others)) = logs.split_first() else { return Vec::new() };
        let other = others.iter().find(|(_, records)| records != expected);
        let Some((other, actual)) = other else { return Vec::new() };
        let show = |broker, records| format!("on broker {broker}: {}", describe_records(records));
        Check::new(format!("logs of {at}")).require(false, show(first, expected), show(other, actual))
    }

    pub(super) fn check_results(
        &self,
        client: &str,
        records: &[String],
        error: Option<&str>,
        offset: Option<i64>,
    ) -> Vec<Failure> {
        let Some(producer) = self.producers.get(client) else { return Vec::new() };
        let mut failures = Vec::new();
        for (index, record) in (0..).zip(records) {
            let mut check = Check::new(format!("result of {client} {record}"));
            let outcome = producer.outcome(record);
            if let Some(error) = error {
                check.result(error, outcome.map_or(&StepError::Pending, |(outcome, _)| &outcome.error));
            }
            if let Some(first) = offset {
                // A result without an offset reports -1 for each of its records.
                let expected = if first < 0 { first } else { first + index };
                let actual = outcome.map(|(outcome, at)| match outcome.offset {
                    base if base < 0 => base,
                    base => base + i64::try_from(at).unwrap_or(i64::MAX),
                });
                check.number("offset", expected, actual);
            }
            failures.extend(check.failures);
        }
        failures
    }

    /// Checks the throttle time in the responses to these records. In real time, it varies with the
    /// time elapsed in the quota window.
    fn check_throttle(&self, client: &str, records: &[String], by: Duration) -> Vec<Failure> {
        let Some(producer) = self.producers.get(client) else { return Vec::new() };
        let millis = |time: Duration| i64::try_from(time.as_millis()).unwrap_or(i64::MAX);
        let tolerance = millis(self.backend.tolerance().min(THROTTLE_TOLERANCE));
        let failures = records.iter().flat_map(|record| {
            let mut check = Check::new(format!("result of {client} {record}"));
            let actual = producer.outcome(record).map(|(outcome, _)| i64::from(outcome.throttle_ms));
            if actual.is_none_or(|actual| (actual - millis(by)).abs() > tolerance) {
                check.number("throttle in ms", millis(by), actual);
            }
            check.failures
        });
        failures.collect()
    }

    fn check_consumed(
        &self,
        client: &str,
        partition: &TopicPartition,
        records: &[String],
        error: Option<&str>,
    ) -> Vec<Failure> {
        let position = self.consumers.get(client).and_then(|consumer| consumer.position(partition));
        let mut check = Check::new(format!("{client} on {partition}"));
        let read: Vec<_> =
            position.iter().flat_map(|position| &position.records).map(|(_, value)| value.as_str()).collect();
        let polled = self.member_records(client, partition);
        let read: Vec<_> = read.into_iter().chain(polled.iter().map(String::as_str)).collect();
        check.text("consumed", &or_empty(records.join(" ")), &or_empty(read.join(" ")));
        if let Some(error) = error {
            let actual = position.and_then(|position| position.error.as_ref());
            check.result(error, actual.unwrap_or(&StepError::Pending));
        }
        check.failures
    }

    fn check_acquired(
        &self,
        client: &str,
        partition: &TopicPartition,
        records: &[String],
        deliveries: Option<i16>,
    ) -> Vec<Failure> {
        let mut check = Check::new(format!("{client} on {partition}"));
        let acquired = self.share_acquired(client, partition);
        let values: Vec<_> = acquired.iter().map(|(value, _)| value.as_str()).collect();
        check.text("acquired", &or_empty(records.join(" ")), &or_empty(values.join(" ")));
        if let Some(expected) = deliveries {
            for (value, actual) in &acquired {
                check.number(&format!("delivery count of {value}"), expected.into(), Some((*actual).into()));
            }
        }
        check.failures
    }

    fn check_broker(&self, broker: NodeId, facts: &[BrokerFact]) -> Vec<Failure> {
        let known = self.backend.metadata(|image| image.cluster.broker(broker).cloned());
        let mut check = Check::new(format!("broker {broker}"));
        for fact in facts {
            let (name, expected, actual) = match fact {
                BrokerFact::Up(up) => ("up", up, Some(self.backend.is_up(broker))),
                BrokerFact::Registered(is) => ("registered", is, known.as_ref().map(Option::is_some)),
                BrokerFact::Fenced(is) => {
                    let fenced = known.as_ref().map(|known| known.as_ref().is_none_or(|known| known.fenced));
                    ("fenced", is, fenced)
                }
                BrokerFact::ShuttingDown(is) => {
                    let is_shutting_down = |known: &BrokerRegistration| known.in_controlled_shutdown;
                    (
                        "shutting down",
                        is,
                        known.as_ref().map(|known| known.as_deref().is_some_and(is_shutting_down)),
                    )
                }
            };
            match actual {
                Some(actual) => check.flag(name, *expected, actual),
                None => check.text(name, &format!("#{expected}"), "unknown (no controller is running)"),
            }
        }
        check.failures
    }
}

/// Returns the capability that the backend needs to check an expectation.
const fn required_capability(expectation: &Expectation) -> Option<Capability> {
    match expectation {
        Expectation::Happened { .. } | Expectation::Never { .. } | Expectation::HappenedBefore { .. } => {
            Some(Capability::Trace)
        }
        // Only a backend with a world has a trace.
        Expectation::Fate { .. } | Expectation::Records { .. } => Some(Capability::Trace),
        Expectation::Controller { .. } => Some(Capability::Quorum),
        Expectation::Group { .. } | Expectation::Committed { .. } => Some(Capability::Groups),
        _ => None,
    }
}

/// Returns the capability that the backend needs to check a replica property.
const fn replica_capability(fact: &ReplicaFact) -> Option<Capability> {
    match fact {
        ReplicaFact::LeaderEpoch(_) => Some(Capability::ReplicaLeaderEpoch),
        _ => None,
    }
}

/// Collects the failed comparisons for one subject.
pub(super) struct Check {
    subject: String,
    pub(super) failures: Vec<Failure>,
}

impl Check {
    pub(super) fn new(subject: impl Into<String>) -> Self {
        Self { subject: subject.into(), failures: Vec::new() }
    }

    pub(super) fn require(mut self, passes: bool, expected: String, actual: String) -> Vec<Failure> {
        if !passes {
            self.failures.push(Failure::new(self.subject.clone(), expected, actual));
        }
        self.failures
    }

    pub(super) fn text(&mut self, name: &str, expected: &str, actual: &str) {
        if expected != actual {
            let (expected, actual) = (format!("{name} {expected}"), format!("{name} {actual}"));
            self.failures.push(Failure::new(self.subject.clone(), expected, actual));
        }
    }

    /// Compares the results of a request, which are error names.
    fn result(&mut self, expected: &str, actual: &StepError) {
        if !actual.is_named(expected) {
            self.failures.push(Failure::of_result(self.subject.clone(), expected, actual));
        }
    }

    pub(super) fn number(&mut self, name: &str, expected: i64, actual: Option<i64>) {
        let actual = actual.map_or_else(
            || "unknown (not available from any running node)".to_owned(),
            |actual| actual.to_string(),
        );
        self.text(name, &expected.to_string(), &actual);
    }

    pub(super) fn flag(&mut self, name: &str, expected: bool, actual: bool) {
        self.text(name, &format!("#{expected}"), &format!("#{actual}"));
    }

    /// Compares node ids, ignoring order.
    fn set(&mut self, name: &str, expected: &[NodeId], actual: &[NodeId]) {
        let sorted = |ids: &[NodeId]| {
            let mut ids = ids.to_vec();
            ids.dyn_sort();
            ids
        };
        self.text(name, &nodes(&sorted(expected)), &nodes(&sorted(actual)));
    }
}

pub(super) fn node(id: Option<NodeId>) -> String {
    id.map_or_else(|| "none".to_owned(), |id| id.to_string())
}

fn nodes(ids: &[NodeId]) -> String {
    if ids.is_empty() {
        return "none".to_owned();
    }
    ids.iter().map(ToString::to_string).collect::<Vec<_>>().join(",")
}

fn epochs(entries: &[(i32, i64)]) -> String {
    let entries = entries.iter().map(|(epoch, offset)| format!("{epoch} from offset {offset}"));
    or_empty(entries.collect::<Vec<_>>().join(", "))
}

/// Describes the expected records of a log: `a b (epoch 0), c`.
fn describe_patterns(patterns: &[RecordPattern]) -> String {
    let groups = patterns.chunk_by(|a, b| a.epoch == b.epoch).map(|group| {
        let values: Vec<_> = group.iter().map(|pattern| pattern.value.as_str()).collect();
        let epoch = group[0].epoch.map(|epoch| format!(" (epoch {epoch})")).unwrap_or_default();
        values.join(" ") + &epoch
    });
    or_empty(groups.collect::<Vec<_>>().join(", "))
}

/// Describes the records of a log: `a b (epoch 0, offsets 0 to 1), c (epoch 1, offset 2)`.
fn describe_records(records: &[Record]) -> String {
    let follows =
        |record: &Record, next: &Record| (record.offset + 1, record.epoch) == (next.offset, next.epoch);
    let groups = records.chunk_by(follows).map(|group| {
        let values: Vec<_> = group.iter().map(Record::label).collect();
        let Record { offset: first, epoch, .. } = &group[0];
        let offsets = match group {
            [_, .., Record { offset: last, .. }] => format!("offsets {first} to {last}"),
            _ => format!("offset {first}"),
        };
        format!("{} (epoch {epoch}, {offsets})", values.join(" "))
    });
    or_empty(groups.collect::<Vec<_>>().join(", "))
}

pub(super) fn or_empty(text: String) -> String {
    if text.is_empty() { "nothing".to_owned() } else { text }
}
