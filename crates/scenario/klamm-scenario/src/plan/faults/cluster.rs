//! Plans cluster-level faults and breakpoints.

use klamm_common::TopicPartition;
use klamm_common::breakpoint::BreakpointKind;
use klamm_world::fault::{Breakpoint, ClusterFault, Fault, LogWork};

use crate::error::ScenarioError;
use crate::line::Line;
use crate::plan::Planner;
use crate::plan::values::LineValues;
use crate::step::{Inject, Step};

impl Planner<'_> {
    pub(super) fn log_work(&mut self, line: &Line, work: LogWork) -> Option<Step> {
        let partition = self.partition_at(line, 0)?;
        let fault = Fault::from(ClusterFault::Log { partition, work });
        // A scenario file can show that there is nothing to compact, and its output has the reason.
        let is_file = !self.names.allows_name_reuse;
        let may_not_fire = line.prop_flag("may-not-fire").unwrap_or(is_file);
        Some(Step::Inject(vec![Inject { name: None, fault, may_not_fire }]))
    }

    /// Returns the partition in the first argument, and records that its leader may be down.
    pub(super) fn partition_to_fail_over(&mut self, line: &Line) -> Option<TopicPartition> {
        let partition = self.partition_at(line, 0)?;
        self.require_controller(line);
        let candidates = self.names.replicas.get(&partition).unwrap_or(&self.names.brokers);
        self.names.maybe_down.extend(candidates.iter().copied());
        Some(partition)
    }

    pub(super) fn set_isr(&mut self, line: &Line) -> Option<Step> {
        let partition: TopicPartition = self.partition_at(line, 0)?;
        self.require_controller(line);
        let arg = line.args.get(1)?;
        let ids = crate::syntax::validate::parse_nodes(&line.text(1)).unwrap_or_default();
        let mut isr = Vec::new();
        for id in ids {
            let broker = self.resolve_broker(id.into(), arg.span)?;
            self.check_may_host(broker, &partition, arg.span);
            isr.push(broker);
        }
        if isr.is_empty() {
            self.report_error(
                "an ISR must have at least one member",
                arg.span,
                "the ISR always includes the leader",
            );
        }
        self.inject_one(line, ClusterFault::SetIsr { partition, isr }.into())
    }

    pub(super) fn breakpoint(&mut self, line: &Line) -> Option<Step> {
        let (name, point) = (line.text(0), line.text(1));
        let Ok(at) = point.parse::<BreakpointKind>() else {
            let diagnostic = ScenarioError::new(
                format!("unknown breakpoint `{point}`"),
                line.args.get(1)?.span,
                "unknown breakpoint",
            );
            self.diagnostics
                .push(diagnostic.suggest(&point, BreakpointKind::ALL.iter().map(|point| point.name())));
            return None;
        };
        let mut breakpoint = Breakpoint::at(at);
        if let (Some(id), Some(value)) = (line.prop_int("node"), line.get("node")) {
            let node = self.resolve_node(id, value.span)?;
            self.check_reaches_breakpoint(node, at, value.span);
            breakpoint = breakpoint.node(node);
        }
        if line.get("of").is_some() {
            breakpoint = breakpoint.partition(self.partition_prop(line, "of")?);
        }
        match line.prop_int("nth").map(u32::try_from) {
            None => {}
            Some(Ok(nth)) if nth > 0 => breakpoint = breakpoint.nth(nth),
            Some(_) => {
                self.report_error("`nth` must be at least 1", line.span, "breakpoint hits are counted from 1")
            }
        }
        let name = self.name_fault(name, line.args.first()?.span);
        let may_not_fire = line.prop_flag("may-not-fire").unwrap_or(false);
        Some(Step::Inject(vec![Inject { name: Some(name), fault: breakpoint.into(), may_not_fire }]))
    }
}
