//! The Java package: jars with the binary, sources and Javadoc, in a Maven repository.

use std::fs;

use klamm_tests::java;

use super::{Release, call};

/// Writes the Maven repository `maven/`.
pub(super) fn pack(release: &Release) -> anyhow::Result<()> {
    let binaries = tempfile::tempdir()?;
    let platform = format!("{}-{}", std::env::consts::OS, std::env::consts::ARCH);
    let directory = binaries.path().join(platform);
    fs::create_dir(&directory)?;
    fs::copy(&release.binary, directory.join("klamm"))?;
    let (mut maven, _alone) = java::package()?;
    maven.args(["--quiet", "--batch-mode", "-Prelease", "-DskipTests", "clean", "package"]);
    maven.arg("org.apache.maven.plugins:maven-deploy-plugin:3.1.4:deploy");
    maven.arg(format!("-Dklamm.binaries={}", binaries.path().display()));
    let repository = release.dist.join("maven");
    maven.arg(format!("-DaltDeploymentRepository=dist::file://{}", repository.display()));
    call(&mut maven)
}
