//! `cargo xtask bench --growth`: checks that ten times the size costs about ten times as much.
//!
//! Each dimension is generated as steps (`steps.rs`) and as requests on sockets (`sockets.rs`).
//! `interfaces.rs` passes those to klamm, and measures its CPU time and memory.

mod interfaces;
mod sockets;
mod steps;

use std::fmt::Write as _;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};

use self::interfaces::{Cost, Interface};

/// The large size, as a multiple of the usual one.
const FACTOR: usize = 10;
/// The highest cost of the large size, as a multiple of that of the usual one.
const LIMIT: f64 = 13.0;
/// The number of rounds after which a row fails, if its mean costs still exceed the limit.
const ROUNDS: usize = 5;
/// A shorter CPU time is mostly noise, and counts as this one.
const MIN_CPU_TIME: Duration = Duration::from_millis(2);

/// Something of which a test can have many.
struct Dimension {
    name: &'static str,
    usual_size: usize,
    steps: fn(usize) -> String,
    requests: fn(&sockets::Cluster<'_>, usize) -> Result<()>,
}

const DIMENSIONS: [Dimension; 10] = [
    Dimension { name: "records", usual_size: 3_000, steps: steps::records, requests: sockets::records },
    Dimension { name: "topics", usual_size: 30, steps: steps::topics, requests: sockets::topics },
    Dimension {
        name: "partitions",
        usual_size: 100,
        steps: steps::partitions,
        requests: sockets::partitions,
    },
    Dimension { name: "clients", usual_size: 500, steps: steps::clients, requests: sockets::clients },
    Dimension { name: "members", usual_size: 50, steps: steps::members, requests: sockets::members },
    Dimension { name: "groups", usual_size: 50, steps: steps::groups, requests: sockets::groups },
    Dimension {
        name: "transactions",
        usual_size: 100,
        steps: steps::transactions,
        requests: sockets::transactions,
    },
    Dimension { name: "faults", usual_size: 100, steps: steps::faults, requests: sockets::faults },
    Dimension { name: "restarts", usual_size: 30, steps: steps::restarts, requests: sockets::restarts },
    Dimension { name: "steps", usual_size: 500, steps: steps::mixed, requests: sockets::mixed },
];

/// The dimension in which Kafka's own work is quadratic. A broker that starts applies the metadata
/// log since its last snapshot, and each restart adds the same number of records to that log.
const QUADRATIC: &str = "restarts";

/// The costs of one operation at both sizes.
struct Row {
    /// Whether the work grows with the square of the size, so that the costs are relative to that.
    is_quadratic: bool,
    usual: Cost,
    large: Cost,
}

impl Row {
    /// Returns the growth of the CPU time and of the memory. If the output grows faster than the
    /// size, they are relative to that.
    fn growth(&self) -> (f64, f64) {
        let (usual, large) = (&self.usual, &self.large);
        let excess = match usual.output_bytes.zip(large.output_bytes) {
            Some((usual, large)) => (large as f64 / usual as f64 / FACTOR as f64).max(1.0),
            None => 1.0,
        };
        let cpu_time = large.cpu_time.div_duration_f64(usual.cpu_time.max(MIN_CPU_TIME));
        let work = if self.is_quadratic { FACTOR as f64 } else { excess };
        (cpu_time / work, large.peak_kib as f64 / usual.peak_kib as f64 / excess)
    }

    fn is_linear(&self) -> bool {
        let (cpu_time, memory) = self.growth();
        cpu_time <= LIMIT && memory <= LIMIT
    }
}

/// The rows of all dimensions and interfaces.
pub(crate) struct Growth {
    pub(crate) table: String,
    failures: Vec<String>,
}

impl Growth {
    /// Measures the combinations whose names, such as `groups/sockets`, contain `filter`.
    pub(crate) fn measure(klamm: &Path, filter: &str) -> Result<Self> {
        let header = "| Dimension | Operation | CPU time | Growth | Memory | Growth |";
        let mut growth =
            Self { table: format!("{header}\n|---|---|--:|--:|--:|--:|\n"), failures: Vec::new() };
        let mut has_matched = false;
        for dimension in &DIMENSIONS {
            for interface in Interface::ALL {
                let name = format!("{}/{}", dimension.name, interface.name());
                if name.contains(filter) {
                    has_matched = true;
                    for row in measure_rows(klamm, dimension, interface).context(name)? {
                        growth.add(dimension, interface.usual_size(dimension), &row);
                    }
                }
            }
        }
        ensure!(has_matched, "`{filter}` selects nothing; give a part of a name such as `groups/sockets`");
        Ok(growth)
    }

    fn add(&mut self, dimension: &Dimension, size: usize, row: &Row) {
        let (Row { usual, large, .. }, (cpu_time, memory)) = (row, row.growth());
        let line = format!(
            "| {size} → {} {} | {} | {} → {} ms | {cpu_time:.1} | {} → {} MiB | {memory:.1} |",
            size * FACTOR,
            dimension.name,
            usual.operation,
            usual.cpu_time.as_millis(),
            large.cpu_time.as_millis(),
            usual.peak_kib.div_ceil(1024),
            large.peak_kib.div_ceil(1024),
        );
        eprintln!("{line}");
        let _ = writeln!(self.table, "{line}");
        if !row.is_linear() {
            self.failures.push(line);
        }
    }

    /// Returns an error if any cost has grown by more than the limit.
    pub(crate) fn check(&self) -> Result<()> {
        ensure!(
            self.failures.is_empty(),
            "these costs grow by more than {LIMIT} times; profile them with perf:\n{}",
            self.failures.join("\n")
        );
        Ok(())
    }
}

/// Measures both sizes for about the same time, and the usual one both before and after the large
/// one. A machine whose speed varies then affects them equally.
fn measure_rows(klamm: &Path, dimension: &Dimension, interface: Interface) -> Result<Vec<Row>> {
    let (size, is_quadratic) = (interface.usual_size(dimension), dimension.name == QUADRATIC);
    let (mut usual_runs, mut large_runs, mut rows) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..ROUNDS {
        for run in 0..FACTOR {
            if run == FACTOR / 2 {
                large_runs.push(interface.measure(klamm, dimension, size * FACTOR)?);
            }
            usual_runs.push(interface.measure(klamm, dimension, size)?);
        }
        let means = mean_costs(&usual_runs).into_iter().zip(mean_costs(&large_runs));
        rows = means.map(|(usual, large)| Row { is_quadratic, usual, large }).collect();
        if rows.iter().all(Row::is_linear) {
            break;
        }
    }
    Ok(rows)
}

/// Returns the mean cost of each operation. Every run has the same operations.
fn mean_costs(runs: &[Vec<Cost>]) -> Vec<Cost> {
    let mut means = Vec::new();
    for (index, first) in runs[0].iter().enumerate() {
        let cpu_time: Duration = runs.iter().map(|run| run[index].cpu_time).sum();
        let peak_kib: u64 = runs.iter().map(|run| run[index].peak_kib).sum();
        means.push(Cost {
            cpu_time: cpu_time.div_f64(runs.len() as f64),
            peak_kib: peak_kib / runs.len() as u64,
            ..*first
        });
    }
    means
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cost(millis: u64, peak_kib: u64, output_bytes: Option<u64>) -> Cost {
        Cost { operation: "a scenario", cpu_time: Duration::from_millis(millis), peak_kib, output_bytes }
    }

    #[test]
    fn more_than_13_times_the_cpu_time_or_memory_fails() {
        let is_linear = |large| Row { is_quadratic: false, usual: cost(10, 100, None), large }.is_linear();
        assert!(is_linear(cost(129, 1_300, None)));
        assert!(!is_linear(cost(140, 100, None)));
        assert!(!is_linear(cost(10, 1_400, None)));
    }

    #[test]
    fn one_fast_run_does_not_decide_a_cost() {
        let means = mean_costs(&[4, 13, 13].map(|millis| vec![cost(millis, millis * 10, None)]));
        assert_eq!((means[0].cpu_time, means[0].peak_kib), (Duration::from_millis(10), 100));
    }

    #[test]
    fn cost_of_a_quadratic_output_is_relative_to_its_size() {
        let is_linear =
            |large| Row { is_quadratic: false, usual: cost(10, 100, Some(1_000)), large }.is_linear();
        assert!(is_linear(cost(1_200, 100, Some(100_000))));
        assert!(!is_linear(cost(1_400, 100, Some(100_000))));
        assert!(is_linear(cost(120, 100, Some(1_000))));
    }
}
