//! Runs the client commands of the `klamm` binary.

use std::io::{Seek as _, Write as _};
use std::process::Command;

use klamm_tests::{TIMEOUT, wait_until};
use serde_json::Value;

/// The result of a command.
#[derive(Debug)]
pub(super) struct Output {
    pub(super) code: Option<i32>,
    pub(super) stdout: String,
    pub(super) stderr: String,
}

impl Output {
    /// Parses the standard output, which must be one JSON value.
    #[track_caller]
    pub(super) fn json(&self) -> Value {
        serde_json::from_str(&self.stdout).unwrap_or_else(|_| panic!("{self:?}"))
    }

    /// Returns the standard output of a command that must have succeeded.
    #[track_caller]
    pub(super) fn success(self) -> String {
        assert_eq!((self.code, self.stderr.as_str()), (Some(0), ""), "{}", self.stdout);
        self.stdout
    }
}

/// Runs a command, whose arguments are separated by spaces.
pub(super) fn klamm(bootstrap: &str, arguments: &str) -> Output {
    klamm_with_stdin(bootstrap, arguments, "")
}

pub(super) fn klamm_with_stdin(bootstrap: &str, arguments: &str, input: &str) -> Output {
    let mut stdin = tempfile::tempfile().unwrap();
    stdin.write_all(input.as_bytes()).unwrap();
    stdin.rewind().unwrap();
    let mut command = Command::new(klamm_tests::serve::binary().unwrap());
    let output = command
        .args(arguments.split(' '))
        .args(["--bootstrap-server", bootstrap])
        .stdin(stdin)
        .output()
        .unwrap();
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).unwrap();
    Output { code: output.status.code(), stdout: text(output.stdout), stderr: text(output.stderr) }
}

/// Returns the doctor's JSON report. `duration` is the value of `--for`, and may be followed by
/// other options.
#[track_caller]
pub(super) fn report(bootstrap: &str, duration: &str) -> Value {
    klamm(bootstrap, &format!("doctor --json --timeout 30s --for {duration}")).json()
}

/// Repeats the doctor until it has a finding of this kind, and returns the report.
#[track_caller]
pub(super) fn report_with(bootstrap: &str, duration: &str, kind: &str) -> Value {
    let mut last = Value::Null;
    let found = wait_until(TIMEOUT, || {
        last = report(bootstrap, duration);
        kinds(&last).contains(&kind).then_some(())
    });
    assert!(found.is_some(), "no {kind} in {last:#}");
    last
}

pub(super) fn kinds(report: &Value) -> Vec<&str> {
    report["findings"].as_array().unwrap().iter().map(|finding| finding["kind"].as_str().unwrap()).collect()
}

#[track_caller]
pub(super) fn finding<'a>(report: &'a Value, kind: &str) -> &'a Value {
    let mut findings = report["findings"].as_array().unwrap().iter();
    findings.find(|finding| finding["kind"] == kind).unwrap_or_else(|| panic!("no {kind} in {report:#}"))
}

/// Returns the subjects of a finding as `NAME: DETAIL`.
#[track_caller]
pub(super) fn subjects(report: &Value, kind: &str) -> Vec<String> {
    pairs(&finding(report, kind)["subjects"], "name", "detail")
}

/// Returns the skipped checks as `WHAT: WHY`.
pub(super) fn gaps(report: &Value) -> Vec<String> {
    pairs(&report["skipped_checks"], "what", "why")
}

fn pairs(list: &Value, first: &str, second: &str) -> Vec<String> {
    let pair =
        |item: &Value| format!("{}: {}", item[first].as_str().unwrap(), item[second].as_str().unwrap());
    list.as_array().unwrap().iter().map(pair).collect()
}
