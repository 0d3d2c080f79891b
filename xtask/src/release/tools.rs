//! Installs the tools that a release needs: Python packages and Rust targets.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use super::call;

/// Zig compiles and links for all platforms, and includes their system libraries.
const ZIG: &[&str] = &["cargo-zigbuild==0.25.1", "ziglang==0.17.1"];

/// Returns the interpreter of a virtual environment under `target` that has these packages.
pub(super) fn python(root: &Path, name: &str, packages: &[&str]) -> anyhow::Result<PathBuf> {
    let environment = root.join("target/release-tools").join(name);
    let (python, stamp) = (environment.join("bin/python"), environment.join("packages.txt"));
    if fs::read_to_string(&stamp).ok() != Some(packages.join("\n")) {
        call(Command::new("python3").args(["-m", "venv"]).arg(&environment))?;
        let install = ["-m", "pip", "install", "--quiet", "--disable-pip-version-check"];
        call(Command::new(&python).args(install).args(packages))?;
        fs::write(stamp, packages.join("\n"))?;
    }
    Ok(python)
}

/// Returns the interpreter of an environment with Zig and `cargo-zigbuild`.
pub(super) fn zig(root: &Path) -> anyhow::Result<PathBuf> {
    python(root, "zig", ZIG)
}

/// Installs Rust's standard library for a target, unless it is installed.
pub(crate) fn add_target(root: &Path, target: &str) -> anyhow::Result<()> {
    let mut rustc = Command::new("rustc");
    let libraries =
        rustc.args(["--print", "target-libdir", "--target", target]).current_dir(root).output()?;
    if Path::new(String::from_utf8(libraries.stdout)?.trim()).is_dir() {
        return Ok(());
    }
    call(Command::new("rustup").args(["target", "add", target]).current_dir(root))
}
