//! The requests of the engine.

use klamm_diagnosis::report::views::About;
use klamm_scenario::{Experiments, OpenOptions, Options, StateDetail};
use serde::Deserialize;

use crate::playback::Subject;

#[derive(Debug, Deserialize)]
#[serde(tag = "op", rename_all = "kebab-case", deny_unknown_fields)]
pub(crate) enum Request {
    /// Runs a scenario.
    Run {
        name: String,
        text: String,
        seed: Option<u64>,
        base: Option<String>,
        /// Whether a run that passes gets experiments too, as in `klamm scenario run --json`.
        #[serde(default)]
        always_experiment: bool,
    },
    /// Validates a scenario.
    Check { name: String, text: String },
    /// Opens an interactive session.
    Open(Open),
    /// Runs steps in a session.
    Play {
        session: u32,
        text: String,
        #[serde(default)]
        messages: bool,
    },
    /// Returns a snapshot of a session's cluster.
    Look { session: u32 },
    /// Explains the state of a partition or group in a session.
    Why {
        session: u32,
        partition: Option<String>,
        #[serde(default)]
        about: About,
        group: Option<String>,
        /// Whether to leave out the experiment.
        #[serde(default)]
        observe_only: bool,
    },
    /// Returns the details of one step of a scenario run.
    Moment {
        #[serde(default = "name")]
        name: String,
        text: String,
        seed: Option<u64>,
        #[serde(default)]
        run: usize,
        step: usize,
    },
    /// Returns the messages and local events of one step of a scenario run.
    Playback {
        #[serde(default = "name")]
        name: String,
        text: String,
        seed: Option<u64>,
        #[serde(default)]
        run: usize,
        step: usize,
        partitions: Vec<String>,
        subject: Option<Subject>,
    },
    /// Shows how a broker of a session finds an offset.
    Lookup { session: u32, partition: String, broker: i32, offset: i64 },
    /// Replays a recording.
    Replay {
        name: String,
        recording: String,
        /// The text of the final timeline entry.
        #[serde(default = "ends")]
        ends: String,
    },
    /// Opens a session at a timeline entry of the loaded recording.
    Fork {
        step: usize,
        #[serde(default)]
        messages: bool,
    },
    /// Closes a session.
    Close { session: u32 },
    /// Returns the keywords of the scenario language.
    Words,
}

/// The parameters for opening a session.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Open {
    #[serde(default = "name")]
    pub(crate) name: String,
    pub(crate) text: String,
    seed: Option<u64>,
    #[serde(default)]
    run: usize,
    #[serde(default)]
    steps: usize,
    #[serde(default)]
    skip: usize,
    #[serde(default)]
    pub(crate) messages: bool,
}

fn name() -> String {
    "cluster".to_owned()
}

fn ends() -> String {
    "End of recording".to_owned()
}

/// Returns the options that `klamm scenario run` uses for `--seed`.
pub(crate) const fn options(seed: Option<u64>) -> Options {
    Options { seed, vary: seed.is_some(), states: StateDetail::Full, experiments: Experiments::OnFailure }
}

impl Open {
    pub(crate) const fn open_options(&self) -> OpenOptions {
        OpenOptions { options: options(self.seed), run: self.run, steps: self.steps, skip: self.skip }
    }
}
