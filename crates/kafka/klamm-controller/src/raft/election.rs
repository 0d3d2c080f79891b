//! Leader election in the metadata quorum, and the epoch and leader handling that is common to all
//! responses.

use std::time::Duration;

use klamm_common::{Ctx, NodeId, ReplyTo, TraceKind};
use klamm_log::LogError;
use klamm_metadata::METADATA_TOPIC;
use klamm_sorted::SortedMap;
use klamm_wire::messages::{
    BrokerId, ResponseKind, TopicName, VoteRequest, VoteResponse, vote_request, vote_response,
};
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use super::Raft;
use super::leader::LeaderState;
use super::quorum_state::State;
use super::request_manager::RequestKind;

/// The Vote version that supports pre-vote. The next constant is the version before it.
const VOTE_VERSION: i16 = 2;
const VOTE_VERSION_WITHOUT_PRE_VOTE: i16 = 1;

/// The votes of one election (`EpochElection`).
#[derive(Debug, Clone)]
pub(super) struct EpochElection {
    /// Each voter's vote, or `None` if it has not responded.
    votes: SortedMap<NodeId, Option<bool>>,
}

impl EpochElection {
    /// Creates an election in which `me` votes for itself.
    fn new(voters: &[NodeId], me: NodeId) -> Self {
        Self { votes: voters.iter().map(|voter| (*voter, (*voter == me).then_some(true))).collect() }
    }

    fn count(&self, received: Option<bool>) -> usize {
        self.votes.values().filter(|vote| **vote == received).count()
    }

    fn majority(&self) -> usize {
        self.votes.len() / 2 + 1
    }

    fn is_granted(&self) -> bool {
        self.count(Some(true)) >= self.majority()
    }

    /// Whether the election can no longer be won.
    pub(super) fn is_rejected(&self) -> bool {
        self.count(Some(true)) + self.count(None) < self.majority()
    }

    fn record(&mut self, voter: NodeId, granted: bool) {
        if let Some(vote) = self.votes.get_mut(&voter) {
            *vote = Some(granted);
        }
    }

    fn unrecorded(&self) -> Vec<NodeId> {
        self.votes.iter().filter(|(_, vote)| vote.is_none()).map(|(voter, _)| *voter).collect()
    }

    fn granting(&self) -> Vec<NodeId> {
        self.votes.iter().filter(|(_, vote)| **vote == Some(true)).map(|(voter, _)| *voter).collect()
    }
}

pub(super) fn metadata_topic() -> TopicName {
    TopicName(METADATA_TOPIC.into())
}

impl Raft {
    /// Starts an election: as a prospective candidate if pre-vote is enabled, otherwise as a
    /// candidate in a new epoch.
    pub(super) fn start_election(&mut self, ctx: &mut Ctx<'_>, cause: &'static str) -> Result<(), LogError> {
        if !self.config.pre_vote {
            return self.become_candidate(ctx, 0, cause);
        }
        let election = EpochElection::new(&self.voters, self.me);
        let won = election.is_granted();
        let (leader, deadline) = (self.leader(), self.election_deadline(ctx));
        let state = State::Prospective { leader, election, deadline };
        self.transition(ctx, self.epoch, self.voted, state, cause)?;
        if won { self.become_candidate(ctx, 0, "won the pre-vote") } else { Ok(()) }
    }

    /// Bumps the epoch and votes for itself.
    pub(super) fn become_candidate(
        &mut self,
        ctx: &mut Ctx<'_>,
        retries: u32,
        cause: &'static str,
    ) -> Result<(), LogError> {
        let election = EpochElection::new(&self.voters, self.me);
        let deadline = self.election_deadline(ctx);
        let state = State::Candidate { election, deadline, retries, backing_off: false };
        self.transition(ctx, self.epoch + 1, Some(self.me), state, cause)?;
        self.lead_if_elected(ctx)
    }

    /// Resumes a candidacy that a restart interrupted, in the same epoch.
    pub(super) fn resume_candidacy(&mut self, ctx: &mut Ctx<'_>) -> Result<(), LogError> {
        let election = EpochElection::new(&self.voters, self.me);
        let deadline = self.election_deadline(ctx);
        let state = State::Candidate { election, deadline, retries: 0, backing_off: false };
        self.transition(ctx, self.epoch, self.voted, state, "was a candidate before restarting")?;
        self.lead_if_elected(ctx)
    }

    fn lead_if_elected(&mut self, ctx: &mut Ctx<'_>) -> Result<(), LogError> {
        let State::Candidate { election, .. } = &self.state else { return Ok(()) };
        if !election.is_granted() {
            return Ok(());
        }
        let granting = election.granting();
        let epoch_start = self.log.log_end_offset();
        let leader = LeaderState::new(ctx.now, epoch_start, &self.voter_sets, self.me, &self.config);
        // The high watermark is unknown until a majority has a record of this epoch.
        self.high_watermark = None;
        self.transition(ctx, self.epoch, None, State::Leader(leader), "won the election")?;
        self.log.assign_epoch_start_offset(self.disk.as_mut(), self.epoch, epoch_start)?;
        self.append_leader_change(ctx, &granting)
    }

    /// Sends Vote requests to the voters that have not responded yet.
    pub(super) fn send_votes(&mut self, ctx: &mut Ctx<'_>) {
        let (election, pre_vote) = match &self.state {
            State::Prospective { election, .. } => (election, true),
            State::Candidate { election, backing_off: false, .. } => (election, false),
            _ => return,
        };
        if election.is_rejected() {
            return;
        }
        for voter in election.unrecorded() {
            if !self.request_manager.is_ready(voter, ctx.now) {
                continue;
            }
            let partition = vote_request::PartitionData::default()
                .with_replica_epoch(self.epoch)
                .with_replica_id(BrokerId(self.me.0))
                .with_replica_directory_id(self.directory_id)
                .with_voter_directory_id(self.voter_sets.directory_of(voter).unwrap_or_default())
                .with_last_offset_epoch(self.last_epoch())
                .with_last_offset(self.log.log_end_offset())
                .with_pre_vote(pre_vote);
            let topic = vote_request::TopicData::default()
                .with_topic_name(metadata_topic())
                .with_partitions(vec![partition]);
            let request = VoteRequest::default()
                .with_cluster_id(Some(self.cluster_id.clone()))
                .with_voter_id(BrokerId(voter.0))
                .with_topics(vec![topic]);
            let version = if self.config.pre_vote { VOTE_VERSION } else { VOTE_VERSION_WITHOUT_PRE_VOTE };
            self.send(ctx, voter, version, request.into(), RequestKind::Vote { pre_vote });
        }
    }

    /// Handles a Vote request (`handleVoteRequest`).
    pub(crate) fn on_vote(
        &mut self,
        ctx: &mut Ctx<'_>,
        to: ReplyTo,
        request: &VoteRequest,
    ) -> Result<(), LogError> {
        if request.cluster_id.as_ref().is_some_and(|id| *id != self.cluster_id) {
            let response = VoteResponse::default().with_error_code(ErrorCode::InconsistentClusterId.code());
            ctx.reply(to, ResponseKind::Vote(response));
            return Ok(());
        }
        let requested = match request.topics.as_slice() {
            [topic] if &*topic.topic_name.0 == METADATA_TOPIC => match topic.partitions.as_slice() {
                [partition] if partition.partition_index == 0 => Some(partition),
                _ => None,
            },
            _ => None,
        };
        let Some(requested) = requested else {
            let response = VoteResponse::default().with_error_code(ErrorCode::InvalidRequest.code());
            ctx.reply(to, ResponseKind::Vote(response));
            return Ok(());
        };
        let (candidate, epoch) = (NodeId(requested.replica_id.0), requested.replica_epoch);
        let (last_epoch, last_offset, pre_vote) =
            (requested.last_offset_epoch, requested.last_offset, requested.pre_vote);
        // A candidate has bumped its epoch past its last record. The sender of a pre-vote has not.
        let is_illegal_epoch = if pre_vote { last_epoch > epoch } else { last_epoch >= epoch };
        let error = if last_offset < 0 || last_epoch < 0 || is_illegal_epoch {
            Some(ErrorCode::InvalidRequest)
        } else if epoch < self.epoch {
            Some(ErrorCode::FencedLeaderEpoch)
        } else if candidate.0 < 0 {
            Some(ErrorCode::InvalidRequest)
        } else if request.voter_id.0 >= 0
            && !self.is_valid_voter_key(request.voter_id, requested.voter_directory_id)
        {
            Some(ErrorCode::InvalidVoterKey)
        } else {
            None
        };
        if error.is_none() && epoch > self.epoch {
            self.become_unattached(ctx, epoch, None, "received a Vote request with a higher epoch")?;
        }
        let (granted, cause) = match error {
            Some(ErrorCode::FencedLeaderEpoch) => (false, "the candidate's epoch is stale"),
            Some(_) => (false, "invalid Vote request"),
            None => {
                let up_to_date = (last_epoch, last_offset) >= (self.last_epoch(), self.log.log_end_offset());
                self.can_grant_vote(candidate, up_to_date, pre_vote)
            }
        };
        if granted && !pre_vote && self.voted.is_none() {
            self.vote_for(ctx, candidate)?;
        }
        ctx.trace(TraceKind::VoteAnswered { candidate, epoch, pre_vote, granted, cause });
        let partition = vote_response::PartitionData::default()
            .with_error_code(error.unwrap_or(ErrorCode::None).code())
            .with_leader_id(BrokerId(self.leader_or_none()))
            .with_leader_epoch(self.epoch)
            .with_vote_granted(granted);
        let topic = vote_response::TopicData::default()
            .with_topic_name(metadata_topic())
            .with_partitions(vec![partition]);
        ctx.reply(to, ResponseKind::Vote(VoteResponse::default().with_topics(vec![topic])));
        Ok(())
    }

    /// Whether a request's voter id and directory id identify this controller. A replaced disk has
    /// lost its votes, so it counts as a different voter (`isValidVoterKey`).
    fn is_valid_voter_key(&self, voter: BrokerId, directory_id: Uuid) -> bool {
        voter.0 == self.me.0 && (directory_id.is_nil() || directory_id == self.directory_id)
    }

    /// Returns whether to grant a vote to a candidate, and the reason (`EpochState.canGrantVote`).
    fn can_grant_vote(&self, candidate: NodeId, up_to_date: bool, pre_vote: bool) -> (bool, &'static str) {
        let by_log = if up_to_date {
            (true, "the candidate's log is up to date")
        } else {
            (false, "the candidate's log is behind")
        };
        match &self.state {
            State::Unattached { .. } | State::Prospective { .. } if pre_vote => by_log,
            State::Unattached { leader, .. } | State::Prospective { leader, .. } => match self.voted {
                Some(voted) if voted == candidate => (true, "already voted for this candidate"),
                Some(_) => (false, "already voted for another candidate in this epoch"),
                None if leader.is_some() => (false, "this epoch already has a leader"),
                None => by_log,
            },
            State::Candidate { .. } if pre_vote => by_log,
            State::Candidate { .. } => (false, "is itself a candidate"),
            State::Resigned { .. } if pre_vote => by_log,
            State::Resigned { .. } => (false, "was the leader of this epoch"),
            State::Leader(_) if pre_vote && self.high_watermark.is_none() => by_log,
            State::Leader(_) => (false, "is the leader"),
            State::Follower(follower) if pre_vote && !follower.has_fetched => by_log,
            State::Follower(follower) if follower.has_fetched => {
                (false, "has fetched from the current leader")
            }
            State::Follower(_) => (false, "this epoch already has a leader"),
        }
    }

    /// Records this controller's vote. The candidate's log is at least as up to date as its own, so
    /// this controller waits one election timeout before it starts an election itself.
    fn vote_for(&mut self, ctx: &mut Ctx<'_>, candidate: NodeId) -> Result<(), LogError> {
        let new_deadline = self.election_deadline(ctx);
        match &mut self.state {
            State::Unattached { deadline, .. } => *deadline = new_deadline,
            State::Prospective { election, deadline, .. } => {
                *deadline = new_deadline;
                *election = EpochElection::new(&self.voters, self.me);
            }
            _ => return Ok(()),
        }
        self.voted = Some(candidate);
        self.persist()
    }

    /// Handles a Vote response (`handleVoteResponse`). Returns `false` to back off from that voter.
    pub(super) fn on_vote_response(
        &mut self,
        ctx: &mut Ctx<'_>,
        from: NodeId,
        pre_vote: bool,
        response: &VoteResponse,
    ) -> Result<bool, LogError> {
        let received = response.topics.first().and_then(|topic| topic.partitions.first());
        let Some(received) = received.filter(|_| response.error_code == 0) else { return Ok(false) };
        let handled =
            self.on_common_response(ctx, received.error_code, received.leader_id.0, received.leader_epoch)?;
        if let Some(handled) = handled {
            return Ok(handled);
        }
        if received.error_code != 0 {
            return Ok(false);
        }
        match &mut self.state {
            State::Prospective { election, .. } if pre_vote => {
                election.record(from, received.vote_granted);
                if election.is_granted() {
                    self.become_candidate(ctx, 0, "won the pre-vote")?;
                } else if election.is_rejected() {
                    self.on_pre_vote_lost(ctx, "lost the pre-vote")?;
                }
            }
            State::Candidate { election, .. } if !pre_vote => {
                election.record(from, received.vote_granted);
                if election.is_rejected() && !self.config.pre_vote {
                    self.back_off_candidacy(ctx);
                }
                self.lead_if_elected(ctx)?;
            }
            _ => {}
        }
        Ok(true)
    }

    /// Follows the known leader again after a lost pre-vote, or becomes unattached
    /// (`prospectiveTransitionAfterElectionLoss`).
    pub(super) fn on_pre_vote_lost(
        &mut self,
        ctx: &mut Ctx<'_>,
        cause: &'static str,
    ) -> Result<(), LogError> {
        match self.leader() {
            Some(leader) if leader != self.me => self.become_follower(ctx, self.epoch, leader, cause),
            _ => self.become_unattached(ctx, self.epoch, None, cause),
        }
    }

    /// Backs off exponentially before a candidate that lost starts another election, as Kafka did
    /// before KIP-996 (`binaryExponentialElectionBackoffMs`).
    pub(super) fn back_off_candidacy(&mut self, ctx: &Ctx<'_>) {
        const BASE: u64 = 100;
        let State::Candidate { deadline, retries, backing_off, .. } = &mut self.state else { return };
        if *backing_off {
            return;
        }
        *backing_off = true;
        let slots = self.rng.below(2 << (*retries).min(20));
        *deadline = ctx.now + Duration::from_millis(BASE * slots).min(self.config.election_backoff_max);
    }

    /// Checks a request's cluster id, and returns its data for the metadata partition.
    pub(super) fn validate_request<'a, P>(
        &self,
        cluster_id: Option<&StrBytes>,
        requested: Option<&'a P>,
    ) -> Result<&'a P, ErrorCode> {
        if cluster_id.is_some_and(|id| *id != self.cluster_id) {
            return Err(ErrorCode::InconsistentClusterId);
        }
        requested.ok_or(ErrorCode::InvalidRequest)
    }

    /// Handles the epoch and leader in any response from another controller
    /// (`maybeHandleCommonResponse`). Returns `None` if the caller must process the rest of the
    /// response, otherwise whether the request succeeded.
    pub(super) fn on_common_response(
        &mut self,
        ctx: &mut Ctx<'_>,
        error: i16,
        leader: i32,
        epoch: i32,
    ) -> Result<Option<bool>, LogError> {
        let error = ErrorCode::from_code(error).unwrap_or(ErrorCode::UnknownServerError);
        let leader = (leader >= 0).then_some(NodeId(leader));
        if epoch < self.epoch || error == ErrorCode::UnknownLeaderEpoch {
            // The response is from an older epoch. An immediate retry would get the same response.
            return Ok(Some(false));
        }
        if epoch > self.epoch
            || matches!(error, ErrorCode::FencedLeaderEpoch | ErrorCode::NotLeaderOrFollower)
        {
            let transitioned =
                self.maybe_transition(ctx, leader, epoch, "leader or epoch discovered from a response")?;
            return Ok(Some(transitioned));
        }
        if let Some(leader) = leader
            && self.leader().is_none()
            && leader != self.me
        {
            self.become_follower(ctx, epoch, leader, "leader or epoch discovered from a response")?;
            return Ok(if error == ErrorCode::None { None } else { Some(true) });
        }
        Ok(match error {
            ErrorCode::BrokerNotAvailable | ErrorCode::InvalidVoterKey | ErrorCode::InvalidRequest => {
                Some(false)
            }
            _ => None,
        })
    }

    /// Transitions to the epoch and leader that another controller reported (`maybeTransition`).
    /// Returns `true` if the state changed.
    pub(super) fn maybe_transition(
        &mut self,
        ctx: &mut Ctx<'_>,
        leader: Option<NodeId>,
        epoch: i32,
        cause: &'static str,
    ) -> Result<bool, LogError> {
        if epoch > self.epoch {
            // The leader may be a voter that is not in the local log yet.
            match leader.filter(|leader| *leader != self.me) {
                Some(leader) => self.become_follower(ctx, epoch, leader, cause)?,
                None => self.become_unattached(ctx, epoch, None, cause)?,
            }
            return Ok(true);
        }
        if epoch == self.epoch
            && let Some(leader) = leader
            && leader != self.me
            && self.leader().is_none()
        {
            self.become_follower(ctx, epoch, leader, cause)?;
            return Ok(true);
        }
        Ok(false)
    }

    /// Returns the leader's id, or -1 if it is unknown.
    pub(crate) fn leader_or_none(&self) -> i32 {
        self.leader().map_or(-1, |leader| leader.0)
    }
}
