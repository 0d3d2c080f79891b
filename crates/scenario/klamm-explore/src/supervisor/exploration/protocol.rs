//! Runs tests through the framework that has started this process. The messages are described in
//! `crates/scenario/klamm-explore/PROTOCOL.md`.

use std::time::Instant;

use crate::{Ending, Error, Event, Job, Runner, TestCase, TestResult};
use serde_json::{Value, json};

use super::progress::Progress;
use crate::supervisor::{output, virtual_time};

/// Sends each job to stdout, and reads its result from stdin.
pub struct PipeRunner(Progress);

impl Default for PipeRunner {
    fn default() -> Self {
        Self(Progress::without_bar())
    }
}

impl Runner for PipeRunner {
    fn run(&self, job: &Job<'_>) -> Result<TestResult, Error> {
        let (started, mut line) = (Instant::now(), String::new());
        let is_sent = output::line(&request(job).to_string()).is_ok() && output::ensure_open().is_ok();
        if !is_sent || !std::io::stdin().read_line(&mut line).is_ok_and(|length| length > 0) {
            return Err(Error::new("the test framework closed its pipe before it returned a result"));
        }
        let invalid = || {
            Error::new(
                "the test framework's response is invalid; use the same version of klamm and its package",
            )
        };
        let response: Value =
            serde_json::from_str(&line).ok().filter(Value::is_object).ok_or_else(invalid)?;
        let output = response["output"].as_str().unwrap_or_default().to_owned();
        if let Some(message) = text(&response["error"]) {
            return Err(Error { message, output });
        }
        let tests = response["tests"].as_array().into_iter().flatten().map(test_case);
        Ok(TestResult {
            ending: text(&response["failure"]).map_or(Ending::Passed, Ending::Failed),
            duration: started.elapsed(),
            tests: tests.collect::<Option<_>>().ok_or_else(invalid)?,
            output,
            ..TestResult::default()
        })
    }

    fn is_virtual(&self) -> bool {
        virtual_time::is_entered()
    }

    fn real_time(&self) -> Instant {
        virtual_time::real_now()
    }

    fn report(&self, event: Event<'_>) {
        self.0.report(event);
    }
}

/// Returns the message that requests a run.
pub(super) fn request(job: &Job<'_>) -> Value {
    json!({ "run": { "test": job.test, "directory": job.dir.to_string_lossy() } })
}

/// Parses an element of `tests`.
pub(super) fn test_case(test: &Value) -> Option<TestCase> {
    Some(TestCase {
        id: test["id"].as_str()?.to_owned(),
        parents: test["parents"].as_array().into_iter().flatten().filter_map(text).collect(),
        started_ms: test["started_ms"].as_u64()?,
        ended_ms: test["ended_ms"].as_u64()?,
        failure: text(&test["failure"]),
        failed_ms: test["failed_ms"].as_u64(),
        is_skipped: test["skipped"] == true,
    })
}

/// Returns a field that is not null. A failure of an unexpected type must not count as a pass.
fn text(value: &Value) -> Option<String> {
    (!value.is_null()).then(|| value.as_str().map_or_else(|| value.to_string(), str::to_owned))
}
