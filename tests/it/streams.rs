//! Runs a two-instance Kafka Streams word count, with a repartition topic, a state store, its
//! changelog and a standby. Each broker crashes in turn, and two stream threads fail.
//!
//! Covers the classic protocol and the streams protocol (KIP-1071), whose groups Kafka's tool then
//! lists, describes, resets and deletes. With authentication, the application runs with minimal
//! ACLs.

use std::time::Instant;

use klamm::blocking::Cluster;
use klamm_common::config::STANDARD_AUTHORIZER;
use klamm_tests::process::Running;
use klamm_tests::tools::{Tool, Tools};
use klamm_tests::{TIMEOUT, clients, toolchain, wait_until};

use crate::control::Api;
use crate::faults_harness::last_reported;

const LINES: &str = "lines";
const COUNTS: &str = "counts";
const PARTITIONS: i32 = 4;
/// The name that Kafka Streams gives to the repartition topic.
const REPARTITION: &str = "word-count-by-word-repartition";

/// Returns the word count that the application last reported.
fn counted(application: &mut Running) -> u64 {
    last_reported(application, "COUNTED ").map_or(0, |count| count.parse().unwrap())
}

fn wait_for_progress(cluster: &Cluster, application: &mut Running, when: &str) {
    let before = counted(application);
    let more = wait_until(TIMEOUT, || (counted(application) >= before + 200).then_some(()));
    let state = || cluster.inspect(|world| world.status().to_string());
    assert!(more.is_some(), "{when}, nothing is counted\n{}\n{}", application.stderr(), state());
}

fn counts_words(guarantee: &str, protocol: &str) {
    if toolchain::skip("streams", clients::find("java").unwrap().toolchain()) {
        return;
    }
    let cluster = Cluster::builder()
        .brokers(3)
        .topic(LINES, PARTITIONS, 3)
        .topic(COUNTS, PARTITIONS, 3)
        .config("min.insync.replicas", "2")
        .config("offsets.topic.num.partitions", "3")
        .config("transaction.state.log.num.partitions", "3")
        .config("group.initial.rebalance.delay.ms", "0")
        .config("group.streams.min.session.timeout.ms", "6000")
        .config("group.streams.session.timeout.ms", "6000")
        .config("group.streams.min.heartbeat.interval.ms", "300")
        .config("group.streams.heartbeat.interval.ms", "300")
        .config("group.streams.num.standby.replicas", "1")
        .config("broker.session.timeout.ms", "1000")
        .config("broker.heartbeat.interval.ms", "200")
        .start_blocking()
        .unwrap();
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name).display().to_string();
    let bootstrap = cluster.bootstrap_servers();
    let arguments = [&bootstrap, LINES, COUNTS, &path("stop"), &path("state"), guarantee, protocol];
    let started = Instant::now();
    let mut application = clients::start_extra("java", "StreamsWordCount", &arguments).unwrap();
    wait_for_progress(&cluster, &mut application, "at the beginning");
    for broker in 1..=3 {
        cluster.broker(broker).unwrap().crash().unwrap();
        // Until the controller notices the crash, the ISR looks as if the broker had rejoined it.
        let is_noticed = |world: &klamm::state::World| {
            world.partition(LINES, 0).is_some_and(|status| status.isr.len() < 3)
        };
        cluster.wait_until_for(TIMEOUT, is_noticed).unwrap();
        wait_for_progress(&cluster, &mut application, &format!("without broker {broker}"));
        cluster.broker(broker).unwrap().restart().unwrap();
        let fully_replicated = |topic, world: &klamm::state::World| {
            (0..PARTITIONS).all(|p| world.partition(topic, p).is_some_and(|status| status.isr.len() == 3))
        };
        cluster
            .wait_until_for(TIMEOUT, |world| {
                [LINES, COUNTS, REPARTITION].iter().all(|it| fully_replicated(it, world))
            })
            .unwrap();
    }
    wait_for_progress(&cluster, &mut application, "with all brokers back");
    if protocol == "streams" {
        check_running_group(&bootstrap).unwrap();
    }
    std::fs::write(path("stop"), "").unwrap();
    let finished = application.finish(clients::DEADLINE).unwrap();
    eprintln!("{}", clients::check_result("streams-word-count", &finished, started.elapsed()).unwrap());
    // Kafka Streams deletes consumed records from the repartition topic.
    let purged = |p| {
        let status = cluster.partition(REPARTITION, p).unwrap();
        status.logs.values().any(|log| log.log_start > 0)
    };
    assert!((0..PARTITIONS).any(purged), "nothing was deleted from {REPARTITION}");
    if protocol == "streams" {
        check_empty_group(&bootstrap).unwrap();
    }
}

/// The application id, which is also the group id.
const GROUP: &str = "word-count";

fn check_running_group(bootstrap: &str) -> anyhow::Result<()> {
    let mut tools = Tools::start(bootstrap)?;
    let listed = tools.ok(Tool::StreamsGroups, &["--list"])?;
    assert!(listed.lines().any(|line| line.trim() == GROUP), "{listed}");
    let describe = |more| ["--describe", "--group", GROUP, more];
    tools.until(Tool::StreamsGroups, &describe("--state"), |text| text.contains("Stable"))?;
    let members = tools.ok(Tool::StreamsGroups, &describe("--members"))?;
    assert!(members.contains("ACTIVE") && members.contains("STANDBY"), "{members}");
    let offsets = tools.ok(Tool::StreamsGroups, &describe("--offsets"))?;
    assert!(offsets.contains(LINES) && offsets.contains(REPARTITION), "{offsets}");
    let rejected = tools.run(Tool::StreamsGroups, &["--delete", "--group", GROUP])?;
    assert!(rejected.text.contains("not EMPTY") || rejected.text.contains("is not empty"), "{rejected:?}");
    Ok(())
}

fn check_empty_group(bootstrap: &str) -> anyhow::Result<()> {
    let mut tools = Tools::start(bootstrap)?;
    let state = ["--describe", "--group", GROUP, "--state"];
    tools.until(Tool::StreamsGroups, &state, |text| text.contains("Empty"))?;
    let reset = ["--reset-offsets", "--group", GROUP, "--all-input-topics", "--to-earliest", "--execute"];
    let text = tools.ok(Tool::StreamsGroups, &reset)?;
    let is_reset = |line: &str| matches!(line.split_whitespace().collect::<Vec<_>>()[..], [group, topic, _, "0"] if (group, topic) == (GROUP, LINES));
    assert!(text.lines().any(is_reset), "{text}");
    let text = tools.ok(Tool::StreamsGroups, &["--delete", "--group", GROUP])?;
    assert!(text.contains("successful"), "{text}");
    let listed = tools.ok(Tool::StreamsGroups, &["--list"])?;
    assert!(!listed.contains(GROUP), "{listed}");
    Ok(())
}

#[test]
#[ignore = "slow: repeats a quicker test with other settings"]
fn at_least_once() {
    counts_words("at_least_once", "classic");
}

#[test]
fn exactly_once() {
    counts_words("exactly_once_v2", "classic");
}

#[test]
#[ignore = "slow: repeats a quicker test with other settings"]
fn at_least_once_with_streams_protocol() {
    counts_words("at_least_once", "streams");
}

#[test]
#[ignore = "slow: repeats a quicker test with other settings"]
fn exactly_once_with_streams_protocol() {
    counts_words("exactly_once_v2", "streams");
}

/// The application's ACLs, followed by those for producing its input and consuming its output.
const ACLS: &str = "create-acl allow alice Read topic=lines
create-acl allow alice Write topic=counts
create-acl allow alice Create Read Write Delete DescribeConfigs topic=word-count- prefixed=#true
create-acl allow alice Read group=word-count
create-acl allow alice Write transactional-id=word-count- prefixed=#true
create-acl allow alice Write topic=lines
create-acl allow alice Read topic=counts";

#[test]
#[ignore = "slow: repeats a quicker test with other settings"]
fn word_count_runs_over_tls_with_minimal_acls() {
    if toolchain::skip("streams", clients::find("java").unwrap().toolchain()) {
        return;
    }
    let authorizer = format!("authorizer.class.name={STANDARD_AUTHORIZER}");
    let settings = [
        &*authorizer,
        "super.users=User:admin",
        "sasl.enabled.mechanisms=SCRAM-SHA-512",
        "group.streams.min.heartbeat.interval.ms=300",
        "group.streams.heartbeat.interval.ms=300",
    ];
    let users = ["--secure", "sasl_ssl", "--user", "admin:hers", "--user", "alice:secret"];
    let topics = ["--topic", "lines:2:3", "--topic", "counts:2:3"];
    let settings = settings.into_iter().flat_map(|setting| ["--config", setting]);
    let api = Api::start(&users.into_iter().chain(topics).chain(settings).collect::<Vec<_>>());
    api.run_steps(ACLS);
    let files = api.serve.ready()["client_files"]["alice"].as_str().unwrap();
    let directory = tempfile::tempdir().unwrap();
    let path = |name: &str| directory.path().join(name).display().to_string();
    let (stop, state) = (path("stop"), path("state"));
    let arguments = [api.serve.bootstrap(), LINES, COUNTS, &stop, &state, "exactly_once_v2", "streams"];
    let started = Instant::now();
    let environment = [("KLAMM_CLIENT_SETTINGS", files)];
    let mut application =
        clients::start_extra_with("java", "StreamsWordCount", &arguments, &environment).unwrap();
    // By this count, one stream thread has failed.
    let enough = wait_until(TIMEOUT, || (counted(&mut application) >= 500).then_some(()));
    assert!(enough.is_some(), "too few words were counted\n{}", application.stderr());
    std::fs::write(stop, "").unwrap();
    let finished = application.finish(clients::DEADLINE).unwrap();
    eprintln!("{}", clients::check_result("streams-word-count", &finished, started.elapsed()).unwrap());
}
