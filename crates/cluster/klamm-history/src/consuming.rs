//! Decides whether a group member has fetched a partition since it was assigned.
//!
//! Only connections with the member's `client.id` and host can be the member's. If other consumers
//! may have these too, two more conditions apply:
//!
//! - The member must have found its position: its group's OffsetFetch, and without a committed
//!   offset a ListOffsets, precede the fetch.
//! - The other consumers must be unable to account for all fetches. A consumer fetches a partition
//!   from a broker on one connection, and only while it owns the partition. So two connections
//!   prove that both of two owners fetch, and a connection that fetched before a member's
//!   assignment is not that member's.

use std::ops::RangeInclusive;

use klamm_common::{ConnectionId, NodeId, TopicPartition};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::Uuid;

use crate::matching::maximum_matching;
use crate::members::Ownership;
use crate::readers::{Claim, is_default_client_id};
use crate::{Activity, Connection, Fetch, History, Member, MemberKey, PartitionId, Sequence};

/// What the evidence shows about a member and a partition that is assigned to it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Attribution {
    /// The member has a position, and will receive the next record.
    Consuming,
    /// The member has no connection to its coordinator.
    Disconnected,
    /// The member has not fetched the partition since it was assigned.
    NotFetching,
    /// The last fetch has this invalid offset, so the consumer will reset its position.
    OutOfRange(i64),
    /// A client with the member's identity fetches the partition, but it may be another consumer.
    Ambiguous {
        /// Whether the group's committed offset has been requested since the assignment.
        is_offset_fetched: bool,
    },
}

/// The state of the partition whose fetches are attributed.
#[derive(Debug)]
pub struct PartitionFacts<'a> {
    pub name: &'a TopicPartition,
    pub topic_id: Uuid,
    pub leader: NodeId,
    /// The offsets at which a fetch does not make the consumer reset its position.
    pub valid_offsets: RangeInclusive<i64>,
    /// The group's committed offset.
    pub committed: Option<i64>,
}

impl Claim {
    /// Returns whether the consumer can have sent all of a connection's fetches.
    const fn explains(self, fetcher: &Fetch) -> bool {
        self.covers(fetcher.first) && self.covers(fetcher.last)
    }
}

/// The connections that their clients have closed while a request was pending, each with the time
/// of the close. The world learns of such a close only after the response.
type Ended = SortedMap<ConnectionId, Sequence>;

/// The open connections of one identity.
type Connections<'a> = SortedMap<ConnectionId, &'a Connection>;

/// Returns the time at which a member closed its last connection, unless it has reconnected.
fn disconnected(member: &Member, ended: &Ended) -> Option<Sequence> {
    let mut latest = member.disconnected.map(|close| close.at.sequence);
    for connection in &member.connections {
        latest = latest.max(Some(*ended.get(connection)?));
    }
    latest
}

impl History {
    /// Returns whether a member is consuming a partition that its coordinator has assigned to it.
    pub fn attribute(&self, key: &MemberKey, partition: &PartitionFacts<'_>, ended: &Ended) -> Attribution {
        let is_connected =
            |member: &&Member| member.assigned.is_some() && disconnected(member, ended).is_none();
        let Some(member) = self.members.get(key).filter(is_connected) else {
            return Attribution::Disconnected;
        };
        let ownership = member.partitions.get(partition.name).filter(|owned| owned.released.is_none());
        let id = PartitionId::new(partition.topic_id, partition.name.partition);
        let (Some(ownership), Some(activity)) = (ownership, self.partitions.get(id, &member.identity)) else {
            return Attribution::NotFetching;
        };
        let connections = Connections::from_iter(self.connections().filter(|(id, connection)| {
            connection.identity == member.identity && connection.closed.is_none() && !ended.contains_key(id)
        }));
        let fetchers = Vec::from_iter(
            activity.fetches.iter().filter(|fetch| connections.contains_key(&fetch.connection)),
        );
        let latest = fetchers.iter().max_by_key(|fetcher| fetcher.last);
        let Some(latest) = latest.filter(|latest| latest.last > ownership.assigned) else {
            return Attribution::NotFetching;
        };

        let has_valid_commit =
            partition.committed.is_some_and(|offset| partition.valid_offsets.contains(&offset));
        let positioned = match has_valid_commit {
            true => ownership.offset_fetched,
            false => ownership
                .offsets_listed
                .filter(|_| !is_listing_offsets(&connections, activity, ownership, partition)),
        };
        let evidence = Evidence {
            partition,
            ownership,
            positioned,
            is_shared: may_share_identity(key, &member.identity.client_id, &connections, &fetchers),
            others: self.other_claims(key, member, (activity, &connections), partition.name, ended),
        };
        let brokers = SortedSet::from_iter(fetchers.iter().map(|fetcher| fetcher.broker));
        if brokers.iter().any(|broker| evidence.needs_member(&fetchers, *broker)) {
            return Attribution::Consuming;
        }
        // The member resumes at the committed offset, so it does not matter who sent the fetch.
        if has_valid_commit && fetchers.iter().any(|fetcher| evidence.is_valid_after(fetcher, positioned)) {
            return Attribution::Consuming;
        }
        if !partition.valid_offsets.contains(&latest.offset) {
            return Attribution::OutOfRange(latest.offset);
        }
        Attribution::Ambiguous { is_offset_fetched: ownership.offset_fetched.is_some() }
    }

    /// Returns the claims of the other consumers that have a member's identity.
    fn other_claims(
        &self,
        key: &MemberKey,
        member: &Member,
        (activity, connections): (&Activity, &Connections<'_>),
        partition: &TopicPartition,
        ended: &Ended,
    ) -> Vec<Claim> {
        let mut claims = Vec::new();
        for (other_key, other) in self.owners(partition, &member.identity) {
            if other_key != key
                && let Some(ownership) = other.partitions.get(partition)
            {
                let end = ownership.released.or_else(|| disconnected(other, ended)).unwrap_or(Sequence::MAX);
                claims.push(Claim { start: ownership.first_assigned, end });
            }
        }
        let is_assigned =
            |key: &MemberKey| self.members.get(key).is_some_and(|member| member.assigned.is_some());
        for (id, connection) in connections {
            if !connection.members.keys().any(is_assigned) {
                let own = activity.lookups.iter().filter(|lookup| lookup.connection == *id);
                claims.extend(own.filter_map(|lookup| lookup.manual_since).min().map(Claim::since));
            }
        }
        claims
    }
}

/// Returns whether a ListOffsets request that may be the member's has not succeeded yet.
fn is_listing_offsets(
    connections: &Connections<'_>,
    activity: &Activity,
    ownership: &Ownership,
    partition: &PartitionFacts<'_>,
) -> bool {
    activity.listings.iter().any(|listing| {
        let is_to_leader =
            connections.get(&listing.connection).is_some_and(|open| open.broker == partition.leader);
        is_to_leader && Some(listing.sent) > ownership.offset_fetched
    })
}

/// Returns whether a consumer outside of the member's group may have the member's identity.
fn may_share_identity(
    key: &MemberKey,
    client_id: &str,
    connections: &Connections<'_>,
    fetchers: &[&Fetch],
) -> bool {
    let has_other_group =
        connections.values().flat_map(|connection| &connection.groups).any(|group| *group != key.group);
    let brokers = SortedSet::from_iter(fetchers.iter().map(|fetcher| fetcher.broker));
    is_default_client_id(client_id) || has_other_group || brokers.len() < fetchers.len()
}

/// What is known about a member and the consumers that share its identity.
struct Evidence<'a> {
    partition: &'a PartitionFacts<'a>,
    ownership: &'a Ownership,
    /// The request or response from which the member has learned its position.
    positioned: Option<Sequence>,
    is_shared: bool,
    others: Vec<Claim>,
}

impl Evidence<'_> {
    fn is_valid_after(&self, fetcher: &Fetch, start: Option<Sequence>) -> bool {
        let Fetch { last, offset, .. } = *fetcher;
        start.is_some_and(|start| start < last) && self.partition.valid_offsets.contains(&offset)
    }

    /// Returns whether the connections to `broker` can only be explained if the member has fetched
    /// since its assignment.
    fn needs_member(&self, fetchers: &[&Fetch], broker: NodeId) -> bool {
        let member = self.others.len();
        let start = if self.is_shared { self.positioned } else { Some(self.ownership.assigned) };
        let mut candidates = Vec::new();
        for fetcher in fetchers.iter().filter(|fetcher| fetcher.broker == broker) {
            let mut consumers =
                Vec::from_iter((0..member).filter(|other| self.others[*other].explains(fetcher)));
            if Claim::since(self.ownership.first_assigned).explains(fetcher) {
                if !self.is_valid_after(fetcher, Some(self.ownership.assigned)) {
                    // It may be a stale fetch of the member, so it shows nothing about the others.
                    continue;
                }
                consumers.extend(self.is_valid_after(fetcher, start).then_some(member));
            } else if consumers.is_empty() && self.has_outlived_its_member(fetcher) {
                consumers.extend((0..member).filter(|other| self.others[*other].covers(fetcher.last)));
                consumers.extend(self.is_valid_after(fetcher, self.positioned).then_some(member));
            }
            candidates.push(consumers);
        }
        let with_member = maximum_matching(&candidates, member + 1);
        with_member > maximum_matching(&candidates, member)
    }

    /// Returns whether a connection started to fetch for a member that is gone. Its client has
    /// then rejoined under another member id, as it does after a long outage of its coordinator.
    fn has_outlived_its_member(&self, fetcher: &Fetch) -> bool {
        self.others.iter().any(|claim| claim.covers(fetcher.first))
    }
}
