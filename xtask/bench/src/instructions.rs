//! `cargo xtask bench --instructions`: compares instruction counts, which unlike time barely
//! depend on machine load.

use std::fmt::Write as _;
use std::path::Path;

use anyhow::{Context, Result};

use crate::callgrind::profile;
use crate::cases::SMALL_BATCHES;
use crate::cluster;
use crate::coordinators::{commits, transactions};
use crate::load::{self, Shape};

const TOPIC: &str = "counted";
/// The operation counts of two runs. Taking their difference removes the fixed cost.
const TIMES: (usize, usize) = (300, 1_500);
const SEQUENTIAL: Shape = Shape { value: 1024, records: 1, acks: -1, window: 1 };

/// The workloads. Records come from one client, transactions from six producers and
/// offset commits from six groups. One request creates all partitions.
const WORKLOADS: [(&str, Workload); 6] = [
    ("a record of 1 KiB, acks=all, 1 replica", |bootstrap, times| produce(bootstrap, 1, SEQUENTIAL, times)),
    ("a record of 1 KiB, acks=all, 3 replicas", |bootstrap, times| produce(bootstrap, 3, SEQUENTIAL, times)),
    ("a pipelined record of 100 B, acks=all, 3 replicas", |bootstrap, times| {
        produce(bootstrap, 3, SMALL_BATCHES, times)
    }),
    ("a transaction of one record", |bootstrap, times| {
        cluster::create_topic(bootstrap, TOPIC, 6, 3)?;
        transactions::commit(bootstrap, &cluster::leaders(bootstrap, TOPIC, 6)?, TOPIC, times)?;
        Ok(())
    }),
    ("an offset commit", |bootstrap, times| {
        cluster::create_topic(bootstrap, TOPIC, 6, 3)?;
        commits::commit(bootstrap, TOPIC, times)?;
        Ok(())
    }),
    ("a partition of 3 replicas, from its creation to a graceful shutdown", |bootstrap, times| {
        cluster::create_topic(bootstrap, TOPIC, i32::try_from(times)?, 3)?;
        cluster::leaders(bootstrap, TOPIC, times)?;
        Ok(())
    }),
];

type Workload = fn(&str, usize) -> Result<()>;

/// Returns a table of both binaries' user-space instructions per operation.
pub(crate) fn compare(current: &Path, baseline: &Path, revision: &str) -> Result<String> {
    let mut table = format!("| Operation | Instructions | At {revision} | Change |\n|---|--:|--:|--:|\n");
    for ((operation, now), (_, before)) in count(current)?.into_iter().zip(count(baseline)?) {
        let percent = (now as f64 / before as f64 - 1.0) * 100.0;
        writeln!(table, "| {operation} | {now} | {before} | {percent:+.0}% |")?;
    }
    Ok(table)
}

fn count(klamm: &Path) -> Result<Vec<(&'static str, u64)>> {
    let start = total(&profile(klamm, |bootstrap| produce(bootstrap, 3, SEQUENTIAL, 1))?)?;
    let mut counts = vec![("a start, the first record and a graceful shutdown", start)];
    for (operation, workload) in WORKLOADS {
        let run = |times| total(&profile(klamm, |bootstrap| workload(bootstrap, times))?);
        let more =
            run(TIMES.1)?.checked_sub(run(TIMES.0)?).context("the longer run had fewer instructions")?;
        counts.push((operation, more / (TIMES.1 - TIMES.0) as u64));
    }
    Ok(counts)
}

fn produce(bootstrap: &str, replicas: i16, shape: Shape, times: usize) -> Result<()> {
    cluster::create_topic(bootstrap, TOPIC, 1, replicas)?;
    let leaders = cluster::leaders(bootstrap, TOPIC, 1)?;
    load::produce(&leaders, TOPIC, shape, times)?;
    Ok(())
}

/// Returns a profile's total instruction count.
fn total(profile: &str) -> Result<u64> {
    let line = profile.lines().find_map(|line| line.strip_prefix("totals: "));
    line.and_then(|total| total.trim().parse().ok()).context("a profile without its total")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_profile_total() {
        assert_eq!(total("fn=(1) main\n0 7\ntotals: 42\n").ok(), Some(42));
        assert!(total("fn=(1) main\n0 7\n").is_err());
    }
}
