//! `cargo xtask test`: the tests and, without options, all checks that a change must pass.

mod binaries;
mod runner;

use std::process::Command;
use std::time::Duration;

use anyhow::{Result, ensure};
use klamm_tests::{engine, process, toolchain, workspace};

use self::binaries::{Binaries, ListedTest, Suite};
use self::runner::Test;
use crate::cargo::{call, cargo};
use crate::steps::Step;
use crate::{check, skipped, steps, toolchains};

/// The packages whose tests need third-party clients, a browser or Apache Kafka.
const CLIENT_PACKAGES: [&str; 3] = ["klamm-compatibility", "klamm-scenarios-on-kafka", "klamm-tests"];

/// The timeout for a test that needs only Rust.
const TIMEOUT: Duration = Duration::from_mins(5);
/// The timeout for a test that may install and build other programs first.
const CLIENT_TIMEOUT: Duration = Duration::from_mins(20);
/// The timeout for a slow test. Some compile klamm and librdkafka, with a fifth of the machine.
const SLOW_TIMEOUT: Duration = Duration::from_hours(1);

/// The variable that makes the client programs send a tenth of their 20,000 records for each codec.
/// The slow tests run the programs with all of them.
const FEWER_RECORDS: (&str, &str) = ("KLAMM_CLIENT_PER_CODEC", "2000");

/// The checks of `--slow`. Each needs a long compilation that nothing else uses.
const SLOW_CHECKS: &[Step] = &[
    ("WebAssembly build", build_engine),
    ("documentation", check::documentation),
    ("comparison with apache-avro", compare_with_apache_avro),
    ("fuzz targets", check_fuzz_targets),
    check::OTHER_PLATFORMS,
];

/// Arguments of `cargo xtask test`.
#[derive(Debug, Default, clap::Args)]
pub(crate) struct Arguments {
    /// Run only the tests whose names contain one of these strings, slow ones included
    #[arg(value_name = "NAME")]
    filters: Vec<String>,
    /// Run only the tests of this package; can be repeated
    #[arg(long, short, value_name = "PACKAGE")]
    package: Vec<String>,
    /// Run only the tests that need no other language's toolchain
    #[arg(long, conflicts_with = "package")]
    fast: bool,
    /// Run only the tests that are marked `#[ignore = "slow: ..."]`, and check that the fuzz
    /// targets and the binaries for other platforms compile
    #[arg(long, conflicts_with_all = ["fast", "package", "filters"])]
    slow: bool,
    /// Omit the tests that plain `cargo test` runs. The others need another language or several
    /// seconds
    #[arg(long, conflicts_with_all = ["fast", "package", "filters", "slow"])]
    extended: bool,
    /// Omit `cargo xtask check`
    #[arg(long)]
    no_check: bool,
}

impl Arguments {
    /// Returns `cargo test` for the selected packages.
    fn cargo_test(&self) -> Command {
        let mut command = cargo();
        command.args(["test", "--locked"]);
        if self.package.is_empty() {
            let excluded = CLIENT_PACKAGES.into_iter().filter(|_| self.fast);
            command.arg("--workspace").args(excluded.flat_map(|package| ["--exclude", package]));
        }
        command.args(self.package.iter().flat_map(|package| ["--package", package]));
        command
    }

    fn has_checks(&self) -> bool {
        self.selects_all() && !self.slow && !self.no_check
    }

    /// Returns `true` if whole suites are selected, not single packages or tests.
    fn selects_all(&self) -> bool {
        !self.fast && self.package.is_empty() && self.filters.is_empty()
    }

    fn selects(&self, test: &ListedTest<'_>) -> bool {
        if !self.filters.is_empty() {
            return self.filters.iter().any(|filter| test.name.contains(filter));
        }
        match test.suite {
            Suite::Cargo => !self.slow && !self.extended,
            Suite::Extended => !self.slow,
            Suite::Slow => self.slow,
        }
    }
}

pub(crate) fn run(arguments: &Arguments) -> Result<()> {
    if arguments.selects_all() {
        toolchains::install()?;
    }
    let [first, while_building, while_testing]: [&[Step]; 3] = if arguments.has_checks() {
        [check::QUICK, check::SCRIPTS, check::RUST]
    } else if arguments.slow {
        // Some slow tests run Cargo, and would wait for the lock of a build with a low priority.
        [&[], SLOW_CHECKS, &[]]
    } else {
        [&[]; 3]
    };
    let mut failed = steps::run_all(first);
    let mut selection = None;
    failed.extend(alongside(
        || steps::run_all(while_building),
        || {
            Vec::from_iter(steps::run("test build", || {
                select(arguments).map(|built| selection = Some(built))
            }))
        },
    ));
    if let Some(Selection { tests, has_doc_tests }) = selection {
        failed.extend(alongside(
            || {
                let doc_tests = has_doc_tests.then(|| steps::run("doc tests", || run_doc_tests(arguments)));
                // These use the CPU time that the tests leave while they wait.
                process::lower_thread_priority();
                doc_tests.flatten().into_iter().chain(steps::run_all(while_testing)).collect()
            },
            || Vec::from_iter(steps::run("tests", || runner::run(tests))),
        ));
    }
    steps::finish(&failed)
}

/// Runs `background` on another thread. Returns the steps that failed on either.
fn alongside(
    background: impl FnOnce() -> Vec<&'static str> + Send,
    foreground: impl FnOnce() -> Vec<&'static str>,
) -> Vec<&'static str> {
    std::thread::scope(|scope| {
        let background = scope.spawn(background);
        let mut failed = foreground();
        failed.extend(background.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)));
        failed
    })
}

/// Runs what the default run skips.
pub(crate) fn run_slow() -> Result<()> {
    run(&Arguments { slow: true, ..Arguments::default() })
}

/// The selected tests.
struct Selection {
    /// The tests, in the order in which they start.
    tests: Vec<Test>,
    has_doc_tests: bool,
}

/// Builds the selected packages, and returns the selected tests.
fn select(arguments: &Arguments) -> Result<Selection> {
    let binaries = Binaries::build(arguments.cargo_test())?;
    let mut all = binaries.list()?;
    let omitted = all.iter().filter(|test| test.suite == Suite::Slow).count();
    if omitted > 0 && arguments.filters.is_empty() && !arguments.slow {
        skipped::record(&format!("{omitted} slow tests, which `cargo xtask test --slow` runs"));
    }
    if arguments.selects_all() && !arguments.slow {
        skipped::record("the builds for WebAssembly, fuzzing and other platforms, which `--slow` checks");
    }
    if arguments.fast {
        skipped::record(&format!("{}: excluded by --fast", CLIENT_PACKAGES.join(", ")));
    }
    all.retain(|test| arguments.selects(test));
    ensure!(!all.is_empty(), "no test matches; `cargo test -p PACKAGE -- --list` prints the names");
    // The tests with clients take longest, so they start first.
    let has_clients = |package: &str| CLIENT_PACKAGES.contains(&package);
    all.sort_by_key(|test| !has_clients(&test.binary.package));
    let tests = all.into_iter().map(|ListedTest { binary, name, suite }| {
        let (mut command, is_slow) = (binaries.command(binary, &name), suite == Suite::Slow);
        command.envs((!is_slow).then_some(FEWER_RECORDS));
        let timeout = match suite {
            Suite::Slow => SLOW_TIMEOUT,
            _ if has_clients(&binary.package) => CLIENT_TIMEOUT,
            _ => TIMEOUT,
        };
        let is_simulation = name.starts_with("simulator::");
        Test { command, timeout, is_simulation, name: format!("{} {name}", binary.package) }
    });
    let has_doc_tests =
        binaries.has_library && arguments.filters.is_empty() && !arguments.slow && !arguments.extended;
    Ok(Selection { tests: tests.collect(), has_doc_tests })
}

fn run_doc_tests(arguments: &Arguments) -> Result<()> {
    let mut command = arguments.cargo_test();
    command.args(["--quiet", "--doc"]);
    process::run("doc-tests", command, &workspace::cache().join("logs"), CLIENT_TIMEOUT).map(drop)
}

fn build_engine() -> Result<()> {
    if let Err(error) = engine::add_target() {
        ensure!(!toolchain::in_ci(), error);
        skipped::record(&format!("WebAssembly build: {error}"));
        return Ok(());
    }
    engine::build(engine::TESTS).map(drop)
}

fn compare_with_apache_avro() -> Result<()> {
    let package = ["--package", "klamm-schema-registry", "--features", "apache-avro"];
    call(cargo().args(["test", "--locked", "--quiet"]).args(package).args(["--test", "it", "avro"]))
}

/// Checks the fuzz targets, which are outside the workspace because running them needs nightly.
/// They build on stable.
fn check_fuzz_targets() -> Result<()> {
    if toolchain::skip("fuzz targets", &["c++"]) {
        skipped::record("fuzz targets: `c++` is not installed");
        return Ok(());
    }
    call(cargo().args([
        "check",
        "--locked",
        "--manifest-path",
        "tests/fuzz/Cargo.toml",
        "--target-dir",
        "target",
    ]))
}
