//! What the doctor and `lag` cannot find out is reported as unknown, never as zero or as healthy.

use std::time::Duration;

use klamm::blocking::Cluster;
use klamm::security::{Acl, AclOperation, ResourceType, STANDARD_AUTHORIZER};
use klamm::{ApiKey, ErrorCode};
use klamm_tests::{TIMEOUT, wait_until};
use serde_json::{Value, json};

use super::binary::{finding, gaps, kinds, klamm, report, report_with, subjects};
use super::client::{AddPartitions, begin_transaction, commit_without_member, produce};
use super::{healthy, up};
use crate::control::Api;

/// Returns a cluster in which the empty group `billing` has 20 unread records in `orders-0`.
fn with_backlog(builder: klamm::Builder) -> Cluster {
    let cluster = builder.config("log.retention.ms", "-1").start_blocking().unwrap();
    produce(&cluster.bootstrap_servers(), "orders", 0, 21);
    commit_without_member(&cluster.bootstrap_servers(), "billing", "orders", 1);
    cluster
}

fn stop_leader(cluster: &Cluster, topic: &str) -> Value {
    let leader = cluster.partition(topic, 0).unwrap().leader.unwrap();
    cluster.broker(leader).unwrap().stop().unwrap();
    report_with(&up(cluster), "0s", "no-leader")
}

#[test]
fn lag_of_offline_partition_is_unknown() {
    let cluster = with_backlog(Cluster::builder().brokers(3).topic("orders", 1, 1));
    let report = stop_leader(&cluster, "orders");
    assert!(kinds(&report).iter().all(|kind| !kind.starts_with("group-")), "{report:#}");
    assert!(!report.to_string().contains("--delete") && !report.to_string().contains("unregister"));
    let reason = "cannot list the offsets of orders-0: it has no leader";
    let lag = wait_until(TIMEOUT, || {
        Some(klamm(&up(&cluster), "lag --json --for 0s")).filter(|lag| lag.stderr.lines().count() == 2)
    });
    let lag = lag.unwrap();
    let group = lag.json();
    assert_eq!((lag.code, &group["lag"], &group["error"]), (Some(1), &Value::Null, &json!(reason)));
    assert_eq!(
        (&group["partitions"][0]["committed"], &group["partitions"][0]["status"]),
        (&json!(1), &json!("unknown"))
    );
}

#[test]
fn group_without_coordinator_is_not_reported_as_missing() {
    let builder = healthy().config("offsets.topic.replication.factor", "1");
    let cluster = with_backlog(builder.config("offsets.topic.num.partitions", "1"));
    let report = stop_leader(&cluster, "__consumer_offsets");
    assert_eq!(
        gaps(&report),
        ["groups without a coordinator: __consumer_offsets-0 is unavailable: it has no leader"]
    );
    let lag = klamm(&up(&cluster), "lag --group billing");
    let expected =
        "klamm: cannot inspect group billing: cannot find its coordinator: COORDINATOR_NOT_AVAILABLE\n";
    assert_eq!((lag.code, lag.stderr.as_str()), (Some(1), expected));
    for listing in ["lag", "groups"] {
        let output = klamm(&up(&cluster), listing);
        assert!(output.code == Some(1) && output.stderr.contains("__consumer_offsets"), "{output:?}");
    }
}

#[test]
fn any_failed_request_makes_the_report_incomplete() {
    let cluster = with_backlog(healthy());
    let at = cluster.bootstrap_servers();
    commit_without_member(&at, "billing", "orders", 22);
    begin_transaction(&at, "copier", "orders", AddPartitions::Send);
    let complete = report(&at, "0s");
    assert_eq!((&complete["level"], kinds(&complete)), (&json!("healthy"), vec!["group-empty"]));
    for (api, area) in [
        (ApiKey::ListGroups, "groups"),
        (ApiKey::DescribeGroups, "groups"),
        (ApiKey::OffsetFetch, "groups"),
        (ApiKey::ListOffsets, "groups"),
        (ApiKey::DescribeConfigs, "durability"),
        (ApiKey::ListPartitionReassignments, "partitions"),
        (ApiKey::DescribeCluster, "brokers"),
        (ApiKey::DescribeLogDirs, "storage"),
        (ApiKey::ListTransactions, "transactions"),
        (ApiKey::DescribeTransactions, "transactions"),
        (ApiKey::DescribeProducers, "transactions"),
        (ApiKey::DescribeQuorum, "controllers"),
    ] {
        let fault = cluster.faults().on(api).from_clients().error(ErrorCode::UnknownServerError).unwrap();
        let output = klamm(&at, "doctor --json --for 0s --timeout 30s");
        fault.heal();
        let report = output.json();
        let result = (output.code, &report["level"], &report["lost"][area]);
        assert_eq!(result, (Some(2), &json!("incomplete"), &json!(10)), "{api:?}: {report:#}");
        let expected: &[&str] = if area == "groups" { &[] } else { &["group-empty"] };
        assert_eq!(kinds(&report), expected, "{api:?}");
    }
}

#[test]
fn hidden_topic_does_not_make_a_group_look_caught_up() {
    let builder = healthy().config("authorizer.class.name", STANDARD_AUTHORIZER);
    let cluster = with_backlog(builder.config("allow.everyone.if.no.acl.found", "true"));
    cluster.create_acl(&Acl::allow("admin", AclOperation::All, ResourceType::Topic, "*")).unwrap();
    let at = cluster.bootstrap_servers();
    let hidden = wait_until(TIMEOUT, || {
        Some(report(&at, "0s")).filter(|report| !kinds(report).contains(&"group-abandoned"))
    });
    let hidden = hidden.unwrap();
    assert_eq!((&hidden["level"], &hidden["findings"]), (&json!("incomplete"), &json!([])));
    let gap = "other topics, and the lag in them: this client lacks Describe permission on all topics";
    assert!(gaps(&hidden).contains(&gap.to_owned()), "{hidden:#}");
}

#[test]
fn transaction_without_coordinator_is_not_reported_as_hanging() {
    let builder = healthy().config("transaction.state.log.replication.factor", "1");
    let builder = builder.config("transaction.state.log.min.isr", "1");
    let cluster = builder.config("transaction.state.log.num.partitions", "1").start_blocking().unwrap();
    begin_transaction(&cluster.bootstrap_servers(), "copier", "orders", AddPartitions::Send);
    let report = stop_leader(&cluster, "__transaction_state");
    assert!(!kinds(&report).contains(&"transaction-hangs"), "{report:#}");
    let gap = "hanging transactions: __transaction_state-0 is unavailable: it has no leader";
    assert!(gaps(&report).contains(&gap.to_owned()), "{report:#}");
}

#[test]
fn doctor_reconnects_after_a_broken_connection() {
    let cluster = with_backlog(healthy());
    let apis = [ApiKey::DescribeLogDirs, ApiKey::OffsetFetch, ApiKey::DescribeQuorum];
    let faults = apis.map(|api| cluster.faults().on(api).from_clients().first(1).close_before().unwrap());
    let report = report(&cluster.bootstrap_servers(), "0s");
    assert_eq!((kinds(&report), gaps(&report)), (vec!["group-abandoned"], vec![]));
    assert_eq!(subjects(&report, "group-abandoned"), ["billing: 20 records behind"]);
    assert_eq!(faults.map(|fault| fault.fired()), [1; 3]);
}

#[test]
fn eligible_leaders_are_read_from_every_page() {
    let api = Api::start(&["--brokers", "4", "--config", "max.request.partition.size.limit=2"]);
    api.run_steps(r#"create-topic t partitions=5 replicas="1,2,3""#);
    api.run_steps("crash 1\nadvance 15s\ncrash 2\nadvance 15s\ncrash 3\nadvance 15s");
    let report = report_with(api.serve.bootstrap(), "0s", "no-leader");
    let expected: Vec<_> = (0..5).map(|index| format!("t-{index}: waiting for broker 3")).collect();
    assert_eq!(subjects(&report, "no-leader"), expected);
    assert_eq!(
        finding(&report, "no-leader")["advice"],
        "Start broker 3 on its host: it has all acknowledged records. \
         If it is already running, check that it can reach the controllers."
    );
}

#[test]
fn unknown_eligible_leader_is_not_guessed() {
    let cluster = Cluster::builder().brokers(3).topic("orders", 1, 2).start_blocking().unwrap();
    for _ in 0..2 {
        let leader = cluster.partition("orders", 0).unwrap().leader.unwrap();
        cluster.broker(leader).unwrap().crash().unwrap();
        cluster.clock().advance(Duration::from_secs(15));
    }
    let _fault = cluster.faults().on(ApiKey::DescribeTopicPartitions).close_before().unwrap();
    let report = report_with(&up(&cluster), "0s", "no-leader");
    let finding = finding(&report, "no-leader");
    assert!(
        finding["advice"]
            .as_str()
            .unwrap()
            .contains("it is unknown which replica has all acknowledged records."),
        "{finding:#}"
    );
    assert_eq!(finding["alternative"], Value::Null);
}

#[test]
fn refused_connection_suggests_first_that_the_broker_is_down() {
    let cluster = healthy().start_blocking().unwrap();
    // The broker stays registered while its session cannot expire.
    cluster.clock().pause();
    cluster.broker(1).unwrap().crash().unwrap();
    let report = report(&cluster.bootstrap_servers(), "0s");
    let advice = finding(&report, "unreachable")["advice"].as_str().unwrap();
    assert!(advice.starts_with("Broker 1 is probably down"), "{advice}");
    let alone = klamm(cluster.broker(1).unwrap().address(), "doctor");
    assert!(
        alone.stderr.ends_with("; the broker is down, or does not listen at this address\n"),
        "{alone:?}"
    );
}

#[test]
fn oversized_count_in_a_response_is_rejected() {
    use std::io::{Read as _, Write as _};
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    let broker = std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        let _ = stream.read(&mut [0; 1024]).unwrap();
        // An ApiVersions response that claims to list 2^31 - 1 APIs.
        stream.write_all(b"\0\0\0\x0a\0\0\0\x01\0\0\x7f\xff\xff\xff").unwrap();
        stream
    });
    let output = klamm(&address, "doctor");
    assert!(
        output.code == Some(2) && output.stderr.contains("malformed ApiVersions v0 response: "),
        "{output:?}"
    );
    broker.join().unwrap();
}

#[test]
fn watch_does_not_resolve_a_finding_that_it_cannot_check() {
    use std::io::{BufRead as _, BufReader};
    let cluster = with_backlog(healthy());
    let mut watch = std::process::Command::new(klamm_tests::serve::binary().unwrap())
        .args([
            "doctor",
            "--watch",
            "--every",
            "50ms",
            "--timeout",
            "30s",
            "--bootstrap-server",
            &up(&cluster),
        ])
        .stdout(std::process::Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(watch.stdout.take().unwrap()).lines().map(Result::unwrap);
    lines.next();
    let _fault = cluster.faults().on(ApiKey::ListGroups).error(ErrorCode::UnknownServerError).unwrap();
    let change = lines.find(|line| line.starts_with(['+', '-']));
    watch.kill().unwrap();
    watch.wait().unwrap();
    assert_eq!(change.unwrap(), "+ incomplete: some checks of groups could not run");
}
