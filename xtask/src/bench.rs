//! `cargo xtask bench`: builds klamm and the load generator with release optimizations, and runs
//! the benchmarks.

use anyhow::{Context, Result, ensure};

/// The Cargo profile: release settings, with symbols.
const PROFILE: &str = "measured";

/// Arguments of `cargo xtask bench`.
#[derive(clap::Args)]
pub(crate) struct Arguments {
    /// Passed on to the load generator; `--help` lists them.
    #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
    arguments: Vec<String>,
}

pub(crate) fn run(arguments: &Arguments) -> Result<()> {
    let root = klamm_tests::workspace::root();
    let mut build = klamm_tests::workspace::cargo();
    build.args(["build", "--profile", PROFILE, "--bin", "klamm", "--bin", "klamm-bench"]).current_dir(&root);
    build.args(["-p", "klamm-cli", "-p", "klamm-bench"]);
    ensure!(build.status().context("cannot run cargo")?.success(), "klamm does not build");
    let mut bench = klamm_tests::workspace::cargo();
    bench
        .args(["run", "--profile", PROFILE, "--quiet", "-p", "klamm-bench", "--"])
        .args(&arguments.arguments);
    ensure!(bench.current_dir(&root).status()?.success(), "the benchmark failed");
    Ok(())
}
