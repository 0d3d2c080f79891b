//! Explains why a broker is unavailable, or why a follower cannot fetch from its leader.

use std::time::Duration;

use klamm_common::trace::phrases::seconds;
use klamm_common::{EventKind, NodeId, TopicPartition, TraceEvent, TraceKind};
use klamm_wire::{ApiKey, StrBytes};

use super::Explainer;
use crate::fault::{Fault, FaultId, MatchedRequest};
use crate::status::NodeState;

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

    /// Explains why a broker is unavailable. Adds nothing if it is healthy.
    pub(super) fn explain_broker(&mut self, broker: NodeId) {
        match self.state(broker) {
            NodeState::Down => match self.last(EventKind::NodeStopped, |event| event.node == Some(broker)) {
                None => self.add(format!("Broker {broker} is not running.")),
                stopped => self.add_event(stopped),
            },
            NodeState::Paused => {
                self.add(format!("Broker {broker} is paused."));
                let slot = self.world.slot(broker);
                if let Some(fault) = slot.and_then(|slot| self.world.slots[slot].inbox.paused) {
                    self.add_event(self.fault(fault));
                }
            }
            NodeState::Waiting => self.add(format!(
                "Broker {broker} has started and is waiting for the controller to register and \
                     unfence it."
            )),
            _ if self.is_fenced(broker) => {
                self.add(format!("Broker {broker} is running, but the controller has fenced it."));
                let fenced = |event: &TraceEvent| matches!(event.kind, TraceKind::BrokerFenced { broker: of, .. } if of == broker);
                self.add_event(self.last(EventKind::BrokerFenced, fenced));
            }
            NodeState::NotReady => self.add(format!("Broker {broker} is in controlled shutdown.")),
            NodeState::Up => {}
        }
    }

    /// Returns `true` if the controller has fenced a broker or has no registration for it. Returns
    /// `false` if no controller is running.
    fn is_fenced(&self, broker: NodeId) -> bool {
        let registered = self.world.metadata().map(|image| image.cluster.broker(broker));
        registered.is_some_and(|registered| registered.is_none_or(|registered| registered.fenced))
    }

    /// Explains when the controller will fence a broker that is down or paused. Returns the time
    /// remaining, or `None` if it will not be fenced.
    pub(super) fn explain_fencing(&mut self, broker: NodeId) -> Option<Duration> {
        if self.is_alive(broker) || self.is_fenced(broker) {
            return None;
        }
        let Some(active) = self.world.active_controller() else {
            self.add("There is no active controller to fence the broker.");
            return None;
        };
        let controller = self.world.controller(active)?;
        let left = self.until(active, controller.fences_at(broker)?);
        let timeout = seconds(controller.session_timeout());
        self.add(format!(
            "The controller will fence broker {broker} and remove it from every ISR in {}, unless it \
             sends a heartbeat first (broker.session.timeout.ms is {timeout}).",
            seconds(left)
        ));
        Some(left)
    }

    /// Explains why a follower cannot fetch: its broker is unavailable, or a fault affects its
    /// fetches.
    pub(super) fn explain_fetch_failure(&mut self, at: &TopicPartition, follower: NodeId, leader: NodeId) {
        self.explain_broker(follower);
        if self.is_alive(follower) {
            for fault in self.faults_between(at, follower, leader) {
                self.add_event(self.fault(fault));
            }
        }
    }

    /// Returns the trace event that recorded a fault's injection.
    fn fault(&self, id: FaultId) -> Option<&'a TraceEvent> {
        let is_injection =
            |event: &TraceEvent| matches!(event.kind, TraceKind::FaultArmed { fault, .. } if fault == id.0);
        self.last(EventKind::FaultArmed, is_injection)
    }

    /// Returns the active faults that affect a follower's fetches of a partition.
    fn faults_between(&self, at: &TopicPartition, follower: NodeId, leader: NodeId) -> Vec<FaultId> {
        let request = MatchedRequest {
            api: Some(ApiKey::Fetch),
            client_id: None,
            connection: None,
            from: Some(follower),
            to: leader,
        };
        let is_between = |fault: &Fault| match fault {
            Fault::Request(fault) => {
                let is_topic = |topic: &StrBytes| *topic == at.topic;
                fault.on.fits(&request) && fault.on.topic.as_ref().is_none_or(is_topic)
            }
            Fault::Network(_) => false,
            Fault::Node { node, .. } | Fault::Disk { node, .. } => *node == follower,
            Fault::Breakpoint(breakpoint) => breakpoint.node == Some(follower),
            Fault::Cluster(_) => false,
        };
        let statuses = self.world.faults().into_iter();
        let active = statuses.filter(|status| status.armed && status.fired > 0 && is_between(&status.fault));
        self.world
            .faults
            .network
            .blocking_fault(follower, leader)
            .into_iter()
            .chain(active.map(|status| status.id))
            .collect()
    }
}
