//! `klamm doctor`: diagnoses problems in any Kafka cluster and suggests fixes.

mod text;
mod watch;

use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context as _;
use clap::Args;
use klamm_remote::doctor::{
    CollectOptions, Finding, Level, Observed, Score, Thresholds, collect, findings, report, score,
};

use crate::client::Bootstrap;
use crate::duration::parse_up_to_a_day;
use crate::errors::UsageError;
use crate::help::HelpLayout as _;
use crate::output;

/// Diagnose problems in any Kafka cluster and suggest fixes, most severe first
///
/// The command is read-only. It exits with 0 if the cluster is healthy, 1 if it has a problem, and
/// 2 if no problem was found but some or all checks could not run.
#[derive(Args)]
#[command(examples = &[
    "klamm doctor --bootstrap-server kafka:9092",
    "klamm doctor --watch --every 30s",
])]
pub(crate) struct Arguments {
    #[command(flatten)]
    bootstrap: Bootstrap,
    /// Print the report as one JSON object
    #[arg(long)]
    json: bool,
    /// Repeat the diagnosis until Ctrl-C
    #[arg(long)]
    watch: bool,
    /// Interval between diagnoses with --watch
    #[arg(long, default_value = "5s", value_name = "DURATION", value_parser = parse_up_to_a_day)]
    every: Duration,
    /// How long to sample active consumer groups and reassignments to see whether they make
    /// progress; 0s takes one sample
    #[arg(long = "for", default_value = "6s", value_name = "DURATION", value_parser = parse_up_to_a_day)]
    watched: Duration,
    /// Timeout for connecting to a broker and for each request
    #[arg(long, default_value = "5s", value_name = "DURATION", value_parser = parse_up_to_a_day)]
    timeout: Duration,
    /// KDL file that overrides the warning thresholds
    #[arg(long, value_name = "FILE")]
    thresholds: Option<PathBuf>,
}

/// The result of one inspection of the cluster.
struct Diagnosis {
    observed: Observed,
    findings: Vec<Finding>,
    score: Score,
}

impl Diagnosis {
    fn collect(bootstrap: &str, options: &CollectOptions, thresholds: &Thresholds) -> anyhow::Result<Self> {
        let observed = collect(bootstrap, options)?;
        let findings = findings(&observed, thresholds);
        let score = score(&findings, &observed.gaps);
        Ok(Self { observed, findings, score })
    }

    fn print(&self, json: bool) -> anyhow::Result<()> {
        if json {
            return output::line(&report(&self.observed, &self.findings, &self.score).to_string());
        }
        output::line(text::report(self, std::io::stdout().is_terminal()).trim_end())
    }
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    // Every failure to inspect the cluster has the same exit code.
    diagnose(arguments).map_err(|error| {
        if error.is::<output::ClosedStdout>() { error } else { UsageError(format!("{error:#}")).into() }
    })
}

fn diagnose(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    let thresholds =
        arguments.thresholds.as_deref().map_or_else(|| Ok(Thresholds::default()), read_thresholds)?;
    if arguments.timeout.is_zero() {
        anyhow::bail!("--timeout must be greater than 0s");
    }
    let (bootstrap, security) = arguments.bootstrap.resolve()?;
    let options = CollectOptions {
        security,
        command_config: arguments.bootstrap.command_config(),
        timeout: arguments.timeout,
        sample_duration: arguments.watched,
        max_transaction_age: Duration::from_secs(thresholds.transaction_seconds),
        ..CollectOptions::default()
    };
    let first = Diagnosis::collect(&bootstrap, &options, &thresholds)?;
    if arguments.watch {
        return watch::run(first, arguments.json, arguments.every, || {
            Diagnosis::collect(&bootstrap, &options, &thresholds)
        });
    }
    first.print(arguments.json)?;
    Ok(match first.score.level {
        Level::Healthy => ExitCode::SUCCESS,
        Level::AtRisk | Level::Failing => ExitCode::FAILURE,
        Level::Incomplete => ExitCode::from(2),
    })
}

fn read_thresholds(path: &Path) -> anyhow::Result<Thresholds> {
    let text = std::fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()))?;
    Thresholds::parse(&text).map_err(|error| anyhow::anyhow!("{}: {error}", path.display()))
}
