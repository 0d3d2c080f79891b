//! Finds a group's or a transaction's coordinator, and chooses the leader change that moves it to
//! another broker.

use klamm_broker::{TransactionView, partition_for_group};
use klamm_common::{NodeId, TopicPartition};
use klamm_wire::StrBytes;

use super::check::list_known;
use super::cluster::GROUP_METADATA_TOPIC;
use crate::fault::FaultError;
use crate::status::NodeState;
use crate::world::World;

/// The topic that stores transactional ids (`Topic.TRANSACTION_STATE_TOPIC_NAME`).
const TRANSACTION_STATE_TOPIC: &str = "__transaction_state";

impl World {
    /// Returns the leader of a group's partition of `__consumer_offsets`. As with FindCoordinator,
    /// the group does not have to exist.
    ///
    /// # Errors
    ///
    /// Returns an error if that topic does not exist yet, or the partition has no leader.
    pub fn group_coordinator(&self, group: &str) -> Result<NodeId, FaultError> {
        self.coordinator(GROUP_METADATA_TOPIC, "group", group)
    }

    /// Like [`World::group_coordinator`], for a transactional id and `__transaction_state`.
    ///
    /// # Errors
    ///
    /// See [`World::group_coordinator`].
    pub fn transaction_coordinator(&self, transactional_id: &str) -> Result<NodeId, FaultError> {
        self.coordinator(TRANSACTION_STATE_TOPIC, "transactional id", transactional_id)
    }

    fn coordinator(&self, topic: &str, kind: &str, key: &str) -> Result<NodeId, FaultError> {
        let unavailable =
            |reason: String| FaultError::Unavailable(format!("{kind} {key} has no coordinator: {reason}"));
        if self.metadata().is_none() {
            return Err(FaultError::NoController("looked up"));
        }
        let Some(count) = self.topics().get(topic.as_bytes()).copied() else {
            return Err(unavailable(format!("{topic} is created on first use; start a client first")));
        };
        let partition = partition_for_group(key, count);
        let leader = self.partition(topic, partition).and_then(|status| status.leader);
        leader.ok_or_else(|| {
            unavailable(format!("{topic}-{partition} has no leader; start one of its replicas"))
        })
    }

    /// Returns a group's partition of `__consumer_offsets`, and a broker that
    /// [can become its leader](crate::fault::ClusterFault::MoveLeader) and so the coordinator.
    ///
    /// # Errors
    ///
    /// Returns an error if the group does not exist, there is no active controller, or the
    /// partition has no other running in-sync replica.
    pub fn group_coordinator_move(&self, group: &str) -> Result<(TopicPartition, NodeId), FaultError> {
        self.check_group(&group.to_owned().into())?;
        self.coordinator_move_for_any_group(group)
    }

    /// Like [`World::group_coordinator_move`], also for a group that its first member is about to
    /// create.
    ///
    /// # Errors
    ///
    /// Returns an error if there is no active controller, or the partition has no other running
    /// in-sync replica.
    pub fn coordinator_move_for_any_group(
        &self,
        group: &str,
    ) -> Result<(TopicPartition, NodeId), FaultError> {
        let group = StrBytes::from(group.to_owned());
        let partition = self.partition_of_group(&group)?;
        self.coordinator_move(partition, &format!("group {group}"), "offsets.topic.replication.factor")
    }

    /// Like [`World::group_coordinator_move`], for a transactional id and its partition of
    /// `__transaction_state`.
    ///
    /// # Errors
    ///
    /// Returns an error if no producer has initialized the id, there is no active controller, or
    /// the partition has no other running in-sync replica.
    pub fn transaction_coordinator_move(
        &self,
        transactional_id: &str,
    ) -> Result<(TopicPartition, NodeId), FaultError> {
        self.check_transactional_id(&transactional_id.to_owned().into())?;
        let topic = StrBytes::from_static_str(TRANSACTION_STATE_TOPIC);
        let count = self.topics().get(&topic).copied().unwrap_or(1);
        // Both coordinators partition their keys in the same way.
        let partition = TopicPartition::new(topic, partition_for_group(transactional_id, count));
        let subject = format!("transactional id {transactional_id}");
        self.coordinator_move(partition, &subject, "transaction.state.log.replication.factor")
    }

    fn coordinator_move(
        &self,
        partition: TopicPartition,
        subject: &str,
        replication_setting: &str,
    ) -> Result<(TopicPartition, NodeId), FaultError> {
        let controller = self.check_controller("moved")?;
        let status = self.partition(&partition.topic, partition.partition);
        let replicas = status.map(|status| status.replicas).unwrap_or_default();
        let nodes = self.nodes();
        let can_lead = |replica: &NodeId| {
            controller.can_move_leader(&partition, *replica).is_ok()
                && nodes.iter().any(|node| node.node == *replica && node.state == NodeState::Up)
        };
        if let Some(to) = replicas.iter().copied().find(can_lead) {
            return Ok((partition, to));
        }
        let reason = if replicas.len() == 1 {
            format!(
                "{partition} has one replica; use at least 2 brokers, and {replication_setting} of at least 2"
            )
        } else {
            format!("{partition} has no other running in-sync replica; start the other brokers first")
        };
        Err(FaultError::Invalid(format!("cannot move the coordinator of {subject}: {reason}")))
    }

    /// Returns a transactional id's most recent coordinator, and its state there.
    pub(super) fn check_transactional_id(
        &self,
        id: &StrBytes,
    ) -> Result<(NodeId, TransactionView), FaultError> {
        let brokers =
            self.settings.brokers.iter().filter_map(|spec| Some((spec.node, self.broker(spec.node)?)));
        let mut all: Vec<_> = brokers.map(|(node, broker)| (node, broker.transactions())).collect();
        let views = all.iter_mut().filter_map(|(node, views)| Some((*node, views.remove(id)?)));
        views.max_by_key(|(_, view)| view.coordinator_epoch).ok_or_else(|| {
            let known = list_known("transactional ids", all.iter().flat_map(|(_, views)| views.keys()));
            FaultError::Invalid(format!("unknown transactional id {id}; {known}"))
        })
    }
}
