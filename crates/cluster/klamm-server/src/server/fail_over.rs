//! Fails a partition over to another replica, without waiting for the leader's session to time out.

use std::time::Duration;

use klamm_common::{NodeId, TopicPartition};
use klamm_world::FaultError;
use klamm_world::recipe::{self, ObservedCluster as _};
use tokio::time::timeout;

use super::{Core, NodeError, Server};
use crate::driver::State;
use crate::runtime::enter;

/// An error from [`Server::fail_over`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum FailOverError {
    /// The partition cannot fail over.
    #[error(transparent)]
    Rejected(#[from] FaultError),
    /// The cluster is no longer running.
    #[error(transparent)]
    Node(#[from] NodeError),
    /// The leader has crashed, but no replica took over in time. The message has the cluster's
    /// state.
    #[error("{0}")]
    Timeout(String),
}

impl Server {
    /// Crashes a partition's leader and makes the controller fence it immediately. Returns the new
    /// leader once that broker has applied the change. Does not advance the clock.
    ///
    /// # Errors
    ///
    /// Returns an error without crashing the leader if
    /// [`World::check_fail_over`](klamm_world::World::check_fail_over) fails. Also returns an error
    /// if no replica takes over within `deadline` of real time.
    pub async fn fail_over(
        &self,
        topic: &str,
        partition: i32,
        deadline: Duration,
    ) -> Result<NodeId, FailOverError> {
        enter(self.core.fail_over(&TopicPartition::new(topic.to_owned(), partition), deadline)).await
    }
}

impl Core {
    async fn fail_over(
        &self,
        partition: &TopicPartition,
        deadline: Duration,
    ) -> Result<NodeId, FailOverError> {
        let stage = self.driver.with("fail over", |state| {
            check_running(state)?;
            let stage = recipe::fail_over(partition, state.world.check_fail_over(partition)?);
            state.apply_actions(&stage.actions)?;
            Ok::<_, FailOverError>(stage)
        })?;
        let old = stage.broker;
        self.until_listening(old, false).await;
        let elected = self.driver.wait_for("fail over", |state| match check_running(state) {
            Ok(()) if stage.until.is_met(&state.world) => state.world.new_leader(partition, old).map(Ok),
            Ok(()) => None,
            Err(error) => Some(Err(error)),
        });
        timeout(deadline, elected).await.unwrap_or_else(|_| {
            let message = self.driver.inspect("fail over", |state| timeout_message(state, partition, old));
            Err(FailOverError::Timeout(message))
        })
    }
}

fn check_running(state: &State) -> Result<(), FailOverError> {
    state.dead().map_or(Ok(()), |reason| Err(NodeError::Dead(reason.to_owned()).into()))
}

fn timeout_message(state: &State, partition: &TopicPartition, old: NodeId) -> String {
    let mut status = state.world.status();
    status.partitions.retain(|other, _| other == partition);
    status.groups.clear();
    let clock = if state.clock.is_paused() {
        "; the clock is paused, so delayed messages do not arrive until it is advanced or resumed"
    } else {
        ""
    };
    format!(
        "broker {old} has crashed, but no replica has taken over {partition}; check that the controllers \
         have a quorum and that no fault separates them from the brokers{clock}\n{status}"
    )
}
