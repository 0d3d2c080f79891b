//! Committing and fetching a group's offsets (`ConsumerCoordinator`).

use klamm_common::{Timestamp, TopicPartition};
use klamm_sorted::SortedMap;
use klamm_wire::messages::{OffsetCommitRequest, ResponseKind, TopicName};
use klamm_wire::{ApiKey, ErrorCode, Request};

use super::{CommitIdentity, Member, group_id};
use crate::ctx::{ClientCtx, ClientResponse};
use crate::rules::{errors, offsets, response_kind};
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
        let committed = self.offsets.iter().map(|(name, it)| (name, it.offset, it.leader_epoch));
        self.sent = member.identity();
        let request = OffsetCommitRequest::default()
            .with_group_id(group_id(member.settings()))
            .with_generation_id_or_member_epoch(self.sent.generation)
            .with_member_id(self.sent.member_id.clone())
            .with_topics(offsets::offset_commit_topics(committed));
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
        let error = match client_response {
            ClientResponse::Response(response) => errors::first_error(response),
            ClientResponse::Disconnected | ClientResponse::TimedOut => ErrorCode::RequestTimedOut,
        };
        let error = match error {
            ErrorCode::None => return OffsetsProgress::Complete(Ok(())),
            error if errors::is_invalid_coordinator(error) || error == ErrorCode::RequestTimedOut => {
                member.coordinator().mark_unknown();
                None
            }
            ErrorCode::CoordinatorLoadInProgress | ErrorCode::UnknownTopicOrPartition => None,
            error => Some(member.on_commit_error(error, &self.sent)),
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
        let group = group_id(member.settings());
        let identity = match member {
            Member::Classic(_) => None,
            Member::Modern(_) => Some(member.identity()).filter(|identity| identity.generation >= 0),
        };
        let identity = identity.map(|identity| (identity.member_id, identity.generation));
        self.in_flight = Some(base.send_request(ctx, to, ApiKey::OffsetFetch, FETCH_VERSION, |version| {
            offsets::offset_fetch(group, identity, &self.partitions, version)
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
    let ClientResponse::Response(response) = client_response else { return Err(None) };
    errors::first_error(response).into_result().map_err(Some)?;
    let Some(ResponseKind::OffsetFetch(response)) = response_kind(response) else { return Err(None) };
    let mut offsets = Offsets::new();
    let mut add = |topic: &TopicName, partition: i32, offset: i64, leader_epoch: i32| {
        let committed = (offset >= 0).then_some(CommittedOffset { offset, leader_epoch });
        offsets.insert(TopicPartition { topic: topic.0.clone(), partition }, committed);
    };
    for topic in &response.topics {
        for partition in &topic.partitions {
            let (index, offset) = (partition.partition_index, partition.committed_offset);
            add(&topic.name, index, offset, partition.committed_leader_epoch);
        }
    }
    for group in &response.groups {
        for topic in &group.topics {
            for partition in &topic.partitions {
                let (index, offset) = (partition.partition_index, partition.committed_offset);
                add(&topic.name, index, offset, partition.committed_leader_epoch);
            }
        }
    }
    Ok(offsets)
}
