//! The connections and group members of the service that `klamm explore` starts and kills.

use std::collections::BTreeSet;

use klamm_common::ConnectionId;
use klamm_wire::{Request, StrBytes};
use klamm_world::fault::ClusterFault;
use klamm_world::{ClientRequest, Fault, FaultId};

use crate::driver::State;

/// The current process of the service.
#[derive(Debug, Default)]
pub(super) struct Service {
    /// Identifies the process; see [`RunDir::service_starts`](super::RunDir::service_starts).
    starts: Vec<u8>,
    connections: BTreeSet<ConnectionId>,
    /// The group id and member id of each of its consumers.
    members: BTreeSet<(StrBytes, StrBytes)>,
    /// The fault that ends when the next process connects.
    pub(super) heal_at_restart: Option<FaultId>,
}

impl Service {
    /// Adds a connection. The first one of a new process expires the members of the previous
    /// process, which the group would otherwise wait for until their sessions time out.
    pub(super) fn connect(&mut self, state: &mut State, connection: ConnectionId, starts: Vec<u8>) {
        if starts != self.starts {
            let previous = std::mem::replace(self, Self { starts, ..Self::default() });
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
        self.connections.insert(connection);
    }

    /// Returns whether the service sent a request, and notes its member id if so.
    pub(super) fn observe(&mut self, request: &ClientRequest) -> bool {
        if !self.connections.contains(&request.connection) {
            return false;
        }
        let (group, member) = match &request.request {
            Request::JoinGroup(join) => (&join.group_id, &join.member_id),
            Request::SyncGroup(sync) => (&sync.group_id, &sync.member_id),
            Request::ConsumerGroupHeartbeat(heartbeat) => (&heartbeat.group_id, &heartbeat.member_id),
            _ => return true,
        };
        if !member.is_empty() {
            self.members.insert((group.0.clone(), member.clone()));
        }
        true
    }
}
