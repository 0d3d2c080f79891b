//! Installs the Java package from a release's Maven repository.

use std::fs;
use std::path::Path;

use anyhow::Result;

use super::step;
use crate::workspace;

/// Runs `mvn test` in a project that depends on the package.
///
/// # Errors
///
/// Fails if Maven cannot resolve the package or the test fails.
pub fn maven(dist: &Path) -> Result<()> {
    let project = tempfile::tempdir()?;
    let at = project.path();
    let template = workspace::root().join("tests/install/java");
    fs::create_dir_all(at.join("src/test/java"))?;
    fs::copy(template.join("pom.xml"), at.join("pom.xml"))?;
    fs::copy(template.join("OrdersTest.java"), at.join("src/test/java/OrdersTest.java"))?;
    // Maven would reuse a cached package of the same version.
    let kept = workspace::root().join("target/install/maven");
    if kept.join("klamm").exists() {
        fs::remove_dir_all(kept.join("klamm"))?;
    }
    let kept = format!("-Dmaven.repo.local={}", kept.display());
    let repository = format!("-Dklamm.repository=file://{}", dist.join("maven").display());
    let version = concat!("-Dklamm.version=", env!("CARGO_PKG_VERSION"));
    // Maven fails if the test is missing or fails.
    step(at, "mvn", &["--batch-mode", "--quiet", &kept, &repository, version, "-Dtest=OrdersTest", "test"])?;
    Ok(())
}
