//! Integration tests of whole clusters in virtual time.
#![expect(clippy::unwrap_used, reason = "tests and their helpers may unwrap")]

mod coordinator_min_isr;
mod determinism;
mod durability;
mod faults;
mod idle;
mod max_timestamp;
mod metrics;
mod quorum;
mod quorum_property;
mod registrations;
mod replication_fast_path;
mod scripted;
mod simulation;
mod topic_configs;
mod transactional;
mod voters;

/// Returns the seeds to run: `range`, or the single seed in the environment variable `KLAMM_SEED`.
#[expect(clippy::disallowed_methods, reason = "KLAMM_SEED reproduces a single seed")]
fn seeds(range: std::ops::Range<u64>) -> Vec<u64> {
    match std::env::var("KLAMM_SEED") {
        Ok(seed) => vec![seed.parse().unwrap()],
        Err(_) => range.collect(),
    }
}

/// Writes a run's full trace to the temporary directory and returns the path.
#[expect(clippy::disallowed_methods, reason = "a trace is too long for a failure message")]
fn save_trace(trace: &str, seed: u64) -> String {
    let path = std::env::temp_dir().join(format!("klamm-seed-{seed}.txt"));
    std::fs::write(&path, trace).unwrap();
    path.display().to_string()
}
