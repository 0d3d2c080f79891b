//! Breakpoints, which hold a node at a named point.

use std::fmt;

use super::BreakpointKind;
use crate::{NodeId, TopicPartition};

/// A breakpoint: holds the work that follows a named point until it is healed (released).
#[derive(Debug, Clone, PartialEq, Eq)]
#[must_use]
pub struct Breakpoint {
    /// The point to stop at.
    pub at: BreakpointKind,
    /// If set, the breakpoint applies only to this node.
    pub node: Option<NodeId>,
    /// If set, the breakpoint applies only to this partition.
    pub partition: Option<TopicPartition>,
    /// The arrival to hold, counted from 1. Later arrivals queue after it.
    pub nth: u32,
}

impl Breakpoint {
    /// Creates a breakpoint that holds the first arrival at a point.
    pub const fn at(at: BreakpointKind) -> Self {
        Self { at, node: None, partition: None, nth: 1 }
    }

    /// Restricts the breakpoint to one node.
    pub const fn node(mut self, node: NodeId) -> Self {
        self.node = Some(node);
        self
    }

    /// Restricts the breakpoint to one partition.
    pub fn partition(mut self, partition: TopicPartition) -> Self {
        self.partition = Some(partition);
        self
    }

    /// Holds the `n`th arrival, counted from 1.
    pub const fn nth(mut self, n: u32) -> Self {
        self.nth = n;
        self
    }
}

impl fmt::Display for Breakpoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "breakpoint {}", self.at)?;
        if let Some(node) = self.node {
            write!(f, " on node {node}")?;
        }
        if let Some(partition) = &self.partition {
            write!(f, " for {partition}")?;
        }
        if self.nth > 1 {
            write!(f, ", arrival {}", self.nth)?;
        }
        Ok(())
    }
}
