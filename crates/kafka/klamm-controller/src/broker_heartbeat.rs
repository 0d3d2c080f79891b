//! Broker sessions and the heartbeat state machine (`BrokerHeartbeatManager`,
//! `BrokerHeartbeatTracker`). This state is not persisted: a new active controller starts a new
//! session for every broker.

use std::time::Duration;

use klamm_common::{EventId, NodeId, Timestamp};
use klamm_sorted::SortedMap;

/// A broker's state as the controller tracks it (`BrokerControlState`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BrokerState {
    Fenced,
    Unfenced,
    ControlledShutdown,
    ShutdownNow,
}

impl BrokerState {
    pub(crate) const fn is_fenced(self) -> bool {
        matches!(self, Self::Fenced | Self::ShutdownNow)
    }
}

/// The inputs that determine a broker's next state after a heartbeat.
#[derive(Debug, Clone, Copy)]
pub(crate) struct HeartbeatInfo {
    pub(crate) metadata_offset: i64,
    pub(crate) want_fence: bool,
    pub(crate) want_shut_down: bool,
    /// The offset of the broker's registration. The broker must reach it before it is unfenced.
    pub(crate) register_offset: i64,
    /// Whether the broker leads any partition.
    pub(crate) has_leaderships: bool,
}

#[derive(Debug, Clone)]
struct BrokerHeartbeatState {
    fenced: bool,
    metadata_offset: i64,
    /// The metadata log offset at which the broker's leaderships were moved, or -1 if it is not in
    /// controlled shutdown.
    controlled_shutdown_offset: i64,
}

impl BrokerHeartbeatState {
    const fn is_shutting_down(&self) -> bool {
        self.controlled_shutdown_offset >= 0
    }
}

/// The sessions and states of every registered broker.
#[derive(Debug, Clone)]
pub(crate) struct HeartbeatManager {
    session_timeout: Duration,
    brokers: SortedMap<NodeId, BrokerHeartbeatState>,
    /// The time and causing trace event of the last contact, by broker id and broker epoch.
    contacts: SortedMap<(NodeId, i64), (Timestamp, Option<EventId>)>,
}

impl HeartbeatManager {
    pub(crate) const fn new(session_timeout: Duration) -> Self {
        Self { session_timeout, brokers: SortedMap::new(), contacts: SortedMap::new() }
    }

    pub(crate) const fn session_timeout(&self) -> Duration {
        self.session_timeout
    }

    /// Removes all brokers and sessions.
    pub(crate) fn clear(&mut self) {
        self.brokers.clear();
        self.contacts.clear();
    }

    pub(crate) fn track_contact(&mut self, id: NodeId, epoch: i64, now: Timestamp, cause: Option<EventId>) {
        self.contacts.insert((id, epoch), (now, cause));
    }

    /// Ends the session of an incarnation that will not return.
    pub(crate) fn end_session(&mut self, id: NodeId, epoch: i64) {
        self.contacts.remove(&(id, epoch));
    }

    pub(crate) fn has_valid_session(&self, id: NodeId, epoch: i64, now: Timestamp) -> bool {
        self.contacts.get(&(id, epoch)).is_some_and(|(last, _)| !self.is_expired(*last, now))
    }

    /// Updates the last contact time of an existing session, and nothing else.
    pub(crate) fn refresh_contact(&mut self, id: NodeId, epoch: i64, at: Timestamp) {
        if let Some((last, _)) = self.contacts.get_mut(&(id, epoch)) {
            *last = at;
        }
    }

    /// Returns the last contact time of an incarnation, or `None` if it has no session.
    pub(crate) fn last_contact(&self, id: NodeId, epoch: i64) -> Option<Timestamp> {
        self.contacts.get(&(id, epoch)).map(|(last, _)| *last)
    }

    /// Returns the earliest session expiry if no more heartbeats arrive, ignoring the sessions that
    /// `is_kept_alive` selects. Returns `None` if no session would expire.
    pub(crate) fn next_expiry(&self, is_kept_alive: impl Fn(&(NodeId, i64)) -> bool) -> Option<Timestamp> {
        let expiring = self.contacts.iter().filter(|(session, _)| !is_kept_alive(session));
        expiring.map(|(_, (last, _))| *last + self.session_timeout).min()
    }

    fn is_expired(&self, last: Timestamp, now: Timestamp) -> bool {
        last + self.session_timeout < now
    }

    /// Removes one expired session, and returns it with the trace event of its last contact.
    pub(crate) fn remove_expired(&mut self, now: Timestamp) -> Option<((NodeId, i64), Option<EventId>)> {
        let (key, (_, cause)) = self.contacts.iter().find(|(_, (last, _))| self.is_expired(*last, now))?;
        let (key, cause) = (*key, *cause);
        self.contacts.remove(&key);
        Some((key, cause))
    }

    /// Applies a broker registration, or a registration change, from the metadata log.
    pub(crate) fn register(&mut self, id: NodeId, fenced: bool) {
        let metadata_offset = match self.brokers.get(&id) {
            Some(broker) if broker.fenced != fenced => broker.metadata_offset,
            _ => -1,
        };
        self.brokers.entry(id).or_insert(BrokerHeartbeatState {
            fenced,
            metadata_offset: -1,
            controlled_shutdown_offset: -1,
        });
        self.touch(id, fenced, metadata_offset);
    }

    pub(crate) fn remove(&mut self, id: NodeId) {
        self.brokers.remove(&id);
    }

    pub(crate) fn touch(&mut self, id: NodeId, fenced: bool, metadata_offset: i64) {
        if let Some(broker) = self.brokers.get_mut(&id) {
            broker.fenced = fenced;
            broker.metadata_offset = metadata_offset;
            if fenced {
                broker.controlled_shutdown_offset = -1;
            }
        }
    }

    pub(crate) fn fence(&mut self, id: NodeId) {
        if let Some(broker) = self.brokers.get_mut(&id) {
            broker.fenced = true;
        }
    }

    pub(crate) fn is_shutting_down(&self, id: NodeId) -> bool {
        self.brokers.get(&id).is_some_and(BrokerHeartbeatState::is_shutting_down)
    }

    /// Records the log offset at which a broker's leaderships were moved. Later calls have no
    /// effect.
    pub(crate) fn maybe_update_controlled_shutdown_offset(&mut self, id: NodeId, offset: i64) {
        if let Some(broker) = self.brokers.get_mut(&id)
            && broker.controlled_shutdown_offset < 0
        {
            broker.controlled_shutdown_offset = offset;
        }
    }

    /// Returns the lowest metadata offset of all active brokers, or `i64::MAX` if none is active.
    fn lowest_active_offset(&self) -> i64 {
        self.brokers
            .values()
            .filter(|broker| !broker.fenced && !broker.is_shutting_down())
            .map(|broker| broker.metadata_offset)
            .min()
            .unwrap_or(i64::MAX)
    }

    /// Returns a broker's current state and its next state after a heartbeat.
    pub(crate) fn next_state(&self, id: NodeId, info: HeartbeatInfo) -> (BrokerState, BrokerState) {
        use BrokerState::{ControlledShutdown, Fenced, ShutdownNow, Unfenced};
        let Some(broker) = self.brokers.get(&id) else { return (Fenced, Fenced) };
        if broker.is_shutting_down() {
            // The broker may shut down once it leads nothing and every active broker has seen that.
            let done =
                !info.has_leaderships && broker.controlled_shutdown_offset <= self.lowest_active_offset();
            return (ControlledShutdown, if done { ShutdownNow } else { ControlledShutdown });
        }
        if broker.fenced {
            let caught_up = info.metadata_offset >= info.register_offset;
            let next = match (info.want_shut_down, info.want_fence) {
                (true, _) => ShutdownNow,
                (false, false) if caught_up => Unfenced,
                (false, _) => Fenced,
            };
            return (Fenced, next);
        }
        let next = match (info.want_fence, info.want_shut_down) {
            (true, true) => ShutdownNow,
            (true, false) => Fenced,
            (false, true) if info.has_leaderships => ControlledShutdown,
            (false, true) => ShutdownNow,
            (false, false) => Unfenced,
        };
        (Unfenced, next)
    }
}
