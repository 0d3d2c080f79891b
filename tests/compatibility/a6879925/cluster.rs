//! A short run of a real cluster through the additions to each Rust crate.

use klamm::findings::FindingKind;

use crate::support::{fixture, rerun_alone};

/// Expands to the same test for either crate, because one is a drop-in replacement for the other.
macro_rules! produce_and_inject_faults {
    ($klamm:ident) => {
        use $klamm::{ApiKey, Cluster, ErrorCode, ProducerRecord};

        let builder = Cluster::builder().brokers(1).seed(u64::MAX).topic("orders", 3, 1);
        let cluster = builder.records("notes", fixture("inputs/array.json")).start_blocking()?;
        assert_eq!(cluster.seed(), u64::MAX);
        assert_eq!(cluster.committed_records("notes", 0)?.len(), 3);

        // Kafka's default partitioner assigns this key to partition 2.
        let sent = cluster.produce("orders", ProducerRecord::new("book").key("k").header("h", "1"))?;
        assert_eq!((sent.partition, sent.offset), (2, 0));
        assert_eq!(cluster.produce("orders", ProducerRecord::tombstone("a").partition(2))?.offset, 1);
        let records = cluster.committed_records("orders", 2)?;
        let contents = Vec::from_iter(records.iter().map(|record| (record.key_str(), record.value_str())));
        assert_eq!(contents, [(Some("k"), Some("book")), (Some("a"), None)]);
        assert_eq!(records[0].headers.len(), 1);
        assert!(cluster.group("missing").is_err());

        let commits = cluster.faults().on(ApiKey::OffsetCommit).group("billing");
        commits.error(ErrorCode::GroupAuthorizationFailed)?.heal();
        cluster.stale_metadata(1)?.heal();
        cluster.limit_api_version(1, ApiKey::Produce, 7)?.heal();
        let has_leader = || cluster.partition("orders", 0).unwrap().leader.is_some();
        let fault = cluster.remove_leader("orders", 0)?;
        cluster.wait_until(|world| world.is_up(1) && !has_leader())?;
        fault.heal();
        cluster.wait_until(|_| has_leader())?;
    };
}

#[test]
fn embedded_cluster_produces_and_injects_faults() -> klamm::TestResult {
    produce_and_inject_faults!(klamm);
    Ok(())
}

#[test]
fn process_cluster_produces_and_injects_faults() -> klamm_process::TestResult {
    if !rerun_alone("cluster::process_cluster_produces_and_injects_faults") {
        produce_and_inject_faults!(klamm_process);
    }
    Ok(())
}

#[test]
fn process_scenario_returns_its_result() {
    if !rerun_alone("cluster::process_scenario_returns_its_result") {
        klamm_process::run_scenario(fixture("inputs/faults.kdl")).unwrap();
        klamm_process::run_scenario(fixture("inputs/fail.kdl")).unwrap_err();
    }
}

#[test]
fn finding_kinds_keep_their_names() {
    for (kind, name) in [
        (FindingKind::CommittedBeforeAck, "committed-before-ack"),
        (FindingKind::CommitTooLow, "commit-too-low"),
        (FindingKind::ConsumerStopped, "consumer-stopped"),
        (FindingKind::ProducerStopped, "producer-stopped"),
        (FindingKind::SubscriptionsDiffer, "subscriptions-differ"),
        (FindingKind::KeySplit, "key-split"),
        (FindingKind::PartitionMissing, "partition-missing"),
        (FindingKind::RecordsReleased, "records-released"),
        (FindingKind::RecordsArchived, "records-archived"),
    ] {
        assert_eq!(kind.name(), name);
    }
}
