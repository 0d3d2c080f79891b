//! Installs the tools and dependencies of the Python and JavaScript packages, for their tests and
//! linters.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use anyhow::Result;

use crate::{clients, process, workspace};

/// The timeout for an installation or a tool.
const DEADLINE: Duration = Duration::from_secs(420);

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
    let sources = ["tests/requirements.txt", "pyproject.toml"].map(|name| package.join(name));
    clients::once(&home.with_extension("stamp"), &sources, || {
        let mut venv = Command::new("python3");
        venv.args(["-m", "venv", "--clear"]).arg(&home);
        run("package-python-venv", venv)?;
        let mut pip = Command::new(home.join("bin/pip"));
        pip.args(clients::PIP_INSTALL).arg("--requirement").arg(&sources[0]).arg("--editable").arg(&package);
        run("package-python-pip", pip)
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
