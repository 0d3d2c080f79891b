//! `cargo xtask bench --testing`: measures what klamm adds to a test: the start of a cluster, the
//! recording from which findings are derived, and the runs of `klamm explore`.

use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};

use super::{FIRST, LATENCY, Scale, first_acknowledged, gaps, millis, ready, warm};
use crate::load::{self, Shape};
use crate::report::{self, Samples};
use crate::target::{Peers, Running, Target};
use crate::{cluster, explored_test};

pub(crate) const TARGETS: [Target; 3] = [Target::Klamm, Target::KlammRecording, Target::KlammRegistry];

/// Three faults apply to each record of the explored test.
const POINTS: usize = 3 * explored_test::RECORDS;

/// Runs every case once against a fresh `target`.
pub(crate) fn round(target: Target, peers: &Peers, scale: Scale, samples: &mut Samples) -> Result<()> {
    let starts = (0..5 * scale.starts).map(|_| start(target, peers)).collect::<Result<Vec<_>>>()?;
    samples.add(target, "start to first acknowledged record", "ms", report::median(&starts));
    let running = target.start(peers, &[])?;
    records(target, &running, scale, samples)?;
    // A recording ends at 32 MiB, and costs nothing from then on.
    gaps::transactions(target, &running, Scale { transactions: scale.transactions / 2, ..scale }, samples)?;
    if target == Target::KlammRecording {
        let (all, in_test) = explore(peers, Duration::ZERO, 1)?;
        let each = |time: Duration| millis(time) / (POINTS + 1) as f64;
        samples.add(target, "one explored run of a test that only produces", "ms", each(all));
        samples.add(target, "the same, without the test's process", "ms", each(all.saturating_sub(in_test)));
        let (all, _) = explore(peers, Duration::from_secs(1), 2)?;
        samples.add(target, "a one-second test explored at 30 points", "s", all.as_secs_f64());
    }
    Ok(())
}

fn start(target: Target, peers: &Peers) -> Result<f64> {
    let started_at = Instant::now();
    let running = target.start(peers, &[])?;
    ready(target, &running, FIRST)?;
    first_acknowledged(&running)?;
    Ok(millis(started_at.elapsed()))
}

fn records(target: Target, running: &Running, scale: Scale, samples: &mut Samples) -> Result<()> {
    let leaders = warm(target, running, LATENCY)?;
    let (one, count) = (Shape { value: 1024, records: 1, acks: -1, window: 1 }, scale.batches);
    let (took, cpu_time) =
        gaps::with_cpu_time(running, || load::produce(&leaders, LATENCY.name, one, count))?;
    samples.add(target, "sequential records: latency", "µs", gaps::micros_each(took, count));
    let row = "sequential records: CPU time";
    samples.add(target, row, "µs", gaps::micros_each(cpu_time, count));
    cluster::delete_topic(running.bootstrap(), LATENCY.name)
}

/// Explores a test that takes at least `duration`, and returns the total time and the time for
/// which the test's process ran under a fault.
fn explore(peers: &Peers, duration: Duration, jobs: u32) -> Result<(Duration, Duration)> {
    let directory = tempfile::tempdir()?;
    let mut klamm = Command::new(&peers.klamm);
    klamm.args(["explore", "--json", "--exhaustive", "--jobs", &jobs.to_string()]);
    klamm.args(["--topic", &format!("{}:1:3", explored_test::TOPIC), "--"]);
    klamm.arg(std::env::current_exe()?).args(["--explored-test", &duration.as_millis().to_string()]);
    let started_at = Instant::now();
    let output = klamm.current_dir(directory.path()).stdin(Stdio::null()).output()?;
    let took = started_at.elapsed();
    let stdout = String::from_utf8_lossy(&output.stdout);
    if !output.status.success() {
        bail!("the exploration failed: {stdout}{}", String::from_utf8_lossy(&output.stderr));
    }
    let result: serde_json::Value = serde_json::from_str(&stdout)?;
    let runs = result["runs"].as_array().context("the exploration lists no runs")?;
    let passed = runs.iter().filter(|run| run["verdict"] == "passed").count();
    ensure!((passed, runs.len()) == (POINTS, POINTS), "expected {POINTS} passed runs: {stdout}");
    let in_test: Option<f64> = runs.iter().map(|run| run["seconds"].as_f64()).sum();
    Ok((took, Duration::from_secs_f64(in_test.context("a run has no duration")?)))
}
