//! `cargo xtask studio` and `cargo xtask install`: the web UI with its WebAssembly engine.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use klamm_tests::{engine, studio, workspace};

use crate::cargo::{call, cargo};

/// The maximum size in bytes of the engine, the course and the lessons, compressed.
const MAX_SIZE: u64 = 2_000_000;

/// Arguments of `cargo xtask install`.
#[derive(Debug, clap::Args)]
pub(crate) struct InstallArguments {
    /// Further options for `cargo install`, such as `--root DIR`
    #[arg(value_name = "OPTION", allow_hyphen_values = true, trailing_var_arg = true)]
    options: Vec<String>,
}

/// Builds the web UI, and returns the path of its HTML file.
fn build() -> Result<PathBuf> {
    let page = studio::build(engine::RELEASE)?;
    let size = fs::metadata(page.with_file_name(studio::ENGINE_FILE))?.len();
    ensure!(size <= MAX_SIZE, "the compressed engine is {size} bytes, over the limit of {MAX_SIZE}");
    Ok(page)
}

#[expect(clippy::print_stdout, reason = "the web UI's path is this command's output")]
pub(crate) fn run() -> Result<()> {
    let page = build()?;
    println!("open {} in a browser ({:.2} MB)", page.display(), fs::metadata(&page)?.len() as f64 / 1e6);
    Ok(())
}

pub(crate) fn install(arguments: &InstallArguments) -> Result<()> {
    let _engine = EmbeddedEngine::build()?;
    call(cargo().args(["install", "--locked", "--path", "crates/klamm-cli"]).args(&arguments.options))
}

/// The engine's file in `klamm-diagnosis`. Builds and packages include it until this is
/// dropped, so that no later build gets a stale engine.
pub(crate) struct EmbeddedEngine(PathBuf);

impl EmbeddedEngine {
    pub(crate) fn build() -> Result<Self> {
        let file = workspace::root().join("crates/diagnosis/klamm-diagnosis").join(studio::ENGINE_FILE);
        fs::copy(build()?.with_file_name(studio::ENGINE_FILE), &file)?;
        Ok(Self(file))
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }
}

impl Drop for EmbeddedEngine {
    fn drop(&mut self) {
        if let Err(error) = fs::remove_file(&self.0) {
            eprintln!("xtask: cannot delete {}: {error}", self.0.display());
        }
    }
}
