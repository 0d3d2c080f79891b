//! A scenario under construction, with one step on each line.

use std::time::Duration;

use crate::syntax::grammar::{self, Keyword, Scope};
use crate::{Line, Value};
use klamm_sorted::SortedSet;

/// The name of the client that commits without consuming.
pub(crate) const ADMIN: &str = "admin";

/// The properties whose values are offsets of the recording, until the draft is rendered.
const RECORDED_OFFSETS: [&str; 4] = ["offset", "before", "below", "rot"];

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
        self.keyword().is_some_and(Keyword::describes_cluster)
    }

    fn keyword(&self) -> Option<&'static Keyword> {
        grammar::keyword(Scope::Step, &self.line.keyword)
    }

    /// Returns the name of the client that the line declares, drives or selects for a fault.
    fn client_mut(&mut self) -> Option<&mut Value> {
        let name = match self.keyword()?.client_position() {
            Some(position) => self.line.args.get_mut(position)?,
            None => &mut self.line.props.iter_mut().find(|(name, _)| name == "client")?.1,
        };
        Some(&mut name.value)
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

    /// Removes the steps that have no effect after others were removed.
    pub(crate) fn normalize(&mut self) {
        self.remove_repeated_subscriptions();
        self.merge_pauses();
    }

    fn remove_repeated_subscriptions(&mut self) {
        let mut subscribed = SortedSet::new();
        self.steps.retain_mut(|step| {
            let Some(client) = step.client_mut().map(|name| name.to_string()) else { return true };
            match &*step.line.keyword {
                "subscribe" | "assign" => subscribed.insert(client),
                "unsubscribe" | "kill-consumer" => subscribed.remove(&client),
                _ => true,
            }
        });
    }

    fn merge_pauses(&mut self) {
        let mut merged: Vec<Step> = Vec::new();
        for step in self.steps.drain(..) {
            if let Some(pause) = step.pause()
                && let Some(previous) = merged.last_mut()
                && let Some(previous_pause) = previous.pause()
            {
                *previous = Step::advance(previous_pause + pause);
            } else {
                merged.push(step);
            }
        }
        self.steps = merged;
    }

    /// Replaces the name of a client in all steps.
    pub(crate) fn rename_client(&mut self, old: &Value, new: &Value) {
        for step in &mut self.steps {
            if let Some(name) = step.client_mut()
                && name == old
            {
                *name = new.clone();
            }
        }
    }

    /// Returns the names that a keyword, `producer` or `consumer`, declares, except for [`ADMIN`].
    pub(crate) fn clients(&self, keyword: &str) -> Vec<Value> {
        let mut names = Vec::new();
        for Step { line, .. } in &self.steps {
            if line.keyword == keyword
                && let Some(name) = line.args.first()
                && name.value != Value::from(ADMIN)
            {
                names.push(name.value.clone());
            }
        }
        names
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
            if RECORDED_OFFSETS.contains(&name.as_str())
                && let Value::Int(offset) = &mut prop.value
            {
                *offset = self.records_below(*offset);
            }
        }
        line.head()
    }

    fn records_below(&self, offset: i64) -> i64 {
        let mut count = 0;
        for step in &self.steps {
            if step.record_offset.is_some_and(|recorded| recorded < offset) {
                count += 1;
            }
        }
        count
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
