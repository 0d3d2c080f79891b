//! A rejected request has no side effects: a cluster that received one behaves identically to one
//! that did not.
//!
//! The same cluster is built twice, with members of every group type, committed offsets, acquired
//! records and an open transaction. One of the two gets an invalid request on a separate
//! connection. Both then get the same sequence of requests for three minutes. Every response must
//! be identical, and so must the contents of their disks.

use std::time::Duration;

use klamm_common::ConnectionId;
use klamm_wire::messages::add_partitions_to_txn_request::AddPartitionsToTxnTopic;
use klamm_wire::messages::consumer_group_heartbeat_request::TopicPartitions as Owned;
use klamm_wire::messages::describe_producers_request::TopicRequest;
use klamm_wire::messages::describe_share_group_offsets_request::{
    DescribeShareGroupOffsetsRequestGroup, DescribeShareGroupOffsetsRequestTopic,
};
use klamm_wire::messages::join_group_request::JoinGroupRequestProtocol;
use klamm_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use klamm_wire::messages::offset_fetch_request::OffsetFetchRequestGroup;
use klamm_wire::messages::offset_for_leader_epoch_request::{OffsetForLeaderPartition, OffsetForLeaderTopic};
use klamm_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use klamm_wire::messages::share_acknowledge_request::{
    AcknowledgePartition, AcknowledgeTopic, AcknowledgementBatch,
};
use klamm_wire::messages::share_fetch_request::{FetchPartition, FetchTopic};
use klamm_wire::messages::sync_group_request::SyncGroupRequestAssignment;
use klamm_wire::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use klamm_wire::messages::{
    AddOffsetsToTxnRequest, AddPartitionsToTxnRequest, ConsumerGroupDescribeRequest,
    ConsumerGroupHeartbeatRequest, DescribeGroupsRequest, DescribeProducersRequest,
    DescribeShareGroupOffsetsRequest, DescribeTransactionsRequest, EndTxnRequest, FindCoordinatorRequest,
    GroupId, HeartbeatRequest, InitProducerIdRequest, JoinGroupRequest, LeaveGroupRequest,
    OffsetCommitRequest, OffsetFetchRequest, OffsetForLeaderEpochRequest, ProduceRequest, ProducerId,
    ResponseKind, ShareAcknowledgeRequest, ShareFetchRequest, ShareGroupDescribeRequest,
    ShareGroupHeartbeatRequest, SyncGroupRequest, TopicName, TransactionalId, TxnOffsetCommitRequest,
};
use klamm_wire::{BatchBuilder, ErrorCode, Request, StrBytes};

use crate::cluster::{Cluster, Outcome, topic_name};
use crate::share_coordinator::s;

const CLASSIC: &str = "classic";
const CONSUMER: &str = "modern";
const SHARE: &str = "share";
const TXN: &str = "txn";
/// The client-generated member ID for the consumer and share protocols.
const MEMBER: &str = "Zk1lbWJlck9mR3JvdXBzAA";
/// A second member of the share group, whose session is used only for invalid requests.
const OTHER: &str = "T3RoZXJNZW1iZXJPZkdyAA";

/// A cluster, and the state of its test clients.
struct Fixture {
    c: Cluster,
    /// The connection for invalid requests.
    bad: ConnectionId,
    good: ConnectionId,
    member: StrBytes,
    generation: i32,
    epoch: i32,
    share_epoch: i32,
    producer: (ProducerId, i16),
    transcript: Vec<String>,
}

fn group(id: &str) -> GroupId {
    GroupId(s(id))
}

fn tid() -> TransactionalId {
    TransactionalId(s(TXN))
}

/// Sends a request on a connection and waits for its outcome.
fn send_and_wait(
    c: &mut Cluster,
    connection: ConnectionId,
    version: i16,
    request: impl Into<Request>,
) -> Outcome {
    let sent = c.send_over(connection, version, request);
    c.wait_for("a response", Duration::from_secs(60), |c| c.outcome(sent).is_some());
    c.outcome(sent).cloned().expect("the request has completed")
}

impl Fixture {
    fn new() -> Self {
        let config = [("group.min.session.timeout.ms", "1000"), ("offset.metadata.max.bytes", "100")];
        let mut c = Cluster::start(1, &config);
        c.create_topic("t", 1, 1, &[]);
        c.create_topic("k", 1, 1, &[("cleanup.policy", "compact")]);
        let (bad, good) = (c.connect(1), c.connect(1));
        let mut fixture = Self {
            c,
            bad,
            good,
            member: StrBytes::default(),
            generation: 0,
            epoch: 0,
            share_epoch: 0,
            producer: (ProducerId(-1), -1),
            transcript: Vec::new(),
        };
        for (key_type, key) in [(0, CLASSIC), (0, CONSUMER), (0, SHARE), (1, TXN)] {
            let find =
                FindCoordinatorRequest::default().with_key_type(key_type).with_coordinator_keys(vec![s(key)]);
            while !format!("{:?}", fixture.call(6, find.clone())).contains("error_code: 0") {
                fixture.c.run(Duration::from_millis(100));
            }
        }
        for value in ["a", "b", "c"] {
            fixture.c.produce("t", 0, value);
        }
        fixture.join_classic();
        fixture.join_consumer();
        fixture.join_share();
        fixture.begin_transaction();
        fixture.c.run(Duration::from_secs(1));
        fixture
    }

    fn call(&mut self, version: i16, request: impl Into<Request>) -> ResponseKind {
        match send_and_wait(&mut self.c, self.good, version, request) {
            Outcome::Responded(klamm_wire::Response::Other(kind)) => *kind,
            other => panic!("no response: {other:?}"),
        }
    }

    fn join_classic(&mut self) {
        let protocol = JoinGroupRequestProtocol::default().with_name(s("range"));
        let join = JoinGroupRequest::default()
            .with_group_id(group(CLASSIC))
            .with_session_timeout_ms(30_000)
            .with_rebalance_timeout_ms(30_000)
            .with_protocol_type(s("consumer"))
            .with_protocols(vec![protocol]);
        let ResponseKind::JoinGroup(joined) = self.call(3, join) else { panic!("unexpected response type") };
        (self.member, self.generation) = (joined.member_id, joined.generation_id);
        let assignment = SyncGroupRequestAssignment::default().with_member_id(self.member.clone());
        let sync = SyncGroupRequest::default()
            .with_group_id(group(CLASSIC))
            .with_generation_id(self.generation)
            .with_member_id(self.member.clone())
            .with_assignments(vec![assignment]);
        let synced = format!("{:?}", self.call(3, sync));
        assert!(synced.contains("error_code: 0"), "{synced}");
        let commit = self.commit(CLASSIC, "fine");
        let committed = format!("{:?}", self.call(8, commit));
        assert!(committed.contains("error_code: 0"), "{committed}");
    }

    fn join_consumer(&mut self) {
        let consumer_heartbeat = self
            .consumer_heartbeat(0)
            .with_rebalance_timeout_ms(30_000)
            .with_subscribed_topic_names(Some(vec![topic_name("t")]))
            .with_topic_partitions(Some(Vec::new()));
        let ResponseKind::ConsumerGroupHeartbeat(joined) = self.call(1, consumer_heartbeat) else {
            panic!("unexpected response type")
        };
        assert_eq!(joined.error_code, 0, "{joined:?}");
        self.epoch = joined.member_epoch;
    }

    fn consumer_heartbeat(&self, epoch: i32) -> ConsumerGroupHeartbeatRequest {
        ConsumerGroupHeartbeatRequest::default()
            .with_group_id(group(CONSUMER))
            .with_member_id(s(MEMBER))
            .with_member_epoch(epoch)
            .with_instance_id(None)
            .with_rack_id(None)
            .with_subscribed_topic_names(None)
            .with_subscribed_topic_regex(None)
            .with_server_assignor(None)
            .with_topic_partitions(None)
    }

    fn join_share(&mut self) {
        for member in [MEMBER, OTHER] {
            let mut epoch = 0;
            let mut assigned = false;
            while !assigned {
                let topics = (epoch == 0).then(|| vec![topic_name("t")]);
                let consumer_heartbeat = share_heartbeat(member, epoch).with_subscribed_topic_names(topics);
                let ResponseKind::ShareGroupHeartbeat(joined) = self.call(1, consumer_heartbeat) else {
                    panic!("unexpected response type")
                };
                assert_eq!(joined.error_code, 0, "{joined:?}");
                epoch = joined.member_epoch;
                assigned = joined.assignment.is_some_and(|all| !all.topic_partitions.is_empty());
                self.c.run(Duration::from_millis(100));
            }
            if member == MEMBER {
                self.share_epoch = epoch;
            }
        }
        // The group starts at the log end offset, so these are its first records.
        for (member, epoch) in [(MEMBER, 0), (OTHER, 0), (MEMBER, 1)] {
            if (member, epoch) == (MEMBER, 1) {
                self.c.produce("t", 0, "d");
            }
            let connection = if member == OTHER { self.bad } else { self.good };
            let fetch = self.share_fetch(member, epoch);
            send_and_wait(&mut self.c, connection, 1, fetch);
        }
    }

    fn share_fetch(&self, member: &str, epoch: i32) -> ShareFetchRequest {
        let partition = FetchPartition::default().with_partition_index(0);
        let topic =
            FetchTopic::default().with_topic_id(self.c.topic_id("t")).with_partitions(vec![partition]);
        ShareFetchRequest::default()
            .with_group_id(Some(group(SHARE)))
            .with_member_id(Some(s(member)))
            .with_share_session_epoch(epoch)
            .with_max_wait_ms(500)
            .with_min_bytes(1)
            .with_max_bytes(1 << 20)
            .with_max_records(500)
            .with_batch_size(500)
            .with_topics(vec![topic])
    }

    fn acknowledge(&self, member: &str, epoch: i32, offset: i64, kind: i8) -> ShareAcknowledgeRequest {
        let batch = AcknowledgementBatch::default()
            .with_first_offset(offset)
            .with_last_offset(offset)
            .with_acknowledge_types(vec![kind]);
        let partition =
            AcknowledgePartition::default().with_partition_index(0).with_acknowledgement_batches(vec![batch]);
        let topic =
            AcknowledgeTopic::default().with_topic_id(self.c.topic_id("t")).with_partitions(vec![partition]);
        ShareAcknowledgeRequest::default()
            .with_group_id(Some(group(SHARE)))
            .with_member_id(Some(s(member)))
            .with_share_session_epoch(epoch)
            .with_topics(vec![topic])
    }

    fn begin_transaction(&mut self) {
        let init = InitProducerIdRequest::default()
            .with_transactional_id(Some(tid()))
            .with_transaction_timeout_ms(60_000)
            .with_producer_id(ProducerId(-1))
            .with_producer_epoch(-1);
        let ResponseKind::InitProducerId(initialized) = self.call(4, init) else {
            panic!("unexpected response type")
        };
        assert_eq!(initialized.error_code, 0, "{initialized:?}");
        self.producer = (initialized.producer_id, initialized.producer_epoch);
        let add = self.add(TXN, self.producer);
        let added = format!("{:?}", self.call(3, add));
        assert!(added.contains("error_code: 0"), "{added}");
        let offsets = AddOffsetsToTxnRequest::default()
            .with_transactional_id(tid())
            .with_producer_id(self.producer.0)
            .with_producer_epoch(self.producer.1)
            .with_group_id(group(CLASSIC));
        let added = format!("{:?}", self.call(3, offsets));
        assert!(added.contains("error_code: 0"), "{added}");
        let produced = self.call(9, self.transactional("x", self.producer, 0));
        assert!(format!("{produced:?}").contains("error_code: 0"), "{produced:?}");
    }

    fn add(&self, id: &str, producer: (ProducerId, i16)) -> AddPartitionsToTxnRequest {
        let topic = AddPartitionsToTxnTopic::default().with_name(topic_name("t")).with_partitions(vec![0]);
        AddPartitionsToTxnRequest::default()
            .with_v3_and_below_transactional_id(TransactionalId(s(id)))
            .with_v3_and_below_producer_id(producer.0)
            .with_v3_and_below_producer_epoch(producer.1)
            .with_v3_and_below_topics(vec![topic])
    }

    fn end(&self, producer: (ProducerId, i16)) -> EndTxnRequest {
        EndTxnRequest::default()
            .with_transactional_id(tid())
            .with_producer_id(producer.0)
            .with_producer_epoch(producer.1)
            .with_committed(true)
    }

    fn transactional(&self, value: &str, producer: (ProducerId, i16), sequence: i32) -> ProduceRequest {
        let mut batch = BatchBuilder::new().producer(producer.0.0, producer.1, sequence).transactional();
        batch.push(1_700_000_000_000, Some(b"key"), Some(value.as_bytes()), &[]);
        produce("t", batch).with_transactional_id(Some(tid()))
    }

    fn commit(&self, of: &str, metadata: &str) -> OffsetCommitRequest {
        let (generation, member) = match of {
            CLASSIC => (self.generation, self.member.clone()),
            _ => (self.epoch, s(MEMBER)),
        };
        let partition = OffsetCommitRequestPartition::default()
            .with_partition_index(0)
            .with_committed_offset(1)
            .with_committed_metadata(Some(s(metadata)));
        let topic =
            OffsetCommitRequestTopic::default().with_name(topic_name("t")).with_partitions(vec![partition]);
        OffsetCommitRequest::default()
            .with_group_id(group(of))
            .with_generation_id_or_member_epoch(generation)
            .with_member_id(member)
            .with_group_instance_id(None)
            .with_topics(vec![topic])
    }

    fn commit_in_transaction(&self, metadata: &str, generation: i32) -> TxnOffsetCommitRequest {
        let partition = TxnOffsetCommitRequestPartition::default()
            .with_partition_index(0)
            .with_committed_offset(2)
            .with_committed_metadata(Some(s(metadata)));
        let topic = TxnOffsetCommitRequestTopic::default()
            .with_name(topic_name("t"))
            .with_partitions(vec![partition]);
        TxnOffsetCommitRequest::default()
            .with_transactional_id(tid())
            .with_group_id(group(CLASSIC))
            .with_producer_id(self.producer.0)
            .with_producer_epoch(self.producer.1)
            .with_generation_id_or_member_epoch(generation)
            .with_member_id(self.member.clone())
            .with_group_instance_id(None)
            .with_topics(vec![topic])
    }

    fn heartbeat(&self, generation: i32) -> HeartbeatRequest {
        HeartbeatRequest::default()
            .with_group_id(group(CLASSIC))
            .with_generation_id(generation)
            .with_member_id(self.member.clone())
    }

    /// Sends a request and records its outcome.
    fn record(&mut self, version: i16, request: impl Into<Request>) {
        let response = send_and_wait(&mut self.c, self.good, version, request);
        self.transcript.push(format!("{response:?}"));
    }

    /// Runs the follow-up requests of every client, recording the cluster's state along the way.
    fn run_follow_up(&mut self) {
        self.record_state();
        self.record(4, self.heartbeat(self.generation));
        let epoch = self.epoch;
        self.record(
            1,
            self.consumer_heartbeat(epoch).with_topic_partitions(Some(vec![
                Owned::default().with_topic_id(self.c.topic_id("t")).with_partitions(vec![0]),
            ])),
        );
        self.record(1, share_heartbeat(MEMBER, self.share_epoch));
        self.record(8, self.commit(CLASSIC, "next"));
        self.record(9, self.commit(CONSUMER, "next"));
        self.record(3, self.commit_in_transaction("next", self.generation));
        self.record(9, self.transactional("y", self.producer, 1));
        self.record(1, self.acknowledge(MEMBER, 2, 3, 1));
        self.record(1, self.share_fetch(MEMBER, 3));
        let mut plain = BatchBuilder::new();
        plain.push(1_700_000_000_000, Some(b"key"), Some(b"plain"), &[]);
        self.record(9, produce("k", plain));
        self.record_state();
        self.record(3, self.end(self.producer));
        self.c.run(Duration::from_secs(5));
        self.record_state();
        // Let sessions, locks and transactions expire.
        self.c.run(Duration::from_secs(170));
        self.record_state();
        let snapshot = self.c.world.snapshot();
        self.transcript.push(format!("{:#?} {:#?}", snapshot.partitions, snapshot.groups));
        for topic in ["t", "k"] {
            self.transcript.push(format!("{:?}", self.c.world.stored_log(klamm_common::NodeId(1), topic, 0)));
        }
    }

    fn record_state(&mut self) {
        let all = [CLASSIC, CONSUMER, SHARE].map(group);
        self.record(5, DescribeGroupsRequest::default().with_groups(vec![all[0].clone()]));
        self.record(1, ConsumerGroupDescribeRequest::default().with_group_ids(vec![all[1].clone()]));
        self.record(1, ShareGroupDescribeRequest::default().with_group_ids(vec![all[2].clone()]));
        let positions = all[..2].iter().map(|id| {
            OffsetFetchRequestGroup::default()
                .with_group_id(id.clone())
                .with_member_id(None)
                .with_member_epoch(-1)
                .with_topics(None)
        });
        self.record(9, OffsetFetchRequest::default().with_groups(positions.collect()));
        let topic = DescribeShareGroupOffsetsRequestTopic::default()
            .with_topic_name(topic_name("t"))
            .with_partitions(vec![0]);
        let shared = DescribeShareGroupOffsetsRequestGroup::default()
            .with_group_id(all[2].clone())
            .with_topics(Some(vec![topic]));
        self.record(0, DescribeShareGroupOffsetsRequest::default().with_groups(vec![shared]));
        self.record(0, DescribeTransactionsRequest::default().with_transactional_ids(vec![tid()]));
        let topic = TopicRequest::default().with_name(topic_name("t")).with_partition_indexes(vec![0]);
        self.record(0, DescribeProducersRequest::default().with_topics(vec![topic]));
    }
}

fn share_heartbeat(member: &str, epoch: i32) -> ShareGroupHeartbeatRequest {
    ShareGroupHeartbeatRequest::default()
        .with_group_id(group(SHARE))
        .with_member_id(s(member))
        .with_member_epoch(epoch)
        .with_rack_id(None)
        .with_subscribed_topic_names(None)
}

fn produce(topic: &'static str, batch: BatchBuilder) -> ProduceRequest {
    let records = batch.build().expect("an uncompressed batch").to_bytes();
    let data = PartitionProduceData::default().with_index(0).with_records(Some(records));
    let topic = TopicProduceData::default().with_name(TopicName(s(topic))).with_partition_data(vec![data]);
    ProduceRequest::default()
        .with_transactional_id(None)
        .with_acks(-1)
        .with_timeout_ms(5_000)
        .with_topic_data(vec![topic])
}

/// A function that builds a request and returns it with its version.
type RequestBuilder = fn(&Fixture) -> (i16, Request);
/// A description, the request builder, and the expected error.
type InvalidCase = (&'static str, RequestBuilder, ErrorCode);

const INVALID_CASES: &[InvalidCase] = &[
    (
        "oversized offset metadata",
        |s| (8, s.commit(CLASSIC, LARGE).into()),
        ErrorCode::OffsetMetadataTooLarge,
    ),
    (
        "oversized offset metadata, with the consumer protocol",
        |s| (9, s.commit(CONSUMER, LARGE).into()),
        ErrorCode::OffsetMetadataTooLarge,
    ),
    (
        "oversized offset metadata, in a transaction",
        |s| (3, s.commit_in_transaction(LARGE, s.generation).into()),
        ErrorCode::OffsetMetadataTooLarge,
    ),
    (
        "an unknown assignor",
        |s| (1, s.consumer_heartbeat(s.epoch).with_server_assignor(Some("best".into())).into()),
        ErrorCode::UnsupportedAssignor,
    ),
    (
        "an invalid regular expression",
        |s| (1, s.consumer_heartbeat(s.epoch).with_subscribed_topic_regex(Some("t(".into())).into()),
        ErrorCode::InvalidRegularExpression,
    ),
    (
        "a member without a rebalance timeout",
        |s| {
            let join = s.consumer_heartbeat(0).with_member_id("TmV3TWVtYmVyT2ZHcm91cA".into());
            let join = join.with_subscribed_topic_names(Some(vec![topic_name("t")]));
            (1, join.with_topic_partitions(Some(Vec::new())).with_rebalance_timeout_ms(-1).into())
        },
        ErrorCode::InvalidRequest,
    ),
    (
        "a negative session timeout",
        |_| {
            let protocol = JoinGroupRequestProtocol::default().with_name("range".into());
            let join = JoinGroupRequest::default()
                .with_group_id(group(CLASSIC))
                .with_session_timeout_ms(-1)
                .with_protocol_type("consumer".into())
                .with_protocols(vec![protocol]);
            (3, join.into())
        },
        ErrorCode::InvalidSessionTimeout,
    ),
    (
        "a negative transaction timeout",
        |_| {
            let init = InitProducerIdRequest::default()
                .with_transactional_id(Some(tid()))
                .with_transaction_timeout_ms(-1)
                .with_producer_id(ProducerId(-1))
                .with_producer_epoch(-1);
            (4, init.into())
        },
        ErrorCode::InvalidTransactionTimeout,
    ),
    (
        "a heartbeat with a future generation",
        |s| (4, s.heartbeat(s.generation + 1).into()),
        ErrorCode::IllegalGeneration,
    ),
    (
        "a commit with a future generation",
        |s| (8, s.commit(CLASSIC, "").with_generation_id_or_member_epoch(s.generation + 1).into()),
        ErrorCode::IllegalGeneration,
    ),
    (
        "a transactional commit with a future generation",
        |s| (3, s.commit_in_transaction("", s.generation + 1).into()),
        ErrorCode::IllegalGeneration,
    ),
    (
        "LeaveGroup from an unknown member",
        |_| {
            let leave =
                LeaveGroupRequest::default().with_group_id(group(CLASSIC)).with_member_id("who".into());
            (2, leave.into())
        },
        ErrorCode::UnknownMemberId,
    ),
    (
        "a heartbeat with a future member epoch",
        |s| (1, s.consumer_heartbeat(s.epoch + 7).into()),
        ErrorCode::FencedMemberEpoch,
    ),
    (
        "a commit with a future member epoch",
        |s| (9, s.commit(CONSUMER, "").with_generation_id_or_member_epoch(s.epoch + 7).into()),
        ErrorCode::StaleMemberEpoch,
    ),
    (
        "a share heartbeat with a future member epoch",
        |s| (1, share_heartbeat(MEMBER, s.share_epoch + 7).into()),
        ErrorCode::FencedMemberEpoch,
    ),
    (
        "a future share session epoch",
        |s| (1, s.acknowledge(OTHER, 7, 3, 1).into()),
        ErrorCode::InvalidShareSessionEpoch,
    ),
    (
        "a future leader epoch",
        |_| {
            let partition = OffsetForLeaderPartition::default()
                .with_partition(0)
                .with_current_leader_epoch(7)
                .with_leader_epoch(0);
            let topic =
                OffsetForLeaderTopic::default().with_topic(topic_name("t")).with_partitions(vec![partition]);
            (
                4,
                OffsetForLeaderEpochRequest::default()
                    .with_replica_id((-1).into())
                    .with_topics(vec![topic])
                    .into(),
            )
        },
        ErrorCode::UnknownLeaderEpoch,
    ),
    (
        "an acknowledgement of another member's record",
        |s| (1, s.acknowledge(OTHER, 1, 3, 1).into()),
        ErrorCode::InvalidRecordState,
    ),
    (
        "an acknowledgement of a record that was never acquired",
        |s| (1, s.acknowledge(OTHER, 1, 1_000, 1).into()),
        ErrorCode::InvalidRequest,
    ),
    (
        "an unknown acknowledgement type",
        |s| (1, s.acknowledge(OTHER, 1, 3, 9).into()),
        ErrorCode::InvalidRequest,
    ),
    (
        "EndTxn from another producer",
        |s| (3, s.end((ProducerId(s.producer.0.0 + 1), s.producer.1)).into()),
        ErrorCode::InvalidProducerIdMapping,
    ),
    (
        "EndTxn with a future epoch",
        |s| (3, s.end((s.producer.0, s.producer.1 + 1)).into()),
        ErrorCode::ProducerFenced,
    ),
    (
        "AddPartitionsToTxn from another producer",
        |s| (3, s.add(TXN, (ProducerId(s.producer.0.0 + 1), s.producer.1)).into()),
        ErrorCode::InvalidProducerIdMapping,
    ),
    (
        "an unknown transactional ID",
        |s| (3, s.add("nobody", s.producer).into()),
        ErrorCode::InvalidProducerIdMapping,
    ),
    (
        "records with an unallocated producer ID",
        |s| (9, s.transactional("forged", (ProducerId(s.producer.0.0 + 500), 0), 0).into()),
        ErrorCode::InvalidProducerIdMapping,
    ),
    (
        "records with an out-of-order sequence",
        |s| (9, s.transactional("forged", s.producer, 7).into()),
        ErrorCode::OutOfOrderSequenceNumber,
    ),
    (
        "a record without a key in a compacted topic",
        |_| {
            let mut batch = BatchBuilder::new();
            batch.push(1_700_000_000_000, None, Some(b"value"), &[]);
            (9, produce("k", batch).into())
        },
        ErrorCode::InvalidRecord,
    ),
];

/// Offset metadata that exceeds this cluster's limit.
const LARGE: &str = "0123456789012345678901234567890123456789012345678901234567890123456789\
                     0123456789012345678901234567890123456789012345678901234567890123456789";

#[test]
fn rejected_requests_have_no_side_effects() {
    let mut baseline = Fixture::new();
    baseline.run_follow_up();
    for (what, request, error) in INVALID_CASES {
        let mut fixture = Fixture::new();
        let (version, request) = request(&fixture);
        let bad = fixture.bad;
        let outcome = format!("{:?}", send_and_wait(&mut fixture.c, bad, version, request));
        let has_error = |end| outcome.contains(&format!("error_code: {}{end}", error.code()));
        assert!(has_error(',') || has_error(' '), "{what}: expected {error}, got {outcome}");
        fixture.run_follow_up();
        for (at, (actual, expected)) in fixture.transcript.iter().zip(&baseline.transcript).enumerate() {
            assert_eq!(actual, expected, "{what}: response {at}");
        }
    }
}

#[test]
fn comparison_detects_accepted_requests() {
    let mut baseline = Fixture::new();
    baseline.run_follow_up();
    let accepted: [(&str, RequestBuilder); 4] = [
        ("a commit", |s| (8, s.commit(CLASSIC, "other").into())),
        ("a transaction's end", |s| (3, s.end(s.producer).into())),
        ("an acknowledgement", |s| (1, s.acknowledge(MEMBER, 2, 3, 1).into())),
        ("a member that leaves", |s| (1, s.consumer_heartbeat(-1).into())),
    ];
    for (what, request) in accepted {
        let mut fixture = Fixture::new();
        let (version, request) = request(&fixture);
        let connection = if what == "an acknowledgement" { fixture.good } else { fixture.bad };
        send_and_wait(&mut fixture.c, connection, version, request);
        fixture.run_follow_up();
        assert_ne!(fixture.transcript, baseline.transcript, "{what}");
    }
}
