//! Installs the JavaScript package from the git URL.

use std::fs;
use std::path::Path;

use anyhow::Result;

use super::{git_url, step, step_with};
use crate::workspace;

/// Runs `npm install` on the git URL, and starts a cluster. That package contains no binary.
///
/// # Errors
///
/// Fails if the installation or the program fails.
pub fn npm_git(klamm: &Path) -> Result<()> {
    let project = tempfile::tempdir()?;
    let project = project.path();
    fs::write(project.join("package.json"), "{}")?;
    fs::copy(workspace::root().join("tests/platforms/launchers/launch.mjs"), project.join("launch.mjs"))?;
    step(project, "npm", &["install", "--save-dev", "--no-audit", &format!("git+{}", git_url())])?;
    step_with(project, Some(klamm), "node", &["launch.mjs"]).map(drop)
}
