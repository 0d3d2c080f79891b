//! The requests with which a consumer finds its first position: OffsetFetch, and then ListOffsets
//! if its group has no committed offset.

use klamm_common::{ConnectionId, TopicPartition};
use klamm_wire::Uuid;
use klamm_wire::messages::{ListOffsetsRequest, ListOffsetsResponse, OffsetFetchRequest};
use klamm_world::World;

use super::{Connection, Consumers, MemberKey, Sequence, Topic, copy};

impl Connection {
    pub(super) fn on_list_offsets(&mut self, world: &World, request: &ListOffsetsRequest, now: Sequence) {
        for requested in &request.topics {
            let Some(topic) = Topic::find(world, &requested.name, Uuid::nil()) else { continue };
            for partition in
                topic.existing(requested.partitions.iter().map(|partition| partition.partition_index))
            {
                self.pending_list_offsets.insert(partition, now);
            }
        }
    }
}

impl Consumers {
    /// Tracks an OffsetFetch request. A request for all partitions is ignored, because only admin
    /// clients send it.
    pub(super) fn on_offset_fetch(
        &mut self,
        world: &World,
        connection: ConnectionId,
        request: &OffsetFetchRequest,
    ) {
        for requested in request.topics.iter().flatten() {
            let Some(topic) = Topic::find(world, &requested.name, Uuid::nil()) else { continue };
            self.track_lookup(
                connection,
                &request.group_id,
                topic.existing(requested.partition_indexes.iter().copied()),
            );
        }
        for group in &request.groups {
            for requested in group.topics.iter().flatten() {
                let Some(topic) = Topic::find(world, &requested.name, requested.topic_id) else { continue };
                self.track_lookup(
                    connection,
                    &group.group_id,
                    topic.existing(requested.partition_indexes.iter().copied()),
                );
            }
        }
    }

    fn track_lookup(
        &mut self,
        id: ConnectionId,
        group: &str,
        partitions: impl Iterator<Item = TopicPartition>,
    ) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        connection.add_group(group);
        let first_key = MemberKey { group: copy(group), id: copy("") };
        for partition in partitions {
            let mut is_owned = false;
            for (key, member) in self.members.range_mut(&first_key..) {
                if key.group != first_key.group {
                    break;
                }
                if member.identity == connection.identity
                    && let Some(ownership) = member.owned_mut(&partition)
                {
                    ownership.offset_fetched.get_or_insert(self.now);
                    is_owned = true;
                }
            }
            if !is_owned {
                connection.manual_lookups.entry(partition).or_insert(self.now);
            }
        }
    }

    pub(super) fn on_offsets_listed(&mut self, id: ConnectionId, response: &ListOffsetsResponse) {
        let Some(connection) = self.connections.get_mut(&id) else { return };
        for topic in &response.topics {
            for listed in topic.partitions.iter().filter(|listed| listed.error_code == 0) {
                let partition = TopicPartition::new(topic.name.0.clone(), listed.partition_index);
                let Some(requested) = connection.pending_list_offsets.remove(&partition) else { continue };
                for member in
                    self.members.values_mut().filter(|member| member.identity == connection.identity)
                {
                    if let Some(ownership) = member.owned_mut(&partition)
                        && ownership.offset_fetched.is_some_and(|offset_fetched| offset_fetched < requested)
                    {
                        ownership.offsets_listed.get_or_insert(self.now);
                    }
                }
            }
        }
    }
}
