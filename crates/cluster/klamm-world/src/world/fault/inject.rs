//! Fault injection and healing.

use klamm_common::trace::phrases::ordinal;
use klamm_common::{NodeId, Timestamp, TraceKind};

use crate::fault::armed::Matches;
use crate::fault::{Fault, FaultError, FaultId, FaultStatus, NodeFault};
use crate::input::{Command, Input, Output};
use crate::world::World;

impl World {
    /// Injects a fault at `now` under the next free id.
    ///
    /// # Errors
    ///
    /// Returns an error if the fault is invalid. It then has no effect.
    pub fn inject(
        &mut self,
        now: Timestamp,
        fault: impl Into<Fault>,
        out: &mut Vec<Output>,
    ) -> Result<FaultId, FaultError> {
        let id = self.next_fault_id();
        self.try_input(now, id, Input::inject(id, fault.into()), out)?;
        Ok(id)
    }

    /// Heals a fault at `now`.
    ///
    /// # Errors
    ///
    /// Returns an error if the fault does not exist, or is already healed or exhausted.
    pub fn heal(&mut self, now: Timestamp, id: FaultId, out: &mut Vec<Output>) -> Result<(), FaultError> {
        self.try_input(now, id, Input::Command(Command::Heal(id)), out)
    }

    fn try_input(
        &mut self,
        now: Timestamp,
        of: FaultId,
        input: Input,
        out: &mut Vec<Output>,
    ) -> Result<(), FaultError> {
        let before = out.len();
        self.handle(now, input, out);
        let rejected = out[before..]
            .iter()
            .position(|output| matches!(output, Output::FaultRefused { id, .. } if *id == of));
        match rejected.map(|at| out.remove(before + at)) {
            Some(Output::FaultRefused { error, .. }) => Err(error),
            _ => Ok(()),
        }
    }

    /// Returns the status of all injected faults by id, including healed and exhausted ones.
    pub fn faults(&self) -> Vec<FaultStatus> {
        self.faults.registry.infos().map(|info| self.with_held(info)).collect()
    }

    /// Returns the faults that are neither healed nor exhausted, without visiting the others.
    pub fn armed_faults(&self) -> impl Iterator<Item = (FaultId, &Fault)> {
        self.faults.registry.armed()
    }

    /// Returns the nodes whose disks have ever had bit rot.
    pub fn corrupted_nodes(&self) -> impl Iterator<Item = klamm_common::NodeId> {
        self.faults.registry.corrupted_nodes().iter().copied()
    }

    /// Returns the number of times that a fault which can close a connection has fired.
    pub const fn closing_firings(&self) -> u64 {
        self.faults.registry.closing_firings()
    }

    /// Returns the status of one fault.
    pub fn fault(&self, id: FaultId) -> Option<FaultStatus> {
        let info = self.faults.registry.info(id)?;
        Some(self.with_held(info))
    }

    fn with_held(&self, mut info: FaultStatus) -> FaultStatus {
        if info.armed {
            info.held = self.held_by(info.id, &info.fault);
        }
        info
    }

    fn held_by(&self, id: FaultId, fault: &Fault) -> usize {
        let requests =
            self.faults.requests.iter().filter(|rule| rule.id == id).map(|rule| rule.held.len()).sum();
        match fault {
            Fault::Node { node, fault: NodeFault::Pause } => {
                self.slot(*node).map_or(0, |slot| self.slots[slot].inbox.queued())
            }
            Fault::Network(_) => self.faults.network.held(id),
            Fault::Breakpoint(_) => requests + self.held_in_brokers(id),
            _ => requests,
        }
    }

    /// Returns a clause with the reason that a fault has not fired, such as the number of requests
    /// that matched, or `None` if that is not known.
    pub fn unfired_reason(&self, id: FaultId) -> Option<String> {
        if let Some(reason) = self.faults.registry.no_effect(id) {
            return Some(reason.to_owned());
        }
        let Matches { count, nth, preceded_by, rejected_writes } =
            self.matches(id).or_else(|| self.faults.healed_matches.get(&id).copied())?;
        if let (0, Some(earlier)) = (count, preceded_by) {
            let fault = self.faults.registry.get(earlier)?;
            return Some(format!("the earlier fault {earlier} ({fault}) took the requests that matched"));
        }
        let matched = match count {
            0 if rejected_writes > 0 => return Some("the requests that matched wrote nothing".to_owned()),
            0 => {
                let seen = self.seen_ids(self.faults.registry.get(id)?);
                return Some([vec!["no request matched".to_owned()], seen].concat().join("; "));
            }
            1 => "1 request matched".to_owned(),
            _ => format!("{count} requests matched"),
        };
        Some(if count < nth {
            format!("{matched}, and it waits for the {}", ordinal(nth))
        } else {
            format!("{matched}, and its probability selected none")
        })
    }

    /// Returns the progress of an armed fault that fires on a request.
    fn matches(&self, id: FaultId) -> Option<Matches> {
        if let Some(remaining) = self.faults.waiting.get(&id) {
            let nth = self.faults.registry.get(id)?.trigger()?.nth;
            return Some(Matches { count: nth - remaining, nth, ..Matches::default() });
        }
        let rule = self.faults.requests.iter().find(|rule| rule.id == id)?;
        Some(rule.matches())
    }

    /// Returns an unused fault id.
    pub fn next_fault_id(&self) -> FaultId {
        self.faults.registry.next_id()
    }

    pub(crate) fn inject_fault(&mut self, id: FaultId, fault: &Fault, out: &mut Vec<Output>) {
        if let Err(error) = self.can_inject(id, fault).and_then(|()| self.arm(id, fault, out)) {
            out.push(Output::FaultRefused { id, error });
        }
    }

    /// Registers a fault as armed and records a `FaultArmed` trace event.
    pub(crate) fn register_armed(&mut self, id: FaultId, fault: impl Into<Fault>) {
        let fault = fault.into();
        if self.trace.is_enabled() {
            let kind = TraceKind::FaultArmed { fault: id.0, text: fault.to_string() };
            self.trace.record(self.now(), None, kind);
            self.set_cause_to_last_event();
        }
        self.faults.registry.arm(id, fault);
    }

    /// Makes the last trace event the cause of subsequent events.
    pub(super) fn set_cause_to_last_event(&mut self) {
        let cause = self.trace.effect();
        self.trace.begin(cause);
        self.schedule.set_cause(cause);
    }

    /// Increments the fault's fire count and records a `FaultFired` trace event.
    pub(crate) fn fired(&mut self, id: FaultId, node: Option<NodeId>, text: impl FnOnce() -> String) {
        let now = self.now();
        self.faults.registry.fired(id, now, node, &mut self.trace, text);
    }

    fn can_inject(&self, id: FaultId, fault: &Fault) -> Result<(), FaultError> {
        if self.faults.registry.get(id).is_some() {
            return Err(FaultError::IdTaken(id));
        }
        self.check_fault(fault)
    }

    pub(crate) fn heal_fault(&mut self, id: FaultId, out: &mut Vec<Output>) {
        if self.faults.registry.get(id).is_none() {
            out.push(Output::FaultRefused { id, error: FaultError::NoFault(id) });
        } else if !self.faults.registry.is_armed(id) {
            out.push(Output::FaultRefused { id, error: FaultError::Ended(id) });
        } else {
            self.end_fault(id, out);
        }
    }

    pub(crate) fn heal_all_faults(&mut self, out: &mut Vec<Output>) {
        let armed: Vec<_> = self.faults.registry.armed().map(|(id, _)| id).collect();
        for id in armed {
            self.end_fault(id, out);
        }
    }

    pub(crate) fn end_fault(&mut self, id: FaultId, out: &mut Vec<Output>) {
        if !self.faults.registry.disarm(id) {
            return;
        }
        if let Some(matches) = self.matches(id) {
            self.faults.healed_matches.insert(id, matches);
        }
        self.trace.record(self.now(), None, TraceKind::FaultHealed { fault: id.0 });
        self.set_cause_to_last_event();
        match self.faults.registry.get(id).cloned() {
            Some(Fault::Node { node, fault }) => self.disarm_node(id, node, fault),
            Some(Fault::Network(_)) => self.disarm_network(id),
            Some(Fault::Disk { node, .. } | Fault::DiskCapacity { node, .. }) => self.disarm_disk(id, node),
            Some(Fault::Breakpoint(_)) => self.release_breakpoint(id, out),
            Some(Fault::BrokersDown) => self.bring_brokers_up(out),
            Some(Fault::Freeze) => self.end_freeze(out),
            _ if self.faults.leader_removals.contains_key(&id) => self.update_leader_removals(out),
            _ => {
                self.faults.waiting.remove(&id);
                self.faults.version_limits.retain(|limit| limit.id != id);
                self.schema_registry.faults.remove(&id);
                self.disarm_request(id);
            }
        }
    }
}
