//! `cargo xtask sim`: simulates random clusters, workloads and faults, and checks every invariant.
#![expect(clippy::disallowed_methods, clippy::disallowed_types, reason = "only the library is deterministic")]

use std::ops::ControlFlow;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::{Context as _, bail};
use klamm_common::config::{REPAIR_KEYS, repair};
use klamm_common::legacy_behavior::LegacyBehaviors;
use klamm_common::shard::Shard;
use klamm_sim::{FaultKind, Outcome, Plan, PlanFile, PlanParams, Profile, SeedRange, ShrinkResult, shrink};

/// Like `std::println!`, but does not panic if the reader (such as `| head`) has closed the pipe.
macro_rules! println {
    ($($text:tt)*) => {{
        use std::io::Write as _;
        let _ = writeln!(std::io::stdout().lock(), $($text)*);
    }};
}

mod failure;
mod report;
mod seeds;
mod sensitivity;
mod summary;

use failure::{Failure, catch_panic};
use seeds::Totals;
use summary::SummaryPrinter;

/// Simulate random clusters under random faults, checking every invariant after every event
#[derive(clap::Parser)]
#[command(name = "cargo xtask sim", bin_name = "cargo xtask sim")]
struct Arguments {
    /// Run the plan in this file, which a failing seed has written, instead of seeds
    #[arg(conflicts_with_all = ["seeds", "profile", "plan", "sensitivity", "keep_going", "output"])]
    file: Option<PathBuf>,
    /// Print all trace events of the file's run, instead of the last 60
    #[arg(long, requires = "file")]
    trace: bool,
    /// Seed, or range of seeds such as `1..1000`
    #[arg(long, default_value = "1..100")]
    seeds: SeedRange,
    /// Divide the seeds into N parts and run only part I, such as `2/4`
    #[arg(long, value_name = "I/N", conflicts_with = "sensitivity")]
    shard: Option<Shard>,
    /// Continue after a violation or a panic, and write each failing case to `klamm-sim-SEED.kdl`
    #[arg(long, conflicts_with_all = ["output", "plan", "sensitivity"])]
    keep_going: bool,
    /// Profile for generating runs: default, replication, calm, small, pair, lossy, transactions,
    /// voters, strict [default: default]
    #[arg(long)]
    profile: Option<Profile>,
    /// Inject only these comma-separated fault kinds: crash, power, stop, pause, cut, slow, skew,
    /// disk, controller, admin, request, breakpoint, coordinator, voters
    #[arg(long, value_delimiter = ',')]
    faults: Option<Vec<FaultKind>>,
    /// Duration of fault injection in each run, in simulated minutes [default: 2]
    #[arg(long, value_parser = clap::value_parser!(u64).range(1..=1440))]
    minutes: Option<u64>,
    /// End each run as soon as the cluster has recovered, instead of minutes later
    #[arg(long, conflicts_with_all = ["plan", "sensitivity"])]
    brief: bool,
    /// Enable a legacy behavior, such as `no_maximal_isr` or `strict_min_isr=false`; can be
    /// repeated
    #[arg(long, value_name = "NAME")]
    legacy_behavior: Vec<String>,
    /// `transaction.version` for the `transactions` profile: 0 disables transaction verification,
    /// and 1 disables the epoch bump per transaction
    #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u8).range(0..=2))]
    transaction_version: u8,
    /// Make each broker a controller too, so that its faults affect the quorum
    #[arg(long, conflicts_with = "sensitivity")]
    combined: bool,
    /// Leave off a repair of the `strict` profile, such as `isr.proposal`; can be repeated
    #[arg(long, value_name = "NAME", value_parser = parse_repair, conflicts_with = "sensitivity")]
    without_repair: Vec<&'static str>,
    /// Number of worker threads [default: the number of CPUs]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=1024))]
    threads: Option<u16>,
    /// Maximum number of runs used to shrink a failing case
    #[arg(long, value_name = "N", default_value_t = 300)]
    max_shrink_runs: u32,
    /// File to write the shrunk failing case to
    #[arg(long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Print each seed's plan instead of running it
    #[arg(long)]
    plan: bool,
    /// Enable each legacy behavior in turn, and print a table of the invariants that it violates
    #[arg(long, conflicts_with_all = ["legacy_behavior", "plan", "faults", "transaction_version"])]
    sensitivity: bool,
    /// Print one JSON object per line
    #[arg(long)]
    json: bool,
}

impl Arguments {
    fn shard(&self) -> Shard {
        self.shard.unwrap_or(Shard::WHOLE)
    }
}

/// Returns the configuration key of a repair, given the part after the common prefix.
fn parse_repair(name: &str) -> Result<&'static str, String> {
    let short = |key: &'static str| key.trim_start_matches(repair::PREFIX);
    let keys = || REPAIR_KEYS.iter().map(|key| key.name);
    keys()
        .find(|key| *key == name || short(key) == name)
        .ok_or_else(|| format!("expected one of {}", keys().map(short).collect::<Vec<_>>().join(", ")))
}

fn main() -> ExitCode {
    execute(&<Arguments as clap::Parser>::parse()).unwrap_or_else(|error| {
        eprintln!("error: {error:#}");
        ExitCode::from(2)
    })
}

fn execute(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    if let Some(path) = &arguments.file {
        let name = path.display().to_string();
        let text = std::fs::read_to_string(path).with_context(|| format!("cannot read {name}"))?;
        let file = PlanFile::parse(&text).with_context(|| format!("invalid plan {name}"))?;
        return Ok(report::replay(&name, &file, arguments.json, arguments.trace));
    }
    if arguments.sensitivity {
        return Ok(sensitivity::print(arguments)?);
    }
    let mut legacy = LegacyBehaviors::NEWEST;
    for behavior in &arguments.legacy_behavior {
        legacy.set(behavior)?;
    }
    if arguments.transaction_version < 2 && arguments.profile != Some(Profile::Transactions) {
        bail!("--transaction-version requires --profile transactions");
    }
    if !arguments.without_repair.is_empty() && arguments.profile != Some(Profile::Strict) {
        bail!("--without-repair requires --profile strict; the other profiles have no repairs");
    }
    let options = PlanParams {
        profile: arguments.profile.unwrap_or_default(),
        transaction_version: arguments.transaction_version,
        combined: arguments.combined,
        faults: arguments.faults.clone(),
        minutes: arguments.minutes.unwrap_or(2),
        legacy,
        disabled_repairs: arguments.without_repair.clone(),
    };
    if arguments.shard().seed_count(arguments.seeds.first..=arguments.seeds.last) == 0 {
        let SeedRange { first, last } = arguments.seeds;
        bail!("the shard has none of the seeds {first}..{last}; use more seeds or fewer shards");
    }
    if arguments.plan {
        for seed in arguments.shard().seeds(arguments.seeds.first..=arguments.seeds.last) {
            println!("{}", Plan::from_seed(seed, &options));
        }
        return Ok(ExitCode::SUCCESS);
    }
    arguments.output.as_deref().map(report::check_case_file).transpose()?;
    let summary = SummaryPrinter::start(Totals::default(), arguments.json)?;
    let run = if arguments.brief { klamm_sim::run_until_recovered } else { klamm_sim::run };
    let run_seeds = if arguments.keep_going { report_every_failure } else { report_first_failure };
    let failed = run_seeds(arguments, &options, &summary, run)?;
    Ok(if failed { ExitCode::from(1) } else { ExitCode::SUCCESS })
}

/// Runs seeds until one fails, and reports it after the summary. Returns `true` if a seed failed.
fn report_first_failure(
    arguments: &Arguments,
    options: &PlanParams,
    summary: &SummaryPrinter<Totals>,
    run: fn(&Plan) -> Outcome,
) -> anyhow::Result<bool> {
    let failed =
        seeds::run_all(arguments, options, summary, run, |plan, failure| ControlFlow::Break((plan, failure)));
    summary.print(false);
    match failed {
        None => return Ok(false),
        Some((plan, Failure::Panic(message))) => report::write_panic(arguments, &plan, &message)?,
        Some((plan, Failure::Violation(outcome))) => {
            report::write(arguments, &plan, &outcome, &shrink_failure(arguments, &plan, &outcome))?;
        }
    }
    Ok(true)
}

/// Runs all seeds, and reports each failure as soon as it is shrunk, so that an interruption keeps
/// the earlier ones. Returns `true` if a seed failed.
fn report_every_failure(
    arguments: &Arguments,
    options: &PlanParams,
    summary: &SummaryPrinter<Totals>,
    run: fn(&Plan) -> Outcome,
) -> anyhow::Result<bool> {
    let write_error = seeds::run_all(arguments, options, summary, run, |plan, failure| {
        let mut written = Ok(());
        // The summary's lock keeps other threads' output out of the report.
        match failure {
            Failure::Panic(message) => {
                summary.update(|_| written = report::write_panic(arguments, &plan, &message));
            }
            Failure::Violation(outcome) => {
                let shrunk = shrink_failure(arguments, &plan, &outcome);
                summary.update(|_| written = report::write(arguments, &plan, &outcome, &shrunk));
            }
        }
        written.map_or_else(ControlFlow::Break, ControlFlow::Continue)
    });
    let mut failed = false;
    summary.update(|totals| failed = totals.has_failures());
    summary.print(false);
    write_error.map_or(Ok(failed), Err)
}

/// Shrinks a plan that violates an invariant. If a smaller plan panics, returns the original.
fn shrink_failure(arguments: &Arguments, plan: &Plan, outcome: &Outcome) -> ShrinkResult {
    if !arguments.json {
        eprintln!("shrinking seed {} (at most {} runs) …", plan.options.seed, arguments.max_shrink_runs);
    }
    catch_panic(|| shrink(plan, outcome.clone(), arguments.max_shrink_runs)).unwrap_or_else(|message| {
        eprintln!("warning: {}, while it was being shrunk", report::describe_panic(plan, &message));
        shrink(plan, outcome.clone(), 0)
    })
}
