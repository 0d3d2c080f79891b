//! Undoes what a test has done to a cluster's faults, nodes and clock, and keeps its data.

use std::time::Duration;

use klamm_common::NodeId;
use klamm_metadata::{MetadataImage, PartitionRegistration};
use klamm_wire::messages::ElectLeadersRequest;
use klamm_wire::{ApiKey, Request};
use klamm_world::fault::NodeFault;
use klamm_world::recipe::Condition;
use klamm_world::{Fault, NodeRole, NodeState, NodeStatus, World};
use tokio::time::timeout;

use super::{Core, NodeError, Server};
use crate::driver::State;
use crate::net::local_request::send_request;
use crate::runtime::enter;
use crate::scopes::Disturbances;
use crate::topics::live_broker;

/// The real time for which the cluster may recover by itself before its clock is advanced.
const CHECK_INTERVAL: Duration = Duration::from_millis(2);
/// The amount by which the clock is advanced each time, to skip heartbeat intervals and backoffs.
const FAST_FORWARD_STEP: Duration = Duration::from_millis(100);
/// The maximum number of such steps.
const MAX_FAST_FORWARD_STEPS: u32 = 600;
/// The default of `replica.fetch.backoff.ms`, for which a follower waits after a disconnect.
const FETCH_BACKOFF: Duration = Duration::from_secs(1);
/// The ElectLeaders version to use.
const ELECT_LEADERS_VERSION: i16 = 2;

/// An error from [`Server::restore`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RestoreError {
    /// A node did not start, or the cluster is no longer running.
    #[error(transparent)]
    Node(#[from] NodeError),
    /// The cluster did not recover in time. The message has its state.
    #[error("{0}")]
    Timeout(String),
}

impl Server {
    /// Heals all faults, starts all nodes and lets the clock run at normal speed. Returns once
    /// every replica is in its ISR and every partition has its preferred leader.
    ///
    /// Topics, groups and connections remain. If the cluster has to recover, its clock is advanced
    /// by up to a minute, and typically by a few seconds. Within a [test](Server::begin_test), the
    /// faults, the stopped nodes and the clock settings from before that test remain.
    ///
    /// # Errors
    ///
    /// Returns an error if a node does not start, or if the cluster has not recovered within
    /// `deadline` of real time.
    pub async fn restore(&self, deadline: Duration) -> Result<(), RestoreError> {
        self.end_fault_replay();
        let outer = self.core.driver.read(|state| state.scopes.innermost().map(|test| test.outer.clone()));
        enter(self.core.restore(deadline, &outer.unwrap_or_default())).await
    }

    /// Heals all faults and links. Unlike [`Server::restore`], this does not start the stopped
    /// nodes or move the clock.
    pub fn heal_everything(&self) {
        self.core.driver.with("heal", |state| state.heal_except(&Disturbances::default()));
    }
}

impl Core {
    /// Undoes everything but the `kept` disturbances.
    async fn restore(&self, deadline: Duration, kept: &Disturbances) -> Result<(), RestoreError> {
        if self.driver.with("restore", |state| state.heal_except(kept)) {
            self.driver.advance(FETCH_BACKOFF, || true);
        }
        self.driver.set_clock(|clock| {
            clock.set_scale(kept.clock_scale.unwrap_or(1.0));
            if !kept.is_clock_paused {
                clock.resume();
            }
        });
        let recovered = async {
            tokio::select! {
                biased;
                result = self.recover(kept) => result,
                () = self.skip_backoffs() => Ok(()),
            }
        };
        match timeout(deadline, recovered).await {
            Ok(result) => Ok(result?),
            Err(_) => Err(RestoreError::Timeout(format!(
                "all faults are healed, but the cluster has not recovered; reset it, or start a new one\n{}",
                self.driver.inspect("restore", |state| crate::summarize_state(&state.world))
            ))),
        }
    }

    async fn recover(&self, kept: &Disturbances) -> Result<(), NodeError> {
        let must_start = |node: &NodeStatus| !node.up && !kept.stopped_nodes.contains(&node.node);
        for node in self.nodes(NodeRole::Controller).into_iter().filter(must_start) {
            self.start_node(node.node).await?;
        }
        if kept.prevents_recovery {
            for node in self.nodes(NodeRole::Broker).into_iter().filter(must_start) {
                self.start_node(node.node).await?;
            }
            return Ok(());
        }
        self.until(|world| world.active_controller().is_some()).await?;
        for broker in self.nodes(NodeRole::Broker) {
            // Only a restart brings a log directory back online.
            if self.driver.inspect("restore", |state| has_offline_log_dir(&state.world, broker.node)) {
                self.driver.with("restore", |state| state.end_broker_role(broker.node, false));
                self.until_down(broker.node).await?;
            }
        }
        let is_absent = |node: &NodeStatus| matches!(node.state, NodeState::Down | NodeState::Waiting);
        for NodeStatus { node, .. } in self.nodes(NodeRole::Broker).into_iter().filter(is_absent) {
            // A broker cannot register while its previous incarnation has a session. If this fault
            // is rejected, the session times out instead.
            let fault = Fault::Node { node, fault: NodeFault::ExpireSession };
            let _ = self.driver.with("restore", |state| state.inject(fault));
        }
        loop {
            // A node that was shutting down stops only now.
            self.until(|world| has_recovered(world) || first_stopped(world).is_some()).await?;
            if let Some(node) = self.driver.inspect("restore", |state| first_stopped(&state.world)) {
                self.start_node(node).await?;
            } else if self.driver.inspect("restore", |state| is_restored(&state.world)) {
                return Ok(());
            } else {
                self.elect_preferred_leaders().await;
                tokio::time::sleep(CHECK_INTERVAL).await;
            }
        }
    }

    /// Advances the clock in steps, and never returns.
    async fn skip_backoffs(&self) {
        for _ in 0..MAX_FAST_FORWARD_STEPS {
            tokio::time::sleep(CHECK_INTERVAL).await;
            self.driver.advance(FAST_FORWARD_STEP, || true);
        }
        std::future::pending::<()>().await;
    }

    /// Requests a preferred leader election for all partitions. The caller checks the result.
    async fn elect_preferred_leaders(&self) {
        let Some(broker) = self.driver.inspect("restore", |state| live_broker(&state.world)) else { return };
        let request = Request::ElectLeaders(ElectLeadersRequest::default().with_topic_partitions(None));
        send_request(&self.driver, broker, ApiKey::ElectLeaders, ELECT_LEADERS_VERSION, request).await;
    }

    fn nodes(&self, role: NodeRole) -> Vec<NodeStatus> {
        let mut nodes = self.driver.inspect("restore", |state| state.world.nodes());
        nodes.retain(|node| node.role == role);
        nodes
    }

    /// Waits for a condition, or fails if the cluster stops first.
    async fn until(&self, condition: impl Fn(&World) -> bool) -> Result<(), NodeError> {
        let check = |state: &mut State| match state.dead() {
            Some(reason) => Some(Err(NodeError::Dead(reason.to_owned()))),
            None => condition(&state.world).then_some(Ok(())),
        };
        self.driver.wait_for("restore", check).await
    }
}

fn first_stopped(world: &World) -> Option<NodeId> {
    world.nodes().iter().find(|node| !node.up).map(|node| node.node)
}

fn has_offline_log_dir(world: &World, broker: NodeId) -> bool {
    world.metric("OfflineLogDirectoryCount", Some(broker)).is_ok_and(|metric| metric.value > 0.0)
}

/// Returns whether all nodes serve requests with the current metadata, and all replicas are
/// [in sync](Condition::InSync).
pub(super) fn has_recovered(world: &World) -> bool {
    let is_known =
        |metadata: &MetadataImage| world.metadata_known() >= metadata.provenance.last_contained_offset;
    world.is_ready() && world.metadata().is_some_and(is_known) && Condition::InSync.is_met(world)
}

/// Returns whether the cluster is in sync and no preferred leader is waiting to be elected.
fn is_restored(world: &World) -> bool {
    let has_preferred_leader = |partition: &PartitionRegistration| {
        partition.replicas.first().is_none_or(|it| *it == partition.leader || !partition.isr.contains(it))
    };
    has_recovered(world) && world.metadata().is_some_and(|image| all_partitions(image, has_preferred_leader))
}

fn all_partitions(metadata: &MetadataImage, condition: impl Fn(&PartitionRegistration) -> bool) -> bool {
    metadata.topics.iter().all(|topic| topic.iter().all(|(_, partition)| condition(partition)))
}
