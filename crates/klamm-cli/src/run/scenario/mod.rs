//! `klamm run --scenario`: plays a scenario next to a command, and prints the verdict.
//!
//! `comparison.rs` has the command that would compare the application's output, and `variants.rs`
//! repeats a run for each variant.

mod comparison;
mod variants;

use std::time::Duration;

use anyhow::Context as _;
use klamm_diagnosis::Guarantee;
use klamm_explore::supervisor::playback::{self, Outcome, Settings};
use klamm_scenario::ApplicationScenario;
use klamm_server::plan::application::Limits;
use klamm_server::records::file::RecordsOption;

pub(super) use self::variants::play as play_variants;
use super::execution::Execution;
use super::{Job, note, recording, report};
use crate::duration;
use crate::help::Group;

pub(super) const HELP: &str = "Play this scenario next to the command";
pub(super) const LONG_HELP: &str = "Play this scenario next to the command\n\n\
    FILE can be the id of an included scenario. Its header describes the cluster, and its steps start when the \
    application is ready. Each variant gets a new cluster and a new start of the command. Exits with 0 if the \
    application survives them, 1 if it does not, and 2 if that could not be decided.";
pub(super) const OPTION_GROUPS: &[Group] = &[
    Group {
        heading: "Scenario",
        members: &[
            "scenario_records",
            "ready_group",
            "ready",
            "startup_timeout",
            "catch_up_timeout",
            "real_time",
        ],
    },
    Group { heading: "Verdict of a scenario", members: &["guarantee", "no_commits", "allow_fewer_writes"] },
];

/// The options about the application that runs next to a scenario.
#[derive(clap::Args)]
#[group(skip)]
pub(super) struct Options {
    /// Take the contents of the scenario's records for this topic from a file; can be repeated
    #[arg(long, value_name = "TOPIC=FILE", requires = "scenario")]
    scenario_records: Vec<RecordsOption>,
    /// Start the steps when this group consumes its topics; can be repeated
    #[arg(long, value_name = "GROUP", requires = "scenario")]
    ready_group: Vec<String>,
    /// Start the steps when this shell command succeeds
    #[arg(long, value_name = "COMMAND", requires = "scenario")]
    ready: Option<String>,
    /// Time limit for the application to become ready [default: 60s]
    #[arg(long, value_name = "DURATION", value_parser = duration::parse_up_to_a_day, requires = "scenario")]
    startup_timeout: Option<Duration>,
    /// Time for which the application may make no progress after the last step, and the
    /// least time for a step's wait [default: what the clients' default timeouts explain]
    #[arg(long, value_name = "DURATION", value_parser = duration::parse_up_to_a_day, requires = "scenario")]
    catch_up_timeout: Option<Duration>,
    /// The application's guarantee; exactly-once also fails on duplicates [default: at-least-once]
    #[arg(long, requires = "scenario")]
    guarantee: Option<Guarantee>,
    /// The application stores its offsets elsewhere, so it only has to fetch every record
    #[arg(long, requires = "scenario")]
    no_commits: bool,
    /// The application filters or aggregates, so it may write fewer records than it reads
    #[arg(long, requires = "scenario")]
    allow_fewer_writes: bool,
    /// Do not skip the time in which the application and the scenario only wait
    #[arg(long, requires = "scenario", conflicts_with_all = ["virtual_time", "ignore_udp"])]
    pub(super) real_time: bool,
}

impl Options {
    fn settings(&self) -> Settings {
        let startup = self.startup_timeout.unwrap_or(Limits::SCENARIO.startup);
        Settings {
            scenario_records: self.scenario_records.clone(),
            ready_group: self.ready_group.clone(),
            ready: self.ready.clone(),
            limits: Limits { startup, ..Limits::SCENARIO },
            catch_up_timeout: self.catch_up_timeout,
            guarantee: self.guarantee.unwrap_or(Guarantee::AtLeastOnce),
            no_commits: self.no_commits,
            allow_fewer_writes: self.allow_fewer_writes,
        }
    }
}

/// Runs the command and the scenario, prints the verdict, and returns the exit code.
pub(super) fn run(
    job: &Job,
    execution: &mut Execution,
    scenario: &ApplicationScenario,
    options: &Options,
) -> anyhow::Result<u8> {
    let server = execution.cluster.server().context("the cluster has no server")?;
    let (name, environment) = (job.name(), execution.environment.clone());
    let outcome = playback::play(
        name.clone(),
        server,
        environment,
        scenario,
        &options.settings(),
        |finished, shutdown, on_start| execution.run(job, finished, Some(shutdown), on_start),
    )?;
    let verdict = match outcome {
        Outcome::Judged(verdict) => verdict,
        Outcome::NotStarted(exit) => {
            note(&format!("{name} {exit}"));
            return Ok(exit.code());
        }
    };
    verdict.details.iter().flat_map(|text| text.lines()).for_each(note);
    if verdict.has_evidence {
        let command = comparison::command(job, scenario, crate::secrets::own_arguments());
        note(&format!("to compare the output, run: {command}"));
    }
    if verdict.exit_code != 0 && report::is_enabled() {
        let name = scenario.variant().map_or_else(|| name.clone(), |variant| format!("{name} {variant}"));
        note(&report::write(&name, &verdict.headline, recording::of(&execution.cluster)));
    }
    note(&verdict.headline);
    Ok(verdict.exit_code)
}
