//! Bounds the history of a long-lived cluster.
//!
//! It keeps everything about open connections and current members, and a fixed number of the
//! latest entries about the others. It is pruned whenever it has doubled.

use klamm_broker::GroupLookup;
use klamm_common::ConnectionId;
use klamm_sorted::{DynSort as _, SortedMap, SortedSet};
use klamm_wire::StrBytes;

use crate::nodes::Nodes;
use crate::partitions::Topics;
use crate::{Activity, History, Member, Retention, Sequence};

/// The number of new entries below which the history is not pruned.
const MIN_GROWTH: usize = 1024;
/// The number of closed connections that are kept.
const CLOSED_CONNECTIONS_KEPT: usize = 1024;
/// The number of clients without a connection that are kept for a partition. For each client, as
/// many fetches on closed connections are kept.
const PAST_ENTRIES_KEPT: usize = 64;
/// The number of groups whose lookups and commits are kept for one client and partition.
pub(crate) const GROUPS_KEPT: usize = 1024;

/// The size of the history since it was last pruned.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Growth {
    /// The number of entries that remained.
    retained: usize,
    /// The number of new connections, members, commits and written topics.
    added: usize,
    has_forgotten_reader: bool,
}

impl Growth {
    pub(crate) const fn add(&mut self, entries: usize) {
        self.added += entries;
    }
}

/// Returns the lowest of the `count` highest values, or 0 if there are no more than that.
pub(crate) fn cutoff(values: impl Iterator<Item = Sequence>, count: usize) -> Sequence {
    let mut values = Vec::from_iter(values);
    if values.len() <= count {
        return 0;
    }
    values.dyn_sort();
    values[values.len() - count]
}

impl History {
    /// Returns the number of connections, members and entries for partitions.
    pub fn entries(&self) -> usize {
        let of_connections: usize = self
            .connections
            .values()
            .map(|connection| 1 + connection.writes.len() + connection.commits.len())
            .sum();
        of_connections + self.members.len() + self.assigned_topics.len() + self.partition_entries()
    }

    fn partition_entries(&self) -> usize {
        let activities = self.partitions.by_id.values().flat_map(SortedMap::values);
        activities.map(|activity| 1 + activity.entries()).sum()
    }

    /// Returns whether a consumer has been removed from the history with all of its fetches of a
    /// partition that still exists.
    pub const fn has_forgotten_reader(&self) -> bool {
        self.growth.has_forgotten_reader
    }

    #[inline]
    pub(crate) fn prune_if_grown(&mut self, nodes: &dyn Nodes) {
        if self.growth.added + self.partitions.added >= self.growth.retained.max(MIN_GROWTH) {
            self.prune(nodes);
        }
    }

    #[cold]
    fn prune(&mut self, nodes: &dyn Nodes) {
        // The entries of a partition only serve to attribute its next fetches.
        self.prune_partitions(Topics::of(nodes));
        let retained = match self.retention {
            Retention::Complete => self.partition_entries(),
            Retention::Bounded => {
                self.prune_connections(Topics::of(nodes));
                self.prune_members(nodes);
                self.entries()
            }
        };
        (self.growth.retained, self.growth.added, self.partitions.added) = (retained, 0, 0);
    }

    fn prune_connections(&mut self, topics: Topics<'_>) {
        let closes = self.connections.values().filter_map(|connection| Some(connection.closed?.at.sequence));
        let oldest = cutoff(closes, CLOSED_CONNECTIONS_KEPT);
        self.connections
            .retain(|_, connection| connection.closed.is_none_or(|close| close.at.sequence >= oldest));
        self.by_client_id.retain(|(_, id)| self.connections.contains_key(id));
        for connection in self.connections.values_mut() {
            connection.writes.prune(topics);
            connection.commits.prune(topics);
        }
    }

    fn prune_partitions(&mut self, topics: Topics<'_>) {
        let (mut open, mut connected) = (SortedSet::new(), SortedSet::new());
        for (id, connection) in self.connections.iter().filter(|(_, connection)| connection.closed.is_none())
        {
            open.insert(*id);
            connected.insert(&connection.identity);
        }
        self.partitions.by_id.retain(|partition, _| !topics.is_deleted(*partition));
        for clients in self.partitions.by_id.values_mut() {
            // Clients that have never fetched, such as admin clients, do not displace consumers.
            for is_consumer in [false, true] {
                let is_past = |identity: &_, activity: &Activity| {
                    activity.fetches.is_empty() != is_consumer && !connected.contains(&identity)
                };
                let past = clients.iter().filter(|(identity, activity)| is_past(identity, activity));
                let oldest = cutoff(past.map(|(_, activity)| activity.last_request), PAST_ENTRIES_KEPT);
                clients.retain(|identity, activity| {
                    !is_past(identity, activity) || activity.last_request >= oldest
                });
                self.growth.has_forgotten_reader |= is_consumer && oldest > 0;
            }
            for activity in clients.values_mut() {
                self.growth.has_forgotten_reader |= activity.prune(&open);
            }
        }
    }

    /// Removes the members that cannot return and explain no fetch, and the groups that are gone.
    fn prune_members(&mut self, nodes: &dyn Nodes) {
        let mut groups: SortedMap<StrBytes, GroupLookup> = SortedMap::new();
        let mut members = std::mem::take(&mut self.members);
        members.retain(|key, member| {
            let is_in_group =
                match groups.entry(key.group.clone()).or_insert_with(|| nodes.look_up_group(&key.group)) {
                    GroupLookup::NoCoordinator => true,
                    GroupLookup::NotFound => false,
                    GroupLookup::Found(group) => group.view.members.contains_key(&key.id),
                };
            is_in_group || self.is_waiting(member) || self.explains_fetch(Topics::of(nodes), member)
        });
        self.members = members;
        for connection in self.connections.values_mut() {
            connection.members.retain(|key, _| self.members.get(key).is_some());
        }
        self.owners.retain(|_, owners| {
            owners.retain(|key| self.members.get(key).is_some());
            !owners.is_empty()
        });
        self.assigned_topics.retain(|group, _| nodes.look_up_group(group) != GroupLookup::NotFound);
    }

    /// Returns whether a member's latest request is pending, so that it may be about to join.
    fn is_waiting(&self, member: &Member) -> bool {
        let connection = self.connections.get(&member.last_connection).filter(|open| open.closed.is_none());
        connection.is_some_and(|open| open.pending().any(|request| request.sent == member.last_request))
    }

    fn explains_fetch(&self, topics: Topics<'_>, member: &Member) -> bool {
        let disconnected = member.disconnected.map(|close| close.at.sequence);
        member.partitions.iter().any(|(partition, ownership)| {
            let activity = topics.id(partition).and_then(|id| self.partitions.get(id, &member.identity));
            let owned = ownership.first_assigned
                ..ownership.last_possible_fetch.or(disconnected).unwrap_or(Sequence::MAX);
            activity.is_some_and(|activity| activity.fetches.iter().any(|fetch| owned.contains(&fetch.first)))
        })
    }
}

impl Activity {
    /// Returns whether it has removed the last fetch of a group.
    fn prune(&mut self, open: &SortedSet<ConnectionId>) -> bool {
        let groups =
            |activity: &Self| SortedSet::from_iter(activity.fetches.iter().map(|fetch| &fetch.group)).len();
        let groups_before = groups(self);
        let closed = self.fetches.iter().filter(|fetch| !open.contains(&fetch.connection));
        let oldest = cutoff(closed.map(|fetch| fetch.last), PAST_ENTRIES_KEPT);
        self.fetches.retain(|fetch| open.contains(&fetch.connection) || fetch.last >= oldest);

        let closed = self.lookups.iter().filter(|lookup| !open.contains(&lookup.connection));
        let oldest = cutoff(closed.map(|lookup| lookup.sent), PAST_ENTRIES_KEPT);
        self.lookups.retain(|lookup| open.contains(&lookup.connection) || lookup.sent >= oldest);
        self.lookups.drain(..self.lookups.len().saturating_sub(GROUPS_KEPT));

        self.listings.retain(|listing| open.contains(&listing.connection));
        groups(self) < groups_before
    }
}
