//! Endpoints that summarize the cluster, its topics and its groups. The size of their responses
//! does not depend on the number of partitions.

use std::collections::BTreeMap;

use klamm_common::is_internal_topic;
use klamm_diagnosis::report::views::Cluster;
use klamm_wire::StrBytes;
use klamm_world::{GroupStatus, MetricValue, NodeRole, NodeStatus, World};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::group_offsets::{max_total_lag, total_lag};
use crate::instance::Instance;
use crate::leader_log::LeaderLog;
use crate::page::{MAX_LIMIT, PageQuery};
use crate::route::{Route, get, query_json};

/// The state of the cluster, and how clients connect to it.
#[derive(Debug, Serialize, JsonSchema)]
struct Overview {
    cluster: Cluster,
    /// A random id, which changes when klamm restarts or the cluster is reset.
    instance: String,
    /// Whether the cluster was started with the recording that `GET /v1/findings` requires.
    keeps_recording: bool,
    /// The `security.protocol` of the brokers' first listener.
    security_protocol: &'static str,
    /// The `sasl.mechanism` of that listener, or null if it does not use SASL.
    sasl_mechanism: Option<&'static str>,
    /// The names of the SASL users that the cluster was started with.
    users: Vec<String>,
    /// The number of topics, without internal ones.
    topics: usize,
    /// The number of partitions, without those of internal topics.
    partitions: usize,
    /// The number of partitions, including internal ones, whose ISR lacks a replica.
    under_replicated_partitions: usize,
    /// The number of partitions, including internal ones, without a running leader.
    offline_partitions: usize,
    /// The internal topics, which only the two previous counts include.
    internal_topics: Vec<TopicSummary>,
    /// The number of partitions that each broker leads, by node id, without those of internal
    /// topics. A broker that leads none is omitted.
    leaders: BTreeMap<i32, usize>,
    /// The number of groups.
    groups: usize,
    /// The counters of each running broker.
    traffic: Vec<BrokerTraffic>,
}

/// A broker's cumulative counters. They start at zero when the broker restarts.
#[derive(Debug, Serialize, JsonSchema)]
struct BrokerTraffic {
    broker: i32,
    /// The count of `MessagesInPerSec`.
    messages_in: f64,
    /// The count of `BytesInPerSec`.
    bytes_in: f64,
    /// The count of `BytesOutPerSec`.
    bytes_out: f64,
}

/// A topic without the details of its partitions.
#[derive(Debug, Serialize, JsonSchema)]
struct TopicSummary {
    name: String,
    /// Whether this is an internal topic.
    internal: bool,
    /// The number of partitions.
    partitions: usize,
    /// The largest number of replicas of a partition.
    replication_factor: usize,
    /// The number of partitions whose ISR lacks a replica.
    under_replicated_partitions: usize,
    /// The number of partitions without a running leader.
    offline_partitions: usize,
    /// The number of offsets below the high watermarks, or null if a partition is offline. It
    /// includes transaction markers and the gaps that compaction leaves.
    records: Option<i64>,
}

/// A group without its members and offsets.
#[derive(Debug, Serialize, JsonSchema)]
struct GroupSummary {
    id: String,
    /// The group type: `classic`, `consumer`, `share` or `streams`.
    kind: &'static str,
    /// The group state, by Kafka's name.
    state: &'static str,
    /// The number of members.
    members: usize,
    /// The lag as `klamm lag` reports it, without deleted records and unsubscribed topics. Null if
    /// the group has no partitions, or the lag of one is unknown.
    remaining: Option<i64>,
    /// A lower bound of `remaining`: the sum over the partitions whose lag is known.
    known_remaining: i64,
    /// An upper bound of `remaining`, which adds all offsets of the other partitions in the group's
    /// topics. Null if the group has no partitions or one is offline.
    max_remaining: Option<i64>,
    /// The number of offsets from the committed offsets to the high watermarks, including those of
    /// deleted records. Null if the group has no committed offsets or a partition is offline.
    lag: Option<i64>,
    /// An upper bound of the lag, which adds all records of the partitions without a committed
    /// offset in the group's topics. Null for a share group, or if the group has no partitions or
    /// one is offline.
    max_lag: Option<i64>,
}

/// The selection of topics.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct TopicsQuery {
    /// Text that the name contains, ignoring case.
    contains: Option<String>,
    /// Includes Kafka's internal topics.
    #[serde(default)]
    internal: bool,
    /// The number of topics to skip.
    skip: Option<usize>,
    /// The maximum number of topics to return. Defaults to 50.
    #[schemars(range(min = 1, max = MAX_LIMIT))]
    limit: Option<usize>,
}

/// The selection of groups.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct GroupsQuery {
    /// Text that the group id contains, ignoring case.
    contains: Option<String>,
    /// The number of groups to skip.
    skip: Option<usize>,
    /// The maximum number of groups to return. Defaults to 50.
    #[schemars(range(min = 1, max = MAX_LIMIT))]
    limit: Option<usize>,
}

impl Overview {
    fn new(Instance { id, server, .. }: &Instance, keeps_recording: bool, world: &World) -> Self {
        let all: Vec<_> = world.topics().into_iter().map(|topic| TopicSummary::new(world, topic)).collect();
        let visible = || all.iter().filter(|topic| !topic.internal);
        let traffic = world.nodes().into_iter().filter_map(|node| BrokerTraffic::new(world, &node));
        Self {
            cluster: super::cluster::describe(server, world),
            instance: id.clone(),
            keeps_recording,
            security_protocol: server.protocol(),
            sasl_mechanism: server.protocol().starts_with("SASL").then(|| server.mechanism(None)),
            users: server.users().unwrap_or_default().iter().map(|user| user.name.clone()).collect(),
            topics: visible().count(),
            partitions: visible().map(|topic| topic.partitions).sum(),
            under_replicated_partitions: all.iter().map(|topic| topic.under_replicated_partitions).sum(),
            offline_partitions: all.iter().map(|topic| topic.offline_partitions).sum(),
            internal_topics: all.into_iter().filter(|topic| topic.internal).collect(),
            leaders: leader_counts(world),
            groups: world.groups().len(),
            traffic: traffic.collect(),
        }
    }
}

fn leader_counts(world: &World) -> BTreeMap<i32, usize> {
    let mut counts = BTreeMap::new();
    let topics = world.metadata().into_iter().flat_map(|metadata| metadata.topics.iter());
    for topic in topics.filter(|topic| !is_internal_topic(&topic.name)) {
        for (_, partition) in topic.iter().filter(|(_, partition)| partition.has_leader()) {
            *counts.entry(partition.leader.0).or_default() += 1;
        }
    }
    counts
}

impl BrokerTraffic {
    fn new(world: &World, node: &NodeStatus) -> Option<Self> {
        let all = (node.role == NodeRole::Broker).then(|| world.metrics(node.node))??;
        let total = |name| match all.iter().find(|it| it.metric.name == name && it.tags.is_empty())?.value {
            MetricValue::Number(count) => Some(count),
            _ => None,
        };
        Some(Self {
            broker: node.node.0,
            messages_in: total("MessagesInPerSec")?,
            bytes_in: total("BytesInPerSec")?,
            bytes_out: total("BytesOutPerSec")?,
        })
    }
}

impl TopicSummary {
    fn new(world: &World, (name, count): (StrBytes, i32)) -> Self {
        let all: Vec<_> = (0..count).filter_map(|index| world.partition(&name, index)).collect();
        let logs = || all.iter().map(LeaderLog::of);
        Self {
            name: name.to_string(),
            internal: is_internal_topic(&name),
            partitions: all.len(),
            replication_factor: all.iter().map(|status| status.replicas.len()).max().unwrap_or_default(),
            under_replicated_partitions: all.iter().filter(|status| status.is_under_replicated()).count(),
            offline_partitions: logs().filter(Option::is_none).count(),
            records: logs().map(|log| log.map(|log| log.offsets.end - log.offsets.start)).sum(),
        }
    }
}

impl GroupSummary {
    fn new(world: &World, (id, status): (StrBytes, GroupStatus)) -> Self {
        let (group, group_lag) = (&status.group, klamm_history::group_lag(world, &id, &status));
        Self {
            id: id.to_string(),
            kind: group.kind,
            state: group.state,
            members: group.members.len(),
            remaining: group_lag.total.exact(),
            known_remaining: group_lag.total.known(),
            max_remaining: group_lag.upper_bound(),
            lag: total_lag(world, group),
            max_lag: max_total_lag(world, group, &group_lag),
        }
    }
}

/// Returns `true` if `name` contains `part`, ignoring case, or if there is no `part`.
pub(super) fn has_part(name: &str, part: Option<&str>) -> bool {
    part.is_none_or(|part| name.to_lowercase().contains(&part.to_lowercase()))
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        get(
            ("GET", "/v1/overview"),
            "overview",
            "Returns the cluster's addresses, client security settings, health and traffic counters.",
            |hosted, _| {
                let instance = hosted.running_instance()?;
                Ok(instance.server.inspect(|world| Overview::new(&instance, hosted.keeps_recording(), world)))
            },
        ),
        query_json(
            ("GET", "/v1/overview/topics"),
            "topicSummaries",
            "Returns a page of topics with their size and health, sorted by name.",
            |hosted, _, TopicsQuery { contains, internal, skip, limit }: TopicsQuery| {
                hosted.running_server()?.inspect(|world| {
                    let mut topics = Vec::from_iter(world.topics());
                    topics.retain(|(name, _)| internal || !is_internal_topic(name));
                    topics.retain(|(name, _)| has_part(name, contains.as_deref()));
                    PageQuery { skip, limit }.select(topics, |topic| Some(TopicSummary::new(world, topic)))
                })
            },
        ),
        query_json(
            ("GET", "/v1/overview/groups"),
            "groupSummaries",
            "Returns a page of groups with their state and total lag, sorted by id.",
            |hosted, _, GroupsQuery { contains, skip, limit }: GroupsQuery| {
                hosted.running_server()?.inspect(|world| {
                    let mut groups = Vec::from_iter(world.groups());
                    groups.retain(|(id, _)| has_part(id, contains.as_deref()));
                    PageQuery { skip, limit }.select(groups, |group| Some(GroupSummary::new(world, group)))
                })
            },
        ),
    ]
}
