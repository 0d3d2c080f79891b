//! Dead-letter queues of share groups (KIP-1191): configuration, the records written to them, and
//! the behaviour when no queue is usable.

use anyhow::Context as _;
use klamm_tests::{TIMEOUT, wait_until};
use klamm_wire::messages::describe_share_group_offsets_request::{
    DescribeShareGroupOffsetsRequestGroup, DescribeShareGroupOffsetsRequestTopic,
};
use klamm_wire::messages::{DescribeShareGroupOffsetsRequest, FetchResponse};
use klamm_wire::{BatchBuilder, BatchIter, Compression, Uuid};

use super::configs::{BROKER, Change, DELETE, GROUP, SET, TOPIC as TOPIC_RESOURCE, change, of};
use super::fetch::{partition, request};
use super::records::{BASE_TIMESTAMP, TopicRef, batch};
use super::share_groups::joined;
use super::share_member::{ACCEPT, AckBatch, GAP, Member, REJECT, RELEASE};
use crate::Session;
use crate::mask::is_now;
use crate::session::{group, topic};

const NAME: &str = "share-dead";
const TOPIC: &str = "share-dead-topic";
const QUEUE: &str = "dlq.share-dead";
const SMALL: &str = "dlq.share-dead-small";

const QUEUE_NAME: &str = "errors.deadletterqueue.topic.name";
const COPIES: &str = "errors.deadletterqueue.copy.record.enable";
const ENABLED: &str = "errors.deadletterqueue.group.enable";
const AUTO_CREATE: &str = "errors.deadletterqueue.auto.create.topics.enable";
const PREFIX: &str = "errors.deadletterqueue.topic.name.prefix";

pub(super) fn run(s: &mut Session) -> anyhow::Result<()> {
    let id = s.create(TOPIC, &[&[1], &[1]], &[])?;
    keys(s)?;
    s.create(QUEUE, &[&[2], &[3]], &[(ENABLED, "true")])?;
    s.create(SMALL, &[&[2]], &[(ENABLED, "true"), ("max.message.bytes", "600")])?;
    s.on(1);
    s.call_unrecorded(1, &change(GROUP, NAME, &[(SET, "share.auto.offset.reset", Some("earliest"))]))?;
    s.use_coordinator(NAME)?;
    let coordinator = s.current_broker();
    joined(s, NAME, "m-1", &[TOPIC], 2)?;
    s.on(1);
    let mut group = Group { coordinator, member: Member::new(NAME, "m-1", 1, id), to: TopicRef(TOPIC, id) };
    undeliverable(s, &mut group)?;
    copied(s, &mut group)?;
    unusable_queues(s, &mut group)?;
    auto_created(s, &mut group)
}

/// Tests altering and describing the dead-letter queue configs.
fn keys(s: &mut Session) -> anyhow::Result<()> {
    let long = "x".repeat(250);
    let cases: &[(&str, i8, &str, Change<'_>)] = &[
        ("a queue", GROUP, NAME, (SET, QUEUE_NAME, Some(QUEUE))),
        ("an internal topic as the queue", GROUP, NAME, (SET, QUEUE_NAME, Some("__consumer_offsets"))),
        ("an internal topic as the queue, after a space", GROUP, NAME, (SET, QUEUE_NAME, Some(" __a"))),
        ("no queue", GROUP, NAME, (SET, QUEUE_NAME, Some(""))),
        ("a space for a queue", GROUP, NAME, (SET, QUEUE_NAME, Some(" "))),
        ("null for a queue", GROUP, NAME, (SET, QUEUE_NAME, None)),
        ("an invalid topic name as the queue", GROUP, NAME, (SET, QUEUE_NAME, Some("dlq.a b"))),
        ("a queue with a long name", GROUP, NAME, (SET, QUEUE_NAME, Some(&long))),
        ("a queue without the prefix", GROUP, NAME, (SET, QUEUE_NAME, Some("other"))),
        ("copies", GROUP, NAME, (SET, COPIES, Some("TRUE"))),
        ("copy records: not a boolean", GROUP, NAME, (SET, COPIES, Some("maybe"))),
        ("a broker key on a group", GROUP, NAME, (SET, AUTO_CREATE, Some("true"))),
        ("a topic key on a group", GROUP, NAME, (SET, ENABLED, Some("true"))),
        ("enabled: not a boolean", TOPIC_RESOURCE, TOPIC, (SET, ENABLED, Some("maybe"))),
        ("a group key on a topic", TOPIC_RESOURCE, TOPIC, (SET, QUEUE_NAME, Some(QUEUE))),
        ("auto-creation: not a boolean", BROKER, "", (SET, AUTO_CREATE, Some("maybe"))),
        ("auto-creation on one broker", BROKER, "1", (SET, AUTO_CREATE, Some("true"))),
        ("a prefix", BROKER, "", (SET, PREFIX, Some("dead."))),
        ("an empty prefix", BROKER, "", (SET, PREFIX, Some(""))),
        ("the prefix of internal topics", BROKER, "", (SET, PREFIX, Some("__"))),
        ("a prefix for one broker", BROKER, "1", (SET, PREFIX, Some("dead."))),
        ("a group key on brokers", BROKER, "", (SET, QUEUE_NAME, Some(QUEUE))),
    ];
    for (label, kind, name, set) in cases {
        s.at(&format!("validate: {label}"), 1, change(*kind, name, &[*set]).with_validate_only(true))?;
    }
    for (label, kind, name, keys) in [
        ("a group's keys", GROUP, NAME, &[QUEUE_NAME, COPIES][..]),
        ("a topic's key", TOPIC_RESOURCE, TOPIC, &[ENABLED]),
        ("a broker's keys", BROKER, "1", &[AUTO_CREATE, PREFIX]),
    ] {
        s.at(label, 4, of(kind, name, Some(keys)).with_include_synonyms(true))?;
    }
    Ok(())
}

/// A group with one member, which reads a topic of two partitions.
struct Group<'a> {
    coordinator: i32,
    member: Member,
    to: TopicRef<'a>,
}

impl Group<'_> {
    /// Alters the group's configs. An empty fetch then gives the leader time to apply them.
    fn set(&mut self, s: &mut Session, keys: &[(&str, &str)]) -> anyhow::Result<()> {
        let keys: Vec<Change<'_>> = keys.iter().map(|(key, value)| (SET, *key, Some(*value))).collect();
        s.call_unrecorded(1, &change(GROUP, NAME, &keys))?;
        self.wait(s)
    }

    fn wait(&mut self, s: &mut Session) -> anyhow::Result<()> {
        for _ in 0..2 {
            let response = s.call_unrecorded(1, &self.member.fetch_request(&[(0, &[])]))?;
            self.member.next(response.error_code == 0);
        }
        Ok(())
    }

    /// Acquires the available records of a partition and acknowledges them.
    fn take(
        &mut self,
        s: &mut Session,
        label: &str,
        partition: i32,
        acks: &[AckBatch<'_>],
    ) -> anyhow::Result<()> {
        self.member.fetch(s, &format!("{label}: acquired"), &[(partition, &[])])?;
        let request = self.member.acknowledge_request(self.to.1, partition, acks);
        self.member.send(s, label, request)
    }

    /// Waits until a partition has no outstanding records, and records the offsets that the
    /// coordinator reports.
    fn done(&self, s: &mut Session, label: &str, partition: i32) -> anyhow::Result<()> {
        let requested = DescribeShareGroupOffsetsRequestTopic::default()
            .with_topic_name(topic(TOPIC))
            .with_partitions(vec![partition]);
        let requested = DescribeShareGroupOffsetsRequestGroup::default()
            .with_group_id(group(NAME))
            .with_topics(Some(vec![requested]));
        let request = DescribeShareGroupOffsetsRequest::default().with_groups(vec![requested]);
        s.on(self.coordinator);
        let done = wait_until(TIMEOUT, || {
            let response = s.call_unrecorded(1, &request).ok()?;
            let partition = response.groups.first()?.topics.first()?.partitions.first()?.clone();
            (partition.lag == 0).then_some(partition)
        });
        s.on(1);
        let done = done.with_context(|| {
            format!("{label}: timed out waiting for the group to finish partition {partition}")
        })?;
        s.note(&format!("{label}: done"), &done);
        Ok(())
    }
}

/// Waits until a queue has `count` records, and records them.
fn record_queue(
    s: &mut Session,
    label: &str,
    (queue, id, broker): (&str, Uuid, i32),
    index: i32,
    count: usize,
) -> anyhow::Result<()> {
    s.on(broker);
    let mut found = Vec::new();
    let all = wait_until(TIMEOUT, || {
        let request = request(18, TopicRef(queue, id), vec![partition(index, 0)]);
        let response: FetchResponse = s.call_unrecorded(18, &request).ok()?;
        found = describe_records(response.responses.first()?.partitions.first()?.records.clone()?);
        (found.len() >= count).then_some(())
    });
    s.on(1);
    all.with_context(|| format!("{label}: expected {count} dead-letter records, found {found:?}"))?;
    s.note(label, &found);
    Ok(())
}

/// Describes each record: its key, value and headers, and whether its timestamp is current.
fn describe_records(records: bytes::Bytes) -> Vec<String> {
    let text = |bytes: Option<&[u8]>| {
        bytes.map_or_else(|| "null".to_owned(), |bytes| bytes.escape_ascii().to_string())
    };
    let mut describe_records = Vec::new();
    for batch in BatchIter::new(records).map_while(Result::ok) {
        let Ok(records) = batch.records(1 << 20) else { continue };
        for record in records.iter().map_while(Result::ok) {
            let time = batch.header.base_timestamp + record.timestamp_delta;
            let mut line = format!("{}={}", text(record.key), text(record.value));
            line += if is_now(time) { ", now" } else { ", another time" };
            for header in record.headers.iter() {
                line += &format!(", {}: {}", header.key.escape_ascii(), text(header.value));
            }
            describe_records.push(line);
        }
    }
    describe_records
}

/// Tests rejected records, and records that reach the delivery count limit.
fn undeliverable(s: &mut Session, group: &mut Group<'_>) -> anyhow::Result<()> {
    let id = s.wait_for_topic(QUEUE)?;
    group.set(s, &[(QUEUE_NAME, QUEUE)])?;
    group.to.fill(s, 0, batch(6).to_bytes())?;
    let types = &[ACCEPT, REJECT, REJECT, GAP, REJECT, ACCEPT];
    group.take(s, "rejected", 0, &[(0, 5, types)])?;
    group.done(s, "rejected", 0)?;
    record_queue(s, "rejected: queue contents", (QUEUE, id, 2), 0, 3)?;
    // Use a single record, because some of several records are throttled near the delivery count
    // limit.
    group.to.fill(s, 0, batch(1).to_bytes())?;
    for delivery in 1..=3 {
        group.take(s, &format!("released {delivery} times"), 0, &[(6, 6, &[RELEASE])])?;
    }
    group.done(s, "released too often", 0)?;
    record_queue(s, "released too often: queue contents", (QUEUE, id, 2), 0, 4)?;
    group.to.fill(s, 1, batch(2).to_bytes())?;
    group.take(s, "another partition", 1, &[(0, 1, &[REJECT])])?;
    group.done(s, "another partition", 1)?;
    record_queue(s, "another partition: queue contents", (QUEUE, id, 3), 1, 2)
}

/// Builds records with headers, some of them large.
fn large(compression: Compression) -> bytes::Bytes {
    let mut builder = BatchBuilder::new().compression(compression, None);
    for (at, size) in (0..).zip([1, 100, 1000, 2]) {
        let value = "v".repeat(size);
        builder.push(BASE_TIMESTAMP + at, Some(b"key"), Some(value.as_bytes()), &[(b"own", Some(b"header"))]);
    }
    builder.push(BASE_TIMESTAMP, None, None, &[]);
    builder.build().expect("the codecs are built in").to_bytes()
}

/// Tests queues that receive copies of the original records, as far as those fit in a batch.
fn copied(s: &mut Session, group: &mut Group<'_>) -> anyhow::Result<()> {
    let (id, small) = (s.wait_for_topic(QUEUE)?, s.wait_for_topic(SMALL)?);
    group.set(s, &[(COPIES, " true "), (QUEUE_NAME, " dlq.share-dead ")])?;
    group.to.fill(s, 0, large(Compression::None))?;
    group.take(s, "copied", 0, &[(7, 11, &[REJECT])])?;
    group.done(s, "copied", 0)?;
    record_queue(s, "copied: queue contents", (QUEUE, id, 2), 0, 9)?;
    group.set(s, &[(QUEUE_NAME, SMALL)])?;
    for (label, compression, count) in
        [("a small queue", Compression::None, 5), ("a small queue, compressed", Compression::Gzip, 10)]
    {
        group.to.fill(s, 0, large(compression))?;
        let first = 7 + i64::try_from(count)?;
        group.take(s, label, 0, &[(first, first + 4, &[REJECT])])?;
        group.done(s, label, 0)?;
        record_queue(s, &format!("{label}: queue contents"), (SMALL, small, 2), 0, count)?;
    }
    Ok(())
}

/// Tests unusable queues. The records are archived without a dead-letter record.
fn unusable_queues(s: &mut Session, group: &mut Group<'_>) -> anyhow::Result<()> {
    const DISABLED: &str = "dlq.share-dead-disabled";
    const OTHER: &str = "share-dead-other";
    let disabled = s.create(DISABLED, &[&[1]], &[])?;
    let other = s.create(OTHER, &[&[1]], &[(ENABLED, "true")])?;
    for (at, (label, queue, id)) in (22..).zip([
        ("no such topic", "dlq.share-dead-none", None),
        ("a topic that is not enabled as a queue", DISABLED, Some(disabled)),
        ("a topic without the prefix", OTHER, Some(other)),
    ]) {
        group.set(s, &[(QUEUE_NAME, queue)])?;
        group.to.fill(s, 0, batch(1).to_bytes())?;
        group.take(s, label, 0, &[(at, at, &[REJECT])])?;
        group.done(s, label, 0)?;
        match id {
            Some(id) => record_queue(s, &format!("{label}: queue contents"), (queue, id, 1), 0, 0)?,
            None => {
                let error = s.metadata(queue)?.topics.first().map(|topic| topic.error_code);
                s.note(&format!("{label}: queue contents"), &error);
            }
        }
    }
    Ok(())
}

/// Tests a queue that is auto-created on first use.
fn auto_created(s: &mut Session, group: &mut Group<'_>) -> anyhow::Result<()> {
    const NEW: &str = "dlq.share-dead-new";
    s.newest("enable auto-creation", change(BROKER, "", &[(SET, AUTO_CREATE, Some("true"))]))?;
    group.set(s, &[(QUEUE_NAME, NEW)])?;
    group.to.fill(s, 0, batch(1).to_bytes())?;
    group.take(s, "auto-created queue", 0, &[(25, 25, &[REJECT])])?;
    group.done(s, "auto-created queue", 0)?;
    let id = s.wait_for_topic(NEW)?;
    let metadata = s.metadata(NEW)?;
    let leader =
        metadata.topics.first().and_then(|topic| topic.partitions.first()).context("no partition")?;
    record_queue(s, "auto-created queue: queue contents", (NEW, id, leader.leader_id.0), 0, 1)?;
    s.note("auto-created queue: the topic", &metadata.topics);
    s.at("auto-created queue: its configs", 4, {
        of(TOPIC_RESOURCE, NEW, Some(&[ENABLED, "message.timestamp.type"])).with_include_synonyms(true)
    })?;
    s.newest("disable auto-creation", change(BROKER, "", &[(DELETE, AUTO_CREATE, None)])).map(drop)
}
