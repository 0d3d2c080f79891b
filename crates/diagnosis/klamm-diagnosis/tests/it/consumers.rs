//! Findings about consumers.

use klamm_common::{NodeId, TopicPartition};
use klamm_diagnosis::FindingKind::{
    CommitRejected, ConsumerStuck, LagLeft, MemberEvicted, RecordLost, RecordsRedelivered, RecordsSkipped,
};
use klamm_diagnosis::Severity::{Error, Note, Warning};
use klamm_wire::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use klamm_wire::messages::fetch_request::{FetchPartition, FetchTopic};
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::{DeleteRecordsRequest, FetchRequest, ListOffsetsRequest};
use klamm_wire::{ApiKey, ErrorCode, Request, Response};
use klamm_world::fault::{ClusterFault, RequestAction};

use crate::harness::{Harness, Member, TOPIC, topic};
use crate::producers::hold_replication;

/// Returns a cluster with three records, and a member of `billing` that has fetched them.
fn fetched() -> (Harness, Member) {
    let mut cluster = Harness::new();
    cluster.fill(&["a", "b", "c"]);
    let member = cluster.join("billing-1", "billing");
    cluster.resume(&member, 0);
    (cluster, member)
}

#[test]
fn redelivery_is_found_although_an_incremental_fetch_omits_the_partition() {
    let mut cluster = Harness::new();
    cluster.fill(&["a", "b"]);
    let (member, reader) = (cluster.join("billing-1", "billing"), cluster.connect("billing-1", 1));
    cluster.look_up(&member);
    let partition = FetchPartition::default().with_partition_max_bytes(1 << 20);
    let topics = vec![FetchTopic::default().with_topic(topic()).with_partitions(vec![partition])];
    let full = FetchRequest::default().with_session_epoch(0).with_topics(topics);
    let Some(Response::Fetch(response)) = cluster.call(reader, 11, Request::Fetch(full)) else { panic!() };
    cluster.on_next(ApiKey::OffsetCommit, RequestAction::Error(ErrorCode::RebalanceInProgress));
    cluster.commit(&member, 1);

    cluster.look_up(&member);
    let incremental = FetchRequest::default().with_session_id(response.session_id).with_session_epoch(1);
    cluster.call(reader, 11, Request::Fetch(incremental));
    cluster.commit(&member, 2);
    cluster.expect([(RecordsRedelivered, Warning), (CommitRejected, Note)]);
}

#[test]
fn seek_below_the_committed_offset_is_a_redelivery() {
    let mut cluster = Harness::new();
    cluster.fill(&["a", "b"]);
    let member = cluster.join("billing-1", "billing");
    let reader = cluster.resume(&member, 0);
    cluster.commit(&member, 1);
    cluster.fetch(reader, 2);
    cluster.fetch(reader, 0);
    let [finding] = cluster.expect([(RecordsRedelivered, Note)]);
    assert_eq!(finding.offsets, [0]);
}

#[test]
fn offset_reset_of_a_stopped_group_is_not_lag() {
    let (mut cluster, member) = fetched();
    cluster.commit(&member, 3);
    cluster.leave(&member);
    let admin = Member { client: cluster.connect("admin", 3), id: "".into(), generation: -1, ..member };
    assert_eq!(cluster.commit(&admin, 0), 0);
    cluster.expect([]);
}

/// Sends a fetch that waits for records.
fn long_poll(cluster: &mut Harness, member: &Member, offset: i64) {
    cluster.look_up(member);
    let partition = FetchPartition::default().with_fetch_offset(offset).with_partition_max_bytes(1 << 20);
    let topics = vec![FetchTopic::default().with_topic(topic()).with_partitions(vec![partition])];
    let request = FetchRequest::default().with_min_bytes(1).with_max_wait_ms(5_000).with_topics(topics);
    let reader = cluster.connect("billing-1", 1);
    assert!(cluster.call(reader, 11, Request::Fetch(request)).is_none());
}

#[test]
fn record_that_arrives_after_the_group_has_left_is_neither_lag_nor_redelivered() {
    let (mut cluster, first) = fetched();
    cluster.commit(&first, 3);
    long_poll(&mut cluster, &first, 3);
    cluster.leave(&first);
    cluster.fill(&["d"]);
    cluster.expect([]);

    let second = cluster.join("billing-2", "billing");
    cluster.resume(&second, 0);
    cluster.expect([]);
}

#[test]
fn rejected_commit_redelivers_only_the_records_that_it_covered() {
    let (mut cluster, first) = fetched();
    cluster.commit(&first, 1);
    cluster.on_next(ApiKey::OffsetCommit, RequestAction::Error(ErrorCode::RebalanceInProgress));
    cluster.commit(&first, 2);
    cluster.expect([(CommitRejected, Warning)]);
    cluster.leave(&first);
    let [lag, _] = cluster.expect([(LagLeft, Warning), (CommitRejected, Warning)]);
    assert_eq!(
        lag.message,
        "group billing stopped without committing 2 records of orders-0 at offsets 1 and 2"
    );

    let second = cluster.join("billing-2", "billing");
    cluster.resume(&second, 0);
    cluster.commit(&second, 3);
    let [finding, _] = cluster.expect([(RecordsRedelivered, Warning), (CommitRejected, Note)]);
    assert_eq!(finding.message, "billing-2 in group billing fetched 1 record of orders-0 at offset 1 again");
    assert_eq!(
        finding.cause.unwrap(),
        "the commit of offset 2 by billing-1 failed with REBALANCE_IN_PROGRESS"
    );
    assert_eq!((finding.group.as_deref(), finding.fault.unwrap().id), (Some("billing"), Some(0)));
}

#[test]
fn prefetched_records_and_normal_shutdown_are_notes() {
    let (mut cluster, first) = fetched();
    cluster.commit(&first, 1);
    cluster.expect([]);
    cluster.leave(&first);
    cluster.expect([(LagLeft, Note)]);
    let second = cluster.join("billing-1", "billing");
    cluster.resume(&second, 0);
    cluster.commit(&second, 3);
    cluster.leave(&second);
    cluster.fill(&["after the shutdown"]);
    let [finding] = cluster.expect([(RecordsRedelivered, Note)]);
    assert_eq!(finding.breaks, None);
}

#[test]
fn verification_consumers_with_the_same_client_id_are_no_findings() {
    let (mut cluster, member) = fetched();
    cluster.commit(&member, 3);
    for _ in 0..6 {
        let standalone = cluster.connect("billing-1", 1);
        cluster.fetch(standalone, 0);
        cluster.disconnect(standalone);
    }
    let other = cluster.join("billing-1", "verify");
    cluster.resume(&other, 0);
    cluster.leave(&other);
    cluster.expect([]);
    for _ in 0..6 {
        let again = cluster.join("billing-1", "verify");
        cluster.resume(&again, 0);
        cluster.leave(&again);
    }
    cluster.expect([(RecordsRedelivered, Note)]);
}

#[test]
fn eviction_is_linked_to_its_fault_and_explains_the_redelivery() {
    let (mut cluster, _) = fetched();
    cluster.inject(ClusterFault::ExpireMember { group: "billing".into(), member: "billing-1".into() });
    let second = cluster.join("billing-2", "billing");
    cluster.resume(&second, 0);
    let [redelivered, evicted] = cluster.expect([(RecordsRedelivered, Warning), (MemberEvicted, Warning)]);
    assert!(!evicted.fix.contains("clock"), "{evicted}");
    assert_eq!(evicted.message, "billing-1 was evicted from group billing");
    assert_eq!((evicted.fault.unwrap().id, redelivered.fault.unwrap().id), (Some(0), Some(0)));
    assert_eq!(redelivered.offsets, [0, 1, 2]);
}

#[test]
fn session_expiry_after_the_client_exited_is_a_note() {
    let (mut cluster, member) = fetched();
    cluster.commit(&member, 3);
    cluster.disconnect(member.client);
    cluster.advance(61_000);
    cluster.expect([(MemberEvicted, Note)]);
}

#[test]
fn reset_to_latest_is_an_error_only_for_records_since_the_subscription() {
    let mut cluster = Harness::new();
    cluster.fill(&["old"]);
    let first = cluster.join("billing-1", "billing");
    cluster.resume(&first, 1);
    cluster.leave(&first);
    cluster.expect([(RecordsSkipped, Note)]);
    cluster.fill(&["new"]);
    let second = cluster.join("billing-1", "billing");
    cluster.resume(&second, 2);
    let [finding, _] = cluster.expect([(RecordsSkipped, Error), (RecordsSkipped, Note)]);
    assert_eq!((finding.offsets, finding.record.as_deref()), (vec![1], Some("value=new")));
}

#[test]
fn commit_past_the_fetched_records_skips_one() {
    let (mut cluster, first) = fetched();
    cluster.commit(&first, 4);
    cluster.leave(&first);
    cluster.fill(&["d", "e"]);
    let second = cluster.join("billing-1", "billing");
    cluster.resume(&second, 0);
    let [finding] = cluster.expect([(RecordsSkipped, Error)]);
    assert_eq!(finding.message, "billing-1 in group billing skipped 1 record of orders-0 at offset 3");
}

#[test]
fn consumer_that_commits_for_another_group_is_not_told_to_start_at_the_earliest_offset() {
    let (mut cluster, first) = fetched();
    cluster.commit(&Member { client: first.client, group: "biling", id: "".into(), generation: -1 }, 3);
    cluster.leave(&first);
    cluster.fill(&["d"]);
    let second = cluster.join("billing-1", "billing");
    cluster.look_up(&second);
    let reader = cluster.connect("billing-1", 1);
    let partitions = vec![ListOffsetsPartition::default().with_timestamp(-1)];
    let topics = vec![ListOffsetsTopic::default().with_name(topic()).with_partitions(partitions)];
    let request = ListOffsetsRequest::default().with_replica_id((-1).into()).with_topics(topics);
    cluster.call(reader, 4, Request::ListOffsets(request));
    cluster.fetch(reader, 4);
    let explanation = cluster.analyze().explanation();
    assert_eq!(explanation.matches("[records-skipped]").count(), 1, "{explanation}");
    assert!(!explanation.contains("auto.offset.reset"), "{explanation}");
    assert!(explanation.contains("biling has never had a member, but has commits for 3"), "{explanation}");
}

/// Returns a cluster whose log starts at offset 4, and a member of a group that committed 3.
fn deleted_before_fetch() -> (Harness, Member) {
    let (mut cluster, first) = fetched();
    cluster.commit(&first, 3);
    cluster.leave(&first);
    cluster.fill(&["d", "e"]);
    let partitions = vec![DeleteRecordsPartition::default().with_offset(4)];
    let topics = vec![DeleteRecordsTopic::default().with_name(topic()).with_partitions(partitions)];
    let admin = cluster.connect("admin", 1);
    cluster.call(admin, 1, Request::DeleteRecords(DeleteRecordsRequest::default().with_topics(topics)));
    let second = cluster.join("billing-1", "billing");
    (cluster, second)
}

#[test]
fn records_deleted_before_they_were_fetched_are_skipped() {
    let (mut cluster, member) = deleted_before_fetch();
    let reader = cluster.resume(&member, 0);
    cluster.fetch(reader, 4);
    let [finding] = cluster.expect([(RecordsSkipped, Error)]);
    assert_eq!((finding.offsets, finding.record.as_deref()), (vec![3], Some("value=d")));
}

#[test]
fn deleted_records_are_skipped_by_a_consumer_that_checks_the_log_start_before_it_fetches() {
    let (mut cluster, member) = deleted_before_fetch();
    cluster.look_up(&member);
    let reader = cluster.connect("billing-1", 1);
    let partitions = vec![ListOffsetsPartition::default().with_timestamp(-2)];
    let topics = vec![ListOffsetsTopic::default().with_name(topic()).with_partitions(partitions)];
    let request = ListOffsetsRequest::default().with_replica_id((-1).into()).with_topics(topics);
    cluster.call(reader, 4, Request::ListOffsets(request));
    cluster.fetch(reader, 4);
    let [finding] = cluster.expect([(RecordsSkipped, Error)]);
    assert_eq!(finding.offsets, [3]);
}

#[test]
fn consumer_that_follows_a_failover_is_no_finding() {
    let (mut cluster, member) = fetched();
    cluster.crash_leader();
    cluster.fill(&["d"]);
    let reader = cluster.connect("billing-1", 2);
    cluster.fetch(reader, 3);
    cluster.commit(&member, 4);
    cluster.leave(&member);
    cluster.expect([]);
}

#[test]
fn consumer_is_stuck_until_it_commits_past_the_record() {
    let (mut cluster, member) = fetched();
    cluster.commit(&member, 1);
    let reader = cluster.resume(&member, 0);
    for _ in 0..3 {
        cluster.fetch(reader, 3);
        cluster.fetch(reader, 1);
    }
    let [finding, _] = cluster.expect([(ConsumerStuck, Warning), (RecordsRedelivered, Note)]);
    assert_eq!(finding.message, "billing-1 fetched offset 1 of orders-0 5 times");
    cluster.commit(&member, 3);
    cluster.expect([(RecordsRedelivered, Note)]);
}

#[test]
fn repeated_seek_without_commits_is_a_note_after_a_normal_shutdown() {
    let mut cluster = Harness::new();
    cluster.fill(&["a"]);
    let member = cluster.join("billing-1", "billing");
    let reader = cluster.resume(&member, 0);
    for _ in 0..4 {
        cluster.fetch(reader, 0);
    }
    cluster.expect([(ConsumerStuck, Warning)]);
    cluster.leave(&member);
    cluster.expect([(ConsumerStuck, Note)]);
}

#[test]
fn polling_at_the_log_end_is_not_stuck() {
    let (mut cluster, member) = fetched();
    cluster.commit(&member, 3);
    let reader = cluster.resume(&member, 0);
    for _ in 0..6 {
        cluster.fetch(reader, 3);
    }
    cluster.expect([]);
}

#[test]
fn consumer_that_ignores_a_truncation_skips_the_new_records() {
    let skipped = &[RecordLost, RecordsSkipped][..];
    // The last consumer has asked the new leader for the end of its log before it fetches.
    for (positions, expected) in
        [([2, 2], skipped), ([2, 1], &[RecordLost]), ([1, 1], &[RecordLost]), ([3, 3], skipped)]
    {
        let mut cluster = Harness::new();
        cluster.fill(&["a"]);
        hold_replication(&mut cluster);
        let shop = cluster.connect("shop", 1);
        cluster.produce(shop, 1, &["b"]);
        // Broker 2 drops out of the ISR, so the record becomes visible without it.
        cluster.advance(50_000);
        let member = cluster.join("billing-1", "billing");
        cluster.resume(&member, 0);
        let partition = TopicPartition::new(TOPIC, 0);
        cluster.inject(ClusterFault::SetIsr { partition, isr: vec![NodeId(1), NodeId(2)] });
        cluster.crash_leader();
        cluster.fill(&["c", "d"]);
        let reader = cluster.connect("billing-1", 2);
        for position in positions {
            cluster.fetch(reader, position);
        }
        let analysis = cluster.analyze();
        assert_eq!(analysis.at_least(Warning).map(|it| it.kind).collect::<Vec<_>>(), expected, "{analysis}");
    }
}

#[test]
fn consumer_that_repeats_a_fetch_at_the_new_leader_stays_in_its_group() {
    let mut cluster = Harness::new();
    cluster.fill(&["a"]);
    let member = cluster.join("billing-1", "billing");
    cluster.resume(&member, 0);
    cluster.crash_leader();
    let reader = cluster.connect("billing-1", 2);
    cluster.fetch(reader, 0);
    let facts = cluster.analyze().facts.join("\n");
    assert!(facts.contains("billing fetched 1 of the 1 record in orders"), "{facts}");
    let readers =
        cluster.world.history().readers_of(&cluster.world, &klamm_common::TopicPartition::new(TOPIC, 0));
    let billing = vec![klamm_history::Reader::Group("billing".into())];
    assert_eq!(Vec::from_iter(readers.connections.iter().map(|reach| &reach.readers)), [&billing, &billing]);
}

#[test]
fn reset_by_the_console_or_an_admin_client_is_a_note() {
    for admin in ["klamm", "admin"] {
        let (mut cluster, first) = fetched();
        cluster.commit(&first, 3);
        cluster.leave(&first);
        let client = cluster.connect(admin, 3);
        cluster.commit(&Member { client, group: "billing", id: "".into(), generation: -1 }, 2);
        let second = cluster.join("billing-1", "billing");
        cluster.resume(&second, 0);
        let [finding] = cluster.expect([(RecordsRedelivered, Note)]);
        assert_eq!(finding.offsets, [2]);
    }
}

#[test]
fn reset_after_an_injected_error_is_not_blamed_on_a_deletion() {
    let mut cluster = Harness::new();
    cluster.fill(&["a"]);
    let member = cluster.join("billing-1", "billing");
    let reader = cluster.resume(&member, 0);
    cluster.fill(&["b"]);
    cluster.on_next(ApiKey::Fetch, RequestAction::Error(ErrorCode::OffsetOutOfRange));
    cluster.fetch(reader, 1);
    cluster.fetch(reader, 2);
    let [finding] = cluster.expect([(RecordsSkipped, Error)]);
    assert_eq!(
        finding.cause.unwrap(),
        "a fetch failed with OFFSET_OUT_OF_RANGE, and the consumer reset its position to offset 2"
    );
    assert_eq!(finding.fault.unwrap().id, Some(0));
}
