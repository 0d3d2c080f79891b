//! Fault exploration inside a Rust test.

use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};
use std::time::Instant;

use klamm_diagnosis::report::TestReport;
use klamm_explore::{
    Ending, Job, Language, OptionStyle, Options, Runner, Sentence, Summary, TestResult, Workspace, text,
};
use klamm_test_support::{ENABLE_REPORT_HINT, Evidence, Report, ReportMode, Reporter, TestedCluster as _};
use parking_lot::Mutex;

use crate::error::invalid_input;
use crate::{Builder, Cluster, Error, blocking};

/// The settings for rerunning a test under faults, returned by [`Builder::explore`].
#[derive(Debug, Clone)]
#[must_use]
pub struct Exploration {
    builder: Builder,
    faults: String,
    allowed: Vec<String>,
    guarantee: Option<String>,
    baseline: Option<PathBuf>,
    options: Options,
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
        Exploration {
            builder: self,
            faults: "default".to_owned(),
            allowed: Vec::new(),
            guarantee: None,
            baseline: None,
            options: Options { style: OptionStyle::Methods, ..Options::default() },
        }
    }
}

impl Exploration {
    /// Selects the faults, separated by commas: `default`, `all` or names such as `rebalance`.
    pub fn faults(mut self, faults: impl Into<String>) -> Self {
        self.faults = faults.into();
        self
    }

    /// Injects no faults into the clients whose `client.id` matches, such as `test-*`, or that have
    /// a role: `producer=TOPIC`, `consumer=TOPIC` or `group=GROUP`.
    pub fn ignore_client(mut self, glob: impl Into<String>) -> Self {
        self.options.selection.ignored_clients.push(glob.into());
        self
    }

    /// Accepts the failures of a class: `lost`, `stuck`, `duplicate` or `error`. `short-wait`
    /// accepts those of a test that gives up before a client could have recovered.
    pub fn allow(mut self, class: impl Into<String>) -> Self {
        self.allowed.push(class.into());
        self
    }

    /// Fails the runs that break a guarantee, even if the test passes: `at-least-once`, which is
    /// the default, `exactly-once` or `none`. With `none`, a producer may drop a record whose send
    /// has failed.
    pub fn guarantee(mut self, guarantee: impl Into<String>) -> Self {
        self.guarantee = Some(guarantee.into());
        self
    }

    /// Accepts the failures that a baseline file lists.
    pub fn baseline(mut self, file: impl Into<PathBuf>) -> Self {
        self.baseline = Some(file.into());
        self
    }

    /// Keeps the configured numbers of brokers and replicas, instead of using at least three.
    pub const fn as_configured(mut self) -> Self {
        self.options.as_configured = true;
        self
    }

    /// Calls `test` with a new cluster for each run. A run fails if `test` panics.
    ///
    /// # Errors
    ///
    /// Returns an error if a cluster does not start, or if a fault name, a class, the guarantee or
    /// the baseline file is invalid.
    ///
    /// # Panics
    ///
    /// Panics if the test fails without faults, if a fault breaks it, or if none of a client's
    /// faults could be tested.
    #[track_caller]
    pub fn run(self, test: impl Fn(&blocking::Cluster) + Sync) -> Result<(), Error> {
        self.try_run(|cluster| {
            test(cluster);
            Ok(())
        })
    }

    /// Like [`Exploration::run`], for an async test. This blocks until the exploration has ended.
    ///
    /// Each run has a single-threaded tokio runtime of its own, as a `#[tokio::test]` does. The
    /// tasks that it has spawned are dropped when it ends.
    ///
    /// ```no_run
    /// # async fn place_and_check_orders(bootstrap_servers: &str) -> std::io::Result<()> { Ok(()) }
    /// # fn main() -> klamm::TestResult {
    /// klamm::Cluster::builder().topic("orders", 1, 3).explore().run_async(async |cluster| {
    ///     place_and_check_orders(&cluster.bootstrap_servers()).await?;
    ///     Ok(())
    /// })?;
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    ///
    /// See [`Exploration::run`].
    #[track_caller]
    pub fn run_async(self, test: impl AsyncFn(&Cluster) -> crate::TestResult + Sync) -> Result<(), Error> {
        self.try_run(|cluster| {
            let run = || {
                tokio::runtime::Builder::new_current_thread().enable_all().build()?.block_on(test(cluster))
            };
            // The caller's thread may be inside a runtime, where another cannot block.
            std::thread::scope(|scope| scope.spawn(run).join()).unwrap_or_else(|panic| resume_unwind(panic))
        })
    }

    /// Like [`Exploration::run`], for a test that uses `?`. A run also fails if `test` returns an
    /// error.
    ///
    /// # Errors
    ///
    /// See [`Exploration::run`].
    #[track_caller]
    pub fn try_run(self, test: impl Fn(&blocking::Cluster) -> crate::TestResult + Sync) -> Result<(), Error> {
        let Self { builder, faults, allowed, guarantee, baseline, mut options } = self;
        options.selection.actions = faults.parse().map_err(invalid_input)?;
        options.allowed =
            allowed.iter().map(|class| class.parse()).collect::<Result<_, _>>().map_err(invalid_input)?;
        if let Some(name) = guarantee {
            options.guarantee = klamm_explore::parse_guarantee(&name).map_err(invalid_input)?;
        }
        if let Some(file) = baseline {
            options.baseline = klamm_explore::Baseline::read(&file).map_err(invalid_input)?;
        }
        options.secrets = builder.secrets();
        let workspace = Workspace::new().map_err(invalid_input)?;
        let runner = Test { builder, test, start_error: OnceLock::new(), last_failed: Mutex::default() };
        let mode = runner.builder.report_mode();
        let results = klamm_explore::explore(&options, &runner, &workspace);
        if let Some(error) = runner.start_error.into_inner() {
            return Err(error);
        }
        let results = match results {
            Ok(results) => results,
            Err(error) => {
                if let Some(evidence) = runner.last_failed.into_inner() {
                    Reporter::new(mode, evidence).report(&error.message);
                }
                panic!("{error}");
            }
        };
        let mut summary = Summary::new(&options, &results, Some(Language::Rust));
        write_reports(&mut summary, mode);
        let text = text::render(&summary).join("\n");
        assert!(summary.exit_code() == 0, "{text}");
        eprintln!("klamm: {text}");
        Ok(())
    }
}

/// Writes a report for each cause that fails the exploration.
fn write_reports(summary: &mut Summary<'_>, mode: ReportMode) {
    // Each report keeps its file name reserved, so that the next one gets another.
    let mut reports = Vec::new();
    for failure in summary.failures.iter_mut().filter(|failure| failure.verdict.exit_code() != 0) {
        if mode == ReportMode::Summary {
            failure.files.error = Some(ENABLE_REPORT_HINT.to_owned());
        }
        let (_, trial) = failure.trials[0];
        let (ReportMode::Html, Some(recording)) = (mode, &trial.run.recording) else { continue };
        let report = Report::for_current_test();
        let (token, message) = (trial.plan.to_string(), Sentence::join(&failure.explanation));
        let title = format!("{} under {token}", report.test_name());
        let written = std::fs::read(recording).and_then(|recording| {
            let contents = TestReport::new(&title, &recording)
                .with_failure(Some(&message), None)
                .with_command(report.rerun_command())
                .with_token(&token);
            crate::report::save(&report, contents, &recording)
        });
        match written {
            Ok(file) => failure.files.report = Some(file),
            Err(error) => failure.files.error = Some(error.to_string()),
        }
        reports.push(report);
    }
}

struct Test<F> {
    builder: Builder,
    test: F,
    start_error: OnceLock<Error>,
    /// The latest run if it failed, for a test that fails without faults.
    last_failed: Mutex<Option<Arc<dyn Evidence>>>,
}

impl<F: Fn(&blocking::Cluster) -> crate::TestResult + Sync> Runner for Test<F> {
    fn run(&self, job: &Job<'_>) -> Result<TestResult, klamm_explore::Error> {
        let cluster =
            self.builder.clone().explored_in(job.dir).start_blocking().map_err(|error| {
                klamm_explore::Error::new(self.start_error.get_or_init(|| error).to_string())
            })?;
        let started = Instant::now();
        let result = failure_of(|| (self.test)(&cluster));
        let duration = started.elapsed();
        *self.last_failed.lock() = result.is_some().then(|| cluster.handle().history.clone().freeze());
        let further_failure = cluster.handle().report_outcome();
        cluster.handle().close();
        let ending = result.or(further_failure).map_or(Ending::Passed, Ending::Failed);
        Ok(TestResult { ending, duration, ..TestResult::default() })
    }
}

/// Returns the message of the error or the panic that ends `run`, if there is one.
fn failure_of(run: impl FnOnce() -> crate::TestResult) -> Option<String> {
    match catch_unwind(AssertUnwindSafe(|| run().map_err(|error| error.to_string()))) {
        Ok(result) => result.err(),
        Err(panic) => Some(panic_message(&*panic)),
    }
}

fn panic_message(panic: &(dyn Any + Send)) -> String {
    let message =
        panic.downcast_ref::<String>().map(String::as_str).or_else(|| panic.downcast_ref().copied());
    message.unwrap_or("a panic without a message").to_owned()
}
