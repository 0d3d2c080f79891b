//! Explains why a broker is unavailable, or cannot reach another node.

use std::time::Duration;

use klamm_common::trace::phrases::seconds;
use klamm_common::{EventKind, NodeId, TopicPartition, TraceEvent, TraceKind};
use klamm_wire::ApiKey;

use super::Explainer;
use super::routes::Route;
use crate::fault::{Fault, FaultId, FaultSpec, MessageFilter, NetworkFault};
use crate::status::NodeState;

/// The round-trip time from which a link is mentioned as slow.
const SLOW_ROUND_TRIP: Duration = Duration::from_millis(100);

impl<'a> Explainer<'a> {
    fn state(&self, broker: NodeId) -> NodeState {
        let nodes = self.world.nodes().into_iter();
        nodes
            .filter(|status| status.node == broker)
            .map(|status| status.state)
            .next()
            .unwrap_or(NodeState::Down)
    }

    /// Returns `true` if a broker's process is running and not paused.
    pub(super) fn is_alive(&self, broker: NodeId) -> bool {
        !matches!(self.state(broker), NodeState::Down | NodeState::Paused)
    }

    /// Returns `true` if a broker's current incarnation is registered.
    pub(super) fn is_registered(&self, id: NodeId) -> bool {
        let epoch = self.world.last_known_metadata().and_then(|image| image.cluster.epoch(id));
        self.world.broker(id).is_some_and(|broker| Some(broker.epoch()) == epoch)
    }

    /// Returns `true` if a cut link keeps a broker's requests from the active controller.
    fn is_cut_from_controller(&self, broker: NodeId) -> bool {
        let Some(active) = self.world.active_controller() else { return false };
        self.world.faults.registry.infos().any(|fault| match fault.spec.as_basic() {
            Some(Fault::Network(NetworkFault::Cut { link, messages, .. })) => {
                fault.armed && link.carries(broker, active) && *messages != MessageFilter::Responses
            }
            _ => false,
        })
    }

    /// Explains why a broker is unavailable. Adds nothing if it is healthy.
    pub(super) fn explain_broker(&mut self, broker: NodeId) {
        match self.state(broker) {
            NodeState::Down => self.explain_outage(broker),
            NodeState::Paused => {
                self.add(format!("Broker {broker} is paused."));
                let slot = self.world.slot(broker);
                if let Some(fault) = slot.and_then(|slot| self.world.slots[slot].inbox.paused) {
                    self.add_event(self.fault(fault));
                }
            }
            NodeState::Waiting => {
                self.add(format!(
                    "Broker {broker} has started and is waiting for the controller to register and \
                     unfence it."
                ));
                if !self.world.is_registered(broker) {
                    self.add_event(self.last_since_start(EventKind::RegistrationRefused, broker));
                }
                for api in [ApiKey::BrokerRegistration, ApiKey::BrokerHeartbeat, ApiKey::Fetch] {
                    self.explain_controller_route(broker, api, None);
                }
            }
            _ if self.is_fenced(broker) => {
                self.add(format!("Broker {broker} is running, but the controller has fenced it."));
                let fenced = |event: &TraceEvent| matches!(event.kind, TraceKind::BrokerFenced { broker: of, .. } if of == broker);
                self.add_event(self.last(EventKind::BrokerFenced, fenced));
                self.explain_controller_route(broker, ApiKey::BrokerHeartbeat, None);
            }
            NodeState::NotReady => self.add(format!("Broker {broker} is in controlled shutdown.")),
            NodeState::Up => {}
        }
    }

    /// Returns `true` if the controller has fenced a broker or has no registration for it.
    fn is_fenced(&self, broker: NodeId) -> bool {
        let registered = self.world.last_known_metadata().map(|image| image.cluster.broker(broker));
        registered.is_some_and(|registered| registered.is_none_or(|registered| registered.fenced))
    }

    /// Explains when the controller will fence a broker whose heartbeats it misses. Returns the
    /// time remaining, or `None` if it will not be fenced.
    pub(super) fn explain_fencing(&mut self, broker: NodeId) -> Option<Duration> {
        let sends_heartbeats = self.is_alive(broker) && self.is_registered(broker);
        if self.is_fenced(broker) || (sends_heartbeats && !self.is_cut_from_controller(broker)) {
            return None;
        }
        if sends_heartbeats {
            self.add(format!(
                "Broker {broker} is cut off from the controller, so its heartbeats do not arrive."
            ));
        }
        let Some(active) = self.world.active_controller().filter(|active| self.is_alive(*active)) else {
            self.add("There is no active controller to fence the broker.");
            return None;
        };
        let controller = self.world.controller(active)?;
        let left = self.until(active, controller.fences_at(broker)?);
        let timeout = seconds(controller.session_timeout());
        let condition = if sends_heartbeats {
            "unless a heartbeat arrives first"
        } else if self.is_alive(broker) {
            "when the session from before its restart expires"
        } else {
            "unless it sends a heartbeat first"
        };
        self.add(format!(
            "The controller will fence broker {broker} and remove it from every ISR in {}, {condition} \
             (broker.session.timeout.ms is {timeout}).",
            seconds(left)
        ));
        Some(left)
    }

    /// Explains why a broker is not running.
    fn explain_outage(&mut self, broker: NodeId) {
        self.add_event(self.last_since_start(EventKind::LogDirectoryOffline, broker));
        // The trace also records a halt as a shutdown.
        let halted = self.last_since_start(EventKind::NodeHalted, broker);
        match halted.or_else(|| self.last_since_start(EventKind::NodeStopped, broker)) {
            None => self.add(format!("Broker {broker} is not running.")),
            stopped => self.add_event(stopped),
        }
        if let Some(event) = self.last_since_start(EventKind::FaultFired, broker)
            && let TraceKind::FaultFired { fault, .. } = event.kind
            && matches!(self.world.faults.registry.spec(FaultId(fault)), Some(FaultSpec::ReplaceDisk { .. }))
        {
            self.add_event(Some(event));
        }
    }

    /// Returns `true` if a broker's disk has been replaced since the broker was last unfenced.
    pub(super) fn has_empty_disk(&self, broker: NodeId) -> bool {
        let replacement = FaultSpec::replace_disk(broker);
        for event in self.world.trace().events().rev() {
            match event.kind {
                TraceKind::BrokerUnfenced { broker: unfenced } if unfenced == broker => break,
                TraceKind::FaultFired { fault, .. }
                    if self.world.faults.registry.spec(FaultId(fault)) == Some(&replacement) =>
                {
                    return true;
                }
                _ => {}
            }
        }
        false
    }

    /// Returns the latest event of a kind since a node last started.
    fn last_since_start(&self, kind: EventKind, node: NodeId) -> Option<&'a TraceEvent> {
        let own = self.world.trace().events().rev().filter(|event| event.node == Some(node));
        own.take_while(|event| event.kind != TraceKind::NodeStarted).find(|event| event.kind.kind() == kind)
    }

    /// Explains why a replica's broker or log directory is unavailable.
    pub(super) fn explain_replica(&mut self, at: &TopicPartition, broker: NodeId) {
        self.explain_broker(broker);
        if self.world.is_replica_offline(broker, at) {
            self.add(format!(
                "The replica of {at} on broker {broker} is offline, because a log directory failed."
            ));
            self.add_event(self.last_since_start(EventKind::LogDirectoryOffline, broker));
        }
    }

    /// Names what keeps a broker's requests from the active controller.
    pub(super) fn explain_controller_route(
        &mut self,
        from: NodeId,
        api: ApiKey,
        partition: Option<&TopicPartition>,
    ) {
        match self.world.active_controller() {
            Some(to) => self.explain_route(Route { api, from, to, partition }),
            None => self.add("There is no active controller."),
        }
    }

    /// Names the armed faults and the latency that affect a route.
    pub(super) fn explain_route(&mut self, route: Route<'_>) {
        for fault in self.world.faults.registry.infos() {
            if fault.armed && fault.fired > 0 && route.is_affected_by(&fault.spec) {
                match self.fault(fault.id) {
                    None => self.add(format!("Fault {} is armed: {}.", fault.id, fault.spec)),
                    injection => self.add_event(injection),
                }
            }
        }
        let Route { from, to, .. } = route;
        if let Some(time) = self.world.network.round_trip(from, to).filter(|time| *time >= SLOW_ROUND_TRIP) {
            self.add(format!(
                "The link between nodes {from} and {to} has a round-trip time of {}.",
                seconds(time)
            ));
        }
    }

    /// Returns the trace event that recorded a fault's injection.
    fn fault(&self, id: FaultId) -> Option<&'a TraceEvent> {
        let is_injection =
            |event: &TraceEvent| matches!(event.kind, TraceKind::FaultArmed { fault, .. } if fault == id.0);
        self.last(EventKind::FaultArmed, is_injection)
    }
}
