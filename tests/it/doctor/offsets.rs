//! Findings and lag of groups whose committed offsets need interpretation.

use bytes::Bytes;
use klamm::blocking::Cluster;
use klamm_remote::doctor::client;
use klamm_tests::{TIMEOUT, wait_until};
use klamm_wire::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use klamm_wire::messages::streams_group_heartbeat_request::{Subtopology, Topology};
use klamm_wire::messages::{DeleteRecordsRequest, GroupId, StreamsGroupHeartbeatRequest, TopicName};
use serde_json::{Value, json};

use super::binary::{finding, gaps, kinds, klamm, report, subjects};
use super::client::{
    AddPartitions, Member, begin_transaction, commit_without_member, produce, write_aborted_record,
};
use super::healthy;

fn start() -> (Cluster, String) {
    // The records are from 1970.
    let builder = healthy().config("log.retention.ms", "-1").config("group.initial.rebalance.delay.ms", "0");
    let cluster = builder.topic("old", 1, 3).start_blocking().unwrap();
    let at = cluster.bootstrap_servers();
    (cluster, at)
}

/// Returns a group's total lag, and the lag and status of its first partition.
#[track_caller]
fn lag(bootstrap: &str, group: &str) -> Value {
    let output = klamm(bootstrap, &format!("lag --json --for 0s --group {group}"));
    assert_eq!(output.code, Some(0), "{output:?}");
    let group = output.json();
    json!([group["lag"], group["partitions"][0]["lag"], group["partitions"][0]["status"]])
}

#[test]
fn committed_offsets_outside_the_log_are_reported() {
    let (_cluster, at) = start();
    produce(&at, "orders", 0, 50);
    commit_without_member(&at, "late", "orders", 5);
    commit_without_member(&at, "ahead", "orders", 70);
    let partition = DeleteRecordsPartition::default().with_offset(45);
    let topic =
        DeleteRecordsTopic::default().with_name(TopicName("orders".into())).with_partitions(vec![partition]);
    let mut client = client::Cluster::connect(&at).unwrap();
    let leader = client.topic("orders", false).unwrap().partitions[0].leader;
    let request = DeleteRecordsRequest::default().with_topics(vec![topic]).with_timeout_ms(30_000);
    assert_eq!(
        client.broker(leader).unwrap().send(2, &request).unwrap().topics[0].partitions[0].error_code,
        0
    );

    let report = report(&at, "0s");
    assert_eq!(kinds(&report), ["group-offset-expired", "group-offset-ahead", "group-abandoned"]);
    assert_eq!(
        subjects(&report, "group-offset-expired"),
        ["late in orders-0: committed offset 5, but the log starts at 45: 40 records deleted unread"]
    );
    assert_eq!(
        subjects(&report, "group-offset-ahead"),
        ["ahead in orders-0: committed offset 70, but the log ends at 50"]
    );
    assert_eq!(subjects(&report, "group-abandoned"), ["late: 5 records behind"]);
    assert_eq!(lag(&at, "late"), json!([5, 5, "before-start"]));
    assert_eq!(lag(&at, "ahead"), json!([null, null, "after-end"]));
    assert_eq!(klamm(&at, "groups describe ahead --json").json()["partitions"][0]["lag"], Value::Null);
}

#[test]
fn offsets_in_an_unsubscribed_topic_are_stale_and_not_lag() {
    let (_cluster, at) = start();
    commit_without_member(&at, "app", "old", 0);
    produce(&at, "old", 0, 30);
    let _member = Member::join(&at, "app", "orders", 6);
    let report = report(&at, "100ms");
    assert_eq!((&report["level"], kinds(&report)), (&json!("healthy"), vec!["group-stale-offsets"]));
    assert_eq!(subjects(&report, "group-stale-offsets"), ["app in old: no member subscribes to the topic"]);
    assert_eq!(lag(&at, "app"), json!([0, 30, "unsubscribed"]));
}

#[test]
fn member_that_never_commits_is_reported() {
    let (_cluster, at) = start();
    let mut member = Member::join(&at, "app", "orders", 6);
    produce(&at, "orders", 0, 30);
    produce(&at, "orders", 1, 3);
    member.commit("orders", 1, 2);
    let few = report(&at, "100ms");
    assert_eq!(
        (kinds(&few), &few["findings"][0]["severity"]),
        (vec!["group-never-commits"], &json!("notice"))
    );
    let subject = &subjects(&few, "group-never-commits")[0];
    assert!(
        subject.starts_with("app in orders-0: no committed offset, up to 30 records unread"),
        "{subject}"
    );
    assert_eq!(lag(&at, "app"), json!([null, null, "no-commit"]));
    assert!(klamm(&at, "lag --for 0s").success().contains(" >=1 "));

    (0..2).for_each(|_| produce(&at, "orders", 0, 5_000));
    assert_eq!(finding(&report(&at, "0s"), "group-never-commits")["severity"], "warning");
}

#[test]
fn group_waiting_for_an_open_transaction_is_not_stalled() {
    let (_cluster, at) = start();
    let mut member = Member::join(&at, "app", "orders", 6);
    produce(&at, "orders", 0, 5);
    member.commit("orders", 0, 5);
    begin_transaction(&at, "copier", "orders", AddPartitions::Send);
    produce(&at, "orders", 0, 500);
    let report = report(&at, "100ms");
    assert_eq!(kinds(&report), ["group-blocked"]);
    assert_eq!(
        subjects(&report, "group-blocked"),
        ["app in orders-0: a transaction is open at offset 5, 501 records waiting"]
    );
    assert!(!report.to_string().contains("--reset-offsets"), "{report:#}");
}

#[test]
fn aborted_records_are_not_a_backlog() {
    let (cluster, at) = start();
    let mut member = Member::join(&at, "app", "orders", 6);
    let _new = Member::join(&at, "new", "orders", 6);
    member.commit("orders", 0, 0);
    commit_without_member(&at, "stopped", "orders", 0);
    write_aborted_record(&cluster, "first", "orders");
    write_aborted_record(&cluster, "second", "orders");
    assert_eq!(kinds(&report(&at, "100ms")), ["group-empty"]);

    produce(&at, "orders", 0, 1);
    let report = report(&at, "100ms");
    assert_eq!(kinds(&report), ["group-stands-still", "group-abandoned", "group-never-commits"]);
}

#[test]
fn aborted_records_before_an_open_transaction_do_not_hide_it() {
    let (cluster, at) = start();
    let mut member = Member::join(&at, "app", "orders", 6);
    member.commit("orders", 0, 0);
    write_aborted_record(&cluster, "aborted", "orders");
    begin_transaction(&at, "open", "orders", AddPartitions::Send);
    assert_eq!(kinds(&report(&at, "100ms")), ["group-blocked"]);
}

#[test]
fn group_with_another_protocol_is_not_decoded_as_consumers() {
    let (_cluster, at) = start();
    let assignment = Bytes::from_static(br#"{"error":0,"master":"sr-1","version":1}"#);
    let _member = Member::join_with(&at, "schema-registry", "sr", Bytes::new(), assignment.clone());
    let healthy = report(&at, "0s");
    assert_eq!((&healthy["level"], &healthy["score"]), (&json!("healthy"), &json!(100)));
    for command in ["lag --json --for 0s", "groups describe schema-registry --json"] {
        let group = klamm(&at, command).json();
        assert_eq!((&group["members"], &group["partitions"]), (&json!(1), &json!([])), "{command}");
    }

    let _member = Member::join_with(&at, "broken", "consumer", Bytes::new(), assignment);
    let gaps = gaps(&report(&at, "0s"));
    assert!(
        matches!(&gaps[..], [gap] if gap.starts_with("lag of group broken: ") && gap.ends_with("is malformed")),
        "{gaps:?}"
    );
}

#[test]
fn members_of_a_streams_group_are_reported() {
    let builder = healthy().config("group.streams.initial.rebalance.delay.ms", "0");
    let cluster = builder.start_blocking().unwrap();
    let at = cluster.bootstrap_servers();
    let subtopology = Subtopology::default()
        .with_subtopology_id("0".into())
        .with_source_topics(vec![TopicName("orders".into())]);
    let join = StreamsGroupHeartbeatRequest::default()
        .with_group_id(GroupId("app".into()))
        .with_member_id("m".into())
        .with_process_id(Some("p".into()))
        .with_rebalance_timeout_ms(60_000)
        .with_topology(Some(Topology::default().with_subtopologies(vec![subtopology])))
        .with_active_tasks(Some(Vec::new()))
        .with_standby_tasks(Some(Vec::new()))
        .with_warmup_tasks(Some(Vec::new()));
    let mut client = client::Cluster::connect(&at).unwrap();
    let assigned = wait_until(TIMEOUT, || {
        let coordinator = client.coordinator("app").ok()?;
        client
            .broker(coordinator)
            .unwrap()
            .send(0, &join)
            .unwrap()
            .active_tasks
            .filter(|tasks| !tasks.is_empty())
    });
    assert!(assigned.is_some());
    let group = klamm(&at, "lag --json --for 0s").json();
    assert_eq!((&group["type"], &group["members"], &group["lag"]), (&json!("streams"), &json!(1), &json!(0)));
    assert_eq!(group["partitions"].as_array().unwrap().len(), 6);
}
