//! Runs the doctor against Apache Kafka.

use std::time::Duration;

use klamm_remote::doctor::client::Cluster;
use klamm_remote::doctor::{collect_groups, findings};
use klamm_tests::kafka::{ApacheKafka, KafkaSettings};
use klamm_tests::ports::ReservedPorts;
use klamm_tests::{TIMEOUT, toolchain, wait_until};
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::messages::{CreateTopicsRequest, TopicName};

use super::client::{AddPartitions, Member, begin_transaction, commit_without_member, produce};
use super::{diagnose, kinds, limits, names, observe};

fn create(bootstrap: &str, name: &str, replicas: i16) {
    let topic = CreatableTopic::default()
        .with_name(TopicName(name.to_owned().into()))
        .with_num_partitions(3)
        .with_replication_factor(replicas);
    let request = CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(30_000);
    let response = Cluster::connect(bootstrap).unwrap().send(7, &request).unwrap();
    assert_eq!(response.topics[0].error_code, 0, "{response:?}");
}

#[test]
#[ignore = "slow: starts Apache Kafka"]
fn apache_kafka_has_findings_only_when_unhealthy() {
    if toolchain::skip("doctor-kafka", &["java", "javac", "mvn"]) {
        return;
    }
    let properties = [("min.insync.replicas", "2"), ("transaction.partition.verification.enable", "false")];
    let properties = properties.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
    let kafka = ApacheKafka::start(&KafkaSettings { properties, ..KafkaSettings::default() }).unwrap();
    let at = kafka.bootstrap();
    create(at, "orders", 3);
    let mut member = Member::join(at, "billing", "orders", 3);
    produce(at, "orders", 0, 5);
    member.commit("orders", 0, 5);
    let mut last = (Vec::new(), Vec::new());
    let found = wait_until(TIMEOUT, || {
        let seen = observe(at, Duration::from_millis(300));
        last = (findings(&seen, &limits()), seen.gaps);
        (last.0.is_empty() && last.1.is_empty()).then_some(())
    });
    assert!(found.is_some(), "{last:?}");

    create(at, "alone", 1);
    commit_without_member(at, "given up", "orders", 0);
    begin_transaction(at, "copier", "orders", AddPartitions::Skip);
    let mut last = Vec::new();
    let found = wait_until(TIMEOUT, || {
        last = diagnose(at, &limits());
        (kinds(&last) == ["transaction-hangs", "one-replica", "group-abandoned"]).then_some(())
    });
    assert!(found.is_some(), "{last:?}");
    assert_eq!(names(&last[1]), ["alone"]);
    let groups = collect_groups(
        at,
        &klamm_remote::doctor::CollectOptions { sample_duration: Duration::ZERO, ..Default::default() },
    );
    let lags: Vec<_> = groups.unwrap().latest_groups().iter().map(|group| group.lag()).collect();
    assert_eq!(lags, [Some(1), Some(6)]);
}

#[test]
#[ignore = "slow: starts Apache Kafka"]
fn unreachable_advertised_listener_of_kafka_is_reported() {
    if toolchain::skip("doctor-kafka-address", &["java", "javac", "mvn"]) {
        return;
    }
    let mut reserved = ReservedPorts::default();
    let port = reserved.reserve().unwrap();
    let properties = [("advertised.listeners", format!("PLAINTEXT://127.0.0.1:{port}"))];
    let properties = properties.map(|(key, value)| (key.to_owned(), value)).into();
    let settings = KafkaSettings { brokers: 1, properties, ..KafkaSettings::default() };
    let kafka = ApacheKafka::start(&settings).unwrap();
    let found = diagnose(kafka.bootstrap(), &limits());
    assert_eq!(found[0].kind, "unreachable", "{found:?}");
    assert!(
        found[0].subjects[0].detail.starts_with(&format!("127.0.0.1:{port}: cannot connect")),
        "{found:?}"
    );
}
