//! An interactive session, with the history that is needed to rewind it.

use std::rc::Rc;

use klamm_node::Timestamp;
use klamm_scenario::report::{Row, json};
use klamm_scenario::{Mistakes, Session, Stage, Unopened, newest};
use klamm_world::World;
use serde_json::{Value, json};

use crate::film;
use crate::request::Open;

/// The source name of submitted steps in error messages.
const NAME: &str = "steps";

pub(crate) struct Play {
    pub(crate) session: Session<Stage>,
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
    pub(crate) fn open(open: Open) -> Result<(Self, Vec<Row>), Unopened> {
        Self::begin(Origin::Text(open))
    }

    /// Starts a session from a past state of a cluster.
    pub(crate) fn fork(world: World) -> Result<Self, Unopened> {
        Ok(Self::begin(Origin::World(Rc::new(world)))?.0)
    }

    fn begin(origin: Origin) -> Result<(Self, Vec<Row>), Unopened> {
        let (session, rows) = match &origin {
            Origin::Text(open) => Session::open(&open.name, &open.text, open.opening())?,
            Origin::World(world) => {
                let mut stage = Stage::of(world.fork().map_err(|error| Unopened::Down(error.to_string()))?);
                stage.watch_network();
                // Keep the time base of the original run.
                (Session::take_over(stage, Timestamp::ZERO, newest(world)), Vec::new())
            }
        };
        Ok((Self { session, origin, texts: Vec::new() }, rows))
    }

    /// Runs a script. An invalid script has no effect and is not recorded.
    pub(crate) fn play(&mut self, text: String) -> Result<Vec<Row>, Mistakes> {
        let rows = self.session.play(NAME, &text)?;
        self.texts.push(text);
        Ok(rows)
    }

    /// Returns a new session in the state after the first `to` scripts, or `None` if fewer were
    /// run.
    pub(crate) fn back(&self, to: usize) -> Option<Result<Self, Unopened>> {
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
    pub(crate) fn outcome(&mut self, rows: &[Row], messages: bool) -> Value {
        let mut outcome = json!({
            "held": rows.iter().all(|row| row.failures.is_empty()),
            "rows": json::rows(rows),
            "state": json::state(&self.session.state()),
            "texts": self.texts(),
        });
        if messages {
            let passed = self.session.passed();
            outcome["messages"] = json!(film::take(self.session.stage(), passed));
        } else {
            // Discard them, so that they do not appear in a later response.
            self.session.stage().take_flights();
        }
        outcome
    }
}
