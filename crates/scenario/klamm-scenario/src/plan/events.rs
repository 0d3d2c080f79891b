//! Parses trace event patterns.

use klamm_common::{EventKind, TraceKind};

use super::Planner;
use super::values::LineValues;
use crate::error::ScenarioError;
use crate::event_pattern::EventPattern;
use crate::expect::Expectation;
use crate::line::Line;
use crate::syntax::nearest;

impl Planner<'_> {
    /// Parses a line that names one event.
    pub(super) fn one_event(&mut self, line: &Line) -> Option<EventPattern> {
        let mut event = EventPattern::new(self.event_kind(line, 0)?);
        if line.args.len() > 1 {
            event.text = Some(line.text(1));
        }
        if line.get("of").is_some() {
            event.partition = Some(self.partition_of(line)?);
        }
        event.node = self.node_prop(line, "node");
        Some(event)
    }

    /// Parses two events, each a kind followed by an optional text.
    pub(super) fn happened_before(&mut self, line: &Line) -> Option<Vec<Expectation>> {
        let mut events: Vec<EventPattern> = Vec::new();
        let mut texts = 0;
        for (at, arg) in line.args.iter().enumerate() {
            let text = line.text(at);
            let is_kind = nearest(&text, TraceKind::NAMES.iter().copied()).is_some();
            match events.pop() {
                Some(event) if !is_kind && texts == 0 => {
                    events.push(EventPattern { text: Some(text), ..event });
                    texts = 1;
                }
                last => {
                    events.extend(last);
                    events.push(EventPattern::new(self.event_kind(line, at)?));
                    texts = 0;
                }
            }
            if events.len() > 2 {
                self.report_error(
                    "`happened-before` takes exactly two events",
                    arg.span,
                    "unexpected third event",
                );
                return None;
            }
        }
        let [first, second] = <[EventPattern; 2]>::try_from(events)
            .map_err(|_| {
                self.diagnostics.push(
                    ScenarioError::new(
                        "`happened-before` takes exactly two events",
                        line.span,
                        "missing the second event",
                    )
                    .help("for example: happened-before LeaderElected \"leader 2\" BecameLeader"),
                );
            })
            .ok()?;
        Some(vec![Expectation::HappenedBefore { first, second }])
    }

    fn event_kind(&mut self, line: &Line, at: usize) -> Option<EventKind> {
        let name = line.text(at);
        if let Ok(kind) = name.parse() {
            return Some(kind);
        }
        let diagnostic = ScenarioError::new(
            format!("unknown trace event `{name}`"),
            line.args.get(at)?.span,
            "unknown event kind",
        );
        let near = nearest(&name, TraceKind::NAMES.iter().copied()).is_some();
        self.diagnostics.push(if near {
            diagnostic.suggest(&name, TraceKind::NAMES.iter().copied())
        } else {
            diagnostic.help(format!("expected one of: {}", TraceKind::NAMES.join(", ")))
        });
        None
    }
}
