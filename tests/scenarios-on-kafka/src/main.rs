//! `cargo xtask scenarios`: runs the files under `scenarios/` against Apache Kafka, in real time.
//!
//! Each run starts its own cluster from the Maven jars. Brokers and controllers are processes that
//! can be stopped, killed and restarted. All connections pass through a proxy in this process,
//! which injects the scenario's faults. Expectations are checked against the nodes' data
//! directories.

mod admin;
mod data_dir;
mod fault_matching;
mod frames;
mod groups;
mod kafka_backend;
mod network_faults;
mod nodes;
mod proxy;
mod sim_clients;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Context as _, Result};
use clap::Parser;
use klamm_common::legacy_behavior::{LegacyBehavior, LegacyBehaviors};
use klamm_scenario::report::text;
use klamm_scenario::{Options, Report, Requirement, RunSetup};

use crate::kafka_backend::Kafka;
use crate::nodes::{NEWEST, has_jars, release};

#[derive(Parser)]
#[command(name = "cargo xtask scenarios", about = "Run scenario files against Apache Kafka, in real time")]
struct Arguments {
    /// Files, or directories to search for .kdl files [default: scenarios/]
    paths: Vec<PathBuf>,
    /// Number of clusters to run in parallel
    #[arg(long, default_value_t = 2)]
    jobs: usize,
    /// Show every step, including those of runs that passed
    #[arg(long)]
    show: bool,
    /// Keep each run's directory, with every node's data and output, and print its path
    #[arg(long)]
    keep: bool,
    /// Only list which runs are supported on Kafka, and why the others are not
    #[arg(long)]
    check: bool,
    /// Skip runs that wait longer than this many seconds in one step
    #[arg(long, default_value_t = 180)]
    longest: u64,
}

fn main() -> Result<ExitCode> {
    let arguments = Arguments::parse();
    let mut files = Vec::new();
    if arguments.paths.is_empty() {
        find(&klamm_tests::workspace::root().join("scenarios"), &mut files)?;
    }
    for path in &arguments.paths {
        find(path, &mut files)?;
    }
    let next = AtomicUsize::new(0);
    let counts = Mutex::new([0_usize; 3]);
    std::thread::scope(|scope| {
        let work = || {
            while let Some(file) = files.get(next.fetch_add(1, Ordering::Relaxed)) {
                if let Err(error) = run_file(file, &arguments, &counts) {
                    print_line(&format!("{}: {error:#}", file.display()));
                    count(&counts, FAILED);
                }
            }
        };
        for _ in 0..arguments.jobs.max(1) {
            scope.spawn(work);
        }
    });
    let [passed, failed, unsupported] = *counts.lock().unwrap_or_else(PoisonError::into_inner);
    print_line(&format!("{passed} runs passed on Kafka, {failed} failed, {unsupported} unsupported"));
    Ok(if failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

#[expect(clippy::print_stdout, reason = "the results are this command's output")]
fn print_line(text: &str) {
    println!("{text}");
}

/// Collects `path` if it is a file, or else all .kdl files below it, sorted.
fn find(path: &Path, files: &mut Vec<PathBuf>) -> Result<()> {
    if !path.is_dir() {
        files.push(path.to_owned());
        return Ok(());
    }
    let mut entries: Vec<_> = fs::read_dir(path)?.map(|entry| Ok(entry?.path())).collect::<Result<_>>()?;
    entries.sort();
    for entry in entries {
        if entry.is_dir() {
            find(&entry, files)?;
        } else if entry.extension().is_some_and(|extension| extension == "kdl") {
            files.push(entry);
        }
    }
    Ok(())
}

/// Executes every run of a file that is supported on Kafka.
fn run_file(file: &Path, arguments: &Arguments, counts: &Mutex<[usize; 3]>) -> Result<()> {
    let text = fs::read_to_string(file).with_context(|| format!("{}", file.display()))?;
    let name = file.display().to_string();
    let mut reasons = Vec::new();
    let reports = klamm_scenario::run_in(&name, &text, Options::default(), |setting| {
        let reason = unsupported(setting, Duration::from_secs(arguments.longest));
        reasons.push((reason.clone(), release(setting.cluster.release).unwrap_or(NEWEST)));
        match reason {
            Some(reason) => Err(reason),
            None if arguments.check => Err("supported".to_owned()),
            None => {
                let mut kafka = Kafka::new(setting).map_err(|error| format!("{error:#}"))?;
                if arguments.keep {
                    print_line(&format!("{name}: {}", kafka.keep().display()));
                }
                Ok(kafka)
            }
        }
    })
    .map_err(|errors| anyhow::anyhow!("{}", errors.render(false)))?;
    let style = text::Style::default();
    for (report, (reason, release)) in reports.iter().zip(reasons) {
        let name = named(report);
        if let Some(reason) = reason {
            print_line(&format!("unsupported {name}: {reason}"));
            count(counts, UNSUPPORTED);
        } else if arguments.check {
            print_line(&format!("supported   {name}"));
        } else if report.passed() {
            let unseen = match report.skipped {
                0 => String::new(),
                unseen => format!(" ({unseen} expectations cannot be observed on Kafka)"),
            };
            let shown = if arguments.show { text::render(report, style) } else { String::new() };
            print_line(&format!("{shown}PASSED on Kafka {release} {name}{unseen}"));
            count(counts, PASSED);
        } else {
            print_line(&format!("{}FAILED on Kafka {release} {name}", text::render(report, style)));
            count(counts, FAILED);
        }
    }
    Ok(())
}

/// Indexes into the run counters.
const PASSED: usize = 0;
const FAILED: usize = 1;
const UNSUPPORTED: usize = 2;

fn count(counts: &Mutex<[usize; 3]>, what: usize) {
    counts.lock().unwrap_or_else(PoisonError::into_inner)[what] += 1;
}

fn named(report: &Report) -> String {
    match report.name() {
        name if name.is_empty() => report.id.clone(),
        name => format!("{} ({name})", report.id),
    }
}

/// Returns the reason that a run is unsupported on Kafka, if any.
fn unsupported(setting: &RunSetup<'_>, longest: Duration) -> Option<String> {
    let cluster = setting.cluster;
    if !has_jars(cluster.release) {
        return Some(format!("no jars of Kafka {} are known", cluster.release));
    }
    // ELR is the only legacy behavior that Kafka can toggle too.
    let differs = |behavior: LegacyBehavior| {
        behavior != LegacyBehavior::Elr
            && cluster.legacy.on(behavior) != LegacyBehaviors::of(cluster.release).on(behavior)
    };
    if let Some(old) = LegacyBehavior::ALL.iter().find(|behavior| differs(behavior.era)) {
        return Some(format!("Kafka has no switch for `{}`", old.name));
    }
    if !cluster.latency.is_zero() || !cluster.jitter.is_zero() {
        return Some("initial link latency is not supported".to_owned());
    }
    setting.requirements.iter().find_map(|(line, requirement)| {
        let reason = match requirement {
            Requirement::Fault(fault) => {
                fault_matching::check(fault).err().map(|error| format!("{error}: {fault}"))?
            }
            Requirement::Link => return None,
            Requirement::Time(time) if *time > longest => format!("waiting {time:?} exceeds --longest"),
            Requirement::Time(_) => return None,
        };
        Some(format!("line {line}: {reason}"))
    })
}
