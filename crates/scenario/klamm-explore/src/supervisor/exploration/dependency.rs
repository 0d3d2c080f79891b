//! The servers of `--dependency`, such as a database.

use std::time::Duration;

use crate::Error;
use klamm_server::plan::{Action, Step};

use super::guard::Guard;
use super::instance::Instance;
use super::wakeup::Wakeup;
use crate::supervisor::platform::ProcessTree;

/// A dependency of one run. Dropping it shuts it down, so that it frees its shared memory.
pub(super) struct Dependency<'a> {
    name: &'a str,
    pub(super) instance: Instance<'a>,
    guard: &'a Guard,
    wakeup: &'a Wakeup,
}

impl<'a> Dependency<'a> {
    /// Creates a dependency that is due to start.
    pub(super) fn new(
        name: &'a str,
        mut instance: Instance<'a>,
        guard: &'a Guard,
        wakeup: &'a Wakeup,
    ) -> Self {
        instance.restart();
        Self { name, instance, guard, wakeup }
    }

    /// Starts the dependency if it is due.
    ///
    /// # Errors
    ///
    /// Returns an error if it has exited by itself. The service is not to blame for what follows.
    pub(super) fn supervise(&mut self) -> anyhow::Result<()> {
        let is_due = self.instance.is_due(false)?;
        if let Some(failure) = self.instance.failure() {
            return Err(self.error(&format!("must keep running in the foreground, but it {failure}")));
        }
        if is_due {
            self.instance.spawn(self.guard, self.wakeup)?;
        }
        Ok(())
    }

    fn is_target_of(&self, step: &Step) -> bool {
        step.action.base() == Action::DependencyDown && step.point.dependency == self.name
    }

    /// Carries out the dependency's part of a fault that has fired.
    pub(super) fn begin(&mut self, step: &Step) {
        if self.is_target_of(step) {
            self.stop();
        }
    }

    /// Carries out the dependency's part of the end of a lasting fault.
    pub(super) fn end(&mut self, step: &Step) {
        self.instance.is_wanted |= self.is_target_of(step);
    }

    /// PostgreSQL would keep serving its clients after SIGTERM.
    fn stop(&mut self) {
        self.instance.is_wanted = false;
        self.instance.shut_down(ProcessTree::interrupt);
    }

    /// Returns the error for a dependency whose check still fails, for the reason in a clause.
    pub(super) fn not_ready(&self, waited: Duration, option: &str, reason: &str) -> anyhow::Error {
        self.error(&format!(
            "was not ready in {:.0} s, the limit of {option}: {reason}",
            waited.as_secs_f64()
        ))
    }

    fn error(&self, predicate: &str) -> anyhow::Error {
        let output = self.instance.output().unwrap_or_default();
        Error { message: format!("{} {predicate}", self.instance.title), output }.into()
    }
}

impl Drop for Dependency<'_> {
    fn drop(&mut self) {
        self.stop();
        while self.instance.is_due(false).is_ok() && self.instance.is_stopping() {
            self.wakeup.wait(self.instance.next_poll());
        }
    }
}
