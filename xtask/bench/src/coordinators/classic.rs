//! Benchmarks a classic group rebalance, in which all members rejoin because one was added.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use bytes::{BufMut, Bytes, BytesMut};
use kafka_protocol::messages::consumer_protocol_assignment::{ConsumerProtocolAssignment, TopicPartition};
use kafka_protocol::protocol::{Encodable as _, StrBytes};
use klamm_wire::ErrorCode;
use klamm_wire::messages::join_group_request::JoinGroupRequestProtocol;
use klamm_wire::messages::sync_group_request::SyncGroupRequestAssignment;
use klamm_wire::messages::{
    ApiKey, DescribeGroupsRequest, GroupId, HeartbeatRequest, JoinGroupRequest, JoinGroupResponse,
    LeaveGroupRequest, RequestKind, ResponseKind, SyncGroupRequest, TopicName,
};

use super::{Kind, READY, RETRY, commits, find, text, until};
use crate::wire::{Connection, Prepared};

const JOIN: i16 = 5;
const SYNC: i16 = 3;
const HEARTBEAT: i16 = 3;
const LEAVE: i16 = 1;
/// A `ConsumerProtocolAssignment` without partitions.
const NO_PARTITIONS: &[u8] = &[0, 0, 0, 0, 0, 0, 255, 255, 255, 255];
const GROUP: &str = "bench-classic";

/// Creates a stable group of `size` members, adds one, and returns the time until all have their
/// assignment. Members do not wait for the heartbeat interval.
pub(crate) fn rebalance(bootstrap: &str, topic: &str, size: usize) -> Result<Duration> {
    let coordinator = find(bootstrap, GROUP, Kind::Group)?;
    let mut members: Vec<Member> = (0..size)
        .map(|_| Member::new(Connection::small(&coordinator)?, GROUP, topic))
        .collect::<Result<_>>()?;
    settle(&coordinator, &mut members)?;
    // Create it only now: a group waits for pending members that have an ID but have not joined.
    let newcomer = Member::new(Connection::small(&coordinator)?, GROUP, topic)?;

    let start = Instant::now();
    members.push(newcomer);
    let (newcomer, others) = members.split_last_mut().context("a group without members")?;
    newcomer.send_join()?;
    wait_for_rebalance(others)?;
    for member in others {
        member.send_join()?;
    }
    finish(&mut members, NO_PARTITIONS)?;
    Ok(start.elapsed())
}

/// Joins a group as its only member, calls `fetch`, commits the first partition and leaves.
pub(crate) fn consume_alone(
    bootstrap: &str,
    group: &str,
    client_id: &str,
    topic: &str,
    fetch: impl FnOnce() -> Result<()>,
) -> Result<()> {
    let connection = Connection::named(&find(bootstrap, group, Kind::Group)?, client_id)?;
    let mut member = Member::new(connection, group, topic)?;
    let partitions = TopicPartition::default().with_topic(TopicName(text(topic))).with_partitions(vec![0]);
    let mut assignment = BytesMut::new();
    assignment.put_i16(0);
    ConsumerProtocolAssignment::default()
        .with_assigned_partitions(vec![partitions])
        .encode(&mut assignment, 0)?;
    member.send_join()?;
    finish(std::slice::from_mut(&mut member), &assignment)?;
    fetch()?;
    let commit = commits::commit_of(group, topic)
        .with_generation_id_or_member_epoch(member.generation)
        .with_member_id(member.id.clone());
    let leave = LeaveGroupRequest::default().with_group_id(member.group).with_member_id(member.id);
    for response in [
        member.connection.call(ApiKey::OffsetCommit, commits::VERSION, &RequestKind::OffsetCommit(commit))?,
        member.connection.call(ApiKey::LeaveGroup, LEAVE, &RequestKind::LeaveGroup(leave))?,
    ] {
        ensure!(response.error_codes().iter().all(|code| *code == 0), "a request failed: {response:?}");
    }
    Ok(())
}

struct Member {
    connection: Connection,
    group: GroupId,
    id: StrBytes,
    generation: i32,
    subscription: Bytes,
    pending: Option<Prepared>,
}

impl Member {
    /// Fetches its member id (KIP-394).
    fn new(connection: Connection, group: &str, topic: &str) -> Result<Self> {
        let mut subscription = BytesMut::new();
        subscription.put_i16(0);
        subscription.put_i32(1);
        subscription.put_i16(i16::try_from(topic.len())?);
        subscription.put_slice(topic.as_bytes());
        subscription.put_i32(-1);
        let mut member = Self {
            connection,
            group: GroupId(text(group)),
            id: StrBytes::default(),
            generation: -1,
            subscription: subscription.freeze(),
            pending: None,
        };
        let required = Some(ErrorCode::MemberIdRequired);
        member.id = until(|| {
            member.send_join()?;
            let joined = member.joined()?;
            Ok(if ErrorCode::from_code(joined.error_code) == required {
                Ok(joined.member_id)
            } else {
                Err(joined.error_code)
            })
        })?;
        Ok(member)
    }

    fn send_request(&mut self, api: ApiKey, version: i16, request: &RequestKind) -> Result<()> {
        let request = self.connection.prepare(api, version, request)?;
        self.connection.send(&[&request])?;
        self.pending = Some(request);
        Ok(())
    }

    fn receive_response(&mut self) -> Result<ResponseKind> {
        let pending = self.pending.take().context("no request is in flight")?;
        self.connection.receive_for(&pending)
    }

    fn send_join(&mut self) -> Result<()> {
        let protocol = JoinGroupRequestProtocol::default()
            .with_name(text("range"))
            .with_metadata(self.subscription.clone());
        let request = JoinGroupRequest::default()
            .with_group_id(self.group.clone())
            .with_session_timeout_ms(45_000)
            .with_rebalance_timeout_ms(60_000)
            .with_member_id(self.id.clone())
            .with_protocol_type(text("consumer"))
            .with_protocols(vec![protocol]);
        self.send_request(ApiKey::JoinGroup, JOIN, &RequestKind::JoinGroup(request))
    }

    fn joined(&mut self) -> Result<JoinGroupResponse> {
        match self.receive_response()? {
            ResponseKind::JoinGroup(response) => Ok(response),
            other => bail!("expected a JoinGroup response, got {other:?}"),
        }
    }
}

/// Stabilizes the group: the first member creates it, then rejoins once all others are waiting.
fn settle(coordinator: &str, members: &mut [Member]) -> Result<()> {
    let size = members.len();
    let (first, others) = members.split_first_mut().context("a group without members")?;
    first.send_join()?;
    let opened = first.joined()?;
    ensure!(opened.error_code == 0, "the first join failed with error {}", opened.error_code);
    for member in others {
        member.send_join()?;
    }
    wait_for_members(coordinator, size)?;
    first.send_join()?;
    finish(members, NO_PARTITIONS)
}

/// Waits until the group has `size` members.
fn wait_for_members(coordinator: &str, size: usize) -> Result<()> {
    let mut connection = Connection::open(coordinator)?;
    let request =
        RequestKind::DescribeGroups(DescribeGroupsRequest::default().with_groups(vec![GroupId(text(GROUP))]));
    let deadline = Instant::now() + READY;
    while Instant::now() < deadline {
        let ResponseKind::DescribeGroups(response) = connection.call(ApiKey::DescribeGroups, 4, &request)?
        else {
            bail!("expected a DescribeGroups response")
        };
        if response.groups.first().is_some_and(|group| group.members.len() == size) {
            return Ok(());
        }
        std::thread::sleep(RETRY);
    }
    bail!("the group did not reach {size} members")
}

/// Receives all JoinGroup responses, then syncs.
fn finish(members: &mut [Member], assignment: &[u8]) -> Result<()> {
    let mut leader = None;
    let size = members.len();
    for (i, member) in members.iter_mut().enumerate() {
        let joined = member.joined()?;
        ensure!(joined.error_code == 0, "a join failed with error {}", joined.error_code);
        member.generation = joined.generation_id;
        if !joined.members.is_empty() {
            ensure!(joined.members.len() == size, "{} of {size} members are in it", joined.members.len());
            leader = Some(i);
        }
    }
    sync(members, leader.context("a group without a leader")?, assignment)
}

fn sync(members: &mut [Member], leader: usize, assignment: &[u8]) -> Result<()> {
    let mut assignments: Vec<SyncGroupRequestAssignment> = members
        .iter()
        .map(|m| {
            let assignment = Bytes::copy_from_slice(assignment);
            SyncGroupRequestAssignment::default().with_member_id(m.id.clone()).with_assignment(assignment)
        })
        .collect();
    for (i, member) in members.iter_mut().enumerate() {
        let request = SyncGroupRequest::default()
            .with_group_id(member.group.clone())
            .with_generation_id(member.generation)
            .with_member_id(member.id.clone())
            .with_assignments(if i == leader { std::mem::take(&mut assignments) } else { Vec::new() });
        member.send_request(ApiKey::SyncGroup, SYNC, &RequestKind::SyncGroup(request))?;
    }
    for member in members {
        match member.receive_response()? {
            ResponseKind::SyncGroup(r) => {
                ensure!(r.error_code == 0, "a sync failed with error {}", r.error_code)
            }
            other => bail!("expected a SyncGroup response, got {other:?}"),
        }
    }
    Ok(())
}

/// Sends heartbeats for each member until it gets `REBALANCE_IN_PROGRESS`.
fn wait_for_rebalance(members: &mut [Member]) -> Result<()> {
    for member in &mut *members {
        loop {
            let request = HeartbeatRequest::default()
                .with_group_id(GroupId(text(GROUP)))
                .with_generation_id(member.generation)
                .with_member_id(member.id.clone());
            member.send_request(ApiKey::Heartbeat, HEARTBEAT, &RequestKind::Heartbeat(request))?;
            let ResponseKind::Heartbeat(response) = member.receive_response()? else {
                bail!("expected a Heartbeat response")
            };
            match ErrorCode::from_code(response.error_code) {
                Some(ErrorCode::RebalanceInProgress) => break,
                Some(ErrorCode::None) => {}
                other => bail!("a heartbeat failed: {other:?}"),
            }
        }
    }
    Ok(())
}
