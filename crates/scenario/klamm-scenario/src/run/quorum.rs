//! Checks expectations about controllers.

use super::Runner;
use super::check::{Check, node};
use crate::backend::{Backend, Capability};
use crate::expect::ControllerFact;
use crate::report::Failure;
use klamm_common::NodeId;

impl<T: Backend> Runner<T> {
    pub(super) fn check_controller(&self, controller: NodeId, facts: &[ControllerFact]) -> Vec<Failure> {
        let view = self.backend.quorum(controller);
        let active = self.backend.active_controller();
        let mut check = Check::new(format!("controller {controller}"));
        let is_observable = |fact: &&ControllerFact| {
            controller_capability(fact).is_none_or(|capability| self.backend.can_observe(capability))
        };
        for fact in facts.iter().filter(is_observable) {
            match fact {
                ControllerFact::Up(up) => check.flag("up", *up, self.backend.is_up(controller)),
                ControllerFact::Active(is) => {
                    check.flag("active", *is, active == Some(controller));
                }
                ControllerFact::State(state) => {
                    check.text("state", state.name(), view.as_ref().map_or("down", |view| view.state));
                }
                ControllerFact::Epoch(epoch) => {
                    check.number("epoch", *epoch, view.as_ref().map(|view| view.epoch.into()));
                }
                ControllerFact::Leader(leader) => {
                    let known = view.as_ref().map(|view| view.leader).filter(|leader| leader.0 >= 0);
                    check.text("leader", &node(*leader), &node(known));
                }
                ControllerFact::LogEnd(offset) => {
                    check.number("log end", *offset, view.as_ref().map(|view| view.log_end));
                }
                ControllerFact::HighWatermark(offset) => {
                    check.number("high watermark", *offset, view.as_ref().map(|view| view.high_watermark));
                }
            }
        }
        check.failures
    }
}

/// Returns the capability that the backend needs for a controller property, in addition to
/// observing the quorum.
pub(super) const fn controller_capability(fact: &ControllerFact) -> Option<Capability> {
    match fact {
        ControllerFact::State(_) | ControllerFact::HighWatermark(_) => Some(Capability::ControllerState),
        _ => None,
    }
}
