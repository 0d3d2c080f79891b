//! A member that uses the classic group protocol, following the Java client (`AbstractCoordinator`,
//! `ConsumerCoordinator`).

mod assignor;
mod heartbeat;
mod join;
mod protocol;

use klamm_common::{Timestamp, TopicPartition};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::LeaveGroupRequest;
use klamm_wire::messages::leave_group_request::MemberIdentity;
use klamm_wire::{ApiKey, ErrorCode, Request, StrBytes};

use self::assignor::Assignment;
pub use self::assignor::Assignor;
use self::heartbeat::Heartbeat;
use super::coordinator::Coordinator;
use super::{CommitIdentity, JoinPrepare, MemberState, MemberStatus, group_id};
use crate::ctx::{ClientCtx, ClientResponse};
use crate::scripted::base::ClientBase;
use crate::scripted::error::ClientError;
use crate::scripted::settings::GroupSettings;

const PROTOCOL_TYPE: &str = "consumer";
const LEAVE_VERSION: i16 = 5;

#[derive(Debug, Clone)]
struct Generation {
    id: i32,
    member_id: StrBytes,
    protocol: Option<Assignor>,
}

impl Generation {
    fn none() -> Self {
        Self { id: -1, member_id: StrBytes::default(), protocol: None }
    }
}

#[derive(Debug, Clone)]
pub(in super::super) struct ClassicMember {
    settings: GroupSettings,
    /// The subscribed topics. Empty for a consumer that only commits.
    topics: Vec<StrBytes>,
    pub(super) coordinator: Coordinator,
    state: MemberState,
    generation: Generation,
    /// The correlation id of the in-flight JoinGroup or SyncGroup request.
    in_flight: Option<i32>,
    rejoin_needed: bool,
    rejoin_at: Timestamp,
    /// The time at which a JoinGroup request last failed with `UNKNOWN_MEMBER_ID`.
    unknown_member_at: Option<Timestamp>,
    /// Whether partitions must be revoked before the next join.
    needs_prepare: bool,
    heartbeat: Heartbeat,
    is_leader: bool,
    /// The assignment that this member computed as the leader, and the partition counts that it
    /// used.
    group_assignment: Assignment,
    partition_counts: SortedMap<StrBytes, i32>,
    /// The assignment that was received but not yet applied.
    pending_assignment: Option<SortedSet<TopicPartition>>,
    /// The fatal error that stopped the member.
    failure: Option<ClientError>,
}

impl ClassicMember {
    pub(super) fn new(settings: GroupSettings) -> Self {
        Self {
            settings,
            topics: Vec::new(),
            coordinator: Coordinator::default(),
            state: MemberState::Unjoined,
            generation: Generation::none(),
            in_flight: None,
            rejoin_needed: false,
            rejoin_at: Timestamp::ZERO,
            unknown_member_at: None,
            needs_prepare: true,
            heartbeat: Heartbeat::default(),
            is_leader: false,
            group_assignment: Assignment::new(),
            partition_counts: SortedMap::new(),
            pending_assignment: None,
            failure: None,
        }
    }

    pub(super) fn status(&self) -> MemberStatus {
        MemberStatus {
            state: self.state,
            member_id: self.generation.member_id.clone(),
            generation: self.generation.id,
            leads: self.is_leader && self.state == MemberState::Stable,
            coordinator: self.coordinator.broker(),
        }
    }

    /// Returns `true` if the member is in the group or wants to join it.
    pub(super) const fn is_subscribed(&self) -> bool {
        !self.topics.is_empty()
    }

    pub(super) const fn generation(&self) -> i32 {
        self.generation.id
    }

    /// Returns the fatal error, if any.
    pub(super) const fn failure(&self) -> Option<&ClientError> {
        self.failure.as_ref()
    }

    /// Replaces the subscription.
    pub(super) fn subscribe(&mut self, topics: Vec<StrBytes>) {
        self.topics = topics;
        self.failure = None;
        self.request_rejoin();
    }

    /// Leaves the group and clears the subscription.
    pub(super) fn unsubscribe(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        self.leave(ctx, base, "the consumer unsubscribed from all topics");
        self.topics.clear();
        self.rejoin_needed = false;
        self.failure = None;
    }

    /// Runs the background work between polls, such as heartbeats.
    pub(super) fn poll(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        if self.failure.is_some() || !self.is_subscribed() {
            return;
        }
        if self.state != MemberState::Unjoined {
            self.find_coordinator(ctx, base);
        }
        self.maybe_send_heartbeat(ctx, base);
    }

    pub(in super::super) fn find_coordinator(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        let group = self.settings.group_id.clone();
        self.coordinator.poll(ctx, base, &group);
    }

    /// Returns the partitions to give up if the member is about to join: all if they are lost,
    /// otherwise as the rebalance protocol requires.
    pub(in super::super) fn must_prepare(&self) -> Option<JoinPrepare> {
        let due =
            self.rejoin_needed && self.needs_prepare && self.in_flight.is_none() && self.failure.is_none();
        if !due || self.coordinator.broker().is_none() {
            return None;
        }
        if self.generation.id < 0 || self.generation.member_id.is_empty() {
            return Some(JoinPrepare::LoseAll);
        }
        let cooperative = self.settings.assignors.iter().all(|assignor| assignor.is_cooperative());
        Some(if cooperative { JoinPrepare::KeepSubscribed } else { JoinPrepare::RevokeAll })
    }

    pub(in super::super) const fn prepared(&mut self) {
        self.needs_prepare = false;
    }

    pub(super) fn topics(&self) -> &[StrBytes] {
        &self.topics
    }

    /// Takes the assignment received since the last poll. The flag is `true` for a cooperative
    /// assignor: partitions outside the assignment must then be revoked, followed by a rejoin.
    pub(in super::super) fn take_assignment(&mut self) -> Option<(SortedSet<TopicPartition>, bool)> {
        if self.state != MemberState::Stable {
            return None;
        }
        let pending_assignment = self.pending_assignment.take()?;
        self.needs_prepare = true;
        Some((pending_assignment, self.generation.protocol.is_some_and(Assignor::is_cooperative)))
    }

    /// Drives the join. Called only during a poll.
    pub(in super::super) fn ensure_active_group<'a>(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &mut ClientBase,
        owned: impl Iterator<Item = &'a TopicPartition>,
    ) {
        if self.failure.is_some() {
            return;
        }
        self.find_coordinator(ctx, base);
        // The leader triggers a rebalance when a topic's partition count changes.
        let grown = |(topic, count): (&StrBytes, &i32)| base.metadata.partitions(topic) != *count;
        if self.is_leader && self.state == MemberState::Stable && self.partition_counts.iter().any(grown) {
            self.request_rejoin();
        }
        self.maybe_join_group(ctx, base, owned);
    }

    /// Handles a response to one of the member's requests. Returns `false` for any other response.
    pub(super) fn on_response(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &mut ClientBase,
        correlation_id: i32,
        response: &ClientResponse,
    ) -> bool {
        if let Some(result) = self.coordinator.on_response(ctx, base, correlation_id, response) {
            if let Err(error) = result {
                self.fail(error);
            }
            return true;
        }
        if self.in_flight == Some(correlation_id) {
            self.in_flight = None;
            match self.state {
                MemberState::PreparingRebalance => self.on_join(ctx, base, response),
                MemberState::CompletingRebalance => self.on_sync(ctx, base, response),
                _ => {}
            }
            return true;
        }
        self.on_heartbeat(ctx, base, correlation_id, response)
    }

    pub(super) const fn settings(&self) -> &GroupSettings {
        &self.settings
    }

    /// Returns the error that prevents a commit. A subscribed consumer must be in the group; one
    /// with a manual assignment commits as a non-member.
    pub(super) fn commit_precondition_error(&self) -> Option<ClientError> {
        match self.state {
            _ if !self.is_subscribed() => None,
            MemberState::Stable => None,
            MemberState::Unjoined => Some(ClientError::CommitFailed { error: None }),
            _ => Some(ClientError::Broker(ErrorCode::RebalanceInProgress)),
        }
    }

    pub(super) fn identity(&self) -> CommitIdentity {
        CommitIdentity {
            generation: self.generation.id,
            member_id: self.generation.member_id.clone(),
            instance: self.settings.instance_id.clone().filter(|_| self.is_subscribed()),
        }
    }

    /// Handles a non-retriable commit error (`OffsetCommitResponseHandler`).
    pub(super) fn on_commit_error(&mut self, error: ErrorCode, sent: &CommitIdentity) -> ClientError {
        let unchanged =
            (sent.generation, &sent.member_id) == (self.generation.id, &self.generation.member_id);
        match error {
            ErrorCode::RebalanceInProgress => {
                self.request_rejoin();
                ClientError::Broker(error)
            }
            ErrorCode::UnknownMemberId | ErrorCode::IllegalGeneration | ErrorCode::FencedInstanceId => {
                if !unchanged && self.state == MemberState::PreparingRebalance {
                    return ClientError::Broker(ErrorCode::RebalanceInProgress);
                }
                if error != ErrorCode::FencedInstanceId {
                    self.reset_generation(error != ErrorCode::IllegalGeneration);
                    self.rejoin();
                }
                ClientError::CommitFailed { error: Some(error) }
            }
            error => ClientError::Broker(error),
        }
    }

    /// Requests a rejoin but remains a member until then (`requestRejoin`).
    pub(in super::super) const fn request_rejoin(&mut self) {
        self.rejoin_needed = true;
    }

    /// Marks the member as unjoined and requests a rejoin.
    fn rejoin(&mut self) {
        self.state = MemberState::Unjoined;
        self.in_flight = None;
        self.pending_assignment = None;
        self.rejoin_needed = true;
    }

    /// Resets the generation (`resetStateAndGeneration`).
    fn reset_generation(&mut self, reset_member_id: bool) {
        let member_id = std::mem::take(&mut self.generation.member_id);
        self.generation = Generation::none();
        if !reset_member_id {
            self.generation.member_id = member_id;
        }
        self.state = MemberState::Unjoined;
        self.needs_prepare = true;
    }

    fn fail(&mut self, error: ClientError) {
        self.state = MemberState::Unjoined;
        self.in_flight = None;
        self.failure = Some(error);
    }

    /// Leaves the group: sends LeaveGroup, unless this is a static member, and resets the
    /// generation (`maybeLeaveGroup`).
    fn leave(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase, reason: &'static str) {
        let sends_leave_group = self.settings.instance_id.is_none()
            && self.state != MemberState::Unjoined
            && !self.generation.member_id.is_empty();
        if sends_leave_group && let Some(to) = self.coordinator.ready(ctx, base) {
            let member_id = self.generation.member_id.clone();
            let request = LeaveGroupRequest::default().with_group_id(group_id(&self.settings));
            base.send_request(ctx, to, ApiKey::LeaveGroup, LEAVE_VERSION, |version| {
                let identity = MemberIdentity::default().with_member_id(member_id.clone());
                Request::LeaveGroup(match version {
                    ..3 => request.with_member_id(member_id),
                    3 | 4 => request.with_members(vec![identity]),
                    5.. => request
                        .with_members(vec![identity.with_reason(Some(StrBytes::from_static_str(reason)))]),
                })
            });
        }
        self.reset_generation(true);
        self.rejoin();
    }

    pub(super) fn next_deadlines(&self) -> impl Iterator<Item = Timestamp> {
        let is_active = self.failure.is_none();
        let rejoin = (self.rejoin_needed && is_active).then_some(self.rejoin_at);
        let heartbeats = self.heartbeat_deadlines().filter(move |_| is_active);
        self.coordinator.next_deadline().into_iter().chain(rejoin).chain(heartbeats)
    }
}
