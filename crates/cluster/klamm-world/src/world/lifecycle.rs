//! Starting and stopping node processes.

use klamm_broker::{Broker, BrokerSettings};
use klamm_common::trace::cause::StopCause;
use klamm_common::{Address, NodeId, Rng, SendError, TraceKind};
use klamm_controller::{Controller, ControllerSettings};
use klamm_wire::StrBytes;

use super::{World, empty_disk};
use crate::clocks::Clocks;
use crate::event::Event;
use crate::fault::FaultError;
use crate::fault::armed::FaultyDisk;
use crate::input::Output;
use crate::network::Body;
use crate::node::{Node, Slot};

impl World {
    pub(crate) fn start(&mut self, id: NodeId, out: &mut Vec<Output>) {
        let Some(slot) = self.slot(id) else {
            out.push(Output::NodeFailed { node: id, message: format!("unknown node {id}") });
            return;
        };
        if self.slots[slot].node.is_some() {
            return;
        }
        self.start_controller_of(id, out);
        if self.controllers().any(|(_, controller)| controller.image().quorum.kraft_version > 0) {
            // The metadata log now defines the voters. A controller without a log must not form a
            // quorum with the other initial controllers.
            self.first_voters.clear();
        }
        self.trace.record(self.now, Some(id), TraceKind::NodeStarted);
        let mut effects = std::mem::take(&mut self.effects);
        let booted = match self.broker_settings(id) {
            Some(settings) => self.slots[slot].boot(self.now, &mut self.trace, &mut effects, |disk, ctx| {
                let booted = Broker::boot(settings, disk, ctx).map(|node| Node::Broker(node.into()));
                booted.map_err(|failure| (failure.error, Some(failure.disk)))
            }),
            None => {
                let (settings, is_frozen) = (self.controller_settings(id), self.freeze().is_some());
                self.slots[slot].boot(self.now, &mut self.trace, &mut effects, |disk, ctx| {
                    let mut controller =
                        Controller::boot(settings, disk, ctx).map_err(|error| (error, None))?;
                    if is_frozen {
                        controller.hold_periodic_changes();
                    }
                    Ok(Node::Controller(controller.into()))
                })
            }
        };
        if !self.faults.registry.is_empty() {
            self.arm_breakpoints_of(slot, out);
            self.update_crc_validation(slot);
            self.collect_disk_faults(slot);
        }
        match booted {
            Some(Ok(())) => out.push(Output::NodeStarted { node: id }),
            Some(Err((error, disk))) => {
                if let Some(mut disk) = disk {
                    disk.crash();
                    self.slots[slot].disk = Some(disk);
                }
                out.push(Output::NodeFailed { node: id, message: error.to_string() });
            }
            None => out.push(Output::NodeFailed {
                node: id,
                message: "its disk is unavailable because an earlier start failed".to_owned(),
            }),
        }
        self.observe_step();
        self.schedule.set_cause(self.trace.effect());
        self.apply_effects(slot, &mut effects, out);
        self.effects = effects;
        if !self.is_up(id) {
            self.stop_controller_of(id);
        }
        if !self.faults.leader_removals.is_empty() && self.settings.controllers.contains(&id) {
            self.pass_leader_removals(id, out);
        }
    }

    /// Describes the damaged checkpoint files that a running broker found when it started.
    pub fn recovery_warnings(&self, broker: NodeId) -> Vec<String> {
        self.broker(broker).map(Broker::recovery_warnings).unwrap_or_default()
    }

    /// Checks that a controller with this id can be added.
    pub(crate) fn check_new_controller(&self, id: NodeId) -> Result<(), FaultError> {
        let reason = if id.0 < 0 {
            format!("invalid node id {id}: it must not be negative")
        } else if self.slot(id).is_some() {
            format!("node {id} already exists; a new controller needs an unused id")
        } else if self.has_data_dir() {
            "cannot add a controller to a cluster with a data directory; use an in-memory cluster, or \
             start with more controllers"
                .to_owned()
        } else {
            return Ok(());
        };
        Err(FaultError::Invalid(reason))
    }

    /// Returns `true` if any node's disk is backed by files.
    pub(crate) fn has_data_dir(&self) -> bool {
        self.slots.iter().any(|slot| slot.disk_ref().is_some_and(|disk| disk.is_real()))
    }

    /// Adds a slot with an empty disk for a new node.
    pub(crate) fn add_slot(&mut self, id: NodeId) {
        let Err(at) = self.slots.binary_search_by_key(&id, |slot| slot.id) else { return };
        let disk = Box::new(FaultyDisk::new(empty_disk(&self.settings)));
        let clocks = Clocks::new(self.settings.wall_epoch.millis());
        self.slots.insert(at, Slot::new(id, self.settings.seed, clocks, disk));
    }

    /// Adds a slot for a new controller and starts it.
    pub(crate) fn add_controller(&mut self, id: NodeId, out: &mut Vec<Output>) {
        self.add_slot(id);
        self.settings.controllers.push(id);
        for slot in &mut self.slots {
            if let Some(Node::Controller(controller)) = &mut slot.node {
                controller.add_bootstrap_controller(id);
            }
        }
        self.start(id, out);
    }

    /// Sets a controller's address and passes it to the running controllers.
    pub(super) fn set_controller_address(&mut self, id: NodeId, address: Address) {
        for slot in &mut self.slots {
            if let Some(Node::Controller(controller)) = &mut slot.node {
                controller.set_address(id, address.clone());
            }
        }
        self.settings.controller_addresses.insert(id, address);
    }

    /// Passes an OAuth issuer's signing keys to all brokers, including those that start later.
    pub(super) fn set_keys(&mut self, url: StrBytes, keys: StrBytes) {
        for slot in &mut self.slots {
            if let Some(Node::Broker(broker)) = &mut slot.node {
                broker.set_jwks(url.clone(), keys.clone());
            }
        }
        self.keys.insert(url, keys);
    }

    pub(crate) fn stop(&mut self, id: NodeId, out: &mut Vec<Output>) {
        let Some(slot) = self.slot(id) else { return };
        if self.slots[slot].inbox.is_blocked(self.now) {
            self.slots[slot].inbox.enqueue(Event::Stop(id), self.trace.effect());
            return;
        }
        let mut is_graceful = true;
        self.run_step(slot, out, |node, ctx| is_graceful = node.start_shutdown(ctx));
        if !is_graceful {
            self.end(id, StopCause::Shutdown, out);
        }
    }

    pub(crate) fn end(&mut self, id: NodeId, exit: StopCause, out: &mut Vec<Output>) {
        let Some(slot) = self.slot(id) else { return };
        let Some(disk) = self.slots[slot].end() else { return };
        if exit == StopCause::PowerLoss {
            let mut torn = Rng::stream(self.settings.seed, &format!("power loss of {id} at {}", self.now.0));
            disk.power_loss(&mut |_, unflushed| torn.below(unflushed.saturating_add(1)));
        } else {
            disk.crash();
        }
        self.trace.record(self.now, Some(id), TraceKind::NodeStopped { cause: exit });
        self.observe_step();
        self.schedule.set_cause(self.trace.effect());
        if self.faults.disks {
            self.collect_disk_faults(slot);
        }
        if exit == StopCause::PowerLoss
            && let Some(silence) = self.silencing_fault(id)
        {
            self.fired(silence, Some(id), || "the node stops responding".to_owned());
        }
        for connection in self.connections.close_all(id) {
            self.send_to_client(id, Output::Close { connection }, out);
        }
        // Nodes that are waiting for a response from this one see their connection fail.
        for caller in 0..self.slots.len() {
            let calls: Vec<_> = self.slots[caller].calls.to(id).collect();
            let caller = self.slots[caller].id;
            for call in calls {
                self.send(id, caller, Body::Failure { call, error: SendError::Disconnected });
            }
        }
        out.push(Output::NodeStopped { node: id, cause: exit });
        if let Some(pause) = self.slots[slot].inbox.reset()
            && self.paused_by(pause).is_empty()
        {
            self.faults.registry.disarm(pause);
        }
        self.discard_response_faults(|node, _| node == id);
        self.faults.throttled.remove_node(id);
        if std::mem::take(&mut self.slots[slot].restarts) && exit == StopCause::Shutdown {
            self.schedule.push(self.now, self.now, Event::Restart(id));
        }
    }

    pub(super) fn broker_settings(&self, id: NodeId) -> Option<BrokerSettings> {
        let spec = self.settings.brokers.iter().find(|broker| broker.node == id)?;
        Some(BrokerSettings {
            node: id,
            cluster_id: self.cluster_id.clone(),
            host: spec.host.clone(),
            port: spec.port,
            listeners: self.settings.listeners.get(&id).cloned(),
            rack: spec.rack.clone(),
            controllers: self.settings.controllers.clone(),
            config: self.settings.config.clone(),
            keys: self.keys.clone(),
            kafka_version: self.settings.kafka_version,
            legacy: self.settings.legacy_behaviors,
            is_combined: self.settings.combined.controller_of(id).is_some(),
            holds_expiry: self.freeze().is_some(),
            load_times: self.settings.load_times.clone(),
            ignores_keys_of_0_6: self.settings.ignores_keys_of_0_6,
        })
    }

    pub(super) fn controller_settings(&self, id: NodeId) -> ControllerSettings {
        let mut settings = ControllerSettings::new(id, self.cluster_id.clone());
        settings.voters.clone_from(&self.first_voters);
        settings.bootstrap_controllers.clone_from(&self.settings.controllers);
        settings.addresses.clone_from(&self.settings.controller_addresses);
        settings.config.clone_from(&self.settings.config);
        settings.stopped_before_offset = self.previous_metadata_end;
        settings.with_release(self.settings.kafka_version, self.settings.legacy_behaviors)
    }
}
