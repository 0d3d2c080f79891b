//! Plans the `application` line, and the clients that replace a missing application.

use std::time::Duration;

use super::Planner;
use super::values::LineValues;
use crate::line::Line;
use crate::step::Step;

/// The names of the simulated clients.
const CONSUMER: &str = "application-consumer";
const PRODUCER: &str = "application-producer";

/// What a scenario's `application` line declares.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApplicationSpec {
    /// The group that consumes [`Self::consumes`].
    pub group: Option<String>,
    pub consumes: Option<String>,
    pub produces: Option<String>,
}

impl Planner<'_> {
    pub(super) fn application(&mut self, line: &Line) {
        let [group, consumes, produces] = ["group", "consumes", "produces"].map(|name| line.prop_text(name));
        if self.run.application.is_some() {
            return self.report_error("`application` appears more than once", line.span, "merge the lines");
        }
        if group.is_some() != consumes.is_some() || line.props.is_empty() {
            let message = "an application needs `consumes` with `group`, or `produces`";
            return self.report_error(message, line.span, "for example: consumes=orders group=billing");
        }
        for topic in consumes.iter().chain(&produces) {
            if !self.names.topics.contains_key(topic) {
                return self.unknown_topic(topic, line.span);
            }
        }
        let spec = ApplicationSpec { group, consumes, produces };
        if !self.names.has_application {
            self.simulate_application(line, &spec);
        }
        self.run.application = Some(spec);
    }

    fn simulate_application(&mut self, line: &Line, spec: &ApplicationSpec) {
        let mut lines: Vec<Line> = Vec::new();
        if let (Some(group), Some(topic)) = (spec.group.as_deref(), spec.consumes.as_deref()) {
            lines.push(Line::new("consumer").arg(CONSUMER).prop("group", group).prop("reset", "earliest"));
            lines.push(Line::new("subscribe").arg(CONSUMER).arg(topic));
        }
        if let Some(topic) = spec.produces.as_deref() {
            lines.push(Line::new("producer").arg(PRODUCER).prop("java-defaults", true));
            lines.push(
                Line::new("load").arg(PRODUCER).prop("topic", topic).prop("every", Duration::from_secs(1)),
            );
        }
        let steps: Vec<Step> = lines.iter().filter_map(|line| self.step(line)).collect();
        // The replicas converge between two of its records, so `settle` stays valid.
        self.names.loads.remove(PRODUCER);
        let consumer = spec.group.as_ref().map(|_| CONSUMER.to_owned());
        self.push(line, Step::SimulateApplication { steps, consumer });
    }
}
