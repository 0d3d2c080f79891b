//! Plans expectations about controllers.

use klamm_common::NodeId;
use klamm_common::state::QuorumState;

use super::Planner;
use super::values::LineValues as _;
use crate::expect::{ControllerFact, Expectation};
use crate::line::{Line, Spanned, Value};

impl Planner<'_> {
    pub(super) fn controller(&mut self, line: &Line) -> Option<Vec<Expectation>> {
        let mut facts = Vec::new();
        for (name, _) in &line.props {
            facts.push(match name.as_str() {
                "up" => ControllerFact::Up(line.prop_flag(name)?),
                "active" => ControllerFact::Active(line.prop_flag(name)?),
                "state" => ControllerFact::State(self.quorum_state(line)?),
                "epoch" => ControllerFact::Epoch(line.prop_int(name)?),
                "leader" => ControllerFact::Leader(self.controller_or_none(line)?),
                "log-end" => ControllerFact::LogEnd(line.prop_int(name)?),
                "high-watermark" => ControllerFact::HighWatermark(line.prop_int(name)?),
                _ => continue,
            });
        }
        let mut all = Vec::new();
        for arg in &line.args {
            let controller = self.resolve_controller(arg)?;
            all.push(Expectation::Controller { controller, facts: facts.clone() });
        }
        Some(all)
    }

    pub(super) fn resolve_controller(&mut self, arg: &Spanned) -> Option<NodeId> {
        let Value::Int(id) = arg.value else { return None };
        let controller = self.resolve_node(id, arg.span)?;
        if !self.names.controllers.contains(&controller) {
            self.report_error(format!("node {id} is a broker"), arg.span, "expected a controller");
            return None;
        }
        Some(controller)
    }

    fn quorum_state(&mut self, line: &Line) -> Option<QuorumState> {
        let state = line.prop_text("state")?;
        if let Some(known) = QuorumState::from_name(&state) {
            return Some(known);
        }
        let names: Vec<_> = QuorumState::ALL.iter().map(|known| known.name()).collect();
        self.report_error(
            format!("unknown quorum state `{state}`"),
            line.get("state")?.span,
            format!("expected one of: {}", names.join(", ")),
        );
        None
    }

    fn controller_or_none(&mut self, line: &Line) -> Option<Option<NodeId>> {
        match line.get("leader")?.value {
            Value::Int(_) => self.node_prop(line, "leader").map(Some),
            _ => Some(None),
        }
    }
}
