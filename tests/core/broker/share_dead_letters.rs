//! Share group dead-letter queues: which records are written to them, and what happens when that
//! fails.

use std::time::Duration;

use bytes::Bytes;
use klamm_common::{EventKind, NodeId, TracePattern};
use klamm_wire::ErrorCode;
use klamm_wire::record::batch::BatchIter;
use klamm_world::{Command, Input, LinkSettings};

use crate::cluster::{Cluster, fetch};
use crate::features::update;
use crate::share::{Member, cluster, with_group};

const QUEUE: &str = "dlq.g";
const GROUP: i8 = 32;
const TOPIC: i8 = 2;
const NAME: &str = "errors.deadletterqueue.topic.name";
const ENABLED: &str = "errors.deadletterqueue.group.enable";
const COPIES: &str = "errors.deadletterqueue.copy.record.enable";
const AUTO_CREATE: (&str, &str) = ("errors.deadletterqueue.auto.create.topics.enable", "true");

/// Starts a cluster where the share group `g` has a queue. Also returns the leader of its source
/// partition.
fn with_queue() -> (Cluster, i32) {
    let (mut c, leader) = cluster(1, &[]);
    c.create_topic(QUEUE, 1, 1, &[(ENABLED, "true")]);
    c.alter_config(GROUP, "g", NAME, Some(QUEUE));
    c.run(Duration::from_secs(1));
    (c, leader)
}

/// Returns the key, value and headers of each record in the queue.
fn letters(c: &mut Cluster) -> Vec<String> {
    let at = c.leader(QUEUE, 0);
    let connection = c.connect(at);
    let sent = c.send_over(connection, 12, fetch(QUEUE, 0, 0, 0));
    c.wait_for("a response", Duration::from_secs(30), |c| c.outcome(sent).is_some());
    let records: Bytes = c.fetched(sent).topics[0].partitions[0].records.concat().into();
    let text = |bytes: Option<&[u8]>| String::from_utf8_lossy(bytes.unwrap_or(b"-")).into_owned();
    let mut letters = Vec::new();
    for batch in BatchIter::new(records) {
        let records = batch.expect("a complete batch").records(1 << 20).expect("records");
        for record in &records {
            let record = record.expect("a record");
            let headers = record.headers.iter().map(|header| {
                let key = text(Some(header.key));
                let key = key.strip_prefix("__dlq.errors.").expect("Kafka's prefix").to_owned();
                format!("{key}={}", text(header.value))
            });
            let headers: Vec<_> = headers.collect();
            letters.push(format!("{} {} {}", text(record.key), text(record.value), headers.join(" ")));
        }
    }
    letters
}

fn letter(offset: i64, deliveries: i16, message: &str) -> String {
    format!("- - topic=t partition=0 offset={offset} group=g delivery.count={deliveries} message={message}")
}

/// Returns the number of record state changes in the trace that match `text`.
fn changes(c: &Cluster, text: &str) -> usize {
    let pattern = TracePattern::kind(EventKind::ShareRecordsChanged).text(text);
    c.world.trace().events().filter(|event| pattern.matches(event)).count()
}

/// Returns group g's dead-letter metrics: records written, produce requests, and failed writes.
fn counts(c: &Cluster) -> [f64; 3] {
    ["RecordCount", "TotalProduceRequestsPerSec", "FailedProduceRequestsPerSec"].map(|name| {
        let metric = format!("DeadLetterQueue{name},group=g");
        c.world.metric(&metric, None).unwrap_or_else(|error| panic!("{error}")).value
    })
}

const REJECTED: &str = "Offset rejected by client.";
const TOO_OFTEN: &str = "Offset delivery count exceeded the threshold.";

#[test]
fn only_rejected_records_go_to_the_queue() {
    let (mut c, leader) = with_queue();
    for value in ["a", "b", "c", "d"] {
        c.produce("t", 0, value);
    }
    let mut member = Member::new(&mut c, "one", leader);
    assert_eq!(member.fetch(&mut c), [(0, 3, 1)]);
    assert_eq!(member.acknowledge(&mut c, &[(0, 3, &[1, 3, 3, 0])]), ErrorCode::None);
    c.run(Duration::from_secs(1));
    assert_eq!(letters(&mut c), [letter(1, 1, REJECTED), letter(2, 1, REJECTED)]);
    assert_eq!(changes(&c, "1-2 ARCHIVING"), 1);
    assert_eq!(changes(&c, "1-2 ARCHIVED after 1 deliveries: written to the dead-letter queue"), 1);
    // With copying enabled, the key and value are included.
    c.alter_config(GROUP, "g", COPIES, Some("true"));
    c.produce("t", 0, "e");
    assert_eq!(member.fetch(&mut c), [(4, 4, 1)], "nothing else is left");
    assert_eq!(member.acknowledge(&mut c, &[(4, 4, &[3])]), ErrorCode::None);
    c.run(Duration::from_secs(1));
    assert_eq!(letters(&mut c)[2], letter(4, 1, REJECTED).replacen("- -", "k e", 1));
    assert_eq!(counts(&c), [3.0, 2.0, 0.0]);
}

#[test]
fn writes_rejected_by_the_queue_are_counted() {
    let (mut c, leader) = cluster(1, &[]);
    c.create_topic(QUEUE, 1, 1, &[(ENABLED, "true"), ("cleanup.policy", "compact")]);
    c.alter_config(GROUP, "g", NAME, Some(QUEUE));
    c.run(Duration::from_secs(1));
    let mut member = Member::new(&mut c, "one", leader);
    reject_without_dead_letter(&mut c, &mut member, "the dead-letter queue rejects records without a key");
    assert_eq!(counts(&c), [0.0, 1.0, 1.0]);
}

#[test]
fn records_over_the_delivery_limit_go_to_the_queue() {
    let (mut c, leader) = with_queue();
    c.alter_config(GROUP, "g", "share.delivery.count.limit", Some("2"));
    c.run(Duration::from_secs(1));
    c.produce("t", 0, "released");
    let mut member = Member::new(&mut c, "one", leader);
    for deliveries in 1..=2 {
        assert_eq!(member.fetch(&mut c), [(0, 0, deliveries)]);
        assert_eq!(member.acknowledge(&mut c, &[(0, 0, &[2])]), ErrorCode::None);
    }
    c.produce("t", 0, "held");
    for deliveries in 1..=2 {
        assert_eq!(member.fetch(&mut c), [(1, 1, deliveries)]);
        c.run(Duration::from_secs(31));
    }
    assert_eq!(letters(&mut c), [letter(0, 2, TOO_OFTEN), letter(1, 2, TOO_OFTEN)]);
    assert_eq!(member.fetch(&mut c), []);
}

/// Rejects a record, and checks that it is archived without reaching the queue, for the given
/// reason.
fn reject_without_dead_letter(c: &mut Cluster, member: &mut Member, reason: &str) {
    let offset = c.produce("t", 0, "a");
    assert_eq!(member.fetch(c), [(offset, offset, 1)]);
    assert_eq!(member.acknowledge(c, &[(offset, offset, &[3])]), ErrorCode::None);
    c.run(Duration::from_secs(1));
    let text = format!("{offset}-{offset} ARCHIVED after 1 deliveries: {reason}");
    assert_eq!(changes(c, &text), 1, "{text}");
}

#[test]
fn record_is_archived_even_if_its_queue_is_unusable() {
    let (mut c, leader) = cluster(1, &[]);
    c.alter_config(GROUP, "g", NAME, Some(QUEUE));
    c.run(Duration::from_secs(1));
    let mut member = Member::new(&mut c, "one", leader);
    reject_without_dead_letter(&mut c, &mut member, "the dead-letter queue's topic does not exist");
    c.create_topic(QUEUE, 1, 1, &[]);
    reject_without_dead_letter(&mut c, &mut member, "the topic is not enabled as a dead-letter queue");
    c.alter_config(TOPIC, QUEUE, ENABLED, Some("true"));
    c.alter_config(4, "", "errors.deadletterqueue.topic.name.prefix", Some("dead."));
    c.run(Duration::from_secs(1));
    reject_without_dead_letter(
        &mut c,
        &mut member,
        "the dead-letter queue topic name lacks the required prefix",
    );
    assert_eq!(letters(&mut c), [""; 0]);
    // Below share.version 2 there are no dead-letter queues.
    c.alter_config(4, "", "errors.deadletterqueue.topic.name.prefix", None);
    update(&mut c, "share.version", 1, 2, false).expect("a supported level");
    c.run(Duration::from_secs(1));
    reject_without_dead_letter(&mut c, &mut member, "acknowledged");
    assert_eq!(letters(&mut c), [""; 0]);
}

#[test]
fn queue_topic_is_auto_created_when_enabled() {
    let (mut c, leader) = cluster(1, &[AUTO_CREATE]);
    c.alter_config(GROUP, "g", NAME, Some(QUEUE));
    c.run(Duration::from_secs(1));
    c.produce("t", 0, "a");
    let mut member = Member::new(&mut c, "one", leader);
    assert_eq!(member.fetch(&mut c), [(0, 0, 1)]);
    assert_eq!(member.acknowledge(&mut c, &[(0, 0, &[3])]), ErrorCode::None);
    // If a member rejects a record and disconnects, the record is written exactly once.
    c.input(Input::Disconnect { connection: member.connection });
    c.run(Duration::from_secs(5));
    assert_eq!(letters(&mut c), [letter(0, 1, REJECTED)]);
    let mut next = Member::new(&mut c, "two", leader);
    assert_eq!(next.fetch(&mut c), []);
    c.run(Duration::from_secs(5));
    assert_eq!(letters(&mut c), [letter(0, 1, REJECTED)]);
}

#[test]
fn next_leader_finishes_archiving_after_a_crash() {
    // Link latency leaves a window in which the leader crashes with the response in flight.
    let slow = LinkSettings { latency: Duration::from_millis(10), jitter: Duration::ZERO };
    let (mut c, leader) = with_group(Cluster::with_link(3, &[], slow), 3);
    let queue = leader % 3 + 1;
    c.create_assigned(QUEUE, &[queue, queue % 3 + 1, leader], &[(ENABLED, "true")]);
    c.alter_config(GROUP, "g", NAME, Some(QUEUE));
    c.run(Duration::from_secs(1));
    c.produce("t", 0, "a");
    c.produce("t", 0, "b");
    let mut member = Member::new(&mut c, "one", leader);
    assert_eq!(member.fetch(&mut c), [(0, 1, 1)]);
    member.send(&mut c, &[(0, 0, &[3])]);
    c.wait_for("the dead-letter record", Duration::from_secs(5), |c| {
        c.log(QUEUE, queue).is_some_and(|log| log.2 == 1)
    });
    assert_eq!(changes(&c, "0-0 ARCHIVED"), 0);
    c.command(Command::Crash(NodeId(leader)));
    c.wait_for("another leader", Duration::from_secs(30), |c| {
        c.status("t", 0).leader.is_some_and(|now| now.0 != leader)
    });
    let next = c.leader("t", 0);
    let mut member = Member::new(&mut c, "one", next);
    let got = (0..60)
        .map(|_| {
            c.run(Duration::from_secs(1));
            member.fetch(&mut c)
        })
        .find(|got| !got.is_empty());
    assert_eq!(got, Some(vec![(1, 1, 1)]), "offset 0 is not redelivered");
    c.run(Duration::from_secs(30));
    assert_eq!(changes(&c, "0-0 ARCHIVED"), 1);
    assert_eq!(
        letters(&mut c),
        [letter(0, 1, REJECTED), letter(0, 1, REJECTED)],
        "the record may be written twice"
    );
}
