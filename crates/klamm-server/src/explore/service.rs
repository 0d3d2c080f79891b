//! The connections and group members of the services that `klamm explore` starts and kills.

use klamm_common::ConnectionId;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{Request, StrBytes};
use klamm_world::fault::ClusterFault;
use klamm_world::{ClientRequest, Fault, FaultId};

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
    /// The group id and member id of each of its consumers.
    members: SortedSet<(StrBytes, StrBytes)>,
    /// The fault that ends when the next process connects.
    heal_at_restart: Option<FaultId>,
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
            for (group, member) in previous.members {
                let fault = Fault::from(ClusterFault::ExpireMember { group, member });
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

    /// Returns the name of the service that has sent a request, and notes its member id.
    pub(super) fn observe(&mut self, request: &ClientRequest) -> Option<&str> {
        let (name, service) =
            self.0.iter_mut().find(|(_, service)| service.connections.contains(&request.connection))?;
        let (group, member) = match &request.request {
            Request::JoinGroup(join) => (&join.group_id, &join.member_id),
            Request::SyncGroup(sync) => (&sync.group_id, &sync.member_id),
            Request::ConsumerGroupHeartbeat(heartbeat) => (&heartbeat.group_id, &heartbeat.member_id),
            _ => return Some(name),
        };
        if !member.is_empty() {
            service.members.insert((group.0.clone(), member.clone()));
        }
        Some(name)
    }
}
