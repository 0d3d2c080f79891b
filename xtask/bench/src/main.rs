//! Benchmarks klamm against other Kafka implementations, on one machine with one load generator.
//!
//! Started by `cargo xtask bench`, which builds this and `klamm` with optimizations.

mod baseline;
mod callgrind;
mod cases;
mod cluster;
mod compaction;
mod coordinators;
mod cpu_noise;
mod cpu_time;
mod explored_test;
mod free_memory;
mod growth;
mod in_process;
mod instructions;
mod latency_probe;
mod load;
mod memory;
mod perf_test;
mod report;
mod sim;
mod soak;
mod target;
mod virtual_time;
mod wire;

use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result};
use clap::Parser;

use cases::{Part, Scale, gaps, testing, waits};
use report::Samples;
use target::{Peers, Target};

#[derive(Parser)]
#[command(name = "cargo xtask bench", about = "Benchmark klamm against other Kafka implementations")]
struct Arguments {
    /// Targets to measure (default: all).
    #[arg(long, value_enum, value_delimiter = ',', conflicts_with = "write")]
    only: Vec<Target>,
    /// Benchmark groups to run (default: all).
    #[arg(long, value_enum, value_delimiter = ',', conflicts_with = "write")]
    parts: Vec<Part>,
    /// Number of times to start and measure each target.
    #[arg(long, default_value_t = 3, default_value_if("instructions", "true", "5"))]
    rounds: u32,
    /// Use a tenth of the load, as a smoke test.
    #[arg(long, conflicts_with = "write")]
    quick: bool,
    /// Benchmark only the simulator.
    #[arg(long, conflicts_with_all = ["only", "parts", "write"])]
    sim: bool,
    /// Compare the instruction counts of a start and of requests with the last release, and fail
    /// if one has grown by more than its noise. Needs valgrind.
    #[arg(long, conflicts_with_all = ["only", "parts", "sim", "write"])]
    instructions: bool,
    /// The git revision that `--instructions` compares with.
    #[arg(long, value_name = "REVISION", default_value = klamm_tests::releases::LAST.commit, requires = "instructions")]
    baseline: String,
    /// Existing binaries for `--instructions` to compare.
    #[arg(long, num_args = 2, value_names = ["CURRENT", "BASELINE"], action = clap::ArgAction::Set)]
    #[arg(requires = "instructions")]
    binaries: Vec<PathBuf>,
    /// Analyze the cases where klamm is not the fastest.
    #[arg(long, conflicts_with_all = ["parts", "sim", "instructions", "write"])]
    gaps: bool,
    /// Measure what klamm adds to a test: the start, the recording and `klamm explore`.
    #[arg(long, conflicts_with_all = ["parts", "sim", "instructions", "gaps"])]
    testing: bool,
    /// Measure a typical test with real clients, with and without `klamm serve --fast`.
    #[arg(long, conflicts_with_all = ["parts", "quick", "sim", "instructions", "gaps", "testing"])]
    waits: bool,
    /// Check that the memory of a long-lived cluster levels off.
    #[arg(long, conflicts_with_all = ["only", "parts", "sim", "instructions", "gaps", "testing", "waits"])]
    soak: bool,
    /// Compare explorations and a test suite in real and in virtual time. This takes 40 minutes.
    #[arg(long, conflicts_with_all = ["only", "parts", "quick", "sim", "instructions", "gaps", "testing", "waits", "soak"])]
    virtual_time: bool,
    /// Check that ten times the size costs at most 13 times the CPU time and memory. FILTER selects
    /// by a part of a name, such as `groups/sockets`.
    #[arg(long, value_name = "FILTER", num_args = 0..=1, default_missing_value = "", exclusive = true)]
    growth: Option<String>,
    /// Run as the test that `--testing` explores, for this many milliseconds.
    #[arg(long, hide = true)]
    explored_test: Option<u64>,
    /// Put the table into docs/reference/performance.md.
    #[arg(long)]
    write: bool,
}

#[expect(clippy::print_stdout, reason = "the table is this program's result")]
fn main() -> Result<()> {
    let arguments = Arguments::parse();
    if let Some(millis) = arguments.explored_test {
        return explored_test::run(Duration::from_millis(millis));
    }
    if arguments.sim {
        println!("{}", sim::measure(arguments.quick));
        return Ok(());
    }
    let root = klamm_tests::workspace::root();
    let klamm = std::env::current_exe()?.with_file_name("klamm");
    if arguments.instructions || !arguments.binaries.is_empty() {
        return compare_instructions(&arguments, &root, klamm);
    }
    if let Some(filter) = &arguments.growth {
        let growth = growth::Growth::measure(&klamm, filter)?;
        println!("{}", growth.table);
        return growth.check();
    }
    let own_table = if arguments.soak {
        Some(("--soak --write", soak::measure(&klamm, arguments.quick)?))
    } else if arguments.virtual_time {
        Some(("--virtual-time --write", virtual_time::measure(&klamm)?))
    } else {
        None
    };
    if let Some((command, table)) = own_table {
        if arguments.write {
            write(&root.join("docs/reference/performance.md"), command, &table)?;
        }
        println!("{table}");
        return Ok(());
    }
    let (all, command) = match (arguments.gaps, arguments.testing) {
        (true, _) => (&gaps::TARGETS[..], "--gaps"),
        (_, true) => (&testing::TARGETS[..], "--testing --write"),
        _ if arguments.waits => (&waits::TARGETS[..], "--waits --write"),
        _ => (&Target::ALL[..], "--write"),
    };
    let targets = if arguments.only.is_empty() { all.to_vec() } else { arguments.only };
    let peers = Peers::build(
        root.join("xtask/bench/peers"),
        &klamm_tests::workspace::cache().join("bench"),
        &targets,
    )?;
    let scale = if arguments.quick { Scale::QUICK } else { Scale::FULL };
    let mut samples = Samples::default();
    for round in 1..=arguments.rounds {
        for target in &targets {
            eprintln!("round {round} of {}: {}", arguments.rounds, target.name());
            let measured = match (arguments.gaps, arguments.testing) {
                (true, _) => gaps::round(*target, &peers, scale, &mut samples),
                (_, true) => testing::round(*target, &peers, scale, &mut samples),
                _ if arguments.waits => waits::round(*target, &peers, &mut samples),
                _ => cases::round(*target, &peers, scale, &arguments.parts, &mut samples),
            };
            if let Err(error) = measured {
                eprintln!("{}: {error:#}", target.name());
            }
        }
        // Write after each round, so that an interrupted run keeps its results.
        if arguments.write {
            write(&root.join("docs/reference/performance.md"), command, &samples.markdown(&targets))?;
        }
    }
    println!("{}", samples.table(&targets));
    Ok(())
}

/// Prints the instruction counts. Returns an error if one has grown.
#[expect(clippy::print_stdout, reason = "the table is this program's result")]
fn compare_instructions(arguments: &Arguments, root: &Path, klamm: PathBuf) -> Result<()> {
    let (current, baseline) = match arguments.binaries.as_slice() {
        [current, baseline] => (current.clone(), baseline.clone()),
        _ => (klamm, baseline::binary(root, &arguments.baseline)?),
    };
    let comparison =
        instructions::Comparison::measure(&current, &baseline, &arguments.baseline, arguments.rounds)?;
    println!("{}", comparison.table());
    comparison.check()
}

/// Replaces the text between a command's table markers in the document.
fn write(path: &Path, command: &str, table: &str) -> Result<()> {
    let begin = format!("<!-- table: cargo xtask bench {command} -->\n");
    const END: &str = "<!-- end of table -->";
    let path = PathBuf::from(path);
    let text = std::fs::read_to_string(&path).with_context(|| format!("cannot read {}", path.display()))?;
    let (before, rest) =
        text.split_once(&begin).context("docs/reference/performance.md has no table start marker")?;
    let (_, after) = rest.split_once(END).context("docs/reference/performance.md has no table end marker")?;
    std::fs::write(&path, format!("{before}{begin}\n{table}\n{END}{after}"))?;
    Ok(())
}
