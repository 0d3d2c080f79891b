//! Determines the groups to which the fetches of a partition can belong, and how far each has got.
//!
//! The fetches of one connection belong to one consumer, which has the connection's identity. A
//! group's consumer has a *claim* on the partition from its assignment, or from its OffsetFetch if
//! it is no member, until it gives the partition up. If consumers share an identity, a connection
//! can have several possible readers. But a consumer fetches a partition from a broker on one
//! connection at a time, so two concurrent connections prove that both of two consumers have
//! fetched.

use std::fmt;

use klamm_broker::GroupLookup;
use klamm_common::{ConnectionId, TopicPartition};
use klamm_sorted::{DynSort as _, SortedSet};
use klamm_wire::StrBytes;

use crate::matching::maximum_matching;
use crate::nodes::Nodes;
use crate::partitions::Topics;
use crate::{Activity, ClosedBy, Fetch, History, Identity, MemberKey, PartitionId, Sequence};

/// The starts of the `client.id`s that libraries give to every client by default. Java generates a
/// different one for each consumer.
const DEFAULT_CLIENT_IDS: [&str; 6] = ["rdkafka", "kgo", "kafkajs", "sarama", "aiokafka-", "kafka-python-"];

/// Returns whether unrelated clients can have a `client.id` without anyone having chosen it.
pub(crate) fn is_default_client_id(client_id: &str) -> bool {
    client_id.is_empty() || DEFAULT_CLIENT_IDS.iter().any(|default| client_id.starts_with(default))
}

/// A group, or the consumers of a `client.id` that have none.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reader {
    Group(StrBytes),
    Client(StrBytes),
}

impl fmt::Display for Reader {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Group(id) => write!(f, "group {id}"),
            Self::Client(id) if id.is_empty() => f.write_str("a consumer without a client.id"),
            Self::Client(id) => write!(f, "consumer {id}"),
        }
    }
}

/// The reader to which a connection's fetches belong.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ReaderOf {
    Certain(Reader),
    /// Several readers share the connection's identity. The order of the requests suggests this
    /// one.
    Ambiguous {
        likely: Reader,
    },
}

/// The period in which a consumer may have fetched the partition.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Claim {
    pub(crate) start: Sequence,
    pub(crate) end: Sequence,
}

impl Claim {
    pub(crate) const fn since(start: Sequence) -> Self {
        Self { start, end: Sequence::MAX }
    }

    pub(crate) const fn covers(self, sequence: Sequence) -> bool {
        self.start < sequence && sequence < self.end
    }
}

/// A consumer that may have fetched the partition.
#[derive(Debug)]
struct Claimant {
    reader: Reader,
    claim: Claim,
    /// Whether it is a member that has disconnected, and has been removed from its group. It may
    /// have kept fetching while it could not reach its coordinator, or have rejoined with another
    /// id.
    has_departed: bool,
}

/// A connection's fetches, with their possible readers.
#[derive(Debug)]
pub struct Reach<'a> {
    pub identity: &'a Identity,
    pub fetch: &'a Fetch,
    /// The offset after the records of the current log that it has fetched or passed.
    pub position: i64,
    /// The likely one is first.
    pub readers: Vec<Reader>,
    /// The index of its identity in `PartitionReaders::claimants`.
    client: usize,
}

impl Reach<'_> {
    const fn is_active_at(&self, instant: Sequence) -> bool {
        self.fetch.first <= instant && instant <= self.fetch.last
    }
}

/// The consumers of one partition.
#[derive(Debug, Default)]
pub struct PartitionReaders<'a> {
    pub connections: Vec<Reach<'a>>,
    /// The consumers of each identity.
    claimants: Vec<Vec<Claimant>>,
}

impl History {
    /// Returns the consumers that have fetched a partition.
    pub fn readers_of(&self, nodes: &dyn Nodes, partition: &TopicPartition) -> PartitionReaders<'_> {
        self.readers_among(nodes, partition, None)
    }

    /// Like [`History::readers_of`], for the consumers with the identity of one of a group's
    /// members.
    pub fn readers_like_members(
        &self,
        nodes: &dyn Nodes,
        partition: &TopicPartition,
        group: &StrBytes,
    ) -> PartitionReaders<'_> {
        let identities = self.members_of(group).map(|(_, member)| &member.identity).collect();
        self.readers_among(nodes, partition, Some(identities))
    }

    fn readers_among<'a>(
        &'a self,
        nodes: &dyn Nodes,
        partition: &TopicPartition,
        identities: Option<SortedSet<&'a Identity>>,
    ) -> PartitionReaders<'a> {
        let mut readers = PartitionReaders::default();
        let Some(id) = Topics::of(nodes).id(partition) else { return readers };
        let log = id.leader_log(nodes);
        let activity_of = |identity| Some((identity, self.partitions.get(id, identity)?));
        let activities = match identities {
            Some(identities) => Vec::from_iter(identities.into_iter().filter_map(activity_of)),
            None => Vec::from_iter(self.partitions.clients(id)),
        };
        for (identity, activity) in activities {
            if activity.fetches.is_empty() {
                continue;
            }
            let mut claimants = self.group_claimants(nodes, partition, identity, activity);
            add_standalone_claimant(&mut claimants, identity, &activity.fetches);
            for fetch in &activity.fetches {
                readers.connections.push(Reach {
                    identity,
                    fetch,
                    position: log.as_ref().map_or(fetch.next, |log| fetch.position_in(log)),
                    readers: possible_readers(&claimants, fetch),
                    client: readers.claimants.len(),
                });
            }
            readers.claimants.push(claimants);
        }
        readers
    }

    /// Returns the group to which a connection's fetches of a partition belong for certain.
    pub(crate) fn certain_group(
        &self,
        nodes: &dyn Nodes,
        id: ConnectionId,
        partition: PartitionId,
    ) -> Option<StrBytes> {
        let identity = &self.connections.get(&id)?.identity;
        let activity = self.partitions.get(partition, identity)?;
        let mut claimants = self.group_claimants(nodes, &partition.name(nodes)?, identity, activity);
        if claimants.is_empty() {
            return None;
        }
        add_standalone_claimant(&mut claimants, identity, &activity.fetches);
        match &possible_readers(&claimants, self.fetch(id, partition)?)[..] {
            [Reader::Group(group)] => Some(group.clone()),
            _ => None,
        }
    }

    /// Returns the consumers with an identity that belong to a group.
    fn group_claimants(
        &self,
        nodes: &dyn Nodes,
        partition: &TopicPartition,
        identity: &Identity,
        activity: &Activity,
    ) -> Vec<Claimant> {
        let mut claimants = Vec::new();
        for (key, member) in self.owners(partition, identity) {
            let Some(ownership) = member.partitions.get(partition) else { continue };
            let departure = member
                .disconnected
                .filter(|_| ownership.last_possible_fetch.is_none() && is_removed(nodes, key));
            let exit = departure.filter(|close| close.by == ClosedBy::Client && !close.had_pending_request);
            let end =
                ownership.last_possible_fetch.or_else(|| Some(exit?.at.sequence)).unwrap_or(Sequence::MAX);
            let claim = Claim { start: ownership.first_assigned, end };
            claimants.push(Claimant {
                reader: Reader::Group(key.group.clone()),
                claim,
                has_departed: departure.is_some(),
            });
        }
        for lookup in &activity.lookups {
            let Some(start) = lookup.manual_since else { continue };
            // Otherwise, an admin client has looked up the offset.
            if activity.fetches.iter().any(|fetch| fetch.last > start) {
                claimants.push(Claimant {
                    reader: Reader::Group(lookup.group.clone()),
                    claim: Claim::since(start),
                    has_departed: false,
                });
            }
        }
        claimants
    }
}

fn is_removed(nodes: &dyn Nodes, member: &MemberKey) -> bool {
    match nodes.look_up_group(&member.group) {
        GroupLookup::NoCoordinator => false,
        GroupLookup::NotFound => true,
        GroupLookup::Found(group) => !group.view.members.contains_key(&member.id),
    }
}

/// Adds a consumer without a group, from the first connection that the groups' consumers cannot
/// account for.
fn add_standalone_claimant(claimants: &mut Vec<Claimant>, identity: &Identity, fetches: &[Fetch]) {
    let groups = SortedSet::from_iter(claimants.iter().map(|claimant| &claimant.reader));
    let is_presumed_unique = groups.len() == 1 && !is_default_client_id(&identity.client_id);
    let is_unaccounted = |fetch: &&Fetch| {
        let claims = claimants.iter().filter(|claimant| claimant.claim.covers(fetch.first)).count();
        let is_concurrent = |other: &&Fetch| {
            other.broker == fetch.broker && other.first <= fetch.first && fetch.first <= other.last
        };
        let concurrent = fetches.iter().filter(is_concurrent).count();
        // A connection that fetched before any claim can have got its group from another's lookup.
        let precedes_claims =
            !claimants.is_empty() && claimants.iter().all(|it| fetch.first < it.claim.start);
        let has_group = fetch.group.is_some() && !precedes_claims;
        concurrent > claims.max(usize::from(is_presumed_unique || has_group))
    };
    let Some(first) = fetches.iter().filter(is_unaccounted).map(|fetch| fetch.first).min() else { return };
    // Any of the connections that were fetching at that time can be the additional one.
    let start = fetches.iter().filter(|fetch| fetch.last >= first).map(|fetch| fetch.first).min();
    let claim = Claim::since(start.unwrap_or(first) - 1);
    claimants.push(Claimant {
        reader: Reader::Client(identity.client_id.clone()),
        claim,
        has_departed: false,
    });
}

/// Returns the readers that have had a claim at the first and at the latest of a connection's
/// fetches. The likely one is first.
fn possible_readers(claimants: &[Claimant], fetch: &Fetch) -> Vec<Reader> {
    let claiming_at = |sequence: Sequence| {
        let covering = claimants.iter().filter(move |claimant| claimant.claim.covers(sequence));
        SortedSet::from_iter(covering.map(|claimant| &claimant.reader))
    };
    let (at_first, mut at_last) = (claiming_at(fetch.first), claiming_at(fetch.last));
    // One fetch can be in flight while its consumer gives up the partition.
    at_last.extend(claiming_at(fetch.previous));
    let mut readers = Vec::from_iter(at_first.intersection(&at_last).copied().cloned());
    let likely = fetch.group.clone().map(Reader::Group);
    if let Some(likely) = &likely
        && !readers.contains(likely)
        && (readers.is_empty() || fetch.first == fetch.last || at_last.contains(&likely))
    {
        readers.push(likely.clone());
    }
    if readers.is_empty() {
        readers.extend(at_first.into_iter().cloned());
    }
    if readers.is_empty() {
        readers.extend(claimants.first().map(|claimant| claimant.reader.clone()));
    }
    // Without a lookup, a consumer that has no group is the likely one.
    readers.dyn_sort_by_key(|reader| match &likely {
        Some(likely) => reader != likely,
        None => matches!(reader, Reader::Group(_)),
    });
    readers
}

impl PartitionReaders<'_> {
    /// Returns the reader to which a connection's fetches of the partition belong.
    pub fn reader_of(&self, connection: ConnectionId) -> Option<ReaderOf> {
        let reach = self.connections.iter().find(|reach| reach.fetch.connection == connection)?;
        let likely = reach.readers.first()?.clone();
        Some(if reach.readers.len() == 1 {
            ReaderOf::Certain(likely)
        } else {
            ReaderOf::Ambiguous { likely }
        })
    }

    /// Iterates over the connections that may be a reader's.
    pub fn possibly_of(&self, reader: &Reader) -> impl Iterator<Item = &Reach<'_>> {
        self.connections.iter().filter(move |reach| reach.readers.contains(reader))
    }

    /// Returns whether a reader has reached `offset` under every possible attribution.
    pub fn has_reached(&self, reader: &Reader, offset: i64) -> bool {
        let own = || self.possibly_of(reader).filter(|reach| reach.position >= offset);
        if own().any(|reach| reach.readers.len() == 1) {
            return true;
        }
        let mut arrived = Vec::from_iter(self.connections.iter().filter(|reach| reach.position >= offset));
        arrived.dyn_sort_by_key(|reach| reach.fetch.last);
        own().next().is_some() && arrived.iter().any(|reach| self.needs(reader, &arrived, reach))
    }

    /// Returns whether the other readers cannot account for those of the `arrived` connections that
    /// were fetching at the time of the latest fetch of `reach`.
    fn needs(&self, reader: &Reader, arrived: &[&Reach<'_>], reach: &Reach<'_>) -> bool {
        let instant = reach.fetch.last;
        let is_concurrent = |other: &&&Reach<'_>| {
            other.client == reach.client
                && other.fetch.broker == reach.fetch.broker
                && other.is_active_at(instant)
        };
        let concurrent = Vec::from_iter(arrived.iter().filter(is_concurrent));

        // One entry for each consumer, with those of `reader` last.
        let mut readers = SortedSet::from_iter(concurrent.iter().flat_map(|other| &other.readers));
        readers.remove(&reader);
        let consumers_of = |reader: &Reader| {
            let own = self.claimants[reach.client].iter().filter(|claimant| claimant.reader == *reader);
            own.filter(|claimant| claimant.claim.covers(instant) && !claimant.has_departed).count().max(1)
        };
        let mut consumers = Vec::new();
        for other in readers {
            consumers.extend(std::iter::repeat_n(other, consumers_of(other)));
        }
        let others = consumers.len();
        consumers.push(reader);

        let mut candidates = Vec::new();
        for other in concurrent {
            let indexes = (0..consumers.len()).filter(|index| other.readers.contains(consumers[*index]));
            candidates.push(Vec::from_iter(indexes));
        }
        maximum_matching(&candidates, consumers.len()) > maximum_matching(&candidates, others)
    }

    /// Returns whether there is an attribution under which all `readers` have reached `offset`.
    pub fn can_all_have_reached(&self, readers: &[&Reader], offset: i64) -> bool {
        let mut candidates = Vec::new();
        for reader in readers {
            let is_possible = |index: &usize| {
                self.connections[*index].position >= offset
                    && self.connections[*index].readers.contains(reader)
            };
            candidates.push(Vec::from_iter((0..self.connections.len()).filter(is_possible)));
        }
        maximum_matching(&candidates, self.connections.len()) == readers.len()
    }
}
