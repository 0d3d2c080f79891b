//! The JavaScript package.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use klamm_tests::{packages, process, serve, toolchain, workspace};

/// The timeout for a tool.
const DEADLINE: Duration = Duration::from_secs(420);

fn directory() -> PathBuf {
    workspace::root().join("packages/javascript")
}

/// Builds the package and returns a Node command that runs in its directory.
pub(super) fn node(arguments: &[&str]) -> Command {
    let mut node = Command::new("node");
    node.args(arguments).current_dir(packages::javascript().unwrap()).env("KLAMM", serve::binary().unwrap());
    node
}

/// Runs a tool from an installed dependency. Skips if Node is not installed.
fn passes(name: &str, arguments: &[&str]) {
    if !toolchain::skip(&format!("packages/javascript: {name}"), &["node", "npm"]) {
        let name = format!("package-javascript-{name}");
        process::run(&name, node(arguments), &workspace::cache().join("logs"), DEADLINE).unwrap();
    }
}

#[test]
fn declarations_work_in_strict_typescript() {
    let options = "--ignoreConfig --noEmit --strict --module nodenext --target es2022 tests/types.ts";
    let arguments: Vec<_> =
        ["node_modules/typescript/bin/tsc"].into_iter().chain(options.split(' ')).collect();
    passes("types", &arguments);
}

#[test]
fn package_tests_pass() {
    passes("test", &["--test", "tests/*.test.js"]);
}

#[test]
fn package_version_matches_binary() {
    let package = std::fs::read_to_string(directory().join("package.json")).unwrap();
    let version = format!("\"version\": \"{}\"", env!("CARGO_PKG_VERSION"));
    assert!(package.contains(&version), "packages/javascript/package.json must contain {version}");
}
