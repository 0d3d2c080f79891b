//! Tests the consumer group protocol (KIP-848) with real consumers and Kafka's group tool.

use klamm::blocking::Cluster;
use klamm_tests::{clients, toolchain};

/// Runs a program from a client's directory against a cluster with short heartbeat intervals.
fn passes(client_name: &str, program: &'static str) {
    let client = clients::find(client_name).unwrap();
    if toolchain::skip(program, client.toolchain()) {
        return;
    }
    let cluster = start();
    let started = std::time::Instant::now();
    let running = clients::start_extra(client_name, program, &[&cluster.bootstrap_servers()]).unwrap();
    let finished = running.finish(clients::DEADLINE).unwrap();
    eprintln!("{}", clients::check_result(program, &finished, started.elapsed()).unwrap());
}

fn start() -> Cluster {
    Cluster::builder()
        .brokers(3)
        .config("group.consumer.min.heartbeat.interval.ms", "100")
        .config("group.consumer.heartbeat.interval.ms", "300")
        .config("group.consumer.assignment.interval.ms", "100")
        .start_blocking()
        .unwrap()
}

#[test]
fn java_consumers() {
    passes("java", "JavaConsumerProtocol");
}

#[test]
fn librdkafka_consumers() {
    passes("confluent-kafka", "confluent_consumer_protocol.py");
}
