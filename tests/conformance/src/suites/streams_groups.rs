//! Streams groups (KIP-1071): errors, the status while topics are missing, and administration.

use klamm_wire::messages::streams_group_heartbeat_request::{
    CopartitionGroup, Endpoint, KeyValue, Subtopology, TaskIds, TaskOffset, TopicInfo, Topology,
};
use klamm_wire::messages::{
    ConsumerGroupDescribeRequest, ConsumerGroupHeartbeatRequest, DeleteGroupsRequest, DescribeGroupsRequest,
    ListGroupsRequest, StreamsGroupDescribeRequest, StreamsGroupHeartbeatRequest,
    StreamsGroupTopologyDescriptionUpdateRequest,
};

use crate::Session;
use crate::session::{group, text, topic};

/// Server properties that make epochs independent of timing.
pub(super) const PROPERTIES: &[(&str, &str)] = &[
    ("group.streams.assignment.interval.ms", "0"),
    ("group.streams.initial.rebalance.delay.ms", "0"),
    ("group.streams.max.size", "2"),
];

const NAME: &str = "application";
const SOURCE: &str = "streams-lines";
const REPARTITION: &str = "application-by-word-repartition";
const CHANGELOG: &str = "application-counts-changelog";
/// A topic that does not exist.
const MISSING_TOPIC: &str = "streams-nowhere";

fn beat(member: &str, epoch: i32) -> StreamsGroupHeartbeatRequest {
    StreamsGroupHeartbeatRequest::default()
        .with_group_id(group(NAME))
        .with_member_id(text(member))
        .with_member_epoch(epoch)
        .with_rebalance_timeout_ms(-1)
}

fn internal(name: &str) -> TopicInfo {
    let config = KeyValue::default().with_key(text("cleanup.policy")).with_value(text("compact"));
    TopicInfo::default().with_name(topic(name)).with_topic_configs(vec![config])
}

/// Builds a word-count topology with a repartition topic.
fn topology(source: &str) -> Topology {
    let split = Subtopology::default()
        .with_subtopology_id(text("0"))
        .with_source_topics(vec![topic(source)])
        .with_repartition_sink_topics(vec![topic(REPARTITION)]);
    let count = Subtopology::default()
        .with_subtopology_id(text("1"))
        .with_repartition_source_topics(vec![internal(REPARTITION)])
        .with_state_changelog_topics(vec![internal(CHANGELOG)]);
    Topology::default().with_subtopologies(vec![split, count])
}

fn tasks(numbers: &[(&str, &[i32])]) -> Option<Vec<TaskIds>> {
    let ids = numbers.iter().map(|(subtopology, partitions)| {
        TaskIds::default().with_subtopology_id(text(subtopology)).with_partitions(partitions.to_vec())
    });
    Some(ids.collect())
}

/// Builds a member's first heartbeat.
fn join_request(member: &str, source: &str) -> StreamsGroupHeartbeatRequest {
    beat(member, 0)
        .with_rebalance_timeout_ms(30_000)
        .with_process_id(Some(text("process")))
        .with_topology(Some(topology(source)))
        .with_active_tasks(Some(vec![]))
        .with_standby_tasks(Some(vec![]))
        .with_warmup_tasks(Some(vec![]))
}

fn described(s: &mut Session, label: &str) -> anyhow::Result<()> {
    s.all(label, |version| {
        StreamsGroupDescribeRequest::default()
            .with_group_ids(vec![group(NAME)])
            .with_include_authorized_operations(true)
            .with_include_topology_description(version >= 1)
    })
    .map(drop)
}

pub(super) fn run(s: &mut Session) -> anyhow::Result<()> {
    s.create(SOURCE, &[&[1], &[2]], &[])?;
    s.use_coordinator(NAME)?;
    described(s, "described before")?;
    invalid_joins(s)?;
    topologies(s)?;
    described(s, "described after errors")?;
    lifecycle(s)?;
    other_protocols(s)?;
    s.at("delete: with members", 2, DeleteGroupsRequest::default().with_groups_names(vec![group(NAME)]))?;
    for member in ["m-1", "m-1", "m-2"] {
        s.at(&format!("leave: {member}"), 1, beat(member, -1))?;
    }
    described(s, "described when empty")?;
    s.at("listed when empty", 5, ListGroupsRequest::default().with_types_filter(vec![text("streams")]))?;
    s.at("delete: when empty", 2, DeleteGroupsRequest::default().with_groups_names(vec![group(NAME)]))?;
    described(s, "described after it was deleted")
}

/// Tests invalid joins.
fn invalid_joins(s: &mut Session) -> anyhow::Result<()> {
    let join_request = || join_request("m-1", SOURCE);
    s.at("join: an empty member id", 1, self::join_request("", SOURCE))?;
    s.at("join: an empty rack", 1, join_request().with_rack_id(Some(text(""))))?;
    s.at("join: an empty instance id", 1, join_request().with_instance_id(Some(text(""))))?;
    s.at("join: no timeout", 1, join_request().with_rebalance_timeout_ms(-1))?;
    s.at("join: no topology", 1, join_request().with_topology(None))?;
    s.at("join: no active tasks", 1, join_request().with_active_tasks(None))?;
    s.at("join: tasks", 1, join_request().with_standby_tasks(tasks(&[("0", &[0])])))?;
    for epoch in [1, i32::MAX, -1, -2, -3, i32::MIN] {
        s.at(&format!("epoch {epoch} of a group that does not exist"), 1, beat("m-1", epoch))?;
    }
    s.at("a topology later on", 1, beat("m-1", 1).with_topology(Some(topology(SOURCE))))?;
    s.at("only active tasks", 1, beat("m-1", 1).with_active_tasks(Some(vec![])))?;
    s.use_other_broker();
    s.at("not the coordinator: join", 1, join_request())?;
    s.use_coordinator(NAME).map(drop)
}

/// Tests invalid topologies.
fn topologies(s: &mut Session) -> anyhow::Result<()> {
    let join_request = |change: &dyn Fn(&mut Topology)| {
        let mut topology = topology(SOURCE);
        change(&mut topology);
        join_request("m-1", SOURCE).with_topology(Some(topology))
    };
    s.at(
        "topology: a regular expression",
        1,
        join_request(&|t| t.subtopologies[0].source_topic_regex = vec![text("a.*")]),
    )?;
    s.at("topology: a changelog's partitions", 1, {
        join_request(&|t| t.subtopologies[1].state_changelog_topics[0].partitions = 2)
    })?;
    s.at("topology: an internal Kafka topic", 1, {
        join_request(&|t| t.subtopologies[0].source_topics = vec![topic("__consumer_offsets")])
    })?;
    s.at(
        "topology: an invalid topic name",
        1,
        join_request(&|t| t.subtopologies[0].source_topics = vec![topic("a b")]),
    )?;
    s.at("topology: a loop", 1, {
        join_request(&|t| {
            t.subtopologies[0].source_topics.clear();
            t.subtopologies[0].repartition_source_topics = vec![internal(REPARTITION)];
        })
    })?;
    s.at("topology: a topic that no subtopology writes", 1, {
        join_request(&|t| t.subtopologies[0].repartition_sink_topics.clear())
    })?;
    s.at("topology: no source topics", 1, join_request(&|t| t.subtopologies[0].source_topics.clear()))?;
    s.at("topology: an epoch below 0", 1, join_request(&|t| t.epoch = -1))?;
    s.at("topology: invalid copartition groups", 1, {
        join_request(&|t| {
            t.subtopologies[0].copartition_groups =
                vec![CopartitionGroup::default().with_source_topics(vec![7])]
        })
    })?;
    s.at("task offsets: one twice", 1, {
        let offset = TaskOffset::default().with_subtopology_id(text("0")).with_offset(3);
        join_request(&|_| ()).with_task_offsets(Some(vec![offset.clone(), offset]))
    })
    .map(drop)
}

/// Tests a member that joins before its topics exist and gets its tasks once they do.
fn lifecycle(s: &mut Session) -> anyhow::Result<()> {
    s.at("join: a topic is missing", 1, join_request("m-1", MISSING_TOPIC))?;
    described(s, "described without its topics")?;
    s.at("leave: without topics", 1, beat("m-1", -1))?;
    s.at(
        "delete: a group without topics",
        2,
        DeleteGroupsRequest::default().with_groups_names(vec![group(NAME)]),
    )?;
    s.create(REPARTITION, &[&[1], &[2]], &[])?;
    s.create(CHANGELOG, &[&[1], &[2]], &[])?;
    let endpoint = Endpoint::default().with_host(text("here")).with_port(1234);
    s.at("join", 1, join_request("m-1", SOURCE).with_user_endpoint(Some(endpoint)))?;
    s.at("alive", 1, beat("m-1", 2))?;
    s.at("heartbeat: version 0", 0, beat("m-1", 2))?;
    described(s, "described with a member")?;
    s.at("epoch 9", 1, beat("m-1", 9))?;
    s.at("epoch 1", 1, beat("m-1", 1))?;
    s.at("a task that does not exist", 1, {
        let none = || Some(vec![]);
        beat("m-1", 2)
            .with_active_tasks(tasks(&[("0", &[2])]))
            .with_standby_tasks(none())
            .with_warmup_tasks(none())
    })?;
    s.at("another topology", 1, join_request("m-3", MISSING_TOPIC))?;
    s.at("a second member", 1, join_request("m-2", SOURCE))?;
    s.at("a third member", 1, join_request("m-3", SOURCE))?;
    s.at("the first member must revoke tasks", 1, beat("m-1", 2))?;
    s.at("the first member has revoked them", 1, {
        let none = || Some(vec![]);
        beat("m-1", 2).with_active_tasks(none()).with_standby_tasks(none()).with_warmup_tasks(none())
    })?;
    s.at("a member requests application shutdown", 1, beat("m-2", 3).with_shutdown_application(true))?;
    let update = StreamsGroupTopologyDescriptionUpdateRequest::default()
        .with_group_id(group(NAME))
        .with_member_id(text("m-1"));
    s.at("a description of the topology", 0, update).map(drop)
}

/// Tests requests of other group protocols against a streams group.
fn other_protocols(s: &mut Session) -> anyhow::Result<()> {
    s.at("listed", 5, ListGroupsRequest::default().with_types_filter(vec![text("streams")]))?;
    s.all("as a classic group", |_| DescribeGroupsRequest::default().with_groups(vec![group(NAME)]))?;
    s.at(
        "as a consumer group",
        1,
        ConsumerGroupDescribeRequest::default().with_group_ids(vec![group(NAME)]),
    )?;
    let consumer = ConsumerGroupHeartbeatRequest::default()
        .with_group_id(group(NAME))
        .with_member_id(text("c-1"))
        .with_rebalance_timeout_ms(30_000)
        .with_subscribed_topic_names(Some(vec![]))
        .with_topic_partitions(Some(vec![]));
    s.at("join: a consumer", 1, consumer)?;
    s.at("join: a classic member", 9, super::groups::join(9, NAME, "")).map(drop)
}
