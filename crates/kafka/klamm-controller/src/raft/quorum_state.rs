//! The Raft states (`QuorumState`, `EpochState`), and the `quorum-state` file, which persists the
//! election state across restarts (`FileQuorumStateStore`).

use klamm_common::state::QuorumState;
use klamm_common::{Ctx, NodeId, Timestamp, TraceKind};
use klamm_log::disk::FlushState;
use klamm_log::{Disk, LogError};
use klamm_sorted::{DynSort as _, SortedSet};

use super::Raft;
use super::election::EpochElection;
use super::leader::LeaderState;
use super::snapshot::SnapshotDownload;

/// A controller's role in the current epoch.
#[derive(Debug, Clone)]
pub(super) enum State {
    /// Waits for a leader, and votes for the first candidate.
    Unattached {
        leader: Option<NodeId>,
        deadline: Timestamp,
    },
    /// Requests pre-votes without bumping the epoch (KIP-996).
    Prospective {
        leader: Option<NodeId>,
        election: EpochElection,
        deadline: Timestamp,
    },
    /// Has voted for itself and requests votes. Without pre-vote, it may also be backing off after
    /// a lost election.
    Candidate {
        election: EpochElection,
        deadline: Timestamp,
        retries: u32,
        backing_off: bool,
    },
    Leader(LeaderState),
    Follower(FollowerState),
    /// Has resigned as the leader of the epoch. Notifies the other voters, and lets one of them
    /// start the next election.
    Resigned {
        unacked: SortedSet<NodeId>,
        successors: Vec<NodeId>,
        deadline: Timestamp,
    },
}

/// The state of a controller that follows a leader.
#[derive(Debug, Clone)]
pub(super) struct FollowerState {
    pub(super) leader: NodeId,
    /// When the fetch timeout expires.
    pub(super) fetch_deadline: Timestamp,
    /// Whether a fetch from the leader has succeeded. If so, the leader is alive, and this voter
    /// rejects pre-votes.
    pub(super) has_fetched: bool,
    pub(super) download: Option<SnapshotDownload>,
}

impl State {
    /// Returns the state without its data.
    pub(super) const fn kind(&self) -> QuorumState {
        match self {
            Self::Unattached { .. } => QuorumState::Unattached,
            Self::Prospective { .. } => QuorumState::Prospective,
            Self::Candidate { .. } => QuorumState::Candidate,
            Self::Leader(_) => QuorumState::Leader,
            Self::Follower(_) => QuorumState::Follower,
            Self::Resigned { .. } => QuorumState::Resigned,
        }
    }
}

/// The file in the metadata log's directory that stores an [`ElectionState`].
pub(crate) const QUORUM_STATE: &str = "quorum-state";

/// The contents of `quorum-state`: the leader, the epoch and this controller's vote.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ElectionState {
    pub(crate) leader: Option<NodeId>,
    pub(crate) epoch: i32,
    pub(crate) voted: Option<NodeId>,
}

impl ElectionState {
    fn path(log_dir: &str) -> String {
        format!("{log_dir}/{QUORUM_STATE}")
    }

    /// Reads the file in a log directory. Returns epoch 0 and no leader if it does not exist.
    pub(crate) fn read(disk: &dyn Disk, log_dir: &str) -> Result<Self, LogError> {
        let path = Self::path(log_dir);
        let Some(bytes) = disk.read_file(&path)? else {
            return Ok(Self { leader: None, epoch: 0, voted: None });
        };
        let text = String::from_utf8_lossy(&bytes);
        let field = |name: &str| {
            number_after(&text, &format!("\"{name}\":"))
                .ok_or_else(|| LogError::Corrupt { path: path.clone(), message: format!("no {name}") })
        };
        let node = |id: i32| (id >= 0).then_some(NodeId(id));
        Ok(Self {
            leader: node(field("leaderId")?),
            epoch: field("leaderEpoch")?,
            voted: node(field("votedId")?),
        })
    }

    /// Reads the voter ids, sorted, from the file in a log directory. Returns none if it does not
    /// exist.
    pub(crate) fn read_voters(disk: &dyn Disk, log_dir: &str) -> Result<Vec<NodeId>, LogError> {
        let bytes = disk.read_file(&Self::path(log_dir))?.unwrap_or_default();
        let text = String::from_utf8_lossy(&bytes);
        let marker = "\"voterId\":";
        let ids = text.match_indices(marker).filter_map(|(at, _)| number_after(&text[at..], marker));
        let mut voters: Vec<NodeId> = ids.map(NodeId).collect();
        voters.dyn_sort();
        Ok(voters)
    }

    fn write(&self, disk: &mut dyn Disk, log_dir: &str, voters: &[NodeId]) -> Result<FlushState, LogError> {
        Ok(disk.replace_file(&Self::path(log_dir), self.render(voters).as_bytes())?)
    }

    /// Formats the file as Kafka does for a static quorum (`kraft.version` 0, hence data version
    /// 0).
    pub(crate) fn render(&self, voters: &[NodeId]) -> String {
        let id = |node: Option<NodeId>| node.map_or(-1, |node| node.0);
        let voters: Vec<String> = voters.iter().map(|voter| format!("{{\"voterId\":{voter}}}")).collect();
        format!(
            "{{\"clusterId\":\"\",\"leaderId\":{},\"leaderEpoch\":{},\"votedId\":{},\"appliedOffset\":0,\
             \"currentVoters\":[{}],\"data_version\":0}}",
            id(self.leader),
            self.epoch,
            id(self.voted),
            voters.join(",")
        )
    }
}

/// Parses the integer that follows `marker`.
fn number_after(text: &str, marker: &str) -> Option<i32> {
    let rest = text[text.find(marker)? + marker.len()..].trim_start();
    let end = rest.find(|c: char| c != '-' && !c.is_ascii_digit()).unwrap_or(rest.len());
    rest[..end].parse().ok()
}

impl Raft {
    /// Returns the leader of the epoch, if known. A resigned leader is still the leader of its
    /// epoch.
    pub(crate) const fn leader(&self) -> Option<NodeId> {
        match &self.state {
            State::Unattached { leader, .. } | State::Prospective { leader, .. } => *leader,
            State::Candidate { .. } => None,
            State::Leader(_) | State::Resigned { .. } => Some(self.me),
            State::Follower(follower) => Some(follower.leader),
        }
    }

    fn election_state(&self) -> ElectionState {
        // A leader no longer needs to persist its vote for itself.
        let voted =
            if matches!(self.state, State::Leader(_) | State::Resigned { .. }) { None } else { self.voted };
        ElectionState { leader: self.leader(), epoch: self.epoch, voted }
    }

    /// Transitions to another state, and starts persisting the election state. No other node can
    /// observe the transition until that write is durable.
    pub(super) fn transition(
        &mut self,
        ctx: &mut Ctx<'_>,
        epoch: i32,
        voted: Option<NodeId>,
        state: State,
        cause: &'static str,
    ) -> Result<(), LogError> {
        debug_assert!(epoch >= self.epoch, "the quorum epoch must not decrease: {} to {epoch}", self.epoch);
        debug_assert!(
            epoch > self.epoch || self.voted.is_none() || voted.is_none() || self.voted == voted,
            "a voter must vote only once in epoch {epoch}: voted for {:?}, then for {voted:?}",
            self.voted
        );
        let from = self.state.kind().name();
        if !matches!(state, State::Leader(_)) {
            self.abandon_voter_change(ctx);
        }
        self.epoch = epoch;
        self.voted = voted;
        self.state = state;
        self.retry_at = None;
        if ctx.tracing() {
            let (to, leader) = (self.state.kind().name(), self.leader());
            ctx.trace(TraceKind::QuorumState { from, to, epoch, leader, cause });
        }
        self.transition_event = ctx.trace.effect();
        self.request_manager.reset();
        self.persist()
    }

    /// Writes `quorum-state` if the epoch, leader or vote has changed.
    pub(super) fn persist(&mut self) -> Result<(), LogError> {
        let state = self.election_state();
        if self.written == Some(state) || self.persisting.is_some() {
            // If a write is in progress, this is called again when it completes.
            return Ok(());
        }
        self.written = Some(state);
        match state.write(self.disk.as_mut(), self.log.dir(), &self.voters)? {
            FlushState::Done => {}
            FlushState::Pending(flush) => self.persisting = Some(flush),
        }
        Ok(())
    }

    /// Becomes unattached, after seeing a higher epoch or abandoning a candidacy.
    pub(super) fn become_unattached(
        &mut self,
        ctx: &mut Ctx<'_>,
        epoch: i32,
        leader: Option<NodeId>,
        cause: &'static str,
    ) -> Result<(), LogError> {
        let kept = match &self.state {
            State::Candidate { deadline, backing_off: false, .. }
            | State::Unattached { deadline, .. }
            | State::Resigned { deadline, .. } => Some(*deadline),
            State::Prospective { election, deadline, .. } if !election.is_rejected() => Some(*deadline),
            _ => None,
        };
        let deadline = match kept {
            Some(deadline) => deadline,
            None => self.election_deadline(ctx),
        };
        let voted = if epoch == self.epoch { self.voted } else { None };
        self.transition(ctx, epoch, voted, State::Unattached { leader, deadline }, cause)
    }

    pub(super) fn become_follower(
        &mut self,
        ctx: &mut Ctx<'_>,
        epoch: i32,
        leader: NodeId,
        cause: &'static str,
    ) -> Result<(), LogError> {
        let follower = FollowerState {
            leader,
            fetch_deadline: ctx.now + self.config.fetch_timeout,
            has_fetched: false,
            download: None,
        };
        let voted = if epoch == self.epoch { self.voted } else { None };
        self.transition(ctx, epoch, voted, State::Follower(follower), cause)
    }

    /// Resigns leadership. The next leader is not known yet.
    pub(super) fn become_resigned(&mut self, ctx: &mut Ctx<'_>, cause: &'static str) -> Result<(), LogError> {
        let State::Leader(leader) = &self.state else { return Ok(()) };
        let successors = leader.voters_by_progress(self.me);
        let unacked = successors.iter().copied().collect();
        let deadline = self.election_deadline(ctx);
        let voted = self.voted;
        self.transition(ctx, self.epoch, voted, State::Resigned { unacked, successors, deadline }, cause)
    }

    /// Returns a deadline one to two election timeouts from now. It is randomized so that voters do
    /// not all start elections simultaneously.
    pub(super) fn election_deadline(&mut self, ctx: &Ctx<'_>) -> Timestamp {
        let timeout = self.config.election_timeout;
        let millis = u64::try_from(timeout.as_millis()).unwrap_or(u64::MAX);
        let extra = if millis == 0 { 0 } else { self.rng.below(millis) };
        ctx.now + timeout + std::time::Duration::from_millis(extra)
    }
}
