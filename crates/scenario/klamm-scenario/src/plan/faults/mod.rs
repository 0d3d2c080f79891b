//! Plans fault injection steps.

mod cluster;
mod disks;
mod network;
mod nodes;
mod recipes;
mod requests;
mod schema_registry;

use klamm_common::NodeId;
use klamm_world::Fault;
use klamm_world::fault::{ClusterFault, LogWork, NetworkFault, NodeFault};

use crate::error::ScenarioError;
use crate::line::{Line, Span};
use crate::plan::repeat::NameKind;
use crate::plan::values::LineValues;
use crate::plan::{Planner, validate};
use crate::step::{Inject, Step};

impl Planner<'_> {
    pub(in crate::plan) fn fault(&mut self, line: &Line) -> Option<Step> {
        let step = self.any_fault(line)?;
        if let Step::Inject(all) = &step {
            self.names.has_active_faults |= all.iter().any(|inject| validate::is_lasting(&inject.fault));
        }
        Some(step)
    }

    fn any_fault(&mut self, line: &Line) -> Option<Step> {
        Some(match line.keyword.as_str() {
            "start" => self.each_node(line, NodeFault::Start),
            "restart" => self.each_node(line, NodeFault::Restart),
            "stop" => match self.each_node(line, NodeFault::Stop) {
                Step::Inject(all) => {
                    Step::Stop(all.into_iter().filter_map(|inject| node_of(&inject.fault)).collect())
                }
                step => step,
            },
            "begin-stop" => self.each_node(line, NodeFault::Stop),
            "crash" => self.each_node(line, NodeFault::Crash),
            "pause" => self.each_node(line, NodeFault::Pause),
            "resume" => self.each_node(line, NodeFault::Resume),
            "power-loss" => self.power_loss(line)?,
            "expire-session" => {
                self.require_controller(line);
                self.each_node(line, NodeFault::ExpireSession)
            }
            "fence" => {
                self.require_controller(line);
                let node = self.broker(line, 0)?;
                self.inject_one(line, Fault::Node { node, fault: NodeFault::Fence })?
            }
            "wrong-certificate" => self.certificate_fault_step(line)?,
            "slow" | "clock-jump" | "drift" | "skew" => self.clock_fault(line)?,
            "cut" => self.cut(line)?,
            "partition-network" => self.partition_network(line)?,
            "delay-link" => self.delay_link(line)?,
            "reset-connections" => {
                let link = self.link_of(line)?;
                self.inject_one(line, NetworkFault::Reset { link }.into())?
            }
            "hold-fetches" => self.hold_fetches(line),
            "release-fetches" => self.release_fetches(line),
            "fault" => self.request_fault(line)?,
            "schema-registry-fault" => self.schema_registry_fault(line)?,
            "disk" => self.disk(line)?,
            "move-leader" => {
                let (partition, to) = (self.partition_at(line, 0)?, self.broker(line, 1)?);
                self.require_controller(line);
                self.check_may_host(to, &partition, line.args.get(1)?.span);
                self.inject_one(line, ClusterFault::MoveLeader { partition, to }.into())?
            }
            "fail-over" => Step::FailOver(self.partition_to_fail_over(line)?),
            "hold-isr" => {
                let partition = self.partition_at(line, 0)?;
                self.inject_one(line, ClusterFault::HoldIsr { partition }.into())?
            }
            "set-isr" => self.set_isr(line)?,
            "roll" => self.log_work(line, LogWork::Roll)?,
            "apply-retention" => self.log_work(line, LogWork::ApplyRetention)?,
            "compact" => self.log_work(line, LogWork::Compact)?,
            "move-coordinator" => {
                let to = self.broker(line, 1)?;
                let group = self.resolve_group(line)?.into();
                self.require_controller(line);
                self.require_coordinators(line);
                self.inject_one(line, ClusterFault::MoveCoordinator { group, to }.into())?
            }
            "add-controller" => {
                let node = self.new_controller(line)?;
                self.inject_one(line, ClusterFault::AddController { node }.into())?
            }
            "force-rebalance" => {
                let group = self.resolve_group(line)?;
                self.require_members(line, &group);
                self.inject_one(line, ClusterFault::ForceRebalance { group: group.into() }.into())?
            }
            "expire-member" => {
                let group = self.resolve_group(line)?;
                self.require_members(line, &group);
                let member = line.text(1).into();
                self.inject_one(line, ClusterFault::ExpireMember { group: group.into(), member }.into())?
            }
            "breakpoint" => self.breakpoint(line)?,
            "await-fired" => Step::AwaitFired {
                name: self.resolve_fault(line, 0)?,
                times: line.prop_int("times").and_then(|times| u64::try_from(times).ok()).unwrap_or(1),
                within: self.names.wait_limit(line),
            },
            "heal" => self.heal(line),
            // This also ignores header keywords, which were handled earlier.
            _ => self.recipe(line)?,
        })
    }

    /// Returns a step that injects one fault, under the name given by `as=`.
    fn inject_one(&mut self, line: &Line, fault: Fault) -> Option<Step> {
        let name = self.optional_fault_name(line);
        Some(Step::Inject(vec![Inject {
            name,
            fault,
            may_not_fire: line.prop_flag("may-not-fire").unwrap_or(false),
        }]))
    }

    /// Declares the name that a line gives with `as=`, if any.
    fn optional_fault_name(&mut self, line: &Line) -> Option<String> {
        Some(self.name_fault(line.prop_text("as")?, line.get("as")?.span))
    }

    /// Declares a fault's name. Returns it with the iteration's number, if it is in `repeat`.
    fn name_fault(&mut self, name: String, span: Span) -> String {
        let name: String = self.repeats.declare(NameKind::Fault, name);
        let is_duplicate = !self.names.faults.insert(name.clone());
        if is_duplicate && (!self.names.allows_name_reuse || self.names.armed.contains(&name)) {
            self.report_error(
                format!("the fault name `{name}` is already used"),
                span,
                "fault names must be unique",
            );
        }
        self.names.armed.insert(name.clone());
        name
    }

    pub(in crate::plan) fn resolve_fault(&mut self, line: &Line, at: usize) -> Option<String> {
        let name = self.repeats.resolve(NameKind::Fault, line.text(at));
        if self.names.faults.contains(&name) {
            return Some(name);
        }
        let diagnostic =
            ScenarioError::new(format!("unknown fault `{name}`"), line.args.get(at)?.span, "not declared");
        self.diagnostics.push(if self.names.faults.is_empty() {
            diagnostic.help("name a fault with `as=`")
        } else {
            diagnostic.suggest(&name, self.names.faults.iter().map(String::as_str))
        });
        None
    }

    fn heal(&mut self, line: &Line) -> Step {
        let mut names = Vec::new();
        for (at, arg) in line.args.iter().enumerate() {
            let Some(name) = self.resolve_fault(line, at) else { continue };
            if !self.names.armed.remove(&name) {
                self.report_error(format!("fault `{name}` is already healed"), arg.span, "not active");
            }
            names.push(name);
        }
        if line.args.is_empty() {
            if !std::mem::take(&mut self.names.has_active_faults) {
                self.report_error("there is nothing to heal", line.span, "no fault is active here");
            }
            self.names.armed.clear();
        }
        Step::Heal(names)
    }
}

const fn node_of(fault: &Fault) -> Option<NodeId> {
    match fault {
        Fault::Node { node, .. } => Some(*node),
        _ => None,
    }
}
