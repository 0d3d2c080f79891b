//! Chooses the first leader of an imported partition, and the replicas that follow it.

use klamm_common::{NodeId, TopicPartition};
use klamm_log::Log;
use klamm_metadata::record::PartitionRecord;
use klamm_metadata::{NO_LEADER, PartitionRegistration};
use klamm_server::InitialState;
use klamm_wire::Uuid;
use klamm_world::Fault;

use super::directory_id;
use super::replica::Replica;
use crate::Notes;

/// How the imported brokers start.
pub(super) struct Start {
    /// The brokers that have a directory.
    pub(super) imported: Vec<NodeId>,
    /// Those of them that stay down.
    pub(super) down: Vec<NodeId>,
    pub(super) is_frozen: bool,
    /// Whether the stored ISRs are those of a running cluster. A shutdown shrinks all of them, and
    /// without a metadata log they are assumed.
    pub(super) has_live_isrs: bool,
}

impl Start {
    fn runs(&self, broker: NodeId) -> bool {
        self.imported.contains(&broker) && !self.down.contains(&broker)
    }
}

/// A partition of the metadata, with its imported replicas.
pub(super) struct Partition<'a> {
    pub(super) name: TopicPartition,
    pub(super) topic_id: Uuid,
    pub(super) stored: &'a PartitionRegistration,
    pub(super) replicas: &'a [Replica],
}

impl Partition<'_> {
    /// Returns the replicas that Kafka could elect.
    pub(super) fn electable(&self) -> &[NodeId] {
        let PartitionRegistration { isr, elr, last_known_elr, .. } = self.stored;
        [isr, elr, last_known_elr].into_iter().find(|list| !list.is_empty()).map_or(&[], |list| list)
    }

    /// Returns the most recent log among those that Kafka could elect, or else among all.
    pub(super) fn leader(&self, start: &Start) -> Option<&Replica> {
        self.replicas.iter().rev().max_by_key(|Replica { broker, log, .. }| {
            let rank = (self.electable().contains(broker), start.runs(*broker));
            (rank, log.latest_epoch(), log.log_end_offset(), *broker == self.stored.leader)
        })
    }

    /// Returns the partition's state after a graceful shutdown in which its leader stopped last.
    /// That broker is elected again, and the others rejoin the ISR as usual.
    pub(super) fn record(&self, start: &Start, notes: &mut Notes) -> PartitionRecord {
        let stored = self.stored;
        let ids = |nodes: &[NodeId]| Vec::from_iter(nodes.iter().map(|node| node.0));
        let leader: NodeId = match self.leader(start) {
            Some(leader) => leader.broker,
            None => self.leader_without_log(&start.imported, notes),
        };
        let epochs = self.replicas.iter().filter_map(|replica| replica.log.latest_epoch());
        let mut record = PartitionRecord {
            topic_id: self.topic_id,
            partition_id: self.name.partition,
            replicas: ids(&stored.replicas),
            directories: stored.replicas.iter().copied().map(directory_id).collect(),
            adding_replicas: ids(&stored.adding_replicas),
            removing_replicas: ids(&stored.removing_replicas),
            isr: vec![leader.0],
            leader: NO_LEADER.0,
            leader_epoch: epochs.fold(stored.leader_epoch.max(0), i32::max),
            partition_epoch: stored.partition_epoch.max(0),
            ..PartitionRecord::default()
        };
        let unless_empty = |nodes: &[NodeId]| Some(ids(nodes)).filter(|ids| !ids.is_empty());
        if start.down.contains(&leader) && self.electable().contains(&leader) {
            // The partition stays offline.
            record.isr = ids(&stored.isr);
            record.eligible_leader_replicas = unless_empty(&stored.elr);
            record.last_known_elr = unless_empty(&stored.last_known_elr);
        } else if stored.isr.contains(&leader) {
            let down = Vec::from_iter(stored.elr.iter().copied().filter(|id| start.down.contains(id)));
            record.eligible_leader_replicas = unless_empty(&down);
        }
        record
    }

    /// Adds the replicas that the start waits for, and those that it freezes.
    pub(super) fn add_followers(&self, start: &Start, initial: &mut InitialState) {
        let Some(leader) = self.leader(start).filter(|leader| start.runs(leader.broker)) else { return };
        let end = |log: &Log| (log.latest_epoch(), log.log_end_offset());
        for broker in self.stored.replicas.iter().copied().filter(|broker| start.runs(*broker)) {
            let replica = self.replicas.iter().find(|replica| replica.broker == broker);
            let was_in_sync = if start.has_live_isrs {
                self.stored.isr.contains(&broker)
            } else {
                replica.is_some_and(|replica| end(&replica.log) == end(&leader.log))
            };
            if was_in_sync || broker == leader.broker {
                initial.in_sync.push((self.name.clone(), broker));
            } else if start.is_frozen {
                initial.faults.push(Fault::FreezeReplica { broker, partition: self.name.clone() });
            }
        }
    }

    fn leader_without_log(&self, brokers: &[NodeId], notes: &mut Notes) -> NodeId {
        if let Some(absent) = self.stored.replicas.iter().find(|replica| !brokers.contains(replica)) {
            notes
                .list("these partitions have no leader, because their logs are on other brokers", &self.name);
            return *absent;
        }
        notes.list("these partitions have no directory, and start empty", &self.name);
        self.stored.preferred_replica()
    }
}

/// Returns the offset from which a follower's log differs from the leader's (KIP-279).
pub(super) fn common_end(leader: &Log, follower: &Log) -> i64 {
    let Some(mut epoch) = follower.latest_epoch() else { return follower.log_end_offset() };
    loop {
        epoch = epoch.min(leader.latest_epoch().unwrap_or(-1));
        let Some(leader_end) = leader.end_offset_for_epoch(epoch) else { return leader.log_end_offset() };
        let Some(follower_end) = follower.end_offset_for_epoch(leader_end.epoch) else {
            return leader_end.end_offset;
        };
        if follower_end.epoch == leader_end.epoch {
            return leader_end.end_offset.min(follower_end.end_offset);
        }
        epoch = follower_end.epoch;
    }
}
