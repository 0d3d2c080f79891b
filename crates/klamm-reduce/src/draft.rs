//! A scenario under construction, with one step on each line.

use std::time::Duration;

use klamm_scenario::{Line, Value};
use klamm_sorted::SortedSet;

/// The name of the client that commits without consuming.
pub(crate) const ADMIN: &str = "admin";

/// A line of a scenario, and what it stands for in the recording.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Step {
    pub(crate) line: Line,
    /// The id of the fault that the line injects.
    pub(crate) fault: Option<u32>,
    /// The offset of the record that the line sends.
    pub(crate) record_offset: Option<i64>,
    /// Whether that is the finding's record, and it was acknowledged.
    pub(crate) must_succeed: bool,
    /// For a line that the recording does not have, a comment on what it stands for.
    pub(crate) stands_for: Option<&'static str>,
}

impl From<Line> for Step {
    fn from(line: Line) -> Self {
        Self { line, fault: None, record_offset: None, must_succeed: false, stands_for: None }
    }
}

impl Step {
    pub(crate) fn advance(time: Duration) -> Self {
        Line::new("advance").arg(time).into()
    }

    /// Returns the duration of an `advance`.
    pub(crate) fn pause(&self) -> Option<Duration> {
        match self.line.args.first()?.value {
            Value::Time(time) if self.line.keyword == "advance" => Some(time),
            _ => None,
        }
    }

    /// Returns `true` if the line describes the cluster.
    pub(crate) fn is_header(&self) -> bool {
        matches!(
            &*self.line.keyword,
            "scenario" | "versions" | "legacy-behavior" | "cluster" | "config" | "topic"
        )
    }

    pub(crate) fn remove_prop(&mut self, name: &str) {
        self.line.props.retain(|(other, _)| other != name);
    }

    pub(crate) fn set_prop(&mut self, name: &str, value: impl Into<Value>) {
        self.remove_prop(name);
        self.line = self.line.clone().prop(name, value);
    }
}

/// The lines of a scenario: its header, its steps, and one expectation.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Draft {
    pub(crate) steps: Vec<Step>,
}

impl Draft {
    pub(crate) fn set_seed(&mut self, seed: i64) {
        for step in self.steps.iter_mut().filter(|step| step.line.keyword == "cluster") {
            step.set_prop("seed", seed);
        }
    }

    /// Removes repeated subscriptions, and merges consecutive pauses.
    pub(crate) fn normalize(&mut self) {
        let mut subscribed = SortedSet::new();
        self.steps.retain(|Step { line, .. }| match &*line.keyword {
            "subscribe" | "assign" => subscribed.insert(line.args[0].value.to_string()),
            "unsubscribe" | "kill-consumer" => subscribed.remove(&line.args[0].value.to_string()),
            _ => true,
        });
        self.steps.dedup_by(|next, previous| {
            let Some((next, first)) = next.pause().zip(previous.pause()) else { return false };
            *previous = Step::advance(first + next);
            true
        });
    }

    /// Replaces the name of a client in all steps.
    pub(crate) fn rename_client(&mut self, old: &Value, new: &Value) {
        for Step { line, .. } in &mut self.steps {
            let name = match &*line.keyword {
                "producer" | "send" | "produce" | "await" | "resend" | "consumer" | "subscribe"
                | "assign" | "unsubscribe" | "kill-consumer" | "poll" | "seek" | "commit" => {
                    line.args.first_mut()
                }
                "expire-member" => line.args.last_mut(),
                _ => line.props.iter_mut().find(|(name, _)| name == "client").map(|(_, value)| value),
            };
            if let Some(name) = name.filter(|name| name.value == *old) {
                name.value = new.clone();
            }
        }
    }

    /// Returns the names of the producers or of the consumers.
    pub(crate) fn clients(&self, keyword: &str) -> Vec<Value> {
        let declarations = self.steps.iter().filter(|step| step.line.keyword == keyword);
        declarations
            .map(|step| step.line.args[0].value.clone())
            .filter(|name| *name != Value::from(ADMIN))
            .collect()
    }

    pub(crate) fn render(&self) -> String {
        let mut text = String::new();
        for step in &self.steps {
            text.push_str(&self.head(&step.line));
            if let Some(child) = step.line.block.first() {
                text.extend([" { ", &self.head(child), "; }"]);
            }
            text.push('\n');
        }
        text
    }

    /// Formats a line. Each recorded offset becomes the number of remaining records below it.
    fn head(&self, line: &Line) -> String {
        let mut line = line.clone();
        for (name, prop) in &mut line.props {
            if let ("offset" | "before" | "below" | "rot", Value::Int(offset)) =
                (name.as_str(), &mut prop.value)
            {
                let offsets = self.steps.iter().filter_map(|step| step.record_offset);
                *offset = offsets.map(|other| i64::from(other < *offset)).sum();
            }
        }
        line.head()
    }
}

/// A builder method for [`Line`].
pub(crate) trait OptionalProp {
    /// Appends a property if it has a value.
    fn optional(self, name: &str, value: Option<impl Into<Value>>) -> Self;
}

impl OptionalProp for Line {
    fn optional(self, name: &str, value: Option<impl Into<Value>>) -> Self {
        match value {
            Some(value) => self.prop(name, value),
            None => self,
        }
    }
}
