//! `cargo xtask test`: all checks that must pass before a change is merged.

use std::path::Path;
use std::process::Command;
use std::time::Instant;

use anyhow::{Context as _, bail, ensure};
use klamm_tests::{engine, toolchain, workspace};

use crate::slow::{SLOW_TESTS, Selection};
use crate::{binaries, skipped, tidy};

/// The sans-IO crates, which use no clock, thread, file or socket.
pub(crate) const CORE: &[&str] = &[
    "klamm-sorted",
    "klamm-kdl",
    "klamm-wire",
    "klamm-log",
    "klamm-common",
    "klamm-sim-client",
    "klamm-metadata",
    "klamm-controller",
    "klamm-coordinator",
    "klamm-broker",
    "klamm-world",
    "klamm-scenario",
    "klamm-sim",
    "klamm-findings",
    "klamm-json",
    "klamm-wasm",
];

/// Crates that would bring in a runtime, a clock or ambient randomness.
const IMPURE: &[&str] = &["getrandom", "mio", "parking_lot", "rand", "socket2", "tokio"];

/// A program that real-client tests need, and the Debian packages that bring it.
const PROGRAMS: &[(&str, &[&str])] = &[
    ("kcat", &["kcat"]),
    ("java", &["default-jdk-headless"]),
    ("javac", &["default-jdk-headless"]),
    ("mvn", &["maven"]),
    ("python3", &["python3", "python3-venv"]),
    ("node", &["nodejs"]),
    ("npm", &["npm"]),
    ("go", &["golang-go"]),
    ("chromium", &["chromium"]),
    ("prometheus", &["prometheus"]),
    ("cc", &["build-essential"]),
    ("c++", &["build-essential"]),
    ("cmake", &["cmake"]),
    ("openssl.pc", &["libssl-dev", "pkg-config"]),
];

/// A named part of the run.
type Step = (&'static str, fn(&Path) -> anyhow::Result<()>);

const STEPS: &[Step] = &[
    ("formatting", formatting),
    ("tidy", tidy_up),
    ("core crates are pure", purity),
    ("WebAssembly build", wasm),
    ("clippy", clippy),
    ("Windows and macOS", crate::cross_check::run),
    ("documentation", documentation),
];

/// Arguments of `cargo xtask test`.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Skip the tests that need third-party clients or Kafka (`tests/it`, `tests/scenarios` and
    /// `tests/compatibility`)
    #[arg(long)]
    fast: bool,
    /// Run only what the default run skips: the fuzz targets' build and the tests in
    /// `xtask/src/slow.rs`
    #[arg(long, conflicts_with = "fast")]
    slow: bool,
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<()> {
    let root = workspace::root();
    if !arguments.fast {
        toolchains()?;
    }
    if arguments.slow {
        return slow_tests(&root);
    }
    let last: Step = if arguments.fast { ("tests without clients", fast_tests) } else { ("tests", tests) };
    let mut failed = Vec::new();
    for (name, step) in STEPS.iter().chain([&last]) {
        eprintln!("==> {name}");
        let started = Instant::now();
        if let Err(error) = step(&root) {
            eprintln!("==> {name}: FAILED: {error:#}");
            failed.push(*name);
        } else {
            eprintln!("==> {name}: ok after {:.0?}", started.elapsed());
        }
    }
    eprintln!("==> {}", skipped::summary());
    if failed.is_empty() {
        eprintln!("==> all checks passed");
        return Ok(());
    }
    bail!("failed: {}", failed.join(", "))
}

/// Reports missing toolchains, and installs them in CI when running as root on Debian. In CI, a
/// test whose toolchain is still missing fails.
fn toolchains() -> anyhow::Result<()> {
    let missing: Vec<_> = PROGRAMS.iter().filter(|(program, _)| !toolchain::has(program)).collect();
    if missing.is_empty() {
        return Ok(());
    }
    let names: Vec<_> = missing.iter().map(|(program, _)| *program).collect();
    eprintln!("==> not installed: {}", names.join(", "));
    if !toolchain::in_ci() {
        eprintln!("    the tests that need them are skipped; with CI=true they fail");
        return Ok(());
    }
    let root_on_debian = toolchain::find("apt-get").is_some() && is_root();
    if root_on_debian {
        let mut packages: Vec<_> = missing.iter().flat_map(|(_, packages)| *packages).copied().collect();
        packages.sort_unstable();
        packages.dedup();
        call(Command::new("apt-get").args(["update", "-qq"]))?;
        call(
            Command::new("apt-get").args(["install", "-y", "-qq", "--no-install-recommends"]).args(packages),
        )?;
    }
    Ok(())
}

fn is_root() -> bool {
    Command::new("id").arg("-u").output().is_ok_and(|output| output.stdout.trim_ascii() == b"0")
}

fn formatting(root: &Path) -> anyhow::Result<()> {
    call(cargo(root).args(["fmt", "--all", "--check"]))
}

fn tidy_up(root: &Path) -> anyhow::Result<()> {
    tidy::check(root)
}

fn purity(root: &Path) -> anyhow::Result<()> {
    for krate in CORE {
        let mut command = cargo(root);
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

fn wasm(_: &Path) -> anyhow::Result<()> {
    if let Err(error) = engine::add_target() {
        ensure!(!toolchain::in_ci(), error);
        skipped::record(&format!("WebAssembly build: {error}"));
        return Ok(());
    }
    // The browser tests reuse this build.
    engine::build(engine::TESTS).map(drop)
}

fn clippy(root: &Path) -> anyhow::Result<()> {
    call(cargo(root).args(["clippy", "--locked", "--workspace", "--all-targets", "--", "--deny", "warnings"]))
}

/// Checks the fuzz targets, which are outside the workspace because running them needs nightly.
/// They build on stable.
fn fuzz_targets(root: &Path) -> anyhow::Result<()> {
    if toolchain::skip("fuzz targets", &["c++"]) {
        skipped::record("fuzz targets: `c++` is not installed");
        return Ok(());
    }
    call(cargo(root).args([
        "check",
        "--locked",
        "--manifest-path",
        "tests/fuzz/Cargo.toml",
        "--target-dir",
        "target",
    ]))
}

/// Checks for broken doc links, including in private items.
fn documentation(root: &Path) -> anyhow::Result<()> {
    let mut doc = cargo(root);
    doc.args(["doc", "--locked", "--quiet", "--workspace", "--no-deps", "--document-private-items"]);
    call(doc.env("RUSTDOCFLAGS", "--deny warnings"))
}

/// Unit, property, integration and real-client tests. The program is built with those of
/// `klamm-cli`.
fn tests(root: &Path) -> anyhow::Result<()> {
    skipped::record(&format!("the slow tests, which --slow runs: {}", SLOW_TESTS.join(", ")));
    tests_of(root, &["--workspace"])
}

/// Checks the fuzz targets, and runs the tests that the default run skips.
pub(crate) fn slow_tests(root: &Path) -> anyhow::Result<()> {
    fuzz_targets(root)?;
    let mut tests = cargo(root);
    tests.args(["test", "--locked", "--workspace"]);
    binaries::run(tests, &root.join("tests"), Selection::OnlySlow)
}

/// Runs unit tests, property tests and each crate's own integration tests.
fn fast_tests(root: &Path) -> anyhow::Result<()> {
    let mut packages = vec!["--workspace"];
    for package in ["klamm-compatibility", "klamm-scenarios-on-kafka", "klamm-tests"] {
        skipped::record(&format!("{package}: excluded by --fast"));
        packages.extend(["--exclude", package]);
    }
    tests_of(root, &packages)
}

fn tests_of(root: &Path, packages: &[&str]) -> anyhow::Result<()> {
    let mut tests = cargo(root);
    tests.args(["test", "--locked"]).args(packages);
    // Real-client tests run in real time, so nothing else runs in parallel with them.
    let ran = binaries::run(tests, &root.join("tests"), Selection::AllButSlow);
    let examples = call(cargo(root).args(["test", "--locked", "--doc"]).args(packages));
    ran.and(examples)
}

/// Returns a command for the current `cargo` in the workspace.
fn cargo(root: &Path) -> Command {
    let mut command = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    command.current_dir(root);
    command
}

fn call(command: &mut Command) -> anyhow::Result<()> {
    let program = command.get_program().to_string_lossy().into_owned();
    let status = command.status().with_context(|| program.clone())?;
    if status.success() {
        return Ok(());
    }
    let arguments: Vec<_> = command.get_args().map(|argument| argument.to_string_lossy()).collect();
    bail!("{program} {} failed with {status}", arguments.join(" "))
}
