//! Finds the failure message in the output of a test runner.

use crate::text::truncate;

use crate::supervisor::secrets::SECRETS;

/// The maximum length of a message, in characters.
const MAX_LEN: usize = 200;
/// The maximum number of lines that a message is taken from.
const MAX_LINES: usize = 4;
/// The number of log lines that a process may print between its fatal error and its exit.
const MAX_SHUTDOWN_LINES: usize = 5;
/// The same for an error with a stack trace, which is more likely to be the cause of the exit.
const MAX_LINES_AFTER_TRACE: usize = 100;

/// Returns the first failure that pytest, `cargo test`, `go test`, Jest, Vitest, `node --test`,
/// Maven or Gradle prints, or else the first assertion error, or else Python's last exception, or
/// else the last line.
pub(super) fn failure_message(output: &str) -> Option<String> {
    let output = without_colors(output);
    let lines: Vec<_> = output.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    let after =
        |is_header: fn(&str) -> bool| lines.windows(2).find(|pair| is_header(pair[0])).map(|pair| pair[1]);
    let with_header = |is_header: fn(&str) -> bool| {
        let start = lines.iter().position(|line| is_header(line))?;
        let is_message =
            |line: &&&str| !line.starts_with("at ") && !line.contains(" |") && !line.starts_with("Tests:");
        let message =
            Vec::from_iter(lines[start + 1..].iter().take_while(is_message).take(MAX_LINES).copied());
        Some(format!(
            "{}: {}",
            lines[start].trim_start_matches("● ").trim_end_matches(" FAILED"),
            message.join(" ")
        ))
    };
    let go = || go_failure(output.split_once("--- FAIL: ")?.1);
    let message = (lines.iter().find_map(|line| line.strip_prefix("E  ")))
        .or_else(|| after(is_rust_panic))
        .or_else(|| {
            after(|line| ["[ERROR] Failures:", "[ERROR] Errors:"].contains(&line))
                .map(|line| line.trim_start_matches("[ERROR]"))
        })
        .map(str::to_owned)
        .or_else(go)
        .or_else(|| tap_failure(&lines))
        .or_else(|| with_header(|line| line.starts_with("● ") && line != "● Console"))
        .or_else(|| with_header(|line| line.ends_with(" FAILED") && line.contains(" > ")))
        .or_else(|| {
            let assertion =
                lines.iter().copied().find(|line| line.contains("Assertion") && line.contains("Error"));
            assertion
                .or_else(|| python_exception(&output))
                .or_else(|| lines.last().copied())
                .map(str::to_owned)
        })?;
    Some(message.trim_start().trim_start_matches("AssertionError: ").to_owned())
}

/// Returns the name of the first test that failed in TAP output, and the first line of its error.
fn tap_failure(lines: &[&str]) -> Option<String> {
    let mut lines = lines.iter();
    // A directive after `#` marks a failure that does not count.
    let header = lines.find(|line| line.starts_with("not ok ") && !line.contains(" # "))?;
    let (_, name) = header.split_once(" - ")?;
    let error = match lines.find_map(|line| line.strip_prefix("error: "))? {
        "|-" => lines.next()?.trim_end_matches(':'),
        quoted => quoted.trim_matches('\''),
    };
    Some(format!("{name}: {error}"))
}

fn is_rust_panic(line: &str) -> bool {
    line.starts_with("thread '") && line.contains(" panicked at ")
}

/// Returns the message of the first panic in the output of a Rust test, or the error that it
/// returned.
pub(super) fn rust_failure(output: &str) -> Option<String> {
    let mut lines = output.lines().map(str::trim);
    let line = lines.find(|line| is_rust_panic(line) || line.starts_with("Error: "))?;
    Some(if is_rust_panic(line) { lines.next()? } else { line }.to_owned())
}

/// Returns the message in the output of a Go test that failed: testify's error, a panic, or else
/// the last message. `t.Log` has the same format as `t.Fatal`, which ends the test.
pub(super) fn go_failure(output: &str) -> Option<String> {
    let is_message = |line: &&str| line.split_once(".go:").is_some_and(|(file, _)| !file.contains(' '));
    let lines =
        output.lines().map(str::trim).skip_while(|line| !is_message(line) && !line.starts_with("panic: "));
    let lines: Vec<_> =
        lines.take_while(|line| !line.starts_with("--- ") && !line.starts_with("FAIL")).collect();
    if let Some(start) = lines.iter().position(|line| line.starts_with("Error:")) {
        let error = lines[start..]
            .iter()
            .take_while(|line| !line.starts_with("Test:") && !is_message(line))
            .take(MAX_LINES);
        let explanation = lines[start..]
            .iter()
            .take_while(|line| !is_message(line))
            .find_map(|line| line.strip_prefix("Messages:"));
        let parts = explanation.into_iter().chain(error.map(|line| line.trim_start_matches("Error:")));
        return Some(Vec::from_iter(parts.map(str::trim)).join(" "));
    }
    let panic = lines.iter().copied().find(|line| line.starts_with("panic: "));
    panic.or_else(|| lines.iter().copied().rfind(is_message)).map(str::to_owned)
}

/// Returns a JavaScript error's message.
pub(super) fn without_stack(error: &str) -> String {
    let error = without_colors(error);
    Vec::from_iter(error.lines().take_while(|line| !line.trim_start().starts_with("at "))).join("\n")
}

/// Removes the escape sequences that set colors.
pub(super) fn without_colors(text: &str) -> String {
    let mut parts = text.split("\u{1b}[");
    let first = parts.next().unwrap_or_default();
    let rest = parts.map(|part| part.split_once(char::is_alphabetic).map_or(part, |(_, rest)| rest));
    [first].into_iter().chain(rest).collect()
}

/// Returns the line that ends the last Python traceback.
fn python_exception(output: &str) -> Option<&str> {
    let (_, traceback) = output.rsplit_once("Traceback (most recent call last):")?;
    traceback.lines().find(|line| line.starts_with(char::is_alphabetic))
}

/// Returns the last line that is not empty. It is redacted first, because a truncated secret would
/// not be recognized.
pub(super) fn last_line(output: &str) -> Option<String> {
    let line = output.lines().map(str::trim).rfind(|line| !line.is_empty())?;
    Some(truncate(&SECRETS.text(line), MAX_LEN))
}

/// Returns the error with which a process has exited: its panic or its exception, or else its last
/// line. Most runtimes print a stack trace after the message.
pub(super) fn last_error(output: &str) -> Option<String> {
    let output = without_colors(output);
    let lines =
        Vec::from_iter(output.lines().filter(|line| line.starts_with(|first: char| !first.is_whitespace())));
    let is_exception = |line: &&&str| {
        let name = line.split([':', ' ']).next().unwrap_or_default();
        name.ends_with("Error") || name.ends_with("Exception") || line.starts_with("Caused by: ")
    };
    let go_panic =
        lines.iter().rfind(|line| line.starts_with("panic: ") || line.starts_with("fatal error: "));
    let rust_panic = lines.windows(2).rfind(|pair| is_rust_panic(pair[0])).map(|pair| &pair[1]);
    let exception = lines.iter().rev().take(MAX_SHUTDOWN_LINES + 1).find(is_exception);
    let error = go_panic.or(rust_panic).or(exception).copied();
    last_line(error.or_else(|| exception_with_trace(&output)).unwrap_or(&output))
}

/// Returns the last line that precedes the frames of a JVM or Node.js, or follows those of Python.
fn exception_with_trace(output: &str) -> Option<&str> {
    let lines = Vec::from_iter(output.lines());
    let is_indented = |line: &str| line.starts_with(char::is_whitespace);
    let is_frame = |line: &str, start: &str| is_indented(line) && line.trim_start().starts_with(start);
    let messages = lines.iter().enumerate().rev().filter(|(_, line)| !line.is_empty() && !is_indented(line));
    for (index, line) in messages.take(MAX_LINES_AFTER_TRACE) {
        let mut before = lines[..index].iter().rev().take_while(|line| is_indented(line));
        if lines.get(index + 1).is_some_and(|next| is_frame(next, "at "))
            || before.any(|line| is_frame(line, "File "))
        {
            return Some(line);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn last_error_skips_the_stack_trace_of_each_runtime() {
        for (before, error, after) in [
            ("Traceback (most recent call last):\n  File a.py", "NameError: loger", "%4|TERMINATE|rdkafka"),
            ("started", "Exception in thread \"main\" java.lang.Error: full", "\tat A.main(A.java:3)"),
            ("a.BException: x\n\tat A", "Caused by: java.io.IOException: full", "\tat B\n\t... 3 more"),
            (
                "a.js:1\nthrow e\n^",
                "TypeError: x is null",
                "    at a.js:1 {\n  code: 1\n}\n\nNode.js v20.19.0",
            ),
            ("started", "panic: full", "\ngoroutine 1 [running]:\nmain.main()\n\t/a.go:3\nexit status 2"),
            ("thread 'main' panicked at a.rs:1:1:", "full", "note: run with `RUST_BACKTRACE=1`"),
            (
                "Traceback (most recent call last):\n  File a.py\n    f()",
                "kafka.NoBrokersAvailable",
                "closed",
            ),
            ("Traceback (most recent call last):\n  File a.py", "KeyError: 1", "1\n2\n3\n4\n5\n6\nclosed"),
            ("ERROR Application run failed", "a.Fenced: epoch 1", "\tat A\n1\n2\n3\n4\n5\n6\nclosed"),
            ("KeyError: handled\n1\n2\n3\n4\n5", "giving up", ""),
        ] {
            assert_eq!(last_error(&format!("{before}\n{error}\n{after}\n")).as_deref(), Some(error));
        }
    }

    #[test]
    fn finds_the_assertion_of_each_runner() {
        for (output, expected) in [
            (">   assert a == b\nE       AssertionError: charged twice\nE   more\n1 failed", "charged twice"),
            ("thread 'orders' (7) panicked at a.rs:1:1:\nlost 2\nnote: run with", "lost 2"),
            ("--- FAIL: TestOrders (0.1s)\n    a_test.go:9: lost 2\nFAIL", "a_test.go:9: lost 2"),
            ("--- FAIL: TestA\n a.go:1: sent\n a.go:2: lost\n--- FAIL: TestB\n b.go:3: x", "a.go:2: lost"),
            ("x\norg.opentest4j.AssertionFailedError: 2\n\tat A", "org.opentest4j.AssertionFailedError: 2"),
            ("Traceback (most recent call last):\n  File a.py\nKeyError: 2\nUnclosed client", "KeyError: 2"),
            ("--- FAIL: TestA\n a.go:1: \n \tError Trace:\ta.go:1\n \tError: \ttwice\nFAIL", "twice"),
            (
                "FAIL a.js\n  ● paid once\n\n  Expected: 1\n\nTests: 1 failed\nRan all test suites.",
                "paid once: Expected: 1",
            ),
            (
                "[ERROR] Failures: \n[\u{1b}[1;31mERROR\u{1b}[m]   A.pays:3 expected: <1>\n[INFO]",
                "A.pays:3 expected: <1>",
            ),
            (
                "A > pays() FAILED\n  AssertionFailedError: 1\n    at A.java\nBUILD FAILED",
                "A > pays(): AssertionFailedError: 1",
            ),
            (
                "not ok 3 - pays\n  ---\n  error: |-\n    Not equal:\n  name: 'AssertionError'",
                "pays: Not equal",
            ),
            ("not ok 1 - a # SKIP\n  error: 'x'\nnot ok 2 - pays\n  error: 'twice'\n  ...", "pays: twice"),
            ("first\nlast\n\n", "last"),
        ] {
            assert_eq!(failure_message(output).as_deref(), Some(expected));
        }
        assert_eq!(failure_message("\n"), None);
    }
}
