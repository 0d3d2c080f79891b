//! The Python package.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use klamm_tests::{packages, process, serve, toolchain, workspace};

/// The timeout for a run of pytest.
const DEADLINE: Duration = Duration::from_secs(420);

fn directory() -> PathBuf {
    workspace::root().join("packages/python")
}

/// Builds a command that runs in the package's directory.
pub(super) fn command(tool: &str, arguments: &[&str]) -> Command {
    let mut command = Command::new(packages::python().unwrap().join("bin").join(tool));
    command.args(arguments).current_dir(directory()).env("KLAMM", serve::binary().unwrap());
    command
}

#[test]
fn package_tests_pass() {
    if !toolchain::skip("packages/python", &["python3"]) {
        let pytest = command("pytest", &["-p", "no:cacheprovider", "-n", "2"]);
        process::run("package-python-test", pytest, &workspace::cache().join("logs"), DEADLINE).unwrap();
    }
}

#[test]
fn package_version_matches_binary() {
    let project = std::fs::read_to_string(directory().join("pyproject.toml")).unwrap();
    let version = format!("\nversion = \"{}\"\n", env!("CARGO_PKG_VERSION"));
    assert!(project.contains(&version), "packages/python/pyproject.toml must contain{version}");
}
