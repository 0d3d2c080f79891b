//! Fault injection and healing.

use klamm_common::trace::phrases::ordinal;
use klamm_common::{NodeId, Timestamp, TraceKind};

use crate::fault::armed::{ExtraFilter, Matches};
use crate::fault::{Fault, FaultError, FaultId, FaultInfo, FaultSpec, FaultStatus, NodeFault, RequestAction};
use crate::input::{Command, DriverInput, Input, Output};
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
        self.inject_spec(now, FaultSpec::Basic(fault.into()), out)
    }

    /// Like [`World::inject`], for any kind of fault.
    ///
    /// # Errors
    ///
    /// Returns an error if the fault is invalid or cannot apply.
    pub fn inject_spec(
        &mut self,
        now: Timestamp,
        spec: FaultSpec,
        out: &mut Vec<Output>,
    ) -> Result<FaultId, FaultError> {
        let id = self.next_fault_id();
        self.try_input(now, id, DriverInput::inject(id, spec), out)?;
        Ok(id)
    }

    /// Heals a fault at `now`.
    ///
    /// # Errors
    ///
    /// Returns an error if the fault does not exist, or is already healed or exhausted.
    pub fn heal(&mut self, now: Timestamp, id: FaultId, out: &mut Vec<Output>) -> Result<(), FaultError> {
        self.try_input(now, id, Input::Command(Command::Heal(id)).into(), out)
    }

    fn try_input(
        &mut self,
        now: Timestamp,
        of: FaultId,
        input: DriverInput,
        out: &mut Vec<Output>,
    ) -> Result<(), FaultError> {
        let before = out.len();
        self.drive(now, input, out);
        let rejected = out[before..]
            .iter()
            .position(|output| matches!(output, Output::FaultRefused { id, .. } if *id == of));
        match rejected.map(|at| out.remove(before + at)) {
            Some(Output::FaultRefused { error, .. }) => Err(error),
            _ => Ok(()),
        }
    }

    /// Returns the status of all injected faults by id, including healed and exhausted ones.
    pub fn fault_infos(&self) -> Vec<FaultInfo> {
        self.faults.registry.infos().map(|info| self.with_held(info)).collect()
    }

    /// Returns the faults that are neither healed nor exhausted, without visiting the others.
    #[doc(hidden)]
    pub fn armed_faults(&self) -> impl Iterator<Item = (FaultId, &FaultSpec)> {
        self.faults.registry.armed_specs()
    }

    /// Returns the nodes whose disks have ever had bit rot.
    #[doc(hidden)]
    pub fn corrupted_nodes(&self) -> impl Iterator<Item = klamm_common::NodeId> {
        self.faults.registry.corrupted_nodes().iter().copied()
    }

    /// Returns the status of one fault.
    pub fn fault_info(&self, id: FaultId) -> Option<FaultInfo> {
        let info = self.faults.registry.info(id)?;
        Some(self.with_held(info))
    }

    /// Like [`World::fault_infos`], but only for [`FaultSpec::Basic`] faults.
    pub fn faults(&self) -> Vec<FaultStatus> {
        self.fault_infos().into_iter().filter_map(FaultInfo::into_status).collect()
    }

    /// Like [`World::fault_info`], but only for a [`FaultSpec::Basic`] fault.
    pub fn fault(&self, id: FaultId) -> Option<FaultStatus> {
        self.fault_info(id)?.into_status()
    }

    fn with_held(&self, mut info: FaultInfo) -> FaultInfo {
        if info.armed {
            info.held = self.held_by(info.id, info.spec.as_basic());
        }
        info
    }

    fn held_by(&self, id: FaultId, fault: Option<&Fault>) -> usize {
        let requests =
            self.faults.requests.iter().filter(|rule| rule.id == id).map(|rule| rule.held.len()).sum();
        match fault {
            Some(Fault::Node { node, fault: NodeFault::Pause }) => {
                self.slot(*node).map_or(0, |slot| self.slots[slot].inbox.queued())
            }
            Some(Fault::Network(_)) => self.faults.network.held(id),
            Some(Fault::Breakpoint(_)) => requests + self.held_in_brokers(id),
            _ => requests,
        }
    }

    /// Returns the [`FaultSpec::Basic`] faults that have never fired. A test that passes with such
    /// a fault may not have tested anything.
    pub fn unfired_faults(&self) -> Vec<FaultStatus> {
        self.faults
            .registry
            .infos()
            .filter(|info| info.fired == 0)
            .filter_map(FaultInfo::into_status)
            .collect()
    }

    /// Returns a clause with the reason that a fault has not fired, such as the number of requests
    /// that matched, or `None` if that is not known.
    #[doc(hidden)]
    pub fn unfired_reason(&self, id: FaultId) -> Option<String> {
        if let Some(reason) = self.faults.registry.no_effect(id) {
            return Some(reason.to_owned());
        }
        let Matches { count, nth, preceded_by, rejected_writes } =
            self.matches(id).or_else(|| self.faults.healed_matches.get(&id).copied())?;
        if let (0, Some(earlier)) = (count, preceded_by) {
            let spec = self.faults.registry.spec(earlier)?;
            return Some(format!("the earlier fault {earlier} ({spec}) took the requests that matched"));
        }
        let matched = match count {
            0 if rejected_writes > 0 => return Some("the requests that matched wrote nothing".to_owned()),
            0 => return Some("no request matched".to_owned()),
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
            let nth = self.faults.registry.spec(id)?.trigger()?.nth;
            return Some(Matches { count: nth - remaining, nth, ..Matches::default() });
        }
        let rule = self.faults.requests.iter().find(|rule| rule.id == id)?;
        Some(rule.matches())
    }

    /// The old name of [`Self::unfired_faults`].
    #[doc(hidden)]
    pub fn inert_faults(&self) -> Vec<FaultStatus> {
        self.unfired_faults()
    }

    /// Returns an unused fault id.
    #[doc(hidden)]
    pub fn next_fault_id(&self) -> FaultId {
        self.faults.registry.next_id()
    }

    pub(crate) fn inject_fault(&mut self, id: FaultId, spec: FaultSpec, out: &mut Vec<Output>) {
        if let Err(error) = self.can_inject(id, &spec) {
            out.push(Output::FaultRefused { id, error });
            return;
        }
        if self.unknown_name(&spec).is_some() {
            self.faults.with_unknown_names.insert(id);
        }
        let FaultSpec::Basic(fault) = spec else {
            self.register_armed(id, spec.clone());
            if let Err(error) = self.arm_spec(id, &spec, out) {
                out.push(Output::FaultRefused { id, error });
            }
            return;
        };
        if let Fault::Disk { node, fault } = fault {
            if let Err(error) = self.arm_disk(id, node, fault) {
                out.push(Output::FaultRefused { id, error });
            }
            return;
        }
        self.register_armed(id, fault.clone());
        if matches!(&fault, Fault::Request(fault) if matches!(fault.action, RequestAction::Corrupt { .. })) {
            self.expect_corruption();
        }
        match fault {
            Fault::Request(fault) => self.arm_request(id, fault.on, ExtraFilter::All, fault.action),
            Fault::Node { node, fault } => {
                self.faults.inboxes = true;
                self.arm_node(id, node, fault, out);
            }
            Fault::Network(fault) => self.arm_network(id, fault, out),
            Fault::Disk { .. } => {}
            Fault::Cluster(fault) => self.arm_cluster(id, fault, out),
            Fault::Breakpoint(breakpoint) => self.arm_breakpoint(id, breakpoint, out),
        }
    }

    /// Registers a fault as armed and records a `FaultArmed` trace event.
    pub(crate) fn register_armed(&mut self, id: FaultId, fault: impl Into<FaultSpec>) {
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

    fn can_inject(&self, id: FaultId, spec: &FaultSpec) -> Result<(), FaultError> {
        if self.faults.registry.spec(id).is_some() {
            return Err(FaultError::IdTaken(id));
        }
        self.check_spec(spec)
    }

    pub(crate) fn heal_fault(&mut self, id: FaultId, out: &mut Vec<Output>) {
        if self.faults.registry.spec(id).is_none() {
            out.push(Output::FaultRefused { id, error: FaultError::NoFault(id) });
        } else if !self.faults.registry.is_armed(id) {
            out.push(Output::FaultRefused { id, error: FaultError::Over(id) });
        } else {
            self.end_fault(id, out);
        }
    }

    pub(crate) fn heal_all_faults(&mut self, out: &mut Vec<Output>) {
        let armed: Vec<_> = self.faults.registry.armed_specs().map(|(id, _)| id).collect();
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
            Some(Fault::Request(_)) => self.disarm_request(id),
            Some(Fault::Node { node, fault }) => self.disarm_node(id, node, fault),
            Some(Fault::Network(_)) => self.disarm_network(id),
            Some(Fault::Disk { node, .. }) => self.disarm_disk(id, node),
            Some(Fault::Cluster(_)) => self.disarm_request(id),
            Some(Fault::Breakpoint(_)) => self.release_breakpoint(id, out),
            None if self.faults.registry.spec(id) == Some(&FaultSpec::BrokersDown) => {
                self.bring_brokers_up(out)
            }
            None if self.faults.registry.spec(id) == Some(&FaultSpec::Freeze) => self.end_freeze(out),
            None if self.faults.leader_removals.contains_key(&id) => self.update_leader_removals(out),
            None => {
                if let Some(&FaultSpec::DiskCapacity { node, .. }) = self.faults.registry.spec(id) {
                    self.disarm_disk(id, node);
                }
                self.faults.waiting.remove(&id);
                self.faults.version_limits.retain(|limit| limit.id != id);
                self.schema_registry.faults.remove(&id);
                self.disarm_request(id);
            }
        }
    }
}
