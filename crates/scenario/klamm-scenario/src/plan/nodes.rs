//! Resolves node ids against the cluster's nodes.

use klamm_common::NodeId;
use klamm_common::trace::phrases::List;

use super::Planner;
use super::values::LineValues;
use crate::error::ScenarioError;
use crate::line::{Line, Span, Value};

impl Planner<'_> {
    pub(super) fn broker(&mut self, line: &Line, at: usize) -> Option<NodeId> {
        let arg = line.args.get(at)?;
        let Value::Int(id) = arg.value else { return None };
        self.resolve_broker(id, arg.span)
    }

    pub(super) fn resolve_broker(&mut self, id: i64, span: Span) -> Option<NodeId> {
        let node = i32::try_from(id).ok().map(NodeId).filter(|node| self.names.brokers.contains(node));
        if node.is_none() {
            let brokers = describe(&self.names.brokers);
            let hint = if id == 0 { "; `cluster first-broker=0` numbers them from 0" } else { "" };
            let message = format!("broker {id} does not exist");
            self.diagnostics.push(
                ScenarioError::new(message, span, "unknown broker")
                    .help(format!("the brokers are {brokers}{hint}")),
            );
        }
        node
    }

    pub(super) fn resolve_node(&mut self, id: i64, span: Span) -> Option<NodeId> {
        let node = i32::try_from(id).ok().map(NodeId);
        let node =
            node.filter(|node| self.names.brokers.contains(node) || self.names.controllers.contains(node));
        if node.is_none() {
            let (brokers, controllers) = (describe(&self.names.brokers), describe(&self.names.controllers));
            let subject = if self.names.controllers.len() == 1 { "controller is" } else { "controllers are" };
            let help = format!("the brokers are {brokers}, the {subject} {controllers}");
            self.diagnostics.push(
                ScenarioError::new(format!("node {id} does not exist"), span, "unknown node").help(help),
            );
        }
        node
    }

    /// Resolves the id of a controller that the line adds, and declares it for later lines.
    pub(super) fn new_controller(&mut self, line: &Line) -> Option<NodeId> {
        let next = self.names.controllers.iter().map(|node| node.0 + 1).max().unwrap_or(100);
        let node = self.new_node(line, "controller", next)?;
        self.names.controllers.insert(node);
        Some(node)
    }

    /// Resolves the id of a broker that the line adds, and declares it for later lines.
    pub(super) fn new_broker(&mut self, line: &Line) -> Option<NodeId> {
        let next = self.names.brokers.iter().map(|node| node.0.saturating_add(1)).max().unwrap_or(1);
        let node = self.new_node(line, "broker", next)?;
        self.names.brokers.insert(node);
        Some(node)
    }

    /// Returns the unused node id in the first argument. An error suggests `next` instead.
    fn new_node(&mut self, line: &Line, role: &str, next: i32) -> Option<NodeId> {
        let arg = line.args.first()?;
        let Value::Int(id) = arg.value else { return None };
        let node = i32::try_from(id).ok().filter(|id| *id >= 0).map(NodeId);
        let is_free =
            |node: &NodeId| !self.names.brokers.contains(node) && !self.names.controllers.contains(node);
        let Some(node) = node.filter(is_free) else {
            let diagnostic = ScenarioError::new(
                format!("cannot use {id} as the id of a new {role}"),
                arg.span,
                "already in use, or negative",
            );
            self.diagnostics.push(diagnostic.help(format!("{next} is available")));
            return None;
        };
        Some(node)
    }

    pub(super) fn broker_prop(&mut self, line: &Line, name: &str) -> Option<NodeId> {
        let (id, span) = (line.prop_int(name)?, line.get(name)?.span);
        self.resolve_broker(id, span)
    }

    /// Resolves the nodes in the arguments.
    pub(super) fn nodes(&mut self, line: &Line) -> Vec<NodeId> {
        ids(line).filter_map(|(id, span)| self.resolve_node(id, span)).collect()
    }

    /// Resolves the brokers in the arguments.
    pub(super) fn brokers(&mut self, line: &Line) -> Vec<NodeId> {
        ids(line).filter_map(|(id, span)| self.resolve_broker(id, span)).collect()
    }

    /// Resolves the brokers in a property: `"1,2,3"`, `2` or `none`.
    pub(super) fn brokers_prop(&mut self, line: &Line, name: &str) -> Option<Vec<NodeId>> {
        let value = line.get(name)?;
        let ids = match &value.value {
            Value::Int(id) => vec![*id],
            Value::Text(text) => {
                crate::syntax::validate::parse_nodes(text)?.into_iter().map(i64::from).collect()
            }
            _ => return None,
        };
        let span = value.span;
        let duplicate = ids.iter().enumerate().find(|(at, id)| ids[..*at].contains(id));
        if let Some((_, id)) = duplicate {
            self.report_error(format!("broker {id} is listed twice"), span, "duplicate id");
        }
        Some(ids.into_iter().filter_map(|id| self.resolve_broker(id, span)).collect())
    }
}

/// Lists node ids, such as `1 to 3` or `1, 2 and 7`.
fn describe(nodes: &klamm_sorted::SortedSet<NodeId>) -> String {
    let ids: Vec<_> = nodes.iter().map(|node| node.0).collect();
    let is_consecutive = ids.windows(2).all(|pair| pair[0] + 1 == pair[1]);
    match ids[..] {
        [first, .., last] if is_consecutive => format!("{first} to {last}"),
        _ => List(&ids).to_string(),
    }
}

/// Returns the arguments that are numbers, with their positions.
fn ids(line: &Line) -> impl Iterator<Item = (i64, Span)> {
    line.args.iter().filter_map(|arg| match arg.value {
        Value::Int(id) => Some((id, arg.span)),
        _ => None,
    })
}
