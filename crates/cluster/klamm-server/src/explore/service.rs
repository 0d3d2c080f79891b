//! The connections of the services that `klamm explore` starts and kills. A recording lacks their
//! processes.

use klamm_common::ConnectionId;
use klamm_common::state::GroupType;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_world::fault::ClusterFault;
use klamm_world::{Fault, FaultId, World};

use crate::driver::State;

/// Identifies a process of a service.
#[derive(Debug)]
pub(super) struct ServiceProcess {
    pub(super) name: String,
    /// The number of times that the service has been started.
    pub(super) starts: u32,
}

/// The services, by name.
#[derive(Debug, Default)]
pub(super) struct Services(SortedMap<String, Service>);

/// The current process of a service.
#[derive(Debug, Default)]
struct Service {
    starts: u32,
    connections: SortedSet<ConnectionId>,
    /// The fault that ends when the next process connects.
    heal_at_restart: Option<FaultId>,
}

impl Service {
    /// Returns a fault for each of its members of a classic or consumer group.
    fn expire_members(&self, world: &World) -> Vec<Fault> {
        let mut faults = Vec::new();
        for (key, member) in world.history().members() {
            let is_supported = matches!(member.protocol, Some(GroupType::Classic | GroupType::Consumer));
            if is_supported && self.connections.contains(&member.last_connection) {
                faults.push(
                    ClusterFault::ExpireMember { group: key.group.clone(), member: key.id.clone() }.into(),
                );
            }
        }
        faults
    }
}

impl Services {
    /// Adds a connection. The first one of a new process expires the members of the previous
    /// process, which the group would otherwise wait for until their sessions time out.
    pub(super) fn connect(&mut self, state: &mut State, connection: ConnectionId, process: ServiceProcess) {
        let ServiceProcess { name, starts } = process;
        let service = self.0.entry(name).or_default();
        if starts != service.starts {
            let previous = std::mem::replace(service, Service { starts, ..Service::default() });
            if let Some(fault) = previous.heal_at_restart {
                // The test may have healed it.
                let _ = state.heal(fault);
            }
            for fault in previous.expire_members(&state.world) {
                // The check fails for a member that has left its group.
                if state.world.check_fault(&fault).is_ok() {
                    let _ = state.inject(fault);
                }
            }
        }
        service.connections.insert(connection);
    }

    /// Makes a fault end when the next process of a service connects.
    pub(super) fn heal_at_restart(&mut self, name: &str, fault: Option<FaultId>) {
        self.0.entry(name.to_owned()).or_default().heal_at_restart = fault;
    }

    /// Returns the name of the service that has opened a connection.
    pub(super) fn name_of(&self, connection: ConnectionId) -> Option<&str> {
        let (name, _) = self.0.iter().find(|(_, service)| service.connections.contains(&connection))?;
        Some(name)
    }
}
