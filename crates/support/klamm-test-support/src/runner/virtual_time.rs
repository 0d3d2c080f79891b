//! Runs a test in virtual time, which applies to a whole process.
//!
//! The test starts its own executable again with only itself selected. That child writes the test's
//! output and then its verdict to a pipe, between records that separate them from the harness's
//! own output.

use std::io::{self, BufRead as _, BufReader, PipeReader, Read as _, Write as _};
use std::process::{Child, Stdio};
use std::{env, thread};

use super::{Verdict, panic_text};
use crate::harness::{ignored_test_options, is_test_thread, print_uncaptured};

/// The variable with the name of the test that a child runs.
const CHILD_VARIABLE: &str = "KLAMM_VIRTUAL_TIME_TEST";

/// The start of a record, which continues to the end of the line.
const RECORD: &str = "\0klamm-test:";
const STARTED: &str = "started";
/// The record's prefix for a line that the harness must not capture.
const WARNING: &str = "warning ";
const PASSED: &str = "passed";
const FAILED: &str = "failed";
/// The record's prefix for a panic. The length of its text follows, and the text after the line.
const PANICKED: &str = "panicked ";

/// Runs `test` in virtual time or, if that is unavailable, in real time.
pub(super) fn run(test: impl FnOnce() -> Verdict) -> Verdict {
    let name = thread::current().name().unwrap_or_default().to_owned();
    if is_child() {
        run_as_child(test);
    }
    if klamm_virtual_time::skipped().is_some() {
        return test();
    }
    match start_child(&name) {
        Ok((child, output)) => supervise(child, output),
        Err(reason) => {
            announce_real_time(&name, &reason);
            test()
        }
    }
}

/// Returns `true` if this process was started to run the current test.
pub(super) fn is_child() -> bool {
    env::var_os(CHILD_VARIABLE).is_some_and(|child| child == thread::current().name().unwrap_or_default())
}

/// Writes past the harness's capture, because it explains why a passing test is slow.
fn announce_real_time(test: &str, reason: &str) {
    print_uncaptured(&format!(
        "klamm: {test} runs in real time, because virtual time is unavailable: {reason}"
    ));
}

fn start_child(name: &str) -> Result<(Child, PipeReader), String> {
    if !is_test_thread() {
        return Err("the test does not run in the standard harness".to_owned());
    }
    let mut command = klamm_virtual_time::current_program().map_err(|reason| reason.to_string())?;
    // With one thread, the harness prints nothing while the test runs.
    command
        .args(["--exact", name, "--nocapture", "--test-threads=1"])
        .args(ignored_test_options())
        .env(CHILD_VARIABLE, name);
    let mut spawn = || {
        let (output, writer) = io::pipe()?;
        // Time is not skipped while a process can read from a terminal.
        let child = command.stdin(Stdio::null()).stdout(writer.try_clone()?).stderr(writer).spawn()?;
        io::Result::Ok((child, output))
    };
    spawn().map_err(|error| format!("cannot start the test's executable again: {error}"))
}

fn supervise(mut child: Child, output: PipeReader) -> Verdict {
    let verdict = relay(BufReader::new(output));
    if verdict.is_err() {
        // The child may be blocked on the pipe. An error means that it has exited.
        let _ = child.kill();
    }
    match (verdict, child.wait()) {
        (Ok(Some(verdict)), _) => verdict,
        (Ok(None), Ok(status)) => {
            Verdict::fail(&format!("the test's process ended without a result, with {status}"))
        }
        (Err(error), _) | (_, Err(error)) => Verdict::fail(&format!("lost the test's process: {error}")),
    }
}

/// Prints the test's output, which the harness captures. Returns the verdict, if the child sent
/// one.
fn relay(mut output: BufReader<PipeReader>) -> io::Result<Option<Verdict>> {
    // The harness's output, which matters only if the test never starts.
    let mut before_start = Some(String::new());
    let mut line = Vec::new();
    while output.read_until(b'\n', &mut line)? > 0 {
        let bytes = std::mem::take(&mut line);
        let text = String::from_utf8_lossy(&bytes);
        let (text, record) = text.split_once(RECORD).unwrap_or((&text, ""));
        match &mut before_start {
            Some(before_start) => before_start.push_str(text),
            None => eprint!("{text}"),
        }
        let record = record.trim_end();
        if let Some(reason) = record.strip_prefix(STARTED) {
            before_start = None;
            if !reason.is_empty() {
                announce_real_time(thread::current().name().unwrap_or_default(), reason.trim_start());
            }
        } else if let Some(line) = record.strip_prefix(WARNING) {
            print_uncaptured(line);
        } else if record == PASSED {
            return Ok(Some(Verdict::Passed));
        } else if record == FAILED {
            return Ok(Some(Verdict::Failed));
        } else if let Some(length) = record.strip_prefix(PANICKED) {
            let mut text = vec![0; length.parse().map_err(io::Error::other)?];
            output.read_exact(&mut text)?;
            return Ok(Some(Verdict::Panicked(Box::new(String::from_utf8_lossy(&text).into_owned()))));
        }
    }
    eprint!("{}", before_start.unwrap_or_default());
    Ok(None)
}

/// Runs the test, sends its verdict, and exits before the harness prints its summary.
fn run_as_child(test: impl FnOnce() -> Verdict) -> ! {
    // The record has the reason if the child is in real time.
    let reason = klamm_virtual_time::startup_error().map(|reason| reason.to_string());
    send(&format!("{RECORD}{STARTED} {}\n", reason.unwrap_or_default()));
    send(&match test() {
        Verdict::Passed => format!("{RECORD}{PASSED}\n"),
        Verdict::Failed => format!("{RECORD}{FAILED}\n"),
        Verdict::Panicked(payload) => {
            let text = panic_text(&*payload);
            format!("{RECORD}{PANICKED}{}\n{text}", text.len())
        }
    });
    std::process::exit(0)
}

/// Lets the parent print a warning. Returns `false` if this process is not a child.
pub(crate) fn send_warning_to_parent(line: &str) -> bool {
    let has_parent = is_child();
    if has_parent {
        send(&format!("{RECORD}{WARNING}{}\n", line.replace('\n', " ")));
    }
    has_parent
}

fn send(record: &str) {
    // An error means that the parent has exited.
    let _ = io::stdout().flush();
    let _ = io::stderr().write_all(record.as_bytes());
}
