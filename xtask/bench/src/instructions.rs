//! `cargo xtask bench --instructions`: compares instruction counts, which unlike time barely
//! depend on machine load.

use std::fmt::Write as _;
use std::path::Path;

use anyhow::{Context, Result, ensure};

use crate::callgrind::profile;
use crate::cases::SMALL_BATCHES;
use crate::cluster;
use crate::coordinators::{commits, transactions};
use crate::load::{self, Shape};

const TOPIC: &str = "counted";
/// The operation counts of two runs. Taking their difference removes the fixed cost.
const TIMES: (usize, usize) = (300, 1_500);
/// The least noise that is assumed, since a few counts can be equal by chance.
const MIN_NOISE_PERCENT: u64 = 1;
/// With fewer rounds, the ranges understate the noise, and a binary can fail against itself.
const MIN_ROUNDS: u32 = 5;
/// The number of starts whose median is a round's count. A single one varies by several percent.
const STARTS: usize = 7;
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

/// The repeated counts of one operation with one binary, in ascending order.
#[derive(Debug, Default)]
struct Counts(Vec<u64>);

impl Counts {
    fn add(&mut self, count: u64) {
        self.0.push(count);
        self.0.sort_unstable();
    }

    fn median(&self) -> u64 {
        self.0[self.0.len() / 2]
    }

    fn range(&self) -> u64 {
        self.0[self.0.len() - 1] - self.0[0]
    }
}

#[derive(Debug, Default)]
struct Row {
    operation: &'static str,
    current: Counts,
    baseline: Counts,
}

impl Row {
    /// Returns the difference that repeated counts of the same binaries can explain.
    fn noise(&self) -> u64 {
        (self.current.range() + self.baseline.range()).max(self.baseline.median() * MIN_NOISE_PERCENT / 100)
    }

    fn has_grown(&self) -> bool {
        self.current.median() > self.baseline.median() + self.noise()
    }
}

/// The user-space instructions per operation of two binaries.
pub(crate) struct Comparison {
    revision: String,
    rows: Vec<Row>,
}

impl Comparison {
    /// Counts with both binaries in turn.
    pub(crate) fn measure(current: &Path, baseline: &Path, revision: &str, rounds: u32) -> Result<Self> {
        ensure!(
            rounds >= MIN_ROUNDS,
            "--rounds is {rounds}, but the noise of a count needs at least {MIN_ROUNDS}"
        );
        let mut rows: Vec<Row> = Vec::new();
        for _ in 0..rounds {
            let (now, before) = (count(current)?, count(baseline)?);
            rows.resize_with(now.len(), Row::default);
            for (row, ((operation, now), (_, before))) in rows.iter_mut().zip(now.into_iter().zip(before)) {
                row.operation = operation;
                row.current.add(now);
                row.baseline.add(before);
            }
        }
        Ok(Self { revision: revision.to_owned(), rows })
    }

    pub(crate) fn table(&self) -> String {
        let mut table = format!(
            "| Operation | Instructions | At {} | Change | Noise |\n|---|--:|--:|--:|--:|\n",
            self.revision
        );
        for row in &self.rows {
            let (now, before) = (row.current.median(), row.baseline.median());
            let change = (now as f64 / before as f64 - 1.0) * 100.0;
            let noise = row.noise() as f64 / before as f64 * 100.0;
            let _ = writeln!(table, "| {} | {now} | {before} | {change:+.1}% | {noise:.0}% |", row.operation);
        }
        table
    }

    /// Returns an error if a count exceeds the baseline's by more than its noise.
    pub(crate) fn check(&self) -> Result<()> {
        let grown: Vec<&str> =
            self.rows.iter().filter(|row| row.has_grown()).map(|row| row.operation).collect();
        ensure!(
            grown.is_empty(),
            "these operations need more instructions than at {}: {}; compare their profiles with callgrind",
            self.revision,
            grown.join("; ")
        );
        Ok(())
    }
}

fn count(klamm: &Path) -> Result<Vec<(&'static str, u64)>> {
    let mut starts = Counts::default();
    for _ in 0..STARTS {
        starts.add(total(&profile(klamm, |bootstrap| produce(bootstrap, 3, SEQUENTIAL, 1))?)?);
    }
    let mut counts = vec![("a start, the first record and a graceful shutdown", starts.median())];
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

    fn check(current: [u64; 3], baseline: [u64; 3]) -> Result<()> {
        let mut row = Row { operation: "a start", ..Row::default() };
        current.into_iter().for_each(|count| row.current.add(count));
        baseline.into_iter().for_each(|count| row.baseline.add(count));
        Comparison { revision: "abc".to_owned(), rows: vec![row] }.check()
    }

    #[test]
    fn only_growth_beyond_the_noise_fails() {
        let error = check([1040, 1050, 1045], [1000, 1010, 990]).unwrap_err().to_string();
        assert!(error.contains("than at abc: a start"), "{error}");
        assert!(check([1040, 1050, 1045], [1000, 1030, 970]).is_ok());
        assert!(check([1005; 3], [1000; 3]).is_ok());
        assert!(check([500; 3], [1000; 3]).is_ok());
    }

    #[test]
    fn too_few_rounds_are_rejected() {
        let error = Comparison::measure(Path::new("a"), Path::new("b"), "abc", 2).err().unwrap();
        assert!(error.to_string().contains("needs at least 5"), "{error}");
    }

    #[test]
    fn parses_profile_total() {
        assert_eq!(total("fn=(1) main\n0 7\ntotals: 42\n").ok(), Some(42));
        assert!(total("fn=(1) main\n0 7\n").is_err());
    }
}
