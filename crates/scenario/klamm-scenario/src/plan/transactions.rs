//! Plans the steps of transactional producers.

use std::time::Duration;

use klamm_wire::KafkaVersion;

use super::Planner;
use super::steps::error;
use super::values::LineValues;
use crate::error::ScenarioError;
use crate::line::Line;
use crate::step::{GroupMetadata, Transaction, TransactionStep, TransactionalSpec};

impl Planner<'_> {
    /// Returns a producer's transaction settings, if it has a transactional id.
    pub(super) fn transactional(&mut self, line: &Line, idempotent: bool) -> Option<TransactionalSpec> {
        let Some(id) = line.prop_text("transactional-id") else {
            for name in ["transaction-timeout", "transaction-version"] {
                if let Some(value) = line.get(name) {
                    let span = value.span;
                    let message = format!("`{name}` requires a transactional producer");
                    self.report_error(message, span, "add `transactional-id=`");
                }
            }
            return None;
        };
        if !idempotent {
            self.report_error(
                "a transactional producer must be idempotent",
                line.span,
                "Kafka's producer also rejects this",
            );
        }
        let release = self.run.cluster.release;
        let version =
            line.prop_int("transaction-version").unwrap_or(if release >= KafkaVersion::V4_0 { 2 } else { 1 });
        if !matches!(version, 1 | 2) {
            self.report_error("`transaction-version` must be 1 or 2", line.span, "unsupported version");
        }
        self.names.transactional.insert(line.text(0));
        Some(TransactionalSpec {
            id,
            timeout: line.prop_time("transaction-timeout").unwrap_or(Duration::from_secs(60)),
            v2: version == 2,
            release,
        })
    }

    fn group_metadata(&mut self, line: &Line) -> Option<GroupMetadata> {
        let generation = line.prop_int("generation").and_then(|generation| i32::try_from(generation).ok());
        let mut metadata =
            GroupMetadata { generation, member: line.prop_text("member"), ..GroupMetadata::default() };
        if let Some(consumer) = line.prop_text("as") {
            let span = line.get("as").map_or(line.span, |value| value.span);
            if !self.names.group_consumers.contains(&consumer) {
                let diagnostic = ScenarioError::new(
                    format!("`{consumer}` is not a consumer with a group"),
                    span,
                    "unknown",
                );
                self.diagnostics.push(
                    diagnostic.suggest(&consumer, self.names.group_consumers.iter().map(String::as_str)),
                );
                return None;
            }
            metadata.consumer = Some(consumer);
        }
        Some(metadata)
    }

    pub(super) fn transaction(&mut self, line: &Line) -> Option<TransactionStep> {
        let client = self.resolve_producer(line)?;
        if !self.names.transactional.contains(&client) {
            let diagnostic = ScenarioError::new(
                format!("`{client}` is not a transactional producer"),
                line.args.first()?.span,
                "not transactional",
            );
            self.diagnostics
                .push(diagnostic.help(format!("declare it with `producer {client} transactional-id=T`")));
            return None;
        }
        let action = match line.keyword.as_str() {
            "send-offset" => {
                let (Some(group), Some(offset)) = (line.prop_text("group"), line.prop_int("offset")) else {
                    self.report_error(
                        "`send-offset` requires `group` and `offset`",
                        line.span,
                        "for example: group=g offset=5",
                    );
                    return None;
                };
                Transaction::SendOffset {
                    partition: self.partition_at(line, 1)?,
                    group,
                    offset,
                    of: self.group_metadata(line)?,
                }
            }
            "write-epoch" => match i16::try_from(line.text(1).parse::<i64>().unwrap_or(-1)) {
                Ok(epoch) if epoch >= 0 => Transaction::WriteEpoch(epoch),
                _ => {
                    self.report_error(
                        "a producer epoch must be between 0 and 32767",
                        line.args[1].span,
                        "out of range",
                    );
                    return None;
                }
            },
            _ => match line.text(1).as_str() {
                "init" => Transaction::Init,
                "begin" => Transaction::Begin,
                "commit" => Transaction::End { commit: true },
                "abort" => Transaction::End { commit: false },
                other => {
                    self.report_unknown(
                        "transaction operation",
                        other,
                        line.args[1].span,
                        ["init", "begin", "commit", "abort"],
                    );
                    return None;
                }
            },
        };
        Some(TransactionStep {
            client,
            action,
            error: error(line),
            retry: line.prop_flag("retry").unwrap_or(true),
            wait: self.waits(line),
            within: line.prop_time("within").unwrap_or(Duration::from_secs(60)),
            epoch: line.prop_int("producer-epoch").and_then(|epoch| i16::try_from(epoch).ok()),
        })
    }
}
