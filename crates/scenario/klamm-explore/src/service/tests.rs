//! Tests of a service with two stages, from `in` through `mid` to `out`.

use super::*;
use crate::Class;
use crate::evidence::Evidence;
use crate::options::Options;
use crate::output::tests::{inputs, output};
use crate::verdict::{Declarations, decide_alone};

const ORDERS: [&str; 3] = ["a", "b", "c"];
const SECOND: Duration = Duration::from_secs(1);

fn partition(topic: &str, is_read: bool) -> PartitionState {
    PartitionState {
        topic: topic.to_owned(),
        is_input: topic == "in",
        end: 3,
        has_late_records: true,
        position: if is_read { 3 } else { 0 },
        committed: Vec::from_iter(is_read.then_some(3)),
        assigned_groups: is_read.into(),
        ..PartitionState::default()
    }
}

/// Returns the state in which both stages are done, and the second has written these records.
fn state(written: &[&str]) -> ServiceState {
    ServiceState {
        inputs: inputs(&ORDERS),
        is_fed: true,
        output: output(&[("mid", &ORDERS), ("out", written)]),
        partitions: vec![partition("in", true), partition("mid", true), partition("out", false)],
        has_connected: true,
        session_timeout: SECOND * 45,
        timing: Timing { listens: true, startup: SECOND * 2, lag: SECOND, first_part_end_ms: 0 },
        ..ServiceState::default()
    }
}

fn expectation() -> Expectation {
    Expectation::learn(&state(&ORDERS), &state(&ORDERS), &Options::default())
}

fn judge_with(expectation: &Expectation, written: &[&str], change: impl Fn(&mut ServiceState)) -> String {
    let mut state = state(written);
    change(&mut state);
    let assessment = expectation.assess(&state);
    let evidence =
        Evidence { has_fired: true, service: Some(assessment.evidence.clone()), ..Evidence::default() };
    let class: Option<Class> = decide_alone(&evidence, &Declarations::default()).class;
    class.map(|class| format!("{class}: {}", assessment.describe(class).unwrap())).unwrap_or_default()
}

fn judge(written: &[&str], change: impl Fn(&mut ServiceState)) -> String {
    judge_with(&expectation(), written, change)
}

#[test]
fn record_that_a_later_stage_has_not_committed_is_not_lost() {
    assert_eq!(judge(&ORDERS, |_| {}), "");
    assert_eq!(
        judge(&["a", "c"], |_| {}),
        "lost: b never reached out, although the service had moved past in-0 offset 1."
    );
    assert_eq!(
        judge(&["a"], |state| (state.partitions[1].committed, state.silence) = (vec![1], SECOND * 60)),
        "stuck: the service kept running, but did not get past mid-0 offset 1 in 60 s."
    );
    assert_eq!(
        judge(&ORDERS, |state| (state.partitions[1].position, state.restarted, state.is_overdue) =
            (2, [String::new()].into(), true)),
        "stuck: the service was restarted, but did not fetch mid-0 from offset 2 before --timeout."
    );
    assert!(judge(&[], |state| state.is_fed = false).contains("did not start to fetch"));
    assert!(judge(&[], |state| state.is_overdue = true).contains("did not write all of its output"));
}

#[test]
fn service_that_is_behind_is_named() {
    let with_exit_of = |name: &str| {
        judge(&["a"], |state| {
            (state.partitions[1].position, state.partitions[1].reader) = (1, "billing".to_owned());
            (state.partitions[1].committed, state.restarted) = (vec![1], [name.to_owned()].into());
        })
    };
    assert!(with_exit_of("billing").starts_with("stuck: the service billing was restarted, but"));
    assert!(with_exit_of("api").starts_with("stuck: the service billing kept running, but"));
}

/// Makes a command feed the inputs, which has never succeeded for the second one.
fn abandon_second(state: &mut ServiceState) {
    for input in &mut state.inputs {
        input.delivery = Delivery::Accepted;
    }
    state.inputs[1].delivery = Delivery::Abandoned;
    state.refusal = Some(Refusal { place: "line 2".to_owned(), failure: "exited with code 22".to_owned() });
}

#[test]
fn only_an_accepted_record_must_reach_the_output() {
    assert_eq!(judge(&["a", "c"], abandon_second), "");
    assert_eq!(judge(&ORDERS, abandon_second), "");
    assert_eq!(
        judge(&["a"], abandon_second),
        "lost: c never reached out, although the service had accepted in-0 offset 2."
    );
}

#[test]
fn missing_record_of_unknown_origin_is_not_excused_by_a_refused_one() {
    let usual = state(&["x", "y", "z"]);
    let expectation = Expectation::learn(&usual, &usual, &Options::default());
    assert!(judge_with(&expectation, &["x", "z"], |_| {}).starts_with("lost: y never reached out"));
    assert_eq!(
        judge_with(&expectation, &["x", "z"], abandon_second),
        "stuck: the service kept running, but did not accept line 2 in 0 s. The command of --feed exited with code 22"
    );
}

#[test]
fn only_a_partition_that_both_runs_fetch_early_is_waited_for() {
    let fetching =
        |names: [&str; 2]| ServiceState { listened: names.map(str::to_owned).into(), ..state(&ORDERS) };
    let expectation =
        Expectation::learn(&fetching(["a-0", "b-0"]), &fetching(["b-0", "c-0"]), &Options::default());
    assert_eq!(Vec::from_iter(expectation.listened), ["b-0"]);
}

#[test]
fn time_in_which_a_service_starts_is_no_silence() {
    let mut state = ServiceState::default();
    let mut silence = klamm_server::plan::application::Application::new(state.observation());
    (state.elapsed, state.is_starting) = (SECOND * 100, true);
    assert_eq!(silence.silence(state.observation(), false), Duration::ZERO);
    (state.elapsed, state.is_starting) = (SECOND * 101, false);
    assert_eq!(silence.silence(state.observation(), false), SECOND);
}

#[test]
fn every_group_of_a_topic_must_commit() {
    let mut usual = state(&ORDERS);
    usual.partitions[0].committed = vec![3, 3];
    let expectation = Expectation::learn(&usual, &usual, &Options::default());
    let with_commits = |offsets: &[i64]| {
        judge_with(&expectation, &ORDERS, |state| state.partitions[0].committed = offsets.to_vec())
    };
    assert_eq!(with_commits(&[3, 3, 1]), "");
    assert!(with_commits(&[3, 2]).contains("did not get past in-0 offset 2"));
    assert!(with_commits(&[3]).contains("did not get past in-0 offset 0"));
}

#[test]
fn commit_is_required_only_if_the_service_had_a_reason_to_send_it() {
    let uncommitted = |written: &[&str], change: fn(&mut PartitionState)| {
        judge(written, |state| {
            state.partitions[0].committed.clear();
            change(&mut state.partitions[0]);
        })
    };
    assert_eq!(uncommitted(&ORDERS, |partition| partition.has_late_records = false), "");
    assert!(uncommitted(&["a"], |partition| partition.has_late_records = false).starts_with("stuck"));
    assert!(uncommitted(&["a"], |partition| partition.is_skipped = true).starts_with("lost"));
    assert!(uncommitted(&["a"], |partition| partition.end = 0).starts_with("lost"));
}

#[test]
fn topic_that_is_empty_without_faults_is_tracked_if_it_is_assigned() {
    let mut usual = state(&ORDERS);
    usual.partitions.push(PartitionState { end: 0, ..partition("retry", false) });
    let with_retries = |options: &Options, partition: PartitionState| {
        let expectation = Expectation::learn(&usual, &usual, options);
        judge_with(&expectation, &ORDERS, |state| state.partitions.push(partition.clone()))
    };
    let (mut options, read) = (Options::default(), partition("retry", true));
    assert_eq!(with_retries(&options, partition("retry", false)), "");
    assert_eq!(with_retries(&options, read.clone()), "");
    assert!(
        with_retries(&options, PartitionState { committed: vec![], ..read.clone() }).contains("past retry-0")
    );
    assert!(with_retries(&options, PartitionState { position: 0, ..read.clone() }).contains("fetch retry-0"));
    options.comparison.ignored_topics.push("*".to_owned());
    assert_eq!(with_retries(&options, PartitionState { position: 0, ..read }), "");
    assert!(
        with_retries(&options, PartitionState { position: 0, ..partition("in", true) })
            .contains("fetch in-0")
    );
}

#[test]
fn service_that_commits_nothing_has_lost_a_record_only_if_later_ones_arrived() {
    let mut usual = state(&ORDERS);
    usual.partitions[1].committed.clear();
    let expectation = Expectation::learn(&usual, &state(&ORDERS), &Options::default());
    let after = |earlier: &[&str]| {
        judge_with(&expectation, &["a", "c"], |state| {
            state.earlier_output = Some(output(&[("mid", &ORDERS), ("out", earlier)]))
        })
    };
    assert_eq!(after(&["a"]), "lost: b never reached out, although the service had read in-0 offset 1.");
    assert!(after(&["a", "c"]).starts_with("stuck"));
}

#[test]
fn changes_and_duplicates_have_their_own_classes_and_options() {
    assert_eq!(judge(&["a", "b", "c", "a"], |_| {}), "duplicate: out had a once too often.");
    assert_eq!(
        judge(&["a", "b", "c", "d"], |_| {}),
        "changed: out had d, which no run without faults wrote."
    );
    let suggestions = |is_fed| {
        expectation().assess(&ServiceState { is_fed, ..state(&["a", "b", "c", "d"]) }).suggestions().len()
    };
    assert_eq!([suggestions(true), suggestions(false)], [1, 0]);
}

#[test]
fn output_is_compared_unless_all_of_it_is_ignored() {
    let (usual, mut options) = (state(&ORDERS), Options::default());
    assert!(expectation().assess(&usual).evidence.is_compared);
    options.comparison.ignored_topics.push("*".to_owned());
    assert!(!Expectation::learn(&usual, &usual, &options).assess(&usual).evidence.is_compared);
}

#[test]
fn allowed_silence_covers_the_timeouts_the_outage_and_the_slower_run() {
    let mut slow = state(&ORDERS);
    slow.timing = Timing { listens: false, startup: SECOND * 5, lag: SECOND * 3, first_part_end_ms: 7 };
    let expectation = Expectation::learn(&state(&ORDERS), &slow, &Options::default());
    assert_eq!(expectation.timing, slow.timing);
    let limits = |state: ServiceState| {
        let evidence = expectation.assess(&state).evidence;
        (evidence.backoff.as_secs(), evidence.timeout.as_secs())
    };
    assert_eq!(limits(ServiceState { last_outage: SECOND * 10, ..state(&[]) }), (25, 75));
    assert_eq!(limits(ServiceState { session_timeout: SECOND, ..state(&[]) }), (15, 50));
    assert_eq!(limits(ServiceState { has_changed_topic: true, ..state(&[]) }), (15, 1220));
}

#[test]
fn only_progress_restarts_the_wait() {
    let (expectation, mut state) = (expectation(), state(&["a"]));
    state.partitions[0] = PartitionState { position: 1, committed: vec![], ..partition("in", true) };
    let mut watch = Watch::new(&expectation, &state);
    let mut after = |seconds: u32, change: fn(&mut ServiceState)| {
        state.elapsed += SECOND * seconds;
        change(&mut state);
        watch.update(&mut state).map(|time| time.as_secs())
    };
    assert_eq!(after(1, |_| {}), Some(60));
    assert_eq!(
        after(10, |state| state.output = output(&[("mid", &ORDERS), ("out", &["a", "a", "x"])])),
        Some(50)
    );
    assert_eq!(after(10, |state| state.partitions[0].position = 0), Some(40));
    assert_eq!(after(10, |state| state.partitions[0].position = 1), Some(30));
    assert_eq!(after(10, |state| state.partitions[0].position = 3), Some(60));
    assert_eq!(after(10, |state| state.partitions[0].committed = vec![1]), Some(60));
    assert_eq!(after(10, |state| state.output = output(&[("mid", &ORDERS), ("out", &["a", "b"])])), Some(60));
    assert_eq!(after(99, |state| state.has_active_fault = true), Some(60));
    assert_eq!(after(360, |state| state.has_active_fault = false), Some(60));
    assert_eq!(after(59, |_| {}), Some(1));
    assert_eq!(after(1, |_| {}), None);
}

#[test]
fn rebalance_is_not_silence_until_it_exceeds_its_timeout() {
    let mut state = ServiceState { elapsed: SECOND * 5, ..ServiceState::default() };
    let mut silence = klamm_server::plan::application::Application::new(state.observation());
    let steps = [
        (43, true, false),
        (45, true, false),
        (255, true, false),
        (7, false, false),
        (9, false, true),
        (1, false, false),
    ];
    let silent = steps.map(|(seconds, is_rebalancing, has_progressed)| {
        state.elapsed += SECOND * seconds;
        state.is_rebalancing = is_rebalancing;
        silence.silence(state.observation(), has_progressed).as_secs()
    });
    assert_eq!(silent, [43, 43, 43, 50, 0, 1]);
}
