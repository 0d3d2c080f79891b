//! Endpoints that run steps and expectations written in the scenario language.

use std::borrow::Cow;
use std::collections::BTreeMap;

use hyper::StatusCode;
use klamm_scenario::Value::{Flag, Int, Real, Text};
use klamm_scenario::report::{self, Failure, UnfiredFault, json, text};
use klamm_scenario::{Line, Scenario, ScenarioErrors, Session, syntax};
use klamm_scenario_live::application::play_in_test;
use klamm_server::Server;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

use super::timeline_entry::TimelineEntry;
use crate::error::ApiError;
use crate::route::{Route, get, post};
use crate::{grammar, wait};

/// The steps to run.
#[derive(Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct Steps {
    pub(crate) steps: Script,
}

/// Steps in scenario syntax or as JSON objects.
#[derive(Debug, JsonSchema)]
#[schemars(untagged)]
pub(crate) enum Script {
    /// Lines in scenario syntax.
    Text(String),
    /// A list of steps as JSON objects, whose strings need no scenario quoting.
    Lines(Vec<Step>),
    /// A single step as a JSON object.
    Line(Step),
}

/// Implemented by hand, because serde's error for an untagged enum does not report what is invalid
/// inside a variant.
impl<'de> Deserialize<'de> for Script {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let script = match Value::deserialize(deserializer)? {
            Value::String(text) => Ok(Self::Text(text)),
            lines @ Value::Array(_) => serde_json::from_value(lines).map(Self::Lines),
            line @ Value::Object(_) => serde_json::from_value(line).map(Self::Line),
            _ => Err(Error::custom(
                "steps must be a string, or objects such as {\"keyword\": \"crash\", \"args\": [1]}",
            )),
        };
        script.map_err(Error::custom)
    }
}

/// A line of the scenario language as a JSON object.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Step {
    /// The keyword, such as `crash`, `produce` or `expect`.
    #[serde(deserialize_with = "keyword")]
    keyword: String,
    /// The positional arguments, in order.
    #[serde(default)]
    args: Vec<Scalar>,
    /// The named properties.
    #[serde(default)]
    props: BTreeMap<String, Scalar>,
    /// The nested lines.
    #[serde(default)]
    block: Vec<Self>,
}

/// Refers to the generated schema, in which each keyword has its own variant.
impl JsonSchema for Step {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        grammar::STEP.into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        grammar::schema_ref(grammar::STEP).try_into().unwrap_or_default()
    }
}

/// Deserializes a keyword. Other characters are rejected, because they could turn the line into a
/// comment when it is rendered as scenario text.
fn keyword<'de, D: Deserializer<'de>>(deserializer: D) -> Result<String, D::Error> {
    let keyword = String::deserialize(deserializer)?;
    if !keyword.is_empty() && keyword.chars().all(|c| c.is_ascii_alphabetic() || c == '-') {
        return Ok(keyword);
    }
    Err(Error::custom(format!(
        "invalid step keyword {keyword:?}; expected a keyword such as crash, with its arguments in `args`"
    )))
}

/// An argument or property value. A duration is a string with a unit, such as `10s`.
#[derive(Debug)]
struct Scalar(klamm_scenario::Value);

impl<'de> Deserialize<'de> for Scalar {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let value = Value::deserialize(deserializer)?;
        let scalar = match &value {
            Value::Bool(flag) => Some(Flag(*flag)),
            Value::String(text) => Some(Text(text.clone())),
            Value::Number(number) => number.as_i64().map(Int).or_else(|| number.as_f64().map(Real)),
            _ => None,
        };
        let message = || format!("a step value must be a string, a number or a boolean, got {value}");
        scalar.map(Self).ok_or_else(|| Error::custom(message()))
    }
}

impl From<Step> for Line {
    fn from(step: Step) -> Self {
        let line = step.args.into_iter().fold(Self::new(step.keyword), |line, Scalar(value)| line.arg(value));
        let line = step.props.into_iter().fold(line, |line, (name, Scalar(value))| line.prop(name, value));
        step.block.into_iter().map(Self::from).fold(line, Self::child)
    }
}

impl Script {
    /// Returns the steps as scenario text.
    pub(crate) fn text(self) -> String {
        match self {
            Self::Text(text) => text,
            Self::Lines(lines) => to_scenario_text(lines),
            Self::Line(line) => to_scenario_text(vec![line]),
        }
    }
}

fn to_scenario_text(lines: Vec<Step>) -> String {
    Scenario { lines: syntax::convert_durations(lines.into_iter().map(Line::from).collect()) }.to_kdl()
}

/// The result of running steps.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Outcome {
    /// A result for each step that ran, in the format of `klamm scenario run --json`. If a step
    /// failed, it is the last one.
    #[schemars(with = "Vec<TimelineEntry>")]
    #[serde(serialize_with = "serialize_entries")]
    steps: Vec<report::TimelineEntry>,
    /// A human-readable failure message, with the expected and actual values and the events since
    /// the previous step.
    message: Option<String>,
    /// `message` without line numbers, for a caller that generated the steps.
    message_without_lines: Option<String>,
    /// Whether every step succeeded and every expectation passed.
    passed: bool,
}

impl Outcome {
    pub(super) fn from_entries(entries: Vec<report::TimelineEntry>) -> Self {
        let passed = entries.iter().all(|entry| entry.failures.is_empty());
        let failed = failed_step(&entries);
        Self {
            passed,
            message: failed.map(message),
            message_without_lines: failed.map(message_without_lines),
            steps: entries,
        }
    }
}

/// Renders one entry at a time. Each has every partition, and a tree of all would be very large.
fn serialize_entries<S: serde::Serializer>(
    entries: &[report::TimelineEntry],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(entries.chunks(1).flat_map(json::entries))
}

/// Returns the last step if it failed.
fn failed_step(entries: &[report::TimelineEntry]) -> Option<&report::TimelineEntry> {
    entries.last().filter(|entry| !entry.failures.is_empty())
}

fn message(failed: &report::TimelineEntry) -> String {
    text::entries(std::slice::from_ref(failed)).trim_end().to_owned()
}

fn message_without_lines(failed: &report::TimelineEntry) -> String {
    message(&report::TimelineEntry { line: 0, ..failed.clone() })
}

/// Returns an error if a step that injects a fault failed.
pub(super) fn check_injected(entries: &[report::TimelineEntry]) -> Result<(), ApiError> {
    let Some(failed) = failed_step(entries) else { return Ok(()) };
    let mut error = ApiError::conflict("IMPOSSIBLE", message(failed));
    error.message_without_lines = Some(message_without_lines(failed));
    Err(error)
}

pub(super) fn invalid_steps_error(errors: &ScenarioErrors) -> ApiError {
    let mut error = ApiError::new(
        StatusCode::UNPROCESSABLE_ENTITY,
        "INVALID_STEPS",
        errors.render(false).trim().to_owned(),
    );
    error.errors = Some(Box::new(json::diagnostics([errors])["errors"].take()));
    error
}

/// A failed check.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub(super) struct FailedCheck {
    /// The subject of the check.
    what: String,
    expected: String,
    actual: String,
    /// The line number of the step. For an unfired fault, that is the step that injected it.
    line: Option<usize>,
    /// The id of the fault that never fired.
    fault_id: Option<u32>,
    /// The name and the description of that fault. Step results do not have it.
    fault: Option<String>,
    /// The reason why no request matched that fault, if known. Step results do not have it.
    reason: Option<String>,
}

/// The result of ending the step session.
#[derive(Debug, Serialize, JsonSchema)]
pub(crate) struct SessionResult {
    /// The faults that never fired.
    failures: Vec<FailedCheck>,
    /// A human-readable description of the failures.
    pub(crate) message: Option<String>,
    /// Whether every fault that was required to fire has fired.
    passed: bool,
}

impl SessionResult {
    fn new(failures: Vec<FailedCheck>) -> Self {
        let line = |FailedCheck { what, expected, actual, .. }: &FailedCheck| {
            format!("{what}\n    expected  {expected}\n    actual    {actual}")
        };
        let lines: Vec<_> = failures.iter().map(line).collect();
        let passed = failures.is_empty();
        Self { passed, message: (!passed).then(|| lines.join("\n")), failures }
    }

    /// Ends the replay of a token's faults, and adds those that never fired to the steps' faults.
    pub(crate) fn with_replayed_faults(unfired: Vec<Failure>, server: &Server) -> Self {
        let replayed = server.end_fault_replay().0.into_iter().map(|step| FailedCheck {
            what: format!("the replayed fault {step}"),
            expected: "it fires".to_owned(),
            actual: "no matching request arrived; explore again for a new token".to_owned(),
            ..FailedCheck::default()
        });
        Self::new(unfired.into_iter().map(FailedCheck::from).chain(replayed).collect())
    }
}

impl From<Failure> for FailedCheck {
    fn from(Failure { subject, expected, actual, unfired, .. }: Failure) -> Self {
        let check = Self { what: subject, expected, actual, ..Self::default() };
        let Some(UnfiredFault { id, line, description, reason }) = unfired else { return check };
        Self { line: Some(line), fault_id: Some(id.0), fault: Some(description), reason, ..check }
    }
}

impl From<Vec<Failure>> for SessionResult {
    fn from(failures: Vec<Failure>) -> Self {
        Self::new(failures.into_iter().map(FailedCheck::from).collect())
    }
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        post(
            ("POST", "/v1/steps"),
            "steps",
            "Runs steps of the scenario language in order, and stops at the first failure.",
            Some("steps"),
            |hosted, request, Steps { steps }: Steps| {
                let text = steps.text();
                let result = hosted.run_steps(request, |session| session.run_steps("steps", &text))?;
                let entries = result.map_err(|errors| invalid_steps_error(&errors))?;
                Ok(Outcome::from_entries(entries))
            },
        ),
        get(
            ("POST", "/v1/steps/play"),
            "playScenario",
            "Plays the steps of the scenario of `--scenario`, once its `application` is ready. Their waits let \
             time pass instead of moving the cluster's clock.",
            |hosted, request| {
                let Some(scenario) = &hosted.scenario else {
                    let message = "the cluster has no scenario to play; start it with the option `scenario`";
                    return Err(ApiError::conflict("IMPOSSIBLE", message));
                };
                let server = hosted.running_server()?;
                let entries =
                    hosted.run_steps(request, |session| play_in_test(&server, session, scenario))?;
                Ok(Outcome::from_entries(entries.map_err(wait::timeout_error)?))
            },
        ),
        get(
            ("POST", "/v1/steps/end"),
            "endSteps",
            "Ends the step session: heals the faults and closes the clients that steps created, and \
             frees their names. Reports the faults that never fired.",
            |hosted, request| {
                let unfired = hosted.run_steps(request, Session::end)?;
                let result = SessionResult::with_replayed_faults(unfired, &hosted.server());
                // A test that fails here requests its findings and its report afterwards.
                if result.passed {
                    hosted.start_session();
                }
                Ok(result)
            },
        ),
    ]
}
