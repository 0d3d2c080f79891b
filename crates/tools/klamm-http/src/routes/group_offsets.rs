//! Endpoints that report a group's lag and reset its offsets.

use klamm_common::TopicPartition;
use klamm_common::state::GroupType;
use klamm_diagnosis::explain::describe_wait;
use klamm_history::GroupLag;
use klamm_sorted::SortedMap;
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use klamm_wire::messages::{
    BrokerId, GroupId, ListOffsetsRequest, OffsetCommitRequest, ResponseKind, TopicName,
};
use klamm_wire::{ApiKey, Request, StrBytes};
use klamm_world::{GroupStatus, GroupView, World};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::groups::missing_group;
use super::topics::selected_partitions;
use super::waits;
use crate::broker_client::{BrokerClient, check_error, unexpected_response};
use crate::error::ApiError;
use crate::hosted::HostedCluster;
use crate::leader_log::LeaderLog;
use crate::page::{MAX_LIMIT, Page, PageQuery};
use crate::request::ApiRequest;
use crate::route::{Route, post, query_json};
use crate::wait;

const LIST_OFFSETS: (ApiKey, i16) = (ApiKey::ListOffsets, 5);
const OFFSET_COMMIT: (ApiKey, i16) = (ApiKey::OffsetCommit, 7);

/// A group's progress in one partition.
#[derive(Debug, Serialize, JsonSchema)]
struct PartitionLag {
    topic: String,
    partition: i32,
    /// The committed offset, or null if there is none.
    committed: Option<i64>,
    /// The leader's high watermark, or null if there is no running leader.
    high_watermark: Option<i64>,
    /// The lag as `klamm lag` reports it, without deleted records. Null if there is no running
    /// leader, or if the consumer's position depends on `auto.offset.reset`.
    remaining: Option<i64>,
    /// An upper bound of `remaining`: all offsets of the log if `remaining` is unknown. Null if
    /// there is no running leader.
    max_remaining: Option<i64>,
    /// Whether the group has members, of which none subscribes to the topic. The group's
    /// `remaining` then omits the partition.
    unsubscribed: bool,
    /// The number of offsets from the committed offset to the high watermark, including those of
    /// deleted records, or null if either is unknown.
    lag: Option<i64>,
    /// An upper bound of the lag: `lag`, or all records of the partition if it has no committed
    /// offset. Null for a share group, or if there is no running leader.
    max_lag: Option<i64>,
    /// The id of the member that the partition is assigned to. In a share group, it is one of them.
    member: Option<String>,
}

/// The selection of a group's partitions.
#[derive(Debug, Clone, Copy, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct LagQuery {
    /// Includes the other partitions of the same topics, which are neither assigned nor committed.
    #[serde(default)]
    all_partitions: bool,
    /// The number of partitions to skip.
    skip: Option<usize>,
    /// The maximum number of partitions to return. Defaults to 50.
    #[schemars(range(min = 1, max = MAX_LIMIT))]
    limit: Option<usize>,
}

fn high_watermark(world: &World, at: &TopicPartition) -> Option<i64> {
    world.partition(&at.topic, at.partition)?.high_watermark()
}

/// Returns the sum of a group's lag, or `None` if it has no committed offsets or the high watermark
/// of one of its partitions is unknown.
pub(super) fn total_lag(world: &World, group: &GroupView) -> Option<i64> {
    let lag = |(at, committed): (_, &i64)| Some(lag(*committed, high_watermark(world, at)?));
    if group.offsets.is_empty() { None } else { group.offsets.iter().map(lag).sum() }
}

/// Returns the sum of [`max_lag`] over all partitions of a group's topics, or `None` if there are
/// none or one is unknown.
pub(super) fn max_total_lag(world: &World, group: &GroupView, group_lag: &GroupLag) -> Option<i64> {
    let partitions = &group_lag.partitions;
    if partitions.is_empty() { None } else { partitions.keys().map(|at| max_lag(world, group, at)).sum() }
}

/// Returns the lag, counted from the log start offset if there is no committed offset. The actual
/// position then depends on `auto.offset.reset`.
fn max_lag(world: &World, group: &GroupView, at: &TopicPartition) -> Option<i64> {
    let offsets = LeaderLog::of(&world.partition(&at.topic, at.partition)?)?.offsets;
    let position = group.offsets.get(at).copied().unwrap_or(offsets.start);
    // A share group's progress is not in its committed offsets.
    (GroupType::from_name(group.kind) != Some(GroupType::Share)).then(|| lag(position, offsets.end))
}

fn lag(committed: i64, high_watermark: i64) -> i64 {
    high_watermark.saturating_sub(committed.max(0)).max(0)
}

fn group(world: &World, id: &str) -> Result<GroupStatus, ApiError> {
    let found = world.groups().remove(&StrBytes::from(id.to_owned()));
    found.ok_or_else(|| missing_group(world, id))
}

fn partition_lags(world: &World, id: &str, query: LagQuery) -> Result<Page<PartitionLag>, ApiError> {
    let LagQuery { all_partitions, skip, limit } = query;
    let status = group(world, id)?;
    let group_lag = klamm_history::group_lag(world, &StrBytes::from(id.to_owned()), &status);
    let group = status.group;
    let others = group_lag.partitions.keys().filter(|_| all_partitions);
    let mut members: SortedMap<_, _> = group.offsets.keys().chain(others).map(|at| (at, None)).collect();
    for (member, assigned) in &group.assigned {
        members.extend(assigned.iter().map(|at| (at, Some(member))));
    }
    PageQuery { skip, limit }.select(members.into_iter().collect(), |(at, member)| {
        let (committed, high_watermark) = (group.offsets.get(at).copied(), high_watermark(world, at));
        let remaining = group_lag.partitions.get(at)?;
        Some(PartitionLag {
            topic: at.topic.to_string(),
            partition: at.partition,
            committed,
            high_watermark,
            remaining: remaining.lag,
            max_remaining: remaining.upper_bound,
            unsubscribed: remaining.is_unsubscribed,
            lag: committed.zip(high_watermark).map(|(committed, end)| lag(committed, end)),
            max_lag: max_lag(world, &group, at),
            member: member.map(ToString::to_string),
        })
    })
}

/// The new offsets of a group.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct OffsetReset {
    /// The kind of position to reset to.
    to: ResetTarget,
    /// The offset, for `to: offset`. It is limited to each partition's range of offsets.
    offset: Option<i64>,
    /// The time in milliseconds since the Unix epoch, for `to: timestamp`. A partition without a
    /// record at or after that time is reset to its end.
    #[schemars(range(min = 0))]
    timestamp: Option<i64>,
    /// The topic. Defaults to every partition for which the group has a committed offset.
    topic: Option<String>,
    /// The partition of `topic`. Defaults to all.
    partition: Option<i32>,
}

/// The kind of position that offsets are reset to.
#[derive(Debug, Clone, Copy, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
enum ResetTarget {
    Earliest,
    Latest,
    Offset,
    Timestamp,
}

/// An offset that was committed.
#[derive(Debug, Serialize, JsonSchema)]
struct CommittedOffset {
    topic: String,
    partition: i32,
    offset: i64,
}

/// A position in each partition.
#[derive(Clone, Copy)]
enum Position {
    Offset(i64),
    Timestamp(i64),
}

impl Position {
    const fn may_be_after(self, high_watermark: i64) -> bool {
        match self {
            Self::Offset(offset) => offset > high_watermark,
            Self::Timestamp(_) => true,
        }
    }
}

impl OffsetReset {
    fn position(&self) -> Result<Position, ApiError> {
        match (self.to, self.offset, self.timestamp) {
            (ResetTarget::Earliest, None, None) => Ok(Position::Offset(i64::MIN)),
            (ResetTarget::Latest, None, None) => Ok(Position::Offset(i64::MAX)),
            (ResetTarget::Offset, Some(offset), None) => Ok(Position::Offset(offset)),
            (ResetTarget::Timestamp, None, Some(timestamp @ 0..)) => Ok(Position::Timestamp(timestamp)),
            _ => Err(ApiError::invalid(
                "the fields do not match `to`: \"offset\" takes `offset`, \"timestamp\" takes a \
                 non-negative `timestamp`, and \"earliest\" and \"latest\" take neither",
            )),
        }
    }

    /// Returns the partitions to reset, by topic.
    fn partitions(
        &self,
        hosted: &HostedCluster,
        group: &GroupView,
    ) -> Result<SortedMap<String, Vec<i32>>, ApiError> {
        let mut topics: SortedMap<String, Vec<i32>> = SortedMap::new();
        if let Some(topic) = &self.topic {
            let request = ApiRequest { path_params: vec![topic.clone()], ..ApiRequest::default() };
            topics.insert(topic.clone(), selected_partitions(hosted, &request, self.partition)?.collect());
        } else if self.partition.is_some() {
            return Err(ApiError::invalid("`partition` is set without `topic`; add the topic"));
        } else if group.offsets.is_empty() {
            return Err(ApiError::invalid("the group has no committed offsets; select a topic"));
        } else {
            group
                .offsets
                .keys()
                .for_each(|at| topics.entry(at.topic.to_string()).or_default().push(at.partition));
        }
        Ok(topics)
    }
}

/// Resets the offsets of an inactive group, as `kafka-consumer-groups --reset-offsets` does.
fn reset(
    hosted: &HostedCluster,
    request: &ApiRequest,
    reset: OffsetReset,
) -> Result<Vec<CommittedOffset>, ApiError> {
    let (server, id, position) = (hosted.running_server()?, request.path_param(0), reset.position()?);
    let GroupStatus { coordinator, group } = server.inspect(|world| group(world, id))?;
    if GroupType::from_name(group.kind) == Some(GroupType::Share) {
        let message =
            format!("{id:?} is a share group, which has no committed offsets; use kafka-share-groups");
        return Err(ApiError::conflict("IMPOSSIBLE", message));
    }
    if !group.members.is_empty() {
        let message =
            format!("group {id:?} has active members; stop its consumers before resetting its offsets");
        return Err(ApiError::conflict("NON_EMPTY_GROUP", message));
    }
    let mut client = BrokerClient::new(&server);
    let (mut topics, mut committed) = (Vec::new(), Vec::new());
    for (topic, partitions) in reset.partitions(hosted, &group)? {
        let (name, mut commits) = (TopicName(topic.clone().into()), Vec::new());
        let partitions = Vec::from_iter(partitions);
        let serving = |world: &World| LeaderLog::serving(world, &topic, partitions.iter().copied());
        let mut logs = server.inspect(serving);
        if logs.iter().any(|(_, log)| log.as_ref().is_ok_and(|log| position.may_be_after(log.offsets.end))) {
            logs = waits::run(
                request,
                server.read_replicated(&topic, &partitions, wait::timeout(None)?, describe_wait, serving),
            )?;
        }
        for (partition, log) in logs {
            let log = log?;
            let offset = match position {
                Position::Offset(offset) => offset.min(log.offsets.end).max(log.offsets.start),
                Position::Timestamp(time) => offset_for_time(&mut client, &name, partition, &log, time)?,
            };
            let commit = OffsetCommitRequestPartition::default().with_partition_index(partition);
            commits.push(commit.with_committed_offset(offset));
            committed.push(CommittedOffset { topic: topic.clone(), partition, offset });
        }
        topics.push(OffsetCommitRequestTopic::default().with_name(name).with_partitions(commits));
    }
    let commit =
        OffsetCommitRequest::default().with_group_id(GroupId(id.to_owned().into())).with_topics(topics);
    let response = client.call(coordinator.0, OFFSET_COMMIT, Request::OffsetCommit(commit))?;
    let ResponseKind::OffsetCommit(response) = response else { return Err(unexpected_response()) };
    for topic in &response.topics {
        for result in &topic.partitions {
            let action = format!("commit the offset of {}-{}", topic.name.0, result.partition_index);
            check_error(result.error_code, &action, None)?;
        }
    }
    Ok(committed)
}

/// Returns the first offset whose timestamp is at least `timestamp`, or else the high watermark.
fn offset_for_time(
    client: &mut BrokerClient<'_>,
    topic: &TopicName,
    partition: i32,
    log: &LeaderLog,
    timestamp: i64,
) -> Result<i64, ApiError> {
    let lookup = ListOffsetsPartition::default().with_partition_index(partition).with_timestamp(timestamp);
    let lookup = ListOffsetsTopic::default().with_name(topic.clone()).with_partitions(vec![lookup]);
    let request = ListOffsetsRequest::default().with_replica_id(BrokerId(-1)).with_topics(vec![lookup]);
    let response = client.call(log.leader, LIST_OFFSETS, Request::ListOffsets(request))?;
    let ResponseKind::ListOffsets(response) = response else { return Err(unexpected_response()) };
    let result = response.topics.into_iter().flat_map(|topic| topic.partitions).next();
    let result = result.ok_or_else(unexpected_response)?;
    check_error(result.error_code, &format!("look up the time in {}-{partition}", topic.0), None)?;
    Ok(if result.offset < 0 { log.offsets.end } else { result.offset })
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        query_json(
            ("GET", "/v1/groups/{group}/lag"),
            "groupLag",
            "Returns a page of the partitions that a group is assigned or has committed offsets for, \
             with their lag.",
            |hosted, request, query: LagQuery| {
                hosted.server().inspect(|world| partition_lags(world, request.path_param(0), query))
            },
        ),
        post(
            ("POST", "/v1/groups/{group}/reset-offsets"),
            "resetOffsets",
            "Commits new offsets for a group that has no members, and returns them. `to` is \
             `earliest`, `latest`, `offset` or `timestamp`.",
            None,
            reset,
        ),
    ]
}
