//! The world's part of the Schema Registry: its faults, and the log of its changes.
//!
//! The driver serves the registry. The world never parses a change; it keeps them so that a replay
//! has the schemas.

use klamm_metadata::ScramImage;
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use crate::fault::{Fault, FaultId, SchemaRegistryAction, SchemaRegistryRequest};
use crate::input::SchemaRegistryInput;
use crate::world::World;

/// The Schema Registry's state in a world.
#[derive(Debug, Clone, Default)]
pub(crate) struct SchemaRegistry {
    is_started: bool,
    changes: Vec<StrBytes>,
    /// The armed faults, each with the number of requests that it has matched.
    pub(crate) faults: SortedMap<FaultId, u64>,
    /// The action of the fault that fired on the latest request.
    action: Option<SchemaRegistryAction>,
}

impl World {
    /// Returns whether the cluster has a Schema Registry.
    pub const fn has_schema_registry(&self) -> bool {
        self.schema_registry.is_started
    }

    /// Returns all changes of the Schema Registry in order, each as a JSON object.
    pub fn schema_changes(&self) -> &[StrBytes] {
        &self.schema_registry.changes
    }

    /// Returns whether a fault of the Schema Registry is armed. If not, the driver need not report
    /// requests.
    pub fn has_schema_registry_faults(&self) -> bool {
        !self.schema_registry.faults.is_empty()
    }

    /// Takes the action that the driver must apply to the request that it has just reported.
    pub const fn take_schema_registry_action(&mut self) -> Option<SchemaRegistryAction> {
        self.schema_registry.action.take()
    }

    /// Returns the users' SCRAM credentials, or `None` if no node is running.
    pub fn scram_credentials(&self) -> Option<&ScramImage> {
        let from_broker =
            || self.settings.brokers.iter().find_map(|broker| Some(self.broker(broker.node)?.image()));
        self.metadata().or_else(from_broker).map(|image| &*image.scram)
    }

    pub(super) fn on_schema_registry_input(&mut self, input: SchemaRegistryInput) {
        match input {
            SchemaRegistryInput::Start => self.schema_registry.is_started = true,
            SchemaRegistryInput::Change(change) => self.schema_registry.changes.push(change),
            SchemaRegistryInput::Request(request) => {
                self.schema_registry.action = self.fire_schema_registry_fault(&request);
            }
        }
    }

    /// Counts a request for each fault that matches it, until one of them fires.
    fn fire_schema_registry_fault(
        &mut self,
        request: &SchemaRegistryRequest,
    ) -> Option<SchemaRegistryAction> {
        let injected = &self.faults.registry;
        let (id, action, is_last) = self.schema_registry.faults.iter_mut().find_map(|(id, matched)| {
            let Fault::SchemaRegistry(fault) = injected.get(*id)? else { return None };
            if !request.fits(&fault.on) {
                return None;
            }
            *matched += 1;
            let fired = matched.checked_sub(fault.on.skip.into()).filter(|fired| *fired > 0)?;
            Some((*id, fault.action, fault.on.count.is_some_and(|count| fired == u64::from(count))))
        })?;
        if is_last {
            self.schema_registry.faults.remove(&id);
            self.faults.registry.disarm(id);
        }
        self.fired(id, None, || action.describe(request));
        Some(action)
    }
}
