//! `klamm doctor`: diagnoses problems in any Kafka cluster and suggests fixes.

mod text;
mod watch;

use std::io::IsTerminal as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context as _;
use clap::Args;
use klamm_doctor::{Finding, Level, Observed, Score, Thresholds, Wishes, findings, look, report, score};
use klamm_scenario::syntax;

use crate::client::Bootstrap;
use crate::errors::Mistake;
use crate::output;

/// Diagnose problems in any Kafka cluster and suggest fixes, most severe first
///
/// The command is read-only. It exits with 0 if the cluster is healthy, 1 if it is not, and 2 if it
/// could not be inspected.
#[derive(Args)]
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
    #[arg(long, default_value = "5s", value_name = "TIME", value_parser = time)]
    every: Duration,
    /// How long to sample active consumer groups to see whether they make progress; 0s takes one
    /// sample
    #[arg(long = "for", default_value = "6s", value_name = "TIME", value_parser = time)]
    watched: Duration,
    /// Timeout for connecting to a broker and for each request
    #[arg(long, default_value = "5s", value_name = "TIME", value_parser = time)]
    timeout: Duration,
    /// KDL file that overrides the warning thresholds
    #[arg(long, value_name = "FILE")]
    thresholds: Option<PathBuf>,
}

/// Parses a duration such as `5s`.
pub(crate) fn time(text: &str) -> Result<Duration, String> {
    const LONGEST: Duration = Duration::from_secs(24 * 60 * 60);
    let time = syntax::time(text).ok_or("expected a number with a unit, such as 5s or 500ms")?;
    if time > LONGEST { Err("must be at most 24h".to_owned()) } else { Ok(time) }
}

/// The result of one inspection of the cluster.
struct Diagnosis {
    seen: Observed,
    findings: Vec<Finding>,
    score: Score,
}

impl Diagnosis {
    fn make(bootstrap: &str, wishes: &Wishes, limits: &Thresholds) -> anyhow::Result<Self> {
        let seen = look(bootstrap, wishes)?;
        let findings = findings(&seen, limits);
        let score = score(&findings);
        Ok(Self { seen, findings, score })
    }

    fn print(&self, json: bool) -> anyhow::Result<()> {
        if json {
            return output::line(&report(&self.seen, &self.findings, &self.score).to_string());
        }
        output::line(text::report(self, std::io::stdout().is_terminal()).trim_end())
    }
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    // Every failure to inspect the cluster has the same exit code.
    examine(arguments).map_err(|error| match error.downcast_ref::<std::io::Error>() {
        Some(broken) if broken.kind() == std::io::ErrorKind::BrokenPipe => error,
        _ => Mistake(format!("{error:#}")).into(),
    })
}

fn examine(arguments: &Arguments) -> anyhow::Result<ExitCode> {
    let limits = arguments.thresholds.as_deref().map_or_else(|| Ok(Thresholds::default()), read)?;
    if arguments.timeout.is_zero() {
        anyhow::bail!("--timeout must be greater than 0s");
    }
    let (bootstrap, access) = arguments.bootstrap.place()?;
    let wishes = Wishes {
        access,
        patience: arguments.timeout,
        watch: arguments.watched,
        transaction: Duration::from_secs(limits.transaction_seconds),
        ..Wishes::default()
    };
    let first = Diagnosis::make(&bootstrap, &wishes, &limits)?;
    if arguments.watch {
        return watch::run(first, arguments.json, arguments.every, || {
            Diagnosis::make(&bootstrap, &wishes, &limits)
        });
    }
    first.print(arguments.json)?;
    Ok(if first.score.level == Level::Healthy { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn read(path: &Path) -> anyhow::Result<Thresholds> {
    let text = std::fs::read_to_string(path).with_context(|| format!("cannot read {}", path.display()))?;
    Thresholds::parse(&text).map_err(|wrong| anyhow::anyhow!("{}: {wrong}", path.display()))
}
