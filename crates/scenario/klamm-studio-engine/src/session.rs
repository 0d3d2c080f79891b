//! An interactive session.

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
}

impl InteractiveSession {
    pub(crate) fn open(
        runner: &mut IncrementalRunner,
        open: &Open,
    ) -> Result<(Self, Vec<TimelineEntry>), OpenError> {
        let (session, entries) = runner.open(&open.name, &open.text, open.open_options())?;
        Ok((Self { session }, entries))
    }

    /// Starts a session from a past state of a cluster.
    pub(crate) fn fork(world: &World) -> Result<Self, OpenError> {
        let fork = world.fork().map_err(|error| OpenError::SetupFailed(error.to_string()))?;
        let mut backend = SimulatedBackend::from_world(fork);
        backend.capture_messages();
        // Keep the time base of the original run.
        Ok(Self { session: Session::attach(backend, Timestamp::ZERO, records_per_log(world)) })
    }

    /// Runs a script. An invalid script has no effect.
    pub(crate) fn run_script(&mut self, text: &str) -> Result<Vec<TimelineEntry>, ScenarioErrors> {
        self.session.run_steps(SOURCE_NAME, text)
    }

    /// Builds the response for steps that have run: their timeline entries and the cluster state.
    /// With `messages`, includes the captured network messages.
    pub(crate) fn outcome(&mut self, entries: &[TimelineEntry], messages: bool) -> Value {
        let passed = entries.iter().all(|entry| entry.failures.is_empty());
        let mut outcome = json!({
            "passed": passed,
            "rows": json::entries(entries),
            "state": json::state(&self.session.state()),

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
