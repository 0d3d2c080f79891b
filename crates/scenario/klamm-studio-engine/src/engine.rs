//! Dispatches requests.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use klamm_common::{NodeId, Timestamp, TopicPartition};
use klamm_diagnosis::experiment::{self, Experiment};
use klamm_diagnosis::explain::Explain as _;
use klamm_diagnosis::explain::Question;
use klamm_diagnosis::report::views::{About, Why, partition};
use klamm_scenario::backend::Backend as _;
use klamm_scenario::report::json;
use klamm_scenario::syntax::grammar::keywords_json;
use klamm_scenario::{Experiments, IncrementalRunner, OpenError, OpenOptions, ScenarioErrors};
use serde_json::{Value, json};

use crate::recorded::{RecordedRun, ReplayResult};
use crate::request::{Open, Request, options};
use crate::session::InteractiveSession;
use crate::{lookup, playback, scripts, snapshot, step_details};

/// The engine behind the web UI. It handles JSON requests and owns the open sessions.
#[derive(Default)]
pub struct Engine {
    sessions: BTreeMap<u32, InteractiveSession>,
    last_session_id: u32,
    recorded: Option<RecordedRun>,
    runner: IncrementalRunner,
}

/// An error response.
struct ErrorResponse(Value);

impl ErrorResponse {
    fn new(message: impl std::fmt::Display) -> Self {
        Self(json!({ "error": message.to_string() }))
    }
}

impl From<ScenarioErrors> for ErrorResponse {
    fn from(diagnostics: ScenarioErrors) -> Self {
        let errors = error_list(Some(&diagnostics));
        Self(json!({ "error": diagnostics.to_string(), "errors": errors }))
    }
}

impl From<OpenError> for ErrorResponse {
    fn from(error: OpenError) -> Self {
        match error {
            OpenError::Invalid(diagnostics) => diagnostics.into(),
            other => Self::new(other),
        }
    }
}

fn parse_partition(name: &str) -> Result<TopicPartition, ErrorResponse> {
    partition(name).ok_or_else(|| {
        ErrorResponse::new(format!("invalid partition {name:?}: expected a name such as orders-0"))
    })
}

fn question(name: Option<&str>, about: About, group: Option<String>) -> Result<Question, ErrorResponse> {
    match (name, group) {
        (Some(name), None) => Ok(about.question(parse_partition(name)?)),
        (None, Some(group)) => Ok(Question::Group(group.into())),
        _ => Err(ErrorResponse::new("`why` requires either `partition` or `group`")),
    }
}

fn decode_recording(base64: &str) -> Result<Vec<u8>, ErrorResponse> {
    let file = STANDARD.decode(base64.trim());
    file.map_err(|error| ErrorResponse::new(format!("the recording is not valid base64: {error}")))
}

fn error_list(diagnostics: Option<&ScenarioErrors>) -> Value {
    json::diagnostics(diagnostics)["errors"].take()
}

impl Engine {
    /// Handles a request. The crate's `README.md` documents the requests and responses.
    pub fn handle(&mut self, request: &str) -> String {
        let parsed = serde_json::from_str(request)
            .map_err(|error| ErrorResponse::new(format!("invalid request: {error}")));
        match parsed.and_then(|request| self.dispatch(request)) {
            Ok(response) | Err(ErrorResponse(response)) => response.to_string(),
        }
    }

    fn dispatch(&mut self, request: Request) -> Result<Value, ErrorResponse> {
        Ok(match request {
            Request::Run { name, text, seed, base, always_experiment } => {
                let mut options = options(seed);
                if always_experiment {
                    options.experiments = Experiments::Always;
                }
                scripts::run(&mut self.runner, &name, &text, base.as_deref(), options)
            }
            Request::Check { name, text } => {
                let errors = error_list(klamm_scenario::check(&name, &text).err().as_ref());
                json!({ "errors": errors })
            }
            Request::Open(open) => self.open(&open)?,
            Request::Play { session, text, messages } => {
                let interactive = self.session_mut(session)?;
                let entries = interactive.run_script(&text)?;
                interactive.outcome(&entries, messages)
            }
            Request::Look { session } => {
                let session = &mut self.session_mut(session)?.session;
                let elapsed = session.elapsed();
                json!(session.backend().with_world(|world| snapshot::snapshot(world, elapsed)))
            }
            Request::Why { session, partition, about, group, observe_only } => {
                let name = partition.clone().or_else(|| group.clone()).unwrap_or_default();
                let question = question(partition.as_deref(), about, group)?;
                let backend = self.session_mut(session)?.session.backend();
                let response = backend.with_world(|world| world.why(&question)).flatten();
                let unknown = || {
                    ErrorResponse::new(format!(
                        "session {session} has no partition or group {name:?}; use `look` to list them"
                    ))
                };
                let mut explanation = response.ok_or_else(unknown)?;
                if !observe_only {
                    let experiment = backend.with_world(|world| Experiment::prepare(world, &question, None));
                    explanation.reasons.extend(experiment::reasons(experiment.flatten()));
                }
                json!(Why::from(explanation))
            }
            Request::Moment { name, text, seed, run, step } => {
                let steps = step.saturating_add(1);
                let opening = OpenOptions { options: options(seed), run, steps, skip: step };
                let (mut session, _) = self.runner.open(&name, &text, opening)?;
                let elapsed = session.elapsed();
                step_details::details(session.backend(), elapsed)
            }
            Request::Playback { name, text, seed, run, step, partitions, subject } => {
                let opening =
                    OpenOptions { options: options(seed), run, steps: step.saturating_add(1), skip: step };
                let partitions: Result<Vec<_>, _> =
                    partitions.iter().map(|name| parse_partition(name)).collect();
                let played = playback::play(&mut self.runner, &name, &text, opening, &partitions?, subject)?;
                played.ok_or_else(|| ErrorResponse::new(format!("the run ends before step {step}")))?
            }
            Request::Lookup { session, partition, broker, offset } => {
                let partition = parse_partition(&partition)?;
                let backend = self.session_mut(session)?.session.backend();
                let found =
                    backend.with_world(|world| world.look_up_offset(NodeId(broker), &partition, offset));
                json!({ "lookup": found.flatten().as_ref().map(lookup::render) })
            }
            Request::Replay { name, recording, ends } => {
                let file = decode_recording(&recording)?;
                let (recorded, ReplayResult { report, notes, clients }) =
                    RecordedRun::replay(&name, &file, &ends).map_err(ErrorResponse::new)?;
                let mut response = json::render(&[report]);
                response["notes"] = json!(notes);
                response["clients"] = json!(clients);
                // Keep only one recording, because it can use much memory.
                self.recorded = Some(recorded);
                response
            }
            Request::Fork { step, messages } => {
                let recorded = self.recorded.as_ref();
                let recorded = recorded
                    .ok_or_else(|| ErrorResponse::new("no recording is loaded; load one with `replay`"))?;
                let mut world = recorded.world_at(step, messages).map_err(ErrorResponse::new)?;
                let flights = world.take_captured_messages();
                let mut interactive = InteractiveSession::fork(&world)?;
                let mut outcome = interactive.outcome(&[], false);
                if messages {
                    outcome["messages"] =
                        json!(klamm_diagnosis::report::views::messages(&flights, Timestamp::ZERO));
                }
                self.insert_session(interactive, outcome)
            }
            Request::Close { session } => {
                self.session_mut(session)?;
                self.sessions.remove(&session);
                json!({})
            }
            Request::Words => json!({ "words": keywords_json() }),
        })
    }

    fn open(&mut self, open: &Open) -> Result<Value, ErrorResponse> {
        let (mut interactive, entries) = InteractiveSession::open(&mut self.runner, open)?;
        let outcome = interactive.outcome(&entries, open.messages);
        Ok(self.insert_session(interactive, outcome))
    }

    /// Stores a session and adds its id to the response.
    fn insert_session(&mut self, interactive: InteractiveSession, mut outcome: Value) -> Value {
        self.last_session_id += 1;
        self.sessions.insert(self.last_session_id, interactive);
        outcome["session"] = self.last_session_id.into();
        outcome
    }

    fn session_mut(&mut self, session: u32) -> Result<&mut InteractiveSession, ErrorResponse> {
        let message = || format!("unknown session {session}; create one with `open`");
        self.sessions.get_mut(&session).ok_or_else(|| ErrorResponse::new(message()))
    }
}
