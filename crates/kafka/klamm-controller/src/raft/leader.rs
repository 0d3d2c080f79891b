//! The quorum leader's view of its voters and observers (`LeaderState`).

use std::time::Duration;

use klamm_common::{Ctx, NodeId, Timestamp};
use klamm_metadata::Voter;
use klamm_sorted::{DynSort as _, SortedMap, SortedSet};
use klamm_wire::Uuid;
use klamm_wire::messages::BrokerId;
use klamm_wire::messages::describe_quorum_response::ReplicaState as DescribedReplica;

use super::quorum_state::State;
use super::voters::VoterSetHistory;
use super::{Raft, RaftConfig};

/// The time without a fetch after which an observer is dropped
/// (`LeaderState.OBSERVER_SESSION_TIMEOUT_MS`).
const OBSERVER_SESSION_TIMEOUT: Duration = Duration::from_secs(300);

/// The leader's state for one voter or observer.
#[derive(Debug, Clone, Default)]
struct ReplicaState {
    /// The directory id in the replica's fetches.
    directory_id: Uuid,
    /// The directory id in the voter set, if the log records one.
    voting_directory: Option<Uuid>,
    /// The log end offset, or `None` before the first fetch.
    end_offset: Option<i64>,
    last_fetch: Option<Timestamp>,
    last_fetch_ms: i64,
    last_fetch_leader_end: i64,
    last_caught_up_ms: i64,
}

impl ReplicaState {
    fn new(voting_directory: Option<Uuid>) -> Self {
        Self { voting_directory, last_fetch_ms: -1, last_caught_up_ms: -1, ..Self::default() }
    }

    /// Whether a fetch with this directory id comes from the voter (`ReplicaState.matchesKey`).
    fn matches_key(&self, directory_id: Uuid) -> bool {
        self.voting_directory.is_none_or(|voting| voting == directory_id)
    }
}

/// The state of the quorum leader during its epoch.
#[derive(Debug, Clone)]
pub(super) struct LeaderState {
    me: NodeId,
    /// The start offset of the epoch.
    pub(super) epoch_start: i64,
    voters: SortedMap<NodeId, ReplicaState>,
    observers: SortedMap<(NodeId, Uuid), ReplicaState>,
    /// The voters that have fetched since the check-quorum timer was last reset.
    fetched: SortedSet<NodeId>,
    /// When the leader resigns unless a majority fetches first. `None` if it is the only voter.
    check_quorum_at: Option<Timestamp>,
    check_quorum_timeout: Option<Duration>,
    /// When to send BeginQuorumEpoch again to voters that are not fetching.
    pub(super) begin_epoch_at: Timestamp,
}

impl LeaderState {
    pub(super) fn new(
        now: Timestamp,
        epoch_start: i64,
        voters: &VoterSetHistory,
        me: NodeId,
        config: &RaftConfig,
    ) -> Self {
        // `LeaderState.CHECK_QUORUM_TIMEOUT_FACTOR`
        let check_quorum_timeout = config.check_quorum.then_some(config.fetch_timeout * 3 / 2);
        let replica = |id| (id, ReplicaState::new(voters.directory_of(id)));
        let voters: SortedMap<NodeId, ReplicaState> = voters.ids().into_iter().map(replica).collect();
        let is_alone = voters.len() == 1;
        Self {
            me,
            epoch_start,
            voters,
            observers: SortedMap::new(),
            fetched: SortedSet::new(),
            check_quorum_at: check_quorum_timeout.filter(|_| !is_alone).map(|timeout| now + timeout),
            check_quorum_timeout,
            begin_epoch_at: now,
        }
    }

    /// Switches to a new voter set, keeping each replica's state (`updateVoterAndObserverStates`).
    pub(super) fn update_voters(&mut self, voters: &VoterSetHistory, now: Timestamp) {
        let before = std::mem::take(&mut self.voters);
        let before = before.into_iter().filter(|(_, replica)| replica.last_fetch.is_some());
        self.observers.extend(before.map(|(id, replica)| ((id, replica.directory_id), replica)));
        for id in voters.ids() {
            let directory = voters.directory_of(id);
            let known = directory.and_then(|directory| self.observers.remove(&(id, directory)));
            let replica = known.unwrap_or_else(|| ReplicaState::new(directory));
            self.voters.insert(id, ReplicaState { voting_directory: directory, ..replica });
        }
        self.fetched.retain(|id| self.voters.contains_key(id));
        let timeout = self.check_quorum_timeout.filter(|_| self.voters.len() > 1);
        self.check_quorum_at = timeout.map(|timeout| self.check_quorum_at.unwrap_or(now + timeout));
    }

    /// Returns the directory id in a voter's fetches, or `None` before its first fetch.
    pub(super) fn directory_of(&self, voter: NodeId) -> Option<Uuid> {
        self.voters.get(&voter).map(|replica| replica.directory_id).filter(|directory| !directory.is_nil())
    }

    fn is_voter(&self, id: NodeId, directory_id: Uuid) -> bool {
        self.voters.get(&id).is_some_and(|voter| voter.matches_key(directory_id))
    }

    /// Whether an observer can become a voter without delaying commits: it has caught up, and has
    /// fetched within the last hour (`isReplicaCaughtUp`).
    fn is_caught_up(&self, voter: Voter, now_ms: i64) -> bool {
        const HOUR_MS: i64 = 3_600_000;
        self.observers.get(&(voter.id, voter.directory_id)).is_some_and(|replica| {
            replica.last_caught_up_ms > 0 && replica.last_fetch_ms > 0.max(now_ms - HOUR_MS)
        })
    }

    /// Returns the voter or observer state for a node and directory id, adding an observer if
    /// needed.
    fn replica_mut(&mut self, id: NodeId, directory_id: Uuid) -> &mut ReplicaState {
        match self.voters.get_mut(&id).filter(|voter| voter.matches_key(directory_id)) {
            Some(voter) => voter,
            None => self.observers.entry((id, directory_id)).or_insert_with(|| ReplicaState::new(None)),
        }
    }

    pub(super) const fn check_quorum_at(&self) -> Option<Timestamp> {
        self.check_quorum_at
    }

    /// Returns the other voters in descending order of log end offset.
    pub(super) fn voters_by_progress(&self, me: NodeId) -> Vec<NodeId> {
        let mut voters: Vec<_> = self.voters.iter().filter(|(voter, _)| **voter != me).collect();
        voters.dyn_sort_by_key(|(voter, replica)| (std::cmp::Reverse(replica.end_offset), **voter));
        voters.into_iter().map(|(voter, _)| *voter).collect()
    }

    /// Returns the other voters that have not fetched for `interval`.
    pub(super) fn inactive_voters(&self, me: NodeId, now: Timestamp, interval: Duration) -> Vec<NodeId> {
        let is_inactive =
            |replica: &ReplicaState| replica.last_fetch.is_none_or(|last| last + interval <= now);
        self.voters.iter().filter(|(id, r)| **id != me && is_inactive(r)).map(|(id, _)| *id).collect()
    }

    /// Counts a voter as reachable for check quorum (`updateCheckQuorumForFollowingVoter`).
    pub(super) fn update_check_quorum(&mut self, voter: NodeId, now: Timestamp) {
        if !self.voters.contains_key(&voter) {
            return;
        }
        self.fetched.insert(voter);
        // The leader counts towards the majority as long as it is a voter.
        let majority = self.voters.len() / 2 + usize::from(!self.voters.contains_key(&self.me));
        if self.fetched.len() >= majority && self.check_quorum_at.is_some() {
            self.fetched.clear();
            self.check_quorum_at = self.check_quorum_timeout.map(|timeout| now + timeout);
        }
    }

    /// Updates a replica's state from its fetch (`ReplicaState.updateFollowerState`).
    pub(super) fn update_replica_state(
        &mut self,
        ctx: &Ctx<'_>,
        from: NodeId,
        directory_id: Uuid,
        offset: i64,
        leader_end: i64,
    ) {
        let replica = self.replica_mut(from, directory_id);
        let now_ms = ctx.wall.millis();
        if offset >= leader_end {
            replica.last_caught_up_ms = replica.last_caught_up_ms.max(now_ms);
        } else if replica.last_fetch_leader_end > 0 && offset >= replica.last_fetch_leader_end {
            replica.last_caught_up_ms = replica.last_caught_up_ms.max(replica.last_fetch_ms);
        }
        replica.directory_id = directory_id;
        replica.last_fetch_leader_end = leader_end;
        replica.last_fetch_ms = replica.last_fetch_ms.max(now_ms);
        replica.last_fetch = Some(ctx.now);
        replica.end_offset = Some(offset);
        if self.is_voter(from, directory_id) {
            self.update_check_quorum(from, ctx.now);
        }
    }

    /// Records a skipped idle fetch, at time `at`, from a replica that is caught up.
    pub(super) fn record_idle_fetch(
        &mut self,
        from: NodeId,
        directory_id: Uuid,
        at: Timestamp,
        wall_ms: i64,
    ) {
        let votes = self.is_voter(from, directory_id);
        let replica =
            if votes { self.voters.get_mut(&from) } else { self.observers.get_mut(&(from, directory_id)) };
        if let Some(replica) = replica {
            replica.last_caught_up_ms = replica.last_caught_up_ms.max(wall_ms);
            replica.last_fetch_ms = replica.last_fetch_ms.max(wall_ms);
            replica.last_fetch = Some(at);
        }
        if votes {
            self.update_check_quorum(from, at);
        }
    }

    /// Returns the highest offset that a majority of the voters has reached. `own_end` is the
    /// leader's flushed end offset.
    pub(super) fn majority_offset(&self, me: NodeId, own_end: i64) -> Option<i64> {
        let end = |(id, replica): (&NodeId, &ReplicaState)| {
            if *id == me { Some(own_end) } else { replica.end_offset }
        };
        let mut ends: Vec<Option<i64>> = self.voters.iter().map(end).collect();
        ends.sort_unstable_by(|a, b| b.cmp(a));
        ends[ends.len() / 2]
    }
}

impl Raft {
    /// Whether a controller that is being added as a voter has caught up with this leader.
    pub(super) fn is_caught_up(&self, ctx: &Ctx<'_>, voter: Voter) -> bool {
        matches!(&self.state, State::Leader(leader) if leader.is_caught_up(voter, ctx.wall.millis()))
    }

    /// Returns the states of the voters and the observers for DescribeQuorum, or `None` if this is
    /// not the leader.
    pub(crate) fn describe_replicas(
        &mut self,
        ctx: &Ctx<'_>,
    ) -> Option<(Vec<DescribedReplica>, Vec<DescribedReplica>)> {
        let (me, own_end) = (self.me, self.log.log_end_offset());
        let State::Leader(leader) = &mut self.state else { return None };
        leader.observers.retain(|_, replica| {
            replica.last_fetch.is_some_and(|last| last + OBSERVER_SESSION_TIMEOUT > ctx.now)
        });
        let now_ms = ctx.wall.millis();
        let describe = |id: NodeId, directory_id: Uuid, replica: &ReplicaState| {
            let (end, fetched, caught_up) = if id == me {
                (own_end, now_ms, now_ms)
            } else {
                (replica.end_offset.unwrap_or(-1), replica.last_fetch_ms, replica.last_caught_up_ms)
            };
            DescribedReplica::default()
                .with_replica_id(BrokerId(id.0))
                .with_replica_directory_id(directory_id)
                .with_log_end_offset(end)
                .with_last_fetch_timestamp(fetched)
                .with_last_caught_up_timestamp(caught_up)
        };
        // Static voters (`controller.quorum.voters`) have no directory id.
        let voter = |(id, replica): (&NodeId, &ReplicaState)| {
            describe(*id, replica.voting_directory.unwrap_or_default(), replica)
        };
        let observer = |((id, directory_id), replica): (&(NodeId, Uuid), &ReplicaState)| {
            describe(*id, *directory_id, replica)
        };
        Some((leader.voters.iter().map(voter).collect(), leader.observers.iter().map(observer).collect()))
    }
}
