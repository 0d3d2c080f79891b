//! The Python package.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use klamm_tests::{clients, process, serve, toolchain, workspace};

/// The timeout for an installation or a tool.
const DEADLINE: Duration = Duration::from_secs(420);

/// The directory of the virtual environment that has the oldest supported pytest and pluggy.
const OLDEST: &str = "oldest";

fn directory() -> PathBuf {
    workspace::root().join("packages/python")
}

/// Returns a virtual environment with an editable install of the package and its test dependencies.
fn environment() -> PathBuf {
    let cache = workspace::cache();
    std::fs::create_dir_all(&cache).unwrap();
    let lock = std::fs::File::create(cache.join("package-python.lock")).unwrap();
    lock.lock().unwrap();
    let home = cache.join("package-python");
    let requirements = directory().join("tests/requirements.txt");
    let oldest = directory().join("tests/requirements-oldest.txt");
    let sources = [requirements.clone(), oldest.clone(), directory().join("pyproject.toml")];
    clients::once(&cache.join("package-python.stamp"), &sources, || {
        let mut venv = Command::new("python3");
        venv.args(["-m", "venv", "--clear"]).arg(&home);
        process::run("package-python-venv", venv, &cache.join("logs"), DEADLINE)?;
        let mut pip = Command::new(home.join("bin/pip"));
        pip.args(["install", "--quiet", "--disable-pip-version-check", "--requirement"]).arg(&requirements);
        pip.arg("--editable").arg(directory());
        process::run("package-python-pip", pip, &cache.join("logs"), DEADLINE)?;
        let mut pip = Command::new(home.join("bin/pip"));
        pip.args(["install", "--quiet", "--disable-pip-version-check", "--requirement"]).arg(&oldest);
        pip.arg("--target").arg(home.join(OLDEST));
        process::run("package-python-pip-oldest", pip, &cache.join("logs"), DEADLINE).map(drop)
    })
    .unwrap();
    home
}

/// Builds a command that runs in the package's directory.
pub(super) fn command(tool: &str, arguments: &[&str]) -> Command {
    let mut command = Command::new(environment().join("bin").join(tool));
    command.args(arguments).current_dir(directory()).env("KLAMM", serve::binary().unwrap());
    command
}

/// Runs a tool in the package's directory. Skips if Python is not installed. `name` identifies the
/// log file.
pub(crate) fn passes(name: &str, tool: &str, arguments: &[&str]) {
    if toolchain::skip(&format!("packages/python: {name}"), &["python3"]) {
        return;
    }
    let name = format!("package-python-{name}");
    process::run(&name, command(tool, arguments), &workspace::cache().join("logs"), DEADLINE).unwrap();
}

#[test]
fn format_check_passes() {
    passes("format", "ruff", &["format", "--no-cache", "--check", "--diff"]);
}

#[test]
fn lint_passes() {
    passes("lint", "ruff", &["check", "--no-cache"]);
}

#[test]
fn type_check_passes() {
    passes("types", "mypy", &["--cache-dir=/dev/null"]);
}

#[test]
fn package_tests_pass() {
    passes("test", "pytest", &["-p", "no:cacheprovider", "-n", "2"]);
}

#[test]
fn plugin_works_with_oldest_pytest() {
    if toolchain::skip("packages/python: oldest pytest", &["python3"]) {
        return;
    }
    let arguments =
        ["-m", "pytest", "-p", "no:cacheprovider", "tests/test_pytest_plugin.py", "-k", "failures"];
    let mut pytest = command("python", &arguments);
    pytest.env("PYTHONPATH", environment().join(OLDEST));
    let logs = workspace::cache().join("logs");
    let output = process::run("package-python-oldest", pytest, &logs, DEADLINE).unwrap();
    assert!(output.contains("pluggy-1.0.0"), "{output}");
}

#[test]
fn package_version_matches_binary() {
    let project = std::fs::read_to_string(directory().join("pyproject.toml")).unwrap();
    let version = format!("\nversion = \"{}\"\n", env!("CARGO_PKG_VERSION"));
    assert!(project.contains(&version), "packages/python/pyproject.toml must contain{version}");
}
