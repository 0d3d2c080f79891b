//! Finds the request that a fetch follows from.
//!
//! A group's consumer looks up the committed offset before it starts on a partition. A fetch
//! therefore follows from a lookup by the same client if it starts at the committed offset, or at
//! any offset if there is none or it has been deleted. Other fetches continue an earlier one.
//!
//! If consumers share an identity, several requests can fit, and the earliest one is chosen.
//! `readers.rs` reports which other attributions are possible.

use klamm_common::{ConnectionId, NodeId};
use klamm_wire::StrBytes;

use crate::event::ClientRequest;
use crate::nodes::Nodes;
use crate::offsets::Lookup;
use crate::{Activity, ClosedBy, Connections, Fetch, History, Outcome, PartitionId, Retention};

/// The fetch of one partition in a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FetchStart {
    pub partition: PartitionId,
    pub offset: i64,
    /// The group whose committed offset this fetch or an earlier one of its consumer follows from.
    pub group: Option<StrBytes>,
    pub origin: FetchOrigin,
}

/// The request that a fetch follows from.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FetchOrigin {
    /// An OffsetFetch, with which the consumer starts on the partition.
    Lookup {
        /// If the fetch has another offset, the consumer has seen that this one is deleted.
        committed: Option<i64>,
        /// The member that sent it.
        member: Option<StrBytes>,
    },
    /// An earlier fetch on this connection, or on one that the consumer has left.
    Fetch { connection: ConnectionId, step: Move },
    /// The consumer has chosen the offset itself.
    Unknown {
        /// Its group, if it has one for certain.
        group: Option<StrBytes>,
    },
}

/// The way in which a fetch follows from the previous one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Move {
    /// It starts after the records of the previous fetch.
    Continue,
    /// It requests some of these records again.
    Retry,
    /// The consumer has sought, or has reset its position.
    Jump,
}

/// Returns the side that has closed a connection. The history forgets only closed ones.
pub(crate) fn closed_by(connections: &Connections, id: ConnectionId) -> Option<ClosedBy> {
    connections.get(&id).map_or(Some(ClosedBy::Client), |connection| connection.closed.map(|close| close.by))
}

/// A fetch whose origin is to be found.
#[derive(Clone, Copy)]
struct NewFetch<'a> {
    nodes: &'a dyn Nodes,
    partition: PartitionId,
    connection: ConnectionId,
    broker: NodeId,
    offset: i64,
}

impl Activity {
    /// Removes and returns the result of the lookup from which a fetch starts.
    fn take_lookup(
        &mut self,
        connections: &Connections,
        new: NewFetch<'_>,
        own: Option<usize>,
    ) -> Option<Lookup> {
        let continued = own.map(|own| &self.fetches[own]).filter(|own| own.continues_at(new.offset));
        let mut results = Vec::new();
        for (index, lookup) in self.lookups.iter().enumerate() {
            let Some(committed) = lookup.unused_result else { continue };
            let is_of_other_consumer = continued.is_some_and(|own| own.group.as_ref() != Some(&lookup.group));
            if !is_of_other_consumer && closed_by(connections, lookup.connection) != Some(ClosedBy::Client) {
                results.push((index, committed));
            }
        }
        // sarama checks the committed offset against the log start offset before its first fetch.
        let is_reset = [self.earliest_offset, self.latest_offset].contains(&Some(new.offset));
        let deleted = 0..self.earliest_offset.unwrap_or(0);
        let are_deleted = results.iter().all(|(_, committed)| deleted.contains(committed));
        let (index, _) = if is_reset && are_deleted && continued.is_none() {
            results.last()
        } else {
            let exact = results.iter().find(|(_, committed)| *committed == new.offset);
            exact.or_else(|| results.iter().find(|(_, committed)| *committed < 0))
        }?;
        let lookup = self.lookups[*index].clone();
        self.lookups[*index].unused_result = None;
        Some(lookup)
    }

    /// Returns the fetch of a consumer that has reconnected, or followed the partition to another
    /// broker.
    fn find_moved(&self, connections: &Connections, new: NewFetch<'_>) -> Option<usize> {
        let log = new.partition.leader_log(new.nodes);
        self.fetches.iter().rposition(|fetch| {
            // After a truncation, the consumer may continue anywhere.
            let is_truncated = log.as_ref().is_some_and(|log| fetch.position_in(log) < fetch.next);
            let closed_by = closed_by(connections, fetch.connection);
            let is_other_broker = fetch.broker != new.broker;
            // A consumer can discard the last response of a leader that it has to leave.
            let had_to_leave = is_other_broker || closed_by == Some(ClosedBy::Broker);
            let repeats_fetch = had_to_leave && fetch.group.is_some() && fetch.continues_at(new.offset);
            let can_continue = fetch.next == new.offset || is_truncated || repeats_fetch;
            !fetch.has_moved && can_continue && (closed_by.is_some() || is_other_broker)
        })
    }

    /// Records a fetch. Returns its group and its origin.
    fn start_fetch(
        &mut self,
        connections: &Connections,
        new: NewFetch<'_>,
    ) -> (Option<StrBytes>, FetchOrigin) {
        let existing = self.fetches.iter().position(|fetch| fetch.connection == new.connection);
        let own = existing.filter(|index| !self.fetches[*index].has_moved);
        let mut fetch = Fetch {
            connection: new.connection,
            broker: new.broker,
            first: existing.map_or(self.last_request, |index| self.fetches[index].first),
            last: self.last_request,
            previous: existing.map_or(0, |index| self.fetches[index].last),
            offset: new.offset,
            next: new.offset,
            outcome: Outcome::NoResponse,
            redirected_to: None,
            first_received: existing.and_then(|index| self.fetches[index].first_received),
            leader_epoch: None,
            group: None,
            has_moved: false,
        };
        let origin = if let Some(lookup) = self.take_lookup(connections, new, own) {
            let members = connections.get(&lookup.connection).into_iter().flat_map(|open| &open.members);
            let sender = members.filter(|(key, _)| key.group == lookup.group).max_by_key(|(_, at)| **at);
            let member = sender.map(|(key, _)| key.id.clone());
            fetch.group = Some(lookup.group);
            FetchOrigin::Lookup { committed: lookup.unused_result.filter(|offset| *offset >= 0), member }
        } else if let Some(index) = own.or_else(|| self.find_moved(connections, new)) {
            let previous = &mut self.fetches[index];
            previous.has_moved = true;
            fetch.group = previous.group.clone();
            fetch.first_received = fetch.first_received.or(previous.first_received);
            let step = if previous.next == new.offset {
                fetch.leader_epoch = previous.leader_epoch;
                Move::Continue
            } else if previous.continues_at(new.offset) {
                Move::Retry
            } else {
                Move::Jump
            };
            FetchOrigin::Fetch { connection: previous.connection, step }
        } else {
            FetchOrigin::Unknown { group: None }
        };
        let group = fetch.group.clone();
        match existing {
            Some(index) => self.fetches[index] = fetch,
            None => self.fetches.push(fetch),
        }
        (group, origin)
    }
}

impl History {
    /// Records that a request fetches a partition from `offset`.
    pub(crate) fn start_fetch(
        &mut self,
        nodes: &dyn Nodes,
        request: &ClientRequest,
        partition: PartitionId,
        offset: i64,
    ) {
        let Some(connection) = self.connections.get(&request.connection) else { return };
        let new =
            NewFetch { nodes, partition, connection: request.connection, broker: connection.broker, offset };
        let (group, mut origin) =
            self.partitions.update((partition, &connection.identity), self.now.sequence, |activity| {
                activity.start_fetch(&self.connections, new)
            });
        if self.retention == Retention::Bounded {
            return;
        }
        if let FetchOrigin::Unknown { group } = &mut origin {
            *group = self.certain_group(nodes, new.connection, partition);
        }
        self.derived.fetch_starts.push(FetchStart { partition, offset, group, origin });
    }
}
