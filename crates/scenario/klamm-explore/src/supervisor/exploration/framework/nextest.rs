//! The options and the status lines of `cargo nextest run`.

use std::ffi::OsString;

use crate::TestCase;

use super::cargo::{LAG_MS, failure_message};
use super::timed_output::Line;
use super::{take_option, take_options};

/// The statuses of an attempt that nextest counts as a pass.
const PASSED: [&str; 4] = ["PASS", "LEAK", "TMPASS", "TIMEOUT-PASS"];

/// Changes the arguments so that nextest prints a line for each test, and runs one test or all.
pub(super) fn adjust(words: &mut Vec<OsString>, test: Option<&str>) {
    take_option(words, &["--status-level", "--show-progress"]);
    let Some(name) = test else { return };
    // nextest partitions the tests after it has filtered them, so a single test is always in the
    // first partition.
    take_option(words, &["--partition"]);
    let mut filterset = format!("test(={})", escape(name));
    // A second filterset would add to the command's own, instead of narrowing them.
    let own = take_filtersets(words);
    if !own.is_empty() {
        filterset = format!("(({}))&{filterset}", own.join(")|("));
    }
    let end = words.iter().position(|word| word == "--").unwrap_or(words.len());
    words.insert(end, format!("--filterset={filterset}").into());
}

fn take_filtersets(words: &mut Vec<OsString>) -> Vec<String> {
    let mut filtersets = take_options(words, &["-E", "--filterset", "--filter-expr"]);
    words.retain(|word| {
        let attached = word.to_str().and_then(|word| word.strip_prefix("-E"));
        filtersets.extend(attached.map(str::to_owned));
        attached.is_none()
    });
    filtersets
}

/// Escapes a name for a matcher of a filterset.
fn escape(name: &str) -> String {
    name.replace('\\', r"\\").replace(')', r"\)").replace(',', r"\,")
}

/// The end of an attempt to run a test.
struct StatusLine<'a> {
    status: &'a str,
    duration_ms: u64,
    name: &'a str,
}

impl<'a> StatusLine<'a> {
    /// Parses a line such as `TRY 1 FAIL [   1.093s] (2/4) shop::it NAME`.
    fn parse(text: &'a str) -> Option<Self> {
        let (label, rest) = text.trim_start().split_once(" [")?;
        let (seconds, mut rest) = rest.split_once("s] ")?;
        // The label of a signal without a name ends with its number, as in `ABORT SIG 64`.
        let status = label.rsplit(' ').find(|word| word.starts_with(|c: char| c.is_ascii_uppercase()))?;
        if label.starts_with("SETUP") || ["SLOW", "DELAY"].contains(&status) {
            return None;
        }
        // The iteration of a stress test and the counter are optional.
        for (open, close) in [('[', "] "), ('(', ") ")] {
            if rest.starts_with(open) {
                rest = rest.split_once(close)?.1;
            }
        }
        let (_binary, name) = rest.split_once(' ')?;
        Some(Self { status, duration_ms: seconds.trim().replace('.', "").parse().ok()?, name })
    }
}

pub(super) fn cases(lines: &[Line]) -> Vec<TestCase> {
    let mut tests: Vec<TestCase> = Vec::new();
    for Line { text, at_ms } in lines {
        let Some(StatusLine { status, duration_ms, name }) = StatusLine::parse(text) else { continue };
        if status == "Summary" {
            break;
        }
        // A retry gets no fault, so the first attempt counts.
        let is_retry = tests.iter().any(|test| test.id == name && test.failure.is_some());
        if !is_retry {
            tests.push(TestCase {
                id: name.to_owned(),
                started_ms: at_ms.saturating_sub(duration_ms + LAG_MS),
                ended_ms: *at_ms,
                failure: (!PASSED.contains(&status)).then(|| failure_message(lines, name)),
                ..TestCase::default()
            });
        }
    }
    tests
}
