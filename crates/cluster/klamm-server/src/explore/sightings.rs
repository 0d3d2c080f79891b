//! Names client requests by their content.

use crate::plan::{Api, Point, Sighting, Traits};
use klamm_common::{ConnectionId, TopicPartition};
use klamm_metadata::ConfigResource;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::{FetchRequest, ProduceRequest};
use klamm_wire::{BatchIter, Request, StrBytes, Uuid};
use klamm_world::{ClientRequest, World};

use crate::driver::State;

/// A point in a request, with what is needed to inject a fault there.
pub(super) struct Target {
    pub(super) sighting: Sighting,
    /// The client's group, or an empty string.
    pub(super) group: StrBytes,
}

impl Target {
    pub(super) fn partition(&self) -> TopicPartition {
        TopicPartition::new(self.sighting.point.topic.text.clone(), self.sighting.point.partition)
    }
}

/// Identifies a client, although the test and the services may use the same `client.id`.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Client {
    id: StrBytes,
    service: Option<String>,
}

/// What earlier requests revealed about each `client.id`.
#[derive(Debug, Default)]
pub(super) struct Clients {
    /// The group that a client joined last.
    groups: SortedMap<Client, StrBytes>,
    /// The number of EndTxn requests that commit.
    transactions: SortedMap<Client, i64>,
    /// The connections that have sent a Metadata request.
    with_metadata: SortedSet<ConnectionId>,
    /// The topics that each connection has fetched.
    fetched: SortedSet<(ConnectionId, String)>,
    /// The topics that are known to have records.
    written: SortedSet<String>,
    /// The first fetch offset in each partition of the other topics.
    awaited: SortedMap<(String, i32), i64>,
    /// For each group that has committed, whether it then read more than another group.
    reads_more: SortedMap<String, bool>,
}

/// Returns the topics that a request creates or looks up.
pub(super) fn mentioned_topics(request: &Request) -> Vec<&str> {
    match request {
        Request::CreateTopics(create) => create.topics.iter().map(|topic| &*topic.name.0).collect(),
        Request::Metadata(metadata) => {
            metadata.topics.iter().flatten().filter_map(|topic| Some(&*topic.name.as_ref()?.0)).collect()
        }
        _ => Vec::new(),
    }
}

impl Clients {
    /// Returns the points in a request. `number` counts the cluster's requests, and `service` is
    /// the name of the service that has sent it.
    pub(super) fn targets(
        &mut self,
        state: &State,
        request: &ClientRequest,
        number: u64,
        service: Option<&str>,
    ) -> Vec<Target> {
        let world = &state.world;
        let client = request.client_id.clone().unwrap_or_default();
        let key = Client { id: client.clone(), service: service.map(str::to_owned) };
        let from_service = service.is_some();
        let traits =
            Traits { from_service, is_replicated: world.settings().brokers.len() > 1, ..Traits::default() };
        let mut found =
            Found { world, client: &client, number, traits, group: StrBytes::default(), all: Vec::new() };
        match &request.request {
            Request::Produce(produce) => found.produce(produce),
            Request::Fetch(fetch) => {
                found.group = self.groups.get(&key).cloned().unwrap_or_default();
                found.fetch(fetch);
            }
            Request::JoinGroup(join) => {
                self.groups.insert(key, join.group_id.0.clone());
                found.join(&join.group_id);
            }
            Request::ConsumerGroupHeartbeat(heartbeat) if heartbeat.member_epoch == 0 => {
                self.groups.insert(key, heartbeat.group_id.0.clone());
                found.join(&heartbeat.group_id);
            }
            Request::OffsetCommit(commit) => {
                let offsets = commit.topics.iter().flat_map(|topic| {
                    let partitions = topic.partitions.iter();
                    partitions
                        .map(|it| (&topic.name.0, topic.topic_id, it.partition_index, it.committed_offset))
                });
                found.commit(Api::OffsetCommit, &commit.group_id, &commit.member_id, offsets);
            }
            Request::TxnOffsetCommit(commit) => {
                let offsets = commit.topics.iter().flat_map(|topic| {
                    let partitions = topic.partitions.iter();
                    partitions
                        .map(|it| (&topic.name.0, topic.topic_id, it.partition_index, it.committed_offset))
                });
                found.commit(Api::TxnOffsetCommit, &commit.group_id, &commit.member_id, offsets);
            }
            Request::EndTxn(end) if end.committed => {
                let count = self.transactions.entry(key).or_default();
                *count += 1;
                found.push(Point::new(Api::EndTxn, &client, *count), *count);
            }
            Request::Metadata(_) if self.with_metadata.insert(request.connection) => {
                found.push(Point::new(Api::Metadata, &client, 0), 0);
            }
            _ => {}
        }
        let mut targets = found.all;
        for Target { sighting, .. } in &mut targets {
            (sighting.connection, sighting.at_ms) = (request.connection.0, super::real_time_ms());
            service.unwrap_or_default().clone_into(&mut sighting.point.service);
            self.follow_records(state, request.connection, sighting);
        }
        targets
    }

    /// Notes which topics are read and written, and whether a write can be the result of a read.
    fn follow_records(&mut self, state: &State, connection: ConnectionId, sighting: &mut Sighting) {
        let topic = &sighting.point.topic.text;
        match sighting.point.api {
            Api::Fetch => {
                self.fetched.insert((connection, topic.clone()));
                if !self.written.contains(topic) {
                    let Point { partition, position, .. } = sighting.point;
                    self.awaited.entry((topic.clone(), partition)).or_insert(position);
                }
            }
            Api::Produce => {
                sighting.traits.follows_read = self.has_reader(state, topic);
                self.written.insert(topic.clone());
            }
            Api::OffsetCommit => {
                let group = &sighting.point.group.text;
                sighting.traits.reads_more =
                    *self.reads_more.entry(group.clone()).or_insert_with(|| reads_more(&state.world, group));
            }
            _ => {}
        }
    }

    /// Returns whether a client is reading a topic that has records, other than `except`.
    pub(super) fn has_reader(&mut self, state: &State, except: &str) -> bool {
        // The records of `--records` and of the control API arrive without a client's request.
        for ((topic, partition), offset) in &self.awaited {
            let end = state.world.partition(topic, *partition).and_then(|status| status.high_watermark());
            if end.is_some_and(|end| end > *offset) {
                self.written.insert(topic.clone());
            }
        }
        self.awaited.retain(|(topic, _), _| !self.written.contains(topic));
        self.fetched.retain(|(reader, _)| state.is_connected(*reader));
        self.fetched.iter().any(|(_, read)| read != except && self.written.contains(read))
    }
}

/// Returns whether a group is assigned every topic of another group, and further ones.
fn reads_more(world: &World, group: &str) -> bool {
    let groups = world.groups();
    let topics = groups.iter().map(|(id, status)| {
        (
            &**id,
            SortedSet::from_iter(status.group.assigned.values().flatten().map(|partition| &partition.topic)),
        )
    });
    let topics: SortedMap<_, _> = topics.filter(|(_, topics)| !topics.is_empty()).collect();
    topics
        .get(group)
        .is_some_and(|own| topics.values().any(|other| other.len() < own.len() && other.is_subset(own)))
}

/// The points in one request.
struct Found<'a> {
    world: &'a World,
    client: &'a str,
    number: u64,
    /// The traits of the next point.
    traits: Traits,
    group: StrBytes,
    all: Vec<Target>,
}

impl Found<'_> {
    fn push(&mut self, point: Point, last: i64) {
        let sighting = Sighting { last, traits: self.traits, ..Sighting::new(point, self.number) };
        self.all.push(Target { sighting, group: self.group.clone() });
    }

    /// Returns the name of a topic that a request gives by name or by id.
    fn topic(&self, name: &StrBytes, id: Uuid) -> Option<StrBytes> {
        if name.is_empty() {
            Some(self.world.metadata()?.topics.by_id(id)?.name.clone())
        } else {
            Some(name.clone())
        }
    }

    fn is_compacted(&self, topic: &StrBytes) -> bool {
        let resource = ConfigResource::topic(topic.clone());
        let policy = self.world.metadata().and_then(|image| image.configs.value(&resource, "cleanup.policy"));
        policy.is_some_and(|policy| policy.contains("compact"))
    }

    fn produce(&mut self, produce: &ProduceRequest) {
        for topic in &produce.topic_data {
            let Some(name) = self.topic(&topic.name, topic.topic_id) else { continue };
            for partition in &topic.partition_data {
                let Some(status) = self.world.partition(&name, partition.index) else { continue };
                let Some(offset) = status.log_end() else { continue };
                let batches =
                    BatchIter::new(partition.records.clone().unwrap_or_default()).map_while(Result::ok);
                let mut count = 0;
                for batch in batches {
                    count += i64::from(batch.header.records_count);
                    self.traits.is_idempotent = batch.header.has_producer_id();
                }
                self.traits.has_acks_all = produce.acks == -1;
                self.traits.is_replicated = status.replicas.len() > 1;
                let point =
                    Point::new(Api::Produce, self.client, offset).in_partition(&name, partition.index);
                self.push(point, offset + count - 1);
            }
        }
    }

    fn fetch(&mut self, fetch: &FetchRequest) {
        self.traits.is_member = !self.group.is_empty();
        for topic in &fetch.topics {
            let Some(name) = self.topic(&topic.topic, topic.topic_id) else { continue };
            self.traits.is_compacted = self.is_compacted(&name);
            for partition in &topic.partitions {
                let Some(status) = self.world.partition(&name, partition.partition) else { continue };
                let offset = partition.fetch_offset;
                // The client is about to reset its position, and the new one must count as
                // progress.
                if status.log_end().is_some_and(|end| offset > end) {
                    continue;
                }
                self.traits.is_replicated = status.replicas.len() > 1;
                self.traits.has_records = status.high_watermark().is_some_and(|end| end > offset);
                self.push(
                    Point::new(Api::Fetch, self.client, offset).in_partition(&name, partition.partition),
                    offset,
                );
            }
        }
    }

    fn join(&mut self, group: &StrBytes) {
        self.group = group.clone();
        self.push(Point::new(Api::JoinGroup, self.client, 0).in_group(group), 0);
    }

    /// Adds a point for each topic name, topic id, partition and offset of a commit.
    fn commit<'a>(
        &mut self,
        api: Api,
        group: &StrBytes,
        member: &str,
        offsets: impl Iterator<Item = (&'a StrBytes, Uuid, i32, i64)>,
    ) {
        self.group = group.clone();
        self.traits.is_member = !member.is_empty();
        for (name, id, partition, offset) in offsets.filter(|(.., offset)| *offset > 0) {
            let Some(name) = self.topic(name, id) else { continue };
            self.push(
                Point::new(api, self.client, offset).in_group(group).in_partition(&name, partition),
                offset,
            );
        }
    }
}
