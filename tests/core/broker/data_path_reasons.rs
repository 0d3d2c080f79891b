//! The reasons that a broker gives when it rejects a write or a read, or removes records or state.

use std::time::Duration;

use bytes::Bytes;
use klamm_common::{Blocker, ConnectionId, NodeId, Rejection, Removed, TopicPartition};
use klamm_wire::messages::MetadataRequest;
use klamm_wire::messages::metadata_request::MetadataRequestTopic;
use klamm_wire::{BatchBuilder, ErrorCode};
use klamm_world::Command;

use crate::cluster::{Cluster, Outcome, fetch, topic_name};
use crate::share::{self, Member};

const NOW: i64 = 1_700_000_000_000;

fn partition() -> TopicPartition {
    TopicPartition::new("t", 0)
}

/// Returns the reason for the latest error of a connection.
fn rejection(c: &Cluster, connection: ConnectionId) -> Rejection {
    let setbacks = c.world.history().connection(connection).unwrap().setbacks();
    setbacks.last().unwrap().rejection.clone().expect("the error has a reason")
}

/// Returns the reason for the removal that a rejection points at.
fn blocking_removal(c: &Cluster, rejection: &Rejection) -> String {
    let Some(Blocker::Removal(removed)) = rejection.blocker() else { panic!("no removal in {rejection:?}") };
    c.world.history().removal(removed).expect("the removal has a reason").reason.clone()
}

fn batch(mut builder: BatchBuilder, records: usize, size: usize) -> Bytes {
    for _ in 0..records {
        builder.push(NOW, None, Some(&vec![0; size]), &[]);
    }
    builder.build().unwrap().to_bytes()
}

fn idempotent(sequence: i32) -> Bytes {
    batch(BatchBuilder::new().producer(7, 0, sequence), 1, 1)
}

#[test]
fn large_batch_is_rejected_with_its_size_and_record_count() {
    let mut c = Cluster::start(1, &[("message.max.bytes", "2000")]);
    c.create_topic("t", 1, 1, &[]);
    let connection = c.connect(1);
    let records = batch(BatchBuilder::new(), 3, 900);
    let sent = c.send_records(1, "t", 0, 1, records.clone());
    let reason =
        format!("in t-0, the batch of 3 records has {} bytes, and max.message.bytes is 2000", records.len());
    assert_eq!(rejection(&c, connection).reason(), reason);
    assert_eq!(c.produced(sent).error_message, None, "Kafka sends no message");

    let sent = c.send_records(1, "t", 0, 0, records);
    assert_eq!(c.outcome(sent), Some(&Outcome::Closed));
    let closed = c.world.history().removal(&Removed::Connection(connection)).unwrap();
    assert_eq!(
        closed.reason,
        format!("its Produce request with acks=0 failed with MESSAGE_TOO_LARGE: {reason}")
    );
}

#[test]
fn write_that_is_not_replicated_points_at_its_partition() {
    let mut c = Cluster::start(2, &[]);
    c.create_assigned("t", &[1, 2], &[("min.insync.replicas", "2")]);
    let follower = c.connect(2);
    c.send_produce(2, "t", 0, -1, "a");
    assert_eq!(rejection(&c, follower).reason(), "the leader of t-0 is broker 1 in leader epoch 0");

    c.command(Command::Crash(NodeId(2)));
    let connection = c.connect(1);
    c.produce_timeout_ms = 100;
    c.send_produce(1, "t", 0, -1, "a");
    c.run(Duration::from_millis(100));
    let timeout = rejection(&c, connection);
    assert_eq!(
        timeout.reason(),
        "after its timeout of 100 ms, the write was still waiting for the high watermark of t-0 to reach 1; it is 0, and \
         the ISR is [1, 2]"
    );
    assert_eq!(timeout.blocker(), Some(&Blocker::Partition(partition())));

    c.run(Duration::from_secs(60));
    c.send_produce(1, "t", 0, -1, "b");
    assert_eq!(rejection(&c, connection).reason(), "the ISR of t-0 is [1], and min.insync.replicas is 2");
}

#[test]
fn offset_out_of_range_points_at_the_deletion() {
    let mut c = Cluster::start(1, &[("log.retention.check.interval.ms", "1000")]);
    c.create_topic("t", 1, 1, &[("retention.ms", "60000")]);
    for value in ["a", "b", "c"] {
        c.produce("t", 0, value);
    }
    c.delete_records("t", 0, 1);
    let connection = c.connect(1);
    c.send(1, 12, fetch("t", 0, 0, 0));
    let deleted = rejection(&c, connection);
    assert_eq!(deleted.reason(), "offset 0 is before the log of t-0, which starts at 1 and ends at 3");
    assert_eq!(blocking_removal(&c, &deleted), "a DeleteRecords request advanced the log start offset to 1");

    c.run(Duration::from_secs(62));
    c.send(1, 12, fetch("t", 0, 1, 0));
    assert_eq!(
        blocking_removal(&c, &rejection(&c, connection)),
        "retention advanced the log start offset to 3, because retention.ms is 60000"
    );
    c.send(1, 12, fetch("t", 0, 9, 0));
    assert_eq!(rejection(&c, connection).blocker(), None, "no deletion explains an offset after the log");
}

#[test]
fn sequence_error_points_at_the_expired_producer() {
    let config =
        [("producer.id.expiration.ms", "60000"), ("producer.id.expiration.check.interval.ms", "1000")];
    let mut c = Cluster::start(1, &config);
    c.create_topic("t", 1, 1, &[]);
    let connection = c.connect(1);
    c.send_records(1, "t", 0, 1, idempotent(0));
    c.run(Duration::from_secs(62));
    c.send_records(1, "t", 0, 1, idempotent(2));
    c.send_records(1, "t", 0, 1, idempotent(1));
    let rejection = rejection(&c, connection);
    assert_eq!(
        rejection.reason(),
        "in t-0, the batch of producer 7 starts at sequence number 1, and the expected one is 3"
    );
    let expiry = blocking_removal(&c, &rejection);
    assert!(expiry.ends_with("ms old, and producer.id.expiration.ms is 60000"), "{expiry}");
}

#[test]
fn unknown_fetch_session_points_at_its_eviction() {
    let mut c = Cluster::start(1, &[("max.incremental.fetch.session.cache.slots", "8")]);
    c.create_topic("t", 1, 1, &[]);
    let connection = c.connect(1);
    let full = fetch("t", 0, 0, 0).with_session_epoch(0);
    let first = c.send(1, 12, full.clone());
    let id = c.fetched(first).session_id;
    c.run(Duration::from_secs(121));
    for _ in 0..8 {
        c.send(1, 12, full.clone());
    }
    c.send(1, 12, full.with_session_id(id).with_session_epoch(1));
    assert_eq!(
        blocking_removal(&c, &rejection(&c, connection)),
        "a new session needed its slot, max.incremental.fetch.session.cache.slots is 8, and this one was unused for \
         121000 ms"
    );
}

#[test]
fn unknown_topic_has_the_error_of_its_automatic_creation() {
    let mut c =
        Cluster::start(1, &[("auto.create.topics.enable", "true"), ("default.replication.factor", "3")]);
    let connection = c.connect(1);
    let topic = MetadataRequestTopic::default().with_name(Some(topic_name("t")));
    let request = MetadataRequest::default().with_topics(Some(vec![topic]));
    c.call(1, 12, request.clone().with_allow_auto_topic_creation(false));
    assert_eq!(
        rejection(&c, connection).reason(),
        "the broker's metadata has no topic t, and the request does not allow its automatic creation"
    );
    let request = request.with_allow_auto_topic_creation(true);
    c.call(1, 12, request.clone());
    assert_eq!(
        rejection(&c, connection).reason(),
        "topic t does not exist yet, and is being created automatically"
    );
    c.run(Duration::from_secs(1));
    c.call(1, 12, request);
    let failed = rejection(&c, connection);
    let prefix = "the last automatic creation of topic t failed with INVALID_REPLICATION_FACTOR: ";
    assert!(failed.reason().starts_with(prefix), "{failed:?}");
}

#[test]
fn late_acknowledgement_points_at_the_expired_lock() {
    let (mut c, leader) = share::cluster(1, &[("group.share.delivery.count.limit", "2")]);
    c.produce("t", 0, "a");
    let mut slow = Member::new(&mut c, "slow", leader);
    let mut other = Member::new(&mut c, "other", leader);
    assert_eq!(slow.fetch(&mut c), [(0, 0, 1)]);
    c.run(Duration::from_secs(31));
    assert_eq!(other.fetch(&mut c), [(0, 0, 2)]);
    assert_eq!(slow.acknowledge(&mut c, &[(0, 0, &[1])]), ErrorCode::InvalidRecordState);
    let late = rejection(&c, slow.connection);
    assert_eq!(
        late.reason(),
        "member slow of group g cannot acknowledge records of t-0: member other has acquired offset 0"
    );
    assert_eq!(
        blocking_removal(&c, &late),
        "no member acknowledged offset 0 in time, and group.share.record.lock.duration.ms is 30000"
    );

    assert_eq!(other.acknowledge(&mut c, &[(0, 0, &[2])]), ErrorCode::None);
    let archived = Removed::ShareRecords { group: "g".into(), partition: partition() };
    assert_eq!(
        c.world.history().removal(&archived).unwrap().reason,
        "no member accepted offset 0 in 2 deliveries, and group.share.delivery.count.limit is 2"
    );
}
