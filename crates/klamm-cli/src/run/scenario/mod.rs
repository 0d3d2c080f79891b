//! `klamm run --scenario`: plays a scenario next to a command, and judges the application.
//!
//! The main thread supervises the command. A second thread waits until it is ready and plays the
//! steps (`player.rs`), and lets it catch up (`catch_up.rs`). `evidence.rs` collects the facts
//! about the application, with the records that it has left (`lags.rs`, `excuses.rs`), and
//! `verdict.rs` states them. `comparison.rs` has the command that would compare its output.
//! `variants.rs` repeats all of that for each variant.

mod catch_up;
mod comparison;
mod evidence;
mod excuses;
mod lags;
mod player;
mod variants;
mod verdict;

use std::sync::atomic::Ordering;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use anyhow::Context as _;
use klamm_diagnosis::Guarantee;
use klamm_explore_plan::application::Limits;
use klamm_scenario::ApplicationScenario;
use klamm_server::Server;
use klamm_server::records::Encoders;
use klamm_server::records::file::{RecordsFile, RecordsOption};
use tokio::sync::oneshot;

use self::player::Player;
pub(super) use self::variants::play as play_variants;
use self::verdict::{CommandEnd, Verdict};
use super::execution::Execution;
use super::{Exit, Job, note, recording, report};
use crate::application::{self, Contents, Stage};
use crate::duration;
use crate::errors::UsageError;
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

const RECORDS_OPTION: &str = "--scenario-records";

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
    fn guarantee(&self) -> Guarantee {
        self.guarantee.unwrap_or(Guarantee::AtLeastOnce)
    }

    fn limits(&self) -> Limits {
        Limits { startup: self.startup_timeout.unwrap_or(Limits::SCENARIO.startup), ..Limits::SCENARIO }
    }

    /// Returns the scenario with the contents of `--scenario-records`, which the cluster encodes.
    fn supply(&self, scenario: &ApplicationScenario, server: &Server) -> Result<ApplicationScenario, String> {
        let (written, mut contents) = (scenario.written_topics(), Contents::new());
        for option in &self.scenario_records {
            if !written.contains(&option.topic.as_str()) {
                return Err(format!(
                    "{RECORDS_OPTION}: the scenario writes no record to the topic {}; see --rename-topic",
                    option.topic
                ));
            }
            let file = RecordsFile::read(option).map_err(|error| format!("{RECORDS_OPTION}: {error}"))?;
            let entries = file.parse(server)?;
            contents
                .entry(option.topic.clone())
                .or_default()
                .extend(entries.iter().map(application::content_of));
        }
        for topic in written.into_iter().filter(|topic| !contents.contains_key(*topic)) {
            if Encoders::of_topic(server, topic).is_ok_and(|encoders| encoders.value.is_some()) {
                note(&format!(
                    "the scenario's records for {topic} are not encoded with its schema; to encode them, put \
                     their contents in a file, and pass {RECORDS_OPTION} {topic}=FILE"
                ));
            }
        }
        application::supply(scenario, &contents, RECORDS_OPTION)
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
    let scenario = &options.supply(scenario, &server).map_err(UsageError)?;
    let player = Player {
        stage: Stage { server, listener: None, is_cancelled: Arc::default() },
        environment: execution.environment.clone(),
        process: OnceLock::new(),
        scenario,
        options,
    };
    announce(scenario);
    let (is_playing, has_played) = oneshot::channel::<()>();
    let mut terminated_at: Option<Instant> = None;
    let (exit, played) = std::thread::scope(|scope| {
        let thread = scope.spawn(|| {
            // Dropping the sender terminates the command, even after a panic.
            let _is_playing = is_playing;
            player.play()
        });
        let finished = async {
            let _ = has_played.await;
            terminated_at = Some(Instant::now());
        };
        let exit =
            execution.run(job, finished, Some(options.limits().shutdown), |id| _ = player.process.set(id));
        player.stage.is_cancelled.store(true, Ordering::Relaxed);
        (exit, thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
    });
    let end =
        CommandEnd { name: job.name(), exit: exit?, shutdown_time: terminated_at.map(|at| at.elapsed()) };
    if let Exit::NotStarted(_) = end.exit {
        note(&format!("{} {}", end.name, end.exit));
        return Ok(end.exit.code());
    }
    let verdict = Verdict::new(&player, played, &end);
    verdict.details.iter().flat_map(|text| text.lines()).for_each(note);
    if verdict.has_evidence {
        let command = comparison::command(job, scenario, crate::secrets::own_arguments());
        note(&format!("to compare the output, run: {command}"));
    }
    if verdict.exit_code != 0 && report::is_enabled() {
        let name =
            scenario.variant().map_or_else(|| end.name.clone(), |variant| format!("{} {variant}", end.name));
        note(&report::write(&name, &verdict.headline, recording::of(&execution.cluster)));
    }
    note(&verdict.headline);
    Ok(verdict.exit_code)
}

fn announce(scenario: &ApplicationScenario) {
    let separator = if scenario.title.is_empty() { "" } else { ": " };
    let variant = scenario.variant().map(|name| format!(", variant {name}")).unwrap_or_default();
    note(&format!("scenario {}{variant}{separator}{}", scenario.id, scenario.title));
    if scenario.has_other_releases {
        let release = scenario.cluster().release;
        note(&format!(
            "running only on Kafka {release}; --kafka-version selects the scenario's other releases"
        ));
    }
    let minutes = scenario.min_duration().as_secs() / 60;
    if minutes >= 60 {
        note(&format!(
            "this will take long, because the application runs through all {minutes} minutes of the steps"
        ));
    }
}
