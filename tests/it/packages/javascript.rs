//! The JavaScript package.

use std::path::PathBuf;
use std::process::Command;
use std::sync::LazyLock;
use std::time::Duration;

use klamm_tests::{clients, process, serve, toolchain, workspace};

/// The timeout for an installation or a tool.
const DEADLINE: Duration = Duration::from_secs(420);

fn directory() -> PathBuf {
    workspace::root().join("packages/javascript")
}

/// Builds a command that runs in the package's directory.
fn command(program: &str, arguments: &[&str]) -> anyhow::Result<Command> {
    let mut command = Command::new(program);
    command.args(arguments).current_dir(directory()).env("KLAMM", serve::binary()?);
    Ok(command)
}

/// Runs a command in the package's directory.
fn run(name: &str, program: &str, arguments: &[&str]) -> anyhow::Result<()> {
    let name = format!("package-javascript-{name}");
    process::run(&name, command(program, arguments)?, &workspace::cache().join("logs"), DEADLINE).map(drop)
}

/// Installs the dependencies and builds the package. Runs once, because the tests read the output.
static BUILT: LazyLock<()> = LazyLock::new(|| {
    let cache = workspace::cache();
    std::fs::create_dir_all(&cache).unwrap();
    let lock = std::fs::File::create(cache.join("package-javascript.lock")).unwrap();
    lock.lock().unwrap();
    let pinned = ["package.json", "package-lock.json"].map(|name| directory().join(name));
    // The stamp is deleted together with `node_modules`.
    clients::once(&directory().join("node_modules/.klamm-stamp"), &pinned, || {
        run("install", "npm", &["ci", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"])
    })
    .unwrap();
    // This checks the types, too.
    run("build", "node", &["node_modules/typescript/bin/tsc"]).unwrap();
});

/// Builds the package and returns a Node command that runs in its directory.
pub(super) fn node(arguments: &[&str]) -> Command {
    LazyLock::force(&BUILT);
    command("node", arguments).unwrap()
}

/// Runs a tool from an installed dependency. Skips if Node is not installed.
fn passes(name: &str, arguments: &[&str]) {
    if !toolchain::skip(&format!("packages/javascript: {name}"), &["node", "npm"]) {
        LazyLock::force(&BUILT);
        run(name, "node", arguments).unwrap();
    }
}

#[test]
fn lint_and_type_check_pass() {
    passes("lint", &["node_modules/@biomejs/biome/bin/biome", "ci"]);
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
    // Node.js 20 does not expand patterns.
    let files = std::fs::read_dir(directory().join("tests")).unwrap();
    let names = files.map(|entry| format!("tests/{}", entry.unwrap().file_name().display()));
    let tests: Vec<String> = names.filter(|name| name.ends_with(".test.js")).collect();
    assert!(!tests.is_empty());
    passes("test", &Vec::from_iter(["--test"].into_iter().chain(tests.iter().map(String::as_str))));
}

#[test]
fn package_version_matches_binary() {
    let package = std::fs::read_to_string(directory().join("package.json")).unwrap();
    let version = format!("\"version\": \"{}\"", env!("CARGO_PKG_VERSION"));
    assert!(package.contains(&version), "packages/javascript/package.json must contain {version}");
}
