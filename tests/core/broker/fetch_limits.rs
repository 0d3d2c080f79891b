//! Fetch responses end at their byte limit, even in the middle of a batch.

use std::time::Duration;

use bytes::Bytes;
use klamm_common::NodeId;
use klamm_wire::record::batch::BatchIter;
use klamm_wire::{ErrorCode, FetchPartition, FetchResponse};
use klamm_world::Command;

use crate::cluster::{Cluster, fetch, topic_name};
use klamm_wire::messages::fetch_request::FetchPartition as Requested;

/// The size of a batch that contains the value "0123456789".
const BATCH: i32 = 79;

/// Starts a cluster with two partitions of four batches each.
fn cluster() -> Cluster {
    let mut c = Cluster::start(1, &[]);
    c.create_topic("t", 2, 1, &[]);
    for partition in 0..2 {
        for _ in 0..4 {
            c.produce("t", partition, "0123456789");
        }
    }
    c
}

/// Fetches both partitions from `offset`, with limits of `max` bytes in total and `partition_max`
/// per partition.
fn read(c: &mut Cluster, offset: i64, max: i32, partition_max: i32) -> Vec<(Vec<i64>, i32)> {
    let mut request = fetch("t", 0, offset, 0);
    let requested = |partition| {
        Requested::default()
            .with_partition(partition)
            .with_fetch_offset(offset)
            .with_current_leader_epoch(-1)
            .with_last_fetched_epoch(-1)
            .with_partition_max_bytes(partition_max)
    };
    request.topics[0].topic = topic_name("t");
    request.topics[0].partitions = vec![requested(0), requested(1)];
    let sent = c.send(1, 12, request.with_max_bytes(max));
    partitions(c.fetched(sent)).map(found).collect()
}

fn partitions(response: &FetchResponse) -> impl Iterator<Item = &FetchPartition> {
    response.topics.iter().flat_map(|topic| &topic.partitions)
}

/// Returns the offsets of a partition's complete batches, and the number of trailing bytes of an
/// incomplete one.
fn found(partition: &FetchPartition) -> (Vec<i64>, i32) {
    assert_eq!(partition.error_code, ErrorCode::None);
    let bytes: Bytes = partition.records.concat().into();
    let mut batches = BatchIter::new(bytes);
    let offsets = batches.by_ref().map(|batch| batch.expect("a complete batch").header.base_offset).collect();
    (offsets, batches.rest().len() as i32)
}

#[test]
fn fetch_response_ends_at_its_byte_limit() {
    let mut c = cluster();
    let whole = read(&mut c, 0, 1 << 20, 1 << 20);
    assert_eq!(whole, [(vec![0, 1, 2, 3], 0), (vec![0, 1, 2, 3], 0)]);
    assert_eq!(
        read(&mut c, 3, 1 << 20, BATCH),
        [(vec![3], 0), (vec![3], 0)],
        "the limit is exactly one batch"
    );

    assert_eq!(read(&mut c, 0, 1 << 20, 2 * BATCH + 7), [(vec![0, 1], 7), (vec![0, 1], 7)]);
    assert_eq!(read(&mut c, 1, 3 * BATCH + 70, 1 << 20), [(vec![1, 2, 3], 0), (vec![], 0)]);
    assert_eq!(read(&mut c, 0, 5 * BATCH + 30, 1 << 20), [(vec![0, 1, 2, 3], 0), (vec![0], 30)]);
}

#[test]
fn first_batch_of_a_partition_is_complete_or_omitted() {
    let mut c = cluster();
    // The first batch of a response is returned regardless of its size. After it, a partition's
    // first batch is omitted if it does not fit.
    assert_eq!(read(&mut c, 0, 1, 1 << 20), [(vec![0], 0), (vec![], 0)]);
    assert_eq!(read(&mut c, 0, 1 << 20, BATCH - 1), [(vec![0], 0), (vec![], 0)]);
    assert_eq!(read(&mut c, 0, 5 * BATCH - 1, 1 << 20), [(vec![0, 1, 2, 3], 0), (vec![], 0)]);
}

#[test]
fn follower_resumes_from_a_truncated_batch() {
    let limits = [("replica.fetch.max.bytes", "200"), ("replica.fetch.response.max.bytes", "330")];
    let mut c = Cluster::start(3, &limits);
    c.create_topic("t", 2, 3, &[]);
    let down = (1..=3).find(|id| (0..2).all(|partition| c.leader("t", partition) != *id)).unwrap();
    c.command(Command::Stop(NodeId(down)));
    c.wait_for("the broker to leave the ISRs", Duration::from_secs(20), |c| {
        (0..2).all(|partition| c.status("t", partition).isr.len() == 2)
    });
    for _ in 0..20 {
        c.produce("t", 0, "0123456789");
        c.produce("t", 1, "0123456789");
    }
    c.command(Command::Start(NodeId(down)));
    c.wait_for("the broker to rejoin the ISRs", Duration::from_secs(20), |c| {
        (0..2).all(|partition| c.status("t", partition).isr.len() == 3)
    });
    for partition in 0..2 {
        let status = c.status("t", partition);
        assert!(status.logs.values().all(|log| log.log_end == 20), "{:?}", status.logs);
    }
}
