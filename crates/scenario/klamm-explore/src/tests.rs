//! Tests of the loop, with a runner that writes journals instead of starting clusters.

use std::fs;
use std::sync::Mutex;
use std::time::Duration;

use klamm_server::plan::{Api, Entry, Plan, Point, Sighting, Tracker, run_dir};

use crate::{Ending, Error, Job, Options, Runner, Summary, TestCase, TestResult, Workspace, explore, text};

/// What a test does in one run: the topics that it writes to or, with a leading `<`, reads from,
/// and its failure. That comes after ten seconds if it starts with "waited", and "skip" is a skip.
type Behavior = (Vec<String>, Option<&'static str>);

/// A run, as a model test sees it.
pub(crate) struct Context<'a> {
    pub(crate) test: &'a str,
    /// The id that was selected, or an empty string for everything.
    pub(crate) scope: &'a str,
    pub(crate) token: &'a str,
    /// The number of earlier runs of this test with this token.
    pub(crate) repetition: usize,
    pub(crate) is_forked: bool,
}

/// A suite with the tests `a`, `b` and `c`, of which the last two are in the group `bc`.
struct Model<F> {
    behave: F,
    can_fork: bool,
    runs: Mutex<Vec<(String, String)>>,
}

impl<F: Fn(&Context<'_>) -> Behavior + Sync> Runner for Model<F> {
    fn run(&self, job: &Job<'_>) -> Result<TestResult, Error> {
        let token = fs::read_to_string(job.dir.join(run_dir::PLAN)).unwrap();
        let mut tracker = Tracker::new(token.parse().unwrap_or_else(|_| Plan::default()), false);
        let (mut result, mut journal, scope) =
            (TestResult::default(), String::new(), job.test.unwrap_or_default());
        let is_forked = self.can_fork && job.may_fork && job.test.is_some();
        result.is_forked = is_forked;
        for (at_ms, test) in (1_000_000..)
            .step_by(10)
            .zip(["a", "b", "c"])
            .filter(|(_, test)| scope.is_empty() || scope.contains(test))
        {
            let mut runs = self.runs.lock().unwrap();
            let repetition = runs.iter().filter(|run| (&*run.0, &run.1) == (test, &token)).count();
            runs.push((test.to_owned(), token.clone()));
            let (topics, failure) =
                (self.behave)(&Context { test, scope, token: &token, repetition, is_forked });
            for (request, topic) in (0..).zip(topics) {
                let (api, name) =
                    topic.strip_prefix('<').map_or((Api::Produce, &*topic), |name| (Api::Fetch, name));
                let point = Point::new(api, "shop", 0).in_partition(name, 0);
                let mut sighting = Sighting { at_ms, ..Sighting::new(point, request) };
                sighting.traits.is_replicated = name == "replicated";
                tracker.number(&mut sighting.point);
                let (seen, due) = (tracker.observe(&sighting), tracker.due(&sighting));
                let entries = seen.into_iter().chain(due.map(|action| tracker.fired(action, &sighting)));
                journal.extend(entries.map(|entry: Entry| format!("{entry}\n")));
            }
            let wait_ms =
                if failure.is_some_and(|message| message.starts_with("waited")) { 10_000 } else { 0 };
            let is_skipped = failure == Some("skip");
            let failure = failure.filter(|_| !is_skipped).map(str::to_owned);
            result.ending = failure.clone().map_or(result.ending, Ending::Failed);
            // The runner does not report the test `c` if it has this topic.
            if !journal.contains(":unreported/") || test != "c" {
                result.tests.push(TestCase {
                    id: test.to_owned(),
                    parents: Vec::from_iter((test != "a").then(|| "bc".to_owned())),
                    started_ms: at_ms,
                    ended_ms: at_ms + wait_ms,
                    failure,
                    failed_ms: None,
                    is_skipped,
                });
            }
            result.ended_ms = result.ended_ms.max(Some(at_ms + wait_ms));
            result.duration +=
                Duration::from_secs(if test == "c" { 1 } else { 2 }) + Duration::from_millis(wait_ms);
        }
        fs::write(job.dir.join(run_dir::journal(0)), journal).unwrap();
        Ok(result)
    }
}

/// Explores a model with `lose-response` and `retriable-error`, and returns the exit code and text.
fn run(options: Options, behave: impl Fn(&Context<'_>) -> Behavior + Sync) -> (u8, String) {
    run_with_forks(options, false, behave)
}

pub(crate) fn run_with_forks(
    options: Options,
    can_fork: bool,
    behave: impl Fn(&Context<'_>) -> Behavior + Sync,
) -> (u8, String) {
    // The model has no recording in which a guarantee could be checked.
    let options = Options { guarantee: None, ..options };
    let workspace = Workspace::new().unwrap();
    let results = explore(&options, &Model { behave, can_fork, runs: Mutex::default() }, &workspace).unwrap();
    let summary = Summary::new(&options, &results, None);
    (summary.exit_code(), text::render(&summary).join("\n"))
}

#[test]
fn missing_recording_is_an_error_by_default() {
    let model =
        Model { behave: |run: &Context<'_>| only_a(run, false), can_fork: false, runs: Mutex::default() };
    let error = explore(&Options::default(), &model, &Workspace::new().unwrap()).err().unwrap();
    assert!(error.message.ends_with("unless you use --guarantee none"), "{error}");
}

#[track_caller]
pub(crate) fn assert_result((code, text): (u8, String), expected_code: u8, expected: &[&str]) {
    assert!(code == expected_code && expected.iter().all(|part| text.contains(part)), "{code}\n{text}");
}

pub(crate) fn writes(topic: &str) -> Vec<String> {
    vec![topic.to_owned()]
}

/// Only the test `a` has traffic.
pub(crate) fn only_a(run: &Context<'_>, fails: bool) -> Behavior {
    if run.test == "a" { (writes("t"), fails.then_some("SendError")) } else { (Vec::new(), None) }
}

#[test]
fn each_test_gets_its_own_faults_although_names_are_generated() {
    let result = run(Options::default(), |run| {
        let topic = format!("t-{}-{}-{}", run.test, run.token.len(), run.repetition);
        (writes(&topic), (run.test == "b" && run.token.starts_with("lose")).then_some("SendError"))
    });
    assert_result(
        result,
        1,
        &["FAILED under 1 of 6 faults", "in 3 of 3 tests", "Baseline:  error lose-response@Produce:/1 b #"],
    );
}

#[test]
fn harmless_fault_is_tried_only_in_the_cheapest_test() {
    let behave = |run: &Context<'_>| {
        (writes("t"), (run.test == "a" && run.token.starts_with("retri")).then_some("SendError"))
    };
    assert_result(
        run(Options::default(), behave),
        0,
        &["PASSED under 4 faults", "in 3 of 3 tests", "Left out: 2 faults"],
    );
    assert_result(
        run(Options { each_test: true, ..Options::default() }, behave),
        1,
        &["FAILED under 1 of 6 faults"],
    );
}

#[test]
fn test_that_fails_alone_is_explored_with_its_group() {
    let result =
        run(Options::default(), |run| (writes(run.test), (run.scope == "c").then_some("b has not run")));
    assert_result(result, 0, &["PASSED under 6 faults", "in 3 of 3 tests", "2 tests ran together as bc"]);
}

#[test]
fn test_that_has_traffic_only_in_the_whole_suite_is_explored_there() {
    let result = run(Options::default(), |run| {
        let has_traffic = run.test == "a" || (run.test == "b" && run.scope.is_empty());
        (if has_traffic { writes(run.test) } else { Vec::new() }, None)
    });
    assert_result(result, 0, &["PASSED under 4 faults", "in 2 of 2 tests"]);
}

#[test]
fn client_whose_faults_never_fire_is_not_a_pass() {
    let result = run(Options::default(), |run| {
        (if run.test == "b" && !run.token.is_empty() { Vec::new() } else { writes(run.test) }, None)
    });
    assert_result(
        result,
        2,
        &["INCOMPLETE (4 of 6 planned faults fired, in 2 of 3", "producer shop fired in b."],
    );
}

#[test]
fn many_failures_before_their_faults_are_not_a_pass() {
    let explore = |affected: &'static str| {
        run(Options::default(), move |run| {
            match run.token.starts_with("lose") && affected.contains(run.test) {
                true => (Vec::new(), Some("the port is in use")),
                false => (writes(run.test), None),
            }
        })
    };
    assert_result(explore("a"), 0, &["FLAKY"]);
    assert_result(explore("ab"), 2, &["INCOMPLETE", "2 of 6 runs failed before their fault fired"]);
}

#[test]
fn test_whose_first_fault_never_fires_gets_its_next_one_first() {
    let order = Mutex::new(Vec::new());
    run(Options::default(), |run| {
        order.lock().unwrap().extend(run.token.starts_with("retri").then(|| run.test.to_owned()));
        (if run.test == "b" && run.token.starts_with("lose") { Vec::new() } else { writes(run.test) }, None)
    });
    assert_eq!(order.into_inner().unwrap(), ["b", "c", "a"]);
}

#[test]
fn intermittent_failure_is_compared_with_runs_without_the_fault() {
    let result =
        run(Options::default(), |run| only_a(run, run.token.starts_with("lose") && run.repetition % 2 == 0));
    assert_result(result, 1, &["It failed in 3 of 6 runs, and in 0 of 6 without the fault."]);
}

#[test]
fn single_error_is_listed_as_flaky() {
    let result =
        run(Options::default(), |run| only_a(run, run.token.starts_with("lose") && run.repetition == 0));
    assert!(result.1.starts_with("FLAKY"), "{}", result.1);
    assert_result(result, 0, &["It failed in 1 of 6 runs."]);
}

#[test]
fn rare_hang_is_found_if_the_runs_of_a_failover_show_a_race() {
    let explore = |is_race: bool| {
        let mut options = Options::default();
        options.selection.actions = "failover".parse().unwrap();
        run(options, move |run| {
            let mut requests = ["replicated", "<t", "<u"].map(str::to_owned).to_vec();
            if is_race && run.repetition % 2 == 1 {
                requests.pop();
            }
            match run.test {
                "a" if run.token.starts_with("fail") && [7, 16].contains(&run.repetition) => {
                    // The test gives up before it has written to `out`.
                    (requests, Some("waited for a record"))
                }
                "a" => ([requests, writes("out")].concat(), None),
                _ => (Vec::new(), None),
            }
        })
    };
    assert_result(explore(true), 1, &["Stuck (", "It failed in 2 of 17 runs, and in 0 of 17"]);
    assert_result(explore(false), 0, &["PASSED"]);
}

#[test]
fn fault_is_not_blamed_if_the_test_now_fails_without_it() {
    let result = run(Options::default(), |run| only_a(run, !run.token.is_empty() || run.repetition > 1));
    assert_result(result, 2, &["passed without faults at first in a, but later the test failed"]);
}

/// The test `a` writes to `t` and then to `out`, unless it fails in between.
fn fails_midway(run: &Context<'_>, failure: Option<&'static str>) -> Behavior {
    match (run.test, failure) {
        ("a", Some(_)) => (writes("t"), failure),
        ("a", None) => (vec!["t".to_owned(), "out".to_owned()], None),
        _ => (Vec::new(), None),
    }
}

fn allowing(names: &str) -> Options {
    Options { allowed: names.split(',').map(|name| name.parse().unwrap()).collect(), ..Options::default() }
}

#[test]
fn failure_that_a_pause_also_causes_is_undecided_whatever_its_message() {
    for message in ["waited: TimeoutError", "waited: KafkaException"] {
        let behave = |run: &Context<'_>| fails_midway(run, run.token.contains(":t/1").then_some(message));
        let expected =
            ["INCOMPLETE, with 2 undecided failures", "only pauses for 5.0 s", "Pass --allow short-wait if"];
        assert_result(run(Options::default(), behave), 2, &expected);
        assert_result(run(allowing("short-wait"), behave), 0, &["Accepted: --allow short-wait"]);
    }
}

#[test]
fn hang_is_stuck_whatever_its_message() {
    for message in ["waited for 3 orders", "waited for 3 orders; errors: []", "waited: NOT_ENOUGH_REPLICAS"] {
        let is_fault = |token: &str| token.contains(":t/1") && !token.starts_with("delay");
        let result = run(allowing("error,duplicate,short-wait"), |run| {
            fails_midway(run, is_fault(run.token).then_some(message))
        });
        assert_result(result, 1, &["Stuck ("]);
    }
}

#[test]
fn hang_that_does_not_repeat_is_undecided() {
    let is_first = |run: &Context<'_>| {
        run.token.starts_with("lose") && run.token.contains(":t/1") && run.repetition == 0
    };
    let result = run(Options::default(), |run| fails_midway(run, is_first(run).then_some("waited")));
    assert_result(
        result,
        2,
        &["It failed in 1 of 15 runs, but", "Baseline:  stuck lose-response@Produce:t a #"],
    );
}

#[test]
fn test_that_skips_itself_under_a_fault_has_not_passed() {
    let result = run(Options::default(), |run| {
        (writes(run.test), (run.test == "b" && run.token.starts_with("lose")).then_some("skip"))
    });
    assert_result(result, 1, &["FAILED under 1 of 6 faults", "Then the test skipped itself"]);
}

#[test]
fn traffic_of_a_test_that_always_skips_itself_is_listed() {
    let result = run(Options::default(), |run| (writes(run.test), (run.test == "b").then_some("skip")));
    assert_result(result, 0, &["PASSED under 4 faults", "have Kafka traffic, but skip themselves: b."]);
}

#[test]
fn records_outside_any_test_are_explored_in_the_whole_suite() {
    let result = run(Options::default(), |run| match run.test {
        "c" => (
            writes("unreported"),
            (run.token.starts_with("lose") && run.token.contains("unrep")).then_some("twice"),
        ),
        _ => (writes(run.test), None),
    });
    assert_result(result, 1, &["FAILED under 1 of 6 faults", "in 3 of 3 tests"]);
}

#[test]
fn records_that_a_test_sends_only_after_another_are_explored_in_the_whole_suite() {
    let result = run(Options::default(), |run| match run.test {
        "b" if run.scope.is_empty() => (vec!["b".to_owned(), "shared".to_owned()], None),
        _ => (writes(run.test), None),
    });
    assert_result(result, 0, &["PASSED under 8 faults"]);
}

#[test]
fn request_without_records_that_no_test_sends_alone_is_counted() {
    let result = run(Options::default(), |run| match run.test {
        "b" if run.scope.is_empty() => (vec!["b".to_owned(), "<a".to_owned()], None),
        _ => (writes(run.test), None),
    });
    assert_result(result, 0, &["PASSED under 6 faults", "No fault at 1 request of the first run"]);
}

#[test]
fn summary_names_the_option_for_each_kind_of_fault_that_was_not_tried() {
    let behave = |run: &Context<'_>| (writes(if run.test == "a" { "replicated" } else { "t" }), None);
    let expected = [
        "add non-retriable-error to --faults",
        "--service COMMAND",
        "No leader failed over in b (and in 1 other test) for the topics with one replica: t.",
    ];
    assert_result(run(Options::default(), behave), 0, &expected);
    let mut options = Options::default();
    options.selection.actions = "non-retriable-error".parse().unwrap();
    let (_, text) = run(options, behave);
    assert!(text.contains("add failover to --faults") && !text.contains("add non-retriable"), "{text}");
}

#[test]
fn application_that_did_all_its_work_is_not_stuck() {
    let result = run(Options::default(), |run| match run.test {
        "a" => (writes("t"), run.token.starts_with("lose").then_some("waited for a condition")),
        _ => (Vec::new(), None),
    });
    assert_result(result, 1, &["Baseline:  error lose-response"]);
}

#[test]
fn baseline_accepts_known_failures_and_reports_stale_entries() {
    let baseline =
        "error lose-response@Produce:t a # the caller retries\nerror retriable-error@Produce:t a # fixed";
    let options = Options { baseline: baseline.parse().unwrap(), ..Options::default() };
    let result = run(options.clone(), |run| only_a(run, run.token.starts_with("lose")));
    assert_result(
        result,
        0,
        &["Accepted: the caller retries", "needs:\n  error retriable-error@Produce:t a\n"],
    );
    let result = run(options, |run| (writes("t"), run.token.starts_with("lose").then_some("SendError")));
    assert_result(result, 1, &["FAILED under 2 of"]);
}

#[test]
fn entry_with_another_class_accepts_nothing_and_gets_its_replacement() {
    let baseline = "duplicate lose-response@Produce:t a # the sink deduplicates".parse().unwrap();
    let result = run(Options { baseline, ..Options::default() }, |run| {
        fails_midway(run, (run.token.starts_with("lose") && run.token.contains(":t/1")).then_some("waited"))
    });
    let lines = "Baseline:  stuck lose-response@Produce:t a # REASON\n   Replaces:  duplicate lose-response@Produce:t a";
    assert_result(result, 1, &[lines]);
}
