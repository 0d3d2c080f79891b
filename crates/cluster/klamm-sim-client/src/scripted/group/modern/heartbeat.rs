//! ConsumerGroupHeartbeat (`AbstractHeartbeatRequestManager`, `ConsumerHeartbeatRequestManager`).

use std::time::Duration;

use klamm_common::{Timestamp, uuid_text};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::consumer_group_heartbeat_request::TopicPartitions;
use klamm_wire::messages::{
    ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, ResponseKind, TopicName,
};
use klamm_wire::{ApiKey, ErrorCode, Request, Response, StrBytes, Uuid};

use super::{LocalAssignment, MemberState, ModernMember};
use crate::ctx::{ClientCtx, ClientResponse};
use crate::rules::errors;
use crate::scripted::base::ClientBase;
use crate::scripted::error::ClientError;
use crate::scripted::group::group_id;

const VERSION: i16 = 1;
/// The member epochs that signal a leave, and a temporary leave of a static member
/// (`ConsumerGroupHeartbeatRequest`).
pub(super) const LEAVE_GROUP_MEMBER_EPOCH: i32 = -1;
pub(super) const LEAVE_GROUP_STATIC_MEMBER_EPOCH: i32 = -2;

/// The heartbeat timers, and the fields last sent to the coordinator.
#[derive(Debug, Clone, Default)]
pub(super) struct Heartbeat {
    /// The coordinator's `group.consumer.heartbeat.interval.ms`. Zero until the first response.
    interval: Duration,
    next_at: Timestamp,
    /// The end of the backoff after a failed heartbeat.
    retry_at: Timestamp,
    failures: u32,
    in_flight: Option<i32>,
    sent: SentFields,
    pub(super) poll_deadline: Timestamp,
}

/// The last sent values. Unchanged fields are omitted from later heartbeats.
#[derive(Debug, Clone, Default)]
struct SentFields {
    rebalance_timeout_ms: Option<i32>,
    topics: Option<SortedSet<StrBytes>>,
    assignor: Option<StrBytes>,
    assignment: Option<LocalAssignment>,
}

impl Heartbeat {
    /// Resets the state for a new membership.
    pub(super) fn reset(&mut self) {
        let Self { interval, poll_deadline, .. } = *self;
        *self = Self { interval, poll_deadline, ..Self::default() };
    }
}

impl ModernMember {
    /// Sends a heartbeat when one is due, or immediately when joining or acknowledging.
    pub(super) fn maybe_send_heartbeat(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        let Heartbeat { next_at, retry_at, in_flight, .. } = self.heartbeat;
        let urgent = matches!(self.state, MemberState::Joining | MemberState::Acknowledging);
        // The Java client does not back off for urgent heartbeats. With zero latency, that would
        // loop forever at one instant.
        if in_flight.is_some() || retry_at > ctx.now || !urgent && next_at > ctx.now {
            return;
        }
        self.heartbeat.in_flight = self.send_heartbeat(ctx, base);
        if self.heartbeat.in_flight.is_none() {
            return;
        }
        self.heartbeat.next_at = ctx.now + self.heartbeat.interval;
        if self.state == MemberState::Acknowledging {
            self.state =
                if self.current == self.target { MemberState::Stable } else { MemberState::Reconciling };
        }
    }

    /// Sends a heartbeat now, if the coordinator is known and connected.
    pub(super) fn send_heartbeat(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) -> Option<i32> {
        let to = self.coordinator.ready(ctx, base)?;
        if !base.network.supports(to, ApiKey::ConsumerGroupHeartbeat) {
            self.fail(ClientError::Broker(ErrorCode::UnsupportedVersion));
            return None;
        }
        if self.member_id.is_empty() {
            self.member_id = uuid_text(ctx.rng.uuid());
        }
        let request = self.heartbeat_request();
        Some(base.send_request(ctx, to, ApiKey::ConsumerGroupHeartbeat, VERSION, |_| {
            Request::ConsumerGroupHeartbeat(request)
        }))
    }

    /// Builds a request with the changed fields, or all fields when joining
    /// (`HeartbeatState.buildRequestData`).
    fn heartbeat_request(&mut self) -> ConsumerGroupHeartbeatRequest {
        let joins = self.state == MemberState::Joining;
        let sent = &mut self.heartbeat.sent;
        let mut request = ConsumerGroupHeartbeatRequest::default()
            .with_group_id(group_id(&self.settings))
            .with_member_id(self.member_id.clone())
            .with_member_epoch(self.epoch)
            .with_instance_id(self.settings.instance_id.clone())
            .with_subscribed_topic_names(None)
            .with_topic_partitions(None)
            .with_rebalance_timeout_ms(-1);
        let timeout_ms = i32::try_from(self.settings.max_poll_interval.as_millis()).unwrap_or(i32::MAX);
        if joins || sent.rebalance_timeout_ms != Some(timeout_ms) {
            request.rebalance_timeout_ms = timeout_ms;
            sent.rebalance_timeout_ms = Some(timeout_ms);
        }
        let topics: SortedSet<_> = self.topics.iter().cloned().collect();
        if joins || sent.topics.as_ref() != Some(&topics) {
            request.subscribed_topic_names = Some(topics.iter().cloned().map(TopicName).collect());
            sent.topics = Some(topics);
        }
        if self.settings.remote_assignor.is_some()
            && (joins || sent.assignor != self.settings.remote_assignor)
        {
            request.server_assignor.clone_from(&self.settings.remote_assignor);
            sent.assignor.clone_from(&self.settings.remote_assignor);
        }
        if joins || sent.assignment.as_ref() != Some(&self.current) {
            let mut by_topic: SortedMap<Uuid, Vec<i32>> = SortedMap::new();
            for (topic, partition) in &self.current.partitions {
                by_topic.entry(*topic).or_default().push(*partition);
            }
            let topic =
                |(id, partitions)| TopicPartitions::default().with_topic_id(id).with_partitions(partitions);
            request.topic_partitions = Some(by_topic.into_iter().map(topic).collect());
            sent.assignment = Some(self.current.clone());
        }
        request
    }

    /// Handles a ConsumerGroupHeartbeat response. Returns `false` for any other response.
    pub(super) fn on_heartbeat(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &ClientBase,
        correlation_id: i32,
        outcome: &ClientResponse,
    ) -> bool {
        if self.heartbeat.in_flight != Some(correlation_id) {
            return false;
        }
        self.heartbeat.in_flight = None;
        let response = response(outcome);
        let error = response.and_then(|response| ErrorCode::from_code(response.error_code));
        if let (Some(response), Some(ErrorCode::None)) = (response, error) {
            self.on_heartbeat_success(ctx.now, response);
            return true;
        }
        let heartbeat = &mut self.heartbeat;
        heartbeat.sent = SentFields::default();
        heartbeat.next_at = ctx.now;
        heartbeat.retry_at = ctx.now + base.backoff.delay(ctx.rng, heartbeat.failures);
        heartbeat.failures += 1;
        match error {
            None => self.coordinator.mark_unknown(),
            Some(error) if errors::is_invalid_coordinator(error) => self.coordinator.mark_unknown(),
            Some(ErrorCode::CoordinatorLoadInProgress) => {}
            Some(ErrorCode::FencedMemberEpoch | ErrorCode::UnknownMemberId) => self.on_fenced(),
            Some(ErrorCode::TopicAuthorizationFailed) => {
                self.poll_error = Some(ClientError::Broker(ErrorCode::TopicAuthorizationFailed));
            }
            Some(error) => self.fail(ClientError::Broker(error)),
        }
        true
    }

    fn on_heartbeat_success(&mut self, now: Timestamp, response: &ConsumerGroupHeartbeatResponse) {
        let heartbeat = &mut self.heartbeat;
        heartbeat.failures = 0;
        heartbeat.retry_at = Timestamp::ZERO;
        let millis = u64::try_from(response.heartbeat_interval_ms).unwrap_or(0);
        if heartbeat.interval != Duration::from_millis(millis) {
            heartbeat.interval = Duration::from_millis(millis);
            heartbeat.next_at = now + heartbeat.interval;
        }
        self.epoch = response.member_epoch;
        let Some(assignment) = &response.assignment else { return };
        let partitions = assignment
            .topic_partitions
            .iter()
            .flat_map(|topic| topic.partitions.iter().map(|partition| (topic.topic_id, *partition)));
        self.target.update(partitions.collect());
        if self.target != self.current {
            self.state = MemberState::Reconciling;
        } else if matches!(self.state, MemberState::Joining | MemberState::Reconciling) {
            self.state = MemberState::Stable;
        }
    }

    pub(super) fn heartbeat_deadlines(&self) -> impl Iterator<Item = Timestamp> {
        let Heartbeat { next_at, retry_at, poll_deadline, .. } = self.heartbeat;
        [next_at, retry_at, poll_deadline].into_iter()
    }
}

fn response(outcome: &ClientResponse) -> Option<&ConsumerGroupHeartbeatResponse> {
    let ClientResponse::Response(Response::Other(response)) = outcome else { return None };
    if let ResponseKind::ConsumerGroupHeartbeat(response) = &**response { Some(response) } else { None }
}
