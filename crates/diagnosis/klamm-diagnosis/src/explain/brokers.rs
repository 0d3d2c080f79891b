//! Explains why a node is unavailable.

use klamm_common::{EventKind, NodeId, TopicPartition, TraceEvent, TraceKind};
use klamm_wire::ApiKey;

use super::{Explainer, Fact};
use klamm_world::NodeState;
use klamm_world::fault::{DiskFault, Fault, FaultId};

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

    /// Explains why a broker is unavailable, and what keeps it from coming back. Adds nothing if it
    /// is healthy.
    pub(super) fn explain_broker(&mut self, broker: NodeId) {
        match self.state(broker) {
            NodeState::Down => self.explain_process(broker),
            _ if self.is_stopping(broker) => {
                self.explain_process(broker);
                self.add_fact(
                    Fact::NodeDown { node: broker.0 },
                    format!("Broker {broker} is in controlled shutdown."),
                );
            }
            NodeState::Paused => {
                self.explain_process(broker);
                if !self.is_fenced(broker) {
                    return;
                }
            }
            NodeState::Waiting => {
                self.add(format!("Broker {broker} has started and is waiting for the controller to register and unfence it."));
                if !self.world.is_registered(broker) {
                    self.add_event(self.last_since_start(EventKind::RegistrationRefused, broker));
                }
            }
            _ if self.is_fenced(broker) => {
                self.add(format!("Broker {broker} is running, but the controller has fenced it."));
                let fenced = |event: &TraceEvent| matches!(event.kind, TraceKind::BrokerFenced { broker: of, .. } if of == broker);
                self.add_event(self.last(EventKind::BrokerFenced, fenced));
            }
            NodeState::NotReady | NodeState::Up => return,
        }
        // A broker that has been unfenced before needs no further metadata to be unfenced again.
        if self.is_registered(broker) && self.world.broker(broker).is_some_and(|broker| !broker.is_starting())
        {
            self.explain_controller_route(broker, ApiKey::BrokerHeartbeat, None);
        } else {
            self.explain_controller_link(broker);
        }
    }

    /// Explains why the process of a broker or a controller is not running. Adds nothing if it is.
    pub(super) fn explain_process(&mut self, node: NodeId) {
        if !self.world.is_up(node) {
            return self.explain_outage(node);
        }
        if let Some(fault) = self.world.pausing_fault(node) {
            self.add(format!("{} {node} is paused.", self.role(node)));
            self.name_fault(fault);
        }
    }

    fn role(&self, node: NodeId) -> &'static str {
        if self.world.settings().controllers.contains(&node) { "Controller" } else { "Broker" }
    }

    /// Returns `true` if a broker has begun a graceful shutdown.
    pub(super) fn is_stopping(&self, broker: NodeId) -> bool {
        let is_queued = self.world.has_queued_stop(broker);
        is_queued || self.world.broker(broker).is_some_and(klamm_broker::Broker::is_shutting_down)
    }

    /// Returns `true` if a broker serves clients, and fetches as a follower.
    pub(super) fn is_serving(&self, broker: NodeId) -> bool {
        self.is_alive(broker) && self.is_registered(broker) && self.state(broker) != NodeState::Waiting
    }

    /// Returns `true` if the controller has fenced a broker or has no registration for it.
    pub(super) fn is_fenced(&self, broker: NodeId) -> bool {
        let registered = self.world.last_known_metadata().map(|image| image.cluster.broker(broker));
        registered.is_some_and(|registered| registered.is_none_or(|registered| registered.fenced))
    }

    /// Explains why a broker is not running.
    fn explain_outage(&mut self, broker: NodeId) {
        self.add_event(self.last_since_start(EventKind::LogDirectoryOffline, broker));
        // The trace also records a halt as a shutdown.
        let halted = self.last_since_start(EventKind::NodeHalted, broker);
        match halted.or_else(|| self.last_since_start(EventKind::NodeStopped, broker)) {
            None => self.add(format!("{} {broker} is not running.", self.role(broker))),
            stopped => self.add_event(stopped),
        }
        self.state_fact(Fact::NodeDown { node: broker.0 });
        if let Some(host) =
            self.world.settings().combined.broker_of(broker).filter(|host| !self.world.is_up(*host))
        {
            self.add(format!(
                "Controller {broker} runs in the process of broker {host}, and starts with it."
            ));
        }
        self.explain_full_volumes(broker);
        if let Some(event) = self.last_since_start(EventKind::FaultFired, broker)
            && let TraceKind::FaultFired { fault, .. } = event.kind
            && matches!(self.world.fault_registry().get(FaultId(fault)), Some(Fault::ReplaceDisk { .. }))
        {
            self.add_event(Some(event));
        }
        let registry = self.world.fault_registry();
        for (id, spec) in registry.armed().filter(|(id, _)| registry.has_fired(*id)) {
            let has_stopped_it = match spec {
                Fault::Disk {
                    node,
                    fault: DiskFault::Full { .. } | DiskFault::Error { .. } | DiskFault::LostDirectory { .. },
                } => *node == broker,
                _ => *spec == Fault::BrokersDown && !self.world.settings().controllers.contains(&broker),
            };
            if has_stopped_it {
                self.name_fault(id);
            }
        }
    }

    /// Names the capacities that have failed a write since a node last started, or leave no space
    /// for the next one.
    fn explain_full_volumes(&mut self, node: NodeId) {
        let has_failed = [EventKind::LogDirectoryOffline, EventKind::NodeHalted]
            .into_iter()
            .any(|kind| self.last_since_start(kind, node).is_some());
        for volume in self.world.volumes(node) {
            let fault = volume.capacity.fault;
            // The fault also fires once when it is injected.
            let was_exceeded = self.world.fault(fault).is_some_and(|info| info.fired > 1);
            if volume.is_full() || (has_failed && was_exceeded) {
                let subject = if volume.capacity.prefix.is_empty() {
                    "The disk".to_owned()
                } else {
                    format!("Directory {}", volume.path())
                };
                self.add(format!(
                    "{subject} of node {node} stores {} bytes, and its capacity is {}.",
                    volume.used, volume.capacity.bytes
                ));
                self.name_fault(fault);
            }
        }
    }

    /// Returns `true` if a broker's disk has been replaced since the broker was last unfenced.
    pub(super) fn has_empty_disk(&self, broker: NodeId) -> bool {
        let replacement = Fault::replace_disk(broker);
        for event in self.history() {
            match event.kind {
                TraceKind::BrokerUnfenced { broker: unfenced } if unfenced == broker => break,
                TraceKind::FaultFired { fault, .. }
                    if self.world.fault_registry().get(FaultId(fault)) == Some(&replacement) =>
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
        let own = self.history().filter(|event| event.node == Some(node));
        own.take_while(|event| event.kind != TraceKind::NodeStarted).find(|event| event.kind.kind() == kind)
    }

    /// Explains why a replica's broker or log directory is unavailable.
    pub(super) fn explain_replica(&mut self, at: &TopicPartition, broker: NodeId) {
        self.explain_broker(broker);
        if self.world.is_replica_offline(broker, at) {
            self.add(format!(
                "The replica of {at} on broker {broker} is offline until the broker restarts, because a log directory failed."
            ));
            if !self.is_stopping(broker) {
                self.state_fact(Fact::Permanent);
            }
            self.add_event(self.last_since_start(EventKind::LogDirectoryOffline, broker));
            self.explain_full_volumes(broker);
        }
    }
}
