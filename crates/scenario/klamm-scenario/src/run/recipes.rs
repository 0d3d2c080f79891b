//! Carries out the [recipes](klamm_world::recipe) `rolling-restart`, `fail-over` and
//! `recreate-topic`.

use std::time::Duration;

use klamm_common::{NodeId, TopicPartition};
use klamm_world::fault::NodeFault;
use klamm_world::recipe::{self, Action, Condition, ObservedCluster as _, RecreationStage, TopicDefinition};
use klamm_world::{Command, Fault};

use super::step_error::StepError;
use super::{Runner, observe};
use crate::backend::Backend;
use crate::report::Failure;
use crate::step::{AdminOp, Inject, Placement, TopicSpec};

/// The time that a broker gets to shut down and to catch up again, and a topic to be recreated.
const MAINTENANCE_TIMEOUT: Duration = Duration::from_secs(60);
/// The time that a replica gets to take over.
const FAILOVER_TIMEOUT: Duration = Duration::from_secs(30);

impl<T: Backend> Runner<T> {
    pub(super) fn rolling_restart(&mut self) -> Vec<Failure> {
        let timeout = MAINTENANCE_TIMEOUT + self.backend.tolerance();
        for stage in recipe::rolling_restart(&self.backend.brokers()) {
            let failure =
                |actual| vec![Failure::new(format!("broker {}", stage.broker), "a restart", actual)];
            let failures = self.apply(&stage.actions);
            if !failures.is_empty() {
                return failures;
            }
            let is_met = self.wait(timeout, |runner| stage.until.is_met(&runner.observed()));
            if stage.until == Condition::InSync {
                if !is_met || !self.settle_idle_partitions(timeout) {
                    return failure(self.describe_unsettled());
                }
            } else if !is_met {
                return failure("it did not shut down".to_owned());
            }
        }
        Vec::new()
    }

    pub(super) fn fail_over(&mut self, partition: &TopicPartition) -> Vec<Failure> {
        let (subject, expected) = (format!("failover of {partition}"), "a new leader");
        let old = match self.leader_to_crash(partition) {
            Ok(leader) => leader,
            Err(reason) => return vec![Failure::inapplicable(subject, expected, reason)],
        };
        let stage = recipe::fail_over(partition, old);
        let failures = self.apply(&stage.actions);
        if !failures.is_empty() {
            return failures;
        }
        self.wait(FAILOVER_TIMEOUT + self.backend.tolerance(), |runner| {
            stage.until.is_met(&runner.observed())
        });
        let Some(new) = self.observed().new_leader(partition, old) else {
            let timeout = observe::time(FAILOVER_TIMEOUT);
            let actual = format!("broker {old} has crashed, but no replica took over within {timeout}");
            return vec![Failure::new(subject, expected, actual)];
        };
        self.client_results.push(format!("{partition} failed over from broker {old} to broker {new}").into());
        Vec::new()
    }

    /// Returns the partition's leader, or the reason why the partition cannot fail over.
    fn leader_to_crash(&self, partition: &TopicPartition) -> Result<NodeId, String> {
        if let Some(checked) = self.backend.with_world(|world| world.check_fail_over(partition)) {
            return checked.map_err(|error| error.to_string());
        }
        let status = self.backend.partition(&partition.topic, partition.partition);
        status.and_then(|status| status.leader).ok_or_else(|| format!("{partition} has no leader"))
    }

    pub(super) fn recreate_topic(&mut self, name: &str) -> Vec<Failure> {
        let failure = |actual| vec![Failure::new(format!("topic {name}"), "created again", actual)];
        let Some(definition) = self.backend.metadata(|image| TopicDefinition::of(image, name)).flatten()
        else {
            return failure("no active controller has the topic".to_owned());
        };
        let spec = TopicSpec {
            name: name.to_owned(),
            placement: Placement::Manual(definition.replicas),
            configs: definition.configs,
            api_version: None,
        };
        let until = self.backend.now() + MAINTENANCE_TIMEOUT;
        let mut stage = RecreationStage::Delete;
        let mut is_first_request = true;
        loop {
            let request = match stage {
                RecreationStage::Delete => AdminOp::DeleteTopic(name.to_owned()),
                RecreationStage::Create => AdminOp::CreateTopic(spec.clone()),
                RecreationStage::AwaitReady => break,
            };
            let error = self.admin(&request).error;
            let StepError::Kafka(code) = error else { return failure(error.to_string()) };
            let next = match stage.after(code) {
                Some(RecreationStage::Delete) if self.backend.now() >= until => {
                    return failure(code.to_string());
                }
                Some(next) => next,
                None => return failure(code.to_string()),
            };
            // Clients get the time to notice the first deletion. After a later one, they would only
            // create the topic again.
            if is_first_request || stage == RecreationStage::Create {
                self.run_for(self.backend.propagation_delay());
            }
            is_first_request = false;
            stage = next;
        }
        if !self.wait(MAINTENANCE_TIMEOUT, |runner| runner.backend.is_topic_ready(name)) {
            return failure(format!("it is not ready after {}", observe::time(MAINTENANCE_TIMEOUT)));
        }
        Vec::new()
    }

    fn apply(&mut self, actions: &[Action]) -> Vec<Failure> {
        for &action in actions {
            let fault: Fault = match action {
                Action::Stop(broker) => {
                    match self.broker_role_fault(broker, true).zip(self.backend.next_fault_id()) {
                        Some((fault, id)) => {
                            self.backend.command(Command::Inject { id, fault: Box::new(fault) })
                        }
                        None => self.backend.command(Command::Stop(broker)),
                    }
                    continue;
                }
                Action::Crash(node) => self
                    .broker_role_fault(node, false)
                    .unwrap_or_else(|| Fault::Node { node, fault: NodeFault::Crash }),
                Action::Start(node) => Fault::Node { node, fault: NodeFault::Start },
                Action::ExpireSession(node) => Fault::Node { node, fault: NodeFault::ExpireSession },
            };
            let failures = self.inject(&[Inject { name: None, fault, may_not_fire: false }]);
            if !failures.is_empty() {
                return failures;
            }
        }
        Vec::new()
    }

    /// Returns the fault that ends the broker of a combined node without its controller.
    fn broker_role_fault(&self, broker: NodeId, is_graceful: bool) -> Option<Fault> {
        self.backend.with_world(|world| world.broker_role_fault(broker, is_graceful)).flatten()
    }
}
