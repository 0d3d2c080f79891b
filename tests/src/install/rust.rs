//! Installs the crates `klamm` and `klamm-cli` from the git URL.

use std::fs;

use anyhow::{Result, ensure};

use super::{git_url, step};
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
    fs::create_dir(at.join("tests"))?;
    fs::copy(workspace::root().join("tests/install/rust/orders.rs"), at.join("tests/orders.rs"))?;
    let output = step(at, "cargo", &["test", "--quiet", "--test", "orders"])?;
    ensure!(output.contains("1 passed"), "unexpected cargo test output: {output}");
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
