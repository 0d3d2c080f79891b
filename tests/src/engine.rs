//! Builds klamm's WebAssembly engine for the web UI.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, Result, ensure};

use crate::workspace;

/// The compilation target.
pub const TARGET: &str = "wasm32-unknown-unknown";

/// Installs the compilation target if it is missing.
///
/// # Errors
///
/// Fails if the target cannot be installed.
pub fn add_target() -> Result<()> {
    let sysroot = Command::new("rustc").args(["--print", "sysroot"]).output().context("rustc")?;
    let sysroot = String::from_utf8(sysroot.stdout)?;
    if Path::new(sysroot.trim()).join("lib/rustlib").join(TARGET).is_dir() {
        return Ok(());
    }
    let added = Command::new("rustup").args(["target", "add", TARGET]).status();
    ensure!(
        added.is_ok_and(|status| status.success()),
        "the Rust target {TARGET} is missing, and `rustup target add {TARGET}` failed"
    );
    Ok(())
}

/// A build variant: its Cargo profile, optimization level and output directory under `target`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BuildVariant {
    profile: &'static str,
    opt_level: &'static str,
    directory: &'static str,
}

/// The release build, optimized for download size.
pub const RELEASE: BuildVariant = BuildVariant { profile: "page", opt_level: "z", directory: "studio" };
/// The test build, which compiles faster.
pub const TESTS: BuildVariant =
    BuildVariant { profile: "page-test", opt_level: "1", directory: "studio-test" };

/// Builds the engine once per run, and returns the path of `klamm.wasm`.
///
/// # Errors
///
/// Fails if compilation fails.
pub fn build(variant: BuildVariant) -> Result<PathBuf> {
    let module = workspace::root().join("target").join(variant.directory).join("klamm.wasm");
    workspace::once_per_run(&format!("engine-{}", variant.profile), || {
        std::fs::create_dir_all(module.with_file_name(""))?;
        Ok(std::fs::copy(compile(variant)?, &module).map(drop)?)
    })?;
    Ok(module)
}

/// Runs Cargo, and returns the path of its output.
fn compile(variant: BuildVariant) -> Result<PathBuf> {
    add_target()?;
    let mut cargo = workspace::cargo();
    // The crate is a `cdylib` only here. Elsewhere it is a regular library.
    cargo.args(["rustc", "--locked", "--package", "klamm-studio-engine", "--lib", "--crate-type", "cdylib"]);
    cargo.args([
        "--target",
        TARGET,
        "--profile",
        variant.profile,
        "--message-format=json-render-diagnostics",
    ]);
    // A level in the profile would not apply to the crates that `profile.release.package` lists.
    cargo.env("RUSTFLAGS", format!("-Copt-level={}", variant.opt_level));
    // Without this the linker pads relocations, which take up a fifteenth of the module.
    cargo.args(["--", "-C", "link-arg=--compress-relocations"]);
    // Cargo drops the profile's `strip`, because the profile has overrides for packages.
    cargo.args(["-C", "strip=symbols"]);
    let built = cargo.stderr(Stdio::inherit()).output().context("cargo")?;
    ensure!(built.status.success(), "klamm-studio-engine does not build for {TARGET}");
    let module = String::from_utf8(built.stdout)?.lines().rev().find_map(|line| {
        let message: serde_json::Value = serde_json::from_str(line).ok()?;
        let files = message["filenames"].as_array()?.iter().filter_map(|file| file.as_str());
        files.map(PathBuf::from).find(|file| file.extension().is_some_and(|extension| extension == "wasm"))
    });
    module.context("cargo reported no .wasm artifact")
}
