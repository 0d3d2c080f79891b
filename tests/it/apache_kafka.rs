//! Checks the reference implementation: Apache Kafka starts from its Maven jars, responds and
//! stops.

use klamm_tests::kafka::{ApacheKafka, KafkaSettings};
use klamm_tests::toolchain;

#[test]
#[ignore = "slow: starts Apache Kafka"]
fn one_broker_starts_and_stops() {
    if toolchain::skip("apache-kafka", &["java", "javac", "mvn"]) {
        return;
    }
    let kafka = ApacheKafka::start(&KafkaSettings { brokers: 1, ..KafkaSettings::default() }).unwrap();
    assert_eq!(klamm_tests::probe::brokers(kafka.bootstrap()).unwrap(), 1);
    let pids = kafka.pids();
    kafka.stop().unwrap();
    for pid in pids {
        assert!(!klamm_tests::process::is_alive(pid), "process {pid} is still running");
    }
}

#[test]
#[ignore = "slow: starts Apache Kafka"]
fn imported_directory_has_the_records_and_commits_that_kafka_served() {
    if toolchain::skip("apache-kafka", &["java", "javac", "mvn"]) {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    let settings = KafkaSettings { brokers: 1, dir: Some(dir.path().to_owned()), ..KafkaSettings::default() };
    let kafka = ApacheKafka::start(&settings).unwrap();
    let run = |bootstrap: &str, script: &str| {
        let mut shell = std::process::Command::new("sh");
        shell.env("K", klamm_tests::serve::binary().unwrap()).env("KLAMM_BOOTSTRAP_SERVERS", bootstrap);
        let output = shell.args(["-ec", script]).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    run(kafka.bootstrap(), "$K topics create t:3:1:compression.type=zstd; seq 500 | $K produce t");
    let mut tools = klamm_tests::tools::Tools::start(kafka.bootstrap()).unwrap();
    let commit = ["--group", "g", "--topic", "t", "--reset-offsets", "--to-offset", "7", "--execute"];
    tools.ok(klamm_tests::tools::Tool::ConsumerGroups, &commit).unwrap();
    let read = "$K consume t --exit --json | sort; $K groups describe g";
    let (served, logs) = (run(kafka.bootstrap(), read), kafka.log_dir(1));
    assert!(served.lines().count() > 503, "{served}");
    drop(kafka);
    let imported = klamm_tests::serve::Serve::start(&["--import", logs.to_str().unwrap()]).unwrap();
    assert_eq!(run(imported.bootstrap(), read), served);
}
