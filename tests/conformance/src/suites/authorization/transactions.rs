//! Authorization of transaction and producer requests.

use klamm_wire::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use klamm_wire::messages::write_txn_markers_request::{WritableTxnMarker, WritableTxnMarkerTopic};
use klamm_wire::messages::{
    InitProducerIdRequest, ListTransactionsRequest, ProducerId, TxnOffsetCommitRequest,
    WriteTxnMarkersRequest,
};

use super::{
    Alter, CLOSED, CLUSTER, Cluster, ClusterAction, Describe, Group, IdempotentWrite, OPEN, Permission, Read,
    Topic, Topics, TransactionalId, Write, as_restricted_client, named, without,
};
use crate::Session;
use crate::session::{group, topic};
use crate::suites::transactional::{Producer, described, init, transactional_id, use_txn_coordinator};

const NAME: &str = "rights-t";
const OTHER: &str = "rights-other-t";
const GROUP: &str = "rights-g";

pub(super) fn run(s: &mut Session, topics: Topics) -> anyhow::Result<()> {
    use_txn_coordinator(s, OTHER)?;
    let p = Producer::new(s, NAME)?;
    let unwritten: &[Permission<'_>] = &[(Write, TransactionalId, NAME)];
    without(s, "init: a transaction", unwritten, |_| init(NAME))?;
    let idempotent = |_| InitProducerIdRequest::default().with_transactional_id(None);
    let neither = [(IdempotentWrite, Cluster, CLUSTER), (Write, Topic, "*")];
    without(s, "init: without any topic", &neither, idempotent)?;
    without(s, "init: without idempotent writes", &neither[..1], idempotent)?;

    let to: &[(&str, &[i32])] = &[(OPEN, &[0]), (CLOSED, &[0])];
    as_restricted_client(s, unwritten, |s| s.each("add: a transaction", 0..=3, |v| p.add(v, to)).map(drop))?;
    as_restricted_client(s, &[(Write, Topic, CLOSED)], |s| {
        s.each("add: a topic", 0..=3, |v| p.add(v, to)).map(drop)
    })?;
    as_restricted_client(s, &[(ClusterAction, Cluster, CLUSTER)], |s| {
        s.each("add: as a broker", 4..=5, |v| p.add(v, to)).map(drop)
    })?;
    without(s, "add offsets: a transaction", unwritten, |_| p.add_offsets(GROUP))?;
    without(s, "add offsets: a group", &[(Read, Group, GROUP)], |_| p.add_offsets(GROUP))?;
    without(s, "end", unwritten, |_| p.end(true))?;

    let commit = |version: i16| {
        let topics = [topics.open, topics.closed].map(|to| {
            let (name, id) = named(to, version >= 6);
            let partition = TxnOffsetCommitRequestPartition::default().with_committed_offset(3);
            TxnOffsetCommitRequestTopic::default()
                .with_name(name)
                .with_topic_id(id)
                .with_partitions(vec![partition])
        });
        TxnOffsetCommitRequest::default()
            .with_transactional_id(transactional_id(NAME))
            .with_group_id(group(GROUP))
            .with_producer_id(ProducerId(p.id))
            .with_producer_epoch(p.epoch)
            .with_topics(topics.into())
    };
    without(s, "commit offsets: a transaction", unwritten, commit)?;
    without(s, "commit offsets: a group", &[(Read, Group, GROUP)], commit)?;
    without(s, "commit offsets: both topics", &[(Read, Topic, OPEN), (Read, Topic, CLOSED)], commit)?;
    markers(s, p)?;
    describe_open_transaction(s, p)
}

fn markers(s: &mut Session, p: Producer<'_>) -> anyhow::Result<()> {
    let topic = WritableTxnMarkerTopic::default().with_name(topic(OPEN)).with_partition_indexes(vec![0]);
    let marker = WritableTxnMarker::default()
        .with_producer_id(ProducerId(p.id))
        .with_producer_epoch(p.epoch)
        .with_topics(vec![topic]);
    let neither = [(Alter, Cluster, CLUSTER), (ClusterAction, Cluster, CLUSTER)];
    without(s, "markers", &neither, |_| WriteTxnMarkersRequest::default().with_markers(vec![marker.clone()]))
}

/// Tests describing a transaction that is open in both topics.
fn describe_open_transaction(s: &mut Session, p: Producer<'_>) -> anyhow::Result<()> {
    s.call_unrecorded(3, &p.add(3, &[(OPEN, &[0]), (CLOSED, &[0])]))?;
    without(s, "described", &[(Describe, TransactionalId, NAME)], |_| described(&[NAME]))?;
    without(s, "described with an unauthorized topic", &[(Describe, Topic, CLOSED)], |_| described(&[NAME]))?;
    without(s, "listed", &[(Describe, TransactionalId, NAME)], |_| ListTransactionsRequest::default())?;
    s.call_unrecorded(3, &p.end(false)).map(drop)
}
