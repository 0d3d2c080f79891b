//! The Java package and its integrations: javac with every lint and Error Prone, and their tests
//! with Kafka's client, Spring Boot and Testcontainers.

use std::process::Command;
use std::time::Duration;

use klamm_tests::{java, process, serve, toolchain, workspace};

/// Most of this time is for Maven's first download of dependencies.
const DEADLINE: Duration = Duration::from_secs(600);

/// The test classes of the integrations that also run with their previous major versions.
const CLASSES: [&str; 3] = [
    "klamm.spring.kafka.SpringContextTest",
    "klamm.spring.kafka.NoContextTest",
    "klamm.testcontainers.ServiceConnectionTest",
];

/// Runs Maven on the package and all integrations, and checks that these test classes ran. The
/// caller must have the lock of [`java::package`].
fn run_maven(name: &str, arguments: &[&str], classes: &[&str]) {
    let mut maven = Command::new("mvn");
    maven.current_dir(workspace::root().join("packages/java"));
    maven.args(["-B", "-ntp", "--file", "integrations/pom.xml"]).args(arguments);
    maven.env("KLAMM", serve::binary().unwrap());
    let output = process::run(name, maven, &workspace::cache().join("logs"), DEADLINE).unwrap();
    for class in classes {
        assert!(output.contains(&format!("Running {class}")), "no {class}:\n{}", process::tail(&output));
    }
}

/// One build tests the package, its integrations and `examples/spring`, so each is compiled and
/// tested once.
#[test]
fn package_integrations_and_spring_example_pass_their_tests() {
    if toolchain::skip("the Java package", &java::PROGRAMS) {
        return;
    }
    let mut arguments = vec!["verify"];
    let mut classes = vec!["shop.OrdersTest"];
    classes.extend(CLASSES);
    if !toolchain::skip("examples/spring", &["pg_isready"]) {
        arguments.push("-Pexample");
        classes.push("billing.BillingTest");
    }
    let (_, _alone) = java::package().unwrap();
    run_maven("java-package", &arguments, &classes);
}

/// Runs the classes that were compiled for the latest versions, without compiling them again.
#[test]
#[ignore = "slow: repeats a quicker test with older versions"]
fn integrations_work_with_spring_boot_3_and_testcontainers_1() {
    if toolchain::skip("the Java integrations", &java::PROGRAMS) {
        return;
    }
    let (_, _alone) = java::package().unwrap();
    let modules = ["--projects", "spring-kafka,testcontainers", "--also-make"];
    run_maven("java-compile", &[&modules[..], &["test-compile"]].concat(), &[]);
    let selection = format!("-Dtest={}", CLASSES.join(","));
    let arguments = ["-Dspring-boot-3", "-Dmaven.main.skip", "-Dsurefire.failIfNoSpecifiedTests=false"];
    run_maven(
        "java-spring-boot-3",
        &[&arguments[..], &modules[..], &[&selection, "test"]].concat(),
        &CLASSES,
    );
}
