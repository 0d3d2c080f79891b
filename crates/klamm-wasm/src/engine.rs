//! Dispatches requests.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use klamm_node::Timestamp;
use klamm_scenario::report::json;
use klamm_scenario::backend::Backend as _;
use klamm_scenario::{ScenarioErrors, OpenOptions, OpenError};
use klamm_shapes::{About, Why, partition};
use klamm_world::Question;
use serde_json::{Value, json};

use crate::play::Play;
use crate::recorded::{Recorded, Told};
use crate::request::{Open, Request, options};
use crate::texts::Texts;
use crate::{look, words};

/// The engine behind the web UI. It handles JSON requests and owns the open sessions.
#[derive(Default)]
pub struct Engine {
    plays: BTreeMap<u32, Play>,
    last: u32,
    recorded: Option<Recorded>,
    texts: Texts,
}

/// An error response.
struct Refusal(Value);

impl Refusal {
    fn new(message: impl std::fmt::Display) -> Self {
        Self(json!({ "error": message.to_string() }))
    }
}

impl From<ScenarioErrors> for Refusal {
    fn from(mistakes: ScenarioErrors) -> Self {
        Self(json!({ "error": mistakes.to_string(), "mistakes": listed(Some(&mistakes)) }))
    }
}

impl From<OpenError> for Refusal {
    fn from(error: OpenError) -> Self {
        match error {
            OpenError::Invalid(mistakes) => mistakes.into(),
            other => Self::new(other),
        }
    }
}

fn question(name: Option<&str>, about: About, group: Option<String>) -> Result<Question, Refusal> {
    match (name, group) {
        (Some(name), None) => partition(name).map(|at| about.question(at)).ok_or_else(|| {
            Refusal::new(format!("invalid partition {name:?}: expected a name such as orders-0"))
        }),
        (None, Some(group)) => Ok(Question::Group(group.into())),
        _ => Err(Refusal::new("`why` requires either `partition` or `group`")),
    }
}

fn listed(mistakes: Option<&ScenarioErrors>) -> Value {
    json::diagnostics(mistakes)["mistakes"].take()
}

impl Engine {
    /// Handles a request. The crate's `README.md` documents the requests and responses.
    pub fn ask(&mut self, request: &str) -> String {
        let asked =
            serde_json::from_str(request).map_err(|error| Refusal::new(format!("invalid request: {error}")));
        match asked.and_then(|request| self.answer(request)) {
            Ok(answer) | Err(Refusal(answer)) => answer.to_string(),
        }
    }

    fn answer(&mut self, request: Request) -> Result<Value, Refusal> {
        Ok(match request {
            Request::Run { name, text, seed } => self.texts.run(&name, &text, options(seed)),
            Request::Check { name, text } => {
                json!({ "mistakes": listed(klamm_scenario::check(&name, &text).err().as_ref()) })
            }
            Request::Open(open) => self.open(open)?,
            Request::Play { session, text, messages } => {
                let play = self.play(session)?;
                let rows = play.play(text)?;
                play.outcome(&rows, messages)
            }
            Request::Look { session } => {
                let session = &mut self.play(session)?.session;
                let passed = session.elapsed();
                json!(session.backend().with_world(|world| look::look(world, passed)))
            }
            Request::Trace { session, after } => {
                let stage = self.play(session)?.session.backend();
                json!({ "events": stage.with_world(|world| look::trace(world, after)) })
            }
            Request::Why { session, partition, about, group } => {
                let name = partition.clone().or_else(|| group.clone()).unwrap_or_default();
                let question = question(partition.as_deref(), about, group)?;
                let stage = self.play(session)?.session.backend();
                let answer = stage.with_world(|world| world.why(&question)).flatten();
                let unknown = || {
                    Refusal::new(format!(
                        "session {session} has no partition or group {name:?}; use `look` to list them"
                    ))
                };
                json!(Why::from(answer.ok_or_else(unknown)?))
            }
            Request::Moment { name, text, seed, run, step } => {
                let steps = step.saturating_add(1);
                let opening = OpenOptions { options: options(seed), run, steps, last_messages: true };
                self.texts.moment(&name, &text, opening)?
            }
            Request::Replay { name, recording, ends } => {
                let file = STANDARD.decode(recording.trim());
                let file = file
                    .map_err(|error| Refusal::new(format!("the recording is not valid base64: {error}")))?;
                let (recorded, Told { report, notes, clients }) =
                    Recorded::play(&name, &file, &ends).map_err(Refusal::new)?;
                let mut answer = json::render(&[report]);
                answer["notes"] = json!(notes);
                answer["clients"] = json!(clients);
                // Keep only one recording, because it can use much of the browser's memory.
                self.recorded = Some(recorded);
                answer
            }
            Request::Fork { step, messages } => {
                let recorded = self.recorded.as_ref();
                let recorded =
                    recorded.ok_or_else(|| Refusal::new("no recording is loaded; load one with `replay`"))?;
                let mut world = recorded.at(step, messages).map_err(Refusal::new)?;
                let flights = world.take_flights();
                let mut play = Play::fork(world)?;
                let mut outcome = play.outcome(&[], false);
                if messages {
                    outcome["messages"] = json!(klamm_shapes::messages(&flights, Timestamp::ZERO));
                }
                self.keep(play, outcome)
            }
            Request::Back { session, to } => {
                let play = self.play(session)?;
                let texts = play.texts();
                let too_far = || {
                    Refusal::new(format!(
                        "cannot go back to script {to}: session {session} has run only {texts}"
                    ))
                };
                let mut again = play.back(to).ok_or_else(too_far)??;
                let outcome = again.outcome(&[], false);
                self.keep(again, outcome)
            }
            Request::Close { session } => {
                self.play(session)?;
                self.plays.remove(&session);
                json!({})
            }
            Request::Words => words::all(),
        })
    }

    fn open(&mut self, open: Open) -> Result<Value, Refusal> {
        let messages = open.messages;
        let (mut play, rows) = Play::open(open)?;
        let outcome = play.outcome(&rows, messages);
        Ok(self.keep(play, outcome))
    }

    /// Stores a session and adds its id to the response.
    fn keep(&mut self, play: Play, mut outcome: Value) -> Value {
        self.last += 1;
        self.plays.insert(self.last, play);
        outcome["session"] = self.last.into();
        outcome
    }

    fn play(&mut self, session: u32) -> Result<&mut Play, Refusal> {
        let message = || format!("unknown session {session}; create one with `open`");
        self.plays.get_mut(&session).ok_or_else(|| Refusal::new(message()))
    }
}
