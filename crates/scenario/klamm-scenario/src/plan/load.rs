//! Plans background loads.

use std::time::Duration;

use super::Planner;
use super::values::LineValues;
use crate::error::ScenarioError;
use crate::expect::Expectation;
use crate::line::Line;
use crate::step::{LoadSpec, Step};

impl Planner<'_> {
    pub(super) fn load(&mut self, line: &Line) -> Option<Step> {
        let client = self.resolve_producer(line)?;
        if self.names.transactional.contains(&client) {
            let span = line.args.first()?.span;
            self.diagnostics.push(
                ScenarioError::new(
                    format!("`{client}` is a transactional producer"),
                    span,
                    "a load cannot use transactions",
                )
                .help("use a separate producer without `transactional-id` for the load"),
            );
        }
        let every = line.prop_time("every").unwrap_or(Duration::from_millis(100));
        if every < Duration::from_millis(1) {
            let span = line.get("every").map_or(line.span, |value| value.span);
            self.report_error("a load is limited to 1000 records per second", span, "must be at least 1ms");
        }
        let during = line.prop_time("during");
        self.names.loads.insert(client.clone());
        let mut partitions = 1;
        let to = if let Some(topic) = line.prop_text("topic") {
            if let Some(to) = line.get("to") {
                self.report_error("a load has either `to` or `topic`", to.span, "remove one of them");
            }
            if !self.names.topics.contains_key(&topic) {
                self.unknown_topic(&topic, line.get("topic")?.span);
                return None;
            }
            let first = self.resolve_partition(&format!("{topic}-0"), line.get("topic")?.span)?;
            partitions = self.names.topics.get(&topic).map_or(1, |count| (*count).max(1));
            first
        } else {
            self.partition_prop(line, "to")?
        };
        let prefix = line.prop_text("prefix").unwrap_or_else(|| "load".to_owned());
        let size = self.record_size(line, 1)?;
        let first = line.prop_int("first").map_or(0, i64::unsigned_abs);
        Some(Step::Load {
            client,
            load: LoadSpec { to, partitions, every, during, prefix, first, end: None, size },
        })
    }

    pub(super) fn end_load(&mut self, line: &Line) -> Option<Step> {
        let client = self.resolve_load_producer(line)?;
        let wait = line.prop_flag("wait").unwrap_or(true);
        if let Some(within) = line.get("within").filter(|_| !wait) {
            self.report_error("`within` has no effect with `wait=#false`", within.span, "remove one of them");
        }
        Some(Step::EndLoad { client, wait, within: line.prop_time("within") })
    }

    pub(super) fn load_expectation(&mut self, line: &Line) -> Option<Vec<Expectation>> {
        let client = self.resolve_load_producer(line)?;
        let [at_least, failed, lost] = ["at-least", "failed", "lost"].map(|name| line.prop_int(name));
        Some(vec![Expectation::Load { client, at_least, failed, lost }])
    }

    /// Resolves the producer in the first argument, which must have started a load.
    fn resolve_load_producer(&mut self, line: &Line) -> Option<String> {
        let client = self.resolve_producer(line)?;
        if self.names.loads.contains(&client) {
            return Some(client);
        }
        let span = line.args.first()?.span;
        let diagnostic =
            ScenarioError::new(format!("`{client}` has no background load"), span, "no load was started");
        self.diagnostics.push(diagnostic.help(format!("start one first with `load {client}`")));
        None
    }
}
