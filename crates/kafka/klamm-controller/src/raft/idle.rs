//! The Raft client's part in skipping over idle time.

use std::time::Duration;

use klamm_common::idle::{IdleClock, IdlePeers, IdleTraffic, ParkedFetch, RepeatedFetch, next_occurrence};
use klamm_common::{CallId, NodeId, ReplyTo, Timestamp};
use klamm_sorted::SortedSet;

use super::Raft;
use super::quorum_state::State;
use super::replication::MAX_FETCH_WAIT_MS;
use super::snapshot::CLEAN_INTERVAL;
use super::voter_changes::VoterChange;

impl Raft {
    /// Adds the delayed fetches that are fully caught up, and this controller's own fetch, to
    /// `traffic`.
    pub(crate) fn idle_traffic(&self, traffic: &mut IdleTraffic) {
        if self.is_persisting() || self.shutdown_deadline.is_some() {
            return;
        }
        let (end, committed) = (self.log.log_end_offset(), self.high_watermark.unwrap_or(-1));
        if self.is_leader() {
            for (to, params, until) in self.fetch_purgatory.iter() {
                let ReplyTo::Node { node: from, call } = to else { continue };
                let is_caught_up = params.offset == end && params.high_watermark == committed;
                if from == params.from && params.current_leader_epoch == self.epoch && is_caught_up {
                    traffic.parked.push(ParkedFetch { from, call, until });
                }
            }
        }
        if let State::Follower(follower) = &self.state
            && follower.download.is_none()
            && self.log.recovery_point() >= end
            && let Some(call) = self.request_manager.fetching_from(follower.leader)
        {
            let wait = Duration::from_millis(u64::from(MAX_FETCH_WAIT_MS.unsigned_abs()));
            traffic.fetches.push(RepeatedFetch { call, to: follower.leader, wait });
        }
    }

    /// Returns the earliest time at which non-idle work may be due.
    pub(crate) fn idle_until(&self, clock: IdleClock, peers: &IdlePeers) -> Timestamp {
        let state = match &self.state {
            State::Unattached { deadline, .. }
            | State::Prospective { deadline, .. }
            | State::Candidate { deadline, .. }
            | State::Resigned { deadline, .. } => *deadline,
            State::Follower(_) if self.repeats_fetch(peers) => Timestamp::MAX,
            State::Follower(follower) => follower.fetch_deadline,
            State::Leader(leader) => {
                let fetching: SortedSet<NodeId> = peers.parked.iter().map(|(from, _)| *from).collect();
                if self.others().all(|voter| fetching.contains(&voter)) {
                    Timestamp::MAX
                } else {
                    leader.check_quorum_at().map_or(leader.begin_epoch_at, |at| at.min(leader.begin_epoch_at))
                }
            }
        };
        let is_idle =
            |to: ReplyTo| matches!(to, ReplyTo::Node { node, call } if peers.parked.contains(&(node, call)));
        let parked = self.fetch_purgatory.iter().filter(|(to, ..)| !is_idle(*to)).map(|(_, _, until)| until);
        let cleaning = self.snapshots.next_deadline().map(|at| at.max(self.next_cleanup_at(clock)));
        parked
            .chain([state])
            .chain(self.retry_at)
            .chain(self.shutdown_deadline)
            .chain(self.voter_change.as_ref().map(VoterChange::deadline))
            .chain(cleaning)
            .min()
            .unwrap_or(Timestamp::MAX)
    }

    fn repeats_fetch(&self, peers: &IdlePeers) -> bool {
        let State::Follower(follower) = &self.state else { return false };
        self.request_manager.fetching_from(follower.leader).is_some_and(|call| peers.fetches.contains(&call))
    }

    /// Returns the earliest time at which snapshot cleanup may delete something.
    fn next_cleanup_at(&self, clock: IdleClock) -> Timestamp {
        let sizes = self.snapshots.total_size() + self.log.size();
        let oldest_snapshot_ms = self.snapshots.oldest_of_several_ms();
        let too_large = u64::try_from(self.config.retention_bytes).is_ok_and(|max_bytes| sizes > max_bytes);
        let too_old = oldest_snapshot_ms.map(|oldest| match self.config.retention_ms {
            _ if too_large => i64::MIN,
            retention if retention >= 0 => oldest.saturating_add(retention).saturating_add(1),
            _ => i64::MAX,
        });
        let next = [too_old, self.log.next_on_time_ms()].into_iter().flatten().min();
        // With nothing left to clean, the next run is the last.
        let last = self.snapshots.next_deadline().filter(|_| oldest_snapshot_ms.is_none() && next.is_none());
        last.unwrap_or_else(|| next.map_or(Timestamp::MAX, |millis| clock.monotonic_time_of(millis)))
    }

    /// Skips the snapshot cleanups and BeginQuorumEpoch checks that are due before `until`.
    pub(crate) fn skip_tasks(&mut self, until: Timestamp) {
        if let Some(at) = self.snapshots.next_deadline() {
            self.snapshots.reschedule_cleanup(next_occurrence(at, CLEAN_INTERVAL, until));
        }
        let interval = self.config.fetch_timeout / 2;
        if let State::Leader(leader) = &mut self.state {
            leader.begin_epoch_at = next_occurrence(leader.begin_epoch_at, interval, until);
        }
    }

    /// Advances a delayed fetch as if it had expired and been sent again.
    pub(crate) fn skip_parked(
        &mut self,
        clock: IdleClock,
        from: NodeId,
        call: CallId,
        until: Timestamp,
        sent_at: Timestamp,
    ) {
        let Some(directory_id) = self.fetch_purgatory.postpone(ReplyTo::Node { node: from, call }, until)
        else {
            return;
        };
        if let State::Leader(leader) = &mut self.state {
            leader.record_idle_fetch(from, directory_id, sent_at, clock.wall_at(sent_at));
        }
    }

    /// Extends the fetch deadline by `by`, as if this controller's fetches had kept succeeding.
    pub(crate) fn skip_fetches(&mut self, by: Duration) {
        if let State::Follower(follower) = &mut self.state {
            follower.fetch_deadline += by;
        }
    }
}
