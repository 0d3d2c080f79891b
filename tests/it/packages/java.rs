//! The Java package: javac with every lint and Error Prone, and its tests with Kafka's client and
//! Spring Boot.

use std::time::Duration;

use klamm_tests::{java, process, serve, toolchain, workspace};

/// Most of this time is for Maven's first download of dependencies.
const DEADLINE: Duration = Duration::from_secs(600);

#[test]
fn the_java_package_passes_its_tests() {
    if toolchain::skip("the Java package", &java::PROGRAMS) {
        return;
    }
    let (mut maven, _alone) = java::package().unwrap();
    maven.args(["-B", "-ntp", "verify"]);
    maven.env("KLAMM", serve::binary().unwrap());
    let output = process::run("java-package", maven, &workspace::cache().join("logs"), DEADLINE).unwrap();
    assert!(output.contains("Tests run: "), "Maven ran no test:\n{}", process::tail(&output));
}
