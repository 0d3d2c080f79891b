//! `cargo xtask check`: formatting, tidy and the linters of all languages.

mod features;
mod linters;
mod platforms;

use std::env::consts::EXE_SUFFIX;
use std::path::Path;
use std::process::Command;

use anyhow::{Context as _, bail};
use klamm_tests::workspace;

use crate::cargo::{call, cargo};
use crate::steps::{self, Step};
use crate::{skipped, tidy, toolchains};

/// The sans-IO crates, which use no clock, thread, file or socket.
pub(crate) const CORE: &[&str] = &[
    "klamm-sorted",
    "klamm-types",
    "klamm-wire",
    "klamm-log",
    "klamm-common",
    "klamm-sim-client",
    "klamm-metadata",
    "klamm-controller",
    "klamm-coordinator",
    "klamm-broker",
    "klamm-history",
    "klamm-world",
    "klamm-scenario",
    "klamm-diagnosis",
    "klamm-studio-engine",
];

/// Crates that would bring in a runtime, a clock or ambient randomness.
const IMPURE: &[&str] = &["getrandom", "mio", "parking_lot", "rand", "socket2", "tokio"];

/// The checks that compile nothing.
pub(crate) const QUICK: &[Step] = &[
    ("formatting", formatting),
    ("tidy", || tidy::check(&workspace::root())),
    ("core crates are pure", purity),
    ("`cargo run` and the tests share their build", features::check),
];

/// The linters of the other languages.
pub(crate) const SCRIPTS: &[Step] = &[
    ("Python linters", linters::python),
    ("JavaScript linters", linters::javascript),
    ("Go linters", linters::go),
];

/// The checks that compile the workspace.
pub(crate) const RUST: &[Step] = &[("clippy", clippy), ("documentation", documentation)];

/// The check that compiles the workspace again for each other platform.
pub(crate) const OTHER_PLATFORMS: Step = ("other platforms", platforms::check);

/// Arguments of `cargo xtask check`.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Omit clippy and rustdoc, which compile the workspace
    #[arg(long)]
    no_build: bool,
    /// Only type-check the code for Windows, macOS and Linux arm64
    #[arg(long, conflicts_with = "no_build")]
    platforms: bool,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<()> {
    if arguments.platforms {
        return steps::finish(&steps::run_all(&[OTHER_PLATFORMS]));
    }
    toolchains::install()?;
    let mut selected = [QUICK, SCRIPTS].concat();
    if arguments.no_build {
        skipped::record("`cargo clippy` and `cargo doc`: excluded by --no-build");
    } else {
        selected.extend(RUST);
    }
    steps::finish(&steps::run_all(&selected))
}

fn formatting() -> anyhow::Result<()> {
    call(cargo().args(["fmt", "--all", "--check"]))
}

fn purity() -> anyhow::Result<()> {
    for krate in CORE {
        let mut command = cargo();
        command.args(["tree", "--edges", "normal", "--prefix", "none", "--package", krate]);
        let output = command.output().context("cargo tree")?;
        if !output.status.success() {
            bail!("cargo tree --package {krate}: {}", String::from_utf8_lossy(&output.stderr).trim());
        }
        let tree = String::from_utf8_lossy(&output.stdout).into_owned();
        let names = || tree.lines().filter_map(|line| line.split_whitespace().next());
        if let Some(impure) = names().find(|name| IMPURE.contains(name)) {
            bail!("{krate} depends on {impure}");
        }
    }
    Ok(())
}

fn clippy() -> anyhow::Result<()> {
    call(cargo().args(["clippy", "--locked", "--quiet", "--workspace", "--all-targets", "--", "-Dwarnings"]))
}

/// The variable that names the compiler for the workspace's crates.
pub(crate) const WRAPPER_VAR: &str = "RUSTC_WORKSPACE_WRAPPER";

/// Makes a Cargo command compile the workspace with clippy, and fail on its warnings. The variables
/// are those that `cargo clippy` sets.
fn compile_with_clippy(cargo: &mut Command) {
    let driver = Path::new(cargo.get_program()).with_file_name(format!("clippy-driver{EXE_SUFFIX}"));
    cargo.env(WRAPPER_VAR, driver).env("CLIPPY_ARGS", "-Dwarnings__CLIPPY_HACKERY__");
}

/// Checks for broken doc links, including in private items.
pub(crate) fn documentation() -> anyhow::Result<()> {
    let mut doc = cargo();
    doc.args(["doc", "--locked", "--quiet", "--workspace", "--no-deps", "--document-private-items"]);
    // Rustdoc needs each crate to be checked first. Cargo reuses clippy's results if the features
    // and the compiler are the same: `--examples` enables the features of the dev-dependencies.
    compile_with_clippy(doc.args(["--lib", "--bins", "--examples"]));
    call(doc.env("RUSTDOCFLAGS", "--deny warnings"))
}
