//! Leader and ISR updates when a broker is fenced, is unfenced, shuts down or loses a directory.

use klamm_common::{NodeId, TopicIdPartition};
use klamm_metadata::record::{BrokerRegistrationChangeRecord, UnregisterBrokerRecord};
use klamm_metadata::{MetadataRecord, PartitionRegistration};
use klamm_wire::Uuid;

use super::default_dir;
use crate::inspect::Candidate;
use crate::partition_change::{Election, PartitionChangeBuilder, has_all_committed_records};
use crate::state::ClusterState;

/// The maximum number of elections in one run of leader rebalancing or of the unclean election
/// task.
const MAX_ELECTIONS_PER_PASS: usize = 1_000;

/// Broker state changes that are not yet reflected in the image.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct LeaderUpdate {
    /// A broker that leaves every ISR and may not lead.
    pub(crate) remove: Option<NodeId>,
    /// A broker that may lead, although it is still fenced in the image.
    pub(crate) add: Option<NodeId>,
    /// A broker that leaves every ISR and ELR and may not lead, because it may have lost records.
    pub(crate) unclean_shutdown: Option<NodeId>,
}

/// A topic's election settings, cached because partitions are processed grouped by topic.
struct TopicSettings {
    topic_id: Uuid,
    unclean: bool,
    min_isr: usize,
}

impl TopicSettings {
    fn of(state: &ClusterState, topic_id: Uuid) -> Option<Self> {
        let unclean = state.unclean_election_enabled(&state.image.topics.by_id(topic_id)?.name);
        Some(Self { topic_id, unclean, min_isr: state.effective_min_isr(topic_id) })
    }
}

/// Adds a record for each of `partitions` that the update changes (`generateLeaderAndIsrUpdates`).
pub(crate) fn update_leaders(
    state: &ClusterState,
    update: LeaderUpdate,
    partitions: &[TopicIdPartition],
    records: &mut Vec<MetadataRecord>,
) {
    for_each_partition(state, partitions, |topic, partition_id| {
        let election = if topic.unclean { Election::Unclean } else { Election::Online };
        let partition = state.image.topics.partition(topic.topic_id, partition_id)?;
        let isr = partition
            .isr
            .iter()
            .copied()
            .filter(|id| Some(*id) != update.remove && Some(*id) != update.unclean_shutdown)
            .collect();
        change(state, topic, partition_id, update, |change| {
            change.election(election).isr(isr).unclean_shutdown(update.unclean_shutdown)
        })
        .map(|record| records.push(record))
    });
}

fn for_each_partition(
    state: &ClusterState,
    partitions: &[TopicIdPartition],
    mut each: impl FnMut(&TopicSettings, i32) -> Option<()>,
) {
    let mut settings: Option<TopicSettings> = None;
    for key in partitions {
        if settings.as_ref().is_none_or(|settings| settings.topic_id != key.topic_id) {
            settings = TopicSettings::of(state, key.topic_id);
        }
        if let Some(settings) = &settings {
            let _ = each(settings, key.partition);
        }
    }
}

fn change(
    state: &ClusterState,
    topic: &TopicSettings,
    partition_id: i32,
    update: LeaderUpdate,
    with: impl for<'a> FnOnce(PartitionChangeBuilder<'a>) -> PartitionChangeBuilder<'a>,
) -> Option<MetadataRecord> {
    let image = &state.image;
    let partition = image.topics.partition(topic.topic_id, partition_id)?;
    let key = TopicIdPartition { topic_id: topic.topic_id, partition: partition_id };
    let acceptable =
        |id: NodeId| !state.is_leader_removed(key) && is_acceptable_leader(state, partition, update, id);
    let default_dir = |id: NodeId| default_dir(&image.cluster, id);
    let rules = state.partition_rules();
    let change = PartitionChangeBuilder::new(partition, &acceptable, &default_dir, topic.min_isr, rules);
    with(change).build(topic.topic_id, partition_id).map(MetadataRecord::PartitionChange)
}

/// Whether a replica's broker can lead: it is active, and the replica's directory is online.
fn is_acceptable_leader(
    state: &ClusterState,
    partition: &PartitionRegistration,
    update: LeaderUpdate,
    id: NodeId,
) -> bool {
    Some(id) != update.remove
        && Some(id) != update.unclean_shutdown
        && (Some(id) == update.add || state.image.cluster.is_active(id))
        && has_online_replica(state, partition.directory(id), id)
}

/// Returns a partition's leader candidates, and whether unclean election is enabled.
pub(crate) fn candidates(
    state: &ClusterState,
    partition: TopicIdPartition,
) -> Option<(Vec<Candidate>, bool)> {
    let topic = TopicSettings::of(state, partition.topic_id)?;
    let partition = state.image.topics.partition(partition.topic_id, partition.partition)?;
    let candidate = |id: &NodeId| Candidate {
        id: *id,
        has_all_committed_records: has_all_committed_records(&partition.isr, &partition.elr, *id),
        is_acceptable_leader: is_acceptable_leader(state, partition, LeaderUpdate::default(), *id),
    };
    Some((partition.replicas.iter().map(candidate).collect(), topic.unclean))
}

/// Whether the directory of a broker's replica is online (`ClusterControlManager.hasOnlineDir`).
pub(super) fn has_online_replica(state: &ClusterState, directory: Option<Uuid>, broker: NodeId) -> bool {
    let registration = state.image.cluster.broker(broker);
    directory.zip(registration).is_some_and(|(directory, broker)| broker.has_online_dir(directory))
}

pub(super) fn registration_change(
    state: &ClusterState,
    id: NodeId,
    with: impl FnOnce(&mut BrokerRegistrationChangeRecord),
) -> Option<MetadataRecord> {
    let broker = state.image.cluster.broker(id)?;
    let mut record = BrokerRegistrationChangeRecord {
        broker_id: id.0,
        broker_epoch: broker.epoch,
        ..BrokerRegistrationChangeRecord::default()
    };
    with(&mut record);
    Some(MetadataRecord::BrokerRegistrationChange(record))
}

/// Fences a broker: removes it from every ISR, then writes the fencing record.
pub(crate) fn broker_fenced(state: &ClusterState, id: NodeId, records: &mut Vec<MetadataRecord>) {
    let update = LeaderUpdate { remove: Some(id), ..LeaderUpdate::default() };
    update_leaders(state, update, &state.index.in_isr(id), records);
    records.extend(registration_change(state, id, |record| record.fenced = 1));
}

/// Unfences a broker, and elects leaders for leaderless partitions where possible.
pub(crate) fn broker_unfenced(state: &ClusterState, id: NodeId, records: &mut Vec<MetadataRecord>) {
    records.extend(registration_change(state, id, |record| record.fenced = -1));
    let update = LeaderUpdate { add: Some(id), ..LeaderUpdate::default() };
    update_leaders(state, update, &state.index.leaderless(), records);
}

/// Starts a broker's controlled shutdown, and moves its leaderships away.
pub(crate) fn broker_in_controlled_shutdown(
    state: &ClusterState,
    id: NodeId,
    records: &mut Vec<MetadataRecord>,
) {
    let already = state.image.cluster.broker(id).is_some_and(|broker| broker.in_controlled_shutdown);
    if !already {
        records.extend(registration_change(state, id, |record| record.in_controlled_shutdown = 1));
    }
    let update = LeaderUpdate { remove: Some(id), ..LeaderUpdate::default() };
    update_leaders(state, update, &state.index.in_isr(id), records);
}

/// Unregisters a broker, and removes it from every ISR and ELR.
pub(crate) fn broker_unregistered(state: &ClusterState, id: NodeId, records: &mut Vec<MetadataRecord>) {
    let Some(broker) = state.image.cluster.broker(id) else { return };
    let update = LeaderUpdate { remove: Some(id), ..LeaderUpdate::default() };
    update_leaders(state, update, &state.index.in_isr(id), records);
    update_leaders(state, update, &state.index.in_elr(id), records);
    let record = UnregisterBrokerRecord { broker_id: id.0, broker_epoch: broker.epoch };
    records.push(MetadataRecord::UnregisterBroker(record));
}

/// Removes a broker's previous incarnation from every ISR when a new one registers. With ELR, an
/// unclean shutdown also removes it from every ELR (KIP-966).
pub(crate) fn broker_shutdown(
    state: &ClusterState,
    id: NodeId,
    clean: bool,
    records: &mut Vec<MetadataRecord>,
) {
    if state.image.features.elr_enabled() && !clean {
        let update = LeaderUpdate { unclean_shutdown: Some(id), ..LeaderUpdate::default() };
        update_leaders(state, update, &state.index.in_isr(id), records);
        update_leaders(state, update, &state.index.in_elr(id), records);
    } else {
        let update = LeaderUpdate { remove: Some(id), ..LeaderUpdate::default() };
        update_leaders(state, update, &state.index.in_isr(id), records);
    }
}

/// Returns the records that remove the leaders of partitions with a fault, and elect those of
/// partitions whose fault is healed.
pub(crate) fn apply_leader_removals(state: &ClusterState) -> Vec<MetadataRecord> {
    let partitions: Vec<_> = state.leader_removals.keys().copied().collect();
    let mut records = Vec::new();
    update_leaders(state, LeaderUpdate::default(), &partitions, &mut records);
    records
}

/// Runs unclean elections for leaderless partitions whose topic allows them
/// (`maybeElectUncleanLeaders`). Returns `true` if there may be more work.
pub(crate) fn elect_unclean_leaders(state: &ClusterState, records: &mut Vec<MetadataRecord>) -> bool {
    elect_all(state, &state.index.leaderless(), Election::Unclean, records)
}

/// Runs elections up to the limit for one pass. Returns `true` if the limit was reached, so there
/// may be more work.
pub(super) fn elect_all(
    state: &ClusterState,
    partitions: &[TopicIdPartition],
    election: Election,
    records: &mut Vec<MetadataRecord>,
) -> bool {
    for_each_partition(state, partitions, |topic, partition_id| {
        if records.len() >= MAX_ELECTIONS_PER_PASS || election == Election::Unclean && !topic.unclean {
            return None;
        }
        let record =
            change(state, topic, partition_id, LeaderUpdate::default(), |change| change.election(election))?;
        records.push(record);
        Some(())
    });
    records.len() >= MAX_ELECTIONS_PER_PASS
}

/// Returns the record for one election, or `None` if nothing would change (`electLeader`).
pub(super) fn elect_leader(
    state: &ClusterState,
    partition: TopicIdPartition,
    election: Election,
) -> Option<MetadataRecord> {
    change_partition(state, partition, |change| change.election(election))
}

/// Returns the record for a change to one partition, using the broker states in the image, or
/// `None` if nothing changes.
pub(super) fn change_partition(
    state: &ClusterState,
    partition: TopicIdPartition,
    with: impl for<'a> FnOnce(PartitionChangeBuilder<'a>) -> PartitionChangeBuilder<'a>,
) -> Option<MetadataRecord> {
    let topic = TopicSettings::of(state, partition.topic_id)?;
    change(state, &topic, partition.partition, LeaderUpdate::default(), with)
}
