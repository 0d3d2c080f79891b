//! Applies the actions of a [recipe](klamm_world::recipe) to the world.

use klamm_world::fault::NodeFault;
use klamm_world::recipe::Action;
use klamm_world::{Command, Fault, FaultError};

use super::State;

impl State {
    /// Applies the actions of a stage, and stops at the first one that is rejected.
    pub(crate) fn apply_actions(&mut self, actions: &[Action]) -> Result<(), FaultError> {
        for &action in actions {
            match action {
                Action::Stop(broker) => self.end_broker_role(broker, true),
                Action::Crash(broker) => self.end_broker_role(broker, false),
                Action::Start(broker) => self.command(Command::Start(broker)),
                Action::ExpireSession(node) => {
                    self.inject(Fault::Node { node, fault: NodeFault::ExpireSession })?;
                }
            }
        }
        Ok(())
    }
}
