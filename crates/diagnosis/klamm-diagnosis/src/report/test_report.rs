//! The data of a test report: the recording, the failure, and what the test did to the cluster.

use std::collections::VecDeque;
use std::time::Duration;

use crate::report::history::{DecodedPayloads, RunHistory};
use klamm_common::EventId;
use klamm_common::secrets::Redactor;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::report::PageError;
use crate::report::rerun::Rerun;

/// The maximum number of actions in a report. The latest are kept.
const MAX_ACTIONS: usize = 2_000;
/// The maximum length of an action's description or source line, in characters.
const MAX_CHARS: usize = 500;

/// A line of a test's source code.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct SourceLine {
    file: String,
    line: u32,
    code: Option<String>,
}

impl SourceLine {
    /// Creates a source line. `code` is its text, if that is known.
    pub fn new(file: &str, line: u32, code: Option<&str>) -> Self {
        Self { file: shorten(file), line, code: code.map(shorten) }
    }

    fn redact(&mut self, secrets: &Redactor) {
        self.code = self.code.as_deref().map(|code| secrets.text(code));
    }
}

fn shorten(text: &str) -> String {
    let text = text.trim();
    text.char_indices().nth(MAX_CHARS).map_or_else(|| text.to_owned(), |(at, _)| format!("{}…", &text[..at]))
}

/// A point in a run: the cluster's time, and the number of trace events so far.
pub type RunPosition = (Duration, u64);

/// The calls with which tests have controlled a cluster.
#[derive(Debug, Clone, Default, Serialize)]
pub struct ActionLog {
    actions: VecDeque<Action>,
    #[serde(rename = "omitted_actions")]
    omitted: usize,
}

#[derive(Debug, Clone, Serialize)]
struct Action {
    text: String,
    /// One word for a timeline that has no room for the text.
    label: String,
    source: Option<SourceLine>,
    /// The time in milliseconds, and the number of trace events so far.
    start: (f64, u64),
    end: (f64, u64),
}

impl ActionLog {
    /// Adds an action whose description starts with its verb, such as `crash 1`.
    pub fn push(
        &mut self,
        description: &str,
        source: Option<SourceLine>,
        start: RunPosition,
        end: RunPosition,
    ) {
        let verb = description.split_whitespace().next().unwrap_or_default();
        self.push_labeled(verb, description, source, start, end);
    }

    /// Adds an action that ran from `start` to `end`, with a label of one word. A secret in the
    /// description is removed, and so is the code that set it.
    pub fn push_labeled(
        &mut self,
        label: &str,
        description: &str,
        mut source: Option<SourceLine>,
        start: RunPosition,
        end: RunPosition,
    ) {
        let redacted = Redactor::new().text(description);
        if redacted != description {
            source = source.map(|source| SourceLine { code: None, ..source });
        }
        if self.actions.len() == MAX_ACTIONS {
            self.actions.pop_front();
            self.omitted += 1;
        }
        let position = |(time, event): RunPosition| (time.as_secs_f64() * 1e3, event);
        self.actions.push_back(Action {
            text: shorten(&redacted),
            label: shorten(label),
            source,
            start: position(start),
            end: position(end),
        });
    }

    fn redact(&mut self, secrets: &Redactor) {
        for action in &mut self.actions {
            action.text = secrets.text(&action.text);
            if let Some(source) = &mut action.source {
                source.redact(secrets);
            }
        }
    }
}

/// The schemas of a cluster, as `klamm_server::report_schemas` returns them.
#[derive(Serialize, Deserialize)]
struct Schemas {
    subjects: Value,
    notes: Value,
    /// These reach the web UI as a part of their records.
    #[serde(skip_serializing)]
    payloads: DecodedPayloads,
}

/// The start data of a report. The studio's `start.ts` reads it.
#[derive(Serialize)]
pub(crate) struct ReportStart<'a> {
    engine: &'static str,
    name: &'a str,
    #[serde(rename = "said", skip_serializing_if = "Option::is_none")]
    failure_message: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    source: Option<SourceLine>,
    #[serde(flatten)]
    actions: Option<ActionLog>,
    #[serde(skip_serializing_if = "Option::is_none")]
    schemas: Option<Schemas>,
    #[serde(skip_serializing_if = "Option::is_none")]
    exploration_file: Option<&'a str>,
    since: u64,
    rerun: Rerun<'a>,
    overview: Value,
}

/// The contents of a failed test's report.
#[derive(Debug, Clone, Copy, Default)]
pub struct TestReport<'a> {
    name: &'a str,
    recording: &'a [u8],
    failure_message: Option<&'a str>,
    failure_source: Option<&'a SourceLine>,
    actions: Option<&'a ActionLog>,
    since: u64,
    schemas: Option<&'a str>,
    exploration_file: Option<&'a str>,
    command: &'a [String],
    secrets: Option<&'a Redactor>,
    token: Option<&'a str>,
}

impl<'a> TestReport<'a> {
    /// Creates the report of the named test.
    pub fn new(name: &'a str, recording: &'a [u8]) -> Self {
        Self { name, recording, ..Self::default() }
    }

    /// Sets the failure message, and the line at which the test failed.
    #[must_use]
    pub const fn with_failure(self, message: Option<&'a str>, source: Option<&'a SourceLine>) -> Self {
        Self { failure_message: message, failure_source: source, ..self }
    }

    /// Sets the words of the command that runs the test again.
    #[must_use]
    pub const fn with_command(self, command: &'a [String]) -> Self {
        Self { command, ..self }
    }

    /// Sets the secrets to remove from the report's text, in addition to those of the command.
    #[must_use]
    pub const fn with_secrets(self, secrets: &'a Redactor) -> Self {
        Self { secrets: Some(secrets), ..self }
    }

    /// Sets the replay token of the faults that an exploration injected.
    #[must_use]
    pub const fn with_token(self, token: &'a str) -> Self {
        Self { token: Some(token), ..self }
    }

    /// Sets the test's actions.
    #[must_use]
    pub const fn with_actions(self, actions: &'a ActionLog) -> Self {
        Self { actions: Some(actions), ..self }
    }

    /// Sets the last trace event of the earlier tests on the same cluster. Their findings are
    /// omitted.
    #[must_use]
    pub const fn with_since(self, since: u64) -> Self {
        Self { since, ..self }
    }

    /// Sets the subjects and decoded records, as the JSON from `klamm_server::report_schemas`.
    #[must_use]
    pub const fn with_schemas(self, schemas: Option<&'a str>) -> Self {
        Self { schemas, ..self }
    }

    /// Sets the file name of the exploration's overview, which is in the report's directory.
    #[must_use]
    pub const fn with_exploration_file(self, exploration_file: Option<&'a str>) -> Self {
        Self { exploration_file, ..self }
    }

    /// Replays the recording, and returns the start data. Passes the name and the bytes of each
    /// other part to `emit`.
    pub(crate) fn export(&self, emit: &mut dyn FnMut(&str, &[u8])) -> Result<ReportStart<'a>, PageError> {
        let schemas = self.schemas.map(serde_json::from_str::<Schemas>).transpose();
        let mut schemas =
            schemas.map_err(|error| PageError::Recording(format!("invalid schemas: {error}")))?;
        let payloads = schemas.as_mut().map(|schemas| std::mem::take(&mut schemas.payloads));
        let history = RunHistory::replay(self.recording, EventId(self.since), payloads.unwrap_or_default());
        let history = history.map_err(|error| PageError::Recording(error.to_string()))?;
        let actions = self.actions.into_iter().flat_map(|log| &log.actions);
        let mut locate = Vec::from_iter(actions.flat_map(|action| [action.start, action.end]));
        locate.push((f64::INFINITY, self.since));
        let overview = history.export(&locate, emit);
        let mut secrets = self.secrets.cloned().unwrap_or_default();
        secrets.learn_command(self.command);
        let (mut source, mut actions) = (self.failure_source.cloned(), self.actions.cloned());
        if let Some(source) = &mut source {
            source.redact(&secrets);
        }
        if let Some(actions) = &mut actions {
            actions.redact(&secrets);
        }
        let rerun = Rerun::new(self.recording, secrets.command(self.command), self.token);
        // "Branch from here" and commands such as `klamm replay` read the recording.
        emit("recording", self.recording);
        Ok(ReportStart {
            engine: "recorded",
            name: self.name,
            failure_message: self.failure_message.map(|message| secrets.text(message)),
            source,
            actions,
            schemas,
            exploration_file: self.exploration_file,
            since: self.since,
            rerun: rerun.map_err(|error| PageError::Recording(error.to_string()))?,
            overview,
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const START: RunPosition = (Duration::from_millis(1_500), 7);

    #[test]
    fn action_has_its_source_line_and_positions() {
        let mut actions = ActionLog::default();
        actions.push("crash 1", Some(SourceLine::new("a.py", 3, Some("  crash(1)\n"))), START, START);
        let source = json!({ "file": "a.py", "line": 3, "code": "crash(1)" });
        let action = json!({ "text": "crash 1", "label": "crash", "source": source, "start": [1500.0, 7], "end": [1500.0, 7] });
        assert_eq!(json!(actions), json!({ "actions": [action], "omitted_actions": 0 }));
    }

    #[test]
    fn passwords_are_removed_from_actions() {
        let mut actions = ActionLog::default();
        let source = SourceLine::new("a.py", 3, Some("klamm.alter_user('bob', 'secret')"));
        actions.push("alter-user bob password=secret", Some(source), START, START);
        let json = json!(actions).to_string();
        assert!(json.contains("alter-user bob") && !json.contains("secret"), "{json}");
    }

    #[test]
    fn only_the_latest_actions_are_kept() {
        let mut actions = ActionLog::default();
        for number in 0..=MAX_ACTIONS {
            actions.push(&format!("step {number}"), None, START, START);
        }
        let json = json!(actions);
        assert_eq!((&json["actions"][0]["text"], &json["omitted_actions"]), (&json!("step 1"), &json!(1)));
    }

    #[test]
    fn invalid_recording_is_an_error() {
        let error = TestReport::new("t", b"not a recording").export(&mut |_, _| {}).err().unwrap();
        assert!(error.to_string().starts_with("cannot replay the recording: "), "{error}");
    }
}
