//! Integration tests of whole clusters in simulated time.

mod coordinator_min_isr;
mod corrupt_recordings;
mod determinism;
mod durability;
mod faults;
mod history;
mod idle;
mod max_timestamp;
mod metrics;
mod quorum;
mod quorum_property;
#[path = "../reasons.rs"]
mod reasons;
mod registrations;
mod replication_fast_path;
mod response_deadlines;
mod scripted;
mod simulation;
mod topic_configs;
mod transactional;
mod unexplained_errors;
mod voters;
mod waits;

/// Returns the seeds to run: `range`, unless the variable `KLAMM_TEST_SEEDS` has a single
/// seed or an inclusive range such as `1..1000`.
#[expect(clippy::disallowed_methods, reason = "KLAMM_TEST_SEEDS reproduces a seed or runs more of them")]
fn seeds(range: std::ops::Range<u64>) -> Vec<u64> {
    let Ok(text) = std::env::var("KLAMM_TEST_SEEDS") else { return range.collect() };
    let (first, last) = text.split_once("..").unwrap_or((&text, &text));
    match (first.parse::<u64>(), last.parse()) {
        (Ok(first), Ok(last)) if first <= last => (first..=last).collect(),
        _ => panic!("invalid KLAMM_TEST_SEEDS={text}; expected a seed such as 7, or a range such as 1..1000"),
    }
}

/// Writes a run's full trace to the temporary directory and returns the path.
#[expect(clippy::disallowed_methods, reason = "a trace is too long for a failure message")]
fn save_trace(trace: &str, seed: u64) -> String {
    let path = std::env::temp_dir().join(format!("klamm-seed-{seed}.txt"));
    std::fs::write(&path, trace).unwrap();
    path.display().to_string()
}
