//! Accessors for the state of a broker, its replicas and its coordinators. They are read-only,
//! apart from the CRC verification switch.

use std::collections::BTreeMap;

use klamm_common::{NodeId, TopicPartition};
use klamm_coordinator::group::{GroupInspection, GroupLookup, GroupView};
use klamm_coordinator::share_coordinator::progress::ShareProgress;
use klamm_coordinator::transaction::TransactionViews;
use klamm_log::Disk;
use klamm_metadata::MetadataImage;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::ProduceRequest;
use klamm_wire::record::inspect::InspectedProduce;
use klamm_wire::record::recompress::Codecs;
use klamm_wire::{StrBytes, Uuid};

use crate::broker::Broker;
use crate::components::BrokerComponents;
use crate::handlers::produce::codecs::codecs;
use crate::replication::partition::Partition;

/// A broker's view of a partition that it hosts a replica of.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PartitionView {
    /// The topic ID.
    pub topic_id: Uuid,
    /// The leader's ID, or -1 if there is none.
    pub leader: NodeId,
    /// The leader epoch.
    pub leader_epoch: i32,
    /// The replicas, in assignment order.
    pub replicas: Vec<NodeId>,
    /// The in-sync replicas, as last committed by the controller.
    pub isr: Vec<NodeId>,
    /// The local log start offset.
    pub log_start: i64,
    /// The local log end offset.
    pub log_end: i64,
    /// The local high watermark.
    pub high_watermark: i64,
    /// The local last stable offset.
    pub last_stable_offset: i64,
}

impl Broker {
    /// Returns the codecs that the records of a Produce request must be recompressed with before
    /// they are stored, or `None` if they can be stored unchanged. Recompressing in advance moves
    /// that work out of the append.
    pub fn codecs(
        &self,
        request: &ProduceRequest,
        version: i16,
        inspected: &InspectedProduce,
    ) -> Option<Codecs> {
        codecs(&self.components, request, version, inspected)
    }

    /// Returns the number of configuration updates on this broker, and a listener's dynamic
    /// configuration with the listener prefix removed from the keys.
    pub fn listener_config(&self, listener: &str) -> (u64, SortedMap<String, String>) {
        let config = &self.components.services.config;
        (config.update_count(), config.layers().dynamic_listener_config(listener))
    }

    /// Returns this broker's view of a partition that it hosts.
    pub fn partition(&self, topic: &str, partition: i32) -> Option<PartitionView> {
        let name = TopicPartition::new(StrBytes::from_string(topic.to_owned()), partition);
        self.components.replica_manager.replicas.by_name(&name).map(view)
    }

    /// Returns all partitions that this broker hosts, by name.
    pub fn partitions(&self) -> BTreeMap<TopicPartition, PartitionView> {
        self.components.replica_manager.replicas.iter().map(|(_, p)| (p.name.clone(), view(p))).collect()
    }

    /// Returns a group that this broker coordinates.
    pub fn group(&self, id: &StrBytes) -> Option<GroupView> {
        self.components
            .coordinators
            .groups
            .view(id, |topic| self.components.services.metadata().topic_name(topic))
    }

    /// Returns all groups that this broker coordinates, by group ID.
    pub fn groups(&self) -> BTreeMap<StrBytes, GroupView> {
        self.components
            .coordinators
            .groups
            .views(|topic| self.components.services.metadata().topic_name(topic))
    }

    /// Looks up one group in a `__consumer_offsets` partition.
    pub fn look_up_group(&self, partition: i32, group: &StrBytes) -> GroupLookup {
        let name = |topic| self.components.services.metadata().topic_name(topic);
        self.components.coordinators.groups.look_up(partition, group, name)
    }

    /// Returns the state of a group in a `__consumer_offsets` partition, including uncommitted
    /// changes. Returns `None` if this broker is not that partition's coordinator.
    pub fn inspect_group(&self, partition: i32, group: &StrBytes) -> Option<GroupInspection> {
        self.components.coordinators.groups.inspect(partition, group)
    }

    /// Returns the topics that a group's members subscribe to, if this broker knows them.
    pub fn group_subscription(&self, group: &StrBytes) -> Option<SortedSet<StrBytes>> {
        self.components.coordinators.groups.subscription(group)
    }

    /// Returns a share group's progress in the partitions whose share coordinator is this broker.
    pub fn share_progress(&self, group: &StrBytes) -> Vec<(TopicPartition, ShareProgress)> {
        let name = |topic| self.components.services.metadata().topic_name(topic);
        self.components.coordinators.share_coordinator.progress(group, name)
    }

    /// Returns all transactional IDs that this broker coordinates.
    pub fn transactions(&self) -> TransactionViews {
        self.components.coordinators.transactions.views()
    }

    /// Returns `true` if this broker leads a partition of `__transaction_state`, and has loaded it.
    pub fn has_loaded_transactions(&self, partition: i32) -> bool {
        self.components.coordinators.transactions.has_loaded(partition)
    }

    /// Returns this broker's current metadata image.
    pub const fn image(&self) -> &MetadataImage {
        self.components.services.image()
    }

    /// Returns the broker epoch, or -1 before registration.
    pub const fn epoch(&self) -> i64 {
        self.components.services.controller_link.epoch()
    }

    /// Returns the number of pending operations of all kinds. Apart from long polls, it drops to
    /// zero once the load stops.
    pub fn pending_operations(&self) -> usize {
        let BrokerComponents { replica_manager, share, .. } = &self.components;
        replica_manager.delayed_operations()
            + share.persister.len()
            + share.end_offsets.len()
            + share.pending_count()
            + self.requests.verification.len()
    }

    /// Returns the number of open fetch sessions.
    pub fn fetch_sessions(&self) -> usize {
        self.components.replica_manager.sessions.len()
    }

    /// Returns the broker's disk.
    pub fn disk(&self) -> &dyn Disk {
        &*self.components.services.storage.disk
    }

    /// Returns the broker's disk, for running flush jobs and injecting faults.
    pub fn disk_mut(&mut self) -> &mut dyn Disk {
        &mut *self.components.services.storage.disk
    }

    /// Sets whether followers verify the CRC of fetched batches. This is on by default if the disk
    /// [is real](Disk::is_real). With simulated disks and links that cannot corrupt data, there is
    /// nothing to detect.
    pub fn set_verify_crcs(&mut self, verify: bool) {
        self.components.replica_manager.replicas.set_verify_crcs(verify);
    }
}

fn view(partition: &Partition) -> PartitionView {
    PartitionView {
        topic_id: partition.topic_id,
        leader: partition.leader,
        leader_epoch: partition.leader_epoch,
        replicas: partition.replicas.to_vec(),
        isr: partition.isr.to_vec(),
        log_start: partition.log.log_start_offset(),
        log_end: partition.log.log_end_offset(),
        high_watermark: partition.log.high_watermark(),
        last_stable_offset: partition.log.last_stable_offset(),
    }
}
