//! Determines how a consumer lost a partition.
//!
//! A consumer that exceeds `max.poll.interval.ms` leaves its group, as one does that unsubscribes.
//! Few clients send the reason (KIP-800). For the others, only the timing distinguishes the two.

use std::time::Duration;

use klamm_common::ConnectionId;

use super::members::JoinedGroup;
use super::progress::Progress;
use crate::cause::Departure;
use crate::observer::Model;
use klamm_history::Moment;

/// The maximum difference between the expiry of a poll interval and the resulting leave. librdkafka
/// checks its timer twice a second, and kafka-python at each heartbeat.
const POLL_TIMER_TOLERANCE: Duration = Duration::from_secs(1);
/// The time in which a consumer that is being closed disconnects after it has left.
const CLOSE_TIME: Duration = Duration::from_millis(500);

/// The facts about a member that left its group without a reason.
#[derive(Debug, Clone, Copy)]
pub(super) struct SilentLeave {
    pub(super) connection: ConnectionId,
    /// The time since the member last joined, which restarts its poll timer.
    pub(super) membership: Duration,
    pub(super) rebalance_timeout: Duration,
    /// Whether the rebalance timeout is known to be `max.poll.interval.ms`.
    pub(super) is_poll_interval: bool,
    /// Whether it uses the consumer protocol. librdkafka then leaves only at its next poll, and
    /// immediately joins again.
    pub(super) may_be_late: bool,
}

/// The end of one consumer's time on a partition.
#[derive(Debug, Clone, Copy)]
#[cfg_attr(not(feature = "activity"), expect(dead_code, reason = "that feature reads the other fields"))]
pub(super) struct Handover {
    /// The time at which the consumer was removed, or at which the rebalance started.
    pub(super) at: Moment,
    /// The time at which the consumer had disconnected.
    pub(super) disconnected: Option<Moment>,
    /// Whether a fault may have started the rebalance.
    pub(super) may_be_injected: bool,
    /// The departure, unless `leave` explains it better.
    departure: Departure,
    leave: Option<SilentLeave>,
    /// Whether the consumer left one rebalance timeout after it had last been seen to work.
    is_on_time: bool,
    /// Whether the consumer has joined again on the connection on which it left.
    has_rejoined: bool,
}

impl Handover {
    /// Creates the handover from the partition's latest consumer to one that starts now.
    pub(super) fn new(model: &Model, progress: &Progress, group: Option<JoinedGroup<'_>>) -> Self {
        let unknown = Self {
            at: model.now(),
            disconnected: None,
            may_be_injected: false,
            departure: Departure::Unknown,
            leave: None,
            is_on_time: false,
            has_rejoined: false,
        };
        let Some(group) = group else { return Self { departure: Departure::Restarted, ..unknown } };
        let removals = group.removals_since(progress.resumed);
        if let Some(removal) = removals.iter().find(|removal| progress.is_of_consumer(removal)) {
            let rejoined = removal.leave.and_then(|leave| {
                group
                    .history
                    .current(&model.history)
                    .find(|member| member.heartbeat_connection == leave.connection)?
                    .admitted
            });
            let has_rejoined_at_once =
                rejoined.is_some_and(|at| at.time.since(removal.at.time) <= CLOSE_TIME);
            let is_timeout = |leave: SilentLeave| {
                let may_be_late = leave.may_be_late && has_rejoined_at_once;
                has_stalled(model, progress, SilentLeave { may_be_late, ..leave }, removal.at)
            };
            return Self {
                at: removal.at,
                disconnected: removal.disconnected,
                // It makes no difference whether the client also gave up its connection.
                departure: if removal.has_lost_heartbeat {
                    Departure::SessionTimeout
                } else {
                    removal.departure
                },
                leave: removal.leave,
                is_on_time: removal.leave.is_some_and(is_timeout),
                has_rejoined: rejoined.is_some(),
                ..unknown
            };
        }
        let Some(at) = group.history.first_rebalance_since(progress.resumed) else { return unknown };
        let has_new_member = group.history.last_arrival > Some(progress.resumed);
        Self {
            at,
            may_be_injected: group.history.rebalance_fault.is_some()
                || (removals.is_empty() && model.faults.has_fired_since(progress.resumed)),
            departure: if has_new_member { Departure::OtherMemberJoined } else { Departure::Rebalance },
            ..unknown
        }
    }

    /// Returns the departure. It depends on what the consumer did after it had left.
    pub(super) fn departure(&self, model: &Model) -> Departure {
        let Some(leave) = self.leave else { return self.departure };
        let closed = model.history.closed_by_client(leave.connection);
        let was_closed =
            !self.has_rejoined && closed.is_some_and(|closed| closed.time.since(self.at.time) <= CLOSE_TIME);
        let is_too_early = leave.is_poll_interval && leave.is_before_timeout();
        match (self.is_on_time, was_closed) {
            (true, false) => Departure::LeftAtPollInterval,
            (true, true) => Departure::LeftWithoutReason,
            (false, false) if !is_too_early => Departure::LeftWithoutReason,
            (false, _) => Departure::Left,
        }
    }
}

impl SilentLeave {
    /// Returns `true` if the member left too soon after its join for any timer to have expired.
    fn is_before_timeout(&self) -> bool {
        self.membership + POLL_TIMER_TOLERANCE < self.rebalance_timeout
    }
}

/// Returns `true` if a consumer left one rebalance timeout after it had started on the work that it
/// did not finish: its oldest uncommitted record, its latest records, or the records after its last
/// commit.
fn has_stalled(model: &Model, progress: &Progress, leave: SilentLeave, left: Moment) -> bool {
    if leave.is_before_timeout() {
        return false;
    }
    let committed = progress.committed.as_ref().map_or(0, |commit| commit.offset);
    let oldest = progress.delivered.iter().find(|(id, _)| model.logs[**id].offset >= committed);
    let last_commit = progress.commits.iter().rev().take_while(|commit| commit.offset == committed).last();
    let starts = [
        oldest.map(|(_, received)| received.last),
        progress.deliveries.map(|(_, last)| last),
        last_commit.map(|commit| commit.at),
    ];
    for start in starts.into_iter().flatten() {
        let time = left.time.since(start.time);
        let is_late = leave.may_be_late && time > leave.rebalance_timeout;
        if is_late || time.abs_diff(leave.rebalance_timeout) <= POLL_TIMER_TOLERANCE {
            return true;
        }
    }
    false
}
