//! Faults that keep all clients from making progress until they are healed.

use klamm_common::NodeId;
use klamm_common::trace::cause::StopCause;
use klamm_wire::{ApiKey, ErrorCode, StrBytes};

use super::cannot;
use crate::fault::armed::ExtraFilter;
use crate::fault::{Fault, FaultError, FaultId, Link, Peer, RequestAction, RequestMatch};
use crate::input::Output;
use crate::world::World;

impl World {
    pub(super) fn check_outage(&self, fault: &Fault) -> Result<(), FaultError> {
        match fault {
            Fault::BrokersDown if !self.broker_ids().iter().any(|broker| self.is_up(*broker)) => {
                Err(cannot(fault, "no broker is running"))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn take_brokers_down(&mut self, id: FaultId, out: &mut Vec<Output>) {
        self.fired(id, None, || "all brokers crash".to_owned());
        for broker in self.broker_ids() {
            self.end(broker, StopCause::Crash, out);
        }
    }

    /// Starts the brokers that are down.
    pub(in crate::world::fault) fn bring_brokers_up(&mut self, out: &mut Vec<Output>) {
        for broker in self.broker_ids() {
            if !self.is_up(broker) {
                // Otherwise it could not register until the session of its previous incarnation
                // ends.
                self.expire_session(broker, out);
                self.start(broker, out);
            }
        }
    }

    pub(super) fn reject_writes(&mut self, id: FaultId, topic: StrBytes) {
        let writes = RequestMatch::api(ApiKey::Produce).from_clients().topic(topic);
        self.arm_request(
            id,
            writes,
            ExtraFilter::AcksAll,
            RequestAction::Error(ErrorCode::NotEnoughReplicas),
        );
    }

    pub(super) fn expire_credentials(&mut self, id: FaultId, out: &mut Vec<Output>) {
        let authentications = RequestMatch::api(ApiKey::SaslAuthenticate).from_clients();
        let failure = RequestAction::Error(ErrorCode::SaslAuthenticationFailed);
        self.arm_request(id, authentications, ExtraFilter::All, failure);
        for broker in self.broker_ids() {
            self.reset_connections(Link::between(Peer::Clients, broker), out);
        }
    }

    fn broker_ids(&self) -> Vec<NodeId> {
        self.settings.brokers.iter().map(|broker| broker.node).collect()
    }
}
