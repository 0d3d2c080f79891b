//! `cargo xtask sim`: builds and runs the simulator.

use anyhow::{Context as _, Result};

/// Arguments of `cargo xtask sim`.
#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// Passed on to the simulator; `--help` lists them.
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<String>,
}

/// Exits with the simulator's exit code.
pub(crate) fn run(arguments: &Arguments) -> Result<()> {
    let mut sim = klamm_tests::workspace::cargo();
    sim.args(["run", "--quiet", "--release", "--package", "klamm-sim", "--manifest-path"]);
    sim.arg(klamm_tests::workspace::root().join("Cargo.toml")).arg("--").args(&arguments.arguments);
    // The paths of plans are relative to the caller's directory.
    let status = sim.current_dir(std::env::current_dir()?).status().context("cannot run cargo")?;
    std::process::exit(status.code().unwrap_or(1))
}
