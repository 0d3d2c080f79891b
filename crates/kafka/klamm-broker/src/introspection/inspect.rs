//! Read-only views of a broker's replicas, for invariant checkers.

use bytes::Bytes;
use klamm_common::{NodeId, TopicPartition};
use klamm_log::producer_state::ActiveProducer;
use klamm_log::{Disk, EpochEntry, FetchIsolation};
use klamm_metadata::{LeaderRecoveryState, NO_LEADER};
use klamm_wire::Uuid;
use klamm_wire::record::batch::BatchHeader;

use crate::broker::Broker;
use crate::replication::partition::Partition;
use crate::replication::partition::proposal::IsrState;

/// The complete state of one replica. End offsets are exclusive.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReplicaView {
    /// The leader's ID, or -1 if there is none.
    pub leader: NodeId,
    /// The leader epoch.
    pub leader_epoch: i32,
    /// The partition epoch.
    pub partition_epoch: i32,
    /// The replicas, in assignment order.
    pub replicas: Vec<NodeId>,
    /// The last ISR committed by the controller, as known to this broker.
    pub isr: Vec<NodeId>,
    /// Whether the leader is recovering from an unclean election.
    pub leader_recovery_state: LeaderRecoveryState,
    /// The leader-only state, if this broker considers itself the leader.
    pub leading: Option<LeaderView>,
    /// The log start offset.
    pub log_start: i64,
    /// The log end offset.
    pub log_end: i64,
    /// The high watermark.
    pub high_watermark: i64,
    /// The last stable offset.
    pub last_stable: i64,
    /// The start offset of each leader epoch in the log.
    pub epochs: Vec<EpochEntry>,
    /// `min.insync.replicas`, capped at the number of replicas.
    pub effective_min_isr: usize,
    /// Whether compaction may remove records from the log.
    pub compacted: bool,
}

impl Default for ReplicaView {
    /// Returns the view of a replica with no leader and an empty log.
    fn default() -> Self {
        Self {
            leader: NO_LEADER,
            leader_epoch: 0,
            partition_epoch: 0,
            replicas: Vec::new(),
            isr: Vec::new(),
            leader_recovery_state: LeaderRecoveryState::Recovered,
            leading: None,
            log_start: 0,
            log_end: 0,
            high_watermark: 0,
            last_stable: 0,
            epochs: Vec::new(),
            effective_min_isr: 0,
            compacted: false,
        }
    }
}

/// The state that only a partition's leader has.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct LeaderView {
    /// The log end offset at the start of the leader epoch.
    pub epoch_start: i64,
    /// The committed ISR, plus any replica that has been proposed to join it.
    pub maximal_isr: Vec<NodeId>,
    /// Whether an ISR change is in flight.
    pub in_flight: bool,
    /// The leader's view of each follower.
    pub followers: Vec<FollowerView>,
}

/// The leader's view of a follower.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FollowerView {
    /// The follower's broker ID.
    pub id: NodeId,
    /// The follower's last fetch offset, or -1 if it has not fetched.
    pub log_end: i64,
    /// The broker epoch in the follower's last fetch.
    pub broker_epoch: Option<i64>,
}

/// A read-only handle to one replica.
#[derive(Debug, Clone, Copy)]
pub struct ReplicaInspection<'a> {
    partition: &'a Partition,
    disk: &'a dyn Disk,
}

impl Broker {
    /// Returns all replicas of this broker. The order is stable until a replica is added or
    /// removed.
    pub fn inspect(&self) -> impl Iterator<Item = ReplicaInspection<'_>> {
        let disk = &*self.components.services.storage.disk;
        self.components
            .replica_manager
            .replicas
            .iter()
            .map(move |(_, partition)| ReplicaInspection { partition, disk })
    }

    /// Returns the view of one replica, or `None` if this broker does not host it.
    pub fn replica_view(&self, name: &TopicPartition) -> Option<ReplicaView> {
        let partition = self.components.replica_manager.replicas.by_name(name)?;
        Some(ReplicaInspection { partition, disk: &*self.components.services.storage.disk }.view())
    }

    /// Returns a counter that changes in every step in which a [`ReplicaView`] of this broker
    /// changed, or a replica was added or removed.
    pub const fn modification_count(&self) -> u64 {
        self.components.replica_manager.replicas.modification_count()
    }

    /// Returns the replicas that changed since the modification count was `since`, and possibly
    /// others, each with its index in [`Broker::inspect`]. Returns `None` if a replica was added or
    /// removed.
    pub fn inspect_modified(
        &self,
        since: u64,
    ) -> Option<impl Iterator<Item = (usize, ReplicaInspection<'_>)>> {
        let disk = &*self.components.services.storage.disk;
        let modified = self.components.replica_manager.replicas.modified_since(since)?;
        Some(modified.map(move |(index, partition)| (index, ReplicaInspection { partition, disk })))
    }

    /// Returns the followers whose fetch is waiting for records in this broker's purgatory.
    pub fn waiting_followers(&self) -> Vec<NodeId> {
        let mut followers = Vec::new();
        for (_, fetch, _) in self.components.replica_manager.fetch_purgatory.iter() {
            if fetch.requester.params.is_from_follower() {
                followers.push(fetch.requester.params.replica);
            }
        }
        followers
    }

    /// Returns the offset of the first metadata record that this broker has not applied.
    pub fn applied_metadata(&self) -> i64 {
        self.image().provenance.last_contained_offset + 1
    }

    /// Returns the batch headers of the local metadata log, starting with the batch that contains
    /// `from`.
    pub fn metadata_headers(&self, from: i64) -> Vec<BatchHeader> {
        self.components
            .services
            .controller_link
            .metadata
            .log()
            .headers(&*self.components.services.storage.disk, from)
            .unwrap_or_default()
    }

    /// Returns the high watermark of the local metadata log.
    pub const fn metadata_high_watermark(&self) -> i64 {
        self.components.services.controller_link.metadata.log().high_watermark()
    }

    /// Whether any log directory has failed, which takes its replicas offline.
    pub fn is_offline(&self) -> bool {
        self.components.services.storage.dirs.any_offline()
    }
}

impl ReplicaInspection<'_> {
    pub(super) const fn partition(&self) -> &Partition {
        self.partition
    }

    /// Returns the topic ID.
    pub const fn topic_id(&self) -> Uuid {
        self.partition.topic_id
    }

    /// Returns the topic name and partition index.
    pub const fn name(&self) -> &TopicPartition {
        &self.partition.name
    }

    /// Returns a hash that changes whenever the replica's [`ReplicaView`] does, barring collisions.
    pub fn fingerprint(&self) -> u64 {
        let partition = self.partition;
        let offsets = partition.log.offsets();
        let mut fingerprint = 0xcbf2_9ce4_8422_2325_u64;
        let mut mix = |value: i64| {
            fingerprint = (fingerprint ^ value as u64).wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(29);
        };
        mix(i64::from(partition.leader_epoch) << 32 | i64::from(partition.partition_epoch));
        mix(offsets.log_start_offset);
        mix(offsets.log_end_offset);
        mix(offsets.high_watermark);
        mix(offsets.last_stable_offset);
        mix(partition.isr.iter().fold(partition.isr.len() as i64, |sum, id| sum * 31 + i64::from(id.0)));
        mix(i64::from(partition.log.config().min_insync_replicas));
        mix(partition.log.leader_epochs().entries().len() as i64);
        if let Some(leading) = &partition.leader_state {
            mix(i64::from(leading.isr_state.is_inflight()) + 2);
            for remote in &leading.remotes {
                mix(remote.log_end_offset);
                mix(remote.broker_epoch.unwrap_or(-2));
            }
        }
        fingerprint
    }

    /// Returns the replica's complete state.
    pub fn view(&self) -> ReplicaView {
        let mut view = ReplicaView::default();
        self.read_into(&mut view);
        view
    }

    /// Overwrites `view` with the replica's state. This reuses the view's allocations, for callers
    /// that check after every step.
    pub fn read_into(&self, view: &mut ReplicaView) {
        let partition = self.partition;
        let offsets = partition.log.offsets();
        view.leader = partition.leader;
        view.leader_epoch = partition.leader_epoch;
        view.partition_epoch = partition.partition_epoch;
        replace_all(&mut view.replicas, partition.replicas.iter().copied());
        replace_all(&mut view.isr, partition.isr.iter().copied());
        view.leader_recovery_state = partition.leader_recovery_state;
        view.log_start = offsets.log_start_offset;
        view.log_end = offsets.log_end_offset;
        view.high_watermark = offsets.high_watermark;
        view.last_stable = offsets.last_stable_offset;
        replace_all(&mut view.epochs, partition.log.leader_epochs().entries().iter().copied());
        view.effective_min_isr = partition.effective_min_isr();
        view.compacted = partition.log.config().compact;
        let Some(leading) = &partition.leader_state else {
            view.leading = None;
            return;
        };
        let leader_view = view.leading.get_or_insert_default();
        let joining = match &leading.isr_state {
            IsrState::PendingExpand { replica, .. } => Some(*replica),
            _ => None,
        };
        let members = partition.isr.iter().copied().chain(joining);
        leader_view.epoch_start = leading.epoch_start_offset;
        replace_all(&mut leader_view.maximal_isr, members.filter(|id| partition.in_maximal_isr(*id)));
        leader_view.in_flight = leading.isr_state.is_inflight();
        let followers = leading.remotes.iter().map(|remote| FollowerView {
            id: remote.id,
            log_end: remote.log_end_offset,
            broker_epoch: remote.broker_epoch,
        });
        replace_all(&mut leader_view.followers, followers);
    }

    /// Returns the log's batch headers, starting with the batch that contains `from`. Returns an
    /// empty list if the disk cannot be read.
    pub fn headers(&self, from: i64) -> Vec<BatchHeader> {
        self.partition.log.headers(self.disk, from).unwrap_or_default()
    }

    /// Returns up to 1 MiB of raw batches, starting with the one that contains `from`. Returns an
    /// empty list if the disk cannot be read.
    pub fn batches(&self, from: i64) -> Vec<Bytes> {
        let read_into = self.partition.log.read(self.disk, from, 1 << 20, FetchIsolation::LogEnd, true);
        read_into.map(|data| data.records).unwrap_or_default()
    }

    /// Returns the log's active producers.
    pub fn producers(&self) -> Vec<ActiveProducer> {
        self.partition.log.active_producers()
    }
}

fn replace_all<T>(list: &mut Vec<T>, items: impl Iterator<Item = T>) {
    list.clear();
    list.extend(items);
}
