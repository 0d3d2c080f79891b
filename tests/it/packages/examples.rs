//! The Python services in `examples/`.

use std::time::Duration;

use klamm_tests::{process, toolchain, workspace};

use super::python;

/// The timeout for a tool.
const DEADLINE: Duration = Duration::from_secs(300);

fn passes(name: &str, tool: &str, arguments: &[&str]) {
    if toolchain::skip(&format!("examples/python: {name}"), &["python3"]) {
        return;
    }
    let mut command = python::command(tool, arguments);
    command.current_dir(workspace::root().join("examples/python")).env("KLAMM_REPORT", "0");
    process::run(&format!("examples-python-{name}"), command, &workspace::cache().join("logs"), DEADLINE)
        .unwrap();
}

#[test]
fn format_lint_and_type_checks_pass() {
    passes("format", "ruff", &["format", "--no-cache", "--check", "--diff"]);
    passes("lint", "ruff", &["check", "--no-cache"]);
    passes("types", "mypy", &["--cache-dir=/dev/null"]);
}

/// These bugs fail their tests without waiting for a timeout. `check.py` has the others.
#[test]
fn exploration_catches_bugs() {
    passes("explore", "python", &["check.py", "stores-last-offset", "weak-acks"]);
}
