//! An interactive session, with the history that is needed to rewind it.

use std::rc::Rc;

use klamm_common::Timestamp;
use klamm_scenario::report::{TimelineEntry, json};
use klamm_scenario::{
    IncrementalRunner, OpenError, ScenarioErrors, Session, SimulatedBackend, records_per_log,
};
use klamm_world::World;
use serde_json::{Value, json};

use crate::messages;
use crate::request::Open;

/// The source name of submitted steps in error messages.
const SOURCE_NAME: &str = "steps";

pub(crate) struct InteractiveSession {
    pub(crate) session: Session<SimulatedBackend>,
    origin: Origin,
    /// The scripts that were run, in order. Running them again reproduces the cluster.
    script_count: Vec<String>,
}

/// The starting point of a session.
#[derive(Clone)]
enum Origin {
    Script(Open),
    /// A past state of another cluster.
    World(Rc<World>),
}

impl InteractiveSession {
    pub(crate) fn open(
        runner: &mut IncrementalRunner,
        open: Open,
    ) -> Result<(Self, Vec<TimelineEntry>), OpenError> {
        Self::start(runner, Origin::Script(open))
    }

    /// Starts a session from a past state of a cluster.
    pub(crate) fn fork(world: World) -> Result<Self, OpenError> {
        Ok(Self::start(&mut IncrementalRunner::default(), Origin::World(Rc::new(world)))?.0)
    }

    fn start(
        runner: &mut IncrementalRunner,
        origin: Origin,
    ) -> Result<(Self, Vec<TimelineEntry>), OpenError> {
        let (session, entries) = match &origin {
            Origin::Script(open) => runner.open(&open.name, &open.text, open.open_options())?,
            Origin::World(world) => {
                let mut backend = SimulatedBackend::from_world(
                    world.fork().map_err(|error| OpenError::SetupFailed(error.to_string()))?,
                );
                backend.capture_messages();
                // Keep the time base of the original run.
                (Session::attach(backend, Timestamp::ZERO, records_per_log(world)), Vec::new())
            }
        };
        Ok((Self { session, origin, script_count: Vec::new() }, entries))
    }

    /// Runs a script. An invalid script has no effect and is not recorded.
    pub(crate) fn run_script(&mut self, text: String) -> Result<Vec<TimelineEntry>, ScenarioErrors> {
        let entries = self.session.run_steps(SOURCE_NAME, &text)?;
        self.script_count.push(text);
        Ok(entries)
    }

    /// Returns a new session in the state after the first `to` scripts, or `None` if fewer were
    /// run.
    pub(crate) fn rewind(&self, to: usize) -> Option<Result<Self, OpenError>> {
        let scripts = self.script_count.get(..to)?;
        let replay = || {
            let (mut interactive, _) = Self::start(&mut IncrementalRunner::default(), self.origin.clone())?;
            for text in scripts {
                interactive.run_script(text.clone())?;
            }
            Ok(interactive)
        };
        Some(replay())
    }

    pub(crate) const fn script_count(&self) -> usize {
        self.script_count.len()
    }

    /// Builds the response for steps that have run: their timeline entries and the cluster state.
    /// With `messages`, includes the captured network messages.
    pub(crate) fn outcome(&mut self, entries: &[TimelineEntry], messages: bool) -> Value {
        let passed = entries.iter().all(|entry| entry.failures.is_empty());
        let mut outcome = json!({
            "passed": passed,
            "rows": json::entries(entries),
            "state": json::state(&self.session.state()),
            "texts": self.script_count(),
        });
        if messages {
            let elapsed = self.session.elapsed();
            outcome["messages"] = json!(messages::take(self.session.backend(), elapsed));
        } else {
            // Discard them, so that they do not appear in a later response.
            self.session.backend().take_captured_messages();
        }
        outcome
    }
}
