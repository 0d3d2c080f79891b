//! Faults that make a group receive records again.

use klamm_common::state::GroupType;
use klamm_common::{NodeId, TopicPartition};
use klamm_sim_client::rules::offsets::offset_commit_topics;
use klamm_sim_client::rules::response_kind;
use klamm_wire::messages::{GroupId, OffsetCommitRequest, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode, Request, StrBytes, Uuid};

use super::cannot;
use crate::fault::{Fault, FaultError, FaultId, RequestAction, RequestFault, RequestOrigin};
use crate::input::Output;
use crate::status::GroupStatus;
use crate::world::World;

/// The oldest version of OffsetCommit that every emulated release supports.
const OFFSET_COMMIT_VERSION: i16 = 2;

impl World {
    /// Returns the group and the member that sent `request`, if it is a commit that advances an
    /// offset, for a group that matches `filter` and that `node` coordinates. Automatic commits
    /// also repeat unchanged offsets.
    pub(super) fn advancing_member(
        &self,
        node: NodeId,
        filter: &StrBytes,
        request: &Request,
    ) -> Option<(StrBytes, StrBytes)> {
        macro_rules! offsets {
            ($commit:ident) => {
                $commit.topics.iter().flat_map(|topic| {
                    let offsets = topic.partitions.iter().map(|at| (at.partition_index, at.committed_offset));
                    offsets.map(|(index, offset)| (&topic.name.0, topic.topic_id, index, offset))
                })
            };
        }
        let (group, member, offsets): (_, _, Vec<(&StrBytes, Uuid, i32, i64)>) = match request {
            Request::OffsetCommit(commit) => {
                (&commit.group_id.0, &commit.member_id, offsets!(commit).collect())
            }
            Request::TxnOffsetCommit(commit) => {
                (&commit.group_id.0, &commit.member_id, offsets!(commit).collect())
            }
            _ => return None,
        };
        if !self.faults.id_syntax.matches(filter, group) {
            return None;
        }
        let view = self.broker(node)?.groups().remove(group)?;
        let advances = offsets.into_iter().any(|(name, id, index, offset)| {
            let is_topic = |topic: &StrBytes| {
                topic == name || self.metadata().and_then(|image| image.topics.id(topic)) == Some(id)
            };
            let committed = view.offsets.iter().find(|(at, _)| at.partition == index && is_topic(&at.topic));
            offset > committed.map_or(0, |(_, offset)| *offset)
        });
        (advances && view.members.contains_key(member)).then(|| (group.clone(), member.clone()))
    }

    /// Evicts a member whose commit the coordinator is about to handle.
    pub(super) fn evict_before_commit(
        &mut self,
        id: FaultId,
        coordinator: NodeId,
        group: &StrBytes,
        member: &StrBytes,
        out: &mut Vec<Output>,
    ) {
        self.fire_once(id, coordinator, || {
            format!("evicted member {member} of group {group} just before its offset commit")
        });
        self.step_broker(coordinator, out, |broker, ctx| broker.expire_member(ctx, group, member));
    }

    /// Returns a group's status, and the offsets that rewind it by `records` in each partition.
    pub(super) fn plan_redelivery(
        &self,
        fault: &Fault,
        group: &StrBytes,
        records: u32,
    ) -> Result<(GroupStatus, Vec<(TopicPartition, i64)>), FaultError> {
        if records == 0 {
            return Err(cannot(fault, "the number of records must be at least 1"));
        }
        let status = self.check_group(group)?;
        let view = &status.group;
        if GroupType::from_name(view.kind) == Some(GroupType::Share) {
            return Err(cannot(fault, "it is a share group, which has no committed offsets"));
        }
        if !self.is_responsive(status.coordinator) {
            return Err(cannot(fault, "its coordinator is paused; resume that broker first"));
        }
        let rewind = |(partition, offset): (&TopicPartition, &i64)| {
            Some((partition.clone(), self.rewound_offset(partition, *offset, records)?))
        };
        let offsets: Vec<_> = view.offsets.iter().filter_map(rewind).collect();
        // Evicting a member also redelivers what it has read and not committed.
        let has_records = |partition| !self.records_before(partition, i64::MAX, 1).is_empty();
        if offsets.is_empty() && !view.assigned.values().flatten().any(has_records) {
            return Err(cannot(fault, "it has not consumed a record yet; wait until it has"));
        }
        if !offsets.is_empty()
            && let Some(follower) = self.stalled_follower(&self.partition_of_group(group)?)
        {
            let reason = format!(
                "broker {follower} cannot replicate its offsets; start or resume that broker and heal its \
                 faults, or wait until it has left the ISR"
            );
            return Err(cannot(fault, &reason));
        }
        Ok((status, offsets))
    }

    /// Returns the offset from which a consumer reads up to `count` records below `end`. Aborted
    /// records do not count, because a consumer may not see them.
    fn rewound_offset(&self, at: &TopicPartition, end: i64, count: u32) -> Option<i64> {
        let leader = self.partition(&at.topic, at.partition)?.leader?;
        let mut stored = count;
        loop {
            let records = self.records_before(at, end, stored);
            let first = records.first()?.offset;
            if self.faults.is_uncorrected {
                return Some(first);
            }
            let committed =
                self.broker(leader)?.committed_records(&at.topic, at.partition, first, records.len())?;
            match committed.iter().filter(|record| record.offset < end).nth_back(count as usize - 1) {
                Some(record) => return Some(record.offset),
                None if records.len() < stored as usize => return Some(first),
                None => stored = stored.saturating_mul(2),
            }
        }
    }

    /// Returns an in-sync follower that cannot fetch from a partition's leader, and so keeps writes
    /// from being committed.
    fn stalled_follower(&self, partition: &TopicPartition) -> Option<NodeId> {
        let status = self.partition(&partition.topic, partition.partition)?;
        let leader = status.leader?;
        let stops_fetches = |follower, fault: &Fault| {
            let Fault::Request(RequestFault { on, action, .. }) = fault else { return false };
            matches!(action, RequestAction::Hold | RequestAction::Drop)
                && !on.names_coordinator_key()
                && on.api.is_none_or(|api| api == ApiKey::Fetch)
                && on.to.is_none_or(|to| to == leader)
                && on.from == Some(RequestOrigin::Node(follower))
                && (on.count.is_none() && on.chance.is_none())
                && on.topic.as_ref().is_none_or(|topic| *topic == partition.topic)
        };
        status.isr.into_iter().filter(|replica| *replica != leader).find(|follower| {
            !self.is_responsive(*follower)
                || self.faults.network.blocking_fault(*follower, leader).is_some()
                || self.faults.registry.armed().any(|(_, fault)| stops_fetches(*follower, fault))
        })
    }

    /// Evicts a group's members, so that they cannot commit their positions, and rewinds its
    /// offsets.
    pub(super) fn redeliver(
        &mut self,
        id: FaultId,
        fault: &Fault,
        group: &StrBytes,
        records: u32,
        out: &mut Vec<Output>,
    ) -> Result<(), FaultError> {
        let (GroupStatus { coordinator, group: view }, offsets) =
            self.plan_redelivery(fault, group, records)?;
        self.fire_once(id, coordinator, || {
            let rewound: Vec<_> =
                offsets.iter().map(|(at, offset)| format!("{at} to offset {offset}")).collect();
            match (view.members.is_empty(), rewound.join(", ")) {
                (true, rewound) => format!("rewound group {group} in {rewound}"),
                (false, rewound) if rewound.is_empty() => format!("evicted the members of group {group}"),
                (false, rewound) => format!("evicted the members of group {group} and rewound {rewound}"),
            }
        });
        for member in view.members.keys() {
            self.step_broker(coordinator, out, |broker, ctx| broker.expire_member(ctx, group, member));
        }
        if offsets.is_empty() {
            return Ok(());
        }
        let request = OffsetCommitRequest::default()
            .with_group_id(GroupId(group.clone()))
            .with_generation_id_or_member_epoch(-1)
            .with_topics(offset_commit_topics(offsets.iter().map(|(at, offset)| (at, *offset, -1))));
        let response =
            self.send_own_request(coordinator, OFFSET_COMMIT_VERSION, Request::OffsetCommit(request), out);
        let Some(ResponseKind::OffsetCommit(response)) = response.as_ref().and_then(response_kind) else {
            // The response follows the replication, which `plan_redelivery` has found possible.
            return Ok(());
        };
        let codes = response.topics.iter().flat_map(|topic| &topic.partitions).map(|at| at.error_code);
        match codes.filter_map(ErrorCode::from_code).find(|error| *error != ErrorCode::None) {
            None => Ok(()),
            Some(error) => Err(cannot(fault, &format!("its coordinator responded with {}", error.name()))),
        }
    }
}
