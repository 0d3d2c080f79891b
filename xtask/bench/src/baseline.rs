//! Builds the binary of an earlier commit, to compare the current one with.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};
use klamm_tests::workspace;

use crate::target::run;

/// Returns the binary of a git revision, built with the benchmark's profile. It is built only once.
pub(crate) fn binary(root: &Path, revision: &str) -> Result<PathBuf> {
    let git = |arguments: &[&str]| {
        let mut git = Command::new("git");
        git.args(arguments).current_dir(root);
        git
    };
    let commit = run(git(&["rev-parse", "--verify", "--end-of-options", &format!("{revision}^{{commit}}")]))
        .with_context(|| {
            format!("`{revision}` is not a commit of this clone; fetch it, or pass --baseline")
        })?;
    let directory = root.join("target/baseline");
    let binary = directory.join(format!("klamm-{commit}"));
    if binary.is_file() {
        return Ok(binary);
    }
    eprintln!("building {revision}, which takes as long as building the current commit");
    let source = tempfile::tempdir()?;
    let mut clone = git(&["clone", "--shared", "--no-checkout", "."]);
    clone.arg(source.path());
    run(clone)?;
    let mut checkout = git(&["checkout", "--detach", &commit]);
    checkout.current_dir(source.path());
    run(checkout)?;
    let mut build = workspace::cargo();
    build.args(["build", "--locked", "--profile", "measured", "--package", "klamm-cli"]);
    build.current_dir(source.path()).env("CARGO_TARGET_DIR", &directory);
    run(build)?;
    fs::rename(directory.join("measured/klamm"), &binary)?;
    Ok(binary)
}
