//! Plans steps.

use std::time::Duration;

use klamm_common::TopicPartition;
use klamm_metadata::quotas::{CONSUMER_BYTE_RATE, CONTROLLER_MUTATION_RATE, PRODUCER_BYTE_RATE};
use klamm_sorted::DynSort as _;

use super::values::LineValues;
use super::{PlannedStep, Planner};
use crate::error::ScenarioError;
use crate::line::{Line, Value};
use crate::step::{AdminOp, Consume, ListOffsets, OffsetSpec, Send, Step, Wait, When};
use crate::syntax::grammar::{self, Scope};
use crate::syntax::time::{MAX_ELAPSED, show};

const MAX_RECORDS: i64 = 100_000;

impl Planner<'_> {
    pub(super) fn steps(&mut self, lines: &[Line]) {
        for line in lines {
            if self.must_stop() {
                return;
            }
            self.capture_symbols();
            self.check_order(line);
            if let Some(step) = self.step(line) {
                self.push(line, step);
            }
        }
        self.capture_symbols();
    }

    /// Captures the symbol table if no more than `until` steps have been planned.
    fn capture_symbols(&mut self) {
        if self.until.is_some_and(|until| self.run.steps.len() <= until) {
            self.captured_symbols = self.names.clone();
        }
    }

    pub(super) fn push(&mut self, line: &Line, step: Step) {
        let block = match line.keyword.as_str() {
            "at" => Vec::new(),
            _ => line.block.iter().map(Line::redacted).collect(),
        };
        let text: String = line.redacted() + &self.repeats.comment();
        self.run.steps.push(PlannedStep { step, text, block, span: line.span });
    }

    /// Notes the time after a step, and rejects the first step that passes the end of the clock.
    fn advance_to(&mut self, elapsed: Duration, line: &Line) {
        if elapsed > MAX_ELAPSED && self.elapsed <= MAX_ELAPSED {
            let message = format!("the scenario advances beyond the clock's range of {}", show(MAX_ELAPSED));
            let error = ScenarioError::new(message, line.span, "this step passes it");
            self.diagnostics.push(error.help("advance by less, or split the scenario into several files"));
        }
        self.elapsed = elapsed;
    }

    /// Checks that header lines come before the first step.
    fn check_order(&mut self, line: &Line) {
        let is_header =
            grammar::keyword(Scope::Step, &line.keyword).is_some_and(|keyword| keyword.scope == Scope::Head);
        let client = matches!(line.keyword.as_str(), "producer" | "consumer" | "share-consumer");
        if !is_header {
            self.steps_started |= !matches!(line.keyword.as_str(), "note" | "for-versions" | "when");
        } else if self.steps_started && !client {
            let mut diagnostic = ScenarioError::new(
                format!("`{}` must come before the first step", line.keyword),
                line.span,
                "not allowed after a step",
            );
            diagnostic.code = Some("HEADER_AFTER_STEP");
            self.diagnostics.push(match line.keyword.as_str() {
                "topic" => diagnostic.help("use `create-topic` to create a topic during the run"),
                "config" => diagnostic.help("use `alter-config` to change configuration during the run"),
                "user" => diagnostic.help("use `alter-user` to set a user's password during the run"),
                "acl" => diagnostic.help("use `create-acl` to create ACLs during the run"),
                _ => diagnostic,
            });
        }
    }

    pub(super) fn step(&mut self, line: &Line) -> Option<Step> {
        Some(match line.keyword.as_str() {
            "note" => {
                let prose: Vec<_> = (0..line.args.len()).map(|at| line.text(at)).collect();
                Step::Note(prose.join("\n"))
            }
            "topic" => {
                let topic = self.topic(line)?;
                self.run.topics.push(topic);
                return None;
            }
            "application" => {
                self.application(line);
                return None;
            }
            "user" => {
                self.user(line)?;
                return None;
            }
            "acl" => {
                self.initial_acls(line)?;
                return None;
            }
            "alter-user" => self.alter_user(line)?,
            "delete-user" => self.delete_user(line),
            "create-acl" | "delete-acl" => self.change_acls(line)?,
            "producer" => Step::Producer(self.producer(line)),
            "consumer" => Step::Consumer(self.consumer(line)),
            "share-consumer" => self.share_consumer(line)?,
            "share-join" | "share-poll" | "acknowledge" | "share-leave" => self.share_step(line)?,
            "send" | "produce" => {
                let send = self.send(line)?;
                self.track_results(line, &send.client, &send.records);
                Step::Send { send, wait: (line.keyword == "produce").then(|| wait(line)) }
            }
            "resend" => {
                let client = self.resolve_producer(line)?;
                let records = self.sent_records(line, &client);
                self.track_results(line, &client, &records);
                Step::Resend { records, client }
            }
            "await" => self.await_results(line)?,
            "transaction" | "send-offset" | "write-epoch" => Step::Transaction(self.transaction(line)?),
            "consume" => Step::Consume(self.consume(line)?),
            "list-offsets" => Step::ListOffsets(self.list_offsets(line)?),
            "load" => self.load(line)?,
            "end-load" => self.end_load(line)?,
            "advance" => {
                self.advance_to(self.elapsed.saturating_add(time(line)), line);
                Step::Advance(time(line))
            }
            "at" => {
                if time(line) < self.elapsed {
                    let message =
                        format!("at least {} has already elapsed at this point", show(self.elapsed));
                    self.report_error(message, line.args.first()?.span, "this time is in the past");
                }
                self.advance_to(self.elapsed.max(time(line)), line);
                self.push(line, Step::AdvanceTo(time(line)));
                self.steps(&line.block);
                return None;
            }
            "repeat" => {
                self.repeat(line);
                return None;
            }
            "settle" => Step::Settle(line.prop_time("within").unwrap_or(Duration::from_secs(60))),
            "heartbeat" => self.member_request(line)?,
            "commit" if line.get("generation").is_some() => self.member_request(line)?,
            "subscribe" | "unsubscribe" | "assign" | "poll" | "seek" | "commit" | "fetch-from"
            | "kill-consumer" => self.member_step(line)?,
            "link" => self.link(line)?,
            "create-topic" => {
                let (topic, wait) = (self.topic(line)?, self.waits(line));
                Step::Admin { op: AdminOp::CreateTopic(topic), error: error(line), wait }
            }
            "delete-topic" => {
                let topic = line.text(0);
                // If the deletion is expected to fail, the topic still exists.
                if error(line) == "NONE" && self.names.topics.remove(&topic).is_none() {
                    self.unknown_topic(&topic, line.args[0].span);
                }
                Step::Admin { op: AdminOp::DeleteTopic(topic), error: error(line), wait: true }
            }
            "abort-transaction" => Step::AbortTransaction {
                partition: self.partition_at(line, 0)?,
                start: line.prop_int("start"),
                error: error(line),
            },
            "remove-voter" => Step::RemoveVoter {
                controller: self.resolve_controller(line.args.first()?)?,
                error: error(line),
            },
            "alter-config" => self.alter_config(line)?,
            "alter-quota" => self.alter_quota(line)?,
            "add-partitions" | "delete-records" | "elect" | "metadata" | "reassign" | "unregister"
            | "upgrade-feature" => {
                Step::Admin { op: self.admin_request(line)?, error: error(line), wait: true }
            }
            "for-versions" | "when" => {
                if self.applies(line) {
                    self.steps(&line.block);
                }
                return None;
            }
            "expect" => Step::Expect { when: When::Now, all: self.expectations(line) },
            "expect-eventually" => {
                let within = self.names.wait_limit(line);
                let not_before = line.prop_time("not-before").unwrap_or_default();
                if not_before > within {
                    self.report_error(
                        "`not-before` is later than `within`",
                        line.span,
                        "this can never pass",
                    );
                }
                self.declare_awaited_groups(line);
                Step::Expect { when: When::Eventually { within, not_before }, all: self.expectations(line) }
            }
            "expect-always" => {
                let Some(during) = line.prop_time("during") else {
                    self.report_error(
                        "`expect-always` requires `during`",
                        line.span,
                        "for example: during=10s",
                    );
                    return None;
                };
                self.elapsed = self.elapsed.saturating_add(during);
                Step::Expect { when: When::Always(during), all: self.expectations(line) }
            }
            // Faults, or header keywords, which were handled earlier.
            _ => return self.fault(line),
        })
    }

    fn send(&mut self, line: &Line) -> Option<Send> {
        let client = self.resolve_producer(line)?;
        let key = line.prop_text("key");
        let to = match &key {
            Some(key) if line.get("to").is_none() => self.partition_of_key(line, key)?,
            _ => self.partition_prop(line, "to")?,
        };
        let mut records = self.new_record_names(line);
        if let Some(count) = line.prop_int("count") {
            let span = line.get("count").map_or(line.span, |value| value.span);
            if count > MAX_RECORDS {
                self.report_error(format!("`count` must be at most {MAX_RECORDS}"), span, "too many records");
                return None;
            }
            let prefix = line.prop_text("prefix").unwrap_or_else(|| "r".to_owned());
            if !self.reserve(usize::try_from(count).ok()?, prefix.len(), span) {
                return None;
            }
            let sent = self.names.producers.get_mut(&client)?;
            let already: &mut usize = sent.next_numbers.entry(prefix.clone()).or_default();
            while sent.records.contains(&format!("{prefix}{already}")) {
                *already += 1;
            }
            records.extend(
                (*already..)
                    .take(usize::try_from(count).ok()?)
                    .map(|number| (format!("{prefix}{number}"), span)),
            );
        }
        if records.is_empty() {
            // An invalid range has already been reported.
            if line.args.len() > 1 {
                return None;
            }
            self.diagnostics.push(
                ScenarioError::new("no records to send", line.span, "missing records")
                    .help("for example: `send p a b` or `send p count=10`"),
            );
            return None;
        }
        for (record, span) in &records {
            if self.must_stop() {
                return None;
            }
            let sent = self.names.producers.get_mut(&client)?;
            if !sent.records.insert(record.clone()) {
                self.diagnostics.push(
                    ScenarioError::new(
                        format!("`{client}` has already sent a record named `{record}`"),
                        *span,
                        "results are identified by record name",
                    )
                    .help("give each record a unique name; to retry, set `retries=` on the producer"),
                );
            }
        }
        let broker = self.broker_prop(line, "broker");
        Some(Send {
            client,
            to,
            size: self.record_size(line, records.len())?,
            records: records.into_iter().map(|(record, _)| record).collect(),
            acks: acks(line),
            broker,
            one_batch: line.prop_flag("batch").unwrap_or(false),
            key,
            age_ms: millis(line.prop_time("age")).saturating_sub(millis(line.prop_time("ahead"))),
            tombstone: line.prop_flag("tombstone").unwrap_or(false),
            sequence: line.prop_int("sequence").and_then(|sequence| i32::try_from(sequence).ok()),
            epoch: line.prop_int("producer-epoch").and_then(|epoch| i16::try_from(epoch).ok()),
        })
    }

    fn await_results(&mut self, line: &Line) -> Option<Step> {
        let client = self.resolve_producer(line)?;
        let records = self.sent_records(line, &client);
        let mut unchecked = Vec::new();
        if line.args.len() == 1 {
            let mut positions = Vec::from_iter(self.names.producers.get(&client)?.unchecked.iter());
            positions.dyn_sort_by_key(|(_, position)| **position);
            unchecked.extend(positions.into_iter().map(|(record, _)| record.clone()));
            if let Some(expected) =
                line.get("error").or_else(|| line.get("offset")).filter(|_| unchecked.is_empty())
            {
                let message = format!("`{client}` has no record whose result is still to be checked");
                let diagnostic = ScenarioError::new(message, expected.span, "never checked");
                self.diagnostics
                    .push(diagnostic.help(format!("name the records, as in `await {client} a b`")));
            }
        }
        self.track_results(line, &client, if records.is_empty() { &unchecked } else { &records });
        Some(Step::Await { client, records, unchecked, wait: wait(line) })
    }

    /// Notes whether the results of these records remain to be checked after the line.
    pub(super) fn track_results(&mut self, line: &Line, client: &str, records: &[String]) {
        let Some(sent) = self.names.producers.get_mut(client) else { return };
        let is_checked = !matches!(line.keyword.as_str(), "send" | "resend") && error(line) != "PENDING";
        for record in records {
            if is_checked {
                sent.unchecked.remove(record);
            } else {
                sent.unchecked.entry(record.clone()).or_insert(sent.next_position);
                sent.next_position += 1;
            }
        }
    }

    /// Returns the records named in the arguments, which must have been sent. Ranges are expanded.
    pub(super) fn sent_records(&mut self, line: &Line, client: &str) -> Vec<String> {
        let mut records = Vec::new();
        for (record, span) in self.record_names_from(line, 1) {
            if self.must_stop() {
                break;
            }
            let sent = self.names.producers.get(client);
            if sent.is_some_and(|sent| sent.records.contains(&record)) {
                records.push(record);
            } else {
                let known = sent.iter().flat_map(|sent| sent.records.iter());
                let diagnostic = ScenarioError::new(
                    format!("`{client}` has not sent a record named `{record}`"),
                    span,
                    "never sent",
                );
                self.diagnostics.push(diagnostic.suggest(&record, known.take(20).map(String::as_str)));
            }
        }
        records
    }

    fn consume(&mut self, line: &Line) -> Option<Consume> {
        let client = self.resolve_consumer(line)?;
        let partition = self.partition_at(line, 1)?;
        let every = line.prop_time("every");
        if every.is_some_and(|every| every.as_millis() < 10) {
            let span = line.get("every")?.span;
            self.report_error("a consumer is limited to 100 reads per second", span, "must be at least 10ms");
        }
        Some(Consume {
            client,
            every,
            partition,
            from: line.prop_int("from"),
            broker: self.broker_prop(line, "broker"),
            epoch: line.prop_int("epoch").and_then(|epoch| i32::try_from(epoch).ok()),
            last_epoch: line.prop_int("last-epoch").and_then(|epoch| i32::try_from(epoch).ok()),
            max_wait: line.prop_time("max-wait").unwrap_or_default(),
            wait: self.waits(line),
            error: error(line),
        })
    }

    fn list_offsets(&mut self, line: &Line) -> Option<ListOffsets> {
        let client = self.resolve_consumer(line)?;
        let timestamp = match line.get("time").map(|value| &value.value) {
            Some(Value::Time(ago)) => OffsetSpec::Ago(*ago),
            Some(Value::Text(text)) if text == "earliest" => OffsetSpec::Earliest,
            Some(Value::Text(text)) if text == "max-timestamp" => OffsetSpec::MaxTimestamp,
            _ => OffsetSpec::Latest,
        };
        Some(ListOffsets {
            client,
            partition: self.partition_at(line, 1)?,
            offset_spec: timestamp,
            broker: self.broker_prop(line, "broker"),
            epoch: line.prop_int("epoch").and_then(|epoch| i32::try_from(epoch).ok()),
            offset: line.prop_int("offset"),
            error: error(line),
        })
    }

    /// Returns whether the step waits for its result. A step that does not wait cannot check
    /// `error`.
    pub(super) fn waits(&mut self, line: &Line) -> bool {
        let wait = line.prop_flag("wait").unwrap_or(true);
        if let Some(error) = line.get("error").filter(|_| !wait) {
            let span = error.span;
            self.diagnostics.push(
                ScenarioError::new("`error` cannot be checked with `wait=#false`", span, "never checked")
                    .help("remove `wait=#false`, or check the effect with a later expectation"),
            );
        }
        wait
    }

    fn link(&mut self, line: &Line) -> Option<Step> {
        let nodes = self.nodes(line);
        let [from, to] = nodes[..] else { return None };
        if from == to {
            self.report_error(format!("node {from} has no link to itself"), line.span, "same at both ends");
        }
        Some(Step::Link {
            from,
            to,
            latency: line.prop_time("latency").unwrap_or_default(),
            jitter: line.prop_time("jitter").unwrap_or_default(),
            one_way: line.prop_flag("one-way").unwrap_or(false),
        })
    }

    fn alter_quota(&mut self, line: &Line) -> Option<Step> {
        let entity: Vec<_> = ["user", "client-id"]
            .into_iter()
            .filter_map(|kind| line.prop_text(kind).map(|name| (kind, name)))
            .map(|(kind, name)| (kind, (name != "<default>").then_some(name)))
            .collect();
        if entity.is_empty() {
            self.report_error(
                "`alter-quota` requires a client id or a user",
                line.span,
                "add `client-id=` or `user=`",
            );
        }
        let values: Vec<_> = [PRODUCER_BYTE_RATE, CONSUMER_BYTE_RATE, CONTROLLER_MUTATION_RATE]
            .into_iter()
            .filter_map(|key| line.prop_int(key).map(|value| (key, value)))
            .collect();
        if values.is_empty() {
            let example = "for example: alter-quota client-id=p producer_byte_rate=1000";
            self.report_error("`alter-quota` requires at least one quota value", line.span, example);
        }
        Some(Step::Admin { op: AdminOp::AlterQuota { entity, values }, error: error(line), wait: true })
    }

    pub(super) fn partition_of(&mut self, line: &Line) -> Option<TopicPartition> {
        self.partition_prop(line, "of")
    }
}

fn time(line: &Line) -> Duration {
    match line.args.first().map(|arg| &arg.value) {
        Some(Value::Time(time)) => *time,
        _ => Duration::ZERO,
    }
}

pub(super) fn error(line: &Line) -> String {
    line.prop_text("error").unwrap_or_else(|| "NONE".to_owned())
}

fn wait(line: &Line) -> Wait {
    Wait { error: error(line), offset: line.prop_int("offset"), within: line.prop_time("within") }
}

pub(super) fn acks(line: &Line) -> Option<i16> {
    match &line.get("acks")?.value {
        Value::Int(acks) => i16::try_from(*acks).ok(),
        _ => Some(-1),
    }
}

/// Converts a duration to milliseconds. `None` is 0.
fn millis(time: Option<Duration>) -> i64 {
    i64::try_from(time.unwrap_or_default().as_millis()).unwrap_or(i64::MAX)
}
