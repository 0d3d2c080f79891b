//! What an exploration runs.

use std::ffi::OsString;
use std::num::NonZero;
use std::time::Duration;

use klamm_scenario::ScenarioChoice;
use klamm_server::plan::Plan;
use klamm_server::plan::application::Limits;
use klamm_server::records::file::RecordsOption;

use super::framework::Framework;
use super::named_command::NamedCommand;
use super::ports;

/// The maximum number of CPUs that the default for `--jobs` uses.
const MAX_CPUS: usize = 8;

/// The processes of a run, and their inputs. A field without a comment is the option of that name.
pub struct Settings {
    /// The test command. It is empty if klamm is the test of the service.
    pub command: Vec<OsString>,
    pub test: Option<String>,
    pub service: Vec<NamedCommand>,
    pub dependency: Vec<NamedCommand>,
    pub ready: Vec<NamedCommand>,
    pub records: Vec<RecordsOption>,
    pub feed: Option<String>,
    /// The files of `--records` without a topic.
    pub feed_files: Vec<RecordsOption>,
    pub observe: Option<String>,
    pub setup: Option<String>,
    pub inject: Option<String>,
    pub heal: Option<String>,
    pub ignore_topic: Vec<String>,
    /// The variant, the release and the names to use in the scenarios.
    pub scenario_choice: ScenarioChoice,
    pub replay: Option<Plan>,
    pub jobs: Option<NonZero<usize>>,
    pub timeout: Option<Duration>,
    pub startup_limit: Limit,
    pub limits: Limits,
    pub fault_duration: Duration,
    pub real_time: bool,
    pub ignore_udp: bool,
    /// Whether the cluster may have a fixed port or directory.
    pub is_exclusive: bool,
    pub exits_with_parent: bool,
    /// Whether this process executes runs for another one.
    pub is_worker: bool,
}

/// A time limit, and the option that sets it.
#[derive(Debug, Clone, Copy)]
pub struct Limit {
    pub duration: Duration,
    pub option: &'static str,
}

/// Returns the number of CPUs to keep busy.
pub fn cpus() -> usize {
    std::thread::available_parallelism().map_or(1, NonZero::get).min(MAX_CPUS)
}

impl Settings {
    /// Returns whether klamm is the test of the service.
    pub const fn is_service_alone(&self) -> bool {
        !self.service.is_empty() && self.command.is_empty()
    }

    /// Returns whether klamm feeds the service by writing to topics.
    pub const fn writes_input(&self) -> bool {
        self.is_service_alone() && self.feed.is_none()
    }

    /// Returns whether some faults are carried out by this process instead of the cluster.
    pub fn follows_journal(&self) -> bool {
        self.processes().next().is_some() || self.inject.is_some()
    }

    /// Returns the services, and then the dependencies.
    pub fn processes(&self) -> impl Iterator<Item = &NamedCommand> {
        self.service.iter().chain(&self.dependency)
    }

    /// Returns a clause with what two runs may share, if anything, and how to make them parallel.
    pub fn shared_state(&self) -> Option<String> {
        let is_for_one_run = |script: &String| script.contains(ports::OWN_VARIABLE);
        let mut with_port = self.dependency.iter().map(|dependency| &dependency.script).chain(&self.feed);
        // Without a dependency, the user's commands probably act on a database that all runs share.
        let has_commands = [&self.observe, &self.setup, &self.inject].iter().any(|command| command.is_some());
        if self.is_exclusive {
            Some("the cluster may have a fixed port or directory; if it has none, pass --jobs N".to_owned())
        } else if Framework::of(&self.command).shares_build_directory() {
            Some(
                "they share a build directory; to use several machines or checkouts, pass --shard".to_owned(),
            )
        } else if !with_port.all(is_for_one_run) {
            let variable = ports::OWN_VARIABLE;
            Some(format!(
                "--feed or --dependency may use a fixed port; use ${variable} in it, or pass --jobs N"
            ))
        } else if has_commands && self.dependency.is_empty() {
            Some("--observe, --setup or --inject may use a shared database; if all state is in $KLAMM_RUN_DIR, pass --jobs N".to_owned())
        } else {
            None
        }
    }
}
