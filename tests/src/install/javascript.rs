//! Installs the JavaScript package from a release or from the git URL.

use std::fs;
use std::path::Path;

use anyhow::Result;

use super::dist_project::DistProject;
use super::{git_url, step, step_with};
use crate::workspace;

/// A program that starts a cluster and fails a partition over.
const PROGRAM: &str = "tests/platforms/launchers/launch.mjs";

/// Runs `npm install` on a release's packages for this platform, and starts a cluster.
///
/// # Errors
///
/// Fails if the installation or the program fails.
pub fn npm_tarballs(dist: &Path) -> Result<()> {
    let project = DistProject::new("npm")?;
    project.save("package.json", "{}")?;
    project.copy(PROGRAM, "launch.mjs")?;
    let platform = project.run("node", &["--print", "process.platform + '-' + process.arch"])?;
    let tarball = |name: &str| format!("{}/{name}-{}.tgz", dist.display(), env!("CARGO_PKG_VERSION"));
    let (package, binary) = (tarball("klamm"), tarball(&format!("klamm-{}", platform.trim())));
    project.run("npm", &["install", "--save-dev", "--offline", "--no-audit", &package, &binary])?;
    project.run("node", &["launch.mjs"]).map(drop)
}

/// Runs `npm install` on the git URL, and starts a cluster. That package contains no binary.
///
/// # Errors
///
/// Fails if the installation or the program fails.
pub fn npm_git(klamm: &Path) -> Result<()> {
    let project = tempfile::tempdir()?;
    let project = project.path();
    fs::write(project.join("package.json"), "{}")?;
    fs::copy(workspace::root().join(PROGRAM), project.join("launch.mjs"))?;
    step(project, "npm", &["install", "--save-dev", "--no-audit", &format!("git+{}", git_url())])?;
    step_with(project, Some(klamm), "node", &["launch.mjs"]).map(drop)
}
