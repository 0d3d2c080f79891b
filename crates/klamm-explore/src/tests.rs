//! Tests of the loop, with a runner that writes journals instead of starting clusters.

use std::fs;
use std::sync::Mutex;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use klamm_points::{Api, Entry, Plan, Point, Sighting, Tracker, run_dir};

use crate::{Ending, Error, Job, Options, Runner, Summary, TestCase, TestResult, Workspace, explore, text};

/// What a test does in one run: the topics that it writes to or, with a leading `<`, reads from,
/// and its failure.
type Behavior = (Vec<String>, Option<&'static str>);

/// A run, as a model test sees it.
struct Context<'a> {
    test: &'a str,
    /// The id that was selected, or an empty string for everything.
    scope: &'a str,
    token: &'a str,
    /// The number of earlier runs of this test with this token.
    repetition: usize,
}

/// A suite with the tests `a`, `b` and `c`, of which the last two are in the group `bc`.
struct Model<F> {
    behave: F,
    runs: Mutex<Vec<(String, String)>>,
}

impl<F: Fn(&Context<'_>) -> Behavior + Sync> Runner for Model<F> {
    fn run(&self, job: &Job<'_>) -> Result<TestResult, Error> {
        let token = fs::read_to_string(job.dir.join(run_dir::PLAN)).unwrap();
        let mut tracker = Tracker::new(token.parse().unwrap_or_else(|_| Plan::default()), false);
        let (mut result, mut journal, scope) =
            (TestResult::default(), String::new(), job.test.unwrap_or_default());
        // Each fault fired ten seconds before the end of its run.
        let start = u64::try_from(SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis()).unwrap()
            - 10_000;
        for (at_ms, test) in (start..)
            .step_by(10)
            .zip(["a", "b", "c"])
            .filter(|(_, test)| scope.is_empty() || scope.contains(test))
        {
            let mut runs = self.runs.lock().unwrap();
            let repetition = runs.iter().filter(|run| (&*run.0, &run.1) == (test, &token)).count();
            runs.push((test.to_owned(), token.clone()));
            let (topics, failure) = (self.behave)(&Context { test, scope, token: &token, repetition });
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
            let wait = Duration::from_secs(if failure.is_some() { 10 } else { 0 });
            let (parents, failure) =
                (Vec::from_iter((test != "a").then(|| "bc".to_owned())), failure.map(str::to_owned));
            result.ending = failure.clone().map_or(result.ending, Ending::Failed);
            result.tests.push(TestCase {
                id: test.to_owned(),
                parents,
                started_ms: at_ms,
                ended_ms: at_ms,
                failure,
            });
            result.duration += Duration::from_secs(if test == "c" { 1 } else { 2 }) + wait;
        }
        fs::write(job.dir.join(run_dir::journal(0)), journal).unwrap();
        Ok(result)
    }
}

/// Explores a model with `lose-response` and `retriable-error`, and returns the exit code and text.
fn run(options: Options, behave: impl Fn(&Context<'_>) -> Behavior + Sync) -> (u8, String) {
    let workspace = Workspace::new().unwrap();
    let results = explore(&options, &Model { behave, runs: Mutex::default() }, &workspace).unwrap();
    let summary = Summary::new(&options, &results, None);
    (summary.exit_code(), text::render(&summary).join("\n"))
}

#[track_caller]
fn assert_result((code, text): (u8, String), expected_code: u8, expected: &[&str]) {
    assert!(code == expected_code && expected.iter().all(|part| text.contains(part)), "{code}\n{text}");
}

fn writes(topic: &str) -> Vec<String> {
    vec![topic.to_owned()]
}

/// Only the test `a` has traffic.
fn only_a(run: &Context<'_>, fails: bool) -> Behavior {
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
fn single_failure_is_flaky_and_not_a_pass() {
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
                    (requests, Some("not consumed"))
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

#[test]
fn failure_that_a_pause_also_causes_is_the_tests() {
    let waits = |fails: fn(&str) -> bool| {
        run(Options::default(), move |run| match (run.test, fails(run.token)) {
            ("a", true) => (writes("t"), Some("TimeoutError")),
            ("a", false) => (vec!["t".to_owned(), "out".to_owned()], None),
            _ => (Vec::new(), None),
        })
    };
    assert_result(
        waits(|token| token.contains(":t/1")),
        0,
        &["not counting 2 failures", "only pauses for 5.0 s"],
    );
    assert_result(waits(|token| token.contains(":t/1") && !token.starts_with("delay")), 1, &["Stuck ("]);
}

#[test]
fn application_that_did_all_its_work_is_not_stuck() {
    let result = run(Options::default(), |run| match run.test {
        "a" => (writes("t"), run.token.starts_with("lose").then_some("condition never satisfied")),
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
