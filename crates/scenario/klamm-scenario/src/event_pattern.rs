//! The trace events that an expectation searches for.

use std::fmt;

use klamm_common::{EventKind, NodeId, TopicPartition, TraceEvent, TracePattern};

use crate::syntax::former_line::line_contains;

/// Unlike a [`TracePattern`], this also matches the wording that a line had in earlier releases.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct EventPattern {
    pub(crate) kind: EventKind,
    pub(crate) text: Option<String>,
    pub(crate) partition: Option<TopicPartition>,
    pub(crate) node: Option<NodeId>,
}

impl EventPattern {
    pub(crate) const fn new(kind: EventKind) -> Self {
        Self { kind, text: None, partition: None, node: None }
    }

    pub(crate) fn matches(&self, event: &TraceEvent) -> bool {
        event.kind.kind() == self.kind && self.failed_conditions(event) == 0
    }

    /// Returns whether an event fails exactly one condition. An event of another kind counts only
    /// if the pattern has a text.
    pub(crate) fn nearly_matches(&self, event: &TraceEvent) -> bool {
        if event.kind.kind() == self.kind {
            self.failed_conditions(event) == 1
        } else {
            self.text.is_some() && self.failed_conditions(event) == 0
        }
    }

    /// Counts the conditions other than the kind that an event fails.
    fn failed_conditions(&self, event: &TraceEvent) -> usize {
        let lacks_text = self.text.as_deref().is_some_and(|text| !line_contains(&event.kind, text));
        let is_elsewhere = self.partition.is_some() && event.kind.partition() != self.partition.as_ref();
        let is_on_other_node = self.node.is_some() && event.node != self.node;
        usize::from(lacks_text) + usize::from(is_elsewhere) + usize::from(is_on_other_node)
    }
}

impl fmt::Display for EventPattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut pattern = TracePattern::kind(self.kind);
        if let Some(text) = &self.text {
            pattern = pattern.text(text);
        }
        if let Some(TopicPartition { topic, partition }) = &self.partition {
            pattern = pattern.partition(topic.to_string(), *partition);
        }
        if let Some(node) = self.node {
            pattern = pattern.node(node);
        }
        pattern.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use klamm_common::{EventId, Timestamp, TraceKind};

    use super::*;

    #[test]
    fn near_match_fails_exactly_one_condition() {
        let kind = TraceKind::HighWatermarkMoved { partition: TopicPartition::new("t", 3), from: 1, to: 2 };
        let event =
            TraceEvent { id: EventId(1), cause: None, at: Timestamp(50), node: Some(NodeId(2)), kind };
        let pattern = |kind, text: Option<&str>, partition, node| EventPattern {
            kind,
            text: text.map(str::to_owned),
            partition: Some(TopicPartition::new("t", partition)),
            node: Some(NodeId(node)),
        };
        let (moved, appended) = (EventKind::HighWatermarkMoved, EventKind::Appended);
        for (pattern, matches, nearly_matches) in [
            (pattern(moved, Some("1 -> 2"), 3, 2), true, false),
            (pattern(moved, Some("1 -> 2"), 2, 2), false, true),
            (pattern(moved, Some("1 -> 3"), 3, 2), false, true),
            (pattern(moved, None, 3, 1), false, true),
            (pattern(appended, Some("1 -> 2"), 3, 2), false, true),
            (pattern(appended, None, 3, 2), false, false),
            (pattern(moved, Some("1 -> 3"), 3, 1), false, false),
        ] {
            let actual = (pattern.matches(&event), pattern.nearly_matches(&event));
            assert_eq!(actual, (matches, nearly_matches), "{pattern}");
        }
    }
}
