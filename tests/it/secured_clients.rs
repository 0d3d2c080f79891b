//! Runs the standard program of each third-party client with TLS and authentication.

use klamm_tests::serve::Serve;
use klamm_tests::{clients, toolchain};

/// Runs the client program `name` against a new cluster, with alice's generated configuration.
fn passes(name: &str, security: &[&str]) {
    let client = clients::find(name).unwrap();
    if toolchain::skip(name, client.toolchain()) {
        return;
    }
    let served = Serve::start(&[&["--user", "alice:secret", "--secure"], security].concat()).unwrap();
    let files = served.ready()["client_files"]["alice"].as_str().unwrap();
    let line = client.run_with(served.bootstrap(), &[("KLAMM_CLIENT_SETTINGS", files)]).unwrap();
    eprintln!("{line}");
    served.stop().unwrap();
}

/// Enables only SCRAM, so that the generated configuration cannot use PLAIN.
const SCRAM: [&str; 3] = ["sasl_ssl", "--config", "sasl.enabled.mechanisms=SCRAM-SHA-512"];

macro_rules! pass_with_scram {
    ($($(#[$attribute:meta])* $test:ident $name:literal)*) => {
        $(
            #[test]
            $(#[$attribute])*
            fn $test() {
                passes($name, &SCRAM);
            }
        )*
    };
}

/// kcat's librdkafka is too old for SCRAM in Kafka 4.4.
#[test]
fn kcat_with_plain() {
    passes("kcat", &["sasl_ssl"]);
}

pass_with_scram! {
    confluent_kafka "confluent-kafka"
    #[ignore = "slow: repeats a quicker test with other clients"]
    kafka_python "kafka-python"
    #[ignore = "slow: repeats a quicker test with other clients"]
    aiokafka "aiokafka"
    #[ignore = "slow: repeats a quicker test with other clients"]
    java "java"
    #[ignore = "slow: repeats a quicker test with other clients"]
    franz_go "franz-go"
    #[ignore = "slow: repeats a quicker test with other clients"]
    sarama "sarama"
    #[ignore = "slow: repeats a quicker test with other clients"]
    kafkajs "kafkajs"
    #[ignore = "slow: repeats a quicker test with other clients"]
    platformatic "platformatic"
    #[ignore = "slow: repeats a quicker test with other clients"]
    rdkafka "rdkafka"
}

#[test]
fn confluent_kafka_with_a_certificate() {
    passes("confluent-kafka", &["ssl"]);
}
