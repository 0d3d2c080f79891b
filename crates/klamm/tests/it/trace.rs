//! Tests the trace, metrics, snapshots and forks.

use klamm::simulation::{ConsumerSpec, ProducerSpec};
use std::time::Duration;

use klamm::fault::{Fault, NodeFault};
use klamm::trace::{EventKind, TracePattern};
use klamm::{Cluster, Error, NodeId};

use crate::client::Client;
use crate::cluster::leader;

fn elected(leader: NodeId) -> TracePattern {
    TracePattern::kind(EventKind::LeaderElected).partition("t", 0).text(format!("leader {leader} "))
}

#[test]
fn trace_stream_delivers_failover_events_live() {
    let cluster = Cluster::builder().topic("t", 1, 3).start_blocking().unwrap();
    let mut trace = cluster.trace();
    let down = cluster.partition("t", 0).unwrap().leader.unwrap();
    cluster.broker(down).unwrap().crash().unwrap();
    cluster.clock().advance(Duration::from_secs(12));
    let stopped =
        trace.find(|event| TracePattern::kind(EventKind::NodeStopped).node(down).matches(event)).unwrap();
    let leads = trace
        .find(|event| TracePattern::kind(EventKind::BecameLeader).partition("t", 0).matches(event))
        .unwrap();
    assert!(stopped.id < leads.id && stopped.at < leads.at);
    assert_eq!(trace.missed(), 0);
    cluster.stop();
    assert_eq!(
        trace.last().map(|event| event.id > leads.id),
        Some(true),
        "the stream ends when the cluster stops"
    );
}

#[test]
fn metrics_are_queried_by_kafka_names() {
    let cluster = Cluster::builder().topic("t", 1, 3).start_blocking().unwrap();
    let leader = cluster.partition("t", 0).unwrap().leader.unwrap();
    assert_eq!(cluster.metric("UnderReplicatedPartitions").unwrap(), 0.0);
    let fetches = cluster.metric("TotalFetchRequestsPerSec,topic=t").unwrap();
    cluster.broker(leader).unwrap().crash().unwrap();
    cluster.clock().advance(Duration::from_secs(600));
    assert_eq!(cluster.metric("UnderReplicatedPartitions").unwrap(), 1.0);
    assert_eq!(cluster.metric("FencedBrokerCount").unwrap(), 1.0);
    let fetches = cluster.metric("TotalFetchRequestsPerSec,topic=t").unwrap() - fetches;
    // The remaining follower fetches twice a second.
    assert!((1_000.0..1_300.0).contains(&fetches), "{fetches}");
    assert_eq!(
        cluster.metric("LeadersCount").unwrap_err().to_string(),
        "unknown metric \"LeadersCount\"; did you mean \"LeaderCount\"?"
    );
}

#[test]
fn trace_assertions_check_occurrence_and_order() {
    let cluster = Cluster::builder().topic("t", 1, 3).trace(100_000).start_blocking().unwrap();
    let down = cluster.partition("t", 0).unwrap().leader.unwrap();
    cluster.broker(down).unwrap().crash().unwrap();
    cluster.clock().advance(Duration::from_secs(12));
    let fenced = TracePattern::kind(EventKind::BrokerFenced).text(format!("broker {down} "));
    cluster.happened(&fenced).unwrap();
    cluster.happened_before(&elected(down), &fenced).unwrap();
    cluster.never_happened(&TracePattern::kind(EventKind::LogTruncated)).unwrap();

    let error_message = |result: Result<(), Error>| result.unwrap_err().to_string();
    let text = error_message(cluster.happened_before(&fenced, &elected(down)));
    assert!(text.starts_with("BrokerFenced containing"), "{text}");
    let text = error_message(cluster.happened(&TracePattern::kind(EventKind::LogTruncated)).map(drop));
    assert!(text.starts_with("LogTruncated did not happen; the latest events are:\n"), "{text}");
    let text = error_message(cluster.never_happened(&fenced));
    assert!(text.contains("happened; caused by:\n"), "{text}");
}

#[test]
fn trace_assertions_fail_if_events_are_not_retained() {
    let cluster = Cluster::builder().brokers(1).start_blocking().unwrap();
    let text = cluster.never_happened(&TracePattern::any()).unwrap_err().to_string();
    assert!(text.contains("retains no trace events"), "{text}");
    let cluster = Cluster::builder().brokers(1).trace(3).start_blocking().unwrap();
    let text = cluster.never_happened(&TracePattern::kind(EventKind::LogTruncated)).unwrap_err().to_string();
    assert!(text.starts_with("cannot determine whether LogTruncated happened"), "{text}");
}

#[test]
fn fork_diverges_without_affecting_live_cluster() {
    let cluster = Cluster::builder().topic("t", 1, 3).trace(1_000).start_blocking().unwrap();
    Client::connect(&leader(&cluster, "t", 0)).produce("t", 0, &["a", "b"], -1).unwrap();
    let down = cluster.partition("t", 0).unwrap().leader.unwrap();
    let before = cluster.snapshot();
    let mut fork = cluster.fork().unwrap();
    fork.inject(Fault::Node { node: down, fault: NodeFault::PowerLoss }).unwrap();
    fork.run_for(Duration::from_secs(60));
    let forked_partition = fork.partition("t", 0).unwrap();
    assert_ne!(forked_partition.leader, Some(down));
    assert_eq!(forked_partition.log_end(), Some(2));
    assert!(before.diff(&fork.snapshot()).to_string().contains(&format!("broker {down}: state up -> down")));
    // The live cluster is unaffected.
    assert_eq!(cluster.partition("t", 0).unwrap().leader, Some(down));
    Client::connect(&leader(&cluster, "t", 0)).produce("t", 0, &["c"], -1).unwrap();
    assert_eq!(cluster.partition("t", 0).unwrap().log_end(), Some(3));
}

#[test]
fn fork_runs_simulated_clients() {
    let cluster = Cluster::builder().topic("t", 1, 3).start_blocking().unwrap();
    let mut fork = cluster.fork().unwrap();
    let producer = fork.add_producer(ProducerSpec {
        topic: "t".into(),
        acks: -1,
        idempotent: true,
        records: 5,
        batch: 1,
        interval: Duration::from_millis(10),
        in_flight: 1,
    });
    let consumer =
        fork.add_consumer(ConsumerSpec { topic: "t".into(), max_wait_ms: 100, read_committed: true });
    fork.run_for(Duration::from_secs(10));
    assert_eq!(fork.producer(producer).unwrap().acknowledged.len(), 5);
    assert_eq!(fork.consumer(consumer).unwrap().records[&0].len(), 5);
    assert_eq!(cluster.partition("t", 0).unwrap().log_end(), Some(0));
}

#[test]
fn cluster_with_data_dir_cannot_be_forked() {
    let dir = tempfile::tempdir().unwrap();
    let cluster = Cluster::builder().brokers(1).data_dir(dir.path()).start_blocking().unwrap();
    let text = cluster.fork().unwrap_err().to_string();
    assert!(text.contains("stores its log in files; use an in-memory cluster"), "{text}");
}
