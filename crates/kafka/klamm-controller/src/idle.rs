//! The controller's idle traffic and timers, and how it skips over idle time (see
//! [`klamm_common::idle`]).

use klamm_common::idle::{IdleClock, IdleHeartbeat, IdlePeers, IdleTraffic, next_occurrence};
use klamm_common::{CallId, NodeId, Timestamp};

use crate::broker_heartbeat::{BrokerState, HeartbeatInfo};
use crate::controller::{Controller, Timer};
use crate::replication_control;

impl Controller {
    /// Returns this controller's traffic that may be idle.
    pub fn idle_traffic(&self) -> IdleTraffic {
        let mut traffic = IdleTraffic::default();
        if !self.failed {
            self.raft.idle_traffic(&mut traffic);
        }
        traffic
    }

    /// Whether a broker's heartbeat would only update its last contact time.
    pub fn is_idle_heartbeat(&self, broker: NodeId, heartbeat: &IdleHeartbeat) -> bool {
        if self.failed || !self.is_active() || self.state.check_broker_epoch(broker, heartbeat.epoch).is_err()
        {
            return false;
        }
        let Some(register_offset) = self.state.register_offset(broker) else { return false };
        let info = HeartbeatInfo {
            metadata_offset: heartbeat.metadata_offset,
            want_fence: false,
            want_shut_down: false,
            register_offset,
            has_leaderships: self.state.index.has_leaderships(broker),
        };
        self.state.heartbeats.next_state(broker, info) == (BrokerState::Unfenced, BrokerState::Unfenced)
            && self.state.heartbeats.last_contact(broker, heartbeat.epoch).is_some()
    }

    /// Returns the earliest time at which non-idle work may be due. `peers` lists the traffic that
    /// is idle at both ends.
    pub fn idle_until(&self, clock: IdleClock, peers: &IdlePeers) -> Timestamp {
        if self.failed {
            return Timestamp::MAX;
        }
        let timers = self.timers.iter().map(|(timer, at)| {
            let effective = match timer {
                Timer::FenceStaleBroker => self
                    .state
                    .heartbeats
                    .next_expiry(|session| peers.sessions.contains(session))
                    .unwrap_or(Timestamp::MAX),
                Timer::BalanceLeaders | Timer::ElectUncleanLeaders if self.has_no_elections(*timer) => {
                    Timestamp::MAX
                }
                Timer::ExpireDelegationTokens if self.state.image.tokens.iter().len() == 0 => Timestamp::MAX,
                Timer::BalanceLeaders | Timer::ElectUncleanLeaders | Timer::ExpireDelegationTokens => {
                    Timestamp::ZERO
                }
            };
            effective.max(at)
        });
        timers
            .chain(self.snapshots.due_at())
            .chain(self.registration.next_deadline())
            .chain([self.raft.idle_until(clock, peers)])
            .min()
            .unwrap_or(Timestamp::MAX)
    }

    /// Whether the given election task would elect no leader.
    fn has_no_elections(&self, timer: Timer) -> bool {
        let mut records = Vec::new();
        let more = match timer {
            Timer::BalanceLeaders => replication_control::balance_leaders(&self.state, &mut records),
            _ => replication_control::elect_unclean_leaders(&self.state, &mut records),
        };
        records.is_empty() && !more
    }

    /// Skips the runs of idle periodic tasks that are due before `until`.
    pub fn skip_tasks(&mut self, until: Timestamp) {
        let due = self.timers.iter().take_while(|(_, at)| *at < until);
        for (timer, at) in due.map(|(timer, at)| (*timer, at)).collect::<Vec<_>>() {
            let next = next_occurrence(at, self.interval(timer), until);
            self.timers.postpone(&timer, next);
        }
        if !self.failed {
            self.raft.skip_tasks(until);
        }
    }

    /// Advances a delayed fetch to the deadline `until`, as if it had repeatedly expired and been
    /// sent again. `from` and `call` identify the fetch, and `sent_at` is when it was last sent.
    /// Must be called in the order in which the fetches were last sent.
    pub fn skip_parked(
        &mut self,
        clock: IdleClock,
        from: NodeId,
        call: CallId,
        until: Timestamp,
        sent_at: Timestamp,
    ) {
        self.raft.skip_parked(clock, from, call, until, sent_at);
    }

    /// Skips `by` for this controller's own fetches, as if each had returned no data.
    pub fn skip_fetches(&mut self, by: std::time::Duration) {
        self.raft.skip_fetches(by);
    }

    /// Skips a broker's idle heartbeats, as if the last had arrived at `at`.
    pub fn skip_heartbeats(&mut self, broker: NodeId, heartbeat: &IdleHeartbeat, at: Timestamp) {
        self.state.heartbeats.refresh_contact(broker, heartbeat.epoch, at);
        self.state.heartbeats.touch(broker, false, heartbeat.metadata_offset);
    }
}
