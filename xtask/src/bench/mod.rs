//! `cargo xtask bench`: builds klamm and the load generator with release optimizations, and runs
//! the benchmarks.

mod build;

use std::process::Command;

use anyhow::{Context, Result, ensure};
use clap::Parser as _;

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
    if arguments.arguments.iter().any(|argument| argument == "--build") {
        let options = arguments.arguments.iter().filter(|argument| *argument != "--build");
        return build::run(&build::Arguments::parse_from(options));
    }
    let root = klamm_tests::workspace::root();
    let target = root.join(std::env::var_os("CARGO_TARGET_DIR").unwrap_or_else(|| "target".into()));
    let mut build = klamm_tests::workspace::cargo();
    build.args(["build", "--profile", PROFILE, "--bin", "klamm", "--bin", "klamm-bench"]).current_dir(&root);
    build.args(["-p", "klamm-cli", "-p", "klamm-bench"]).env("CARGO_TARGET_DIR", &target);
    ensure!(build.status().context("cannot run cargo")?.success(), "klamm does not build");
    // `cargo run` would select the features of one package only, and so compile it all again.
    let mut bench = Command::new(target.join(PROFILE).join("klamm-bench"));
    bench.args(&arguments.arguments).current_dir(&root);
    ensure!(bench.status().context("cannot run klamm-bench")?.success(), "the benchmark failed");
    Ok(())
}
