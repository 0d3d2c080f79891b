//! The latest Produce request of each connection for each partition.
//!
//! A write needs no attribution. So it is kept with its connection, under the name or the id that
//! the request has, and only a partition's first write looks up the metadata.

use klamm_common::{ConnectionId, TopicPartition};
use klamm_wire::messages::{ProduceRequest, ProduceResponse};
use klamm_wire::{StrBytes, Uuid};

use crate::nodes::Nodes;
use crate::partitions::Topics;
use crate::{History, Identity, Moment, Outcome, Sequence, copy};

/// A batch that a client has sent to a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Write {
    pub connection: ConnectionId,
    pub partition: i32,
    pub sent: Moment,
    pub acks: i16,
    pub outcome: Outcome,
    /// The offset of its first record, if the response has one.
    pub base_offset: Option<i64>,
}

/// The writes to one topic, ordered by partition.
#[derive(Debug, Clone, PartialEq, Eq)]
struct TopicWrites {
    /// The topic id, or 0 if the requests have the name instead.
    id: u128,
    name: StrBytes,
    partitions: Vec<Write>,
}

impl TopicWrites {
    fn find(&self, partition: i32) -> Result<usize, usize> {
        self.partitions.binary_search_by_key(&partition, |write| write.partition)
    }
}

/// The writes of one connection, ordered by topic.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Writes(Vec<TopicWrites>);

impl Writes {
    #[inline(always)]
    fn find(&self, name: &StrBytes, id: Uuid) -> Result<usize, usize> {
        let is_requested = |topic: &TopicWrites| {
            topic.id == id.as_u128() && (topic.id != 0 || topic.name.as_bytes() == name.as_bytes())
        };
        // Most producers write to one topic.
        if self.0.first().is_some_and(is_requested) { Ok(0) } else { self.search(name, id) }
    }

    #[inline(never)]
    fn search(&self, name: &StrBytes, id: Uuid) -> Result<usize, usize> {
        match id.as_u128() {
            0 => self.0.binary_search_by(|topic| {
                topic.id.cmp(&0).then_with(|| topic.name.as_bytes().cmp(name.as_bytes()))
            }),
            id => self.0.binary_search_by_key(&id, |topic| topic.id),
        }
    }

    /// Records a request. Returns the number of new entries.
    #[inline]
    pub(crate) fn on_request(
        &mut self,
        nodes: &dyn Nodes,
        connection: ConnectionId,
        sent: Moment,
        request: &ProduceRequest,
    ) -> usize {
        let mut added = 0;
        for requested in &request.topic_data {
            let (name, id) = (&requested.name.0, requested.topic_id);
            let topic = match self.find(name, id) {
                Ok(index) => &mut self.0[index],
                Err(_) if Topics::of(nodes).find(name, id).is_none() => continue,
                Err(index) => {
                    self.0.insert(
                        index,
                        TopicWrites { id: id.as_u128(), name: copy(name), partitions: Vec::new() },
                    );
                    added += 1;
                    &mut self.0[index]
                }
            };
            for data in &requested.partition_data {
                let (partition, outcome) = (data.index, Outcome::NoResponse);
                let write =
                    Write { connection, partition, sent, acks: request.acks, outcome, base_offset: None };
                let exists = || {
                    Topics::of(nodes).find(name, id).is_some_and(|topic| topic.partition(partition).is_some())
                };
                match topic.find(partition) {
                    Ok(index) => topic.partitions[index] = write,
                    Err(index) if exists() => topic.partitions.insert(index, write),
                    Err(_) => {}
                }
            }
        }
        added
    }

    #[inline]
    pub(crate) fn on_response(&mut self, sent: Sequence, response: &ProduceResponse) {
        for responded in &response.responses {
            // A response that has not been encoded yet can have both the id and the name.
            let found = self.find(&responded.name, responded.topic_id);
            let Ok(index) = found.or_else(|_| self.find(&responded.name, Uuid::nil())) else { continue };
            let topic = &mut self.0[index];
            for data in &responded.partition_responses {
                let Ok(index) = topic.find(data.index) else { continue };
                let write = &mut topic.partitions[index];
                if write.sent.sequence == sent {
                    write.outcome = Outcome::of(data.error_code);
                    write.base_offset = Some(data.base_offset).filter(|offset| *offset >= 0);
                }
            }
        }
    }

    /// Returns the number of topics.
    pub(crate) const fn len(&self) -> usize {
        self.0.len()
    }

    /// Removes the topics that have been deleted.
    pub(crate) fn prune(&mut self, topics: Topics<'_>) {
        self.0.retain(|topic| {
            !topics.is_known() || topics.find(&topic.name, Uuid::from_u128(topic.id)).is_some()
        });
    }
}

impl History {
    /// Returns the partitions whose latest write on a connection has not succeeded, although it
    /// expects a response.
    pub fn unacknowledged_writes(&self, nodes: &dyn Nodes, id: ConnectionId) -> Vec<TopicPartition> {
        let mut partitions = Vec::new();
        for topic in self.connections.get(&id).into_iter().flat_map(|connection| &connection.writes.0) {
            let found = Topics::of(nodes).find(&topic.name, Uuid::from_u128(topic.id));
            let Some(found) = found else { continue };
            for write in topic.partitions.iter().filter(|it| it.acks != 0 && it.outcome != Outcome::Succeeded)
            {
                partitions.push(TopicPartition::new(found.name.clone(), write.partition));
            }
        }
        partitions
    }

    /// Returns a client's latest write to a partition, on any connection that is still known.
    pub fn latest_write(
        &self,
        client: &Identity,
        partition: &TopicPartition,
        topic_id: Uuid,
    ) -> Option<&Write> {
        let mut writes: Vec<&Write> = Vec::new();
        for connection in self.connections.values().filter(|connection| connection.identity == *client) {
            for id in [topic_id, Uuid::nil()] {
                let Ok(index) = connection.writes.find(&partition.topic, id) else { continue };
                let topic = &connection.writes.0[index];
                writes.extend(topic.find(partition.partition).map(|index| &topic.partitions[index]));
            }
        }
        writes.into_iter().max_by_key(|write| write.sent)
    }
}
