//! Committing and fetching a group's offsets (`ConsumerCoordinator`).

use klamm_common::{Timestamp, TopicPartition};
use klamm_sorted::SortedMap;
use klamm_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use klamm_wire::messages::offset_fetch_request::{
    OffsetFetchRequestGroup, OffsetFetchRequestTopic, OffsetFetchRequestTopics,
};
use klamm_wire::messages::{OffsetCommitRequest, OffsetFetchRequest, ResponseKind, TopicName};
use klamm_wire::{ApiKey, ErrorCode, Request, Response, StrBytes};

use super::{CommitIdentity, Member, group_id};
use crate::ctx::{ClientCtx, ClientResponse};
use crate::scripted::base::ClientBase;
use crate::scripted::error::ClientError;
use crate::scripted::op::{CommittedOffset, Offsets};

const COMMIT_VERSION: i16 = 9;
const FETCH_VERSION: i16 = 9;

/// A pending OffsetCommit.
#[derive(Debug, Clone)]
pub(in super::super) struct PendingCommit {
    pub(in super::super) offsets: SortedMap<TopicPartition, CommittedOffset>,
    pub(in super::super) deadline: Timestamp,
    pub(in super::super) retry_at: Timestamp,
    in_flight: Option<i32>,
    /// The member fields that the request was sent with.
    sent: CommitIdentity,
}

/// A pending OffsetFetch.
#[derive(Debug, Clone)]
pub(in super::super) struct PendingOffsetFetch {
    pub(in super::super) partitions: Vec<TopicPartition>,
    pub(in super::super) deadline: Timestamp,
    pub(in super::super) retry_at: Timestamp,
    in_flight: Option<i32>,
}

/// The result of handling an OffsetCommit or OffsetFetch response.
#[derive(Debug, Clone, PartialEq)]
pub(in super::super) enum OffsetsProgress<T> {
    /// The response belongs to another request.
    Unrelated,
    /// The request will be retried.
    Retry,
    /// The request is complete.
    Complete(Result<T, ClientError>),
}

impl PendingCommit {
    pub(in super::super) fn new(
        offsets: SortedMap<TopicPartition, CommittedOffset>,
        deadline: Timestamp,
    ) -> Self {
        Self {
            offsets,
            deadline,
            retry_at: Timestamp::ZERO,
            in_flight: None,
            sent: CommitIdentity::default(),
        }
    }

    /// Sends the request when possible. Returns an error if the member's state does not allow a
    /// commit.
    pub(in super::super) fn poll(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &mut ClientBase,
        member: &mut Member,
    ) -> Result<(), ClientError> {
        if self.in_flight.is_some() || self.retry_at > ctx.now {
            return Ok(());
        }
        if let Some(error) = member.commit_precondition_error() {
            return Err(error);
        }
        member.find_coordinator(ctx, base);
        let Some(to) = member.coordinator().ready(ctx, base) else { return Ok(()) };
        let mut by_topic: SortedMap<&StrBytes, Vec<OffsetCommitRequestPartition>> = SortedMap::new();
        for (name, committed) in &self.offsets {
            by_topic.entry(&name.topic).or_default().push(
                OffsetCommitRequestPartition::default()
                    .with_partition_index(name.partition)
                    .with_committed_offset(committed.offset)
                    .with_committed_metadata(Some(StrBytes::default()))
                    .with_committed_leader_epoch(committed.leader_epoch),
            );
        }
        let topic = |(name, partitions): (&StrBytes, Vec<_>)| {
            OffsetCommitRequestTopic::default().with_name(TopicName(name.clone())).with_partitions(partitions)
        };
        self.sent = member.identity();
        let request = OffsetCommitRequest::default()
            .with_group_id(group_id(member.settings()))
            .with_generation_id_or_member_epoch(self.sent.generation)
            .with_member_id(self.sent.member_id.clone())
            .with_topics(by_topic.into_iter().map(topic).collect());
        let instance = self.sent.instance.clone();
        self.in_flight = Some(base.send_request(ctx, to, ApiKey::OffsetCommit, COMMIT_VERSION, |version| {
            let request = if version >= 7 { request.with_group_instance_id(instance) } else { request };
            Request::OffsetCommit(request)
        }));
        Ok(())
    }

    pub(in super::super) fn on_response(
        &mut self,
        ctx: &ClientCtx<'_>,
        base: &ClientBase,
        member: &mut Member,
        correlation_id: i32,
        client_response: &ClientResponse,
    ) -> OffsetsProgress<()> {
        if self.in_flight != Some(correlation_id) {
            return OffsetsProgress::Unrelated;
        }
        self.in_flight = None;
        let error = match commit_error(client_response) {
            Some(ErrorCode::None) => return OffsetsProgress::Complete(Ok(())),
            None
            | Some(
                ErrorCode::NotCoordinator | ErrorCode::CoordinatorNotAvailable | ErrorCode::RequestTimedOut,
            ) => {
                member.coordinator().mark_unknown();
                None
            }
            Some(ErrorCode::CoordinatorLoadInProgress | ErrorCode::UnknownTopicOrPartition) => None,
            Some(error) => Some(member.on_commit_error(error, &self.sent)),
        };
        match error {
            Some(error) => OffsetsProgress::Complete(Err(error)),
            None => {
                self.retry_at = ctx.now + base.settings.retry_backoff;
                OffsetsProgress::Retry
            }
        }
    }
}

/// Returns the first error of any partition.
fn commit_error(client_response: &ClientResponse) -> Option<ErrorCode> {
    let ClientResponse::Response(Response::Other(response)) = client_response else { return None };
    let ResponseKind::OffsetCommit(response) = &**response else { return None };
    let codes =
        response.topics.iter().flat_map(|topic| &topic.partitions).map(|partition| partition.error_code);
    let first = codes.into_iter().find(|code| *code != 0).unwrap_or(0);
    Some(ErrorCode::from_code(first).unwrap_or(ErrorCode::UnknownServerError))
}

impl PendingOffsetFetch {
    pub(in super::super) const fn new(partitions: Vec<TopicPartition>, deadline: Timestamp) -> Self {
        Self { partitions, deadline, retry_at: Timestamp::ZERO, in_flight: None }
    }

    pub(in super::super) fn poll(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &mut ClientBase,
        member: &mut Member,
    ) {
        if self.in_flight.is_some() || self.retry_at > ctx.now {
            return;
        }
        member.find_coordinator(ctx, base);
        let Some(to) = member.coordinator().ready(ctx, base) else { return };
        let mut by_topic: SortedMap<&StrBytes, Vec<i32>> = SortedMap::new();
        for TopicPartition { topic, partition } in &self.partitions {
            by_topic.entry(topic).or_default().push(*partition);
        }
        let group = group_id(member.settings());
        let identity = match member {
            Member::Classic(_) => None,
            Member::Modern(_) => Some(member.identity()).filter(|identity| identity.generation >= 0),
        };
        self.in_flight = Some(base.send_request(ctx, to, ApiKey::OffsetFetch, FETCH_VERSION, |version| {
            let request = OffsetFetchRequest::default();
            let request = if version >= 8 {
                let topic = |(name, partitions): (&StrBytes, Vec<i32>)| {
                    OffsetFetchRequestTopics::default()
                        .with_name(TopicName(name.clone()))
                        .with_partition_indexes(partitions)
                };
                let group = OffsetFetchRequestGroup::default()
                    .with_group_id(group)
                    .with_topics(Some(by_topic.into_iter().map(topic).collect()));
                let group = match identity.filter(|_| version >= 9) {
                    Some(CommitIdentity { generation, member_id, .. }) => {
                        group.with_member_id(Some(member_id)).with_member_epoch(generation)
                    }
                    None => group,
                };
                request.with_groups(vec![group])
            } else {
                let topic = |(name, partitions): (&StrBytes, Vec<i32>)| {
                    OffsetFetchRequestTopic::default()
                        .with_name(TopicName(name.clone()))
                        .with_partition_indexes(partitions)
                };
                request.with_group_id(group).with_topics(Some(by_topic.into_iter().map(topic).collect()))
            };
            Request::OffsetFetch(if version >= 7 { request.with_require_stable(true) } else { request })
        }));
    }

    pub(in super::super) fn on_response(
        &mut self,
        ctx: &ClientCtx<'_>,
        base: &ClientBase,
        member: &mut Member,
        correlation_id: i32,
        client_response: &ClientResponse,
    ) -> OffsetsProgress<Offsets> {
        if self.in_flight != Some(correlation_id) {
            return OffsetsProgress::Unrelated;
        }
        self.in_flight = None;
        match fetched(client_response) {
            Ok(offsets) => OffsetsProgress::Complete(Ok(offsets)),
            // A member that is still in the group retries with its new epoch.
            Err(Some(ErrorCode::StaleMemberEpoch)) if member.generation() >= 0 => {
                self.retry_at = ctx.now + base.settings.retry_backoff;
                OffsetsProgress::Retry
            }
            Err(Some(error)) if !error.is_retriable() => {
                OffsetsProgress::Complete(Err(ClientError::Broker(error)))
            }
            Err(error) => {
                if !matches!(
                    error,
                    Some(ErrorCode::CoordinatorLoadInProgress | ErrorCode::UnstableOffsetCommit)
                ) {
                    member.coordinator().mark_unknown();
                }
                self.retry_at = ctx.now + base.settings.retry_backoff;
                OffsetsProgress::Retry
            }
        }
    }
}

fn fetched(client_response: &ClientResponse) -> Result<Offsets, Option<ErrorCode>> {
    let ClientResponse::Response(Response::Other(response)) = client_response else { return Err(None) };
    let ResponseKind::OffsetFetch(response) = &**response else { return Err(None) };
    let mut offsets = Offsets::new();
    let check = |code: i16| match ErrorCode::from_code(code) {
        Some(ErrorCode::None) => Ok(()),
        error => Err(error),
    };
    let mut add = |topic: &TopicName, partition: i32, offset: i64, leader_epoch: i32| {
        let committed = (offset >= 0).then_some(CommittedOffset { offset, leader_epoch });
        offsets.insert(TopicPartition { topic: topic.0.clone(), partition }, committed);
    };
    check(response.error_code)?;
    for topic in &response.topics {
        for partition in &topic.partitions {
            check(partition.error_code)?;
            let (index, offset) = (partition.partition_index, partition.committed_offset);
            add(&topic.name, index, offset, partition.committed_leader_epoch);
        }
    }
    for group in &response.groups {
        check(group.error_code)?;
        for topic in &group.topics {
            for partition in &topic.partitions {
                check(partition.error_code)?;
                let (index, offset) = (partition.partition_index, partition.committed_offset);
                add(&topic.name, index, offset, partition.committed_leader_epoch);
            }
        }
    }
    Ok(offsets)
}
