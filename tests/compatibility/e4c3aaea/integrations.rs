//! Artifact ids and public classes of the Java integrations, and the names of the pytest plugin.
//!
//! These tests search the sources, because Spring, Testcontainers, Quarkus and pytest take too long
//! to install.

use std::fs;
use std::path::Path;

use crate::support::repository;

/// Returns the concatenated files below `dir` whose paths end with `suffix`.
fn sources(dir: &Path, suffix: &str) -> String {
    let read = |path: &Path| match path.file_name().unwrap().to_str() {
        Some("target") => String::new(),
        _ if path.is_dir() => sources(path, suffix),
        _ if path.to_string_lossy().ends_with(suffix) => fs::read_to_string(path).unwrap(),
        _ => String::new(),
    };
    fs::read_dir(dir).unwrap().map(|entry| read(&entry.unwrap().path())).collect()
}

#[test]
fn java_integrations_keep_their_names() {
    let dir = repository("packages/java");
    let poms = sources(&dir, "pom.xml");
    for artifact in ["klamm-quarkus", "klamm-spring-kafka", "klamm-testcontainers"] {
        assert!(poms.contains(&format!("<artifactId>{artifact}</artifactId>")), "{artifact}");
    }
    for class in [
        "klamm.quarkus.KlammTestResource",
        "klamm.spring.kafka.KlammEmbeddedKafkaBroker",
        "klamm.spring.kafka.UseApacheKafka",
        "klamm.testcontainers.KlammContainer",
        "klamm.testcontainers.containers.KafkaContainer",
        "klamm.testcontainers.kafka.ConfluentKafkaContainer",
        "klamm.testcontainers.kafka.KafkaContainer",
    ] {
        let source = sources(&dir, &format!("/{}.java", class.replace('.', "/")));
        assert!(source.lines().any(|line| line.starts_with("public ")), "{class}");
    }
}

#[test]
fn pytest_plugin_keeps_its_fixtures_and_options() {
    let source = sources(&repository("packages/python/src"), ".py");
    for name in [
        "def klamm_session(",
        "def klamm_session_options(",
        "\"--klamm-explore\"",
        "\"--klamm-faults\"",
        "\"--klamm-ignore-client\"",
    ] {
        assert!(source.contains(name), "{name}");
    }
}
