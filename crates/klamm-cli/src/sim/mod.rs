//! `klamm sim`: random clusters, loads and faults, with every invariant checked.

use std::path::PathBuf;
use std::process::ExitCode;

use klamm_node::era::Eras;
use klamm_sim::{FaultKind, Plan, Profile, Range, Wanted, shrink};

/// Prints a line; unlike the standard library's it does not panic when whoever reads (`| head`) has
/// seen enough.
macro_rules! println {
    ($($text:tt)*) => {{
        use std::io::Write as _;
        let _ = writeln!(std::io::stdout().lock(), $($text)*);
    }};
}

mod closing;
mod report;
mod seeds;
mod sensitivity;

pub(crate) use report::replay;

use closing::Closing;
use seeds::Tally;

/// Simulate random clusters under random faults and check every invariant after every event
#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// The seeds to run: `1..1000`, or one
    #[arg(long, default_value = "1..100")]
    seeds: Range,
    /// What runs are drawn from: default, replication, calm, small, pair, lossy, transactions,
    /// voters
    #[arg(long, default_value = "default")]
    profile: Profile,
    /// Only these kinds of faults, separated by commas: crash, power, stop, pause, cut, slow, skew,
    /// disk, controller, admin, request, breakpoint, coordinator
    #[arg(long, value_delimiter = ',')]
    faults: Option<Vec<FaultKind>>,
    /// How long faults happen in each run, in simulated minutes
    #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u64).range(1..=1440))]
    minutes: u64,
    /// End each run as soon as the cluster has recovered from its faults, and not minutes later
    #[arg(long, conflicts_with_all = ["plan", "sensitivity"])]
    brief: bool,
    /// An old rule to bring back: `no_maximal_isr`, `strict_min_isr=false`; may be repeated
    #[arg(long)]
    era: Vec<String>,
    /// The `transaction.version` at which the profile `transactions` works: 0 verifies no
    /// transaction, 1 gives none an epoch of its own
    #[arg(long, default_value_t = 2, value_parser = clap::value_parser!(u8).range(0..=2))]
    transaction_version: u8,
    /// Threads to run seeds on; as many as there are processors where nothing is said
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=1024))]
    threads: Option<u16>,
    /// The most runs that making a violation small may take
    #[arg(long, default_value_t = 300)]
    tries: u32,
    /// Where to write the smallest run that breaks an invariant
    #[arg(long, value_name = "FILE")]
    output: Option<PathBuf>,
    /// Print the plan of each seed instead of running it
    #[arg(long)]
    plan: bool,
    /// Bring back each old rule in turn and print the table of what it breaks
    #[arg(long, conflicts_with_all = ["era", "plan", "faults", "transaction_version"])]
    sensitivity: bool,
    /// Print one JSON object a line
    #[arg(long)]
    json: bool,
}

pub(crate) fn execute(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    if arguments.sensitivity {
        return Ok(sensitivity::print(arguments)?);
    }
    let mut eras = Eras::NEWEST;
    for era in &arguments.era {
        if let Err(error) = eras.set(era) {
            eprintln!("error: {error}");
            return Ok(ExitCode::from(2));
        }
    }
    if arguments.transaction_version < 2 && arguments.profile != Profile::Transactions {
        eprintln!("error: --transaction-version needs --profile transactions");
        return Ok(ExitCode::from(2));
    }
    let wanted = Wanted {
        profile: arguments.profile,
        transaction_version: arguments.transaction_version,
        faults: arguments.faults.clone(),
        minutes: arguments.minutes,
        eras,
    };
    if arguments.plan {
        for seed in arguments.seeds.first..=arguments.seeds.last {
            println!("{}", Plan::draw(seed, &wanted));
        }
        return Ok(ExitCode::SUCCESS);
    }
    let closing = Closing::begin(Tally::default(), arguments.json)?;
    let failed = seeds::run_all(arguments, &wanted, &closing);
    closing.tell(false);
    let Some((plan, outcome)) = failed else { return Ok(ExitCode::SUCCESS) };
    if !arguments.json {
        eprintln!("making seed {} small, in at most {} runs …", plan.options.seed, arguments.tries);
    }
    let shrunk = shrink(&plan, outcome.clone(), arguments.tries);
    report::write(arguments, &plan, &outcome, &shrunk)?;
    Ok(ExitCode::from(1))
}
