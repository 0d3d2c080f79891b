//! Plans node faults: process state, power loss, slowness and clocks.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_world::Fault;
use klamm_world::fault::{DiskFault, DiskScope, NetworkFault, NodeFault, PowerLossPolicy, WrongCertificate};

use crate::error::ScenarioError;
use crate::line::{Line, Span};
use crate::plan::Planner;
use crate::plan::values::LineValues;
use crate::step::{Inject, Step};

impl Planner<'_> {
    /// Applies a fault to each node. Tracks which nodes are up, down and paused, so that impossible
    /// transitions are rejected here.
    pub(super) fn each_node(&mut self, line: &Line, fault: NodeFault) -> Step {
        let nodes = self.nodes(line);
        for (at, node) in nodes.iter().enumerate() {
            let span = line.args.get(at).map_or(line.span, |arg| arg.span);
            self.transition(*node, fault, line.keyword != "begin-stop", span);
        }
        let inject = |node| Inject { name: None, fault: Fault::Node { node, fault }, may_not_fire: false };
        Step::Inject(nodes.into_iter().map(inject).collect())
    }

    fn transition(&mut self, node: NodeId, fault: NodeFault, waits: bool, span: Span) {
        let (down, paused) = (self.names.down.contains(&node), self.names.paused.contains(&node));
        let may_be_down = self.names.maybe_down.contains(&node) || self.names.may_halt.contains(&node);
        let start_first = format!("start it first with `start {node}`");
        let problem = match fault {
            NodeFault::Start if !down && !may_be_down => {
                Some(("is already running", "nothing to start", None))
            }
            NodeFault::Stop | NodeFault::Crash | NodeFault::PowerLoss | NodeFault::Pause if down => {
                Some(("is already down", "invalid in this state", Some(start_first)))
            }
            NodeFault::Stop | NodeFault::Restart if paused && waits => Some((
                "is paused and cannot shut down gracefully",
                "invalid in this state",
                Some(format!("resume it first with `resume {node}`")),
            )),
            NodeFault::Pause if paused => Some(("is already paused", "invalid in this state", None)),
            NodeFault::Resume if !paused => Some(("is not paused", "nothing to resume", None)),
            NodeFault::ExpireSession if self.names.controllers.contains(&node) => {
                Some(("is a controller and has no broker session", "expected a broker", None))
            }
            _ => None,
        };
        if let Some((what, label, help)) = problem {
            let mut diagnostic = ScenarioError::new(format!("node {node} {what}"), span, label);
            diagnostic.help = help;
            self.diagnostics.push(diagnostic);
        }
        self.track_process(node, fault);
    }

    /// Records the state of a node after a fault, and that of the controller in its process.
    pub(super) fn track_process(&mut self, node: NodeId, fault: NodeFault) {
        if let Some(controller) = self.names.combined.controller_of(node) {
            self.track_process(controller, fault);
        }
        match fault {
            NodeFault::Start | NodeFault::Restart => {
                self.names.down.remove(&node);
                if self.names.maybe_down.remove(&node) {
                    self.names.paused.remove(&node);
                }
            }
            NodeFault::Stop | NodeFault::Crash | NodeFault::PowerLoss => {
                self.names.down.insert(node);
                self.names.paused.remove(&node);
            }
            NodeFault::Pause => {
                self.names.paused.insert(node);
            }
            NodeFault::Resume => {
                self.names.paused.remove(&node);
            }
            _ => {}
        }
    }

    pub(super) fn power_loss(&mut self, line: &Line) -> Option<Step> {
        let mut all = Vec::new();
        let nodes = self.nodes(line);
        let disk = |node, scope, keep| Inject {
            name: None,
            fault: Fault::Disk { node, fault: DiskFault::AtPowerLoss { scope, keep } },
            // Fires only if there is unflushed data.
            may_not_fire: true,
        };
        for child in &line.block {
            let partition = self.partition_at(child, 0)?;
            let span = child.args.first().map_or(child.span, |arg| arg.span);
            for node in &nodes {
                self.check_may_host(*node, &partition, span);
            }
            let Some(offset) = child.prop_int("below") else {
                self.report_error("`survives` requires `below`", child.span, "for example: below=5");
                continue;
            };
            let keep = match child.prop_int("torn-bytes").and_then(|bytes| u64::try_from(bytes).ok()) {
                Some(bytes) => PowerLossPolicy::Torn { offset, bytes },
                None => PowerLossPolicy::UpTo { offset },
            };
            all.extend(nodes.iter().map(|node| disk(*node, DiskScope::Partition(partition.clone()), keep)));
        }
        let survives = match line.prop_text("survives").as_deref() {
            None => None,
            Some("nothing") => Some(PowerLossPolicy::Nothing),
            Some("everything") => Some(PowerLossPolicy::Everything),
            Some(other) => {
                let span = line.get("survives")?.span;
                let diagnostic =
                    ScenarioError::new(format!("invalid value `{other}` for `survives`"), span, "unknown");
                self.diagnostics.push(
                    diagnostic
                        .help("use `nothing` or `everything`, or a block that lists the surviving records"),
                );
                None
            }
        };
        if let Some(keep) = survives {
            all.extend(nodes.iter().map(|node| disk(*node, DiskScope::Everything, keep)));
        }
        if line.prop_flag("silent").unwrap_or(false) {
            let silence =
                |node| Inject { name: None, fault: NetworkFault::silence(node).into(), may_not_fire: false };
            all.extend(nodes.iter().copied().map(silence));
        }
        if let Step::Inject(losses) = self.each_node(line, NodeFault::PowerLoss) {
            all.extend(losses);
        }
        Some(Step::Inject(all))
    }

    pub(super) fn certificate_fault_step(&mut self, line: &Line) -> Option<Step> {
        let (node, kind) = (self.broker(line, 0)?, line.text(1));
        if !self.names.allows_name_reuse && !self.names.has_application {
            let diagnostic = ScenarioError::new(
                "the clients in a scenario file do not use TLS",
                line.span,
                "this would have no effect",
            );
            self.diagnostics.push(diagnostic.help(
                "send this step to a running cluster instead, such as `klamm serve --secure ssl \
                 --http 0`",
            ));
        }
        let Some(certificate_fault) =
            WrongCertificate::ALL.into_iter().find(|certificate_fault| certificate_fault.name() == kind)
        else {
            let span = line.args.get(1)?.span;
            self.report_unknown(
                "certificate fault",
                &kind,
                span,
                WrongCertificate::ALL.map(WrongCertificate::name),
            );
            return None;
        };
        self.inject_one(
            line,
            Fault::Node { node, fault: NodeFault::Certificate { wrong: certificate_fault } },
        )
    }

    pub(super) fn clock_fault(&mut self, line: &Line) -> Option<Step> {
        let node = *self.nodes(line).first()?;
        let millis = |time: Duration| i64::try_from(time.as_millis()).unwrap_or(i64::MAX);
        let fault = match (line.keyword.as_str(), line.prop_time("by"), line.prop_int("ppm")) {
            ("slow", Some(by), _) => Some(NodeFault::Slow { by }),
            ("clock-jump", Some(by), _) => Some(NodeFault::MonotonicClock { by }),
            ("drift", _, Some(ppm)) => {
                i32::try_from(ppm).ok().filter(|ppm| *ppm > -1_000_000).map(|ppm| NodeFault::Drift { ppm })
            }
            ("skew", ..) => match (line.prop_time("ahead"), line.prop_time("behind")) {
                (Some(ahead), None) => Some(NodeFault::WallClock { millis: millis(ahead) }),
                (None, Some(behind)) => Some(NodeFault::WallClock { millis: -millis(behind) }),
                _ => None,
            },
            _ => None,
        };
        let Some(fault) = fault else {
            let needs = match line.keyword.as_str() {
                "drift" => "`ppm`, above -1000000",
                "skew" => "either `ahead` or `behind`",
                _ => "`by`",
            };
            self.report_error(
                format!("`{}` requires {needs}", line.keyword),
                line.span,
                "missing or invalid amount",
            );
            return None;
        };
        self.inject_one(line, Fault::Node { node, fault })
    }
}
