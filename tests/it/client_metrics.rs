//! Real clients push metrics (KIP-714) once Kafka's tool has created a subscription. The metrics
//! appear in `/metrics` and in the trace.

use std::time::Instant;

use klamm_tests::tools::{Tool, Tools};
use klamm_tests::{TIMEOUT, clients, java, toolchain, wait_until};

use crate::control::Api;

/// Runs a program that produces until a stop file exists, and waits for its client metrics to
/// appear.
fn pushes(client_name: &str, program: &'static str, software: &str) {
    let toolchain = [clients::find(client_name).unwrap().toolchain(), &java::PROGRAMS].concat();
    if toolchain::skip(program, &toolchain) {
        return;
    }
    let api = Api::start(&["--topic", "measured:3:3", "--topic", "measured-copy:3:3"]);
    let bootstrap = api.serve.bootstrap();
    let mut tools = Tools::start(bootstrap).unwrap();
    let alter = ["--alter", "--name", "all", "--metrics", "org.apache.kafka.", "--interval", "1000"];
    tools.ok(Tool::ClientMetrics, &alter).unwrap();

    let directory = tempfile::tempdir().unwrap();
    let stop = directory.path().join("stop");
    let started = Instant::now();
    let arguments = [bootstrap, "measured", stop.to_str().unwrap()];
    let running = clients::start_extra(client_name, program, &arguments).unwrap();
    let whose = format!("client_software_name=\"{software}\"");
    let shown = wait_until(TIMEOUT, || {
        let text = api.text("/metrics");
        let mut series = text.lines().filter(|line| line.contains(&whose));
        let created =
            series.find(|line| line.starts_with("org_apache_kafka_producer_connection_creation_total{"))?;
        created.rsplit(' ').next()?.parse::<f64>().ok().filter(|count| *count >= 1.0)
    });
    let output = api.text("/v1/trace?kind=ClientMetricsPushed");
    assert!(shown.is_some(), "no metrics from {software}\n{output}\n{}", running.stderr());
    assert!(output.contains(" metrics: org.apache.kafka.producer."), "{output}");

    std::fs::write(&stop, "").unwrap();
    let finished = running.finish(clients::DEADLINE).unwrap();
    eprintln!("{}", clients::check_result(program, &finished, started.elapsed()).unwrap());
}

#[test]
#[ignore = "slow: repeats a quicker test with other clients"]
fn java_client_pushes_metrics() {
    pushes("java", "JavaFailover", "apache-kafka-java");
}

#[test]
fn librdkafka_pushes_metrics() {
    pushes("confluent-kafka", "confluent_failover.py", "confluent-kafka-python");
}

#[test]
#[ignore = "slow: repeats a quicker test with other clients"]
fn franz_go_pushes_metrics() {
    pushes("franz-go", "franz-transactions", "kgo");
}
