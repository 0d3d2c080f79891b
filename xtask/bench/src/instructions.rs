//! `cargo xtask bench --instructions`: counts instructions per request, which unlike time barely
//! depends on machine load.

use std::fmt::Write as _;
use std::path::Path;

use anyhow::{Context, Result};

use crate::callgrind::profile;
use crate::cluster;
use crate::coordinators::{commits, transactions};
use crate::load::{self, Shape};

const TOPIC: &str = "counted";
/// The operation counts of two runs. Taking their difference removes the fixed cost.
const TIMES: (usize, usize) = (300, 1_500);

/// The workloads. Records come sequentially from one client, transactions from six producers and
/// offset commits from six groups. One request creates all partitions.
const WORKLOADS: [(&str, Workload); 5] = [
    ("a record of 1 KiB, acks=all, 1 replica", |bootstrap, times| produce(bootstrap, 1, times)),
    ("a record of 1 KiB, acks=all, 3 replicas", |bootstrap, times| produce(bootstrap, 3, times)),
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
    ("a partition of 3 replicas, from its making to an orderly stop", |bootstrap, times| {
        cluster::create_topic(bootstrap, TOPIC, i32::try_from(times)?, 3)?;
        cluster::leaders(bootstrap, TOPIC, times)?;
        Ok(())
    }),
];

type Workload = fn(&str, usize) -> Result<()>;

/// Returns a table of the process's user-space instructions per operation.
pub(crate) fn count(klamm: &Path) -> Result<String> {
    let mut table = String::from("| operation | instructions |\n|---|--:|\n");
    for (what, workload) in WORKLOADS {
        let run = |times| total(&profile(klamm, |bootstrap| workload(bootstrap, times))?);
        let more = run(TIMES.1)?.saturating_sub(run(TIMES.0)?);
        writeln!(table, "| {what} | {} |", more / (TIMES.1 - TIMES.0) as u64)?;
    }
    Ok(table)
}

fn produce(bootstrap: &str, replicas: i16, times: usize) -> Result<()> {
    cluster::create_topic(bootstrap, TOPIC, 1, replicas)?;
    let leaders = cluster::leaders(bootstrap, TOPIC, 1)?;
    load::produce(&leaders, TOPIC, Shape { value: 1024, records: 1, acks: -1, window: 1 }, times)?;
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
