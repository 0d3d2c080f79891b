//! `cargo xtask scenarios`: runs the scenario files against Apache Kafka.

use anyhow::{Context, Result, ensure};

/// Arguments of `cargo xtask scenarios`.
#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// Passed on to the runner; `--help` lists them.
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<String>,
}

pub(crate) fn run(arguments: &Arguments) -> Result<()> {
    let mut runner = klamm_tests::workspace::cargo();
    // The arguments name files relative to the caller's directory.
    runner.current_dir(std::env::current_dir()?);
    runner.args(["run", "--quiet", "-p", "klamm-scenarios-on-kafka", "--"]).args(&arguments.arguments);
    ensure!(runner.status().context("cannot run cargo")?.success(), "some scenarios failed on Kafka");
    Ok(())
}
