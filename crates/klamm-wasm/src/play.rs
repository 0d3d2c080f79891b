//! An interactive session, with the history that is needed to rewind it.

use std::rc::Rc;

use klamm_node::Timestamp;
use klamm_scenario::report::{TimelineEntry, json};
use klamm_scenario::{ScenarioErrors, Session, SimulatedBackend, OpenError, records_per_log};
use klamm_world::World;
use serde_json::{Value, json};

use crate::film;
use crate::request::Open;

/// The source name of submitted steps in error messages.
const NAME: &str = "steps";

pub(crate) struct Play {
    pub(crate) session: Session<SimulatedBackend>,
    origin: Origin,
    /// The scripts that were run, in order. Running them again reproduces the cluster.
    texts: Vec<String>,
}

/// The starting point of a session.
#[derive(Clone)]
enum Origin {
    Text(Open),
    /// A past state of another cluster.
    World(Rc<World>),
}

impl Play {
    pub(crate) fn open(open: Open) -> Result<(Self, Vec<TimelineEntry>), OpenError> {
        Self::begin(Origin::Text(open))
    }

    /// Starts a session from a past state of a cluster.
    pub(crate) fn fork(world: World) -> Result<Self, OpenError> {
        Ok(Self::begin(Origin::World(Rc::new(world)))?.0)
    }

    fn begin(origin: Origin) -> Result<(Self, Vec<TimelineEntry>), OpenError> {
        let (session, rows) = match &origin {
            Origin::Text(open) => Session::open(&open.name, &open.text, open.opening())?,
            Origin::World(world) => {
                let mut stage = SimulatedBackend::from_world(world.fork().map_err(|error| OpenError::SetupFailed(error.to_string()))?);
                stage.capture_messages();
                // Keep the time base of the original run.
                (Session::attach(stage, Timestamp::ZERO, records_per_log(world)), Vec::new())
            }
        };
        Ok((Self { session, origin, texts: Vec::new() }, rows))
    }

    /// Runs a script. An invalid script has no effect and is not recorded.
    pub(crate) fn play(&mut self, text: String) -> Result<Vec<TimelineEntry>, ScenarioErrors> {
        let rows = self.session.run_steps(NAME, &text)?;
        self.texts.push(text);
        Ok(rows)
    }

    /// Returns a new session in the state after the first `to` scripts, or `None` if fewer were
    /// run.
    pub(crate) fn back(&self, to: usize) -> Option<Result<Self, OpenError>> {
        let texts = self.texts.get(..to)?;
        let again = || {
            let (mut play, _) = Self::begin(self.origin.clone())?;
            for text in texts {
                play.play(text.clone())?;
            }
            Ok(play)
        };
        Some(again())
    }

    pub(crate) const fn texts(&self) -> usize {
        self.texts.len()
    }

    /// Builds the response for steps that have run: their timeline entries and the cluster state.
    /// With `messages`, includes the captured network messages.
    pub(crate) fn outcome(&mut self, rows: &[TimelineEntry], messages: bool) -> Value {
        let mut outcome = json!({
            "held": rows.iter().all(|row| row.failures.is_empty()),
            "rows": json::entries(rows),
            "state": json::state(&self.session.state()),
            "texts": self.texts(),
        });
        if messages {
            let passed = self.session.elapsed();
            outcome["messages"] = json!(film::take(self.session.backend(), passed));
        } else {
            // Discard them, so that they do not appear in a later response.
            self.session.backend().take_captured_messages();
        }
        outcome
    }
}
