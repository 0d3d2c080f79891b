//! Runs real clients against Apache Kafka through the proxy.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use klamm_common::NodeId;
use klamm_remote::proxy::{Proxy, ProxySettings};
use klamm_tests::clients::{self, DEADLINE};
use klamm_tests::kafka::{ApacheKafka, KafkaSettings};
use klamm_tests::process::Running;
use klamm_tests::{TIMEOUT, toolchain, wait_until};
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::messages::{CreateTopicsRequest, ResponseKind, TopicName};
use klamm_wire::{ApiKey, ErrorCode};
use klamm_world::fault::{Link, NetworkFault, Peer, RequestAction, RequestMatch};

use super::client::{Client, TOPIC, address, fires};
use crate::faults_harness::last_reported;

/// The programs from `tests/clients` to run: one for each major protocol implementation.
const PROGRAMS: [&str; 4] = ["java", "confluent-kafka", "franz-go", "kafkajs"];

/// Starts three Apache Kafka brokers and a proxy in front of them. Returns `None` if a toolchain is
/// missing.
fn start(programs: &[&str]) -> Option<(ApacheKafka, Proxy)> {
    let programs = programs.iter().map(|name| (*name, clients::find(name).unwrap().toolchain()));
    let needed = programs.chain([("apache-kafka", &["java", "javac", "mvn"][..])]);
    for (name, toolchain) in needed {
        if toolchain::skip(name, toolchain) {
            return None;
        }
    }
    let kafka = ApacheKafka::start(&KafkaSettings::default()).unwrap();
    let proxy = Proxy::start(&ProxySettings::new(kafka.bootstrap())).unwrap();
    Some((kafka, proxy))
}

#[test]
#[ignore = "slow: starts Apache Kafka"]
fn client_programs_pass_through_proxy() {
    let Some((kafka, proxy)) = start(&PROGRAMS) else { return };
    for program in PROGRAMS {
        eprintln!("{}", clients::find(program).unwrap().run(&proxy.bootstrap_servers()).unwrap());
    }
    kafka.stop().unwrap();
}

/// Returns the number of acknowledged records per partition.
fn acked(producer: &mut Running) -> Vec<u64> {
    let output = last_reported(producer, "ACKED ").unwrap_or_default();
    output.split_whitespace().map(|count| count.parse().unwrap()).collect()
}

/// Waits until more records of every partition are acknowledged.
fn wait_for_progress(producer: &mut Running, when: &str) {
    let before = acked(producer);
    let more = wait_until(TIMEOUT, || {
        let now = acked(producer);
        let more =
            now.iter().enumerate().all(|(at, count)| *count > before.get(at).copied().unwrap_or(0) + 20);
        (more && !now.is_empty()).then_some(())
    });
    assert!(more.is_some(), "{when}, the producer makes no progress");
}

#[test]
#[ignore = "slow: starts Apache Kafka"]
fn librdkafka_producer_survives_every_fault() {
    let Some((kafka, proxy)) = start(&["confluent-kafka"]) else { return };
    let topic = CreatableTopic::default()
        .with_name(TopicName(TOPIC.to_owned().into()))
        .with_num_partitions(3)
        .with_replication_factor(3);
    let create = CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(30_000);
    let ResponseKind::CreateTopics(created) =
        Client::to(&address(&proxy, 1)).request(7, create).into_response()
    else {
        panic!("unexpected response type");
    };
    assert_eq!(created.topics[0].error_code, 0, "{created:?}");

    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name).display().to_string();
    let arguments = [&proxy.bootstrap_servers(), TOPIC, &path("stop"), &path("acked"), "all"];
    let started = Instant::now();
    let mut producer = clients::start_extra("confluent-kafka", "confluent_faults.py", &arguments).unwrap();
    wait_for_progress(&mut producer, "at the beginning");

    let produce = || RequestMatch::api(ApiKey::Produce).client_id("producer").topic(TOPIC);
    let by = Duration::from_millis(400);
    for action in [
        RequestAction::DropResponse,
        RequestAction::CloseAfter,
        RequestAction::Error(ErrorCode::NotLeaderOrFollower),
        RequestAction::Truncate { bytes: 11 },
        RequestAction::DelayResponse(by),
    ] {
        let fault = proxy.inject(produce().first(2).then(action)).unwrap();
        fires(&proxy, fault, 2);
        wait_for_progress(&mut producer, &format!("after {action}"));
    }

    // If the client could bypass the proxy, records would still be acknowledged.
    let cut = proxy.inject(NetworkFault::cut(Link::between(Peer::Clients, Peer::Anyone))).unwrap();
    fires(&proxy, cut, 3);
    // In-flight records have drained once the counts stay unchanged for two seconds.
    let silent = wait_until(TIMEOUT, || {
        let (before, began) = (acked(&mut producer), Instant::now());
        let more = wait_until(Duration::from_secs(2), || (acked(&mut producer) != before).then_some(()));
        (more.is_none() && began.elapsed() >= Duration::from_secs(2)).then_some(())
    });
    assert!(silent.is_some(), "records are acknowledged to a client that is cut from every broker");
    proxy.heal(cut).unwrap();
    wait_for_progress(&mut producer, "after the cut");

    for broker in 1..=3 {
        let link = Link::between(Peer::Clients, NodeId(broker));
        proxy.inject(NetworkFault::Reset { link }).unwrap();
    }
    wait_for_progress(&mut producer, "after every connection was reset");

    std::fs::write(path("stop"), "").unwrap();
    let finished = producer.finish(DEADLINE).unwrap();
    eprintln!("{}", clients::check_result("confluent-faults", &finished, started.elapsed()).unwrap());
    let written = std::fs::read_to_string(path("acked")).unwrap();
    let places: Vec<_> = written.lines().map(|line| line.rsplit_once(' ').unwrap().0).collect();
    assert_eq!(
        places.iter().collect::<BTreeSet<_>>().len(),
        places.len(),
        "two records have the same offset"
    );
    kafka.stop().unwrap();
}
