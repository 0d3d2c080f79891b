//! `cargo xtask release`: builds all release artifacts into `dist/`.
//!
//! Each artifact is built with its ecosystem's tools and must pass its registry's checks. Nothing
//! is published.

mod binary;
mod checksums;
mod crates;
mod image;
mod java;
mod javascript;
mod python;
mod versions;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context as _, bail};
use klamm_tests::{install, workspace};

use crate::studio;

/// Arguments of `cargo xtask release`.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Package this klamm binary instead of building one
    #[arg(long, value_name = "FILE")]
    binary: Option<PathBuf>,
    /// Output directory; its contents are deleted
    #[arg(long, value_name = "DIR", default_value = "dist")]
    to: PathBuf,
    /// Also test the replication fast path on 1,000 seeds, verify each packaged crate, and install
    /// everything in empty projects, including from source (over an hour on two cores)
    #[arg(long)]
    check: bool,
}

/// The inputs shared by all packaging steps.
#[derive(Debug)]
struct Release {
    /// The repository.
    root: PathBuf,
    /// The output directory.
    dist: PathBuf,
    /// The `klamm` binary.
    binary: PathBuf,
    /// The version of all artifacts.
    version: &'static str,
}

impl Release {
    /// Lists the artifacts with this extension.
    fn files(&self, suffix: &str) -> anyhow::Result<Vec<PathBuf>> {
        let files = fs::read_dir(&self.dist)?.map(|entry| Ok(entry?.path()));
        let files: Vec<PathBuf> = files.collect::<anyhow::Result<_>>()?;
        Ok(files.into_iter().filter(|path| path.extension().is_some_and(|it| it == suffix)).collect())
    }
}

pub(crate) fn run(arguments: &Arguments) -> anyhow::Result<()> {
    let root = workspace::root();
    let version = env!("CARGO_PKG_VERSION");
    versions::check_versions(&root, version)?;
    let dist = std::path::absolute(&arguments.to)?;
    empty(&dist)?;
    let binary = match &arguments.binary {
        Some(binary) => binary.canonicalize().with_context(|| binary.display().to_string())?,
        None => {
            studio::keep()?;
            binary::build(&root)?
        }
    };
    let release = Release { root, dist, binary, version };
    binary::pack(&release)?;
    image::pack(&release)?;
    python::pack(&release)?;
    javascript::pack(&release)?;
    java::pack(&release)?;
    crates::pack(&release)?;
    checksums::write(&release.dist)?;
    if arguments.check {
        test_fast_path(&release.root)?;
        crates::verify(&release)?;
        install::everything(&release.dist)?;
    }
    eprintln!("==> wrote {}", release.dist.display());
    Ok(())
}

/// Runs the equivalence test of the replication fast path on more seeds than CI has time for.
fn test_fast_path(root: &Path) -> anyhow::Result<()> {
    let test = ["test", "--locked", "--package", "klamm-world", "--test", "it", "replication_fast_path::"];
    call(cargo(root).args(test).env("KLAMM_SEED", "1..1000"))
}

/// Recreates the output directory. Deletes it only if it is empty or contains a previous release.
fn empty(dist: &Path) -> anyhow::Result<()> {
    let is_other =
        dist.is_dir() && !dist.join(checksums::FILE).exists() && fs::read_dir(dist)?.next().is_some();
    if is_other {
        bail!(
            "{} contains files that are not from a release; choose another directory with --to",
            dist.display()
        );
    }
    if dist.exists() {
        fs::remove_dir_all(dist)?;
    }
    fs::create_dir_all(dist)?;
    // Mark the directory now, so that the next run can delete it if this one fails.
    fs::write(dist.join(checksums::FILE), "")?;
    Ok(())
}

/// Runs a command, and includes it in the error if it fails.
fn call(command: &mut Command) -> anyhow::Result<()> {
    let line = format!("{command:?}");
    eprintln!("==> {line}");
    let status = command.status().with_context(|| line.clone())?;
    if status.success() { Ok(()) } else { bail!("{line} failed with {status}") }
}

/// Returns a command for the current `cargo` in the workspace, with the target directory forced to
/// `target`.
fn cargo(root: &Path) -> Command {
    let mut command = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    command.current_dir(root).env("CARGO_TARGET_DIR", root.join("target"));
    command
}
