//! Tests inspecting a cluster.

use klamm_process::state::NodeRole;
use klamm_process::{Error, TopicPartition, TopicSpec};

use crate::local_binary;

#[test]
fn snapshot_shows_topics_nodes_and_groups() -> Result<(), Error> {
    let accounts = TopicSpec::new("accounts", 1, 3).config("cleanup.policy", "compact");
    let cluster = local_binary::cluster()
        .topic("orders", 2, 3)
        .topic_spec(accounts)
        .config("group.initial.rebalance.delay.ms", "0")
        .start_blocking()?;
    cluster.create_topic("late", 1, 1)?;
    // The poll takes ten seconds. With a much faster clock, requests time out on a busy machine.
    cluster.clock().scale(10.0);
    cluster.run("producer p\nproduce p a b to=orders-1\nconsumer c group=g\nsubscribe c orders\npoll c within=10s\ncommit c")?;
    let world = cluster.snapshot();
    let topics = world.topics().into_iter().filter(|(name, _)| !name.starts_with("__"));
    let expected =
        [("accounts", 1), ("late", 1), ("orders", 2)].map(|(name, count)| (name.to_owned(), count));
    assert!(topics.eq(expected), "{world}");
    let roles: Vec<_> = world.nodes().iter().map(|node| node.role).collect();
    assert_eq!(roles, [NodeRole::Broker, NodeRole::Broker, NodeRole::Broker, NodeRole::Controller]);
    let group = &world.groups()["g"].group;
    assert_eq!((group.state, group.members.len()), ("Stable", 1));
    assert_eq!(group.offsets[&TopicPartition::new("orders", 1)], 2);
    assert!(world.to_string().contains("group g  Stable"), "{world}");
    assert_eq!(cluster.metric("OfflinePartitionsCount")?, 0.0);
    assert_eq!(cluster.partition("orders", 1)?.log_end(), Some(2));
    Ok(())
}

#[test]
fn records_reads_all_pages_of_a_long_log() -> Result<(), Error> {
    let cluster = local_binary::cluster().topic("t", 1, 1).start_blocking()?;
    cluster.run("producer p\nproduce p count=2100 batch=#true")?;
    let records = cluster.records("t", 0)?;
    assert!(records.iter().map(|record| record.offset).eq(0..2_100));
    Ok(())
}
