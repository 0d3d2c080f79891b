//! Installs the tools and dependencies of the Python and JavaScript packages, for their tests and
//! linters.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::Result;

use crate::{clients, process, workspace};

/// The timeout for an installation or a tool.
const DEADLINE: Duration = Duration::from_secs(420);

/// The directory of the virtual environment that has the oldest supported pytest and pluggy.
pub const OLDEST_PYTEST: &str = "oldest";

fn run(name: &str, command: Command) -> Result<()> {
    process::run(name, command, &workspace::cache().join("logs"), DEADLINE).map(drop)
}

/// Returns a virtual environment with an editable install of the Python package, its linters and
/// its test dependencies.
///
/// # Errors
///
/// Fails if an installation fails.
pub fn python() -> Result<PathBuf> {
    let _lock = workspace::lock("package-python")?;
    let (package, home) =
        (workspace::root().join("packages/python"), workspace::cache().join("package-python"));
    let sources = ["tests/requirements.txt", "tests/requirements-oldest.txt", "pyproject.toml"]
        .map(|name| package.join(name));
    let pip_install = |requirements: &PathBuf| {
        let mut pip = Command::new(home.join("bin/pip"));
        pip.args(clients::PIP_INSTALL).arg("--requirement").arg(requirements);
        pip
    };
    clients::once(&home.with_extension("stamp"), &sources, || {
        let mut venv = Command::new("python3");
        venv.args(["-m", "venv", "--clear"]).arg(&home);
        run("package-python-venv", venv)?;
        let (mut current, mut oldest) = (pip_install(&sources[0]), pip_install(&sources[1]));
        current.arg("--editable").arg(&package);
        run("package-python-pip", current)?;
        oldest.arg("--target").arg(home.join(OLDEST_PYTEST));
        run("package-python-pip-oldest", oldest)
    })?;
    Ok(home)
}

/// Installs the JavaScript package's dependencies and compiles it, which checks its types. Returns
/// its directory.
///
/// # Errors
///
/// Fails if the installation or the compilation fails.
pub fn javascript() -> Result<PathBuf> {
    let package = workspace::root().join("packages/javascript");
    let tool = |name: &str, program: &str, arguments: &[&str]| {
        let mut command = Command::new(program);
        command.args(arguments).current_dir(&package);
        run(&format!("package-javascript-{name}"), command)
    };
    workspace::once_per_run("package-javascript", || {
        let pinned = ["package.json", "package-lock.json"].map(|name| package.join(name));
        // The stamp is deleted together with `node_modules`.
        clients::once(&package.join("node_modules/.klamm-stamp"), &pinned, || {
            tool("install", "npm", &["ci", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"])
        })?;
        tool("build", "node", &["node_modules/typescript/bin/tsc"])
    })?;
    Ok(package)
}
