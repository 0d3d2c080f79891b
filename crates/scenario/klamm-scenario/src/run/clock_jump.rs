//! Runs `advance` and `at` on a live cluster, whose clock jumps while its clients use real sockets.

use std::time::Duration;

use klamm_common::trace::cause::RemovalCause;
use klamm_common::{GroupEvent, Timestamp, TraceKind};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use super::Runner;
use super::observe::time;
use super::producer::Producer;
use crate::backend::Backend;

/// The real time for which one step keeps pace with the loads.
const PACING_LIMIT: Duration = Duration::from_secs(5);
/// The real time to wait for a response to a load. A later response probably needs cluster time to
/// pass, as when a follower is down.
const RESPONSE_TIMEOUT: Duration = Duration::from_millis(100);
/// The cluster time to jump after that timeout, before waiting again.
const BLOCKED_JUMP: Duration = Duration::from_millis(500);

/// The progress of a step that keeps pace with the loads.
struct Pacing {
    /// The real time at which the step stops waiting for them.
    real_deadline: Duration,
    /// The cluster time before which it does not wait.
    resume_at: Timestamp,
}

impl<T: Backend> Runner<T> {
    /// Jumps the clock forward, if the backend supports that. Returns `false` if the time must
    /// really elapse.
    pub(super) fn jump_clock(&mut self, duration: Duration) -> bool {
        let Some(real_start) = self.backend.real_time() else { return false };
        let mut now = self.backend.now();
        let until = now + duration;
        let real_deadline = real_start + PACING_LIMIT;
        self.await_sent_records(real_deadline);
        let mut pacing = Some(Pacing { real_deadline, resume_at: now });
        let mut expired_members: SortedMap<StrBytes, usize> = SortedMap::new();
        // Real time also passes meanwhile: do not skip deadlines that became due since the clients
        // were last polled.
        loop {
            let mut limit = until;
            if let Some(active) = pacing.as_mut().filter(|_| self.has_active_load()) {
                if self.await_load_responses(active) {
                    limit = limit.min(self.next_load_event(active));
                } else {
                    pacing = None;
                    self.report_outrun_load(until);
                }
            }
            let to = self.next_client_deadline_after(now, limit).unwrap_or(limit);
            let first_event = self.recorded();
            if !self.backend.jump_to(to) {
                return false;
            }
            self.count_expired_members(first_event, &mut expired_members);
            now = self.backend.now();
            self.poll_clients();
            if now >= until {
                break;
            }
        }
        for (group, count) in expired_members {
            self.warn_of_expired_members(&group, count);
        }
        true
    }

    /// Gives the records of earlier `send` steps the real time to reach the brokers, so that they
    /// do not time out on their way.
    fn await_sent_records(&mut self, real_deadline: Duration) {
        while self.producers.active().values().any(Producer::has_sent_records_in_flight)
            && self.backend.real_time() < Some(real_deadline)
            && self.backend.await_response(RESPONSE_TIMEOUT)
        {
            self.poll_clients();
        }
    }

    fn has_active_load(&self) -> bool {
        let is_active =
            |producer: &Producer| producer.load_end().is_some() || producer.pending_load_records() > 0;
        self.producers.active().values().any(is_active)
    }

    fn has_load_in_flight(&self) -> bool {
        self.producers.active().values().any(Producer::has_load_in_flight)
    }

    /// Waits in real time for the responses to the loads' requests. Returns `false` if the step has
    /// used up its real time.
    fn await_load_responses(&mut self, pacing: &mut Pacing) -> bool {
        loop {
            if self.backend.real_time() >= Some(pacing.real_deadline) {
                return false;
            }
            if !self.has_load_in_flight() {
                pacing.resume_at = Timestamp::ZERO;
                return true;
            }
            if self.backend.now() < pacing.resume_at {
                return true;
            }
            if self.backend.await_response(RESPONSE_TIMEOUT) {
                self.poll_clients();
            } else {
                pacing.resume_at = self.backend.now() + BLOCKED_JUMP;
            }
        }
    }

    /// Returns the time at which a load sends its next record, or a blocked one is checked again.
    fn next_load_event(&self, pacing: &Pacing) -> Timestamp {
        let has_pending_records =
            self.producers.active().values().any(|producer| producer.pending_load_records() > 0);
        let next_check = match (self.has_load_in_flight(), has_pending_records) {
            (true, _) => pacing.resume_at,
            (false, true) => self.backend.now() + BLOCKED_JUMP,
            (false, false) => Timestamp::MAX,
        };
        self.producers
            .active()
            .values()
            .filter_map(Producer::next_load_record_at)
            .fold(next_check, Timestamp::min)
    }

    fn report_outrun_load(&mut self, until: Timestamp) {
        let remaining = until.since(self.backend.now());
        if !remaining.is_zero() {
            let line = format!(
                "the clock kept pace with the load for {} s of real time, and jumped the remaining {}, so \
                 records can time out or remain unsent; advance in shorter steps, or raise `every`",
                PACING_LIMIT.as_secs(),
                time(remaining)
            );
            self.client_results.push(line.into());
        }
    }

    /// Counts the members of each group whose sessions have expired since a trace event.
    fn count_expired_members(&self, first_event: u64, counts: &mut SortedMap<StrBytes, usize>) {
        for event in self.trace_from(first_event) {
            let TraceKind::Group(GroupEvent::MemberRemoved { group, member, cause }) = event.kind else {
                continue;
            };
            let has_expired =
                matches!(cause, RemovalCause::SessionExpired | RemovalCause::ShareSessionExpired);
            if has_expired && !self.is_own_member(&group, &member) {
                *counts.entry(group).or_default() += 1;
            }
        }
    }

    /// Returns `true` for a member that the steps have declared. It runs on the cluster's clock, so
    /// its session would also have expired without a jump.
    fn is_own_member(&self, group: &str, member_id: &str) -> bool {
        let mut clients = self.members.of_group.get(group).into_iter().flatten();
        let has_id = |client: &_| {
            self.backend.client_member(*client).is_some_and(|member| *member.member_id == *member_id)
        };
        // A share consumer's name is its member id.
        clients.any(has_id) || self.share.contains_key(member_id)
    }

    fn warn_of_expired_members(&mut self, group: &str, count: usize) {
        let sessions = match count {
            1 => "the session of 1 member".to_owned(),
            _ => format!("the sessions of {count} members"),
        };
        let line = format!(
            "warning: the clock jumped, which expired {sessions} of group {group}; clients send heartbeats \
             in real time, so advance by less than the session timeout, or wait with `expect-always`"
        );
        self.client_results.push(line.into());
    }
}
