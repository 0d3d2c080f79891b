//! `cargo test` and `cargo nextest run`. A test's id is its path, such as `orders::is_paid_once`.
//!
//! Neither has a stable report with times, so the times of their lines are those of the tests.

use std::ffi::OsString;

use crate::TestCase;

use super::timed_output::Line;
use super::{nextest, program, take_option};
use crate::supervisor::exploration::excerpt;

/// The time by which a line may be read after the test has started.
pub(super) const LAG_MS: u64 = 20;

/// The program that runs the tests.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Harness {
    Libtest,
    Nextest,
}

impl Harness {
    /// Recognizes a command that starts with `cargo`.
    pub(super) fn of(command: &[OsString]) -> Option<Self> {
        if program(&command[0]) != "cargo" {
            return None;
        }
        let words = command[1..].iter().filter_map(|word| word.to_str());
        let mut subcommands = words.filter(|word| !word.starts_with(['+', '-']));
        match (subcommands.next()?, subcommands.next()) {
            ("test" | "t", _) => Some(Self::Libtest),
            ("nextest", Some("run" | "r")) => Some(Self::Nextest),
            _ => None,
        }
    }

    /// Returns the variables that make the harness print a line for each test, in a known order.
    pub(super) const fn variables(self) -> &'static [(&'static str, &'static str)] {
        match self {
            Self::Libtest => &[("RUST_TEST_THREADS", "1"), ("CARGO_TERM_QUIET", "false")],
            Self::Nextest => &[("NEXTEST_STATUS_LEVEL", "pass"), ("NEXTEST_SHOW_PROGRESS", "none")],
        }
    }

    /// Returns the arguments after `cargo`, changed so that they run a test or all of them.
    pub(super) fn arguments(self, given: &[OsString], test: Option<&str>) -> Vec<OsString> {
        let mut words = given.to_vec();
        match self {
            Self::Libtest => {
                words.retain(|word| word != "-q" && word != "--quiet");
                take_option(&mut words, &["--test-threads"]);
                take_option(&mut words, &["--format"]);
                if let Some(name) = test {
                    select_in_libtest(&mut words, name);
                }
            }
            Self::Nextest => nextest::adjust(&mut words, test),
        }
        words
    }

    pub(super) fn tests(self, lines: &[Line]) -> Vec<TestCase> {
        match self {
            Self::Libtest => libtest_cases(lines),
            Self::Nextest => nextest::cases(lines),
        }
    }
}

/// Filters add up, so any word of the command that is another test's whole name must be skipped.
fn select_in_libtest(words: &mut Vec<OsString>, name: &str) {
    words.retain(|word| word != "--exact");
    let is_possible_filter = |word: &&OsString| *word != name && !word.to_string_lossy().starts_with('-');
    let filters: Vec<OsString> = words.iter().filter(is_possible_filter).cloned().collect();
    if !words.iter().any(|word| word == "--") {
        words.push("--".into());
    }
    words.extend(["--exact".into(), name.into()]);
    for filter in filters {
        words.extend(["--skip".into(), filter]);
    }
}

/// With one thread, libtest starts the line `test NAME ... ` before it runs the test.
fn libtest_cases(lines: &[Line]) -> Vec<TestCase> {
    let mut tests: Vec<TestCase> = Vec::new();
    let mut running: Option<TestCase> = None;
    for (index, Line { text, at_ms }) in lines.iter().enumerate() {
        let started = text.strip_prefix("test ").and_then(|rest| rest.split_once(" ... "));
        if started.is_some() || text.starts_with("test result: ") || text == "failures:" {
            tests.extend(running.take().map(|test| TestCase { ended_ms: *at_ms, ..test }));
        }
        if let Some((name, _)) = started.filter(|(_, result)| !result.starts_with("ignored")) {
            let id = name.trim_end_matches(" - should panic").to_owned();
            running = Some(TestCase { id, started_ms: at_ms.saturating_sub(LAG_MS), ..TestCase::default() });
        }
        // The last such list of a binary has the names of its failed tests.
        if text == "failures:" {
            for name in lines[index + 1..].iter().map_while(|line| line.text.strip_prefix("    ")) {
                if let Some(test) = tests.iter_mut().rfind(|test| test.id == name) {
                    test.failure = Some(failure_message(lines, name));
                }
            }
        }
    }
    tests.extend(running.map(|test| TestCase { ended_ms: u64::MAX, ..test }));
    tests
}

/// Returns the message of a test's panic, or the error that it returned.
pub(super) fn failure_message(lines: &[Line], name: &str) -> String {
    let (panic, section) = (format!("thread '{name}'"), format!("---- {name} stdout"));
    let start = lines.iter().position(|line| line.text.trim_start().starts_with(&panic));
    let start = start.or_else(|| lines.iter().position(|line| line.text.starts_with(&section)));
    let rest = Vec::from_iter(lines[start.unwrap_or(0)..].iter().map(|line| line.text.as_str())).join("\n");
    excerpt::rust_failure(&rest).unwrap_or_else(|| format!("{name} failed"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::supervisor::exploration::framework::words;

    /// Returns the id, the times and the failure of each test. Line N arrives after N seconds.
    fn cases(harness: Harness, output: &str) -> Vec<(String, u64, u64, Option<String>)> {
        let lines = (0..)
            .step_by(1000)
            .zip(output.lines())
            .map(|(at_ms, text)| Line { text: text.to_owned(), at_ms });
        let tests = harness.tests(&Vec::from_iter(lines));
        tests
            .into_iter()
            .map(|test| (test.id, test.started_ms + LAG_MS, test.ended_ms, test.failure))
            .collect()
    }

    #[test]
    fn one_test_is_selected_despite_the_commands_own_filters() {
        let select = |harness: Harness, line| harness.arguments(&words(line), Some("a::b"));
        assert_eq!(
            select(Harness::Libtest, "test -q a -- --exact --test-threads 4"),
            words("test a -- --exact a::b --skip test --skip a")
        );
        assert_eq!(
            select(Harness::Nextest, "nextest run a -- --skip c"),
            words("nextest run a --filterset=test(=a::b) -- --skip c")
        );
    }

    #[test]
    fn rerun_of_nextest_keeps_the_filtersets_and_drops_the_partition() {
        let given = words("nextest run -E kind(lib) --partition slice:2/2 -Etest(=x) --show-progress=only");
        assert_eq!(
            Harness::Nextest.arguments(&given, Some("sum(1,2)")),
            words(r"nextest run --filterset=((kind(lib))|(test(=x)))&test(=sum(1\,2\))")
        );
        assert_eq!(
            Harness::Nextest.arguments(&given, None),
            words("nextest run -E kind(lib) --partition slice:2/2 -Etest(=x)")
        );
    }

    #[test]
    fn setup_script_of_nextest_is_no_test_and_a_name_can_have_spaces() {
        let output = "Starting 2 tests\n  SETUP PASS [   0.010s] seed: sh seed.sh\n        PASS [   0.072s] shop::t is paid\n\
            \x20     TMPASS [   1.000s] [1/3] ( 2/12) shop::t b";
        let expected = [("is paid".to_owned(), 1928, 2000, None), ("b".to_owned(), 2000, 3000, None)];
        assert_eq!(cases(Harness::Nextest, output), expected);
    }

    #[test]
    fn lines_of_libtest_give_the_tests_with_their_times_and_messages() {
        let output = "running 4 tests\ntest a ... noise\nFAILED\ntest b ... ignored\ntest c - should panic ... ok\n\
            test m::d ... FAILED\nfailures:\n---- a stdout ----\nthread 'a' (7) panicked at t.rs:2:8:\ntwice\n\
            ---- m::d stdout ----\nError: Closed\nfailures:\n    a\n    m::d\ntest result: FAILED.";
        let expected = [
            ("a".to_owned(), 1000, 3000, Some("twice".to_owned())),
            ("c".to_owned(), 4000, 5000, None),
            ("m::d".to_owned(), 5000, 6000, Some("Error: Closed".to_owned())),
        ];
        assert_eq!(cases(Harness::Libtest, output), expected);
    }

    #[test]
    fn retry_of_nextest_does_not_hide_a_failure() {
        let output = "Starting 2 tests\n        PASS [   0.072s] (1/2) shop::t a\n  TRY 1 FAIL [   1.500s] (───) shop::t b\n\
            \x20   thread 'b' (7) panicked at t.rs:2:8:\n    twice\n  TRY 2 PASS [   0.829s] (2/2) shop::t b\n\
            \x20    Summary [   1.958s] 2 tests run\n   FLAKY 2/2 [   0.829s] (2/2) shop::t b";
        let expected =
            [("a".to_owned(), 928, 1000, None), ("b".to_owned(), 500, 2000, Some("twice".to_owned()))];
        assert_eq!(cases(Harness::Nextest, output), expected);
    }
}
