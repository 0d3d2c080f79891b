//! Predicts when a broker is fenced, and for how long it keeps the leadership of a partition.

use std::time::Duration;

use klamm_common::trace::phrases::seconds;
use klamm_common::{LegacyBehavior, NodeId, TopicPartition};
use klamm_wire::ApiKey;

use super::obstacles::{Impact, worst};
use super::routes::Route;
use super::{Explainer, Fact};
use klamm_world::BrokerSpec;
use klamm_world::fault::{DiskFault, Fault};

/// What happens to a broker's session if nothing changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Session {
    /// It gets heartbeats, or has already ended.
    Unchanged,
    ExpiresIn(Duration),
    /// Its heartbeats are unreliable, or the controllers are.
    Uncertain,
}

impl Session {
    /// Returns the time for which the broker is certain not to be fenced.
    pub(super) const fn lasts_for(self) -> Duration {
        match self {
            Self::Unchanged => Duration::MAX,
            Self::ExpiresIn(time) => time,
            Self::Uncertain => Duration::ZERO,
        }
    }
}

impl Explainer<'_> {
    fn sends_heartbeats(&self, broker: NodeId) -> bool {
        self.is_alive(broker) && self.is_registered(broker)
    }

    pub(super) fn session(&self, broker: NodeId) -> Session {
        if self.is_fenced(broker) {
            return Session::Unchanged;
        }
        let controllers = &self.world.settings().controllers;
        let heartbeats =
            |to: NodeId| Route { api: ApiKey::BrokerHeartbeat, from: broker, to, partition: None };
        let Some(active) = self.working_controller().filter(|active| !self.may_be_deposed(*active)) else {
            let can_be_elected = self.can_elect_controller();
            let reaches_all =
                controllers.iter().all(|id| !self.is_alive(*id) || self.is_clear(heartbeats(*id)));
            let is_safe = !can_be_elected || (self.sends_heartbeats(broker) && reaches_all);
            return if is_safe { Session::Unchanged } else { Session::Uncertain };
        };
        // A delayed heartbeat can still be on its way.
        let is_delayed =
            self.obstacles(heartbeats(active)).iter().any(|obstacle| obstacle.impact == Impact::Disturbs);
        if is_delayed || self.has_backlog(heartbeats(active)) {
            return Session::Uncertain;
        }
        if self.sends_heartbeats(broker) {
            match self.impact(heartbeats(active)) {
                // Without responses, a broker is fenced for a moment at most.
                None | Some(Impact::Slight | Impact::LosesResponses) => return Session::Unchanged,
                Some(Impact::Disturbs) => return Session::Uncertain,
                Some(Impact::Stops) => {}
            }
        }
        let expiry = self.world.controller(active).and_then(|controller| controller.fences_at(broker));
        expiry.map_or(Session::Uncertain, |expiry| Session::ExpiresIn(self.world.time_until(active, expiry)))
    }

    /// Returns the time for which a broker is certain not to be fenced, even for a moment.
    pub(super) fn unfenced_for(&self, broker: NodeId) -> Duration {
        let heartbeats =
            |to: NodeId| Route { api: ApiKey::BrokerHeartbeat, from: broker, to, partition: None };
        let impact = self.working_controller().and_then(|active| self.impact(heartbeats(active)));
        // The registration of a restarted broker can end its former session early.
        let has_restarted = self.is_alive(broker) && !self.is_registered(broker);
        if has_restarted || impact == Some(Impact::LosesResponses) {
            Duration::ZERO
        } else {
            self.session(broker).lasts_for()
        }
    }

    /// Explains when the controller will fence a broker whose heartbeats it misses.
    pub(super) fn explain_fencing(&mut self, broker: NodeId) {
        let sends_heartbeats = self.sends_heartbeats(broker);
        let session = self.session(broker);
        if self.is_fenced(broker) || (sends_heartbeats && session == Session::Unchanged) {
            return;
        }
        let controller = self.working_controller().and_then(|active| self.world.controller(active));
        let (Session::ExpiresIn(left), Some(controller)) = (session, controller) else {
            if sends_heartbeats {
                self.add(format!("Broker {broker} may be fenced, because its heartbeats are unreliable."));
            } else if controller.is_none() {
                self.add(format!("There is no active controller to fence broker {broker}."));
            }
            return self.explain_controller_link(broker);
        };
        if sends_heartbeats {
            self.add(format!(
                "Broker {broker} is cut off from the controller, so its heartbeats do not arrive."
            ));
            self.name_heartbeat_stoppers(broker);
        }
        // Fencing another broker restarts the period of the controller's checks.
        let is_earlier = |other: &BrokerSpec| {
            other.node != broker
                && matches!(self.session(other.node), Session::ExpiresIn(time) if time <= left)
        };
        let about = if self.world.settings().brokers.iter().any(is_earlier) { "about " } else { "" };
        let time = format!("{about}{}", seconds(left));
        let when = if sends_heartbeats {
            format!("in {time}, unless a heartbeat arrives first")
        } else if self.is_alive(broker) {
            format!("within {time}, when the session from before its restart expires")
        } else {
            format!("in {time}, unless it sends a heartbeat first")
        };
        // Without the ELR, the last member of an ISR stays in it.
        let has_elr = self.world.settings().legacy_behaviors.on(LegacyBehavior::Elr);
        let isrs = if has_elr { "every ISR" } else { "every ISR that has another member" };
        self.add_fact(
            Fact::Fenced { broker, after: left },
            format!(
                "The controller will fence broker {broker} and remove it from {isrs} {when} (broker.session.timeout.ms is {}).",
                seconds(controller.session_timeout())
            ),
        );
    }

    /// Names the faults that keep a broker's heartbeats from the working controller.
    fn name_heartbeat_stoppers(&mut self, broker: NodeId) {
        let Some(to) = self.working_controller() else { return };
        let mut obstacles =
            self.obstacles(Route { api: ApiKey::BrokerHeartbeat, from: broker, to, partition: None });
        obstacles.retain(|obstacle| obstacle.impact == Impact::Stops);
        self.name_obstacles(obstacles);
    }

    /// Returns the earliest time at which the controller can move leaders back to their preferred
    /// replicas. The schedule of a future controller is unknown.
    pub(super) fn earliest_rebalance(&self) -> Option<Duration> {
        let Some(active) = self.working_controller() else { return Some(Duration::ZERO) };
        Some(self.world.time_until(active, self.world.controller(active)?.next_leader_rebalance()?))
    }

    /// Returns the time for which a partition's leader is certain to keep its role. Its own timers
    /// predict nothing beyond that.
    pub(super) fn leads_for(&self, at: &TopicPartition, leader: NodeId) -> Duration {
        let Some(status) = self.world.last_known_partition(at) else { return Duration::ZERO };
        let can_halt = self.world.fault_registry().armed().any(|(_, fault)| {
            matches!(fault, Fault::Disk { node, fault: DiskFault::Full { .. } | DiskFault::Error { .. } | DiskFault::LostDirectory { .. } } if *node == leader)
        });
        let own_work = Route { api: ApiKey::Produce, from: leader, to: leader, partition: Some(at) };
        let has_late_timers = worst(&self.link_obstacles(own_work)) > Some(Impact::Slight);
        if self.is_stopping(leader)
            || has_late_timers
            || can_halt
            || !self.world.volumes(leader).is_empty()
            || status.removing_replicas.contains(&leader)
        {
            return Duration::ZERO;
        }
        let session = self.session(leader).lasts_for();
        let can_take_over = |preferred: &&NodeId| {
            let is_restarting = self.is_alive(**preferred) && !self.is_registered(**preferred);
            **preferred != leader
                && (status.isr.contains(preferred)
                    || is_restarting
                    || !self.cannot_fetch(at, **preferred, leader))
        };
        let rebalance = status.replicas.first().filter(can_take_over).and_then(|preferred| {
            let time = self.earliest_rebalance().filter(|_| self.can_elect_controller())?;
            let is_fenced_before =
                matches!(self.session(*preferred), Session::ExpiresIn(left) if left < time);
            (!is_fenced_before || self.is_alive(*preferred)).then_some(time)
        });
        session.min(rebalance.unwrap_or(Duration::MAX))
    }
}
