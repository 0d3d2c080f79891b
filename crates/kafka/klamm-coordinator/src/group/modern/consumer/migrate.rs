//! Converts a non-empty group between the classic and consumer protocols (KIP-848 "online
//! migration"; Kafka's `ConsumerGroup.fromClassicGroup`, `ClassicGroup.fromConsumerGroup` and the
//! `validateOnline…` checks).

use klamm_common::Rejection;
use klamm_common::state::GroupType;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ErrorCode, StrBytes};

use super::super::base::ModernGroup;
use super::super::{Partitions, partitions};
use super::group::ConsumerGroup;
use super::member::{ClassicMember, ConsumerMember, MemberState, with_epoch};
use super::protocol;
use super::records::ConsumerRecord;
use crate::group::classic::group::{CONSUMER_PROTOCOL, ClassicGroup};
use crate::group::classic::member::Member;
use crate::group::classic::state::ClassicState;
use crate::group::config::GroupConfig;
use crate::group::deferred::DeferredEvent;
use crate::group::env::Env;
use crate::group::groups::Group;
use crate::group::records::{GroupValue, Record};
use crate::group::shard::Shard;
use crate::group::write::WriteOutcome;
use crate::group::{rejections, reply};
use crate::host::Host;

impl Shard {
    /// Creates the consumer group for a heartbeat (`getOrMaybeCreateConsumerGroup`). It is a new
    /// group, replaces an empty classic group, or is converted from a classic group with members.
    pub(super) fn create_consumer_group(
        &self,
        env: &Env<'_, '_>,
        id: &StrBytes,
        found: Option<&Group>,
        is_joining: bool,
        records: &mut Vec<Record>,
    ) -> Result<ConsumerGroup, Rejection> {
        let new = || ConsumerGroup::new(id.clone(), self.groups.initial_epoch);
        match found {
            None if is_joining => Ok(new()),
            None => {
                let text = format!("Consumer group {id} not found.");
                Err(rejections::group_not_found(id).with_message(text))
            }
            Some(Group::Classic(classic)) if is_joining => {
                records.push(Record::Group { group: id.clone(), value: None });
                if classic.is(ClassicState::Empty) {
                    return Ok(new());
                }
                validate_upgrade(env.config, classic)?;
                let group = from_classic_group(&*env.host, classic)?;
                records.extend(group.creation_records());
                Ok(group)
            }
            Some(_) => Err(rejections::not_of_type(id, "consumer", true)),
        }
    }

    /// Cleans up a classic group after its upgrade. Members with parked requests must rejoin.
    pub(super) fn complete_upgrade(&mut self, env: &mut Env<'_, '_>, mut old: ClassicGroup) {
        let id = old.id().clone();
        env.cancel_timer(self.join_timer(&id));
        env.cancel_timer(self.sync_timer(&id));
        let pending: Vec<StrBytes> = old.pending_members().cloned().collect();
        for member in pending {
            self.cancel_session(env, &id, &member);
        }
        fail_parked_requests(env, &mut old);
        trace_conversion(env, &id, GroupType::Classic, GroupType::Consumer, old.generation());
        self.schedule_consumer_sessions(env, &id, false);
    }

    /// Handles a rejected heartbeat. If it would have upgraded a classic group, members with parked
    /// requests must still rejoin, as in Kafka (`convertToConsumerGroup` completes those requests
    /// before it converts the group).
    pub(super) fn on_upgrade_rejected(&mut self, env: &mut Env<'_, '_>, id: &StrBytes) {
        if let Some(classic) = self.groups.classic_mut(id)
            && !classic.is(ClassicState::Empty)
            && validate_upgrade(env.config, classic).is_ok()
        {
            fail_parked_requests(env, classic);
        }
    }

    /// Whether the group can be downgraded once `removed` are removed, because only classic members
    /// remain.
    pub(super) fn can_downgrade(
        &self,
        env: &Env<'_, '_>,
        group: &ConsumerGroup,
        removed: &SortedSet<StrBytes>,
    ) -> bool {
        let classic_removed =
            removed.iter().filter_map(|id| group.member(id)).filter(|m| m.is_classic()).count();
        let remaining_count = group.members().len().saturating_sub(removed.len());
        remaining_count > 0
            && group.classic_members() - classic_removed == remaining_count
            && env.config.consumer.migration.allows_downgrade()
            && remaining_count <= env.config.max_size
    }

    /// Like [`Self::can_downgrade`], for a classic member that replaces a static member.
    pub(super) fn can_downgrade_replacing(
        &self,
        env: &Env<'_, '_>,
        group: &ConsumerGroup,
        replaced: &ConsumerMember,
    ) -> bool {
        !replaced.is_classic()
            && group.classic_members() == group.members().len() - 1
            && env.config.consumer.migration.allows_downgrade()
            && group.members().len() <= env.config.max_size
    }

    /// Removes members, downgrades the rest to a classic group, and starts a rebalance.
    pub(super) fn downgrade_without(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        removed: &SortedSet<StrBytes>,
        deferred: DeferredEvent,
        cause: &'static str,
    ) -> WriteOutcome {
        let Some(group) = self.groups.consumer(id) else { return WriteOutcome::Nothing };
        let remaining = group.members().filter(|member| !removed.contains(&member.id));
        let remaining = remaining.map(|member| (member, group.base.target.for_member(&member.id)));
        let Some(classic) = to_classic_group(env, group, remaining.collect()) else {
            return self.fail_write(env, deferred, cannot_downgrade(id));
        };
        let mut records = group.tombstones();
        records.push(classic_record(&classic));
        let ids: Vec<StrBytes> = group.members().map(|member| member.id.clone()).collect();
        self.install_classic(env, classic, ids, records, deferred, Some(cause))
    }

    /// Writes the downgrade records and replaces the consumer group with the classic group. Starts
    /// a rebalance if `rebalance` holds a cause.
    pub(super) fn install_classic(
        &mut self,
        env: &mut Env<'_, '_>,
        classic: ClassicGroup,
        old_members: Vec<StrBytes>,
        records: Vec<Record>,
        deferred: DeferredEvent,
        rebalance: Option<&'static str>,
    ) -> WriteOutcome {
        let id = classic.id().clone();
        let write_outcome = self.write(env, records, false, deferred);
        if write_outcome != WriteOutcome::Appended {
            return write_outcome;
        }
        for member in old_members {
            self.cancel_member_timers(env, &id, &member);
        }
        let sessions: Vec<(StrBytes, i32)> =
            classic.members().map(|m| (m.id.clone(), m.session_timeout_ms)).collect();
        trace_conversion(env, &id, GroupType::Consumer, GroupType::Classic, classic.generation());
        self.groups.insert(Group::Classic(Box::new(classic)));
        for (member, timeout_ms) in sessions {
            self.restart_session(env, &id, &member, timeout_ms);
        }
        if let Some(cause) = rebalance {
            let _ = self.prepare_rebalance(env, &id, cause);
        }
        write_outcome
    }
}

/// Traces the conversion of a group to another protocol.
pub(super) fn trace_conversion(
    env: &mut Env<'_, '_>,
    group: &StrBytes,
    from: GroupType,
    to: GroupType,
    epoch: i32,
) {
    if env.ctx.tracing() {
        env.ctx.trace(klamm_common::GroupEvent::GroupConverted {
            group: group.clone(),
            from: from.name(),
            to: to.name(),
            epoch,
        });
    }
}

fn validate_upgrade(config: &GroupConfig, group: &ClassicGroup) -> Result<(), Rejection> {
    let id = group.id();
    let (members, max_size) = (group.members().len(), config.consumer.max_size);
    let (reason, message) = if !config.consumer.migration.allows_upgrade() {
        ("group.consumer.migration.policy does not allow it".to_owned(), "online upgrade is disabled")
    } else if !group.uses_consumer_protocol() {
        let protocol_type = group.protocol_type().cloned().unwrap_or_default();
        let reason = format!("its protocol type is \"{protocol_type}\"");
        (reason, "the group does not use the consumer embedded protocol")
    } else if members > max_size {
        let reason = format!("it has {members} members, and group.consumer.max.size is {max_size}");
        (reason, "the group size exceeds the consumer group maximum size")
    } else {
        return Ok(());
    };
    let reason = format!("the classic group {id} cannot become a consumer group, because {reason}");
    let message = format!("Cannot upgrade classic group {id} to consumer group because {message}.");
    Err(Rejection::new(ErrorCode::GroupIdNotFound, reason)
        .with_message(message)
        .blocked_by(rejections::group_blocker(id)))
}

/// Fails all parked JoinGroup and SyncGroup requests of a classic group with
/// `REBALANCE_IN_PROGRESS`, so that the members rejoin.
fn fail_parked_requests(env: &mut Env<'_, '_>, group: &mut ClassicGroup) {
    let id = group.id().clone();
    let upgrading = || {
        let reason = format!("a member with the consumer protocol is joining the classic group {id}");
        Rejection::new(ErrorCode::RebalanceInProgress, reason).blocked_by(rejections::group_blocker(&id))
    };
    let members: Vec<StrBytes> = group.members().map(|member| member.id.clone()).collect();
    for member in members {
        if let Some(parked) = group.take_joining(&member) {
            reply::join_error(env.ctx, parked, member, &upgrading());
        }
    }
    for parked in group.members_mut().filter_map(|member| member.syncing.take()) {
        reply::sync_error(env.ctx, parked, &upgrading());
    }
}

/// Converts a classic group to a consumer group. Each member keeps its assignment, and the
/// generation becomes its epoch.
fn from_classic_group(host: &dyn Host, classic: &ClassicGroup) -> Result<ConsumerGroup, Rejection> {
    let reject = |reason: &str| {
        let text =
            format!("Cannot upgrade classic group {} to consumer group because {reason}.", classic.id());
        Rejection::from_message(ErrorCode::GroupIdNotFound, text)
    };
    let malformed = || reject("the embedded consumer protocol is malformed");
    let generation = classic.generation();
    let mut group = ConsumerGroup::new(classic.id().clone(), generation);
    group.base.target.epoch = generation;
    for member in classic.members() {
        let mut assigned = Partitions::new();
        if !member.assignment.is_empty() {
            let parsed = protocol::assignment(member.assignment.clone()).ok_or_else(malformed)?;
            if parsed.has_user_data {
                return Err(reject(
                    "an unsupported custom assignor is in use. Please refer to the documentation or switch to a default \
                     assignor before re-attempting the upgrade",
                ));
            }
            assigned = partition_ids(host, parsed.partitions);
        }
        let metadata = member.metadata(classic.protocol_name().or_else(|| first_protocol(member)));
        let subscription = protocol::subscription(metadata).ok_or_else(malformed)?;
        group.base.target.set(member.id.clone(), Some(assigned.clone()));
        group.update_member(ConsumerMember {
            epoch: generation,
            previous_epoch: generation,
            state: MemberState::Stable,
            instance_id: member.instance_id.clone(),
            rack_id: subscription.rack_id,
            rebalance_timeout_ms: member.rebalance_timeout_ms,
            client_id: member.client_id.clone(),
            client_host: member.client_host.clone(),
            topics: subscription.topics.into_iter().collect(),
            assigned: with_epoch(&assigned, generation),
            classic: Some(ClassicMember {
                session_timeout_ms: member.session_timeout_ms,
                protocols: member.protocols.clone(),
            }),
            ..ConsumerMember::new(member.id.clone())
        });
    }
    group.base.metadata_hash = ModernGroup::compute_metadata_hash(&group.base.subscriptions, host);
    Ok(group)
}

fn first_protocol(member: &Member) -> Option<&StrBytes> {
    member.protocols.first().map(|protocol| &protocol.name)
}

/// Resolves topic names to ids, omitting unknown topics.
pub(super) fn partition_ids(host: &dyn Host, named: Vec<(StrBytes, Vec<i32>)>) -> Partitions {
    partitions(named.into_iter().filter_map(|(topic, p)| Some((host.topic(&topic)?.id, p))))
}

/// Resolves topic ids to names, as a classic consumer's assignment requires.
pub(super) fn partition_names(host: &dyn Host, partitions: &Partitions) -> Vec<(StrBytes, Vec<i32>)> {
    let named: SortedMap<StrBytes, Vec<i32>> = partitions
        .iter()
        .filter_map(|(topic, p)| Some((host.topic_name(*topic)?, p.iter().copied().collect())))
        .collect();
    named.into_iter().collect()
}

impl ConsumerGroup {
    /// Returns the records that create the group in its current state
    /// (`createConsumerGroupRecords`).
    fn creation_records(&self) -> Vec<Record> {
        let mut records: Vec<ConsumerRecord> = self.members().map(ConsumerRecord::member).collect();
        records.push(ConsumerRecord::Epoch(Some((self.base.epoch, self.base.metadata_hash))));
        records.extend(
            self.members().map(|m| {
                ConsumerRecord::TargetMember(m.id.clone(), Some(self.base.target.for_member(&m.id)))
            }),
        );
        let target = &self.base.target;
        records.push(ConsumerRecord::Target(Some((target.epoch, target.timestamp_ms))));
        records.extend(self.members().map(ConsumerRecord::current));
        records.into_iter().map(|record| self.record(record)).collect()
    }
}

/// Builds a classic group from these members and their target assignments. Returns `None` if a
/// subscription is malformed or the members have no protocol in common.
pub(super) fn to_classic_group(
    env: &Env<'_, '_>,
    group: &ConsumerGroup,
    remaining: Vec<(&ConsumerMember, Partitions)>,
) -> Option<ClassicGroup> {
    let member = |member: &ConsumerMember| {
        let classic = member.classic.clone()?;
        Some(Member {
            id: member.id.clone(),
            instance_id: member.instance_id.clone(),
            client_id: member.client_id.clone(),
            client_host: member.client_host.clone(),
            rebalance_timeout_ms: member.rebalance_timeout_ms,
            session_timeout_ms: classic.session_timeout_ms,
            protocols: classic.protocols,
            assignment: bytes::Bytes::new(),
            joining: None,
            syncing: None,
            is_new: false,
        })
    };
    let members = remaining.iter().map(|(m, _)| member(m)).collect::<Option<Vec<_>>>()?;
    let restore = |members: Vec<Member>, protocol: Option<StrBytes>| {
        ClassicGroup::restore(
            group.id().clone(),
            Some(StrBytes::from_static_str(CONSUMER_PROTOCOL)),
            protocol,
            group.base.epoch,
            None,
            Some(env.wall_ms()),
            members,
        )
    };
    let protocol = restore(members.clone(), None).select_protocol()?;
    let mut classic = restore(members, Some(protocol.clone()));
    for (member, target) in remaining {
        let metadata = classic.member(&member.id)?.metadata(Some(&protocol));
        let version = protocol::subscription(metadata)?.version;
        let names = partition_names(&*env.host, &target);
        classic.member_mut(&member.id)?.assignment = protocol::write_assignment(version, &names);
    }
    Some(classic)
}

/// Returns the rejection for a request whose group [`to_classic_group`] cannot convert.
#[cold]
pub(super) fn cannot_downgrade(group: &StrBytes) -> Rejection {
    let reason = format!(
        "group {group} cannot become a classic group, because its members have a malformed subscription \
         or no assignor in common"
    );
    Rejection::new(ErrorCode::GroupIdNotFound, reason)
}

/// Returns the record for a classic group, including its members' assignments.
pub(super) fn classic_record(classic: &ClassicGroup) -> Record {
    let value = GroupValue::from_group(classic, |member| member.assignment.clone());
    Record::Group { group: classic.id().clone(), value: Some(value) }
}
