//! The formatters, linters and type checkers of Python, JavaScript and Go. Java's are part of its
//! compilation, and therefore run with its tests.

use std::ffi::OsStr;
use std::process::Command;
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use klamm_tests::{packages, process, studio, toolchain, workspace};

use crate::skipped;

const STATICCHECK: &str = "honnef.co/go/tools/cmd/staticcheck@v0.8.2";

/// The plugin that the binary embeds, relative to the Python package, whose settings apply to it.
const PYTEST_PLUGIN: &str =
    "../../crates/scenario/klamm-explore/src/supervisor/exploration/framework/klamm_explore_runner.py";

/// The filter for Jest that the binary embeds, relative to the JavaScript package.
const JEST_FILTER: &str =
    "../../crates/scenario/klamm-explore/src/supervisor/exploration/framework/klamm_jest_filter.cjs";

/// The timeout for a tool. Most of it is for the first download and build of staticcheck.
const DEADLINE: Duration = Duration::from_mins(15);

/// Returns whether a language's linters are skipped because a program is missing. In CI that is an
/// error.
fn skip(language: &str, programs: &[&str]) -> Result<bool> {
    let Err(error) = toolchain::require(programs) else { return Ok(false) };
    ensure!(!toolchain::in_ci(), "CI=true requires every toolchain, but {error:#}");
    skipped::record(&format!("{language} linters: {error:#}"));
    Ok(true)
}

/// Runs a tool in a directory of the repository, and returns its output.
fn run(directory: &str, program: impl AsRef<OsStr>, arguments: &[&str]) -> Result<String> {
    let mut command = Command::new(program);
    command.args(arguments).current_dir(workspace::root().join(directory));
    let line = format!("{command:?}");
    process::run("linter", command, &workspace::cache().join("logs"), DEADLINE).context(line)
}

pub(super) fn python() -> Result<()> {
    if skip("Python", &["python3"])? {
        return Ok(());
    }
    let tools = packages::python()?.join("bin");
    for directory in ["packages/python", "examples"] {
        run(directory, tools.join("ruff"), &["format", "--no-cache", "--check", "--diff"])?;
        run(directory, tools.join("ruff"), &["check", "--no-cache"])?;
        run(directory, tools.join("mypy"), &["--cache-dir=/dev/null"])?;
    }
    run(
        "packages/python",
        tools.join("ruff"),
        &["check", "--no-cache", "../../tests", "../../xtask", PYTEST_PLUGIN],
    )?;
    run("packages/python", tools.join("mypy"), &["--cache-dir=/dev/null", PYTEST_PLUGIN]).map(drop)
}

pub(super) fn javascript() -> Result<()> {
    if skip("JavaScript", &studio::PROGRAMS)? {
        return Ok(());
    }
    studio::check()?;
    studio::check_bundle()?;
    studio::lint(&workspace::root().join("tests"))?;
    packages::javascript()?;
    let biome = "node_modules/@biomejs/biome/bin/biome";
    run("packages/javascript", "node", &[biome, "ci", "--config-path=.", ".", JEST_FILTER])?;
    let tsc = ["node_modules/typescript/bin/tsc", "--ignoreConfig", "--noEmit", "--strict", "--checkJs"];
    run("packages/javascript", "node", &[&tsc[..], &["--types", "node", JEST_FILTER]].concat()).map(drop)
}

pub(super) fn go() -> Result<()> {
    const PUBLIC: [&str; 3] = ["packages/go", "packages/go/shop", "examples/go"];
    if skip("Go", &["go", "gofmt"])? {
        return Ok(());
    }
    // The release check vets this module, whose dependencies are large.
    gofmt("tests/image/modules/go")?;
    for module in PUBLIC.into_iter().chain(["tests/clients/go", "xtask/bench/peers/kfake"]) {
        gofmt(module)?;
        run(module, "go", &["vet", "./..."])?;
    }
    PUBLIC.into_iter().try_for_each(|module| run(module, "go", &["run", STATICCHECK, "./..."]).map(drop))
}

fn gofmt(module: &str) -> Result<()> {
    let unformatted = run(module, "gofmt", &["-l", "."])?;
    ensure!(unformatted.is_empty(), "these files in {module} need gofmt:\n{unformatted}");
    Ok(())
}
