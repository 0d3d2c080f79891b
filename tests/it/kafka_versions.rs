//! Runs real clients against klamm emulating several Kafka releases.

use klamm::blocking::Cluster;
use klamm_tests::{clients, toolchain};

/// Runs the client program `name` against a cluster that emulates `release`.
fn passes(name: &str, release: &str) {
    let client = clients::find(name).unwrap();
    if toolchain::skip(name, client.toolchain()) {
        return;
    }
    let cluster = Cluster::builder().brokers(3).kafka_version(release).start_blocking().unwrap();
    let line = client.run(&cluster.bootstrap_servers()).unwrap();
    eprintln!("{release}: {line}");
}

#[test]
fn librdkafka_works_with_kafka_3_3() {
    passes("confluent-kafka", "3.3");
}

#[test]
#[ignore = "slow: repeats a quicker test with older versions"]
fn librdkafka_works_with_kafka_4_0() {
    passes("confluent-kafka", "4.0");
}

#[test]
#[ignore = "slow: repeats a quicker test with older versions"]
fn the_java_client_works_with_kafka_3_6() {
    passes("java", "3.6");
}

#[test]
#[ignore = "slow: repeats a quicker test with older versions"]
fn the_java_client_works_with_kafka_3_9() {
    passes("java", "3.9");
}

/// The client starts with ApiVersions v4, which 3.8 does not support. (Its admin client does not
/// work with brokers before 3.7.)
#[test]
fn client_falls_back_from_unsupported_api_versions_request() {
    passes("kafka-python", "3.8");
}

#[test]
fn unknown_release_or_legacy_behavior_fails_start() {
    let why = |builder: klamm::Builder| match builder.start_blocking() {
        Err(error) => error.to_string(),
        other => panic!("{other:?}"),
    };
    assert_eq!(
        why(Cluster::builder().kafka_version("2.8")),
        "unsupported Kafka version \"2.8\": klamm supports 3.3 to 4.4; the nearest is 3.3"
    );
    assert_eq!(
        why(Cluster::builder().legacy_behavior("elr=perhaps")),
        "invalid value \"perhaps\" for legacy behavior elr; use on or off"
    );
    assert_eq!(
        why(Cluster::builder().legacy_behavior("els=on")),
        "unknown legacy behavior \"els\"; did you mean elr?"
    );
}
