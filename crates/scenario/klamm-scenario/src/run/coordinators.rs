//! Runs the steps that move a coordinator to a broker of the cluster's choice.

use klamm_common::{NodeId, TopicPartition};
use klamm_world::fault::ClusterFault;
use klamm_world::{FaultError, World};

use super::Runner;
use crate::backend::Backend;
use crate::report::Failure;
use crate::step::Inject;

impl<T: Backend> Runner<T> {
    /// Moves the coordinator of `subject` with the leader change that `plan` chooses.
    pub(super) fn move_coordinator(
        &mut self,
        subject: &str,
        plan: impl FnOnce(&World) -> Result<(TopicPartition, NodeId), FaultError>,
    ) -> Vec<Failure> {
        let planned = self.backend.with_world(|world| plan(world).map_err(|error| error.to_string()));
        let (partition, to) = match planned.unwrap_or_else(|| Err("this requires a klamm cluster".to_owned()))
        {
            Ok(planned) => planned,
            Err(reason) => {
                return vec![Failure::inapplicable(
                    format!("coordinator of {subject}"),
                    "another broker",
                    reason,
                )];
            }
        };
        let fault = ClusterFault::MoveLeader { partition, to }.into();
        let failures = self.inject(&[Inject { name: None, fault, may_not_fire: false }]);
        if failures.is_empty() {
            self.client_results.push(format!("the coordinator of {subject} moved to broker {to}").into());
        }
        failures
    }
}
