//! Consumer groups (KIP-848): joining, reconciliation, fencing, static members, regular expressions
//! and metadata changes.

use klamm_wire::messages::consumer_group_heartbeat_request::TopicPartitions;
use klamm_wire::messages::{
    ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse, GroupId, ResponseKind, TopicName,
};
use klamm_wire::{ErrorCode, StrBytes};

use super::harness::{Harness, error, s, topic_id};
use crate::group::modern::consumer::group::ConsumerGroup;

/// A simulated consumer. It sends a full request when it joins, and omits unchanged fields
/// otherwise.
#[derive(Debug, Clone)]
pub(super) struct Consumer {
    pub(super) group: &'static str,
    pub(super) id: StrBytes,
    pub(super) epoch: i32,
    pub(super) topic: &'static str,
    pub(super) regex: Option<&'static str>,
    pub(super) instance: Option<&'static str>,
    pub(super) assignor: Option<&'static str>,
    pub(super) owned: Vec<i32>,
    /// Whether a response was lost. If so, the next heartbeat is a full request, as with a real
    /// consumer.
    pub(super) response_lost: bool,
}

impl Consumer {
    pub(super) fn new(group: &'static str, id: &str, topic: &'static str) -> Self {
        Self {
            group,
            id: s(id),
            epoch: 0,
            topic,
            regex: None,
            instance: None,
            assignor: None,
            owned: Vec::new(),
            response_lost: false,
        }
    }

    fn request(&self) -> ConsumerGroupHeartbeatRequest {
        ConsumerGroupHeartbeatRequest::default()
            .with_group_id(GroupId(s(self.group)))
            .with_member_id(self.id.clone())
            .with_member_epoch(self.epoch)
            .with_instance_id(self.instance.map(s))
            .with_rebalance_timeout_ms(-1)
            .with_topic_partitions(None)
            .with_subscribed_topic_names(None)
            .with_subscribed_topic_regex(None)
    }

    /// Returns a heartbeat with only the ids and the epoch.
    pub(super) fn minimal_request(&self) -> ConsumerGroupHeartbeatRequest {
        self.request()
    }

    /// Returns a full heartbeat.
    pub(super) fn full_request(&self) -> ConsumerGroupHeartbeatRequest {
        let names = if self.regex.is_some() { Vec::new() } else { vec![TopicName(s(self.topic))] };
        self.request()
            .with_rebalance_timeout_ms(60_000)
            .with_subscribed_topic_names(Some(names))
            .with_subscribed_topic_regex(self.regex.map(s))
            .with_server_assignor(self.assignor.map(s))
            .with_topic_partitions(Some(self.owned_partitions()))
    }

    fn owned_partitions(&self) -> Vec<TopicPartitions> {
        if self.epoch == 0 || self.owned.is_empty() {
            return Vec::new();
        }
        let owned = TopicPartitions::default().with_topic_id(topic_id(self.topic));
        vec![owned.with_partitions(self.owned.clone())]
    }

    /// Sends one heartbeat: a full one when joining, otherwise one with the owned partitions.
    /// Partitions are revoked immediately, and the next heartbeat reports that.
    pub(super) fn heartbeat(&mut self, h: &mut Harness) -> ErrorCode {
        let request = match self.epoch {
            0 => self.full_request(),
            _ if self.response_lost => self.full_request(),
            _ => self.request().with_topic_partitions(Some(self.owned_partitions())),
        };
        let response = h.consumer_heartbeat(request);
        self.apply_response(&response);
        error(response.error_code)
    }

    pub(super) fn apply_response(&mut self, response: &ConsumerGroupHeartbeatResponse) {
        if response.error_code != 0 {
            return;
        }
        self.epoch = response.member_epoch;
        self.response_lost = false;
        if let Some(assignment) = &response.assignment {
            self.owned = assignment.topic_partitions.iter().flat_map(|t| t.partitions.clone()).collect();
        }
    }
}

impl Harness {
    pub(super) fn consumer_heartbeat(
        &mut self,
        request: ConsumerGroupHeartbeatRequest,
    ) -> ConsumerGroupHeartbeatResponse {
        let token = self.send_consumer_heartbeat(1, request);
        match self.response(token) {
            Some(ResponseKind::ConsumerGroupHeartbeat(response)) => response.clone(),
            other => panic!("ConsumerGroupHeartbeat: {other:?}"),
        }
    }

    pub(super) fn send_consumer_heartbeat(
        &mut self,
        version: i16,
        request: ConsumerGroupHeartbeatRequest,
    ) -> super::harness::Token {
        let rc = self.rc(version);
        self.step(|coordinator, broker, ctx| coordinator.consumer_heartbeat(broker, ctx, &rc, request));
        self.requests_sent()
    }

    pub(super) fn consumer_group(&self, group: &str) -> &ConsumerGroup {
        self.shard().groups.consumer(&s(group)).unwrap_or_else(|| panic!("no consumer group {group}"))
    }
}

/// Sends heartbeats from all members until their epochs and assignments converge.
pub(super) fn converge(h: &mut Harness, members: &mut [Consumer]) {
    for _ in 0..10 {
        for member in &mut *members {
            assert_eq!(member.heartbeat(h), ErrorCode::None, "{}", member.id);
        }
        h.advance(1_000);
    }
}

fn with_topic(partitions: i32) -> Harness {
    let mut h = Harness::with(&[("group.consumer.assignment.interval.ms", "0")]);
    h.broker.set_topic("orders", partitions);
    h
}

#[test]
fn partitions_are_assigned_evenly_after_revocation() {
    let mut h = with_topic(6);
    let mut a = Consumer::new("g", "a", "orders");
    assert_eq!(a.heartbeat(&mut h), ErrorCode::None);
    assert_eq!((a.epoch, a.owned.clone()), (2, vec![0, 1, 2, 3, 4, 5]));
    assert_eq!(h.consumer_group("g").state().name(), "Stable");

    let mut b = Consumer::new("g", "b", "orders");
    b.heartbeat(&mut h);
    // b's target partitions are still owned by a.
    assert_eq!((b.epoch, b.owned.clone()), (3, vec![]));
    assert_eq!(h.consumer_group("g").state().name(), "Reconciling");
    assert_eq!(h.consumer_group("g").member(&s("b")).unwrap().state.name(), "UNRELEASED_PARTITIONS");
    a.heartbeat(&mut h);
    // a must revoke three partitions, and stays at its old epoch.
    assert_eq!((a.epoch, a.owned.len()), (2, 3));
    assert_eq!(h.consumer_group("g").member(&s("a")).unwrap().state.name(), "UNREVOKED_PARTITIONS");
    b.heartbeat(&mut h);
    assert_eq!(b.owned, [0; 0], "a has not acknowledged the revocation yet");
    a.heartbeat(&mut h);
    assert_eq!((a.epoch, a.owned.len()), (3, 3));
    b.heartbeat(&mut h);
    assert_eq!((b.epoch, b.owned.len()), (3, 3));
    assert_eq!(h.consumer_group("g").state().name(), "Stable");
}

#[test]
fn target_assignment_waits_for_assignment_interval() {
    let mut h = Harness::new();
    h.broker.set_topic("orders", 2);
    let (mut a, mut b) = (Consumer::new("g", "a", "orders"), Consumer::new("g", "b", "orders"));
    a.heartbeat(&mut h);
    b.heartbeat(&mut h);
    // KIP-1263: the second target assignment is delayed, so b stays at the epoch of the first.
    assert_eq!((b.epoch, h.consumer_group("g").base.epoch), (2, 3));
    assert_eq!(h.consumer_group("g").state().name(), "Assigning");
    h.advance(1_000);
    b.heartbeat(&mut h);
    assert_eq!(b.epoch, 3);
}

#[test]
fn invalid_member_epoch_is_fenced() {
    let mut h = with_topic(2);
    let mut a = Consumer::new("g", "a", "orders");
    a.heartbeat(&mut h);
    a.epoch += 1;
    assert_eq!(a.heartbeat(&mut h), ErrorCode::FencedMemberEpoch);
    // The previous epoch counts as a lost response, as long as the member owns only its assigned
    // partitions.
    let mut b = Consumer::new("g", "b", "orders");
    b.heartbeat(&mut h);
    a.epoch = 2;
    for _ in 0..3 {
        a.heartbeat(&mut h);
        b.heartbeat(&mut h);
    }
    assert_eq!(a.epoch, 3);
    a.epoch = 2;
    assert_eq!(a.heartbeat(&mut h), ErrorCode::None);
    a.epoch = 2;
    a.owned = vec![0, 1];
    assert_eq!(a.heartbeat(&mut h), ErrorCode::FencedMemberEpoch);
    // Rejoining with epoch 0 is always allowed.
    a.epoch = 0;
    assert_eq!(a.heartbeat(&mut h), ErrorCode::None);
    let mut unknown_member = Consumer::new("g", "c", "orders");
    unknown_member.epoch = 7;
    assert_eq!(unknown_member.heartbeat(&mut h), ErrorCode::UnknownMemberId);
    let mut unknown_group = Consumer::new("none", "c", "orders");
    unknown_group.epoch = 7;
    assert_eq!(unknown_group.heartbeat(&mut h), ErrorCode::GroupIdNotFound);
}

#[test]
fn partitions_are_reassigned_after_leave_and_session_expiry() {
    let mut h = with_topic(4);
    let mut members = [Consumer::new("g", "a", "orders"), Consumer::new("g", "b", "orders")];
    converge(&mut h, &mut members);
    let [mut a, mut b] = members;
    b.epoch = -1;
    let left = h.consumer_heartbeat(b.full_request().with_topic_partitions(None));
    assert_eq!((left.error_code, left.member_epoch), (0, -1));
    a.heartbeat(&mut h);
    assert_eq!(a.owned.len(), 4);
    let epoch = a.epoch;
    // The default session timeout is 45 s.
    h.advance(44_000);
    assert_eq!(a.heartbeat(&mut h), ErrorCode::None);
    h.advance(45_000);
    assert!(h.consumer_group("g").is_empty());
    assert_eq!(h.consumer_group("g").base.epoch, epoch + 1);
    assert_eq!(h.consumer_group("g").base.target.epoch, epoch + 1);
    assert_eq!(a.heartbeat(&mut h), ErrorCode::UnknownMemberId);
}

#[test]
fn member_is_fenced_if_it_does_not_revoke_in_time() {
    let mut h = with_topic(2);
    let (mut a, mut b) = (Consumer::new("g", "a", "orders"), Consumer::new("g", "b", "orders"));
    a.heartbeat(&mut h);
    b.heartbeat(&mut h);
    // a keeps sending heartbeats, but never reports its owned partitions.
    for _ in 0..13 {
        h.advance(5_000);
        b.heartbeat(&mut h);
        let minimal = a.request();
        a.apply_response(&h.consumer_heartbeat(minimal));
    }
    assert!(h.consumer_group("g").member(&s("a")).is_none());
    assert_eq!(b.owned, vec![0, 1]);
    assert!(h.trace_lines().iter().any(|cause| cause.contains("did not revoke partitions in time")));
}

#[test]
fn static_member_keeps_assignment_during_temporary_leave() {
    let mut h = with_topic(2);
    let mut a = Consumer::new("g", "a1", "orders");
    a.instance = Some("worker");
    a.heartbeat(&mut h);
    let mut other = Consumer::new("g", "a2", "orders");
    other.instance = Some("worker");
    assert_eq!(other.heartbeat(&mut h), ErrorCode::UnreleasedInstanceId);
    let epoch = h.consumer_group("g").base.epoch;
    a.epoch = -2;
    assert_eq!(h.consumer_heartbeat(a.request()).member_epoch, -2);
    assert_eq!(other.heartbeat(&mut h), ErrorCode::None);
    assert_eq!((other.epoch, other.owned.clone()), (epoch, vec![0, 1]), "nothing was reassigned");
    a.epoch = epoch;
    assert_eq!(a.heartbeat(&mut h), ErrorCode::FencedInstanceId);
    // The member leaves temporarily and never rejoins.
    other.epoch = -2;
    h.consumer_heartbeat(other.request());
    h.advance(45_000);
    assert!(h.consumer_group("g").is_empty());
}

#[test]
fn regex_subscription_is_resolved_and_picks_up_new_topics() {
    let mut h = with_topic(2);
    let mut a = Consumer::new("g", "a", "orders");
    a.regex = Some("ord.*");
    a.heartbeat(&mut h);
    assert_eq!((a.epoch, a.owned.clone()), (1, vec![]), "the regex is resolved after the response");
    a.heartbeat(&mut h);
    assert_eq!((a.epoch, a.owned.clone()), (2, vec![0, 1]));
    h.broker.set_topic("ordinary", 1);
    h.broker.set_topic("other", 1);
    a.heartbeat(&mut h);
    assert_eq!(a.owned, vec![0, 1], "regexes are resolved at most every ten seconds");
    h.advance(10_001);
    a.heartbeat(&mut h);
    a.heartbeat(&mut h);
    assert_eq!(a.owned.len(), 3);
    a.regex = Some("(");
    a.epoch = 0;
    assert_eq!(a.heartbeat(&mut h), ErrorCode::InvalidRegularExpression);
}

#[test]
fn topic_change_bumps_epoch_on_next_heartbeat() {
    let mut h = with_topic(2);
    let mut a = Consumer::new("g", "a", "orders");
    a.heartbeat(&mut h);
    h.broker.set_topic("orders", 4);
    a.heartbeat(&mut h);
    assert_eq!((a.epoch, a.owned.clone()), (3, vec![0, 1, 2, 3]));
    h.broker.set_topic("unrelated", 4);
    a.heartbeat(&mut h);
    assert_eq!(a.epoch, 3);
    h.broker.remove_topic("orders");
    a.heartbeat(&mut h);
    assert_eq!(a.owned, [0; 0]);
}

#[test]
fn consumer_group_survives_failover() {
    let mut h = with_topic(3);
    let mut members = [Consumer::new("g", "a", "orders"), Consumer::new("g", "b", "orders")];
    converge(&mut h, &mut members);
    let mut other = Harness::on_log(&[], h.broker.log.clone());
    other.broker.set_topic("orders", 3);
    let (mut before, mut after) = (h.consumer_group("g").clone(), other.consumer_group("g").clone());
    before.base.set_metadata_checked(0, 0);
    after.base.set_metadata_checked(0, 0);
    assert_eq!(before, after);
    let [mut a, _] = members;
    assert_eq!(a.heartbeat(&mut other), ErrorCode::None);
    // Loading restarted the sessions, so a member without heartbeats expires after 45 s.
    other.advance(44_999);
    assert_eq!(a.heartbeat(&mut other), ErrorCode::None);
    other.advance(1);
    assert!(other.consumer_group("g").member(&s("b")).is_none());
}

#[test]
fn invalid_heartbeats_are_rejected_with_kafka_messages() {
    let mut h = with_topic(1);
    let join = Consumer::new("g", "a", "orders").full_request();
    let invalid_epoch = Consumer { epoch: -3, ..Consumer::new("g", "a", "orders") }.full_request();
    let cases = [
        (join.clone().with_member_id(s("")), ErrorCode::InvalidRequest, "MemberId can't be empty."),
        (join.clone().with_group_id(GroupId(s(" "))), ErrorCode::InvalidRequest, "GroupId can't be empty."),
        (join.clone().with_instance_id(Some(s(""))), ErrorCode::InvalidRequest, "InstanceId can't be empty."),
        (
            join.clone().with_rebalance_timeout_ms(-1),
            ErrorCode::InvalidRequest,
            "RebalanceTimeoutMs must be provided in first request.",
        ),
        (
            join.clone().with_topic_partitions(None),
            ErrorCode::InvalidRequest,
            "TopicPartitions must be empty when (re-)joining.",
        ),
        (
            join.clone().with_subscribed_topic_names(None),
            ErrorCode::InvalidRequest,
            "Either SubscribedTopicNames or SubscribedTopicRegex must be non-null when (re-)joining.",
        ),
        (
            join.with_server_assignor(Some(s("mine"))),
            ErrorCode::UnsupportedAssignor,
            "ServerAssignor mine is not supported. Supported assignors: uniform, range.",
        ),
        (invalid_epoch, ErrorCode::InvalidRequest, "MemberEpoch is invalid."),
    ];
    for (request, code, message) in cases {
        let response = h.consumer_heartbeat(request);
        assert_eq!(error(response.error_code), code);
        assert_eq!(response.error_message.as_deref(), Some(message));
    }
    assert!(!h.has_group("g"));
}

#[test]
fn failed_append_leaves_state_unchanged() {
    let mut h = with_topic(2);
    let mut a = Consumer::new("g", "a", "orders");
    h.broker.append_error = Some(ErrorCode::NotEnoughReplicas);
    assert_eq!(a.heartbeat(&mut h), ErrorCode::CoordinatorNotAvailable);
    assert!(!h.has_group("g"));
    h.broker.append_error = None;
    assert_eq!(a.heartbeat(&mut h), ErrorCode::None);
    assert_eq!(a.owned, vec![0, 1]);
}

#[test]
fn full_group_rejects_new_members() {
    let mut h = Harness::with(&[("group.consumer.max.size", "1")]);
    h.broker.set_topic("orders", 1);
    assert_eq!(Consumer::new("g", "a", "orders").heartbeat(&mut h), ErrorCode::None);
    assert_eq!(Consumer::new("g", "b", "orders").heartbeat(&mut h), ErrorCode::GroupMaxSizeReached);
    assert_eq!(Consumer::new("g", "a", "orders").heartbeat(&mut h), ErrorCode::None);
}

#[test]
fn group_config_overrides_timeouts() {
    let mut h = with_topic(1);
    let mut set = |key: &str, value: &str| {
        h.broker.group_configs.insert(("g".to_owned(), key.to_owned()), s(value));
    };
    set("consumer.session.timeout.ms", "50000");
    set("consumer.heartbeat.interval.ms", "6000");
    let join = Consumer::new("g", "a", "orders").full_request();
    assert_eq!(h.consumer_heartbeat(join).heartbeat_interval_ms, 6_000);
    h.advance(49_999);
    assert!(!h.consumer_group("g").is_empty());
    h.advance(1);
    assert!(h.consumer_group("g").is_empty());
}

#[test]
fn commit_with_older_epoch_is_accepted_for_partitions_owned_since() {
    for (release, relaxed) in [("4.2", false), ("4.4", true)] {
        let mut h = Harness::of_release(release, &[("group.consumer.assignment.interval.ms", "0")]);
        h.broker.set_topic("orders", 2);
        let mut members = [Consumer::new("g", "a", "orders"), Consumer::new("g", "b", "orders")];
        converge(&mut h, &mut members);
        let [a, b] = members;
        let (own_partition, other) = (a.owned[0], b.owned[0]);
        let mut commit = |epoch: i32, partition: i32| {
            let mut request = super::harness::commit_request("g", epoch, "a", "orders", 1, "");
            request.topics[0].topic_id = topic_id("orders");
            request.topics[0].partitions[0].partition_index = partition;
            let token = h.send_commit_request(9, request);
            h.commit_error(token)
        };
        assert_eq!(commit(a.epoch, own_partition), ErrorCode::None);
        assert_eq!(commit(a.epoch + 1, own_partition), ErrorCode::StaleMemberEpoch);
        // KIP-1251: a has owned the partition since it joined.
        let expected = if relaxed { ErrorCode::None } else { ErrorCode::StaleMemberEpoch };
        assert_eq!(commit(a.epoch - 1, own_partition), expected, "{release}");
        assert_eq!(commit(a.epoch - 1, other), ErrorCode::StaleMemberEpoch, "{release}");
        assert_eq!(commit(-1, own_partition), ErrorCode::StaleMemberEpoch, "the group has members");
    }
}

#[test]
fn offset_fetch_validates_member_and_epoch() {
    let mut h = with_topic(1);
    let mut a = Consumer::new("g", "a", "orders");
    a.heartbeat(&mut h);
    assert_eq!(h.commit("g", a.epoch, "a", "orders", 3), ErrorCode::None);
    assert_eq!(h.fetch("g", "orders"), 3);
    let mut fetch = |member: &str, epoch: i32| {
        let token = h.send_member_fetch("g", member, epoch);
        error(h.fetch_response(token).groups[0].error_code)
    };
    assert_eq!(fetch("a", a.epoch), ErrorCode::None);
    assert_eq!(fetch("a", a.epoch - 1), ErrorCode::StaleMemberEpoch);
    assert_eq!(fetch("b", a.epoch), ErrorCode::UnknownMemberId);
}

#[test]
fn list_describe_and_delete_respect_group_type() {
    let mut h = with_topic(1);
    let mut a = Consumer::new("new", "a", "orders");
    a.heartbeat(&mut h);
    h.stable_group("old", 1);
    let list = |h: &Harness, states: &[&str], types: &[&str]| -> Vec<String> {
        let texts = |of: &[&str]| of.iter().map(|text| s(text)).collect::<Vec<_>>();
        let groups = h.coordinator.list(&texts(states), &texts(types)).unwrap();
        groups.iter().map(|g| format!("{} {} {}", *g.group_id, g.group_type, g.group_state)).collect()
    };
    assert_eq!(list(&h, &[], &[]), ["new consumer Stable", "old classic Stable"]);
    assert_eq!(list(&h, &["STABLE"], &["Consumer"]), ["new consumer Stable"]);
    assert_eq!(list(&h, &["empty"], &[]), [""; 0]);
    let described = h.describe("new", 6);
    assert_eq!(error(described.error_code), ErrorCode::GroupIdNotFound);
    assert_eq!(described.error_message.as_deref(), Some("Group new is not a classic group."));
    let described = h.coordinator.describe_consumer(&h.broker, &GroupId(s("new"))).unwrap();
    assert_eq!(
        (&*described.group_state, described.group_epoch, described.assignment_epoch),
        ("Stable", 2, 2)
    );
    assert_eq!(described.assignor_name.as_str(), "uniform");
    let member = &described.members[0];
    assert_eq!(
        (member.member_epoch, member.member_type, &member.assignment),
        (2, 1, &member.target_assignment)
    );
    assert_eq!(member.assignment.topic_partitions[0].topic_name.as_str(), "orders");
    let classic = h.coordinator.describe_consumer(&h.broker, &GroupId(s("old"))).unwrap_err();
    assert_eq!(classic.message().as_deref(), Some("Group old is not a consumer group."));

    assert_eq!(h.delete_group("new"), ErrorCode::NonEmptyGroup);
    a.epoch = -1;
    h.consumer_heartbeat(a.minimal_request());
    assert_eq!(h.delete_group("new"), ErrorCode::None);
    assert!(!h.has_group("new"));
    assert!(!Harness::on_log(&[], h.broker.log.clone()).has_group("new"));
}

#[test]
fn offsets_of_unsubscribed_topics_expire_by_commit_time() {
    let mut h = Harness::with(&[("offsets.retention.minutes", "60")]);
    h.broker.set_topic("orders", 1);
    h.broker.set_topic("old", 1);
    let mut a = Consumer::new("g", "a", "orders");
    a.heartbeat(&mut h);
    for topic in ["orders", "old"] {
        assert_eq!(h.commit("g", a.epoch, "a", topic, 3), ErrorCode::None);
    }
    for _ in 0..140 {
        h.advance(30_000);
        assert_eq!(a.heartbeat(&mut h), ErrorCode::None);
    }
    assert_eq!((h.fetch("g", "orders"), h.fetch("g", "old")), (3, -1));
    a.epoch = -1;
    h.consumer_heartbeat(a.minimal_request());
    // The offset is already 70 minutes old, so the next check deletes it and the group.
    h.advance(600_000);
    assert!(!h.has_group("g"));
}

#[test]
fn faults_force_rebalance_and_expire_member() {
    let mut h = with_topic(2);
    let mut members = [Consumer::new("g", "a", "orders"), Consumer::new("g", "b", "orders")];
    converge(&mut h, &mut members);
    let epoch = members[0].epoch;
    h.step(|coordinator, broker, ctx| coordinator.force_rebalance(broker, ctx, &s("g")));
    converge(&mut h, &mut members);
    assert_eq!((members[0].epoch, members[1].epoch), (epoch + 1, epoch + 1));
    h.step(|coordinator, broker, ctx| {
        coordinator.expire_member(
            broker,
            ctx,
            &s("g"),
            &s("b"),
            klamm_common::trace::cause::RemovalCause::SessionExpiredByFault,
        )
    });
    let [mut a, mut b] = members;
    assert_eq!(b.heartbeat(&mut h), ErrorCode::UnknownMemberId);
    a.heartbeat(&mut h);
    assert_eq!(a.owned, [0, 1]);
}
