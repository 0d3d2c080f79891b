//! Network and request faults between Kafka nodes, and between clients and nodes.

use std::collections::BTreeMap;
use std::net::{Shutdown, TcpStream};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use klamm_common::NodeId;
use klamm_world::fault::{CutMode, Link, NetworkFault, RequestAction};
use klamm_world::{Fault, FaultId};

use crate::fault_matching::{Route, affects, is_on, matches_request, request_fault};
use crate::frames::Header;

/// The injected faults.
#[derive(Default)]
pub(crate) struct NetworkFaults {
    rules: Mutex<BTreeMap<FaultId, Rule>>,
    changed: Condvar,
    /// The added latency of each directed link.
    slow: Mutex<BTreeMap<(NodeId, NodeId), Duration>>,
    /// All connections, including closed ones.
    open: Mutex<Vec<ProxiedConnection>>,
}

/// A proxied connection.
pub(crate) struct ProxiedConnection {
    pub(crate) node: NodeId,
    pub(crate) peer: Option<NodeId>,
    pub(crate) streams: [TcpStream; 2],
}

struct Rule {
    fault: Fault,
    armed: bool,
    /// The number of matching requests so far.
    matched: u32,
    fired: u64,
}

/// The effect of the network faults on a message.
pub(crate) enum Verdict {
    Pass,
    /// The message is delayed by this duration.
    Delay(Duration),
    /// The message arrives when the fault is healed.
    Hold(FaultId),
    /// The message and all later ones are lost.
    Silence,
}

impl NetworkFaults {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<FaultId, Rule>> {
        lock_ignoring_poison(&self.rules)
    }

    pub(crate) fn arm(&self, id: FaultId, fault: Fault) {
        self.lock().insert(id, Rule { fault, armed: true, matched: 0, fired: 0 });
    }

    /// Heals a fault and releases the messages that it holds.
    pub(crate) fn heal(&self, id: FaultId) {
        if let Some(rule) = self.lock().get_mut(&id) {
            rule.armed = false;
        }
        self.changed.notify_all();
    }

    pub(crate) fn heal_all(&self) {
        self.lock().values_mut().for_each(|rule| rule.armed = false);
        self.changed.notify_all();
    }

    /// Returns a fault, whether it is armed, and how often it fired.
    pub(crate) fn status(&self, id: FaultId) -> Option<(Fault, bool, u64)> {
        self.lock().get(&id).map(|rule| (rule.fault.clone(), rule.armed, rule.fired))
    }

    /// Evaluates the network faults for a message.
    pub(crate) fn network(&self, route: Route) -> Verdict {
        let ends = route.from.zip(route.to);
        let mut later =
            ends.and_then(|ends| lock_ignoring_poison(&self.slow).get(&ends).copied()).unwrap_or_default();
        for (id, rule) in self.lock().iter_mut().filter(|(_, rule)| rule.armed) {
            let Fault::Network(fault) = &rule.fault else { continue };
            if !affects(fault, route) {
                continue;
            }
            rule.fired += 1;
            match fault {
                NetworkFault::Latency { by, .. } => later += *by,
                NetworkFault::Cut { fate: CutMode::Lost, .. }
                | NetworkFault::Partition { fate: CutMode::Lost, .. } => return Verdict::Silence,
                _ => return Verdict::Hold(*id),
            }
        }
        if later.is_zero() { Verdict::Pass } else { Verdict::Delay(later) }
    }

    /// Returns the action of the first request fault that matches this request.
    pub(crate) fn request(
        &self,
        from: Option<NodeId>,
        to: NodeId,
        header: &Header,
    ) -> Option<(FaultId, RequestAction)> {
        for (id, rule) in self.lock().iter_mut().filter(|(_, rule)| rule.armed) {
            let Some((on, action)) = request_fault(&rule.fault) else { continue };
            if !matches_request(&on, from, to, header) {
                continue;
            }
            rule.matched += 1;
            if rule.matched > on.skip && on.count.is_none_or(|count| rule.matched - on.skip <= count) {
                rule.fired += u64::from(!applies_to_response(action));
                return Some((*id, action));
            }
        }
        None
    }

    /// Counts a hit of a response fault.
    pub(crate) fn count_response_hit(&self, id: FaultId) {
        if let Some(rule) = self.lock().get_mut(&id) {
            rule.fired += 1;
        }
    }

    /// Sets the added latency of a link.
    pub(crate) fn slow(&self, from: NodeId, to: NodeId, by: Duration) {
        lock_ignoring_poison(&self.slow).insert((from, to), by);
    }

    /// Registers a connection once its peer is known.
    pub(crate) fn register(&self, connection: ProxiedConnection) {
        lock_ignoring_poison(&self.open).push(connection);
    }

    /// Resets every connection on a link.
    pub(crate) fn reset(&self, link: Link) {
        lock_ignoring_poison(&self.open).retain(|connection| {
            let route = Route { from: connection.peer, to: Some(connection.node), is_response: false };
            let back = Route { from: route.to, to: route.from, is_response: false };
            let meant = is_on(&link, route) || is_on(&link, back);
            if meant {
                for stream in &connection.streams {
                    let _ = stream.shutdown(Shutdown::Both);
                }
            }
            !meant
        });
    }

    /// Blocks until a fault is healed.
    pub(crate) fn wait(&self, id: FaultId) {
        let mut rules = self.lock();
        while rules.get(&id).is_some_and(|rule| rule.armed) {
            rules = self.changed.wait(rules).unwrap_or_else(PoisonError::into_inner);
        }
    }
}

/// Returns whether the action applies to the response, in which case it fires only once there is
/// one.
const fn applies_to_response(action: RequestAction) -> bool {
    matches!(
        action,
        RequestAction::HoldResponse
            | RequestAction::DelayResponse(_)
            | RequestAction::DropResponse
            | RequestAction::CloseAfter
    )
}

fn lock_ignoring_poison<T>(of: &Mutex<T>) -> MutexGuard<'_, T> {
    of.lock().unwrap_or_else(PoisonError::into_inner)
}
