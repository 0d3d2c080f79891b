//! The Java integrations: jars for Spring Kafka, Testcontainers and Quarkus.

use klamm_tests::java;

use super::{Release, call};

/// Adds the integrations and their parent POM to the Maven repository `maven/`.
pub(super) fn pack(release: &Release) -> anyhow::Result<()> {
    let (mut maven, _alone) = java::package()?;
    maven.args(["--quiet", "--batch-mode", "--file", "integrations/pom.xml", "-Prelease-integrations"]);
    maven.args(["-Dmaven.test.skip", "clean", "verify"]);
    let repository = release.dist.join("maven");
    maven.arg(format!("-DaltDeploymentRepository=dist::file://{}", repository.display()));
    call(&mut maven)
}
