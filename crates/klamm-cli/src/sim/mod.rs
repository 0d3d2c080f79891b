//! `klamm sim`: simulates random clusters, workloads and faults, and checks every invariant.

use std::path::PathBuf;
use std::process::ExitCode;

use klamm_common::era::Eras;
use klamm_sim::{FaultKind, Plan, PlanParams, Profile, SeedRange, shrink};

/// Like `std::println!`, but does not panic if the reader (such as `| head`) has closed the pipe.
macro_rules! println {
    ($($text:tt)*) => {{
        use std::io::Write as _;
        let _ = writeln!(std::io::stdout().lock(), $($text)*);
    }};
}

mod report;
mod seeds;
mod sensitivity;
mod summary;

pub(crate) use report::replay;

use seeds::Totals;
use summary::SummaryPrinter;

/// Simulate random clusters under random faults, checking every invariant after every event
#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// Seed, or range of seeds such as `1..1000`
    #[arg(long, default_value = "1..100")]
    seeds: SeedRange,
    /// Profile for generating runs: default, replication, calm, small, pair, lossy, transactions,
    /// voters [default: default]
    #[arg(long)]
    profile: Option<Profile>,
    /// Inject only these comma-separated fault kinds: crash, power, stop, pause, cut, slow, skew,
    /// disk, controller, admin, request, breakpoint, coordinator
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
    #[arg(long, alias = "era", value_name = "NAME")]
    legacy_behavior: Vec<String>,
    /// `transaction.version` for the `transactions` profile: 0 disables transaction verification,
    /// and 1 disables the epoch bump per transaction
    #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u8).range(0..=2))]
    transaction_version: u8,
    /// Number of worker threads [default: the number of CPUs]
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=1024))]
    threads: Option<u16>,
    /// Maximum number of runs used to shrink a failing case
    #[arg(long, alias = "tries", value_name = "N", default_value_t = 300)]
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

pub(crate) fn execute(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    if arguments.sensitivity {
        return Ok(sensitivity::print(arguments)?);
    }
    let mut eras = Eras::NEWEST;
    for era in &arguments.legacy_behavior {
        if let Err(error) = eras.set(era) {
            eprintln!("error: {error}");
            return Ok(ExitCode::from(2));
        }
    }
    if arguments.transaction_version < 2 && arguments.profile != Some(Profile::Transactions) {
        eprintln!("error: --transaction-version requires --profile transactions");
        return Ok(ExitCode::from(2));
    }
    let options = PlanParams {
        profile: arguments.profile.unwrap_or_default(),
        transaction_version: arguments.transaction_version,
        faults: arguments.faults.clone(),
        minutes: arguments.minutes.unwrap_or(2),
        eras,
    };
    if arguments.plan {
        for seed in arguments.seeds.first..=arguments.seeds.last {
            println!("{}", Plan::from_seed(seed, &options));
        }
        return Ok(ExitCode::SUCCESS);
    }
    let summary = SummaryPrinter::start(Totals::default(), arguments.json)?;
    let failed = seeds::run_all(arguments, &options, &summary);
    summary.print(false);
    let Some((plan, outcome)) = failed else { return Ok(ExitCode::SUCCESS) };
    if !arguments.json {
        eprintln!("shrinking seed {} (at most {} runs) …", plan.options.seed, arguments.max_shrink_runs);
    }
    let shrunk = shrink(&plan, outcome.clone(), arguments.max_shrink_runs);
    report::write(arguments, &plan, &outcome, &shrunk)?;
    Ok(ExitCode::from(1))
}
