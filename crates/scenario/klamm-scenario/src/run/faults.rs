//! Injects and heals faults, and reports those that never fired.

use klamm_common::NodeId;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_world::fault::{ClusterFault, NetworkFault, NodeFault};
use klamm_world::{Command, Fault, FaultId, FaultStatus};

use super::Runner;
use crate::backend::Backend;
use crate::report::{Failure, UnfiredFault};
use crate::step::Inject;

/// A fault that a scenario injected.
#[derive(Debug, Clone)]
pub(super) struct InjectedFault {
    pub(super) id: FaultId,
    name: Option<String>,
    may_not_fire: bool,
    is_network: bool,
    /// For a link of a `cut` step, the id of the step's first link.
    cut: Option<FaultId>,
    /// The line number of the step.
    pub(super) line: usize,
}

/// Returns the command for a node lifecycle fault, which takes effect immediately.
const fn lifecycle_command(fault: &Fault) -> Option<Command> {
    match fault {
        Fault::Node { node, fault: NodeFault::Start } => Some(Command::Start(*node)),
        Fault::Node { node, fault: NodeFault::Stop } => Some(Command::Stop(*node)),
        Fault::Node { node, fault: NodeFault::Crash } => Some(Command::Crash(*node)),
        Fault::Node { node, fault: NodeFault::PowerLoss } => Some(Command::PowerLoss(*node)),
        _ => None,
    }
}

impl<T: Backend> Runner<T> {
    pub(super) fn inject(&mut self, all: &[Inject]) -> Vec<Failure> {
        // In a session, a name can be reused after its fault has ended. In a file, faults with the
        // same name belong together.
        if self.is_live {
            self.release_names(all);
        }
        let first_id: Option<FaultId> = self.backend.next_fault_id();
        let is_cut: bool =
            all.iter().all(|inject| matches!(inject.fault, Fault::Network(NetworkFault::Cut { .. })));
        for inject in all {
            let Some(id) = self.backend.next_fault_id() else { break };
            if let Err(error) = self.backend.check_fault(&inject.fault) {
                return vec![Failure::inapplicable(inject.fault.to_string(), "a valid fault", error)];
            }
            if let Fault::Node { node, fault: NodeFault::Start | NodeFault::Restart } = inject.fault {
                self.end_silence(node);
            }
            if let Some(command) = lifecycle_command(&inject.fault) {
                self.run_lifecycle_command(command);
                continue;
            }
            let known_warnings = self.backend.with_world(|world| world.fault_warnings().len()).unwrap_or(0);
            self.backend.command(Command::Inject { id, fault: Box::new(inject.fault.clone()) });
            if let Some(rejection) = self.backend.take_rejected_faults().pop() {
                return vec![Failure::inapplicable(inject.fault.to_string(), "a valid fault", rejection)];
            }
            let warnings = self.backend.with_world(|world| world.fault_warnings()[known_warnings..].to_vec());
            self.client_results.extend(warnings.into_iter().flatten().map(Into::into));
            self.faults.push(InjectedFault {
                id,
                name: inject.name.clone(),
                may_not_fire: inject.may_not_fire,
                is_network: matches!(inject.fault, Fault::Network(_)),
                cut: first_id.filter(|_| is_cut),
                line: self.line,
            });
        }
        Vec::new()
    }

    /// Starts or ends a node. A start that fails on a full disk is a result, and not a failed step.
    fn run_lifecycle_command(&mut self, command: Command) {
        let is_disk_full = match command {
            Command::Start(node) => self.backend.with_world(|world| world.has_full_disk(node)) == Some(true),
            _ => false,
        };
        self.backend.command(command);
        if is_disk_full {
            self.client_results.extend(self.backend.take_problems().into_iter().map(Into::into));
        }
    }

    /// Reconnects a node to the network after a silent power loss.
    fn end_silence(&mut self, node: NodeId) {
        let silence = Fault::from(NetworkFault::silence(node));
        let is_silence = |id: &FaultId| self.status(*id).is_some_and(|it| it.armed && it.fault == silence);
        if let Some(id) =
            self.faults.iter().filter(|fault| fault.is_network).map(|fault| fault.id).find(is_silence)
        {
            self.backend.command(Command::Heal(id));
        }
    }

    /// Heals the faults with these names, or all faults if `names` is empty.
    pub(super) fn heal(&mut self, names: &[String]) {
        if names.is_empty() {
            self.backend.command(Command::HealAll);
            return;
        }
        let named = |fault: &&InjectedFault| fault.name.as_ref().is_some_and(|name| names.contains(name));
        let ids: Vec<_> = self.faults.iter().filter(named).map(|fault| fault.id).collect();
        for id in ids {
            if self.status(id).is_some_and(|status| status.armed) {
                self.backend.command(Command::Heal(id));
            }
        }
    }

    /// Releases the names that are being reused. If one fault with a name has fired, that counts
    /// for all faults with that name.
    fn release_names(&mut self, all: &[Inject]) {
        for name in all.iter().filter_map(|new| new.name.as_ref()) {
            let fired = self.fired(name) > 0;
            for earlier in self.faults.iter_mut().filter(|earlier| earlier.name.as_ref() == Some(name)) {
                earlier.name = None;
                earlier.may_not_fire |= fired;
            }
        }
    }

    /// Returns each fault name, and whether that fault can still fire.
    pub(super) fn named_faults(&self) -> SortedMap<String, bool> {
        let mut named = SortedMap::new();
        for fault in &self.faults {
            let Some(name) = &fault.name else { continue };
            *named.entry(name.clone()).or_default() |=
                self.status(fault.id).is_some_and(|status| status.armed);
        }
        named
    }

    /// Returns `true` if a fault injected by this runner can still fire.
    pub(super) fn has_armed(&self) -> bool {
        self.faults.iter().any(|fault| self.status(fault.id).is_some_and(|status| status.armed))
    }

    /// Returns the faults injected after the first `count`.
    pub(super) fn faults_from(&self, count: usize) -> Vec<FaultId> {
        self.faults.iter().skip(count).filter_map(|fault| Some(self.status(fault.id)?.id)).collect()
    }

    /// Heals and forgets all faults injected by this runner.
    pub(super) fn clear_faults(&mut self) {
        for fault in std::mem::take(&mut self.faults) {
            if self.status(fault.id).is_some_and(|status| status.armed) {
                self.backend.command(Command::Heal(fault.id));
            }
        }
    }

    fn status(&self, id: FaultId) -> Option<FaultStatus> {
        self.backend.fault(id)
    }

    /// Returns the line of the step that has last injected a fault with this name.
    pub(super) fn line_of_fault(&self, name: &str) -> Option<usize> {
        Some(self.faults.iter().rfind(|fault| fault.name.as_deref() == Some(name))?.line)
    }

    /// Returns the number of times that the faults with this name have fired.
    pub(super) fn fired(&self, name: &str) -> u64 {
        let named = self.faults.iter().filter(|fault| fault.name.as_deref() == Some(name));
        named.filter_map(|fault| self.status(fault.id)).map(|status| status.fired).sum()
    }

    /// Returns a failure for each fault that never fired, because the scenario may have passed only
    /// for that reason.
    pub(super) fn unfired(&self) -> Vec<Failure> {
        let unfired = self.faults.iter().filter(|fault| !fault.may_not_fire && !self.any_fired(fault));
        let mut failures: Vec<Failure> = Vec::new();
        let mut reported_names: SortedSet<&str> = SortedSet::new();
        for fault in unfired {
            let Some(status) = self.status(fault.id) else { continue };
            // In a file, a lasting node or cluster fault that was healed before it fired is not
            // reported.
            let is_lasting = matches!(
                status.fault,
                Fault::Cluster(ClusterFault::HoldIsr { .. })
                    | Fault::Node { fault: NodeFault::Slow { .. } | NodeFault::Certificate { .. }, .. }
            );
            if is_lasting && !self.is_live && !status.armed {
                continue;
            }
            // Faults with the same name are reported once.
            if fault.name.as_deref().is_none_or(|name| reported_names.insert(name)) {
                failures.push(self.unfired_failure(fault, &status.fault));
            }
        }
        failures
    }

    fn unfired_failure(&self, fault: &InjectedFault, spec: &Fault) -> Failure {
        let description = match &fault.name {
            Some(name) => format!("fault `{name}` ({spec})"),
            None => format!("fault ({spec})"),
        };
        let missing_topic = self.missing_topic_hint(spec);
        let separator = if missing_topic.is_some() { ", and " } else { ": " };
        let reason =
            missing_topic.or_else(|| self.backend.with_world(|world| world.unfired_reason(fault.id))?);
        let mut failure = Failure::new(
            format!("{description} of line {}", fault.line),
            "it fires at least once, or has `may-not-fire=#true`",
            "it never fired",
        );
        if let Some(reason) = &reason {
            failure.actual.extend([separator, reason]);
        }
        failure.unfired = Some(UnfiredFault { id: fault.id, line: fault.line, description, reason });
        failure
    }

    /// Returns a hint if a request fault names a topic that does not exist, as after a typo.
    fn missing_topic_hint(&self, spec: &Fault) -> Option<String> {
        let Fault::Request(fault) = spec else { return None };
        let (topic, topics) = (fault.on.topic.as_ref()?, self.backend.topics());
        // Without a running controller, the topics are unknown.
        if topics.contains_key(topic) || self.backend.metadata(|_| ()).is_none() {
            return None;
        }
        Some(klamm_common::describe_unknown_name("topic", topic, topics.keys().map(|name| &**name)))
    }

    /// Returns `true` if the fault, another with the same name, or another link of the same `cut`
    /// has fired.
    fn any_fired(&self, fault: &InjectedFault) -> bool {
        let has_fired = |fault: &InjectedFault| self.status(fault.id).is_some_and(|status| status.fired > 0);
        match (&fault.name, fault.cut) {
            (Some(name), _) => self.fired(name) > 0,
            (None, Some(_)) => self.faults.iter().any(|link| link.cut == fault.cut && has_fired(link)),
            (None, None) => has_fired(fault),
        }
    }
}
