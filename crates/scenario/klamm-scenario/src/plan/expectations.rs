//! Plans expectations.

use klamm_common::state::GroupState;
use klamm_common::{NodeId, TopicPartition};

use super::Planner;
use super::values::LineValues;
use crate::error::ScenarioError;
use crate::expect::{
    BrokerFact, Expectation, Fate, GroupFact, MemberFact, PartitionFact, RecordPattern, ReplicaFact,
};
use crate::line::{Line, Value};

impl Planner<'_> {
    pub(super) fn expectations(&mut self, line: &Line) -> Vec<Expectation> {
        if line.block.is_empty() {
            self.report_error("this block has no expectations", line.span, "empty block");
        }
        line.block.iter().flat_map(|child| self.expectation(child)).collect()
    }

    /// Lets a block wait for a group that a client of a running cluster has yet to create. Only the
    /// expectations that fail without the group count, so that a misspelled name cannot pass.
    pub(super) fn declare_awaited_groups(&mut self, line: &Line) {
        for child in line.block.iter().filter(|_| self.names.allows_name_reuse) {
            let expects_offset = child.keyword == "committed" && child.args.len() == 3;
            if expects_offset || child.keyword == "group" {
                self.names.groups.insert(child.text(0));
            }
        }
    }

    fn expectation(&mut self, line: &Line) -> Vec<Expectation> {
        self.try_expectation(line).unwrap_or_default()
    }

    fn try_expectation(&mut self, line: &Line) -> Option<Vec<Expectation>> {
        let before = self.diagnostics.len();
        let all = match line.keyword.as_str() {
            "partition" => self.partition_expectation(line),
            "replica" => self.replica(line),
            "log" => self.log(line),
            "same-logs" => self.same_logs(line),
            "result" => self.result(line),
            "consumed" => self.consumed(line),
            "lost" => self.fate(line, Fate::Lost, 0),
            "duplicated" => self.fate(line, Fate::Duplicated, 0),
            "skipped" => {
                let group = self.resolve_group(line)?;
                self.fate(line, Fate::Skipped { group }, 1)
            }
            "redelivered" => {
                let group = self.resolve_group(line)?;
                self.fate(line, Fate::Redelivered { group }, 1)
            }
            "acquired" => self.acquired(line),
            "load" => self.load_expectation(line),
            "broker" => self.broker_expectation(line),
            "controller" => self.controller(line),
            "topic" => self.topic_expectation(line),
            "group" => self.group(line),
            "committed" => self.committed(line),
            "position" => {
                let client = self.resolve_consumer(line)?;
                let partition = self.partition_at(line, 1)?;
                Some(vec![Expectation::Position { client, partition, offset: Self::offset_at(line, 2)? }])
            }
            "member" => self.member(line),
            "disconnected" => {
                let client = self.resolve_producer(line)?;
                Some(vec![Expectation::Disconnected { client, times: line.text(1).parse().unwrap_or(0) }])
            }
            "fired" => {
                let fault = self.resolve_fault(line, 0)?;
                Some(vec![Expectation::Fired { fault, times: line.prop_int("times") }])
            }
            "happened" => {
                let event = self.one_event(line)?;
                Some(vec![Expectation::Happened { event, times: line.prop_int("times") }])
            }
            "happened-before" => self.happened_before(line),
            "never" => Some(vec![Expectation::Never { event: self.one_event(line)? }]),
            _ => None,
        };
        let empty = match all.as_deref() {
            Some([first, ..]) => is_vacuous(first),
            _ => false,
        };
        if empty && self.diagnostics.len() == before {
            self.report_error(
                format!("this `{}` has nothing to check", line.keyword),
                line.span,
                "add a property to check",
            );
        }
        all
    }

    pub(super) fn node_prop(&mut self, line: &Line, name: &str) -> Option<NodeId> {
        let (id, span) = (line.prop_int(name)?, line.get(name)?.span);
        self.resolve_node(id, span)
    }

    fn partition_expectation(&mut self, line: &Line) -> Option<Vec<Expectation>> {
        let partition = self.any_partition_at(line, 0)?;
        let mut facts = Vec::new();
        for (name, _) in &line.props {
            facts.push(match name.as_str() {
                "leader" => PartitionFact::Leader(self.broker_or_none(line, name)?),
                "leader-epoch" => PartitionFact::LeaderEpoch(line.prop_int(name)?),
                "partition-epoch" => PartitionFact::PartitionEpoch(line.prop_int(name)?),
                "isr" => PartitionFact::Isr(self.brokers_prop(line, name)?),
                "elr" => PartitionFact::Elr(self.brokers_prop(line, name)?),
                "last-known-leader" => PartitionFact::LastKnownLeader(self.broker_or_none(line, name)?),
                "replicas" => PartitionFact::Replicas(self.brokers_prop(line, name)?),
                "adding" => PartitionFact::Adding(self.brokers_prop(line, name)?),
                "removing" => PartitionFact::Removing(self.brokers_prop(line, name)?),
                "recovering" => PartitionFact::Recovering(line.prop_flag(name)?),
                "log-end" => PartitionFact::LogEnd(line.prop_int(name)?),
                "high-watermark" => PartitionFact::HighWatermark(line.prop_int(name)?),
                "last-stable-offset" => PartitionFact::LastStableOffset(line.prop_int(name)?),
                _ => return None,
            });
        }
        Some(vec![Expectation::Partition { partition, facts }])
    }

    fn broker_or_none(&mut self, line: &Line, name: &str) -> Option<Option<NodeId>> {
        match line.get(name)?.value {
            Value::Int(_) => self.broker_prop(line, name).map(Some),
            _ => Some(None),
        }
    }

    fn replica(&mut self, line: &Line) -> Option<Vec<Expectation>> {
        let partition = self.partition_of(line)?;
        let mut facts = Vec::new();
        for (name, value) in &line.props {
            facts.push(match name.as_str() {
                "log-start" => ReplicaFact::LogStart(line.prop_int(name)?),
                "log-end" => ReplicaFact::LogEnd(line.prop_int(name)?),
                "high-watermark" => ReplicaFact::HighWatermark(line.prop_int(name)?),
                "last-stable-offset" => ReplicaFact::LastStableOffset(line.prop_int(name)?),
                "leader-epoch" => ReplicaFact::LeaderEpoch(line.prop_int(name)?),
                "hosted" => ReplicaFact::Hosted(line.prop_flag(name)?),
                "epochs" => {
                    let text = line.prop_text(name)?;
                    let Some(epochs) = parse_epochs(&text) else {
                        self.diagnostics.push(
                            ScenarioError::new(
                                format!("invalid leader epoch cache {text:?}"),
                                value.span,
                                "invalid format",
                            )
                            .help(
                                "write each entry as epoch@offset, for example \"0@0 1@10\", or use \
                                 none for an empty cache",
                            ),
                        );
                        return None;
                    };
                    ReplicaFact::Epochs(epochs)
                }
                _ => continue,
            });
        }
        let brokers = self.brokers(line);
        if facts.iter().any(|fact| !matches!(fact, ReplicaFact::Hosted(_))) {
            self.check_all_may_host(line, &brokers, &partition);
        }
        let each =
            |broker| Expectation::Replica { partition: partition.clone(), broker, facts: facts.clone() };
        Some(brokers.into_iter().map(each).collect())
    }

    fn log(&mut self, line: &Line) -> Option<Vec<Expectation>> {
        let partition = self.partition_of(line)?;
        let brokers = self.brokers(line);
        let mut records = Vec::new();
        for (at, arg) in line.args.iter().enumerate() {
            if !matches!(arg.value, Value::Text(_)) {
                continue;
            }
            let text = line.text(at);
            let (values, epoch) = match text.rsplit_once('@') {
                Some((values, epoch)) => match epoch.parse() {
                    Ok(epoch) => (values.to_owned(), Some(epoch)),
                    Err(_) => {
                        self.diagnostics.push(
                            ScenarioError::new(
                                format!("invalid leader epoch `{epoch}`"),
                                arg.span,
                                "expected an integer after the @",
                            )
                            .help("write one record as \"a@0\" and a range as \"r0..r9@0\""),
                        );
                        continue;
                    }
                },
                None => (text, None),
            };
            let values = self.resolve_record_name(&values, arg.span);
            records.extend(values.into_iter().map(|value| RecordPattern { value, epoch }));
        }
        // Each broker gets a copy of the records.
        let longest = records.iter().map(|record| record.value.len()).max().unwrap_or(0);
        if !self.reserve(records.len().saturating_mul(brokers.len().saturating_sub(1)), longest, line.span) {
            return None;
        }
        let from = line.prop_int("from");
        self.check_all_may_host(line, &brokers, &partition);
        let each = |broker| Expectation::Log {
            partition: partition.clone(),
            broker,
            from,
            records: records.clone(),
        };
        Some(brokers.into_iter().map(each).collect())
    }

    fn check_all_may_host(&mut self, line: &Line, brokers: &[NodeId], partition: &TopicPartition) {
        for (broker, arg) in brokers.iter().zip(&line.args) {
            self.check_may_host(*broker, partition, arg.span);
        }
    }

    fn same_logs(&mut self, line: &Line) -> Option<Vec<Expectation>> {
        let partition = self.partition_of(line)?;
        let brokers = self.brokers(line);
        if brokers.len() < 2 {
            self.report_error("`same-logs` requires at least two brokers", line.span, "add another broker");
        }
        self.check_all_may_host(line, &brokers, &partition);
        Some(vec![Expectation::SameLogs { partition, brokers }])
    }

    fn result(&mut self, line: &Line) -> Option<Vec<Expectation>> {
        let client = self.resolve_producer(line)?;
        let records = self.sent_records(line, &client);
        let (error, offset) = (line.prop_text("error"), line.prop_int("offset"));
        let throttle = line.prop_time("throttle");
        if error.is_some() {
            self.track_results(line, &client, &records);
        }
        Some(vec![Expectation::Result { client, records, error, offset, throttle }])
    }

    fn consumed(&mut self, line: &Line) -> Option<Vec<Expectation>> {
        let client = self.resolve_consumer(line)?;
        let partition = self.partition_of(line)?;
        let records = self.record_names_from(line, 1).into_iter().map(|(record, _)| record).collect();
        let error = line.prop_text("error");
        Some(vec![Expectation::Consumed { client, partition, records, error }])
    }

    fn fate(&mut self, line: &Line, fate: Fate, first_record: usize) -> Option<Vec<Expectation>> {
        let partition = self.partition_of(line)?;
        let records =
            self.record_names_from(line, first_record).into_iter().map(|(record, _)| record).collect();
        Some(vec![Expectation::Fate { fate, partition, records }])
    }

    fn broker_expectation(&mut self, line: &Line) -> Option<Vec<Expectation>> {
        let mut facts = Vec::new();
        for (name, _) in &line.props {
            let Some(flag) = line.prop_flag(name) else { continue };
            facts.push(match name.as_str() {
                "up" => BrokerFact::Up(flag),
                "fenced" => BrokerFact::Fenced(flag),
                "registered" => BrokerFact::Registered(flag),
                "shutting-down" => BrokerFact::ShuttingDown(flag),
                _ => continue,
            });
        }
        let leads: Option<i64> = line.prop_int("leads");
        let mut all: Vec<Expectation> = Vec::new();
        for broker in self.brokers(line) {
            all.extend(leads.map(|count| Expectation::Leads { broker, count }));
            if leads.is_none() || !facts.is_empty() {
                all.push(Expectation::Broker { broker, facts: facts.clone() });
            }
        }
        Some(all)
    }

    fn topic_expectation(&mut self, line: &Line) -> Option<Vec<Expectation>> {
        let (topic, exists) = (line.text(0), line.prop_flag("exists"));
        let partitions = line.prop_int("partitions").and_then(|count| i32::try_from(count).ok());
        let min_records = line.prop_int("min-records").and_then(|count| usize::try_from(count).ok());
        let may_be_created_later = exists.is_none() && self.names.allows_name_reuse;
        if (exists == Some(true) || min_records.is_some()) && !may_be_created_later {
            self.check_topic_is_created(&topic, line.args.first()?.span);
        }
        let mut all: Vec<Expectation> = Vec::new();
        all.extend(min_records.map(|at_least| Expectation::Records { topic: topic.clone(), at_least }));
        if min_records.is_none() || exists.is_some() || partitions.is_some() {
            all.push(Expectation::Topic { topic, exists, partitions });
        }
        Some(all)
    }

    fn group(&mut self, line: &Line) -> Option<Vec<Expectation>> {
        let mut facts = Vec::new();
        for (name, _) in &line.props {
            facts.push(match name.as_str() {
                "state" => GroupFact::State(self.group_state(line)?),
                "generation" => GroupFact::Generation(line.prop_int(name)?),
                "members" => GroupFact::Members(line.prop_int(name)?),
                "caught-up" => GroupFact::CaughtUp(line.prop_flag(name)?),
                "coordinator" => GroupFact::Coordinator(self.broker_prop(line, name)?),
                _ => continue,
            });
        }
        Some(vec![Expectation::Group { group: self.resolve_group(line)?, facts }])
    }

    fn group_state(&mut self, line: &Line) -> Option<GroupState> {
        let state = line.prop_text("state")?;
        if let Some(known) = GroupState::from_name(&state) {
            return Some(known);
        }
        let diagnostic = ScenarioError::new(
            format!("unknown group state `{state}`"),
            line.get("state")?.span,
            "unknown state",
        );
        self.diagnostics.push(diagnostic.suggest(&state, GroupState::ALL.iter().map(|known| known.name())));
        None
    }

    fn member(&mut self, line: &Line) -> Option<Vec<Expectation>> {
        let client = self.resolve_consumer(line)?;
        let mut facts = Vec::new();
        for (name, value) in &line.props {
            facts.push(match name.as_str() {
                "generation" => MemberFact::Generation(line.prop_int(name)?),
                "leads" => MemberFact::Leads(line.prop_flag(name)?),
                "coordinator" => MemberFact::Coordinator(self.broker_or_none(line, name)?),
                "assigned" => {
                    let text = line.prop_text(name)?;
                    let names = text.split_whitespace().filter(|name| *name != "none");
                    let mut assigned = Vec::new();
                    for name in names {
                        let Some(partition) = self.resolve_partition(name, value.span) else {
                            self.report_error(
                                format!("unknown partition `{name}`"),
                                value.span,
                                "for example: \"t-0 t-1\"",
                            );
                            return None;
                        };
                        assigned.push(partition);
                    }
                    MemberFact::Assigned(assigned)
                }
                _ => continue,
            });
        }
        Some(vec![Expectation::Member { client, facts }])
    }

    fn committed(&mut self, line: &Line) -> Option<Vec<Expectation>> {
        let partition = self.partition_at(line, 1)?;
        let offset = Self::offset_at(line, 2);
        Some(vec![Expectation::Committed { group: self.resolve_group(line)?, partition, offset }])
    }
}

/// Returns `true` if an expectation has nothing to check, and so would always pass.
fn is_vacuous(expectation: &Expectation) -> bool {
    match expectation {
        Expectation::Partition { facts, .. } => facts.is_empty(),
        Expectation::Replica { facts, .. } => facts.is_empty(),
        Expectation::Broker { facts, .. } => facts.is_empty(),
        Expectation::Load { at_least, failed, lost, .. } => {
            at_least.is_none() && failed.is_none() && lost.is_none()
        }
        Expectation::Controller { facts, .. } => facts.is_empty(),
        Expectation::Group { facts, .. } => facts.is_empty(),
        Expectation::Member { facts, .. } => facts.is_empty(),
        Expectation::Result { error, offset, throttle, .. } => {
            error.is_none() && offset.is_none() && throttle.is_none()
        }
        Expectation::Topic { exists, partitions, .. } => exists.is_none() && partitions.is_none(),
        _ => false,
    }
}

/// Parses a leader epoch cache such as `"0@0 1@10"`.
fn parse_epochs(text: &str) -> Option<Vec<(i32, i64)>> {
    if text == "none" {
        return Some(Vec::new());
    }
    let entries = text.split_whitespace().map(|entry| {
        let (epoch, offset) = entry.split_once('@')?;
        Some((epoch.parse().ok()?, offset.parse().ok()?))
    });
    entries.collect()
}
