//! Plays each variant of a scenario on a new cluster, with a new start of the command.

use std::time::Duration;

use clap::{Args as _, FromArgMatches as _};
use klamm_common::trace::phrases::{List, count};
use klamm_scenario::{ApplicationScenario, ScenarioChoice};

use super::Options;
use crate::errors::UsageError;
use crate::platform::{Parent, StopSignals};
use crate::run::{self, Exit, Job, note, run_with_cluster};
use crate::serve;

/// The exit codes of a variant that has failed, and of one without a verdict.
const FAILED: u8 = 1;
const UNDECIDED: u8 = 2;

/// Plays the variants that the options select, and returns the exit code.
pub(in crate::run) fn play(job: &Job, cluster: serve::Arguments, options: &Options) -> anyhow::Result<u8> {
    let choice = ScenarioChoice {
        no_commits: options.no_commits,
        min_wait: options.catch_up_timeout.unwrap_or_default(),
        ..cluster.scenario_choice()
    };
    let variants = cluster.load_variants(&choice)?;
    if let [only] = &variants[..] {
        return play_one(job, cluster, options, only.clone());
    }
    if let Some(reason) = cluster.single_use(&options.scenario_records) {
        let problem =
            format!("each of the scenario's {} variants gets a new cluster, but {reason}", variants.len());
        return Err(UsageError(format!("{problem}; select one with --variant")).into());
    }
    let mut interruption = Interruption::watch(&cluster)?;
    let (total, mut failed, mut undecided) = (variants.len(), Vec::new(), Vec::new());
    for scenario in variants {
        if let Some(exit) = interruption.check() {
            note("INTERRUPTED: the remaining variants were not played");
            return Ok(exit.code());
        }
        let name = scenario.variant().unwrap_or_default().to_owned();
        match play_one(job, cluster_arguments()?, options, scenario)? {
            0 => {}
            FAILED => failed.push(name),
            UNDECIDED => undecided.push(name),
            // The command cannot be started, or was interrupted.
            code => return Ok(code),
        }
    }
    let describe =
        |names: &[String]| format!("{} of {} ({})", names.len(), count(total, "variant"), List(names));
    let (code, headline) = if !failed.is_empty() {
        (FAILED, format!("FAILED: {} failed", describe(&failed)))
    } else if !undecided.is_empty() {
        (UNDECIDED, format!("UNVERIFIED: {} had no verdict", describe(&undecided)))
    } else {
        (0, format!("PASSED: all {total} variants passed"))
    };
    note(&headline);
    Ok(code)
}

fn play_one(
    job: &Job,
    mut cluster: serve::Arguments,
    options: &Options,
    scenario: ApplicationScenario,
) -> anyhow::Result<u8> {
    cluster.use_scenario(scenario);
    let faults_may_not_fire = false;
    run_with_cluster(job, cluster, options, faults_may_not_fire)
}

/// Parses the cluster's options again, because starting a cluster consumes them.
fn cluster_arguments() -> Result<serve::Arguments, clap::Error> {
    let command = run::Arguments::augment_args(clap::Command::new("run"));
    serve::Arguments::from_arg_matches(&command.try_get_matches_from(std::env::args_os().skip(1))?)
}

/// A request to stop. The command's exit code does not show one if it shuts down gracefully.
struct Interruption {
    signals: StopSignals,
    /// The parent process, with `--exit-with-parent`.
    parent: Option<Parent>,
    runtime: tokio::runtime::Runtime,
}

impl Interruption {
    fn watch(cluster: &serve::Arguments) -> std::io::Result<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let signals = runtime.block_on(async { StopSignals::install() })?;
        Ok(Self { signals, parent: cluster.exits_with_parent().then(Parent::current).transpose()?, runtime })
    }

    /// Returns the exit for a request that has arrived. The exit of the parent counts as SIGTERM.
    fn check(&mut self) -> Option<Exit> {
        let signal =
            self.runtime.block_on(async { tokio::time::timeout(Duration::ZERO, self.signals.recv()).await });
        let is_orphan = self.parent.as_ref().is_some_and(Parent::has_exited);
        signal
            .ok()
            .or_else(|| is_orphan.then_some(klamm_explore::supervisor::playback::SIGTERM))
            .map(Exit::Signal)
    }
}
