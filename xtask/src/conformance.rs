//! `cargo xtask conformance`: builds and runs the conformance tests against Apache Kafka.

use anyhow::{Context, Result, ensure};

/// Arguments of `cargo xtask conformance`.
#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// Passed on to the comparison; `--help` lists them.
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<String>,
}

pub(crate) fn run(arguments: &Arguments) -> Result<()> {
    let mut compare = klamm_tests::workspace::cargo();
    compare.args(["run", "--quiet", "-p", "klamm-conformance", "--"]).args(&arguments.arguments);
    ensure!(compare.status().context("cannot run cargo")?.success(), "klamm's responses differ from Kafka's");
    Ok(())
}
