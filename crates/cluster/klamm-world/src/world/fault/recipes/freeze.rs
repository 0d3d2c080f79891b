//! The faults that keep a cluster's stored state from changing by itself.

use klamm_common::{NodeId, TopicPartition};
use klamm_metadata::ConfigResource;
use klamm_wire::{ApiKey, ErrorCode};

use crate::fault::armed::{ExtraFilter, FrozenReplica, ReplicaSituation};
use crate::fault::{Fault, FaultId, RequestAction, RequestMatch};
use crate::input::Output;
use crate::node::Node;
use crate::world::World;

impl World {
    /// Returns the armed fault that holds the nodes' periodic work.
    pub fn freeze(&self) -> Option<FaultId> {
        self.faults.registry.armed().find(|(_, fault)| **fault == Fault::Freeze).map(|(id, _)| id)
    }

    pub(in crate::world::fault) fn end_freeze(&mut self, out: &mut Vec<Output>) {
        for slot in 0..self.slots.len() {
            self.run_step(slot, out, |node, ctx| {
                if let Node::Broker(broker) = node {
                    broker.release_expiry(ctx);
                } else if let Node::Controller(controller) = node {
                    controller.release_periodic_changes(ctx);
                }
            });
        }
    }

    pub(super) fn freeze_replica(&mut self, id: FaultId, broker: NodeId, partition: &TopicPartition) {
        let fetches = RequestMatch::api(ApiKey::Fetch).from_node(broker).topic_partition(partition);
        let error = RequestAction::Error(ErrorCode::UnknownServerError);
        self.arm_request(id, fetches, ExtraFilter::ReplicaFetches, error);
        let replica = FrozenReplica { broker, partition: partition.clone(), situation: None };
        self.faults.frozen_replicas.insert(id, replica);
    }

    /// Ends the faults of a follower's frozen replicas whose situation has changed since the
    /// partition first had a leader.
    pub(in crate::world::fault) fn release_repaired_replicas(
        &mut self,
        follower: NodeId,
        out: &mut Vec<Output>,
    ) {
        let mut replicas = std::mem::take(&mut self.faults.frozen_replicas);
        replicas.retain(|id, _| self.faults.registry.is_armed(*id));
        for (id, replica) in &mut replicas {
            if replica.broker == follower
                && let Some(current) = self.situation(replica)
                && *replica.situation.get_or_insert_with(|| current.clone()) != current
            {
                self.end_fault(*id, out);
            }
        }
        self.faults.frozen_replicas = replicas;
    }

    fn situation(&self, FrozenReplica { broker, partition, .. }: &FrozenReplica) -> Option<ReplicaSituation> {
        let image = self.last_known_metadata()?;
        let registration = image.topics.partition_by_name(&partition.topic, partition.partition)?;
        if !registration.has_leader() {
            return None;
        }
        let mut throttles = Vec::new();
        for resource in [
            ConfigResource::topic(partition.topic.clone()),
            ConfigResource::broker(registration.leader),
            ConfigResource::broker(*broker),
            ConfigResource::broker_default(),
        ] {
            for (key, value) in image.configs.get(&resource).into_iter().flatten() {
                if key.contains(".replication.throttled.") {
                    throttles.push((key.clone(), value.clone()));
                }
            }
        }
        Some(ReplicaSituation {
            incarnation: self.incarnation(*broker)?,
            leader: registration.leader,
            replicas: registration.replicas.to_vec(),
            throttles,
        })
    }
}
