//! Minimal clients: producers, and group members that send only the requests a test calls for.

use bytes::{BufMut as _, Bytes, BytesMut};
use klamm_remote::doctor::client::{Cluster, check_error};
use klamm_tests::{TIMEOUT, wait_until};
use klamm_wire::messages::add_partitions_to_txn_request::AddPartitionsToTxnTopic;
use klamm_wire::messages::join_group_request::JoinGroupRequestProtocol;
use klamm_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use klamm_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use klamm_wire::messages::sync_group_request::SyncGroupRequestAssignment;
use klamm_wire::messages::{
    AddPartitionsToTxnRequest, EndTxnRequest, GroupId, InitProducerIdRequest, JoinGroupRequest,
    OffsetCommitRequest, ProduceRequest, SyncGroupRequest, TopicName, TransactionalId,
};
use klamm_wire::{BatchBuilder, StrBytes};

fn text(text: &str) -> StrBytes {
    StrBytes::from(text.to_owned())
}

/// Produces one batch of 100-byte records.
pub(super) fn produce(bootstrap: &str, topic: &str, partition: i32, count: usize) {
    try_produce(bootstrap, topic, partition, count).unwrap();
}

/// Like [`produce`], but returns errors.
pub(super) fn try_produce(bootstrap: &str, topic: &str, partition: i32, count: usize) -> anyhow::Result<()> {
    let mut batch = BatchBuilder::new();
    (0..count).for_each(|_| batch.push(0, None, Some(&[b'x'; 100]), &[]));
    send(bootstrap, topic, partition, batch, None)
}

fn send(
    bootstrap: &str,
    topic: &str,
    partition: i32,
    batch: BatchBuilder,
    id: Option<TransactionalId>,
) -> anyhow::Result<()> {
    let mut cluster = Cluster::connect(bootstrap)?;
    let leader = cluster.topic(topic, true)?.partitions[usize::try_from(partition).unwrap()].leader;
    let records = Some(batch.build()?.to_bytes());
    let data = PartitionProduceData::default().with_index(partition).with_records(records);
    let data = TopicProduceData::default().with_name(TopicName(text(topic))).with_partition_data(vec![data]);
    let request = ProduceRequest::default()
        .with_acks(-1)
        .with_timeout_ms(10_000)
        .with_transactional_id(id)
        .with_topic_data(vec![data]);
    // Up to version 11, Produce does not implicitly add the partition to the transaction.
    let response = cluster.broker(leader)?.send(11, &request)?;
    check_error(response.responses[0].partition_responses[0].error_code, None)
}

/// A member of a classic group that is assigned every partition of a topic.
pub(super) struct Member {
    cluster: Cluster,
    coordinator: i32,
    group: GroupId,
    id: StrBytes,
    generation: i32,
}

impl Member {
    /// Joins a group that has no other member.
    pub(super) fn join(bootstrap: &str, group: &str, topic: &str, partitions: i32) -> Self {
        Self::join_with(
            bootstrap,
            group,
            "consumer",
            subscription(topic).freeze(),
            assignment(topic, partitions),
        )
    }

    /// Like [`Member::join`], but with any protocol type.
    pub(super) fn join_with(
        bootstrap: &str,
        group: &str,
        protocol: &str,
        metadata: Bytes,
        assignment: Bytes,
    ) -> Self {
        let mut cluster = Cluster::connect(bootstrap).unwrap();
        let name = GroupId(text(group));
        let mut request = join(&name).with_protocol_type(text(protocol));
        request.protocols[0].metadata = metadata;
        // FindCoordinator may return a coordinator that is still loading.
        let joined = wait_until(TIMEOUT, || {
            let coordinator = cluster.coordinator(group).ok()?;
            let joined = cluster.broker(coordinator).unwrap().send(3, &request).unwrap();
            (joined.error_code == 0).then_some((coordinator, joined))
        });
        let ((coordinator, joined), group) = (joined.unwrap(), name);
        let mine = SyncGroupRequestAssignment::default()
            .with_member_id(joined.member_id.clone())
            .with_assignment(assignment);
        let request = SyncGroupRequest::default()
            .with_group_id(group.clone())
            .with_generation_id(joined.generation_id)
            .with_member_id(joined.member_id.clone())
            .with_assignments(vec![mine]);
        let synced = cluster.broker(coordinator).unwrap().send(3, &request).unwrap();
        check_error(synced.error_code, None).unwrap();
        Self { cluster, coordinator, group, id: joined.member_id, generation: joined.generation_id }
    }

    pub(super) fn commit(&mut self, topic: &str, partition: i32, offset: i64) {
        let (member, at) = ((&self.id, self.generation), (topic, partition, offset));
        assert_eq!(commit(&mut self.cluster, self.coordinator, &self.group, member, at), 0);
    }

    /// Joins a second member. This member never rejoins, so the rebalance does not complete.
    pub(super) fn start_rebalance(&self, bootstrap: &str) -> std::thread::JoinHandle<()> {
        let (group, coordinator, bootstrap) = (self.group.clone(), self.coordinator, bootstrap.to_owned());
        std::thread::spawn(move || {
            let mut cluster = Cluster::connect(&bootstrap).unwrap();
            // Ignore the response, which arrives only when the other member times out.
            let _ = cluster.broker(coordinator).unwrap().send(3, &join(&group));
        })
    }
}

fn join(group: &GroupId) -> JoinGroupRequest {
    JoinGroupRequest::default()
        .with_group_id(group.clone())
        .with_session_timeout_ms(300_000)
        .with_rebalance_timeout_ms(300_000)
        .with_protocol_type(text("consumer"))
        .with_protocols(vec![JoinGroupRequestProtocol::default().with_name(text("range"))])
}

/// Encodes a subscription like `ConsumerProtocol.serializeSubscription`, version 0.
fn subscription(topic: &str) -> BytesMut {
    let mut out = one_topic(topic);
    out.put_i32(-1);
    out
}

/// Encodes the version, and the start of a list with one topic.
fn one_topic(topic: &str) -> BytesMut {
    let mut out = BytesMut::new();
    out.put_i16(0);
    out.put_i32(1);
    out.put_i16(i16::try_from(topic.len()).unwrap());
    out.put_slice(topic.as_bytes());
    out
}

/// Encodes an assignment like `ConsumerProtocol.serializeAssignment`, version 0.
fn assignment(topic: &str, partitions: i32) -> Bytes {
    let mut out = one_topic(topic);
    out.put_i32(partitions);
    (0..partitions).for_each(|index| out.put_i32(index));
    out.put_i32(-1);
    out.freeze()
}

/// Commits an offset for a group that has no members.
pub(super) fn commit_without_member(bootstrap: &str, group: &str, topic: &str, offset: i64) {
    let mut cluster = Cluster::connect(bootstrap).unwrap();
    let done = wait_until(TIMEOUT, || {
        let coordinator = cluster.coordinator(group).ok()?;
        let (member, at) = ((&text(""), -1), (topic, 0, offset));
        (commit(&mut cluster, coordinator, &GroupId(text(group)), member, at) == 0).then_some(())
    });
    assert!(done.is_some(), "cannot commit an offset for {group}");
}

/// Commits an offset and returns the error code.
fn commit(
    cluster: &mut Cluster,
    coordinator: i32,
    group: &GroupId,
    (member, generation): (&StrBytes, i32),
    (topic, partition, offset): (&str, i32, i64),
) -> i16 {
    let partition =
        OffsetCommitRequestPartition::default().with_partition_index(partition).with_committed_offset(offset);
    let topic = OffsetCommitRequestTopic::default()
        .with_name(TopicName(text(topic)))
        .with_partitions(vec![partition]);
    let request = OffsetCommitRequest::default()
        .with_group_id(group.clone())
        .with_member_id(member.clone())
        .with_generation_id_or_member_epoch(generation)
        .with_topics(vec![topic]);
    let response = cluster.broker(coordinator).unwrap().send(8, &request).unwrap();
    response.topics[0].partitions[0].error_code
}

/// Whether the producer sends AddPartitionsToTxn before it writes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum AddPartitions {
    Send,
    Skip,
}

/// Starts a transaction, writes a record to partition 0 and leaves the transaction open. Returns
/// the request that aborts it.
pub(super) fn begin_transaction(
    bootstrap: &str,
    id: &str,
    topic: &str,
    add_partitions: AddPartitions,
) -> EndTxnRequest {
    let mut cluster = Cluster::connect(bootstrap).unwrap();
    let transactional_id = TransactionalId(text(id));
    let coordinator = transaction_coordinator(&mut cluster, id);
    let request = InitProducerIdRequest::default()
        .with_transactional_id(Some(transactional_id.clone()))
        .with_transaction_timeout_ms(900_000);
    let producer = wait_until(TIMEOUT, || {
        let response = cluster.broker(coordinator).unwrap().send(4, &request).unwrap();
        (response.error_code == 0).then_some(response)
    });
    let producer = producer.unwrap();
    if add_partitions == AddPartitions::Send {
        let topic =
            AddPartitionsToTxnTopic::default().with_name(TopicName(text(topic))).with_partitions(vec![0]);
        let request = AddPartitionsToTxnRequest::default()
            .with_v3_and_below_transactional_id(transactional_id.clone())
            .with_v3_and_below_producer_id(producer.producer_id)
            .with_v3_and_below_producer_epoch(producer.producer_epoch)
            .with_v3_and_below_topics(vec![topic]);
        let response = cluster.broker(coordinator).unwrap().send(3, &request).unwrap();
        check_error(
            response.results_by_topic_v3_and_below[0].results_by_partition[0].partition_error_code,
            None,
        )
        .unwrap();
    }
    let mut batch =
        BatchBuilder::new().producer(producer.producer_id.0, producer.producer_epoch, 0).transactional();
    batch.push(0, None, Some(b"open"), &[]);
    send(bootstrap, topic, 0, batch, Some(transactional_id.clone())).unwrap();
    EndTxnRequest::default()
        .with_transactional_id(transactional_id)
        .with_producer_id(producer.producer_id)
        .with_producer_epoch(producer.producer_epoch)
}

/// Writes a record to partition 0 in a transaction, and waits until that is aborted.
pub(super) fn write_aborted_record(cluster: &klamm::blocking::Cluster, id: &str, topic: &str) {
    let bootstrap = cluster.bootstrap_servers();
    let abort = begin_transaction(&bootstrap, id, topic, AddPartitions::Send);
    let marker = cluster.partition(topic, 0).unwrap().high_watermark();
    let mut client = Cluster::connect(&bootstrap).unwrap();
    let coordinator = transaction_coordinator(&mut client, id);
    check_error(client.broker(coordinator).unwrap().send(3, &abort).unwrap().error_code, None).unwrap();
    let is_written = || (cluster.partition(topic, 0).unwrap().high_watermark() > marker).then_some(());
    wait_until(TIMEOUT, is_written).unwrap();
}

fn transaction_coordinator(cluster: &mut Cluster, id: &str) -> i32 {
    let request = klamm_wire::messages::FindCoordinatorRequest::default().with_key(text(id)).with_key_type(1);
    let found = wait_until(TIMEOUT, || {
        let response = cluster.send(3, &request).unwrap();
        (response.error_code == 0).then_some(response.node_id.0)
    });
    found.unwrap()
}
