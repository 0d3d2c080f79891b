//! Tests of the exploration under traffic, with a model of a relay that commits each record.

use std::fs;
use std::sync::atomic::{AtomicUsize, Ordering};

use klamm_server::plan::{Entry, Point, Tracker, run_dir};

use super::*;
use crate::output::tests::{inputs, output};
use crate::service::{PartitionState, ServiceState};
use crate::tests::assert_result;
use crate::{Job, Options, Runner, Summary, TestResult, Workspace, explore, text};

const ORDERS: [&str; 6] = ["a", "b", "c", "d", "e", "f"];

#[derive(Default)]
struct Relay {
    /// Under a backlog, it commits this offset before it writes the record.
    early_commit: Option<i64>,
    /// The number of the backlog's control, from 0, in which the output differs.
    differing_control: Option<usize>,
    inapplicable: Option<Action>,
    controls: AtomicUsize,
}

fn sighting(api: Api, position: i64, at_ms: u64) -> Sighting {
    let topic = if api == Api::Produce { "out" } else { "in" };
    let point = Point::new(api, "app", position).in_partition(topic, 0).in_group(if api.has_group() {
        "g"
    } else {
        ""
    });
    let mut sighting = Sighting { at_ms, ..Sighting::new(point, at_ms) };
    sighting.traits.from_service = true;
    sighting
}

fn state(written: &[&str]) -> ServiceState {
    let input = PartitionState {
        topic: "in".to_owned(),
        is_input: true,
        end: 6,
        position: 6,
        committed: vec![6],
        ..PartitionState::default()
    };
    let mut state = ServiceState {
        inputs: inputs(&ORDERS),
        is_fed: true,
        output: output(&[("out", written)]),
        partitions: vec![input],
        ..ServiceState::default()
    };
    state.timing.first_part_end_ms = u64::MAX;
    state
}

impl Runner for Relay {
    fn run(&self, job: &Job<'_>) -> Result<TestResult, Error> {
        let read = |name| fs::read_to_string(job.dir.join(name)).unwrap_or_default();
        let plan: Plan = read(run_dir::PLAN).parse().unwrap_or_default();
        let (is_backlog, mut written) = (read(run_dir::TRAFFIC) == "backlog", ORDERS.to_vec());
        if is_backlog
            && plan.0.is_empty()
            && self.differing_control == Some(self.controls.fetch_add(1, Ordering::Relaxed))
        {
            written.push("summary");
        }
        if plan.0.iter().any(|step| Some(step.action) == self.inapplicable) {
            fs::write(job.dir.join(run_dir::INAPPLICABLE), "it is impossible").unwrap();
        }
        let (mut tracker, mut journal) = (Tracker::new(plan, true), Vec::<Entry>::new());
        for (offset, order) in (1_i64..).zip(ORDERS) {
            let (is_early, at_ms) =
                (is_backlog && self.early_commit == Some(offset), offset.unsigned_abs() * 10);
            let write = sighting(Api::Produce, offset - 1, if is_early { at_ms + 1 } else { at_ms - 1 });
            for mut request in [write, sighting(Api::OffsetCommit, offset, at_ms)] {
                tracker.number(&mut request.point);
                journal.extend(tracker.observe(&request));
                let Some(action) = tracker.due(&request) else { continue };
                journal.push(tracker.fired(action, &request));
                if is_early && action == Action::CrashAfter {
                    written.retain(|other| *other != order);
                }
            }
        }
        let lines = Vec::from_iter(journal.iter().map(Entry::to_string));
        fs::write(job.dir.join(run_dir::journal(0)), lines.join("\n") + "\n").unwrap();
        Ok(TestResult { service: Some(state(&written)), ..TestResult::default() })
    }
}

impl Relay {
    fn explore(&self, faults: &str, baseline: &str) -> (u8, String) {
        let selection = Selection {
            actions: faults.parse().unwrap(),
            has_service: true,
            inputs: vec!["in".to_owned()],
            ..Selection::default()
        };
        // The relay has no recording in which a guarantee could be checked.
        let options =
            Options { selection, baseline: baseline.parse().unwrap(), guarantee: None, ..Options::default() };
        let workspace = Workspace::new().unwrap();
        let results = explore(&options, self, &workspace).unwrap();
        let summary = Summary::new(&options, &results, None);
        (summary.exit_code(), text::render(&summary).join("\n"))
    }
}

#[test]
fn crash_follows_the_commit_that_is_ahead_of_the_output() {
    for offset in 1..=6 {
        let relay = Relay { early_commit: Some(offset), ..Relay::default() };
        let request = format!("the commit of app (group g) for in-0 offset {offset}");
        assert_result(
            relay.explore("crash-after", ""),
            1,
            &["Under a backlog, the service was killed", &request],
        );
    }
}

#[test]
fn baseline_entry_covers_every_traffic() {
    let relay = Relay { early_commit: Some(2), ..Relay::default() };
    assert_result(relay.explore("crash-after", "lost crash-after@OffsetCommit:g:in # known"), 0, &["known"]);
}

#[test]
fn traffic_that_changes_the_output_in_either_control_is_not_tried() {
    for control in [0, 1] {
        let relay = Relay { early_commit: Some(2), differing_control: Some(control), ..Relay::default() };
        assert_result(
            relay.explore("crash-after", ""),
            0,
            &["backlog, because that traffic changes the result"],
        );
    }
}

#[test]
fn summary_states_how_many_records_are_needed() {
    assert_result(
        Relay::default().explore("crash-after", ""),
        0,
        &["needs 12 records, but --records has 6."],
    );
}

#[test]
fn fault_that_cannot_be_applied_keeps_the_other_results() {
    let without = |action| Relay { inapplicable: Some(action), ..Relay::default() };
    let expected = ["2 faults did no harm, 1 fault not tried", "because it is impossible."];
    assert_result(without(Action::BrokersDown).explore("brokers-down", ""), 2, &["No fault was tested."]);
    assert_result(without(Action::StorageError).explore("storage-error,lose-response", ""), 0, &expected);
    assert_result(without(Action::Custom).explore("custom,lose-response", ""), 2, &expected);
}

#[test]
fn backlog_is_delayed_until_a_periodic_commit_meets_its_slow_record() {
    let sightings = [
        sighting(Api::Produce, 0, 1_100),
        sighting(Api::Produce, 1, 2_000),
        sighting(Api::OffsetCommit, 2, 31_000),
    ];
    let (state, stage) = (state(&ORDERS), Stage::of(&sightings[2].point));
    let expectation = Expectation::learn(&state, &state, &Options::default());
    let timeline = Timeline::new(&sightings, &state, &stage, &expectation);
    let expected = [[29_300, 29_700, 30_000], [28_700, 29_100, 29_400]].map(Traffic::TimedBacklog);
    assert_eq!(points::timed_backlogs(&timeline, 1_000, true), expected);
    assert_eq!(points::timed_backlogs(&timeline, 1_000, false), expected[..1]);
}
