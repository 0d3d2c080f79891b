//! Joining a group: JoinGroup, then SyncGroup, which carries the assignment if this member is the
//! leader (`AbstractCoordinator.joinGroupIfNeeded`, `ConsumerCoordinator.onLeaderElected`).

use std::time::Duration;

use klamm_common::TopicPartition;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::join_group_request::JoinGroupRequestProtocol;
use klamm_wire::messages::join_group_response::JoinGroupResponse;
use klamm_wire::messages::sync_group_request::SyncGroupRequestAssignment;
use klamm_wire::messages::{JoinGroupRequest, ResponseKind, SyncGroupRequest};
use klamm_wire::{ApiKey, ErrorCode, Request, Response, StrBytes};

use super::assignor::{self, Assignor};
use super::protocol::{Subscription, decode_assignment, encode_assignment};
use super::{ClassicMember, MemberState, PROTOCOL_TYPE};
use crate::ctx::{ClientCtx, ClientResponse};
use crate::rules::errors;
use crate::scripted::base::ClientBase;
use crate::scripted::error::ClientError;
use crate::scripted::group::group_id;

const JOIN_VERSION: i16 = 9;
const SYNC_VERSION: i16 = 5;
/// Added to the rebalance timeout to get the JoinGroup request timeout
/// (`JOIN_GROUP_TIMEOUT_LAPSE`).
const JOIN_GROUP_TIMEOUT_LAPSE: Duration = Duration::from_secs(5);

impl ClassicMember {
    /// Sends JoinGroup if it is needed and possible. `owned` is the member's current assignment.
    pub(super) fn maybe_join_group<'a>(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &mut ClientBase,
        owned: impl Iterator<Item = &'a TopicPartition>,
    ) {
        if !self.rejoin_needed || self.in_flight.is_some() || self.rejoin_at > ctx.now {
            return;
        }
        self.coordinator.forget_if_unavailable(ctx, base);
        let Some(to) = self.coordinator.ready(ctx, base) else { return };
        let subscription = Subscription {
            topics: self.topics.clone(),
            owned: owned.cloned().collect(),
            generation: self.generation.id,
        }
        .encode();
        let protocol = |assignor: &Assignor| {
            JoinGroupRequestProtocol::default()
                .with_name(StrBytes::from_static_str(assignor.name()))
                .with_metadata(subscription.clone())
        };
        let millis = |time: Duration| i32::try_from(time.as_millis()).unwrap_or(i32::MAX);
        let request = JoinGroupRequest::default()
            .with_group_id(group_id(&self.settings))
            .with_session_timeout_ms(millis(self.settings.session_timeout))
            .with_rebalance_timeout_ms(millis(self.settings.max_poll_interval))
            .with_member_id(self.generation.member_id.clone())
            .with_protocol_type(StrBytes::from_static_str(PROTOCOL_TYPE))
            .with_protocols(self.settings.assignors.iter().map(protocol).collect());
        let version = base.network.version(to, ApiKey::JoinGroup, JOIN_VERSION);
        let instance = self.settings.instance_id.clone();
        let request = if version >= 5 { request.with_group_instance_id(instance) } else { request };
        let timeout =
            base.settings.request_timeout.max(self.settings.max_poll_interval + JOIN_GROUP_TIMEOUT_LAPSE);
        let call =
            ctx.send_with_timeout(to, ApiKey::JoinGroup, version, Request::JoinGroup(request), timeout);
        self.state = MemberState::PreparingRebalance;
        self.in_flight = Some(call);
        self.pending_assignment = None;
    }

    pub(super) fn on_join(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &mut ClientBase,
        client_response: &ClientResponse,
    ) {
        let Some(response) = join_group_response(client_response) else {
            self.coordinator.mark_unknown();
            self.retry_join(ctx, base);
            return;
        };
        match errors::for_code(response.error_code) {
            ErrorCode::None => {
                self.state = MemberState::CompletingRebalance;
                self.generation.id = response.generation_id;
                self.generation.member_id = response.member_id.clone();
                self.generation.protocol = response.protocol_name.as_deref().and_then(Assignor::from_name);
                self.reset_heartbeat(ctx.now);
                let is_leader = response.leader == response.member_id;
                self.group_assignment = if is_leader && !response.skip_assignment {
                    self.compute_assignment(base, response)
                } else {
                    SortedMap::new()
                };
                self.is_leader = is_leader;
                self.send_sync_group(ctx, base);
            }
            ErrorCode::MemberIdRequired => {
                self.generation.member_id = response.member_id.clone();
                self.rejoin();
            }
            ErrorCode::UnknownMemberId => {
                self.reset_generation(true);
                // Kafka's client rejoins immediately, for as long as the coordinator cannot write a
                // new group. On links without latency, that would stop virtual time.
                if self.unknown_member_at.replace(ctx.now) == Some(ctx.now) {
                    self.retry_join(ctx, base);
                } else {
                    self.rejoin();
                }
            }
            ErrorCode::RebalanceInProgress => self.rejoin(),
            error if errors::is_invalid_coordinator(error) => {
                self.coordinator.mark_unknown();
                self.retry_join(ctx, base);
            }
            ErrorCode::CoordinatorLoadInProgress => self.retry_join(ctx, base),
            error => self.fail(ClientError::Broker(error)),
        }
    }

    /// Assigns the partitions of all subscribed topics to the members.
    fn compute_assignment(
        &mut self,
        base: &mut ClientBase,
        response: &JoinGroupResponse,
    ) -> assignor::Assignment {
        let members: Vec<_> = response
            .members
            .iter()
            .map(|member| assignor::Member {
                id: member.member_id.clone(),
                instance: member.group_instance_id.clone(),
                subscription: Subscription::decode(member.metadata.clone()).unwrap_or_default(),
            })
            .collect();
        let topics: SortedSet<_> =
            members.iter().flat_map(|member| member.subscription.topics.iter().cloned()).collect();
        for topic in &topics {
            base.metadata.add_topic(topic);
        }
        self.partition_counts = topics
            .into_iter()
            .map(|topic| {
                let count = base.metadata.partitions(&topic);
                (topic, count)
            })
            .collect();
        self.generation.protocol.unwrap_or_default().assign(&members, &self.partition_counts)
    }

    /// Sends SyncGroup, with the group's assignment if this member is the leader.
    pub(super) fn send_sync_group(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        let Some(to) = self.coordinator.ready(ctx, base) else {
            // The connection was just lost. The coordinator restarts the rebalance with the members
            // that rejoin.
            self.rejoin();
            return;
        };
        let to_assignment = |(id, partitions): (&StrBytes, &SortedSet<TopicPartition>)| {
            SyncGroupRequestAssignment::default()
                .with_member_id(id.clone())
                .with_assignment(encode_assignment(partitions))
        };
        let request = SyncGroupRequest::default()
            .with_group_id(group_id(&self.settings))
            .with_generation_id(self.generation.id)
            .with_member_id(self.generation.member_id.clone())
            .with_assignments(self.group_assignment.iter().map(to_assignment).collect());
        let version = base.network.version(to, ApiKey::SyncGroup, SYNC_VERSION);
        let instance = self.settings.instance_id.clone();
        let request = if version >= 3 { request.with_group_instance_id(instance) } else { request };
        let request = if version >= 5 {
            let name = self.generation.protocol.map(|protocol| StrBytes::from_static_str(protocol.name()));
            request
                .with_protocol_type(Some(StrBytes::from_static_str(PROTOCOL_TYPE)))
                .with_protocol_name(name)
        } else {
            request
        };
        let timeout = base.settings.request_timeout;
        self.in_flight =
            Some(ctx.send_with_timeout(to, ApiKey::SyncGroup, version, Request::SyncGroup(request), timeout));
    }

    pub(super) fn on_sync(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &ClientBase,
        client_response: &ClientResponse,
    ) {
        let (error, assignment) = match client_response {
            ClientResponse::Response(Response::Other(response)) => match &**response {
                ResponseKind::SyncGroup(response) => {
                    (ErrorCode::from_code(response.error_code), response.assignment.clone())
                }
                _ => (None, bytes::Bytes::new()),
            },
            _ => (Some(ErrorCode::NotCoordinator), bytes::Bytes::new()),
        };
        match error.unwrap_or(ErrorCode::UnknownServerError) {
            ErrorCode::None => match decode_assignment(assignment) {
                Some(partitions) => {
                    self.state = MemberState::Stable;
                    self.rejoin_needed = false;
                    self.pending_assignment = Some(partitions);
                }
                None => self
                    .fail(ClientError::Unsupported("the group leader's assignment is malformed".to_owned())),
            },
            ErrorCode::RebalanceInProgress => self.rejoin(),
            error @ (ErrorCode::UnknownMemberId | ErrorCode::IllegalGeneration) => {
                self.reset_generation(error != ErrorCode::IllegalGeneration);
                self.rejoin();
            }
            error if errors::is_invalid_coordinator(error) => {
                self.coordinator.mark_unknown();
                self.retry_join(ctx, base);
            }
            error => self.fail(ClientError::Broker(error)),
        }
    }

    /// Rejoins after the retry backoff.
    fn retry_join(&mut self, ctx: &mut ClientCtx<'_>, base: &ClientBase) {
        self.rejoin();
        self.rejoin_at = ctx.now + base.settings.retry_backoff;
    }
}

fn join_group_response(client_response: &ClientResponse) -> Option<&JoinGroupResponse> {
    let ClientResponse::Response(Response::Other(response)) = client_response else { return None };
    if let ResponseKind::JoinGroup(response) = &**response { Some(response) } else { None }
}
