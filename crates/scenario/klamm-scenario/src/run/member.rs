//! Runs the simulated consumers that join groups and poll, like `KafkaConsumer`.

use std::time::Duration;

use klamm_common::TopicPartition;
use klamm_sorted::SortedMap;
use klamm_world::scripted::{
    ClientError, ClientSettings, ConsumerOp, HistoryEvent, OpId, OpResult, OpValue, ScriptedConsumerSpec,
};
use klamm_world::{ClientId, ClientSpec};

use super::Runner;
use super::result_lines::count_records;
use super::simulated_application::ConsumerLoop;
use super::step_error::StepError;
use crate::backend::Backend;
use crate::report::{ClientOutcome, ClientResult, Failure, Operation, ReadRecord};
use crate::step::ConsumerSpec;

/// The declared consumers, and the simulated client of each one that has needed it.
#[derive(Debug, Clone, Default)]
pub(super) struct Members {
    specs: SortedMap<String, ConsumerSpec>,
    clients: SortedMap<String, ClientId>,
    /// The clients that each group has had, including killed ones.
    pub(super) of_group: SortedMap<String, Vec<ClientId>>,
    pub(super) consumer_loop: Option<ConsumerLoop>,
    next: u32,
}

impl Members {
    /// Iterates over the names of the running consumers, with their groups.
    pub(super) fn running(&self) -> impl Iterator<Item = (&String, Option<&str>)> {
        let running = self.specs.iter().filter(|(name, _)| self.clients.contains_key(*name));
        running.map(|(name, spec)| (name, spec.member.group.as_ref().map(|group| &*group.group_id)))
    }
}

impl<T: Backend> Runner<T> {
    pub(super) fn declare_member(&mut self, spec: &ConsumerSpec) {
        self.members.specs.insert(spec.name.clone(), spec.clone());
    }

    /// Returns a consumer's simulated client, creating it on first use.
    fn member(&mut self, name: &str) -> Option<ClientId> {
        if let Some(client) = self.members.clients.get(name) {
            return Some(*client);
        }
        let spec = self.members.specs.get(name)?;
        let defaults = ClientSettings::named(name.to_owned());
        let client = ClientSettings {
            metadata_max_age: spec.member.metadata_max_age.unwrap_or(defaults.metadata_max_age),
            request_timeout: spec.request_timeout,
            login: spec.credentials.clone(),
            ..defaults
        };
        let spec = ScriptedConsumerSpec {
            client,
            read_committed: spec.read_committed,
            auto_offset_reset: spec.member.reset,
            rack: spec.rack.clone().map(Into::into),
            group: spec.member.group.clone().map(Box::new),
            ..ScriptedConsumerSpec::default()
        };
        let id = ClientId(self.members.next);
        self.members.next += 1;
        if let Some(group) = &spec.group {
            self.members.of_group.entry(group.group_id.to_string()).or_default().push(id);
        }
        self.backend.add_client(ClientSpec::ScriptedConsumer(spec));
        self.members.clients.insert(name.to_owned(), id);
        Some(id)
    }

    pub(super) fn member_spec(&self, name: &str) -> Option<&ConsumerSpec> {
        self.members.specs.get(name)
    }

    /// Returns a consumer's simulated client and its declaration.
    pub(super) fn member_and_spec(&self, name: &str) -> Option<(ClientId, &ConsumerSpec)> {
        Some((self.member_id(name)?, self.members.specs.get(name)?))
    }

    pub(super) fn run_member_op(
        &mut self,
        name: &str,
        op: &ConsumerOp,
        error: &str,
        min_records: usize,
        wait: bool,
        timeout: Duration,
    ) -> Vec<Failure> {
        let Some(client) = self.member(name) else { return Vec::new() };
        let history_start: u64 =
            self.backend.with_world(|world| world.client_history().recorded()).unwrap_or(0);
        let Some(id) = self.backend.submit_client_op(client, op.clone().into()) else { return Vec::new() };
        if !wait {
            return Vec::new();
        }
        let is_complete = |runner: &Self| runner.op_result(client, id).is_some();
        // The operation's own timeout can be as long, and starts slightly later on a live cluster.
        let tolerance =
            if self.backend.has_application() { self.backend.tolerance() } else { Duration::ZERO };
        self.wait(timeout + tolerance, is_complete);
        if matches!(op, ConsumerOp::Poll { .. }) {
            self.report_position_changes(name, client, id, history_start);
        }
        self.report_op(name, client, id);
        let actual = self.op_error(client, id);
        if !actual.is_named(error) {
            return vec![Failure::of_result(format!("the result for {name}"), error, &actual)];
        }
        match self.op_result(client, id) {
            Some(Ok(OpValue::Records(records))) if records.len() < min_records => {
                vec![self.short_poll_failure(name, min_records, records.len())]
            }
            _ => Vec::new(),
        }
    }

    fn short_poll_failure(&self, name: &str, min_records: usize, read: usize) -> Failure {
        let mut failure = Failure::new(
            format!("the poll of {name}"),
            format!("at least {}", count_records(min_records)),
            format!("{}; to accept fewer, replace `at-least` with `stop-after`", count_records(read)),
        );
        failure.explanation = self.explain_client(name).map(|explanation| explanation.to_string());
        failure
    }

    /// Returns the result of an operation, if it has completed.
    fn op_result(&self, client: ClientId, id: OpId) -> Option<OpResult> {
        self.backend.client_op(client, id)
    }

    fn op_error(&self, client: ClientId, id: OpId) -> StepError {
        match self.op_result(client, id) {
            None => StepError::Pending,
            Some(Ok(_)) => StepError::NONE,
            Some(Err(error)) => StepError::Client(error),
        }
    }

    /// Reports each position that a reset or a truncation has moved during a poll.
    fn report_position_changes(&mut self, name: &str, client: ClientId, id: OpId, history_start: u64) {
        self.backend.with_world(|world| {
            for entry in world.client_history().since(history_start) {
                if let HistoryEvent::Positioned { partition, from: Some(from), to, cause } = &entry.event
                    && entry.client == client
                    && entry.op == Some(id)
                {
                    let summary = format!("position in {partition} moved from {from} to {to} ({cause})");
                    let outcome = ClientOutcome::new(name, Operation::Other, &summary);
                    self.client_results.push(ClientResult::new(format!("{name}: {summary}"), outcome));
                }
                if let HistoryEvent::Positioned { partition, from: None, to: to @ 1.., cause: HistoryEvent::RESET_TO_LATEST } = &entry.event
                    && entry.client == client
                    && entry.op == Some(id)
                {
                    let line = format!("{name}: has no committed offset for {partition}, and skips to offset {to} (auto.offset.reset is latest)");
                    self.client_results.push(line.into());
                }
            }
        });
    }

    /// Reports the requests whose connections were closed after `connections.max.idle.ms`.
    pub(super) fn report_idle_closes(&mut self) {
        let mut lines: Vec<String> = Vec::new();
        for (close, name) in self.backend.take_idle_closes() {
            let member = self.members.clients.iter().find(|(_, client)| Some(**client) == close.client);
            let Some(name) = name.or_else(|| member.map(|(name, _)| name.clone())) else { continue };
            let line = format!(
                "{name}: broker {} closed the connection, because the {:?} request had waited for longer than connections.max.idle.ms ({})",
                close.broker,
                close.api,
                klamm_common::trace::phrases::seconds(close.max_idle)
            );
            if !lines.contains(&line) {
                lines.push(line);
            }
        }
        self.client_results.extend(lines.into_iter().map(ClientResult::from));
    }

    fn report_op(&mut self, name: &str, client: ClientId, id: OpId) {
        let Some(result) = self.op_result(client, id) else { return };
        let line = match result {
            Ok(OpValue::Records(records)) => {
                let values = records.iter().map(|record| {
                    self.supplied.name_of(record.value.as_deref().unwrap_or_default()).into_owned()
                });
                let values = values.collect::<Vec<_>>().join(" ");
                let separator = if records.is_empty() { "" } else { ": " };
                let summary = format!("read {}{separator}{values}", count_records(records.len()));
                let read = Operation::read(records.iter().map(|record| ReadRecord {
                    partition: record.partition.clone(),
                    offset: record.offset,
                    epoch: (record.leader_epoch >= 0).then_some(record.leader_epoch),
                }));
                ClientResult {
                    text: format!("{name}: {summary}"),
                    outcome: Some(ClientOutcome::new(name, read, summary).succeeded()),
                }
            }
            Ok(_) => return,
            Err(error) => ClientResult {
                text: format!("{name}: {}", describe_error(&error)),
                outcome: Some(
                    ClientOutcome::new(name, Operation::Other, describe_error(&error))
                        .with_error(&StepError::Client(error.clone())),
                ),
            },
        };
        self.client_results.push(line);
    }

    pub(super) fn end_member(&mut self, name: &str) {
        if let Some(client) = self.members.clients.remove(name) {
            self.backend.stop_client(client);
        }
    }

    /// Closes all simulated consumers gracefully: they leave their groups first, unless that times
    /// out. Their client ids are not reused.
    pub(super) fn end_members(&mut self) {
        self.members.specs.clear();
        self.members.consumer_loop = None;
        self.members.of_group.clear();
        let clients: Vec<_> = std::mem::take(&mut self.members.clients).into_values().collect();
        let leave = |client: &ClientId| {
            Some((*client, self.backend.submit_client_op(*client, ConsumerOp::Unsubscribe.into())?))
        };
        let leaving: Vec<_> = clients.iter().filter_map(leave).collect();
        let left =
            |runner: &Self| leaving.iter().all(|(client, id)| runner.op_result(*client, *id).is_some());
        self.wait(self.backend.tolerance(), left);
        clients.into_iter().for_each(|client| self.backend.stop_client(client));
    }

    pub(super) fn member_id(&self, name: &str) -> Option<ClientId> {
        self.members.clients.get(name).copied()
    }

    /// Returns the records that a simulated consumer has read from a partition, in order.
    pub(super) fn member_records(&self, name: &str, partition: &TopicPartition) -> Vec<String> {
        let Some(client) = self.member_id(name) else { return Vec::new() };
        let values = self.backend.client_reads(client, partition).into_iter();
        values
            .map(|value| String::from_utf8_lossy(value.as_deref().unwrap_or_default()).into_owned())
            .collect()
    }
}

/// Describes an error for a report. Its `Display` string cannot change, because traces record it.
fn describe_error(error: &ClientError) -> String {
    match error {
        ClientError::Broker(code) => format!("failed with {}", code.name()),
        ClientError::LogTruncation { partition, offset, divergent } => {
            let divergent = divergent.map(|(at, epoch)| format!("; epoch {epoch} ends at offset {at}"));
            format!("{partition} was truncated below offset {offset}{}", divergent.unwrap_or_default())
        }
        // A consumer retries after `request.timeout.ms`.
        ClientError::RequestTimedOut => "did not complete within default.api.timeout.ms (60 s)".to_owned(),
        error => error.to_string(),
    }
}
