//! The applications of `--service`, which are stopped by faults and restarted.

use std::fs;
use std::path::Path;

use crate::ServiceFailure;
use klamm_server::plan::{Action, Step, run_dir};

use super::guard::Guard;
use super::instance::Instance;
use super::named_command::NamedCommand;
use super::wakeup::Wakeup;
use crate::supervisor::platform::ProcessTree;

/// One of the services of a run. Dropping it kills its processes.
pub(super) struct Service<'a> {
    pub(super) name: &'a str,
    pub(super) first: Instance<'a>,
    pub(super) second: Instance<'a>,
    starts: u32,
    /// Whether the cluster must not learn of the next start, at which it would evict the old
    /// members.
    keeps_members: bool,
}

impl<'a> Service<'a> {
    /// Creates a service whose first instance is due.
    pub(super) fn new(name: &'a str, instances: [Instance<'a>; 2]) -> Self {
        let [mut first, second] = instances.map(Instance::of_service);
        first.restart();
        Self { name, first, second, starts: 0, keeps_members: false }
    }

    /// Returns whether a fault acts on this service. One that names no service acts on all.
    fn is_target_of(&self, step: &Step) -> bool {
        step.point.service.is_empty() || step.point.service == self.name
    }

    /// Carries out the service's part of a fault that has fired.
    pub(super) fn begin(&mut self, step: &Step) {
        if !self.is_target_of(step) {
            return;
        }
        self.keeps_members |= step.action == Action::CrashKeepMember;
        match step.action.base() {
            Action::CrashBefore | Action::CrashAfter | Action::CrashKeepMember => self.first.restart(),
            Action::Restart => self.first.shut_down(ProcessTree::terminate),
            Action::Suspend => self.first.set_suspended(true),
            Action::SecondInstance => self.second.restart(),
            _ => {}
        }
    }

    /// Carries out the service's part of the end of a lasting fault.
    pub(super) fn end(&mut self, step: &Step) {
        if !self.is_target_of(step) {
            return;
        }
        match step.action.base() {
            Action::CrashWhileWritesFail => self.first.restart(),
            Action::Suspend => self.first.set_suspended(false),
            Action::SecondInstance => {
                self.second.is_wanted = false;
                self.second.shut_down(ProcessTree::terminate);
            }
            _ => {}
        }
    }

    /// Returns how the first instance has failed by itself.
    pub(super) fn failure(&self) -> Option<ServiceFailure> {
        Some(ServiceFailure { name: self.name.to_owned(), predicate: self.first.failure()? })
    }

    /// Returns how each instance has failed by itself.
    pub(super) fn failures(&self) -> impl Iterator<Item = ServiceFailure> + use<> {
        let of_second = self.second.failure().map(|predicate| ServiceFailure {
            name: self.name.to_owned(),
            predicate: format!("had a second instance, which {predicate}"),
        });
        self.failure().into_iter().chain(of_second)
    }
}

/// Marks a run's directory as having these services. Call this before its cluster starts.
pub(super) fn announce(dir: &Path, services: &[NamedCommand]) -> std::io::Result<()> {
    write_starts(dir, services.iter().map(|service| (0, &*service.name)))
}

/// Notices exits, and starts the instances that are due. `may_finish` is whether exit code 0 means
/// that a service has done its work.
pub(super) fn supervise<'a>(
    services: &mut [Service<'a>],
    may_finish: bool,
    dir: &Path,
    guard: &'a Guard,
    wakeup: &Wakeup,
) -> anyhow::Result<()> {
    for index in 0..services.len() {
        let service = &mut services[index];
        if service.first.is_due(may_finish)? {
            service.starts += u32::from(!std::mem::take(&mut service.keeps_members));
            write_starts(dir, services.iter().map(|service| (service.starts, service.name)))?;
            services[index].first.spawn(guard, wakeup)?;
        }
        if services[index].second.is_due(may_finish)? {
            services[index].second.spawn(guard, wakeup)?;
        }
    }
    Ok(())
}

/// Replaces the file atomically, because the cluster reads it whenever another service connects.
fn write_starts<'a>(dir: &Path, starts: impl Iterator<Item = (u32, &'a str)>) -> std::io::Result<()> {
    let file = dir.join(run_dir::SERVICE_STARTS);
    let lines = Vec::from_iter(starts.map(|(count, name)| format!("{count} {name}").trim_end().to_owned()));
    fs::write(file.with_extension("new"), lines.join("\n"))?;
    fs::rename(file.with_extension("new"), file)
}
