//! Installs the crates `klamm`, `klamm-cli` and `klamm-process`.

use std::fs;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};

use super::{git_url, step, step_with};
use crate::workspace;

/// Adds the library to a new project with `cargo add --git` and runs a test.
///
/// # Errors
///
/// Fails if the build or the test fails.
pub fn cargo_add() -> Result<()> {
    let project = tempfile::tempdir()?;
    let at = project.path();
    step(at, "cargo", &["init", "--quiet", "--vcs", "none", "--lib", "--name", "orders"])?;
    // The library has to work without a C compiler, too.
    let add = ["add", "--quiet", "--dev", "--no-default-features", "--git", &git_url(), "klamm"];
    step(at, "cargo", &add)?;
    write_test(at)?;
    let output = step(at, "cargo", &["test", "--quiet", "--test", "orders"])?;
    ensure!(output.contains("1 passed"), "unexpected cargo test output: {output}");
    Ok(())
}

/// Adds `klamm-process`, renamed to `klamm`, and runs the same test.
///
/// # Errors
///
/// See [`cargo_add`].
pub fn cargo_process(klamm: &Path) -> Result<()> {
    let project = tempfile::tempdir()?;
    let at = project.path();
    let package = workspace::root().join("crates/klamm-process").display().to_string();
    step(at, "cargo", &["init", "--quiet", "--vcs", "none", "--lib", "--name", "orders"])?;
    let add = ["add", "--quiet", "--dev", "klamm-process", "--rename", "klamm", "--path", &package];
    step(at, "cargo", &add)?;
    write_test(at)?;
    let output = step_with(at, Some(klamm), "cargo", &["test", "--quiet", "--test", "orders"])?;
    ensure!(output.contains("1 passed"), "unexpected cargo test output: {output}");
    Ok(())
}

/// Copies the Rust quickstart's test that needs no Kafka client verbatim into a project.
fn write_test(project: &Path) -> Result<()> {
    let page = fs::read_to_string(workspace::root().join("docs/guides/quickstart-rust.md"))?;
    let (_, section) = page.split_once("## Crash a broker\n").context("the section is missing")?;
    let (_, test) = section.split_once("```rust\n").context("the quickstart has no test in Rust")?;
    let (test, _) = test.split_once("```").context("the quickstart's Rust code block is not closed")?;
    fs::create_dir(project.join("tests"))?;
    fs::write(project.join("tests/orders.rs"), test)?;
    Ok(())
}

/// Installs the binary with `cargo install --git`.
///
/// # Errors
///
/// Fails if the build fails or the version differs.
pub fn cargo_install() -> Result<()> {
    let project = tempfile::tempdir()?;
    let root = project.path().display().to_string();
    let git = git_url();
    // A debug build installs the same way as a release build.
    let install = ["install", "--debug", "--locked", "--root", &root, "--git", &git, "klamm-cli"];
    step(project.path(), "cargo", &install)?;
    let output = step(project.path(), &format!("{root}/bin/klamm"), &["--version"])?;
    ensure!(
        output.trim() == concat!("klamm ", env!("CARGO_PKG_VERSION")),
        "unexpected klamm --version output: {output}"
    );
    Ok(())
}
