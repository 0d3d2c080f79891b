//! The Go module, which does not bundle the binary.

use std::path::Path;

use anyhow::{Result, ensure};

use super::{step, step_with};
use crate::workspace;

/// Installs this repository's module with `go get` and a `replace` directive.
///
/// # Errors
///
/// Fails if compilation or the test fails.
pub fn go_replace(klamm: &Path) -> Result<()> {
    let project = tempfile::tempdir()?;
    let at = project.path();
    let root = workspace::root();
    let replace = format!("-replace=klamm={}", root.join("packages/go").display());
    step(at, "go", &["mod", "init", "orders"])?;
    step(at, "go", &["mod", "edit", &replace])?;
    step(at, "go", &["get", "klamm"])?;
    std::fs::copy(root.join("tests/install/go/orders_test.go"), at.join("orders_test.go"))?;
    let output = step_with(at, Some(klamm), "go", &["test", "-count=1", "-v", "./..."])?;
    ensure!(output.contains("--- PASS: TestOrders"), "unexpected go test output: {output}");
    Ok(())
}
