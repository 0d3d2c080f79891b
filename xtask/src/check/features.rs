//! Checks that `cargo run` and the tests select the same features. Otherwise, Cargo compiles a
//! crate and all of its dependents a second time.

use std::collections::BTreeSet;

use anyhow::{Context as _, Result, ensure};

use crate::cargo::cargo;

pub(super) fn check() -> Result<()> {
    let run = crates(&["--edges", "normal,build"])?;
    let test = crates(&[])?;
    let workspace = crates(&["--workspace"])?;
    let mut rebuilt = Vec::new();
    for narrower in run.difference(&test).chain(test.difference(&workspace)) {
        let package = narrower.split('[').next().unwrap_or_default();
        let wider = workspace.iter().filter(|line| line.starts_with(package));
        rebuilt.extend(wider.map(|line| format!("{narrower} becomes {line}")));
    }
    ensure!(
        rebuilt.is_empty(),
        "tests enable more features; add them to tests/features/Cargo.toml:\n    {}",
        rebuilt.join("\n    ")
    );
    Ok(())
}

/// Returns the crates that the options select, each as `NAME VERSION [FEATURES]`.
fn crates(options: &[&str]) -> Result<BTreeSet<String>> {
    let mut tree = cargo();
    tree.args(["tree", "--locked", "--prefix", "none", "--format", "{p} [{f}]"]).args(options);
    let output = tree.output().context("cargo tree")?;
    ensure!(output.status.success(), "cargo tree: {}", String::from_utf8_lossy(&output.stderr).trim());
    let lines = String::from_utf8(output.stdout)?;
    Ok(lines.lines().map(|line| line.trim_end_matches(" (*)").to_owned()).collect())
}
