//! Plans client declarations and resolves client names.

use std::time::Duration;

use super::steps::acks;
use super::values::LineValues;
use super::{Planner, SentRecords};
use crate::error::ScenarioError;
use crate::line::Line;
use crate::step::{ConsumerSpec, ProducerSpec};

impl Planner<'_> {
    pub(super) fn producer(&mut self, line: &Line) -> ProducerSpec {
        let name = line.text(0);
        self.check_new_client(line, &name);
        self.names.producers.insert(name.clone(), SentRecords::default());
        let acks = acks(line).unwrap_or(-1);
        let idempotent = line.prop_flag("idempotence").unwrap_or(acks == -1);
        if idempotent && acks != -1 {
            self.report_error(
                "an idempotent producer requires acks=all",
                line.span,
                "Kafka's producer also rejects this",
            );
        }
        let java_defaults = line.prop_flag("java-defaults").unwrap_or(false);
        let default_retries = if java_defaults { u32::MAX } else { 0 };
        let retries: Option<u32> = line.prop_int("retries").and_then(|retries| u32::try_from(retries).ok());
        ProducerSpec {
            name,
            acks,
            idempotent,
            retries: retries.unwrap_or(default_retries),
            transaction_retries: retries.unwrap_or(u32::MAX),
            java_defaults,
            retry_backoff: line.prop_time("retry-backoff").unwrap_or(Duration::from_millis(100)),
            request_timeout: line.prop_time("request-timeout").unwrap_or(Duration::from_secs(30)),
            delivery_timeout: line.prop_time("delivery-timeout").unwrap_or(Duration::from_secs(120)),
            transactional: self.transactional(line, idempotent),
            credentials: self.credentials(line),
        }
    }

    pub(super) fn consumer(&mut self, line: &Line) -> ConsumerSpec {
        let name = line.text(0);
        self.check_new_client(line, &name);
        self.names.consumers.insert(name.clone());
        let member = self.member_spec(line);
        if member.group.is_some() {
            self.names.group_consumers.insert(name.clone());
            let group = line.prop_text("group").unwrap_or_default();
            self.names.groups.insert(group.clone());
            self.names.group_of.insert(name.clone(), group);
        }
        let isolation = line.prop_text("isolation").unwrap_or_else(|| "read_uncommitted".to_owned());
        if !matches!(isolation.as_str(), "read_uncommitted" | "read_committed") {
            let span = line.get("isolation").map_or(line.span, |value| value.span);
            self.report_unknown("isolation level", &isolation, span, ["read_uncommitted", "read_committed"]);
        }
        ConsumerSpec {
            name,
            read_committed: isolation == "read_committed",
            rack: line.prop_text("rack"),
            member,
            request_timeout: line.prop_time("request-timeout").unwrap_or(Duration::from_secs(30)),
            credentials: self.credentials(line),
        }
    }

    pub(super) fn check_new_client(&mut self, line: &Line, name: &str) {
        if self.names.producers.contains_key(name) || self.names.consumers.contains(name) {
            self.report_error(format!("client `{name}` is already declared"), line.span, "duplicate name");
        }
    }

    pub(super) fn resolve_producer(&mut self, line: &Line) -> Option<String> {
        let name = line.text(0);
        if self.names.producers.contains_key(&name) {
            return Some(name);
        }
        let diagnostic =
            ScenarioError::new(format!("unknown producer `{name}`"), line.args.first()?.span, "not declared");
        self.diagnostics.push(if self.names.producers.is_empty() {
            diagnostic.help(format!("declare it first with `producer {name}`"))
        } else {
            diagnostic.suggest(&name, self.names.producers.keys().map(String::as_str))
        });
        None
    }

    pub(super) fn resolve_consumer(&mut self, line: &Line) -> Option<String> {
        let name = line.text(0);
        if self.names.consumers.contains(&name) {
            return Some(name);
        }
        let diagnostic =
            ScenarioError::new(format!("unknown consumer `{name}`"), line.args.first()?.span, "not declared");
        self.diagnostics.push(if self.names.consumers.is_empty() {
            diagnostic.help(format!("declare it first with `consumer {name}`"))
        } else {
            diagnostic.suggest(&name, self.names.consumers.iter().map(String::as_str))
        });
        None
    }
}
