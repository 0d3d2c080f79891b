//! Explores faults for a test framework, and replays them for a regression test.

use crate::plan::{Action, Journal, Plan};

use super::Server;
use crate::driver::State;
use crate::explore::{Progress, Source};

impl Server {
    /// Starts a new journal of the points in client requests, and injects the faults of `plan` when
    /// their points are reached.
    pub fn explore(&self, plan: Plan) {
        self.core.driver.with("explore", |state| {
            state.explorer.get_or_insert_default().plans.insert(Source::Framework, Progress::new(plan));
        });
    }

    /// Returns the journal since [`Server::explore`] and the steps that have not fired, or `None`
    /// if that was not called.
    pub fn exploration(&self) -> Option<(Journal, Plan)> {
        self.core.driver.inspect("explore", |state| {
            let progress = state.explorer.as_ref()?.plans.get(&Source::Framework)?;
            Some((progress.journal.clone(), progress.tracker.pending()))
        })
    }

    /// Calls `play`, which plays the scenario of an explored run, and logs it as that run's fault.
    pub fn explore_scenario<T>(&self, play: impl FnOnce() -> T) -> T {
        let mark = || {
            self.core.driver.with("explore", |state| state.explorer.as_mut().map(|it| it.mark_scenario()));
        };
        mark();
        let result = play();
        mark();
        result
    }

    /// Calls `f` with the world now and after every change, until the future is dropped.
    pub async fn watch(&self, mut f: impl FnMut(&klamm_world::World)) {
        let call = |state: &mut State| {
            f(&state.world);
            None
        };
        self.core.driver.wait_for("explore", call).await
    }

    /// Injects the faults of `plan` when their points are reached, after those of earlier calls.
    ///
    /// # Errors
    ///
    /// Returns an error if a fault starts or stops a process, which only `klamm explore` can do.
    pub fn replay_fault(&self, plan: Plan) -> Result<(), klamm_world::FaultError> {
        if let Some(step) = plan.0.iter().find(|step| {
            step.needs_service() || matches!(step.action.base(), Action::Custom | Action::DependencyDown)
        }) {
            return Err(klamm_world::FaultError::Invalid(format!(
                "the fault {} needs klamm to start the application; replay it with klamm explore --service",
                step.action.name()
            )));
        }
        self.core.driver.with("explore", |state| {
            let plans = &mut state.explorer.get_or_insert_default().plans;
            plans
                .entry(Source::Replay)
                .or_insert_with(|| Progress::new(Plan::default()))
                .tracker
                .extend(plan);
        });
        Ok(())
    }

    /// Disarms the faults of [`Server::replay_fault`], and returns those that have not fired.
    pub fn end_fault_replay(&self) -> Plan {
        let removed = self
            .core
            .driver
            .inspect("explore", |state| state.explorer.as_mut()?.plans.remove(&Source::Replay));
        removed.map(|progress| progress.tracker.pending()).unwrap_or_default()
    }
}
