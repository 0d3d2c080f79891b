//! The Java package and its integrations: javac with every lint and Error Prone, and their tests
//! with Kafka's client, Spring Boot and Testcontainers.

use std::time::Duration;

use klamm_tests::{java, process, serve, toolchain, workspace};

/// Most of this time is for Maven's first download of dependencies.
const DEADLINE: Duration = Duration::from_secs(600);

/// Runs Maven on the package and all integrations, and checks that these test classes ran.
fn run_maven(name: &str, arguments: &[&str], classes: &[&str]) {
    let (mut maven, _alone) = java::package().unwrap();
    maven.args(["-B", "-ntp", "--file", "integrations/pom.xml"]).args(arguments);
    maven.env("KLAMM", serve::binary().unwrap());
    let output = process::run(name, maven, &workspace::cache().join("logs"), DEADLINE).unwrap();
    for class in classes {
        assert!(output.contains(&format!("Running {class}")), "no {class}:\n{}", process::tail(&output));
    }
}

#[test]
fn the_java_package_passes_its_tests() {
    if toolchain::skip("the Java package", &java::PROGRAMS) {
        return;
    }
    let classes = [
        "klamm.spring.kafka.SpringContextTest",
        "klamm.spring.kafka.NoContextTest",
        "klamm.testcontainers.ServiceConnectionTest",
    ];
    run_maven("java-package", &["verify"], &[&classes[..], &["shop.OrdersTest"]].concat());

    // The same classes, without compiling them again, with Spring Boot 3 and Testcontainers 1.
    let selection = format!("-Dtest={}", classes.join(","));
    let arguments = ["-Dspring-boot-3", "-Dmaven.main.skip", "-Dsurefire.failIfNoSpecifiedTests=false"];
    let modules = ["--projects", "spring-kafka,testcontainers", "--also-make", &selection, "test"];
    run_maven("java-spring-boot-3", &[&arguments[..], &modules[..]].concat(), &classes);
}
