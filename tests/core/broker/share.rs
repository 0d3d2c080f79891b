//! Share consumers, driven by requests: record acquisition, redelivery, and the loss of members,
//! leaders and coordinators.

use std::time::Duration;

use klamm_common::{ConnectionId, EventKind, NodeId, TracePattern};
use klamm_wire::messages::share_acknowledge_request::{
    self as acknowledge, AcknowledgePartition, AcknowledgeTopic,
};
use klamm_wire::messages::share_fetch_request::{self as fetch, FetchPartition, FetchTopic};
use klamm_wire::messages::share_fetch_response::PartitionData;
use klamm_wire::messages::{
    GroupId, ResponseKind, ShareAcknowledgeRequest, ShareAcknowledgeResponse, ShareFetchRequest,
    ShareFetchResponse,
};
use klamm_wire::{BatchBuilder, ErrorCode, Uuid};
use klamm_world::{Command, Input};

use crate::cluster::{Cluster, Sent};
use crate::share_coordinator::{coordinator, initialize, read, s};

/// The default of `group.share.record.lock.duration.ms`.
const LOCK: Duration = Duration::from_secs(30);

pub(crate) fn error(code: i16) -> ErrorCode {
    ErrorCode::from_code(code).expect("a known error code")
}

/// A member of the group `g` that reads partition 0 of a topic from one broker.
pub(crate) struct Member {
    id: &'static str,
    broker: i32,
    pub(crate) connection: ConnectionId,
    topic: Uuid,
    epoch: i32,
}

/// An acknowledgement: first offset, last offset, types.
pub(crate) type Ack<'a> = (i64, i64, &'a [i8]);

impl Member {
    pub(crate) fn new(c: &mut Cluster, id: &'static str, broker: i32) -> Self {
        let connection = c.connect(broker);
        Self { id, broker, connection, topic: c.topic_id(c.topic), epoch: 0 }
    }

    fn request(&mut self, acks: &[Ack<'_>]) -> ShareFetchRequest {
        let batches = acks.iter().map(|(first, last, types)| {
            fetch::AcknowledgementBatch::default()
                .with_first_offset(*first)
                .with_last_offset(*last)
                .with_acknowledge_types(types.to_vec())
        });
        let partition =
            FetchPartition::default().with_partition_index(0).with_acknowledgement_batches(batches.collect());
        let topic = FetchTopic::default().with_topic_id(self.topic).with_partitions(vec![partition]);
        let request = ShareFetchRequest::default()
            .with_group_id(Some(GroupId(s("g"))))
            .with_member_id(Some(s(self.id)))
            .with_share_session_epoch(self.epoch)
            .with_max_wait_ms(500)
            .with_min_bytes(1)
            .with_max_bytes(1 << 20)
            .with_max_records(500)
            .with_batch_size(500)
            .with_topics(vec![topic]);
        self.epoch = if self.epoch < 0 { 0 } else { self.epoch + 1 };
        request
    }

    pub(crate) fn send(&mut self, c: &mut Cluster, acks: &[Ack<'_>]) -> Sent {
        let request = self.request(acks);
        c.send_over(self.connection, 1, request)
    }

    fn fetch_with_acks(&mut self, c: &mut Cluster, acks: &[Ack<'_>]) -> ShareFetchResponse {
        let sent = self.send(c, acks);
        fetched(c, sent)
    }

    /// Fetches once, and returns the acquired records as (first offset, last offset, delivery
    /// count).
    pub(crate) fn fetch(&mut self, c: &mut Cluster) -> Vec<(i64, i64, i16)> {
        let response = self.fetch_with_acks(c, &[]);
        assert_eq!(error(response.error_code), ErrorCode::None);
        acquired(&response)
    }

    /// Waits for a fetch response and returns the acquired records.
    pub(crate) fn received(&self, c: &mut Cluster, sent: Sent) -> Vec<(i64, i64, i16)> {
        acquired(&fetched(c, sent))
    }

    pub(crate) fn acknowledge(&mut self, c: &mut Cluster, acks: &[Ack<'_>]) -> ErrorCode {
        let response = self.acknowledge_at(c, self.epoch, acks);
        if response.error_code != 0 {
            return error(response.error_code);
        }
        self.epoch += 1;
        error(response.responses[0].partitions[0].error_code)
    }

    fn acknowledge_at(&self, c: &mut Cluster, epoch: i32, acks: &[Ack<'_>]) -> ShareAcknowledgeResponse {
        self.send_acknowledge(c, 1, self.acknowledge_request(epoch, acks))
    }

    fn acknowledge_request(&self, epoch: i32, acks: &[Ack<'_>]) -> ShareAcknowledgeRequest {
        let batches = acks.iter().map(|(first, last, types)| {
            acknowledge::AcknowledgementBatch::default()
                .with_first_offset(*first)
                .with_last_offset(*last)
                .with_acknowledge_types(types.to_vec())
        });
        let partition = AcknowledgePartition::default()
            .with_partition_index(0)
            .with_acknowledgement_batches(batches.collect());
        let topic = AcknowledgeTopic::default().with_topic_id(self.topic).with_partitions(vec![partition]);
        ShareAcknowledgeRequest::default()
            .with_group_id(Some(GroupId(s("g"))))
            .with_member_id(Some(s(self.id)))
            .with_share_session_epoch(epoch)
            .with_topics(vec![topic])
    }

    fn send_acknowledge(
        &self,
        c: &mut Cluster,
        version: i16,
        request: ShareAcknowledgeRequest,
    ) -> ShareAcknowledgeResponse {
        let sent = c.send_over(self.connection, version, request);
        c.wait_for("a response", Duration::from_secs(60), |c| c.outcome(sent).is_some());
        let ResponseKind::ShareAcknowledge(response) = c.response(sent) else {
            panic!("unexpected response type")
        };
        response.clone()
    }
}

/// Version 2 features: lock renewal, which requires the `IsRenewAck` flag, and the strict record
/// limit.
impl Member {
    /// Renews locks. Returns the error code and the lock duration.
    fn renew(&mut self, c: &mut Cluster, acks: &[Ack<'_>]) -> (ErrorCode, Duration) {
        let request = self.acknowledge_request(self.epoch, acks).with_is_renew_ack(true);
        let response = self.send_acknowledge(c, 2, request);
        assert_eq!(error(response.error_code), ErrorCode::None);
        self.epoch += 1;
        let lock_ms = response.acquisition_lock_timeout_ms.unsigned_abs();
        let code = error(response.responses[0].partitions[0].error_code);
        (code, Duration::from_millis(lock_ms.into()))
    }

    /// Like [`Member::renew`], using ShareFetch.
    fn renew_with_fetch(&mut self, c: &mut Cluster, acks: &[Ack<'_>]) -> ShareFetchResponse {
        let request = self.request(acks).with_is_renew_ack(true);
        let request = request.with_max_bytes(0).with_min_bytes(0).with_max_records(0).with_max_wait_ms(0);
        let sent = c.send_over(self.connection, 2, request);
        fetched(c, sent)
    }

    /// Fetches at most `records` records.
    fn fetch_strictly(&mut self, c: &mut Cluster, records: i32) -> Vec<(i64, i64, i16)> {
        let request = self.request(&[]).with_share_acquire_mode(1).with_max_records(records);
        let sent = c.send_over(self.connection, 2, request);
        acquired(&fetched(c, sent))
    }
}

fn fetched(c: &mut Cluster, sent: Sent) -> ShareFetchResponse {
    c.wait_for("a response", Duration::from_secs(60), |c| c.outcome(sent).is_some());
    let ResponseKind::ShareFetch(response) = c.response(sent) else { panic!("unexpected response type") };
    response.clone()
}

fn only(response: &ShareFetchResponse) -> &PartitionData {
    &response.responses[0].partitions[0]
}

fn acquired(response: &ShareFetchResponse) -> Vec<(i64, i64, i16)> {
    let partitions = response.responses.iter().flat_map(|topic| &topic.partitions);
    let records = partitions.flat_map(|partition| &partition.acquired_records);
    records.map(|r| (r.first_offset, r.last_offset, r.delivery_count)).collect()
}

/// Starts a cluster with the topic `t`, where the share group `g` starts at offset 0.
pub(crate) fn cluster(brokers: i32, config: &[(&str, &str)]) -> (Cluster, i32) {
    with_group(Cluster::start(brokers, config), brokers)
}

/// Sets up the same topic and group in an existing cluster.
pub(crate) fn with_group(mut c: Cluster, brokers: i32) -> (Cluster, i32) {
    c.create_topic("t", 1, brokers as i16, &[]);
    let t = c.topic_id("t");
    let at = coordinator(&mut c, 1, "g", t, 0);
    assert_eq!(initialize(&mut c, at, "g", t, 0, 1, 0), ErrorCode::None);
    let leader = c.leader("t", 0);
    (c, leader)
}

/// Returns the start offset stored in the share coordinator, read as the leader would.
fn stored_start(c: &mut Cluster) -> i64 {
    let (t, epoch) = (c.topic_id("t"), c.status("t", 0).leader_epoch);
    let at = coordinator(c, 1, "g", t, 0);
    read(c, at, "g", t, 0, epoch).start_offset
}

#[test]
fn members_share_a_partition_and_each_record_completes_once() {
    let (mut c, leader) = cluster(3, &[]);
    for value in ["a", "b", "c", "d"] {
        c.produce("t", 0, value);
    }
    let mut first = Member::new(&mut c, "one", leader);
    let mut second = Member::new(&mut c, "two", leader);
    // The first fetch loads the state.
    let got = first.fetch(&mut c);
    assert_eq!(got, [(0, 3, 1)]);
    assert_eq!(second.fetch(&mut c), []);
    let response = first.fetch_with_acks(&mut c, &[(0, 1, &[1]), (2, 3, &[3, 2])]);
    assert_eq!(error(only(&response).acknowledge_error_code), ErrorCode::None);
    // The released record goes to whichever member fetches first.
    let mut redelivered = acquired(&response);
    redelivered.extend(second.fetch(&mut c));
    assert_eq!(redelivered, [(3, 3, 2)]);
    assert_eq!(stored_start(&mut c), 0, "the start offset at the time of the write");
    c.produce("t", 0, "e");
    assert_eq!(second.fetch(&mut c), [(4, 4, 1)]);
    assert_eq!(second.acknowledge(&mut c, &[(4, 4, &[1])]), ErrorCode::None);
    assert_eq!(stored_start(&mut c), 3);
    for pattern in [
        TracePattern::kind(EventKind::ShareRecordsAcquired)
            .text("group g t-0 0-3 acquired by one, delivery 1"),
        TracePattern::kind(EventKind::ShareRecordsChanged).text("0-1 ACKNOWLEDGED after 1 deliveries"),
        TracePattern::kind(EventKind::ShareRecordsChanged).text("2-2 ARCHIVED"),
    ] {
        assert!(c.world.trace().events().any(|event| pattern.matches(event)), "{pattern}");
    }
}

#[test]
fn delayed_fetch_completes_on_new_or_released_records() {
    let (mut c, leader) = cluster(1, &[]);
    let mut first = Member::new(&mut c, "one", leader);
    let mut second = Member::new(&mut c, "two", leader);
    assert_eq!(first.fetch(&mut c), []);
    let waiting = first.send(&mut c, &[]);
    assert!(c.outcome(waiting).is_none());
    c.produce("t", 0, "a");
    assert!(c.outcome(waiting).is_some(), "no time has passed");
    assert_eq!(acquired(&fetched(&mut c, waiting)), [(0, 0, 1)]);
    let waiting = second.send(&mut c, &[]);
    assert!(c.outcome(waiting).is_none());
    assert_eq!(first.acknowledge(&mut c, &[(0, 0, &[2])]), ErrorCode::None);
    assert_eq!(acquired(&fetched(&mut c, waiting)), [(0, 0, 2)]);
}

#[test]
fn acquisition_lock_expires() {
    let (mut c, leader) = cluster(1, &[("group.share.delivery.count.limit", "2")]);
    c.produce("t", 0, "poison");
    let mut slow = Member::new(&mut c, "slow", leader);
    let mut other = Member::new(&mut c, "other", leader);
    assert_eq!(slow.fetch(&mut c), [(0, 0, 1)]);
    c.run(LOCK - Duration::from_secs(1));
    assert_eq!(other.fetch(&mut c), []);
    c.run(Duration::from_secs(1));
    assert_eq!(slow.acknowledge(&mut c, &[(0, 0, &[1])]), ErrorCode::InvalidRecordState);
    assert_eq!(other.fetch(&mut c), [(0, 0, 2)]);
    c.run(LOCK);
    assert_eq!(other.fetch(&mut c), [], "the delivery limit was reached");
    assert_eq!(stored_start(&mut c), 0, "the start offset is written with the next change");
    c.produce("t", 0, "good");
    assert_eq!(other.fetch(&mut c), [(1, 1, 1)]);
    assert_eq!(other.acknowledge(&mut c, &[(1, 1, &[1])]), ErrorCode::None);
    assert_eq!(other.fetch(&mut c), []);
}

#[test]
fn renewing_locks_keeps_records_acquired() {
    let (mut c, leader) = cluster(1, &[]);
    c.produce("t", 0, "a");
    c.produce("t", 0, "b");
    let mut slow = Member::new(&mut c, "slow", leader);
    let mut other = Member::new(&mut c, "other", leader);
    assert_eq!(slow.fetch(&mut c), [(0, 1, 1)]);
    let nearly = LOCK - Duration::from_secs(1);
    c.run(nearly);
    assert_eq!(slow.renew(&mut c, &[(0, 0, &[4])]), (ErrorCode::None, LOCK));
    c.run(Duration::from_secs(1));
    assert_eq!(other.fetch(&mut c), [(1, 1, 2)], "only the record that was not renewed");
    assert_eq!(
        slow.renew(&mut c, &[(1, 1, &[4])]).0,
        ErrorCode::InvalidRecordState,
        "another member has acquired it"
    );
    assert_eq!(other.acknowledge(&mut c, &[(1, 1, &[1])]), ErrorCode::None);
    c.produce("t", 0, "c");
    for _ in 0..10 {
        c.run(nearly - Duration::from_secs(2));
        let response = slow.renew_with_fetch(&mut c, &[(0, 0, &[4])]);
        assert_eq!(error(only(&response).acknowledge_error_code), ErrorCode::None);
        assert_eq!(acquired(&response), [], "a renewal does not fetch records");
    }
    assert_eq!(other.fetch(&mut c), [(2, 2, 1)]);
    c.run(LOCK);
    assert_eq!(slow.renew(&mut c, &[(0, 0, &[4])]).0, ErrorCode::InvalidRecordState, "the lock has expired");
    assert_eq!(other.fetch(&mut c), [(0, 0, 2), (2, 2, 2)], "a renewal does not count as a delivery");
    let pattern = TracePattern::kind(EventKind::ShareRecordsRenewed).text("group g t-0 0-0 renewed by slow");
    let renewed = c.world.trace().events().filter(|event| pattern.matches(event)).count();
    assert_eq!(renewed, 11);
}

#[test]
fn renewal_requires_the_request_flag_and_the_group_setting() {
    let (mut c, leader) = cluster(1, &[]);
    c.produce("t", 0, "a");
    let mut member = Member::new(&mut c, "one", leader);
    assert_eq!(member.fetch(&mut c), [(0, 0, 1)]);
    assert_eq!(
        member.acknowledge(&mut c, &[(0, 0, &[4])]),
        ErrorCode::InvalidRequest,
        "not supported in version 1"
    );
    let unflagged = member.acknowledge_request(member.epoch, &[(0, 0, &[4])]);
    let response = member.send_acknowledge(&mut c, 2, unflagged);
    assert_eq!(
        error(response.responses[0].partitions[0].error_code),
        ErrorCode::InvalidRequest,
        "IsRenewAck is not set"
    );
    member.epoch += 1;
    // A renewal request must not also fetch.
    let request = member.request(&[(0, 0, &[4])]).with_is_renew_ack(true);
    let sent = c.send_over(member.connection, 2, request);
    assert_eq!(error(fetched(&mut c, sent).error_code), ErrorCode::InvalidRequest);
    member.epoch -= 1;
    c.alter_config(32, "g", "share.renew.acknowledge.enable", Some("false"));
    c.run(Duration::from_secs(1));
    assert_eq!(member.renew(&mut c, &[(0, 0, &[4])]).0, ErrorCode::InvalidRecordState);
    c.alter_config(32, "g", "share.renew.acknowledge.enable", None);
    c.run(Duration::from_secs(1));
    assert_eq!(member.renew(&mut c, &[(0, 0, &[4])]).0, ErrorCode::None);
    // A renewal uses the group's current lock duration, even if it is shorter.
    c.alter_config(32, "g", "share.record.lock.duration.ms", Some("15000"));
    c.run(Duration::from_secs(1));
    assert_eq!(member.renew(&mut c, &[(0, 0, &[4])]), (ErrorCode::None, Duration::from_secs(15)));
    c.run(Duration::from_secs(15));
    assert_eq!(member.fetch(&mut c), [(0, 0, 2)]);
}

#[test]
fn strict_record_limit_splits_a_batch_among_members() {
    let (mut c, leader) = cluster(1, &[]);
    let mut batch = BatchBuilder::new();
    for value in ["a", "b", "c"] {
        batch.push(1_700_000_000_000, None, Some(value.as_bytes()), &[]);
    }
    let batch = batch.build().expect("an uncompressed batch").to_bytes();
    let produced = c.send_records(leader, "t", 0, 1, batch);
    c.wait_for("an ack", Duration::from_secs(10), |c| c.outcome(produced).is_some());
    let mut first = Member::new(&mut c, "one", leader);
    let mut second = Member::new(&mut c, "two", leader);
    assert_eq!(first.fetch_strictly(&mut c, 2), [(0, 1, 1)]);
    assert_eq!(second.fetch_strictly(&mut c, 2), [(2, 2, 1)]);
    assert_eq!(first.acknowledge(&mut c, &[(0, 1, &[2])]), ErrorCode::None);
    assert_eq!(second.fetch_strictly(&mut c, 1), [(0, 0, 2)]);
    assert_eq!(first.fetch(&mut c), [(1, 1, 2)]);
    // An unknown acquire mode.
    let request = first.request(&[(1, 1, &[1])]).with_share_acquire_mode(2);
    let sent = c.send_over(first.connection, 2, request);
    assert_eq!(error(fetched(&mut c, sent).error_code), ErrorCode::UnknownServerError);
    assert_eq!(
        first.acknowledge(&mut c, &[(1, 1, &[1])]),
        ErrorCode::InvalidRecordState,
        "the acknowledgement was applied despite the error"
    );
}

#[test]
fn session_epochs_and_limits_are_enforced() {
    let (mut c, leader) = cluster(1, &[("group.share.max.share.sessions", "1")]);
    let mut member = Member::new(&mut c, "one", leader);
    member.epoch = 3;
    let response = member.fetch_with_acks(&mut c, &[]);
    assert_eq!(error(response.error_code), ErrorCode::ShareSessionNotFound);
    member.epoch = -1;
    let response = member.fetch_with_acks(&mut c, &[]);
    assert_eq!(error(response.error_code), ErrorCode::ShareSessionNotFound);
    assert_eq!(
        member.acknowledge(&mut c, &[]),
        ErrorCode::InvalidShareSessionEpoch,
        "ShareAcknowledge cannot open a session"
    );
    let response = member.fetch_with_acks(&mut c, &[(0, 0, &[1])]);
    assert_eq!(error(response.error_code), ErrorCode::InvalidRequest, "nothing to acknowledge yet");
    member.epoch = 0;
    assert_eq!(member.fetch(&mut c), []);
    member.epoch = 7;
    let response = member.fetch_with_acks(&mut c, &[]);
    assert_eq!(error(response.error_code), ErrorCode::InvalidShareSessionEpoch);
    member.epoch = 1;

    let mut other = Member::new(&mut c, "two", leader);
    let sent = other.send(&mut c, &[]);
    c.run(Duration::from_millis(499));
    assert!(c.outcome(sent).is_none(), "the error is delayed to slow down retries");
    assert_eq!(error(fetched(&mut c, sent).error_code), ErrorCode::ShareSessionLimitReached);

    let longer = "0123456789012345678901234567890123456";
    for id in ["", longer] {
        let request = member.request(&[]).with_member_id(Some(s(id)));
        let sent = c.send_over(member.connection, 1, request);
        assert_eq!(error(fetched(&mut c, sent).error_code), ErrorCode::InvalidRequest, "{id}");
    }
}

#[test]
fn invalid_acknowledgements_change_nothing() {
    let (mut c, leader) = cluster(1, &[]);
    c.produce("t", 0, "a");
    c.produce("t", 0, "b");
    let mut owner = Member::new(&mut c, "owner", leader);
    let mut thief = Member::new(&mut c, "thief", leader);
    assert_eq!(owner.fetch(&mut c), [(0, 1, 1)]);
    assert_eq!(thief.fetch(&mut c), []);
    for (acks, response) in [
        ((0, 1, &[1][..]), ErrorCode::InvalidRecordState),
        ((0, 5, &[1]), ErrorCode::InvalidRequest),
        ((7, 9, &[1]), ErrorCode::InvalidRequest),
        ((1, 0, &[1]), ErrorCode::InvalidRequest),
        ((0, 1, &[]), ErrorCode::InvalidRequest),
        ((0, 1, &[1, 1, 1]), ErrorCode::InvalidRequest),
        ((0, 1, &[4]), ErrorCode::InvalidRequest),
        ((0, 1, &[-1]), ErrorCode::InvalidRequest),
        ((i64::MIN, i64::MAX, &[1, 1]), ErrorCode::InvalidRequest),
    ] {
        assert_eq!(thief.acknowledge(&mut c, &[acks]), response, "{acks:?}");
    }
    assert_eq!(thief.acknowledge(&mut c, &[(0, 0, &[1]), (0, 0, &[1])]), ErrorCode::InvalidRecordState);
    let nowhere = Member { topic: Uuid::from_u128(9), ..Member::new(&mut c, "thief", leader) };
    let response = nowhere.acknowledge_at(&mut c, thief.epoch, &[(0, 0, &[1])]);
    assert_eq!(error(response.responses[0].partitions[0].error_code), ErrorCode::UnknownTopicId);
    assert_eq!(
        owner.acknowledge(&mut c, &[(0, 1, &[1])]),
        ErrorCode::None,
        "the owner still holds the records"
    );
    assert_eq!(
        owner.acknowledge(&mut c, &[(0, 1, &[1])]),
        ErrorCode::None,
        "offsets before the start offset are ignored"
    );
}

#[test]
fn records_are_released_when_a_member_leaves_or_disconnects() {
    let (mut c, leader) = cluster(1, &[]);
    c.produce("t", 0, "a");
    let mut stays = Member::new(&mut c, "stays", leader);
    assert_eq!(stays.fetch(&mut c), [(0, 0, 1)]);
    stays.acknowledge(&mut c, &[(0, 0, &[2])]);
    let mut leaves = Member::new(&mut c, "leaves", leader);
    assert_eq!(leaves.fetch(&mut c), [(0, 0, 2)]);
    leaves.epoch = -1;
    leaves.acknowledge_at(&mut c, -1, &[]);
    assert_eq!(stays.fetch(&mut c), [(0, 0, 3)]);
    stays.acknowledge(&mut c, &[(0, 0, &[2])]);
    let mut dies = Member::new(&mut c, "dies", leader);
    assert_eq!(dies.fetch(&mut c), [(0, 0, 4)]);
    c.input(Input::Disconnect { connection: dies.connection });
    assert_eq!(stays.fetch(&mut c), [(0, 0, 5)]);
}

#[test]
fn next_leader_redelivers_unacknowledged_records() {
    let (mut c, leader) = cluster(3, &[]);
    for value in ["a", "b", "c", "d"] {
        c.produce("t", 0, value);
    }
    let mut member = Member::new(&mut c, "one", leader);
    assert_eq!(member.fetch(&mut c), [(0, 3, 1)]);
    assert_eq!(member.acknowledge(&mut c, &[(0, 0, &[1]), (2, 2, &[1])]), ErrorCode::None);
    let another = leader % 3 + 1;
    let mut lost = Member::new(&mut c, "one", another);
    let rejected = lost.fetch_with_acks(&mut c, &[]);
    assert_eq!(error(only(&rejected).error_code), ErrorCode::NotLeaderOrFollower);
    assert_eq!(only(&rejected).current_leader.leader_id, leader);

    c.command(Command::Crash(NodeId(leader)));
    c.wait_for("another leader", Duration::from_secs(30), |c| {
        c.status("t", 0).leader.is_some_and(|now| now.0 != leader)
    });
    let next = c.leader("t", 0);
    let mut member = Member::new(&mut c, "one", next);
    // The share coordinator may have to move too, in which case the first fetches are empty.
    let mut got = Vec::new();
    for _ in 0..60 {
        got = member.fetch(&mut c);
        if !got.is_empty() {
            break;
        }
    }
    assert_eq!(got, [(1, 1, 1), (3, 3, 1)], "offsets 0 and 2 are complete");
    assert_eq!(member.acknowledge(&mut c, &[(1, 1, &[1]), (3, 3, &[1])]), ErrorCode::None);
    assert_eq!(member.fetch(&mut c), []);
}

#[test]
fn acknowledgements_wait_for_the_next_share_coordinator() {
    let mut c = Cluster::start(3, &[]);
    c.create_topic("t", 1, 3, &[]);
    let t = c.topic_id("t");
    let leader = c.leader("t", 0);
    // This test needs a share coordinator that is not the partition leader.
    let at = coordinator(&mut c, 1, "g", t, 0);
    assert_eq!(initialize(&mut c, at, "g", t, 0, 1, 0), ErrorCode::None);
    c.produce("t", 0, "a");
    let mut member = Member::new(&mut c, "one", leader);
    assert_eq!(member.fetch(&mut c), [(0, 0, 1)]);
    if at == leader {
        // Both would fail together, which another test covers.
        return;
    }
    c.command(Command::Crash(NodeId(at)));
    assert_eq!(member.acknowledge(&mut c, &[(0, 0, &[1])]), ErrorCode::None);
    assert_eq!(member.fetch(&mut c), []);
    assert_ne!(member.broker, at);
}
