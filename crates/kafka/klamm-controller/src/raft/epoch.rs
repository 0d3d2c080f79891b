//! BeginQuorumEpoch, with which a new quorum leader announces itself, and EndQuorumEpoch, with
//! which a leader resigns.

use std::time::Duration;

use klamm_common::{Ctx, NodeId, ReplyTo};
use klamm_log::LogError;
use klamm_wire::ErrorCode;
use klamm_wire::messages::{
    BeginQuorumEpochRequest, BeginQuorumEpochResponse, BrokerId, EndQuorumEpochRequest,
    EndQuorumEpochResponse, ResponseKind,
};
use klamm_wire::messages::{
    begin_quorum_epoch_request, begin_quorum_epoch_response, end_quorum_epoch_request,
    end_quorum_epoch_response,
};

use super::Raft;
use super::election::metadata_topic;
use super::quorum_state::State;
use super::request_manager::RequestKind;

impl Raft {
    /// Sends BeginQuorumEpoch to the voters that have not fetched recently
    /// (`maybeSendBeginQuorumEpochRequests`).
    pub(super) fn send_begin_epoch(&mut self, ctx: &mut Ctx<'_>) {
        let State::Leader(leader) = &mut self.state else { return };
        if leader.begin_epoch_at > ctx.now {
            return;
        }
        let interval = self.config.fetch_timeout / 2;
        leader.begin_epoch_at = ctx.now + interval;
        for voter in leader.inactive_voters(self.me, ctx.now, interval) {
            if !self.request_manager.is_ready(voter, ctx.now) {
                continue;
            }
            let partition = begin_quorum_epoch_request::PartitionData::default()
                .with_leader_id(BrokerId(self.me.0))
                .with_leader_epoch(self.epoch);
            let topic = begin_quorum_epoch_request::TopicData::default()
                .with_topic_name(metadata_topic())
                .with_partitions(vec![partition]);
            let request = BeginQuorumEpochRequest::default()
                .with_cluster_id(Some(self.cluster_id.clone()))
                .with_voter_id(BrokerId(voter.0))
                .with_topics(vec![topic]);
            self.send(ctx, voter, 1, request.into(), RequestKind::BeginQuorumEpoch);
        }
    }

    /// Handles a new leader's announcement (`handleBeginQuorumEpochRequest`).
    pub(crate) fn on_begin_epoch(
        &mut self,
        ctx: &mut Ctx<'_>,
        to: ReplyTo,
        request: &BeginQuorumEpochRequest,
    ) -> Result<(), LogError> {
        let requested = request.topics.first().and_then(|topic| topic.partitions.first());
        let requested = match self.validate_request(request.cluster_id.as_ref(), requested) {
            Ok(requested) => requested,
            Err(error) => {
                let response = BeginQuorumEpochResponse::default().with_error_code(error.code());
                ctx.reply(to, ResponseKind::BeginQuorumEpoch(response));
                return Ok(());
            }
        };
        let error = self.on_leader_reported(ctx, NodeId(requested.leader_id.0), requested.leader_epoch)?;
        let partition = begin_quorum_epoch_response::PartitionData::default()
            .with_error_code(error.code())
            .with_leader_id(BrokerId(self.leader_or_none()))
            .with_leader_epoch(self.epoch);
        let topic = begin_quorum_epoch_response::TopicData::default()
            .with_topic_name(metadata_topic())
            .with_partitions(vec![partition]);
        let response = BeginQuorumEpochResponse::default().with_topics(vec![topic]);
        ctx.reply(to, ResponseKind::BeginQuorumEpoch(response));
        Ok(())
    }

    /// Validates and applies the leader and epoch of a BeginQuorumEpoch or EndQuorumEpoch request.
    fn on_leader_reported(
        &mut self,
        ctx: &mut Ctx<'_>,
        leader: NodeId,
        epoch: i32,
    ) -> Result<ErrorCode, LogError> {
        if epoch < self.epoch {
            return Ok(ErrorCode::FencedLeaderEpoch);
        }
        if leader.0 < 0 || leader == self.me {
            return Ok(ErrorCode::InvalidRequest);
        }
        self.maybe_transition(
            ctx,
            Some(leader),
            epoch,
            "leader announced by BeginQuorumEpoch or EndQuorumEpoch",
        )?;
        Ok(ErrorCode::None)
    }

    /// Sends EndQuorumEpoch, with the preferred successors in order, to the voters that have not
    /// acknowledged it.
    pub(super) fn send_end_epoch(&mut self, ctx: &mut Ctx<'_>) {
        let State::Resigned { unacked, successors, .. } = &self.state else { return };
        let (unacked, successors) = (unacked.clone(), successors.clone());
        for voter in unacked {
            if !self.request_manager.is_ready(voter, ctx.now) {
                continue;
            }
            let candidates = successors
                .iter()
                .map(|id| end_quorum_epoch_request::ReplicaInfo::default().with_candidate_id(BrokerId(id.0)));
            let partition = end_quorum_epoch_request::PartitionData::default()
                .with_leader_id(BrokerId(self.me.0))
                .with_leader_epoch(self.epoch)
                .with_preferred_candidates(candidates.collect());
            let topic = end_quorum_epoch_request::TopicData::default()
                .with_topic_name(metadata_topic())
                .with_partitions(vec![partition]);
            let request = EndQuorumEpochRequest::default()
                .with_cluster_id(Some(self.cluster_id.clone()))
                .with_topics(vec![topic]);
            self.send(ctx, voter, 1, request.into(), RequestKind::EndQuorumEpoch);
        }
    }

    /// Handles a leader's resignation (`handleEndQuorumEpochRequest`). The first preferred
    /// successor starts an election immediately.
    pub(crate) fn on_end_epoch(
        &mut self,
        ctx: &mut Ctx<'_>,
        to: ReplyTo,
        request: &EndQuorumEpochRequest,
    ) -> Result<(), LogError> {
        let requested = request.topics.first().and_then(|topic| topic.partitions.first());
        let requested = match self.validate_request(request.cluster_id.as_ref(), requested) {
            Ok(requested) => requested,
            Err(error) => {
                let response = EndQuorumEpochResponse::default().with_error_code(error.code());
                ctx.reply(to, ResponseKind::EndQuorumEpoch(response));
                return Ok(());
            }
        };
        let leader = NodeId(requested.leader_id.0);
        let error = self.on_leader_reported(ctx, leader, requested.leader_epoch)?;
        let candidates = requested.preferred_candidates.iter().map(|replica| replica.candidate_id.0);
        let successors: Vec<i32> = candidates.collect();
        let wait = self.successor_backoff(&successors);
        if let State::Follower(follower) = &mut self.state
            && error == ErrorCode::None
            && follower.leader == leader
        {
            follower.fetch_deadline = ctx.now + wait;
        }
        let partition = end_quorum_epoch_response::PartitionData::default()
            .with_error_code(error.code())
            .with_leader_id(BrokerId(self.leader_or_none()))
            .with_leader_epoch(self.epoch);
        let topic = end_quorum_epoch_response::TopicData::default()
            .with_topic_name(metadata_topic())
            .with_partitions(vec![partition]);
        let response = EndQuorumEpochResponse::default().with_topics(vec![topic]);
        ctx.reply(to, ResponseKind::EndQuorumEpoch(response));
        Ok(())
    }

    /// Returns how long to wait before starting an election, based on this controller's position
    /// among the preferred successors (`strictExponentialElectionBackoffMs`).
    fn successor_backoff(&self, successors: &[i32]) -> Duration {
        let max_backoff = self.config.election_backoff_max;
        match successors.iter().position(|id| *id == self.me.0) {
            None => max_backoff,
            Some(0) => Duration::ZERO,
            Some(position) => {
                let base = max_backoff / (1 << (successors.len() - 1).min(30));
                (base * (1 << (position - 1).min(30))).min(max_backoff)
            }
        }
    }

    /// Handles an EndQuorumEpoch response. Returns `false` to retry after a backoff.
    pub(super) fn on_end_epoch_response(
        &mut self,
        ctx: &mut Ctx<'_>,
        from: NodeId,
        response: &EndQuorumEpochResponse,
    ) -> Result<bool, LogError> {
        let received = response.topics.first().and_then(|topic| topic.partitions.first());
        let Some(received) = received.filter(|_| response.error_code == 0) else { return Ok(false) };
        let handled =
            self.on_common_response(ctx, received.error_code, received.leader_id.0, received.leader_epoch)?;
        if let Some(handled) = handled {
            return Ok(handled);
        }
        if let State::Resigned { unacked, .. } = &mut self.state {
            unacked.remove(&from);
        }
        Ok(received.error_code == 0)
    }

    /// Handles a BeginQuorumEpoch response.
    pub(super) fn on_begin_epoch_response(
        &mut self,
        ctx: &mut Ctx<'_>,
        response: &BeginQuorumEpochResponse,
    ) -> Result<bool, LogError> {
        let received = response.topics.first().and_then(|topic| topic.partitions.first());
        let Some(received) = received.filter(|_| response.error_code == 0) else { return Ok(false) };
        let handled =
            self.on_common_response(ctx, received.error_code, received.leader_id.0, received.leader_epoch)?;
        Ok(handled.unwrap_or(received.error_code == 0))
    }
}
