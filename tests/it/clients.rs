//! Runs unmodified third-party clients against three klamm brokers. Each client has its own test,
//! so that a failure names the client.

use klamm::blocking::Cluster;
use klamm_tests::{clients, toolchain};

/// Runs the client program `name` against a new cluster, and checks that it causes no false alarm.
fn passes(name: &str) {
    let client = clients::find(name).unwrap();
    if toolchain::skip(name, client.toolchain()) {
        return;
    }
    let cluster = Cluster::builder().brokers(3).start_blocking().unwrap();
    let line = client.run(&cluster.bootstrap_servers()).unwrap();
    eprintln!("{line}");
    cluster.assert_no_findings();
}

macro_rules! passes {
    ($($(#[$attribute:meta])* $test:ident $name:literal)*) => {
        $(
            #[test]
            $(#[$attribute])*
            fn $test() {
                passes($name);
            }
        )*

        #[test]
        fn every_client_program_has_its_test() {
            assert_eq!([$($name),*], clients::CLIENTS.map(|client| client.name));
        }
    };
}

passes! {
    kcat "kcat"
    confluent_kafka "confluent-kafka"
    kafka_python "kafka-python"
    aiokafka "aiokafka"
    java "java"
    kafka_tools "kafka-tools"
    franz_go "franz-go"
    sarama "sarama"
    kafkajs "kafkajs"
    platformatic "platformatic"
    #[ignore = "slow: compiles librdkafka"]
    rdkafka "rdkafka"
}
