//! Tests the waits for records and consumer groups.

use std::fmt::Debug;
use std::time::Duration;

use super::api::blocking::Cluster;
use super::api::{ApiKey, Error, ErrorKind, TopicSpec};
use super::builder;

const NOW: Duration = Duration::ZERO;

#[track_caller]
fn assert_timeout(result: Result<impl Debug, Error>, expected: &str) {
    let error = result.unwrap_err();
    assert!(matches!(&error, Error::Timeout { state, .. } if state.contains(expected)), "{error}");
    assert!(!error.to_string().contains("__consumer_offsets"), "{error}");
}

fn values(cluster: &Cluster, count: usize) -> Result<Vec<String>, Error> {
    let mut values = Vec::new();
    for record in cluster.wait_for_records("t", count)? {
        values.push(format!("{}:{}", record.partition, record.value_str().unwrap()));
    }
    Ok(values)
}

#[test]
fn markers_and_aborted_and_open_transactions_are_not_records() -> Result<(), Error> {
    let cluster = builder().brokers(1).topic("t", 2, 1).start_blocking()?;
    assert_timeout(cluster.wait_for_records_for(NOW, "a b", 0), "topic a b does not exist; the topics are t");
    cluster.run("producer p transactional-id=T; transaction p init; consumer c group=g")?;
    cluster.run("transaction p begin; produce p a to=t-1; produce p b to=t-0; transaction p commit")?;
    cluster.run("transaction p begin; produce p aborted to=t-0; transaction p abort")?;
    cluster.run("transaction p begin; produce p open to=t-1")?;
    assert_eq!(values(&cluster, 2)?, ["0:b", "1:a"]);
    assert_timeout(cluster.wait_for_records_for(NOW, "t", 3), "it has 2 committed records");
    assert_timeout(cluster.wait_for_records_for(NOW, "t", 3), "held back by transaction T");

    cluster.run("commit c t-0 offset=1; commit c t-1 offset=0")?;
    assert_timeout(
        cluster.wait_until_caught_up_for(NOW, "g"),
        "t-1 has 1 record at or after the committed offset 0",
    );
    cluster.run("commit c t-1 offset=1")?;
    cluster.wait_until_caught_up("g")?;

    // The producer learns of its commit before the record is visible.
    let markers = cluster.faults().on(ApiKey::WriteTxnMarkers).hold()?;
    cluster.run("transaction p commit")?;
    assert_timeout(cluster.wait_until_caught_up_for(NOW, "g"), "transaction T has committed");
    markers.heal();
    assert_eq!(values(&cluster, 3)?, ["0:b", "1:a", "1:open"]);
    assert_timeout(cluster.wait_until_caught_up_for(NOW, "g"), "t-1 has 1 record");
    Ok(())
}

#[test]
fn deleted_and_compacted_records_do_not_count() -> Result<(), Error> {
    let topic = TopicSpec::new("t", 1, 1).config("cleanup.policy", "compact,delete");
    let cluster = builder().brokers(1).topic_spec(topic).start_blocking()?;
    cluster
        .run("producer p; consumer c group=g; produce p a b c key=k batch=#true; commit c t-0 offset=0")?;
    cluster.run("delete-records t-0 before=1")?;
    assert_timeout(cluster.wait_for_records_for(NOW, "t", 3), "it has 2 committed records");
    assert_timeout(cluster.wait_until_caught_up_for(NOW, "g"), "t-0 has 2 records");
    cluster.run("produce p d key=k; roll t-0; compact t-0")?;
    assert_eq!(values(&cluster, 1)?, ["0:d"]);
    assert_timeout(cluster.wait_until_caught_up_for(NOW, "g"), "t-0 has 1 record");
    cluster.run("delete-records t-0")?;
    cluster.wait_until_caught_up("g")?;
    cluster.run("commit c t-0 offset=9")?;
    assert_timeout(cluster.wait_until_caught_up_for(NOW, "g"), "above the log end offset 4");
    Ok(())
}

/// Returns a cluster whose group has committed `a`, and whose `b` is acknowledged but not
/// replicated.
fn cluster_with_unreplicated_record(replication_fault: &str) -> Result<Cluster, Error> {
    let cluster = builder().start_blocking()?;
    cluster.run(r#"create-topic t replicas="1,2"; producer p acks=1; produce p a"#)?;
    cluster.run("consumer c group=g; commit c t-0 offset=1")?;
    cluster.wait_until_caught_up("g")?;
    cluster.run(&format!("{replication_fault}; produce p b"))?;
    Ok(cluster)
}

#[test]
fn group_is_not_caught_up_with_a_record_that_is_about_to_be_replicated() -> Result<(), Error> {
    let cluster = cluster_with_unreplicated_record("delay-link 1 2 latency=300ms")?;
    let result = cluster.wait_until_caught_up_for(Duration::from_secs(2), "g");
    assert_timeout(result, "t-0 has 1 record at or after the committed offset 1");
    Ok(())
}

#[test]
fn acknowledged_record_above_the_high_watermark_blocks_waits_and_reads() -> Result<(), Error> {
    let cluster = cluster_with_unreplicated_record("cut 1 2")?;
    let reason = "t-0 has 1 record above its high watermark";
    // The follower leaves the ISR only after 30 s.
    assert_timeout(cluster.wait_until_caught_up_for(Duration::from_secs(4), "g"), reason);
    assert_timeout(cluster.wait_for_records_for(NOW, "t", 1), reason);
    assert_timeout(cluster.committed_records_for(NOW, "t", 0), reason);
    assert_timeout(cluster.committed_records_for(NOW, "t", 0), "call records()");
    cluster.run("expect { group g caught-up=#false; }")?;
    assert_eq!(cluster.records("t", 0)?.len(), 2);
    cluster.run("heal")?;
    assert_eq!(cluster.committed_records("t", 0)?.len(), 2);
    Ok(())
}

#[test]
fn lost_record_blocks_nothing() -> Result<(), Error> {
    let cluster = cluster_with_unreplicated_record("cut 1 2")?;
    cluster.fail_over("t", 0)?;
    assert_eq!(cluster.committed_records("t", 0)?.len(), 1);
    cluster.wait_until_caught_up("g")
}

#[test]
fn unacknowledged_record_blocks_nothing() -> Result<(), Error> {
    let cluster = builder().start_blocking()?;
    cluster.run(r#"create-topic t replicas="1,2"; producer p; produce p a; cut 1 2; send p b"#)?;
    cluster.wait_until(|_| cluster.records("t", 0).is_ok_and(|records| records.len() == 2))?;
    assert_eq!(cluster.committed_records_for(NOW, "t", 0)?.len(), 1);
    assert_eq!(cluster.wait_for_records_for(NOW, "t", 1)?.len(), 1);
    Ok(())
}

#[test]
fn read_waits_for_the_high_watermark_of_a_new_leader() -> Result<(), Error> {
    let cluster = builder().topic("t", 1, 3).config("broker.session.timeout.ms", "60000").start_blocking()?;
    let replicas = cluster.partition("t", 0)?.replicas;
    cluster.run("producer p acks=1\nproduce p a")?;
    // The second record reaches the next leader, but is not committed before the election.
    let paused = cluster.broker(replicas[2])?.pause()?;
    cluster.run("produce p b")?;
    cluster.wait_until(|world| world.partition("t", 0).unwrap().logs[&replicas[1]].log_end == 2)?;
    cluster.fail_over("t", 0)?;
    assert_timeout(cluster.committed_records_for(NOW, "t", 0), "may hide acknowledged records");
    cluster.run(&format!("delay-link {} {} latency=100ms", replicas[1], replicas[2]))?;
    paused.heal();
    assert_eq!(cluster.committed_records("t", 0)?.len(), 2);
    Ok(())
}

#[test]
fn read_waits_for_a_leader_that_has_not_applied_its_election() -> Result<(), Error> {
    let cluster = builder().start_blocking()?;
    cluster.run(r#"create-topic t replicas="1,2,3"; producer p acks=1; pause 3; produce p a"#)?;
    cluster.run("expect-eventually { replica 2 log-end=1; }; stale-metadata 2; crash 1; advance 12s")?;
    cluster.run("expect-eventually { partition t-0 leader=2; }")?;
    assert_timeout(cluster.committed_records_for(NOW, "t", 0), "may hide acknowledged records");
    cluster.run("heal")?;
    assert_eq!(cluster.committed_records("t", 0)?.len(), 1);
    Ok(())
}

#[test]
fn group_is_not_caught_up_without_a_commit_for_each_partition_with_records() -> Result<(), Error> {
    for protocol in ["classic", "consumer"] {
        let cluster = builder().brokers(1).topic("t", 2, 1).topic("u", 1, 1).start_blocking()?;
        assert_timeout(cluster.wait_until_caught_up_for(NOW, "g"), "group g does not exist");
        cluster.run(&format!("consumer c group=g reset=earliest protocol={protocol}; subscribe c t u"))?;
        cluster.run("producer p; produce p a to=t-0; produce p b to=u-0; poll c at-least=2")?;
        cluster.wait_until_consuming("g", "t")?;
        cluster.run("commit c t-0 offset=1")?;
        let state = cluster.wait_until_for(NOW, |_| false).unwrap_err().to_string();
        let shows_offset =
            state.contains("t-0: committed offset 1") || state.contains("committed offsets t-0 at 1");
        assert!(shows_offset && !state.contains("__consumer_offsets"), "{state}");
        assert_timeout(
            cluster.wait_until_caught_up_for(NOW, "g"),
            "u-0 has 1 record, and no committed offset",
        );
        cluster.run("commit c u-0 offset=1")?;
        cluster.wait_until_caught_up("g")?;
        cluster.run("unsubscribe c; produce p c to=t-1")?;
        assert_timeout(
            cluster.wait_until_caught_up_for(NOW, "g"),
            "t-1 has 1 record, and no committed offset",
        );
        cluster.run("consumer admin group=g; commit admin t-1 offset=1")?;
        cluster.wait_until_caught_up("g")?;
    }
    Ok(())
}

#[test]
fn waits_continue_while_a_partition_has_no_leader() -> Result<(), Error> {
    let cluster = builder().topic("t", 2, 3).start_blocking()?;
    cluster.run("producer p; produce p a to=t-1; consumer c group=g; commit c t-0 offset=0")?;
    let leaderless = cluster.remove_leader("t", 0)?;
    assert_timeout(cluster.wait_for_records_for(NOW, "t", 1), "t-0 has no running leader");
    assert_timeout(cluster.wait_until_caught_up_for(NOW, "g"), "t-0 has no running leader");
    leaderless.heal();
    // The group has never had a member, so it has to consume only the partition of its offset.
    cluster.wait_until_caught_up("g")
}

#[test]
fn waits_continue_while_the_high_watermark_of_a_new_leader_is_stale() -> Result<(), Error> {
    let cluster = builder().topic("t", 1, 3).start_blocking()?;
    cluster.run("producer p acks=1; produce p a; consumer c group=g; commit c t-0 offset=1")?;
    let replicas = cluster.partition("t", 0)?.replicas;
    let held = cluster.faults().on(ApiKey::Fetch).topic("t").from_node(replicas[2]).hold()?;
    cluster.wait_until(|_| held.held() > 0)?;
    cluster.run("produce p b")?;
    cluster.wait_until(|world| world.partition("t", 0).unwrap().logs[&replicas[1]].log_end == 2)?;
    cluster.faults().move_leader("t", 0, replicas[1])?;
    cluster.wait_for_new_leader("t", 0, replicas[0])?;
    assert_timeout(cluster.wait_for_records_for(NOW, "t", 0), "may hide acknowledged records");
    assert_timeout(cluster.wait_until_caught_up_for(NOW, "g"), "may hide acknowledged records");
    held.heal();
    assert_eq!(values(&cluster, 0)?, ["0:a", "0:b"]);
    Ok(())
}

#[test]
fn killed_consumer_of_a_step_is_not_consuming() -> Result<(), Error> {
    let cluster = builder().brokers(1).topic("t", 1, 1).start_blocking()?;
    cluster.run(
        "producer p; produce p a; consumer c group=g reset=earliest; subscribe c t; poll c at-least=1",
    )?;
    cluster.wait_until_consuming("g", "t")?;
    cluster.run("kill-consumer c")?;
    assert_timeout(cluster.wait_until_consuming_for(NOW, "g", "t"), "is not connected to its coordinator");
    Ok(())
}

#[test]
fn share_group_is_rejected() -> Result<(), Error> {
    let cluster = builder().brokers(1).topic("t", 1, 1).start_blocking()?;
    cluster.run("share-consumer s group=work; share-join s t")?;
    for error in [cluster.wait_until_consuming("work", "t"), cluster.wait_until_caught_up("work")] {
        let error = error.unwrap_err();
        assert!(
            error.kind() == ErrorKind::InvalidInput && error.to_string().contains("is a share group"),
            "{error}"
        );
    }
    Ok(())
}
