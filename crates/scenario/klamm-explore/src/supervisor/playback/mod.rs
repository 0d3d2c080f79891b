//! Plays a scenario next to a command, and judges the application.
//!
//! The calling thread supervises the command. A second thread waits until it is ready and plays the
//! steps (`player.rs`), and lets it catch up (`catch_up.rs`). `evidence.rs` collects the facts
//! about the application, with the records that it has left (`lags.rs`, `excuses.rs`), and
//! `verdict.rs` states them.

mod catch_up;
mod evidence;
mod excuses;
mod lags;
mod player;
mod verdict;

use std::io;
use std::pin::Pin;
use std::sync::atomic::Ordering;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, Instant};

use klamm_diagnosis::Guarantee;
use klamm_scenario::ApplicationScenario;
use klamm_server::Server;
use klamm_server::plan::application::Limits;
use klamm_server::records::Encoders;
use klamm_server::records::file::{RecordsFile, RecordsOption};
use tokio::sync::oneshot;

use self::player::Player;
use self::verdict::CommandEnd;
pub use self::verdict::{SIGTERM, Verdict};
use crate::supervisor::application::{self, Contents, Stage};
use crate::supervisor::output::warn;
use crate::supervisor::{Environment, Exit, UsageError};

const RECORDS_OPTION: &str = "--scenario-records";

/// What is known about the application. A field without a comment is the option of that name.
pub struct Settings {
    pub scenario_records: Vec<RecordsOption>,
    pub ready_group: Vec<String>,
    pub ready: Option<String>,
    pub limits: Limits,
    pub catch_up_timeout: Option<Duration>,
    pub guarantee: Guarantee,
    pub no_commits: bool,
    pub allow_fewer_writes: bool,
}

/// The result of playing a scenario.
pub enum Outcome {
    Judged(Verdict),
    NotStarted(Exit),
}

/// Completes when the scenario has ended.
pub type Finished<'a> = Pin<Box<dyn Future<Output = ()> + 'a>>;

impl Settings {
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
                warn(&format!(
                    "the scenario's records for {topic} are not encoded with its schema; to encode them, put \
                     their contents in a file, and pass {RECORDS_OPTION} {topic}=FILE"
                ));
            }
        }
        application::supply(scenario, &contents, RECORDS_OPTION)
    }
}

/// Plays a scenario while `run_command` runs the command called `name`.
///
/// `run_command` must report the id of its process, send it SIGTERM when the scenario has finished,
/// and kill it after the given time.
pub fn play(
    name: String,
    server: Arc<Server>,
    environment: Environment,
    scenario: &ApplicationScenario,
    settings: &Settings,
    run_command: impl FnOnce(Finished<'_>, Duration, &dyn Fn(u32)) -> io::Result<Exit>,
) -> anyhow::Result<Outcome> {
    let scenario = &settings.supply(scenario, &server).map_err(UsageError)?;
    let player = Player {
        stage: Stage { server, listener: None, is_cancelled: Arc::default() },
        environment,
        process: OnceLock::new(),
        scenario,
        settings,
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
            run_command(Box::pin(finished), settings.limits.shutdown, &|id| _ = player.process.set(id));
        player.stage.is_cancelled.store(true, Ordering::Relaxed);
        (exit, thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
    });
    let end = CommandEnd { name, exit: exit?, shutdown_time: terminated_at.map(|at| at.elapsed()) };
    if let Exit::NotStarted(_) = end.exit {
        return Ok(Outcome::NotStarted(end.exit));
    }
    Ok(Outcome::Judged(Verdict::new(&player, played, &end)))
}

fn announce(scenario: &ApplicationScenario) {
    let separator = if scenario.title.is_empty() { "" } else { ": " };
    let variant = scenario.variant().map(|name| format!(", variant {name}")).unwrap_or_default();
    warn(&format!("scenario {}{variant}{separator}{}", scenario.id, scenario.title));
    if scenario.has_other_releases {
        let release = scenario.cluster().release;
        warn(&format!(
            "running only on Kafka {release}; --kafka-version selects the scenario's other releases"
        ));
    }
    let minutes = scenario.min_duration().as_secs() / 60;
    if minutes >= 60 {
        warn(&format!(
            "this will take long, because the application runs through all {minutes} minutes of the steps"
        ));
    }
}
