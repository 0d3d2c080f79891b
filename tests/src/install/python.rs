//! Installs the Python package into a new virtual environment.

use std::path::Path;

use anyhow::{Result, ensure};

use super::{git_url, step, step_with};
use crate::workspace;

/// Runs `pip install` on a release's wheel.
///
/// # Errors
///
/// Fails if installation or the test fails.
pub fn pip_wheel(dist: &Path) -> Result<()> {
    // pip selects the wheel for this platform.
    pip(&["--no-index", "--only-binary=klamm", &format!("--find-links={}", dist.display()), "klamm"], None)
}

/// Runs `pip install` on a release's source distribution, which builds the binary.
///
/// # Errors
///
/// See [`pip_wheel`].
pub fn pip_sdist(dist: &Path) -> Result<()> {
    pip(&[&dist.join(concat!("klamm-", env!("CARGO_PKG_VERSION"), ".tar.gz")).to_string_lossy()], None)
}

/// Runs `pip install` on the git URL. The package bundles `klamm` if given. Otherwise it uses an
/// installed binary, or builds one.
///
/// # Errors
///
/// See [`pip_wheel`].
pub fn pip_git(klamm: Option<&Path>) -> Result<()> {
    pip(&[&format!("git+{}#subdirectory=packages/python", git_url())], klamm)
}

fn pip(package: &[&str], klamm: Option<&Path>) -> Result<()> {
    let project = tempfile::tempdir()?;
    let at = project.path();
    step(at, "python3", &["-m", "venv", "venv"])?;
    let python = at.join("venv/bin/python").display().to_string();
    let install = ["-m", "pip", "install", "--quiet", "--disable-pip-version-check"];
    step_with(at, klamm, &python, &[&install, package].concat())?;
    step(at, &python, &[&install[..], &["pytest"]].concat())?;
    let version = step(at, &at.join("venv/bin/klamm").to_string_lossy(), &["--version"])?;
    ensure!(version.starts_with("klamm "), "unexpected output of the klamm command: {version}");
    std::fs::copy(workspace::root().join("tests/install/python/test_orders.py"), at.join("test_orders.py"))?;
    let output = step(at, &python, &["-m", "pytest", "-q", "test_orders.py"])?;
    ensure!(output.contains("1 passed"), "unexpected pytest output: {output}");
    Ok(())
}
