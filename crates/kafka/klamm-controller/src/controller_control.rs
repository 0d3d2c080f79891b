//! Controller registration (`ClusterControlManager`, KIP-919, KIP-1312).
//!
//! Kafka's controllers register at startup. In klamm every controller is implicitly registered
//! until one is unregistered. Only then is the difference observable, so only then are the
//! registrations written to the log.

use klamm_common::{NodeId, Rejection};
use klamm_metadata::record::{
    ControllerEndpoint, ControllerFeature, RegisterControllerRecord, UnregisterControllerRecord,
};
use klamm_metadata::{MetadataRecord, supported_features};
use klamm_sorted::SortedSet;
use klamm_wire::messages::ControllerRegistrationRequest;
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use crate::controller::Controller;

/// Returns the record for a controller registration request.
///
/// # Errors
///
/// Returns `UNSUPPORTED_VERSION` if `metadata.version` does not support controller registration.
pub(crate) fn register(
    controller: &Controller,
    request: &ControllerRegistrationRequest,
) -> Result<MetadataRecord, Rejection> {
    if !controller.state.image.features.supports_controller_registration() {
        let message = "The current MetadataVersion is too old to support controller registrations.";
        return Err(Rejection::from_message(ErrorCode::UnsupportedVersion, message));
    }
    let endpoints = request.listeners.iter().map(|listener| ControllerEndpoint {
        name: listener.name.clone(),
        host: listener.host.clone(),
        port: listener.port,
        security_protocol: listener.security_protocol,
    });
    let features = request.features.iter().map(|feature| ControllerFeature {
        name: feature.name.clone(),
        min_supported_version: feature.min_supported_version,
        max_supported_version: feature.max_supported_version,
    });
    let record = RegisterControllerRecord {
        controller_id: request.controller_id,
        incarnation_id: request.incarnation_id,
        zk_migration_ready: false,
        end_points: endpoints.collect(),
        features: features.collect(),
    };
    Ok(record.into())
}

/// Returns the records that unregister a controller. A running controller registers again
/// immediately.
///
/// # Errors
///
/// Returns an error if the controller is active or not registered, or if `metadata.version` does
/// not support unregistration.
pub(crate) fn unregister(controller: &Controller, id: NodeId) -> Result<Vec<MetadataRecord>, Rejection> {
    let (me, image) = (controller.settings.node, &controller.state.image);
    if id == me {
        let message = "Controller cannot unregister itself while it is active.";
        return Err(Rejection::from_message(ErrorCode::InvalidRequest, message));
    }
    if !image.features.supports_controller_unregistration() {
        let message = "The current MetadataVersion is too old to support controller unregistration.";
        return Err(Rejection::from_message(ErrorCode::UnsupportedVersion, message));
    }
    let implicitly_registered = match image.controllers.has_registrations() {
        true => SortedSet::new(),
        false => controller.quorum_nodes(),
    };
    if image.controllers.get(id).is_none() && !implicitly_registered.contains(&id) {
        let message = format!("Controller ID {id} is not currently registered.");
        return Err(Rejection::from_message(ErrorCode::ControllerIdNotRegistered, message));
    }
    let mut records: Vec<MetadataRecord> =
        implicitly_registered.into_iter().map(|id| controller.registration_record(id).into()).collect();
    records.push(UnregisterControllerRecord { controller_id: id.0 }.into());
    Ok(records)
}

impl Controller {
    /// Returns all controllers of the cluster, both voters and observers.
    fn quorum_nodes(&self) -> SortedSet<NodeId> {
        let others = self.settings.bootstrap_controllers.iter().chain(self.raft.voters());
        others.copied().chain([self.settings.node]).collect()
    }

    /// Builds the registration record that a controller would send. The incarnation ids of other
    /// controllers are unknown here, so running controllers register again with their own.
    pub(crate) fn registration_record(&self, id: NodeId) -> RegisterControllerRecord {
        let endpoint = self.settings.addresses.get(&id).map(|address| ControllerEndpoint {
            name: StrBytes::from(self.raft.listener_name().to_owned()),
            host: address.host.clone(),
            port: address.port,
            security_protocol: 0,
        });
        let features = supported_features(self.settings.kafka_version).into_iter();
        let is_own = id == self.settings.node;
        RegisterControllerRecord {
            controller_id: id.0,
            incarnation_id: if is_own { self.registration.incarnation_id() } else { Uuid::nil() },
            zk_migration_ready: false,
            end_points: endpoint.into_iter().collect(),
            features: features
                .map(|feature| ControllerFeature {
                    name: StrBytes::from_static_str(feature.name),
                    min_supported_version: feature.min,
                    max_supported_version: feature.max,
                })
                .collect(),
        }
    }
}
