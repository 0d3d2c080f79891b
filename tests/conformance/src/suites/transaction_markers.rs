//! Transaction markers: WriteTxnMarkers, and its effect on DescribeProducers.

use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
use klamm_wire::messages::{
    BrokerId, DescribeProducersRequest, ListOffsetsRequest, ProducerId, WriteTxnMarkersRequest,
};

use super::records::{TopicRef, build};
use super::transactional::{Producer, producers, transactional_id, use_txn_coordinator};
use crate::Session;
use crate::session::topic;

const TOPIC: &str = "transacted-markers";

fn marker(
    p: Producer<'_>,
    committed: bool,
    coordinator_epoch: i32,
    to: &[(&str, &[i32])],
) -> WritableTxnMarker {
    let topics = to.iter().map(|(name, partitions)| {
        WritableTxnMarkerTopic::default().with_name(topic(name)).with_partition_indexes(partitions.to_vec())
    });
    WritableTxnMarker::default()
        .with_producer_id(ProducerId(p.id))
        .with_producer_epoch(p.epoch)
        .with_transaction_result(committed)
        .with_coordinator_epoch(coordinator_epoch)
        .with_topics(topics.collect())
}

fn write(markers: Vec<WritableTxnMarker>) -> WriteTxnMarkersRequest {
    WriteTxnMarkersRequest::default().with_markers(markers)
}

fn ends(isolation: i8) -> ListOffsetsRequest {
    let requested = ListOffsetsPartition::default().with_partition_index(0).with_timestamp(-1);
    let requested = ListOffsetsTopic::default().with_name(topic(TOPIC)).with_partitions(vec![requested]);
    ListOffsetsRequest::default()
        .with_replica_id(BrokerId(-1))
        .with_isolation_level(isolation)
        .with_topics(vec![requested])
}

/// Records the producers, end offset and last stable offset of partition 0, which broker 1 leads.
fn record_state(s: &mut Session, label: &str) -> anyhow::Result<()> {
    s.on(1);
    s.newest(&format!("{label}, producers"), producers(TOPIC, &[0]))?;
    s.at(&format!("{label}, end"), 7, ends(0))?;
    s.at(&format!("{label}, last stable offset"), 7, ends(1))?;
    Ok(())
}

pub(super) fn run(s: &mut Session) -> anyhow::Result<()> {
    let to = TopicRef(TOPIC, s.create(TOPIC, &[&[1, 2], &[2, 3], &[1, 3]], &[])?);
    described(s, to)?;
    markers(s)?;
    open(s, to)?;
    with_transaction_version(s, to)
}

fn described(s: &mut Session, to: TopicRef<'_>) -> anyhow::Result<()> {
    record_state(s, "no producer")?;
    let idempotent = build(klamm_wire::BatchBuilder::new().producer(1_000_000, 3, 0), 2).to_bytes();
    to.fill(s, 2, idempotent)?;
    s.newest("describe: an idempotent producer", producers(TOPIC, &[2]))?;
    s.newest("describe: several partitions", producers(TOPIC, &[0, 2]))?;
    s.newest("describe: a partition twice", producers(TOPIC, &[2, 2]))?;
    s.newest("describe: another broker's partition", producers(TOPIC, &[1]))?;
    s.newest("describe: an unknown partition", producers(TOPIC, &[9]))?;
    s.newest("describe: a negative partition", producers(TOPIC, &[-1]))?;
    s.newest("describe: no partitions", producers(TOPIC, &[]))?;
    s.newest("describe: an unknown topic", producers("transacted-markers-none", &[0]))?;
    s.newest("describe: an invalid topic", producers("a b", &[0]))?;
    s.newest("describe: nothing", DescribeProducersRequest::default())?;
    s.on(3).newest("describe: a follower's partition", producers(TOPIC, &[2]))?;
    s.on(1);
    Ok(())
}

/// Tests markers for producers without an open transaction.
fn markers(s: &mut Session) -> anyhow::Result<()> {
    let p = Producer { name: "", id: 2_000_000, epoch: 5 };
    let one: &[(&str, &[i32])] = &[(TOPIC, &[0])];
    let mut send = |label: &str, markers: Vec<WritableTxnMarker>| s.newest(label, write(markers)).map(drop);
    send("write: nothing", vec![])?;
    send("write: to no topics", vec![marker(p, true, 0, &[])])?;
    send("write: to no partitions", vec![marker(p, true, 0, &[(TOPIC, &[])])])?;
    send("write: to an unknown topic", vec![marker(p, true, 0, &[("transacted-markers-none", &[0])])])?;
    send("write: to an unknown partition", vec![marker(p, true, 0, &[(TOPIC, &[9])])])?;
    send("write: to a negative partition", vec![marker(p, true, 0, &[(TOPIC, &[-1])])])?;
    send("write: to another broker's partition", vec![marker(p, true, 0, &[(TOPIC, &[1])])])?;
    record_state(s, "write: rejected")?;
    let mut send = |label: &str, markers: Vec<WritableTxnMarker>| s.newest(label, write(markers)).map(drop);
    send("write: a commit of an unknown producer", vec![marker(p, true, 3, one)])?;
    send("write: again", vec![marker(p, true, 3, one)])?;
    send("write: an older coordinator", vec![marker(p, true, 2, one)])?;
    send("write: a newer coordinator", vec![marker(p, false, 4, one)])?;
    send("write: an older epoch", vec![marker(p.epoch_by(-1), true, 4, one)])?;
    send("write: a newer epoch", vec![marker(p.epoch_by(1), true, 4, one)])?;
    record_state(s, "write: written")?;
    let mut send = |label: &str, markers: Vec<WritableTxnMarker>| s.newest(label, write(markers)).map(drop);
    send("write: a negative epoch", vec![marker(Producer { epoch: -1, ..p }, true, 4, one)])?;
    send("write: a negative producer id", vec![marker(Producer { id: -1, ..p }, true, 4, one)])?;
    send("write: a negative coordinator epoch", vec![marker(p.other_id(), true, -1, one)])?;
    send(
        "write: to several partitions, good and bad",
        vec![marker(p.other_id(), true, 0, &[(TOPIC, &[0, 1, 2, 9]), ("transacted-markers-none", &[0])])],
    )?;
    send(
        "write: of two producers",
        vec![marker(p.epoch_by(2), true, 4, one), marker(p.other_id(), false, 0, one)],
    )?;
    record_state(s, "write: all written")
}

/// Tests markers for an open transaction that bypass its coordinator.
fn open(s: &mut Session, to: TopicRef<'_>) -> anyhow::Result<()> {
    let one: &[(&str, &[i32])] = &[(TOPIC, &[0])];
    for (name, committed, by) in
        [("txn-marked", true, 0), ("txn-marked-later", false, 1), ("txn-marked-no", true, -1)]
    {
        // Initialize twice, so that a lower epoch exists.
        Producer::new(s, name)?;
        let p = Producer::new(s, name)?;
        s.call_unrecorded(3, &p.add(3, one))?;
        s.on(1);
        let records =
            to.produce(11, -1, 0, Some(p.batch(0, 2))).with_transactional_id(Some(transactional_id(name)));
        s.at(&format!("{name}: records"), 11, records)?;
        record_state(s, &format!("{name}: open"))?;
        s.newest(&format!("{name}: its end"), write(vec![marker(p.epoch_by(by), committed, 0, one)]))?;
        record_state(s, &format!("{name}: then"))?;
        use_txn_coordinator(s, name)?;
        s.at(&format!("{name}: its producer ends it"), 4, p.end(true))?;
        if by <= 0 {
            p.wait_for_completion(s, &format!("{name}: ended"))?;
            record_state(s, &format!("{name}: in the end"))?;
        }
    }
    Ok(())
}

/// Tests markers that carry a `transaction.version`. From version 2, the marker's epoch is higher
/// than that of the records.
fn with_transaction_version(s: &mut Session, to: TopicRef<'_>) -> anyhow::Result<()> {
    let one: &[(&str, &[i32])] = &[(TOPIC, &[0])];
    let idle = Producer { name: "", id: 3_000_000, epoch: 5 };
    for version in [1, 2, 3, -1] {
        for (what, by) in [("its", 0), ("the same", 0), ("an older", -1), ("a newer", 1)] {
            let p = Producer { id: idle.id + i64::from(version), ..idle }.epoch_by(by);
            let marker = marker(p, true, 0, one).with_transaction_version(version);
            s.newest(&format!("version {version}: {what} epoch"), write(vec![marker]))?;
        }
    }
    record_state(s, "with transaction versions: written")?;
    for (name, by) in [("txn-marked-by-two", 0), ("txn-marked-by-two-later", 1)] {
        let p = Producer::new(s, name)?;
        s.call_unrecorded(3, &p.add(3, one))?;
        s.on(1);
        let records =
            to.produce(11, -1, 0, Some(p.batch(0, 2))).with_transactional_id(Some(transactional_id(name)));
        s.at(&format!("{name}: records"), 11, records)?;
        let marker = marker(p.epoch_by(by), true, 0, one).with_transaction_version(2);
        s.newest(&format!("{name}: its end"), write(vec![marker]))?;
        record_state(s, &format!("{name}: then"))?;
    }
    Ok(())
}
