//! Registered controllers (`ClusterImage.controllers`, KIP-919, KIP-1312).

use klamm_common::NodeId;
use klamm_sorted::SortedMap;
use klamm_wire::{StrBytes, Uuid};

use super::cluster::Endpoint;
use crate::delta::MetadataDelta;
use crate::record::{
    ControllerEndpoint, ControllerFeature, MetadataError, RegisterControllerRecord,
    UnregisterControllerRecord,
};

/// A controller's registration (`ControllerRegistration`).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ControllerRegistration {
    /// The id of the controller process that registered.
    pub incarnation_id: Uuid,
    pub endpoints: Vec<Endpoint>,
    /// The supported features, each with its minimum and maximum level.
    pub features: SortedMap<StrBytes, (i16, i16)>,
}

/// The controller registrations in the log. There are none until a controller is unregistered;
/// until then, every controller is implicitly registered.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ControllersImage {
    registered: SortedMap<NodeId, ControllerRegistration>,
}

impl ControllersImage {
    /// Whether the log contains controller registrations.
    pub fn has_registrations(&self) -> bool {
        !self.registered.is_empty()
    }

    /// Returns a controller's registration, if it is in the log.
    pub fn get(&self, id: NodeId) -> Option<&ControllerRegistration> {
        self.registered.get(&id)
    }

    /// Whether a controller is registered, implicitly or in the log.
    pub fn is_registered(&self, id: NodeId) -> bool {
        !self.has_registrations() || self.registered.contains_key(&id)
    }

    /// Returns all registrations in the log, sorted by id.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = (NodeId, &ControllerRegistration)> {
        self.registered.iter().map(|(id, registration)| (*id, registration))
    }

    /// Returns the records that recreate this image.
    pub(crate) fn records(&self) -> impl Iterator<Item = RegisterControllerRecord> {
        self.iter().map(|(id, registration)| RegisterControllerRecord {
            controller_id: id.0,
            incarnation_id: registration.incarnation_id,
            zk_migration_ready: false,
            end_points: registration
                .endpoints
                .iter()
                .map(|endpoint| ControllerEndpoint {
                    name: endpoint.name.clone(),
                    host: endpoint.host.clone(),
                    port: endpoint.port,
                    security_protocol: endpoint.security_protocol,
                })
                .collect(),
            features: registration
                .features
                .iter()
                .map(|(name, (min, max))| ControllerFeature {
                    name: name.clone(),
                    min_supported_version: *min,
                    max_supported_version: *max,
                })
                .collect(),
        })
    }

    pub(crate) fn register(&mut self, r: &RegisterControllerRecord, delta: &mut MetadataDelta) {
        let registration = ControllerRegistration {
            incarnation_id: r.incarnation_id,
            endpoints: r
                .end_points
                .iter()
                .map(|e| Endpoint {
                    name: e.name.clone(),
                    host: e.host.clone(),
                    port: e.port,
                    security_protocol: e.security_protocol,
                })
                .collect(),
            features: r
                .features
                .iter()
                .map(|f| (f.name.clone(), (f.min_supported_version, f.max_supported_version)))
                .collect(),
        };
        self.registered.insert(NodeId(r.controller_id), registration);
        delta.controllers.insert(NodeId(r.controller_id));
    }

    pub(crate) fn unregister(
        &mut self,
        r: &UnregisterControllerRecord,
        delta: &mut MetadataDelta,
    ) -> Result<(), MetadataError> {
        let id = NodeId(r.controller_id);
        if self.registered.remove(&id).is_none() {
            let reason = "a controller that is not registered";
            return Err(MetadataError::replay("UnregisterControllerRecord", reason));
        }
        delta.controllers.insert(id);
        Ok(())
    }
}
