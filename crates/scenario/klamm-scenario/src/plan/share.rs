//! Plans the steps of share consumers.

use std::time::Duration;

use super::Planner;
use super::repeat::NameKind;
use super::steps::error;
use super::values::LineValues;
use crate::error::ScenarioError;
use crate::expect::Expectation;
use crate::line::Line;
use crate::step::{RENEW, ShareAction, ShareStep, Step};

/// The acknowledgement types (`AcknowledgeType`).
const ACKNOWLEDGE_TYPES: [(&str, i8); 4] = [("accept", 1), ("release", 2), ("reject", 3), ("renew", RENEW)];

impl Planner<'_> {
    pub(super) fn share_consumer(&mut self, line: &Line) -> Option<Step> {
        let name = line.text(0);
        let Some(group) = line.prop_text("group") else {
            self.report_error("a share consumer requires a group", line.span, "add `group=`");
            return None;
        };
        if !self.names.share_consumers.insert(name.clone()) {
            self.report_error(format!("consumer `{name}` is already declared"), line.span, "duplicate name");
        }
        self.names.groups.insert(group.clone());
        Some(Step::ShareConsumer { name, group, credentials: self.credentials(line) })
    }

    pub(super) fn share_step(&mut self, line: &Line) -> Option<Step> {
        let client = self.resolve_share_consumer(line)?;
        let action = match line.keyword.as_str() {
            "share-join" => {
                let topics: Vec<_> = (1..line.args.len()).map(|at| line.text(at)).collect();
                for (topic, arg) in topics.iter().zip(&line.args[1..]) {
                    if !self.names.topics.contains_key(topic) {
                        self.unknown_topic(topic, arg.span);
                    }
                }
                self.names.has_coordinators = true;
                ShareAction::Join(topics)
            }
            "share-leave" => ShareAction::Leave,
            "share-poll" => ShareAction::Poll(self.partition_at(line, 1)?),
            _ => {
                let type_name = line.text(1);
                let Some((_, kind)) = ACKNOWLEDGE_TYPES.iter().find(|(name, _)| *name == type_name) else {
                    self.report_unknown(
                        "acknowledgement type",
                        &type_name,
                        line.args.get(1)?.span,
                        ACKNOWLEDGE_TYPES.map(|(name, _)| name),
                    );
                    return None;
                };
                let records = (2..line.args.len())
                    .map(|at| self.repeats.resolve(NameKind::Record, line.text(at)))
                    .collect();
                ShareAction::Acknowledge { kind: *kind, records }
            }
        };
        let within = line.prop_time("within").unwrap_or(Duration::from_secs(60));
        Some(Step::Share(ShareStep { client, action, error: error(line), within }))
    }

    pub(super) fn acquired(&mut self, line: &Line) -> Option<Vec<Expectation>> {
        let client = self.resolve_share_consumer(line)?;
        let partition = self.partition_of(line)?;
        let records: Vec<String> =
            (1..line.args.len()).map(|at| self.repeats.resolve(NameKind::Record, line.text(at))).collect();
        if let Some(deliveries) = line.get("deliveries").filter(|_| records.is_empty()) {
            self.diagnostics.push(
                ScenarioError::new(
                    "`deliveries` cannot be checked without records",
                    deliveries.span,
                    "never checked",
                )
                .help("name the acquired records, or remove `deliveries` to expect none"),
            );
        }
        let deliveries = line.prop_int("deliveries").and_then(|count| i16::try_from(count).ok());
        Some(vec![Expectation::Acquired { client, partition, records, deliveries }])
    }

    fn resolve_share_consumer(&mut self, line: &Line) -> Option<String> {
        let name = line.text(0);
        if self.names.share_consumers.contains(&name) {
            return Some(name);
        }
        let diagnostic = ScenarioError::new(
            format!("unknown share consumer `{name}`"),
            line.args.first()?.span,
            "unknown",
        );
        self.diagnostics.push(if self.names.share_consumers.is_empty() {
            diagnostic.help(format!("declare it first with `share-consumer {name} group=g`"))
        } else {
            diagnostic.suggest(&name, self.names.share_consumers.iter().map(String::as_str))
        });
        None
    }
}
