//! Plans network faults.

use klamm_common::NodeId;
use klamm_wire::ApiKey;
use klamm_world::fault::{CutMode, Link, MessageFilter, NetworkFault, Peer, RequestAction, RequestMatch};

use crate::error::ScenarioError;
use crate::line::{Line, Value};
use crate::plan::Planner;
use crate::plan::values::LineValues;
use crate::step::{Inject, Step};

impl Planner<'_> {
    fn peer(&mut self, line: &Line, at: usize) -> Option<Peer> {
        let arg = line.args.get(at)?;
        match &arg.value {
            Value::Int(id) => self.resolve_node(*id, arg.span).map(Peer::Node),
            Value::Text(text) if text == "clients" => Some(Peer::Clients),
            _ => Some(Peer::Anyone),
        }
    }

    fn link_between(&mut self, line: &Line, from: usize, to: usize) -> Option<Link> {
        let link = Link {
            from: self.peer(line, from)?,
            to: self.peer(line, to)?,
            both_ways: !line.prop_flag("one-way").unwrap_or(false),
        };
        if link.from == link.to && link.from != Peer::Anyone {
            self.report_error(
                format!("{} has no link to itself", link.from),
                line.args.get(to)?.span,
                "same at both ends",
            );
            return None;
        }
        Some(link)
    }

    pub(super) fn link_of(&mut self, line: &Line) -> Option<Link> {
        self.link_between(line, 0, 1)
    }

    pub(super) fn cut(&mut self, line: &Line) -> Option<Step> {
        let messages = match line.prop_text("messages").as_deref() {
            None | Some("all") => MessageFilter::All,
            Some("requests") => MessageFilter::Requests,
            Some("responses") => MessageFilter::Responses,
            Some(other) => {
                let span = line.get("messages")?.span;
                self.report_unknown("message kind", other, span, ["all", "requests", "responses"]);
                return None;
            }
        };
        let name = self.optional_fault_name(line);
        let may_not_fire = line.prop_flag("may-not-fire").unwrap_or(false);
        let mut all = Vec::new();
        for to in 1..line.args.len() {
            let link = self.link_between(line, 0, to)?;
            let fault = NetworkFault::Cut { link, messages, fate: cut_mode(line) }.into();
            all.push(Inject { name: name.clone(), fault, may_not_fire });
        }
        Some(Step::Inject(all))
    }

    pub(super) fn partition_network(&mut self, line: &Line) -> Option<Step> {
        let mut groups: Vec<Vec<Peer>> = Vec::new();
        for (at, arg) in line.args.iter().enumerate() {
            let ids = crate::syntax::validate::parse_nodes(&line.text(at)).unwrap_or_default();
            let mut group = Vec::new();
            for id in ids {
                let peer = Peer::Node(self.resolve_node(id.into(), arg.span)?);
                if group.contains(&peer) || groups.iter().flatten().any(|other| *other == peer) {
                    self.report_error(
                        format!("node {id} is in two groups"),
                        arg.span,
                        "a node can be on only one side",
                    );
                }
                group.push(peer);
            }
            groups.push(group);
        }
        if groups.iter().filter(|group| !group.is_empty()).count() < 2 {
            self.report_error(
                "a network partition requires at least two groups",
                line.span,
                "add another group",
            );
        }
        self.inject_one(line, NetworkFault::Partition { groups, fate: cut_mode(line) }.into())
    }

    pub(super) fn delay_link(&mut self, line: &Line) -> Option<Step> {
        let link = self.link_of(line)?;
        let bytes = line.prop_int("bytes-per-second").and_then(|bytes| u64::try_from(bytes).ok());
        let fault = match (line.prop_time("latency"), line.prop_time("jitter"), bytes) {
            (Some(by), None, None) => NetworkFault::Latency { link, by },
            (None, Some(up_to), None) => NetworkFault::Jitter { link, up_to },
            (None, None, Some(bytes_per_second)) if bytes_per_second > 0 => {
                NetworkFault::Bandwidth { link, bytes_per_second }
            }
            _ => {
                self.diagnostics.push(
                    ScenarioError::new(
                        "`delay-link` requires exactly one of `latency`, `jitter` and \
                         `bytes-per-second`",
                        line.span,
                        "specify exactly one",
                    )
                    .help("for a link with zero bandwidth, use `cut`"),
                );
                return None;
            }
        };
        self.inject_one(line, fault.into())
    }

    pub(super) fn hold_fetches(&mut self, line: &Line) -> Step {
        let may_not_fire = line.prop_flag("may-not-fire").unwrap_or(false);
        let mut all = Vec::new();
        for node in self.brokers(line) {
            let name = held_fetches_name(node);
            if !self.names.armed.insert(name.clone()) {
                self.report_error(
                    format!("the fetches of broker {node} are already held"),
                    line.span,
                    "already held",
                );
            }
            for to in self.names.brokers.iter().filter(|to| **to != node) {
                // Metadata fetches go to controllers and are not affected.
                let fault =
                    RequestMatch::api(ApiKey::Fetch).from_node(node).to(*to).then(RequestAction::Hold).into();
                all.push(Inject { name: Some(name.clone()), fault, may_not_fire });
            }
        }
        Step::Inject(all)
    }

    pub(super) fn release_fetches(&mut self, line: &Line) -> Step {
        let nodes = self.brokers(line);
        let mut names = Vec::new();
        let all: Vec<_> = self.names.brokers.iter().copied().collect();
        for node in if line.args.is_empty() { &all } else { &nodes } {
            let name = held_fetches_name(*node);
            if self.names.armed.remove(&name) {
                names.push(name);
            } else if !line.args.is_empty() {
                self.report_error(
                    format!("the fetches of broker {node} are not held"),
                    line.span,
                    "nothing to release",
                );
            }
        }
        if names.is_empty() && line.args.is_empty() {
            self.report_error("no broker's fetches are held", line.span, "nothing to release");
        }
        Step::Heal(names)
    }
}

/// Returns the name of the fault that holds a broker's fetches.
fn held_fetches_name(node: NodeId) -> String {
    format!("fetches of {node}")
}

fn cut_mode(line: &Line) -> CutMode {
    if line.prop_flag("lost").unwrap_or(false) { CutMode::Lost } else { CutMode::Held }
}
