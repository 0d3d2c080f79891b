//! A test harness: a group coordinator with an in-memory log, and request helpers.

use std::ops::{Deref, DerefMut};

use bytes::Bytes;
use klamm_common::Ctx;
use klamm_wire::messages::describe_groups_response::DescribedGroup;
use klamm_wire::messages::leave_group_request::MemberIdentity;
use klamm_wire::messages::offset_fetch_request::OffsetFetchRequestTopics;
use klamm_wire::messages::sync_group_request::SyncGroupRequestAssignment;
use klamm_wire::messages::{
    GroupId, HeartbeatRequest, HeartbeatResponse, JoinGroupRequest, JoinGroupResponse, LeaveGroupRequest,
    LeaveGroupResponse, OffsetCommitRequest, OffsetCommitResponse, OffsetFetchResponse, ResponseKind,
    SyncGroupRequest, SyncGroupResponse, TopicName,
};
use klamm_wire::{ErrorCode, KafkaVersion, RecordBatch, StrBytes};

pub(super) use super::requests::{
    COMMIT, FETCH, HEARTBEAT, JOIN, LEAVE, SYNC, commit_request, join_request, protocols, sync_request,
};
use crate::group::GroupCoordinator;
use crate::group::classic::state::ClassicState;
use crate::group::offsets::fetch::GroupFetch;
use crate::group::records::{self, GroupValue, Record};
use crate::group::shard::Shard;
use crate::host::{CoordinatorEvent, CoordinatorTimer, GROUP_METADATA_TOPIC};
use crate::testing::{Driver, FakeBroker, broker_config};
pub(super) use crate::testing::{Token, error, s, topic_id};

/// A coordinator for one partition, with its test environment.
#[derive(Debug)]
pub(super) struct Harness {
    pub(super) coordinator: GroupCoordinator,
    driver: Driver,
}

impl Deref for Harness {
    type Target = Driver;

    fn deref(&self) -> &Driver {
        &self.driver
    }
}

impl DerefMut for Harness {
    fn deref_mut(&mut self) -> &mut Driver {
        &mut self.driver
    }
}

impl Harness {
    /// Creates a coordinator with these settings, elected on an empty log.
    pub(super) fn with(config: &[(&str, &str)]) -> Self {
        Self::on_log(config, Vec::new())
    }

    /// Creates a coordinator with Kafka's defaults, except for a zero initial rebalance delay.
    pub(super) fn new() -> Self {
        Self::with(&[])
    }

    /// Like [`Self::with`], emulating a Kafka release.
    pub(super) fn of_release(release: &str, config: &[(&str, &str)]) -> Self {
        Self::on_log_of(release.parse().expect("a valid Kafka version"), config, Vec::new())
    }

    /// Creates a coordinator elected on an existing, fully committed log.
    pub(super) fn on_log(config: &[(&str, &str)], log: Vec<RecordBatch>) -> Self {
        Self::on_log_of(KafkaVersion::NEWEST, config, log)
    }

    fn on_log_of(release: KafkaVersion, config: &[(&str, &str)], log: Vec<RecordBatch>) -> Self {
        let config = broker_config(release, &[config, &[("offsets.topic.num.partitions", "1")]].concat());
        let coordinator = GroupCoordinator::new(&config, None);
        let mut harness = Self { coordinator, driver: Driver::new(FakeBroker::with_log(config, log)) };
        harness.elect();
        harness
    }

    pub(super) fn elect(&mut self) {
        let topic = s(GROUP_METADATA_TOPIC);
        self.event(CoordinatorEvent::Elected { topic, partition: 0, leader_epoch: 1 });
    }

    pub(super) fn resign(&mut self) {
        self.event(CoordinatorEvent::Resigned { topic: s(GROUP_METADATA_TOPIC), partition: 0 });
    }

    /// Advances the high watermark to the log end offset.
    pub(super) fn commit_log(&mut self) {
        self.commit_log_to(self.broker.log_end);
    }

    /// Sets the high watermark.
    pub(super) fn commit_log_to(&mut self, offset: i64) {
        self.broker.high_watermark = offset;
        let topic = s(GROUP_METADATA_TOPIC);
        self.event(CoordinatorEvent::HighWatermark { topic, partition: 0, offset });
    }

    pub(super) fn event(&mut self, event: CoordinatorEvent) {
        self.step(|coordinator, broker, ctx| coordinator.on_event(broker, ctx, event));
    }

    /// Runs one step of the coordinator in a new `Ctx`.
    pub(super) fn step<T>(
        &mut self,
        step: impl FnOnce(&mut GroupCoordinator, &mut FakeBroker, &mut Ctx<'_>) -> T,
    ) -> T {
        let Self { coordinator, driver } = self;
        driver.step(|broker, ctx| step(coordinator, broker, ctx))
    }

    /// Advances the clock, firing each timer at its deadline.
    pub(super) fn advance(&mut self, millis: u64) {
        let start = self.now();
        while let Some(timer) = self.next_due(start, millis) {
            let CoordinatorTimer::Group(timer) = timer else {
                panic!("not a group coordinator timer: {timer:?}")
            };
            self.step(|coordinator, broker, ctx| coordinator.on_timer(broker, ctx, timer));
        }
    }

    pub(super) fn send_join(&mut self, version: i16, request: JoinGroupRequest) -> Token {
        let rc = self.rc(version);
        self.step(|coordinator, broker, ctx| coordinator.join(broker, ctx, &rc, request));
        self.last()
    }

    pub(super) fn send_sync(&mut self, version: i16, request: SyncGroupRequest) -> Token {
        let rc = self.rc(version);
        self.step(|coordinator, broker, ctx| coordinator.sync(broker, ctx, &rc, request));
        self.last()
    }

    pub(super) fn join_response(&self, token: Token) -> JoinGroupResponse {
        match self.response(token) {
            Some(ResponseKind::JoinGroup(response)) => response.clone(),
            other => panic!("JoinGroup {token}: {other:?}"),
        }
    }

    pub(super) fn sync_response(&self, token: Token) -> SyncGroupResponse {
        match self.response(token) {
            Some(ResponseKind::SyncGroup(response)) => response.clone(),
            other => panic!("SyncGroup {token}: {other:?}"),
        }
    }

    /// Joins a new member, which first obtains its member id (KIP-394).
    pub(super) fn join_new(&mut self, group: &str) -> (StrBytes, Token) {
        let first = self.send_join(JOIN, join_request(group, ""));
        let id = self.join_response(first).member_id;
        assert_eq!(self.join_response(first).error_code, ErrorCode::MemberIdRequired.code());
        let second = self.send_join(JOIN, join_request(group, &id));
        (id, second)
    }

    pub(super) fn rejoin(&mut self, group: &str, member: &str) -> Token {
        self.send_join(JOIN, join_request(group, member))
    }

    /// Sends the leader's SyncGroup. Each member's assignment is its id as bytes.
    pub(super) fn sync_leader(
        &mut self,
        group: &str,
        generation: i32,
        leader: &str,
        members: &[&str],
    ) -> Token {
        let assignments = members.iter().map(|member| {
            SyncGroupRequestAssignment::default()
                .with_member_id(s(member))
                .with_assignment(Bytes::copy_from_slice(member.as_bytes()))
        });
        let request = sync_request(group, generation, leader).with_assignments(assignments.collect());
        self.send_sync(SYNC, request)
    }

    pub(super) fn sync_follower(&mut self, group: &str, generation: i32, member: &str) -> Token {
        self.send_sync(SYNC, sync_request(group, generation, member))
    }

    /// Creates a stable group of `count` dynamic members. The first one is the leader.
    pub(super) fn stable_group(&mut self, group: &str, count: usize) -> Vec<StrBytes> {
        let mut ids = Vec::new();
        for _ in 0..count {
            let (id, _) = self.join_new(group);
            ids.push(id);
        }
        // Each new member started a rebalance. All members rejoin to complete the last one.
        self.rebalance(group, &ids);
        ids
    }

    /// Rejoins and syncs all members. Returns the generation.
    pub(super) fn rebalance(&mut self, group: &str, ids: &[StrBytes]) -> i32 {
        // The leader goes first: in a stable group, only its unchanged JoinGroup triggers a
        // rebalance.
        let leader = self.leader(group);
        let mut tokens = vec![self.rejoin(group, &leader)];
        tokens.extend(ids.iter().filter(|id| **id != leader).map(|id| self.rejoin(group, id)));
        for token in tokens {
            assert_eq!(self.join_response(token).error_code, 0);
        }
        let generation = self.generation(group);
        let leader = self.leader(group);
        let members: Vec<&str> = ids.iter().map(|id| id.as_str()).collect();
        for id in ids {
            if *id != leader {
                self.sync_follower(group, generation, id);
            }
        }
        self.sync_leader(group, generation, &leader, &members);
        assert_eq!(self.state(group), ClassicState::Stable);
        generation
    }

    /// Returns the shard of the only partition.
    pub(super) fn shard(&self) -> &Shard {
        &self.coordinator.shards.serving(0).expect("the partition is loaded").state
    }

    /// Returns the number of events that are waiting for the high watermark.
    pub(super) fn pending_events(&self) -> usize {
        self.coordinator.shards.serving(0).expect("the partition is loaded").log.pending_events()
    }

    pub(super) fn shard_group(&self, group: &str) -> &crate::group::classic::group::ClassicGroup {
        self.shard().groups.classic(&s(group)).unwrap_or_else(|| panic!("no group {group}"))
    }

    pub(super) fn has_group(&self, group: &str) -> bool {
        self.coordinator.shards.serving(0).is_ok_and(|owned| owned.state.groups.contains(&s(group)))
    }

    pub(super) fn state(&self, group: &str) -> ClassicState {
        self.shard_group(group).state()
    }

    pub(super) fn generation(&self, group: &str) -> i32 {
        self.shard_group(group).generation()
    }

    pub(super) fn leader(&self, group: &str) -> StrBytes {
        self.shard_group(group).leader().cloned().unwrap_or_default()
    }

    pub(super) fn member_ids(&self, group: &str) -> Vec<StrBytes> {
        self.shard_group(group).members().map(|m| m.id.clone()).collect()
    }

    pub(super) fn heartbeat(&mut self, group: &str, generation: i32, member: &str) -> ErrorCode {
        self.heartbeat_as(group, generation, member, None)
    }

    pub(super) fn heartbeat_as(
        &mut self,
        group: &str,
        generation: i32,
        member: &str,
        instance_id: Option<&str>,
    ) -> ErrorCode {
        let token = self.send_heartbeat(group, generation, member, instance_id);
        match self.response(token) {
            Some(ResponseKind::Heartbeat(HeartbeatResponse { error_code, .. })) => error(*error_code),
            other => panic!("Heartbeat: {other:?}"),
        }
    }

    pub(super) fn send_heartbeat(
        &mut self,
        group: &str,
        generation: i32,
        member: &str,
        instance_id: Option<&str>,
    ) -> Token {
        let rc = self.rc(HEARTBEAT);
        let request = HeartbeatRequest::default()
            .with_group_id(GroupId(s(group)))
            .with_generation_id(generation)
            .with_member_id(s(member))
            .with_group_instance_id(instance_id.map(s));
        self.step(|coordinator, broker, ctx| coordinator.heartbeat(broker, ctx, &rc, &request));
        self.last()
    }

    /// Sends a LeaveGroup for the given (member id, instance id) pairs.
    pub(super) fn send_leave(
        &mut self,
        version: i16,
        group: &str,
        members: &[(&str, Option<&str>)],
    ) -> Token {
        let rc = self.rc(version);
        let mut request = LeaveGroupRequest::default().with_group_id(GroupId(s(group)));
        if version >= 3 {
            let identities = members.iter().map(|(member, instance)| {
                MemberIdentity::default().with_member_id(s(member)).with_group_instance_id(instance.map(s))
            });
            request.members = identities.collect();
        } else {
            request.member_id = s(members[0].0);
        }
        self.step(|coordinator, broker, ctx| coordinator.leave(broker, ctx, &rc, request));
        self.last()
    }

    pub(super) fn leave_response(&self, token: Token) -> LeaveGroupResponse {
        match self.response(token) {
            Some(ResponseKind::LeaveGroup(response)) => response.clone(),
            other => panic!("LeaveGroup {token}: {other:?}"),
        }
    }

    /// Commits `offset` for partition 0 of a topic.
    pub(super) fn send_commit(
        &mut self,
        group: &str,
        generation: i32,
        member: &str,
        topic: &str,
        offset: i64,
    ) -> Token {
        self.send_commit_request(COMMIT, commit_request(group, generation, member, topic, offset, ""))
    }

    pub(super) fn send_commit_request(&mut self, version: i16, request: OffsetCommitRequest) -> Token {
        let rc = self.rc(version);
        self.step(|coordinator, broker, ctx| coordinator.commit(broker, ctx, &rc, request, Vec::new()));
        self.last()
    }

    pub(super) fn commit_error(&self, token: Token) -> ErrorCode {
        match self.response(token) {
            Some(ResponseKind::OffsetCommit(OffsetCommitResponse { topics, .. })) => {
                error(topics[0].partitions[0].error_code)
            }
            other => panic!("OffsetCommit {token}: {other:?}"),
        }
    }

    pub(super) fn commit(
        &mut self,
        group: &str,
        generation: i32,
        member: &str,
        topic: &str,
        offset: i64,
    ) -> ErrorCode {
        let token = self.send_commit(group, generation, member, topic, offset);
        self.commit_error(token)
    }

    pub(super) fn send_fetch(
        &mut self,
        version: i16,
        require_stable: bool,
        groups: &[(&str, Option<&str>)],
    ) -> Token {
        let rc = self.rc(version);
        let groups = groups.iter().map(|(group, topic)| GroupFetch {
            group: s(group),
            member: None,
            member_epoch: -1,
            topics: topic.map(|topic| {
                vec![
                    OffsetFetchRequestTopics::default()
                        .with_name(TopicName(s(topic)))
                        .with_partition_indexes(vec![0]),
                ]
            }),
            rejected: Vec::new(),
        });
        let groups = groups.collect();
        self.step(|coordinator, broker, ctx| coordinator.fetch(broker, ctx, &rc, require_stable, groups));
        self.last()
    }

    /// Sends an OffsetFetch for all topics as a consumer group member.
    pub(super) fn send_member_fetch(&mut self, group: &str, member: &str, epoch: i32) -> Token {
        let rc = self.rc(FETCH);
        let fetch = GroupFetch {
            group: s(group),
            member: Some(s(member)),
            member_epoch: epoch,
            topics: None,
            rejected: Vec::new(),
        };
        self.step(|coordinator, broker, ctx| coordinator.fetch(broker, ctx, &rc, false, vec![fetch]));
        self.last()
    }

    pub(super) fn describe(&mut self, group: &str, version: i16) -> DescribedGroup {
        let rc = self.rc(version);
        self.step(|coordinator, _, ctx| coordinator.describe(ctx, &rc, &GroupId(s(group))))
    }

    pub(super) fn delete_group(&mut self, group: &str) -> ErrorCode {
        let rc = self.rc(2);
        let groups = vec![GroupId(s(group))];
        self.step(|coordinator, broker, ctx| coordinator.delete_groups(broker, ctx, &rc, groups));
        match self.response(self.last()) {
            Some(ResponseKind::DeleteGroups(response)) => error(response.results[0].error_code),
            other => panic!("DeleteGroups: {other:?}"),
        }
    }

    pub(super) fn fetch_response(&self, token: Token) -> OffsetFetchResponse {
        match self.response(token) {
            Some(ResponseKind::OffsetFetch(response)) => response.clone(),
            other => panic!("OffsetFetch {token}: {other:?}"),
        }
    }

    /// Returns the committed offset of partition 0 of a topic, or -1 if there is none.
    pub(super) fn fetch(&mut self, group: &str, topic: &str) -> i64 {
        let token = self.send_fetch(FETCH, false, &[(group, Some(topic))]);
        self.fetch_response(token).groups[0].topics[0].partitions[0].committed_offset
    }

    /// Returns all records in the log, decoded.
    pub(super) fn records(&self) -> Vec<Record> {
        self.broker.log.iter().flat_map(records::decode).map(|(_, record)| record).collect()
    }

    /// Returns the record value for a group's current state.
    pub(super) fn group_value(&self, group: &StrBytes) -> GroupValue {
        let group = self.shard().groups.classic(group).expect("it is a classic group");
        GroupValue::from_group(group, |member| member.assignment.clone())
    }
}
