//! The latest fetch of each connection in each partition, including those of fetch sessions
//! (KIP-227).

use bytes::Bytes;
use klamm_broker::ReplicaView;
use klamm_common::{ConnectionId, NodeId};
use klamm_sorted::SortedSet;
use klamm_wire::messages::FetchRequest;
use klamm_wire::{BatchHeader, ErrorCode, FetchResponse, StrBytes};

use crate::event::ClientRequest;
use crate::nodes::Nodes;
use crate::partitions::Topics;
use crate::{History, Outcome, PartitionId, Sequence};

/// The replica id of consumers (`FetchRequest.CONSUMER_REPLICA_ID`). Replicas have their broker's
/// id, and tools that inspect a log have -2.
const CONSUMER_REPLICA_ID: i32 = -1;

/// A connection's latest fetch of one partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fetch {
    pub connection: ConnectionId,
    pub broker: NodeId,
    /// The first and the latest request for the partition on this connection.
    pub first: Sequence,
    pub last: Sequence,
    /// The request before `last`, or 0.
    pub(crate) previous: Sequence,
    /// The fetch offset.
    pub offset: i64,
    /// The offset after the records that were returned for `offset`.
    pub next: i64,
    pub outcome: Outcome,
    /// The read replica to which the response has sent its consumer (KIP-392).
    pub redirected_to: Option<NodeId>,
    /// The fetch offset at which its consumer first received records.
    pub first_received: Option<i64>,
    /// The leader epoch of the batch before `next`, if the consumer has received it.
    pub(crate) leader_epoch: Option<i32>,
    /// The group whose committed offset it follows from. See `origin.rs`.
    pub group: Option<StrBytes>,
    /// Whether its consumer has continued on another connection.
    pub(crate) has_moved: bool,
}

impl Fetch {
    /// Returns the offset after the records of a leader's log that the consumer has fetched or
    /// passed. It is below `next` if an election has replaced records.
    pub(crate) fn position_in(&self, log: &ReplicaView) -> i64 {
        let received = self.leader_epoch.unwrap_or(i32::MAX);
        match log.epochs.iter().find(|entry| entry.epoch > received) {
            Some(later) => self.next.min(later.start_offset),
            None if self.next > log.log_end => log.log_start,
            None => self.next,
        }
    }

    /// Returns whether a fetch at `offset` follows from this one without a jump.
    pub(crate) const fn continues_at(&self, offset: i64) -> bool {
        self.offset <= offset && offset <= self.next
    }
}

impl History {
    pub(crate) fn on_fetch(&mut self, nodes: &dyn Nodes, sent: &ClientRequest, request: &FetchRequest) {
        let is_from_consumer =
            request.replica_id.0 == CONSUMER_REPLICA_ID && request.replica_state.replica_id.0 < 0;
        let Some(connection) = self.connections.get_mut(&sent.connection).filter(|_| is_from_consumer) else {
            return;
        };
        let topics = Topics::of(nodes);
        let is_incremental = request.session_id != 0 && request.session_epoch > 0;
        let mut session =
            if is_incremental { std::mem::take(&mut connection.session) } else { SortedSet::new() };
        for forgotten in &request.forgotten_topics_data {
            let Some(topic) = topics.find(&forgotten.topic, forgotten.topic_id) else { continue };
            for index in &forgotten.partitions {
                session.remove(&PartitionId::new(topic.id, *index));
            }
        }
        for requested in &request.topics {
            let Some(topic) = topics.find(&requested.topic, requested.topic_id) else { continue };
            for data in &requested.partitions {
                let Some(partition) = PartitionId::of(topic, data.partition) else { continue };
                self.start_fetch(nodes, sent, partition, data.fetch_offset);
                if request.session_epoch >= 0 {
                    session.insert(partition);
                }
            }
        }
        // An incremental fetch omits the partitions whose offsets have not changed.
        for partition in session.iter().filter(|_| is_incremental) {
            self.repeat_fetch(nodes, sent, *partition);
        }
        if let Some(connection) = self.connections.get_mut(&sent.connection) {
            connection.session = session;
        }
    }

    /// Records that a request fetches a partition of its session, unless it names the partition.
    fn repeat_fetch(&mut self, nodes: &dyn Nodes, sent: &ClientRequest, partition: PartitionId) {
        let Some(connection) = self.connections.get(&sent.connection) else { return };
        let Some(activity) = self.partitions.get_mut(partition, &connection.identity) else { return };
        let Some(fetch) = activity.fetches.iter_mut().find(|fetch| fetch.connection == sent.connection)
        else {
            return;
        };
        if fetch.last == self.now.sequence {
            return;
        }
        // A consumer can start again at the offset of its last fetch.
        let has_looked_up = activity
            .lookups
            .iter()
            .any(|lookup| lookup.unused_result.is_some() && fetch.group.as_ref() == Some(&lookup.group));
        if has_looked_up && fetch.next > fetch.offset {
            let offset = fetch.offset;
            self.start_fetch(nodes, sent, partition, offset);
        } else {
            (fetch.previous, fetch.last) = (fetch.last, self.now.sequence);
        }
    }

    pub(crate) fn on_fetched(
        &mut self,
        topics: Topics<'_>,
        id: ConnectionId,
        sent: Sequence,
        response: &FetchResponse,
    ) {
        let Some(connection) = self.connections.get(&id) else { return };
        for responded in &response.topics {
            let Some(topic) = topics.find(&responded.topic, responded.topic_id) else { continue };
            for data in &responded.partitions {
                let partition = PartitionId::new(topic.id, data.partition);
                let Some(activity) = self.partitions.get_mut(partition, &connection.identity) else {
                    continue;
                };
                let is_of_request = |fetch: &&mut Fetch| fetch.connection == id && fetch.first <= sent;
                let Some(fetch) = activity.fetches.iter_mut().find(is_of_request) else { continue };
                fetch.outcome = Outcome::of(data.error_code.code());
                fetch.redirected_to = Some(NodeId(data.preferred_read_replica.0)).filter(|id| id.0 >= 0);
                if let Some(batch) =
                    last_batch(&data.records).filter(|batch| batch.next_offset() > fetch.next)
                {
                    fetch.first_received.get_or_insert(fetch.offset);
                    fetch.next = batch.next_offset();
                    fetch.leader_epoch = Some(batch.partition_leader_epoch);
                }
            }
        }
        // The response to a fetch session omits the partitions that have nothing new.
        let outcome = Outcome::of(response.error_code.code());
        for partition in &connection.session {
            let Some(activity) = self.partitions.get_mut(*partition, &connection.identity) else { continue };
            for fetch in activity.fetches.iter_mut().filter(|fetch| fetch.connection == id) {
                if fetch.outcome == Outcome::NoResponse || response.error_code != ErrorCode::None {
                    fetch.outcome = outcome;
                }
            }
        }
    }
}

/// Returns the header of the last complete batch. Each slice starts with a batch.
fn last_batch(slices: &[Bytes]) -> Option<BatchHeader> {
    for slice in slices.iter().rev() {
        let (mut rest, mut last) = (&slice[..], None);
        while let Some(header) = BatchHeader::read(rest).filter(|header| header.size() <= rest.len()) {
            rest = &rest[header.size()..];
            last = Some(header);
        }
        if last.is_some() {
            return last;
        }
    }
    None
}
