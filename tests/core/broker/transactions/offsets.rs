//! Transactional offset commits with topic IDs (TxnOffsetCommit version 6).

use std::time::Duration;

use klamm_wire::messages::offset_fetch_request::{OffsetFetchRequestGroup, OffsetFetchRequestTopics};
use klamm_wire::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use klamm_wire::messages::{GroupId, OffsetFetchRequest, ProducerId, ResponseKind, TxnOffsetCommitRequest};
use klamm_wire::{ErrorCode, Uuid};

use super::requests::{Producer, coordinator, end_as, error, init, s, tid};
use crate::cluster::{Cluster, topic_name};
use crate::share_groups::group_coordinator;

const NOWHERE: Uuid = Uuid::from_u128(77);

fn topic(id: Uuid, partitions: &[i32]) -> TxnOffsetCommitRequestTopic {
    let partitions = partitions.iter().map(|index| {
        TxnOffsetCommitRequestPartition::default()
            .with_partition_index(*index)
            .with_committed_offset(7)
            .with_committed_leader_epoch(-1)
    });
    TxnOffsetCommitRequestTopic::default().with_topic_id(id).with_partitions(partitions.collect())
}

/// Builds a commit for the group `g`.
fn commit(producer: Producer, topics: Vec<TxnOffsetCommitRequestTopic>) -> TxnOffsetCommitRequest {
    TxnOffsetCommitRequest::default()
        .with_transactional_id(tid("T"))
        .with_producer_id(ProducerId(producer.0))
        .with_producer_epoch(producer.1)
        .with_group_id(GroupId(s("g")))
        .with_topics(topics)
}

/// Sends a commit and returns each partition's error code.
fn commit_errors(c: &mut Cluster, at: i32, request: TxnOffsetCommitRequest) -> Vec<(Uuid, i32, ErrorCode)> {
    let ResponseKind::TxnOffsetCommit(response) = c.call(at, 6, request) else {
        panic!("unexpected response type")
    };
    let errors = response.topics.iter().flat_map(|topic| {
        topic.partitions.iter().map(|p| (topic.topic_id, p.partition_index, error(p.error_code)))
    });
    errors.collect()
}

fn committed(c: &mut Cluster, at: i32) -> i64 {
    let topic =
        OffsetFetchRequestTopics::default().with_name(topic_name("t")).with_partition_indexes(vec![0]);
    let group =
        OffsetFetchRequestGroup::default().with_group_id(GroupId(s("g"))).with_topics(Some(vec![topic]));
    let request = OffsetFetchRequest::default().with_groups(vec![group]);
    let ResponseKind::OffsetFetch(response) = c.call(at, 9, request) else {
        panic!("unexpected response type")
    };
    response.groups[0].topics[0].partitions[0].committed_offset
}

#[test]
fn txn_offset_commit_resolves_topic_ids() {
    let mut c = Cluster::start(3, &[]);
    c.create_topic("t", 2, 3, &[]);
    let t = c.topic_id("t");
    let at = group_coordinator(&mut c);
    let transactions = coordinator(&mut c, 1, "T");
    let producer = init(&mut c, transactions, "T");

    // No partition exists, so the request does not reach the coordinators.
    let nothing = commit(producer, vec![topic(NOWHERE, &[0]), topic(t, &[5]), topic(Uuid::nil(), &[0])]);
    assert_eq!(
        commit_errors(&mut c, at, nothing),
        [
            (NOWHERE, 0, ErrorCode::UnknownTopicId),
            (t, 5, ErrorCode::UnknownTopicOrPartition),
            (Uuid::nil(), 0, ErrorCode::UnknownTopicId),
        ]
    );
    let some = commit(producer, vec![topic(NOWHERE, &[0]), topic(t, &[0, 5])]);
    assert_eq!(
        commit_errors(&mut c, at, some),
        [
            (NOWHERE, 0, ErrorCode::UnknownTopicId),
            (t, 5, ErrorCode::UnknownTopicOrPartition),
            (t, 0, ErrorCode::None),
        ]
    );
    assert_eq!(committed(&mut c, at), -1, "the transaction is still open");
    end_as(&mut c, transactions, 5, "T", producer, true).expect("the commit succeeds");
    for _ in 0..100 {
        if committed(&mut c, at) == 7 {
            return;
        }
        c.run(Duration::from_millis(100));
    }
    panic!("the offset is not committed");
}

#[test]
fn commit_to_an_unknown_group_gets_group_id_not_found() {
    let mut c = Cluster::start(1, &[]);
    c.create_topic("t", 1, 1, &[]);
    let t = c.topic_id("t");
    let at = group_coordinator(&mut c);
    let transactions = coordinator(&mut c, 1, "T");
    let producer = init(&mut c, transactions, "T");
    let of_a_member = commit(producer, vec![topic(t, &[0])])
        .with_generation_id_or_member_epoch(3)
        .with_member_id(s("stranger"));
    assert_eq!(commit_errors(&mut c, at, of_a_member), [(t, 0, ErrorCode::GroupIdNotFound)]);
}
