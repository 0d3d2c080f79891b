//! The requests with which a consumer finds its first position: OffsetFetch, and then ListOffsets
//! if its group has no committed offset.

use klamm_common::{ConnectionId, TopicPartition};
use klamm_metadata::TopicImage;
use klamm_sim_client::rules::offsets::{EARLIEST, LATEST};
use klamm_wire::messages::{
    ListOffsetsRequest, ListOffsetsResponse, OffsetFetchRequest, OffsetFetchResponse,
};
use klamm_wire::{StrBytes, Uuid};

use crate::partitions::Topics;
use crate::{Activity, History, PartitionId, Sequence, copy};

/// A connection's latest OffsetFetch for one group and partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Lookup {
    pub(crate) connection: ConnectionId,
    pub(crate) group: StrBytes,
    pub(crate) sent: Sequence,
    /// The first such request while no member with the client's identity owned the partition. It
    /// may be from a consumer that assigns its partitions manually.
    pub(crate) manual_since: Option<Sequence>,
    /// The committed offset or -1, until a fetch starts there.
    pub(crate) unused_result: Option<i64>,
}

/// A ListOffsets request for one partition that has not succeeded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Listing {
    pub(crate) connection: ConnectionId,
    pub(crate) sent: Sequence,
    timestamp: i64,
}

impl Activity {
    /// Discards the committed offsets that a group's lookups have returned.
    pub(crate) fn discard_lookup_results(&mut self, group: &StrBytes) {
        for lookup in self.lookups.iter_mut().filter(|lookup| lookup.group == *group) {
            lookup.unused_result = None;
        }
    }
}

impl History {
    /// Records an OffsetFetch request. A request for all partitions is ignored, because only admin
    /// clients send it.
    pub(crate) fn on_offset_fetch(
        &mut self,
        topics: Topics<'_>,
        id: ConnectionId,
        request: &OffsetFetchRequest,
    ) {
        for requested in request.topics.iter().flatten() {
            let Some(topic) = topics.find(&requested.name, Uuid::nil()) else { continue };
            self.add_lookups(id, &request.group_id, topic, &requested.partition_indexes);
        }
        for group in &request.groups {
            for requested in group.topics.iter().flatten() {
                let Some(topic) = topics.find(&requested.name, requested.topic_id) else { continue };
                self.add_lookups(id, &group.group_id, topic, &requested.partition_indexes);
            }
        }
    }

    fn add_lookups(&mut self, id: ConnectionId, group: &StrBytes, topic: &TopicImage, indexes: &[i32]) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        connection.add_group(group);
        let (now, group) = (self.now.sequence, copy(group));
        for &index in indexes {
            let Some(partition) = PartitionId::of(topic, index) else { continue };
            let name = TopicPartition::new(topic.name.clone(), index);
            let mut is_owned = false;
            self.members.update_group(&group, |member| {
                if member.identity == connection.identity
                    && let Some(ownership) = member.owned_mut(&name)
                {
                    ownership.offset_fetched.get_or_insert(now);
                    is_owned = true;
                }
            });
            let manual_since = (!is_owned).then_some(now);
            self.partitions.update((partition, &connection.identity), now, |activity| {
                match activity
                    .lookups
                    .iter_mut()
                    .find(|lookup| lookup.connection == id && lookup.group == group)
                {
                    Some(lookup) => {
                        (lookup.sent, lookup.manual_since) = (now, lookup.manual_since.or(manual_since))
                    }
                    None => activity.lookups.push(Lookup {
                        connection: id,
                        group: group.clone(),
                        sent: now,
                        manual_since,
                        unused_result: None,
                    }),
                }
            });
        }
    }

    pub(crate) fn on_offsets_fetched(
        &mut self,
        topics: Topics<'_>,
        id: ConnectionId,
        sent: Sequence,
        response: &OffsetFetchResponse,
    ) {
        for responded in &response.topics {
            let Some(topic) = topics.find(&responded.name, Uuid::nil()) else { continue };
            for data in responded.partitions.iter().filter(|data| data.error_code == 0) {
                let partition = PartitionId::new(topic.id, data.partition_index);
                self.set_lookup_result(id, partition, data.committed_offset, |lookup| lookup.sent == sent);
            }
        }
        for group in &response.groups {
            let is_of_request = |lookup: &Lookup| lookup.sent == sent && lookup.group == group.group_id.0;
            for responded in &group.topics {
                let Some(topic) = topics.find(&responded.name, responded.topic_id) else { continue };
                for data in responded.partitions.iter().filter(|data| data.error_code == 0) {
                    let partition = PartitionId::new(topic.id, data.partition_index);
                    self.set_lookup_result(id, partition, data.committed_offset, is_of_request);
                }
            }
        }
    }

    /// Sets a lookup's result, which replaces the earlier ones of its group, and is used last.
    fn set_lookup_result(
        &mut self,
        id: ConnectionId,
        partition: PartitionId,
        committed: i64,
        is_of_request: impl Fn(&Lookup) -> bool,
    ) {
        let Some(connection) = self.connections.get(&id) else { return };
        let Some(activity) = self.partitions.get_mut(partition, &connection.identity) else { return };
        let Some(index) = activity.lookups.iter().position(is_of_request) else { return };
        let lookup = activity.lookups.remove(index);
        activity.discard_lookup_results(&lookup.group);
        self.last_lookup_result = self.now.sequence;
        activity.lookups.push(Lookup { unused_result: Some(committed), ..lookup });
    }

    pub(crate) fn on_list_offsets(
        &mut self,
        topics: Topics<'_>,
        id: ConnectionId,
        request: &ListOffsetsRequest,
    ) {
        let Some(connection) = self.connections.get(&id) else { return };
        for requested in &request.topics {
            let Some(topic) = topics.find(&requested.name, Uuid::nil()) else { continue };
            for data in &requested.partitions {
                let Some(partition) = PartitionId::of(topic, data.partition_index) else { continue };
                let listing = Listing { connection: id, sent: self.now.sequence, timestamp: data.timestamp };
                self.partitions.update((partition, &connection.identity), listing.sent, |activity| {
                    activity.listings.retain(|earlier| earlier.connection != id);
                    activity.listings.push(listing);
                });
            }
        }
    }

    pub(crate) fn on_offsets_listed(
        &mut self,
        topics: Topics<'_>,
        id: ConnectionId,
        sent: Sequence,
        response: &ListOffsetsResponse,
    ) {
        let Some(connection) = self.connections.get(&id) else { return };
        for responded in &response.topics {
            let Some(topic) = topics.find(&responded.name, Uuid::nil()) else { continue };
            for data in responded.partitions.iter().filter(|data| data.error_code == 0) {
                let partition = PartitionId::new(topic.id, data.partition_index);
                let Some(activity) = self.partitions.get_mut(partition, &connection.identity) else {
                    continue;
                };
                let Some(index) = activity.listings.iter().position(|listing| listing.sent == sent) else {
                    continue;
                };
                match activity.listings.remove(index).timestamp {
                    EARLIEST => activity.earliest_offset = Some(data.offset),
                    LATEST => activity.latest_offset = Some(data.offset),
                    _ => {}
                }
                let name = TopicPartition::new(topic.name.clone(), data.partition_index);
                for key in self.owners.get(&(name.clone(), connection.identity.clone())).into_iter().flatten()
                {
                    if let Some(member) = self.members.get_mut(key)
                        && let Some(ownership) = member.owned_mut(&name)
                        && ownership.offset_fetched.is_some_and(|offset_fetched| offset_fetched < sent)
                    {
                        ownership.offsets_listed.get_or_insert(self.now.sequence);
                    }
                }
            }
        }
    }
}
