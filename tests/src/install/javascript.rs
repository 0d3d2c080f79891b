//! Installs the JavaScript package from a release's tarballs.

use std::path::Path;

use anyhow::{Result, ensure};

use super::step;
use crate::workspace;

/// Runs `npm install` on the package and its binary package.
///
/// # Errors
///
/// Fails if installation or the test fails.
pub fn npm(dist: &Path) -> Result<()> {
    let project = tempfile::tempdir()?;
    let at = project.path();
    let mut install = vec!["install".to_owned(), "--no-audit".to_owned(), "--no-fund".to_owned()];
    for file in std::fs::read_dir(dist)? {
        let path = file?.path();
        if path.extension().is_some_and(|extension| extension == "tgz") {
            install.push(path.display().to_string());
        }
    }
    std::fs::write(at.join("package.json"), r#"{"name": "orders", "private": true}"#)?;
    step(at, "npm", &install.iter().map(String::as_str).collect::<Vec<_>>())?;
    let template = workspace::root().join("tests/install/javascript/orders.test.mjs");
    std::fs::copy(template, at.join("orders.test.mjs"))?;
    let output = step(at, "node", &["--test", "--test-reporter=tap", "orders.test.mjs"])?;
    ensure!(output.contains("# pass 1"), "unexpected node --test output: {output}");
    Ok(())
}
