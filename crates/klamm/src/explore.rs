//! Fault exploration inside a Rust test.

use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind};

use klamm_explore::{
    Attempt, Outcome, ParseError, Plan, Run, Runner, Search, Selection, Step, Trial, Verdict, group_by_cause,
};
use klamm_world::FaultError;

use crate::{Builder, Cluster, Error, blocking};

/// The settings for rerunning a test under faults, returned by [`Builder::explore`].
#[derive(Debug, Clone)]
#[must_use]
pub struct Exploration {
    builder: Builder,
    faults: String,
    selection: Selection,
}

impl Builder {
    /// Prepares to run a test once without faults, and again for each fault that could affect it.
    ///
    /// ```no_run
    /// # fn place_and_check_orders(bootstrap_servers: &str) {}
    /// # fn main() -> Result<(), klamm::Error> {
    /// let builder = klamm::Cluster::builder().topic("orders", 1, 3);
    /// builder.explore().ignore_client("test-*").run(|cluster| {
    ///     place_and_check_orders(&cluster.bootstrap_servers());
    /// })?;
    /// # Ok(())
    /// # }
    /// ```
    pub fn explore(self) -> Exploration {
        Exploration { builder: self, faults: "default".to_owned(), selection: Selection::default() }
    }
}

impl Exploration {
    /// Selects the faults, separated by commas: `default`, `all` or names such as `rebalance`.
    pub fn faults(mut self, faults: impl Into<String>) -> Self {
        self.faults = faults.into();
        self
    }

    /// Injects no faults into the clients whose `client.id` matches, such as `test-*`.
    pub fn ignore_client(mut self, glob: impl Into<String>) -> Self {
        self.selection.ignored_clients.push(glob.into());
        self
    }

    /// Calls `test` with a new cluster for each run. A run fails if `test` panics.
    ///
    /// # Errors
    ///
    /// Returns an error if a cluster does not start, or if a fault name is unknown.
    ///
    /// # Panics
    ///
    /// Panics if the test fails without faults, if it fails twice under the same fault, or if no
    /// fault could be tested.
    #[track_caller]
    pub fn run(mut self, test: impl Fn(&blocking::Cluster) + Sync) -> Result<(), Error> {
        self.selection.actions = self.faults.parse().map_err(invalid)?;
        let runner = Test { builder: self.builder, test };
        let baseline = runner.run(&Plan::default(), Attempt::First)?;
        assert!(baseline.outcome == Outcome::Passed, "the test failed without faults: {}", baseline.detail);
        let results = Search::new(self.selection).run(&runner, &baseline.journal)?;
        if let Some(control) = results.failed_control {
            panic!("the test passed without faults at first, but later failed: {}", control.detail);
        }
        let trials = &results.trials;
        let failed: Vec<_> = trials.iter().filter(|trial| trial.is_failure()).collect();
        let groups = group_by_cause(failed.iter().copied(), |_| None::<()>);
        let details: String = groups.iter().map(|group| describe(group[0])).collect();
        assert!(failed.is_empty(), "FAILED under {} of {} faults{details}", failed.len(), trials.len());
        for trial in trials.iter().filter(|trial| trial.verdict != Verdict::Passed) {
            let result = if trial.verdict == Verdict::Flaky { "flaky" } else { "never fired" };
            eprintln!("klamm: {result}: {}", trial.plan);
        }
        let has_tested = trials.iter().any(|trial| trial.verdict == Verdict::Passed);
        assert!(has_tested, "no fault was tested; check that the test produces or consumes on its cluster");
        Ok(())
    }
}

impl Cluster {
    /// Injects the faults of a token from an exploration when their requests arrive. With
    /// [`Builder::faults_must_fire`], the test fails if they never do.
    ///
    /// # Errors
    ///
    /// Returns [`Error::Fault`] if the token is invalid.
    pub fn replay_fault(&self, token: &str) -> Result<(), Error> {
        Ok(self.server().replay_fault(token.parse().map_err(invalid)?)?)
    }
}

struct Test<F> {
    builder: Builder,
    test: F,
}

impl<F: Fn(&blocking::Cluster) + Sync> Runner for Test<F> {
    /// The panic message.
    type Detail = String;
    type Error = Error;

    fn run(&self, plan: &Plan, _: Attempt) -> Result<Run<String>, Error> {
        let cluster = self.builder.clone().start_blocking()?;
        cluster.server().explore(plan.clone());
        let result = catch_unwind(AssertUnwindSafe(|| (self.test)(&cluster)));
        let (journal, _) = cluster.server().exploration().unwrap_or_default();
        // Dropping the cluster panics if it has `faults_must_fire` and one has not fired.
        let dropped = catch_unwind(AssertUnwindSafe(|| drop(cluster)));
        Ok(match result.and(dropped) {
            Ok(()) => Run { outcome: Outcome::Passed, journal, detail: String::new() },
            Err(panic) => Run { outcome: Outcome::Failed, journal, detail: panic_message(&*panic) },
        })
    }

    fn scheduled(&self, _: usize) {}
}

fn describe(Trial { plan, run, .. }: &Trial<String>) -> String {
    let faults: Vec<_> = run.journal.fired.iter().map(Step::describe).collect();
    format!(
        "\n\n{}\nThen the test failed: {}\nIn a test: cluster.replay_fault(\"{plan}\")?;",
        faults.join("\n"),
        run.detail
    )
}

fn panic_message(panic: &(dyn Any + Send)) -> String {
    let message =
        panic.downcast_ref::<String>().map(String::as_str).or_else(|| panic.downcast_ref().copied());
    message.unwrap_or("a panic without a message").to_owned()
}

fn invalid(error: ParseError) -> Error {
    FaultError::Senseless(error.to_string()).into()
}
