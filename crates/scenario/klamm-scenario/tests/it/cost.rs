//! The cost of long scenarios, measured in allocated bytes, and the reports that keep it linear.

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;

use klamm_scenario::report::json::{self, Stream};
use klamm_scenario::report::text::{Style, render};
use klamm_scenario::{Options, StateDetail, run};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::Value;

/// An allocator that counts the bytes that each thread has requested.
struct CountingAllocator;

thread_local! {
    static REQUESTED: Cell<usize> = const { Cell::new(0) };
}

#[global_allocator]
static ALLOCATOR: CountingAllocator = CountingAllocator;

// SAFETY: every call is forwarded unchanged to the system allocator.
unsafe impl GlobalAlloc for CountingAllocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        let _ = REQUESTED.try_with(|requested| requested.set(requested.get().wrapping_add(layout.size())));
        // SAFETY: the caller upholds the contract.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, at: *mut u8, layout: Layout) {
        // SAFETY: the caller upholds the contract.
        unsafe { System.dealloc(at, layout) }
    }
}

fn with_states(states: StateDetail) -> Options {
    Options { states, ..Options::default() }
}

/// Returns the bytes that a run allocates, and the size of its text.
fn cost(text: &str) -> [usize; 2] {
    let before = REQUESTED.get();
    let report = run("a.kdl", text, with_states(StateDetail::Abbreviated)).unwrap().remove(0);
    let rendered = render(&report, Style::default());
    assert!(report.passed(), "{rendered}");
    [REQUESTED.get() - before, rendered.len()]
}

#[test]
fn later_steps_cost_no_more_than_earlier_ones() {
    for steps in [
        "produce p a to=t-0",
        "produce p count=3 to=t-1; consume c t-1; advance 100ms; expect { partition t-1 leader=1; }",
        "reassign t-0 to=\"2,1,3\"; settle; elect preferred t-0; settle; produce p a to=t-0; \
         reassign t-0 to=\"1,2,3\"; settle; elect preferred t-0; settle; produce p b to=t-0",
        "fault Produce nth=1 do=drop-response; produce retrying a to=t-0",
    ] {
        let head = "scenario A\ntopic t partitions=4 replicas=\"1,2,3\"\nproducer p\nconsumer c\n\
            producer retrying idempotence=#false retries=5 request-timeout=100ms";
        let [short, medium, long] =
            [1, 101, 401].map(|times| cost(&format!("{head}\nrepeat {times} {{ {steps}; }}")));
        for measure in 0..2 {
            let early = (medium[measure] - short[measure]) / 100;
            let late = (long[measure] - medium[measure]) / 300;
            assert!(late < early * 5 / 4, "{early} bytes per iteration grew to {late}: {steps}");
        }
    }
}

#[test]
fn clients_topics_and_faults_of_earlier_steps_cost_nothing_later() {
    for steps in [
        "producer p#; produce p# a to=t-0",
        "create-topic t#; produce p r# to=t#-0",
        "reject-produce t; produce p r# to=t-0 error=INVALID_RECORD",
    ] {
        let [short, medium, long] = [1, 51, 201].map(|times| {
            let lines = (0..times).map(|number| steps.replace('#', &number.to_string()));
            cost(&format!("scenario A\ntopic t\nproducer p\n{}", Vec::from_iter(lines).join("\n")))
        });
        for measure in 0..2 {
            let early = (medium[measure] - short[measure]) / 50;
            let late = (long[measure] - medium[measure]) / 150;
            assert!(late < early * 3 / 2, "{early} bytes per iteration grew to {late}: {steps}");
        }
    }
}

/// Steps that change logs in every way: truncation, a lost tail, compaction, retention, corruption
/// and a new topic with the same name.
const CHANGES: &str = "scenario A\ntopic t replicas=\"1,2,3\" cleanup.policy=\"compact,delete\"\n\
    topic u partitions=3 replication-factor=2\nproducer p acks=1\nproduce p count=5 key=k to=t-0\nsettle\n\
    hold-fetches 2 3\nproduce p a b c key=k to=t-0\nfail-over t-0\nrelease-fetches\n\
    produce p d e f g key=k to=t-0\nstart 1\nsettle\nroll t-0\nproduce p h key=k to=t-0\nsettle\ncompact t-0\n\
    power-loss 3 survives=nothing\nstart 3\nsettle\ndelete-records t-0 before=9\nsettle\n\
    produce p i j key=k to=t-0\nsettle\ndisk 1 rot=10 of=t-0\nproduce p x to=u-0\nrecreate-topic u\n\
    produce p y z to=u-0\ndelete-topic u\ncreate-topic u\nexpect { partition t-0 leader=3; }";

#[test]
fn abbreviated_states_give_the_same_text() {
    let [full, abbreviated] = [StateDetail::Full, StateDetail::Abbreviated]
        .map(|states| render(&run("a.kdl", CHANGES, with_states(states)).unwrap()[0], Style::default()));
    assert!(full.contains("actual    leader 2"), "{full}");
    assert_eq!(full, abbreviated);
}

fn assert_tracked_logs_equal_the_logs_on_the_brokers(text: &str) {
    let mut runner = klamm_scenario::IncrementalRunner::default();
    let entries = run("a.kdl", text, Options::default()).unwrap().remove(0).entries;
    for (index, entry) in entries.iter().enumerate().filter(|(_, entry)| entry.line > 0) {
        let opening = klamm_scenario::OpenOptions { steps: index + 1, skip: index, ..Default::default() };
        let (session, _) = runner.open("a.kdl", text, opening).unwrap();
        let mut tracked = entry.state.clone();
        tracked.partitions.values_mut().for_each(|partition| partition.log_difference = None);
        assert_eq!(tracked, session.state(), "{} in\n{text}", entry.text);
    }
}

#[test]
fn tracked_logs_equal_the_logs_on_the_brokers() {
    assert_tracked_logs_equal_the_logs_on_the_brokers(CHANGES);
}

/// Outages after which a broker's log has other records than before. `N` is the broker, and `R`
/// a prefix for new records.
const OUTAGES: [&str; 7] = [
    "restart N",
    "crash N; advance 12s; send p count=3 prefix=R key=k; advance 1s; start N",
    "power-loss N survives=nothing; advance 12s; send p count=3 prefix=R key=k; advance 1s; start N",
    "cut N 100 may-not-fire=#true; hold-fetches 2 3 may-not-fire=#true; \
     send p count=2 prefix=Ra key=k; advance 12s; \
     send p count=3 prefix=Rb key=k; advance 1s; heal",
    "roll t-0; send p R key=k; settle; compact t-0",
    "stop N; settle; delete-records t-0 before=3; start N",
    "stop N; recreate-topic t; send p count=6 prefix=R key=k; advance 1s; start N",
];

/// Steps whose effects can reach the replicas in a later step that is about another partition.
const BACKGROUND: [&str; 8] = [
    "send p R to=t-0",
    "produce p R to=t-1",
    "create-topic R partitions=2",
    "produce p R to=t-0; roll t-0",
    "produce p R to=t-1; delete-records t-1 before=1",
    "reassign t-1 to=\"2,3\"",
    "expect-always during=700ms { partition t-0 leader=1; }",
    "consume c t-0 from=0",
];

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn tracked_state_follows_changes_in_the_background(
        latency in select(&["0ms", "20ms"][..]),
        steps in vec(select(&BACKGROUND[..]), 4..12),
    ) {
        let mut text = format!(
            "scenario A\ncluster latency={latency}\ntopic t partitions=2 replicas=\"1,2,3\"\n\
             producer p acks=1 retries=5\nconsumer c\n"
        );
        for (index, step) in steps.into_iter().enumerate() {
            text += &(step.replace('R', &format!("r{index}")) + "\n");
        }
        assert_tracked_logs_equal_the_logs_on_the_brokers(&text);
    }

    #[test]
    fn tracked_logs_follow_any_outages(outages in vec((select(&OUTAGES[..]), 1..=3_u8), 1..5)) {
        let mut text = "scenario A\ntopic t replicas=\"1,2,3\" cleanup.policy=\"compact,delete\"\n\
            producer p acks=1\nproduce p count=4 key=k\nsettle\n".to_owned();
        for (index, (outage, broker)) in outages.into_iter().enumerate() {
            text += &outage.replace('N', &broker.to_string()).replace('R', &format!("o{index}-"));
            text += "\nadvance 15s\n";
        }
        assert_tracked_logs_equal_the_logs_on_the_brokers(&text);
    }
}

#[test]
fn streamed_json_equals_the_rendered_value() {
    let text =
        "scenario A\nvariants one two\ntopic t\nproducer p\nproduce p a\nwhen two { produce p b offset=0; }";
    let reports = run("a.kdl", text, Options::default()).unwrap();
    let mut bytes: Vec<u8> = Vec::new();
    let mut stream = Stream::start(&mut bytes).unwrap();
    reports.iter().for_each(|report| stream.write_run(report).unwrap());
    stream.finish(None).unwrap();
    assert_eq!(serde_json::from_slice::<Value>(&bytes).unwrap(), json::render(&reports));
}

#[test]
fn run_stops_when_its_json_would_exceed_the_limit() {
    let limited = with_states(StateDetail::FullUpTo { mib: 1 });
    let text = |times: u32| format!("scenario A\ntopic t\nproducer p\nrepeat {times} {{ produce p a; }}");
    let size = json::render(&run("a.kdl", &text(110), limited).unwrap()).to_string().len();
    assert!((800_000..1_200_000).contains(&size), "{size}");
    let errors = run("a.kdl", &text(10_000), limited).unwrap_err();
    let mut bytes: Vec<u8> = Vec::new();
    Stream::start(&mut bytes).unwrap().finish(Some(&errors)).unwrap();
    let document: Value = serde_json::from_slice(&bytes).unwrap();
    assert_eq!((&document["passed"], &document["errors"][0]["line"]), (&false.into(), &4.into()));
    assert!(errors.render(false).contains("exceeds the limit of 1 MiB at step 1"), "{document}");
}
