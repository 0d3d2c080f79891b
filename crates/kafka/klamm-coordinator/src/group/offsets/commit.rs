//! OffsetCommit, OffsetDelete, DeleteGroups and offset expiration (the write path of Kafka's
//! `OffsetMetadataManager`).

use klamm_common::RequestContext;
use klamm_common::trace::phrases::count;
use klamm_common::{LegacyBehavior, Rejection, Removed};
use klamm_sorted::SortedMap;
use klamm_wire::messages::delete_groups_response::DeletableGroupResult;
use klamm_wire::messages::offset_commit_request::OffsetCommitRequestPartition;
use klamm_wire::messages::offset_commit_response::{
    OffsetCommitResponsePartition, OffsetCommitResponseTopic,
};
use klamm_wire::messages::offset_delete_response::{
    OffsetDeleteResponsePartition, OffsetDeleteResponseTopic,
};
use klamm_wire::messages::{GroupId, OffsetCommitRequest, OffsetDeleteRequest, OffsetDeleteResponse};
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use super::store::{OffsetAndMetadata, View};
use crate::group::aggregate::ResponseId;
use crate::group::classic::state::ClassicState;
use crate::group::config::GroupConfig;
use crate::group::deferred::DeferredEvent;
use crate::group::env::Env;
use crate::group::groups::Group;
use crate::group::records::Record;
use crate::group::shard::Shard;
use crate::group::write::WriteOutcome;
use crate::group::{GroupTimer, rejections, reply};
use crate::owned::to_owned_str;
use crate::reason::duration;

/// The maximum number of tombstones per batch, which keeps batches below `max.message.bytes`.
const TOMBSTONES_PER_BATCH: usize = 2_000;

/// The parts of an OffsetCommit or TxnOffsetCommit request that a consumer group or a streams group
/// validates.
pub(crate) struct MemberCommit<'a, P> {
    pub(crate) member_id: &'a StrBytes,
    pub(crate) epoch: i32,
    /// The version of an OffsetCommit request, or `None` for a transactional commit.
    pub(crate) version: Option<i16>,
    /// The partitions whose metadata is not too large.
    pub(crate) partitions: P,
}

/// A topic's name and id, and a partition index.
pub(crate) type CommittedPartition<'a> = (&'a StrBytes, Uuid, i32);

impl Shard {
    /// Handles an OffsetCommit from a member or an admin client. `rejected` holds the results for
    /// topics that do not exist.
    pub(crate) fn commit(
        &mut self,
        env: &mut Env<'_, '_>,
        rc: &RequestContext,
        request: OffsetCommitRequest,
        rejected: Vec<OffsetCommitResponseTopic>,
    ) {
        let to = rc.reply_to;
        if let Err(rejection) = self.validate_commit(env, rc, &request) {
            let topics = commit_error(&request, env.ctx.reject(to, &rejection));
            return self.complete_deferred(env, DeferredEvent::Commit { to, rejected, topics }, Ok(()));
        }
        let wall_ms = env.wall_ms();
        let expire_timestamp =
            (request.retention_time_ms != -1).then(|| wall_ms.saturating_add(request.retention_time_ms));
        let group = match self.groups.group(&request.group_id.0) {
            Some(group) => group.id().clone(),
            None => to_owned_str(&request.group_id),
        };
        let mut records = Vec::new();
        let mut topics = Vec::with_capacity(request.topics.len());
        for topic in request.topics {
            let id = env.config.stored_topic_id(topic.topic_id);
            let mut partitions = Vec::with_capacity(topic.partitions.len());
            for partition in topic.partitions {
                let metadata = partition.committed_metadata.as_ref();
                let valid = validate_metadata(env.config, &topic.name, partition.partition_index, metadata);
                let error = valid.err().map_or(ErrorCode::None, |rejection| env.ctx.reject(to, &rejection));
                partitions.push(
                    OffsetCommitResponsePartition::default()
                        .with_partition_index(partition.partition_index)
                        .with_error_code(error.code()),
                );
                if error == ErrorCode::None {
                    records.push(Record::Offset {
                        group: group.clone(),
                        topic: topic.name.0.clone(),
                        partition: partition.partition_index,
                        value: Some(offset_and_metadata(partition, wall_ms, expire_timestamp, id)),
                    });
                }
            }
            topics.push(
                OffsetCommitResponseTopic::default()
                    .with_name(topic.name)
                    .with_topic_id(topic.topic_id)
                    .with_partitions(partitions),
            );
        }
        let deferred = DeferredEvent::Commit { to, rejected, topics };
        if records.is_empty() {
            self.after_writes(env, deferred);
        } else {
            let _ = self.write(env, records, true, deferred);
        }
    }

    fn validate_commit(
        &mut self,
        env: &mut Env<'_, '_>,
        rc: &RequestContext,
        request: &OffsetCommitRequest,
    ) -> Result<(), Rejection> {
        let id = &request.group_id.0;
        let generation = request.generation_id_or_member_epoch;
        let Some(group) = self.groups.group(id) else {
            // A commit without a generation comes from an admin client or a consumer with manual
            // assignment, and creates the group.
            let is_new_coordinator = env.host.legacy().on(LegacyBehavior::NewGroupCoordinator);
            return match generation {
                ..0 => Ok(()),
                _ if rc.api_version >= 9 && is_new_coordinator => Err(rejections::group_not_found(id)),
                _ => Err(rejections::group_not_found(id).with_code(ErrorCode::IllegalGeneration)),
            };
        };
        let max = env.config.metadata_max_size;
        let partitions = request.topics.iter().flat_map(|topic| {
            let partitions = topic.partitions.iter();
            partitions
                .filter(|partition| !exceeds_length(partition.committed_metadata.as_ref(), max))
                .map(|partition| (&topic.name.0, topic.topic_id, partition.partition_index))
        });
        let commit = MemberCommit {
            member_id: &request.member_id,
            epoch: generation,
            version: Some(rc.api_version),
            partitions,
        };
        let group = match group {
            Group::Classic(group) => group,
            Group::Consumer(group) => return group.validate_offset_commit(commit, env.config.release),
            Group::Streams(group) => return group.validate_offset_commit(commit),
            // A share group stores its offsets at the share coordinator.
            Group::Share(_) => return Err(rejections::share_group_has_no_commits(id)),
        };
        group.validate_offset_commit(&request.member_id, request.group_instance_id.as_ref(), generation)?;
        if matches!(group.state(), ClassicState::Stable | ClassicState::PreparingRebalance)
            && let Some(member) = group.member(&request.member_id)
        {
            // A commit also counts as a heartbeat.
            let timeout_ms = member.session_timeout_ms;
            self.restart_session(env, id, &request.member_id, timeout_ms);
        }
        Ok(())
    }

    /// Handles an OffsetDelete. `response` holds the entries that the broker has already rejected.
    pub(crate) fn delete_offsets(
        &mut self,
        env: &mut Env<'_, '_>,
        rc: &RequestContext,
        request: OffsetDeleteRequest,
        mut response: OffsetDeleteResponse,
    ) {
        let to = rc.reply_to;
        let id = request.group_id.0;
        let valid = match self.groups.group(&id) {
            None => Err(rejections::group_not_found(&id)),
            Some(group) => group.validate_offset_delete(),
        };
        if let Err(rejection) = valid {
            return reply::offset_delete_error(env.ctx, to, &rejection);
        }
        let mut records = Vec::new();
        let mut known: SortedMap<StrBytes, usize> =
            response.topics.iter().enumerate().map(|(i, topic)| (topic.name.0.clone(), i)).collect();
        for topic in request.topics {
            let subscribed = self.groups.group(&id).is_some_and(|group| group.is_subscribed_to(&topic.name));
            let error = match subscribed {
                true => env.ctx.reject(to, &still_subscribed(&id, &topic.name)),
                false => ErrorCode::None,
            };
            let mut partitions = Vec::with_capacity(topic.partitions.len());
            for partition in topic.partitions {
                let index = partition.partition_index;
                partitions.push(
                    OffsetDeleteResponsePartition::default()
                        .with_partition_index(index)
                        .with_error_code(error.code()),
                );
                let is_known = self.offsets.get(View::Latest, &id, &topic.name, index).is_some()
                    || self.pending.contains(&id, &topic.name, index);
                if !subscribed && is_known {
                    records.push(tombstone(&id, &topic.name, index));
                }
            }
            let at = *known.entry(topic.name.0.clone()).or_insert_with(|| {
                response.topics.push(OffsetDeleteResponseTopic::default().with_name(topic.name.clone()));
                response.topics.len() - 1
            });
            response.topics[at].partitions.extend(partitions);
        }
        let deferred = DeferredEvent::OffsetDelete { to, response };
        let deleted = records.len();
        if deleted == 0 {
            self.after_writes(env, deferred);
        } else if self.write(env, records, true, deferred) == WriteOutcome::Appended {
            let reason = format!("a client deleted {} (OffsetDelete)", count(deleted, "offset"));
            env.ctx.report_removal(Removed::Offsets { group: to_owned_str(&id) }, reason);
        }
    }

    /// Deletes groups and their offsets. A share group is deleted once the share coordinator has
    /// deleted its state. Each id is paired with its index in the response.
    pub(crate) fn delete_groups(
        &mut self,
        env: &mut Env<'_, '_>,
        response_id: ResponseId,
        mut ids: Vec<(usize, StrBytes)>,
    ) {
        ids.retain(|(slot, id)| !self.maybe_start_share_deletion(env, response_id, *slot, id));
        if !ids.is_empty() {
            self.delete_groups_now(env, response_id, ids);
        }
    }

    /// Immediately deletes groups that have no state at the share coordinator.
    pub(crate) fn delete_groups_now(
        &mut self,
        env: &mut Env<'_, '_>,
        response_id: ResponseId,
        ids: Vec<(usize, StrBytes)>,
    ) {
        let mut records = Vec::new();
        let mut results = Vec::with_capacity(ids.len());
        let mut deleted = Vec::new();
        for (slot, id) in ids {
            let valid = match self.groups.group(&id) {
                None => Err(rejections::group_not_found(&id)),
                Some(group) => group.validate_delete(),
            };
            if valid.is_ok() {
                records.extend(self.all_tombstones(&id));
                deleted.push(to_owned_str(&id));
                env.cancel_timer(self.join_timer(&id));
                env.cancel_timer(self.initial_rebalance_timer(&id));
            }
            let reject = |rejection| env.aggregator.reject(env.ctx, response_id, &rejection);
            let error = valid.err().map_or(ErrorCode::None, reject);
            let result = DeletableGroupResult::default()
                .with_group_id(GroupId::from(id))
                .with_error_code(error.code());
            results.push((slot, result));
        }
        let deferred = DeferredEvent::Delete { response_id, results };
        if records.is_empty() {
            self.after_writes(env, deferred);
        } else if self.write(env, records, true, deferred) == WriteOutcome::Appended {
            for group in deleted {
                env.ctx
                    .report_removal(Removed::Offsets { group }, "a client deleted the group (DeleteGroups)");
            }
        }
    }

    fn all_tombstones(&self, id: &StrBytes) -> Vec<Record> {
        self.offsets
            .of_group(View::Latest, id)
            .map(|(topic, partition, _)| tombstone(id, topic, partition))
            .chain(
                self.pending
                    .of_group(id)
                    .filter(|(topic, partition)| {
                        self.offsets.get(View::Latest, id, topic, *partition).is_none()
                    })
                    .map(|(topic, partition)| tombstone(id, topic, partition)),
            )
            .chain(self.groups.group(id).into_iter().flat_map(Group::tombstones))
            .collect()
    }

    /// Schedules the next check for expired offsets.
    pub(crate) fn schedule_expiry(&self, env: &mut Env<'_, '_>) {
        let interval = std::time::Duration::from_millis(env.config.offsets_retention_check_interval_ms);
        let timer = GroupTimer::ExpireOffsets { partition: self.partition };
        env.set_timer_at(timer, env.ctx.now + interval);
    }

    /// Deletes offsets whose retention has elapsed, and groups that have neither members nor
    /// offsets.
    pub(crate) fn expire_offsets(&mut self, env: &mut Env<'_, '_>) {
        let now = env.wall_ms();
        let mut records = Vec::new();
        let mut reasons = SortedMap::new();
        for (id, group) in self.groups.iter() {
            let base = expiry_base(group);
            let mut all_expired = !self.pending.has_group(id);
            for (topic, partition, value) in self.offsets.of_group(View::Latest, id) {
                let is_in_use = self.pending.contains(id, topic, partition) || group.is_subscribed_to(topic);
                let expired = !is_in_use && expires_at(value, base, env.config).is_some_and(|at| now >= at);
                if expired {
                    records.push(tombstone(id, topic, partition));
                    let reason = || expiry_reason(topic, partition, value, base, env.config);
                    reasons.entry(id.clone()).or_insert_with(reason);
                } else {
                    all_expired = false;
                }
            }
            if all_expired && group.is_empty() && !matches!(group, Group::Share(_)) {
                records.extend(group.tombstones());
                let reason = || "the group had no members and no committed offsets left".to_owned();
                reasons.entry(id.clone()).or_insert_with(reason);
            }
        }
        self.write_tombstones(env, records, reasons);
        self.schedule_expiry(env);
    }

    /// Returns the earliest time at which [`expire_offsets`](Self::expire_offsets) could delete
    /// something if the groups stay idle, or `None` if it never would. The estimate may be early,
    /// but never late.
    pub(crate) fn next_expiry_ms(&self, config: &GroupConfig) -> Option<i64> {
        let mut next: Option<i64> = None;
        for (id, group) in self.groups.iter() {
            let base = expiry_base(group);
            let mut is_retained = self.pending.has_group(id);
            for (topic, partition, value) in self.offsets.of_group(View::Latest, id) {
                is_retained = true;
                if self.pending.contains(id, topic, partition) || group.is_subscribed_to(topic) {
                    continue;
                }
                let Some(at) = expires_at(value, base, config) else { continue };
                next = Some(next.map_or(at, |next| next.min(at)));
            }
            if !is_retained && group.is_empty() && !matches!(group, Group::Share(_)) {
                return Some(i64::MIN);
            }
        }
        next
    }

    /// Deletes the offsets of deleted topics.
    pub(crate) fn delete_topic_offsets(&mut self, env: &mut Env<'_, '_>, deleted: &[(StrBytes, Uuid)]) {
        let mut records = Vec::new();
        let mut reasons = SortedMap::new();
        let reason = |topic| format!("topic {topic} was deleted");
        // Keep the offsets of a topic that was recreated with the same name.
        let is_deleted = |topic: &StrBytes, value: &OffsetAndMetadata| {
            deleted.iter().any(|(name, topic_id)| {
                name == topic && (value.topic_id.is_nil() || value.topic_id == *topic_id)
            })
        };
        for id in self.offsets.groups() {
            for (topic, partition, value) in self.offsets.of_group(View::Latest, id) {
                if is_deleted(topic, value) {
                    reasons.entry(id.clone()).or_insert_with(|| reason(topic));
                    records.push(tombstone(id, topic, partition));
                }
            }
        }
        for ((group, topic, partition), pending) in self.pending.iter() {
            if is_deleted(topic, &pending.value) {
                records.push(tombstone(group, topic, *partition));
            }
        }
        self.write_tombstones(env, records, reasons);
    }

    /// Deletes offsets and groups, and reports the reason for each group.
    fn write_tombstones(
        &mut self,
        env: &mut Env<'_, '_>,
        mut records: Vec<Record>,
        reasons: SortedMap<StrBytes, String>,
    ) {
        let mut appended_any = false;
        while !records.is_empty() {
            let rest = records.split_off(records.len().min(TOMBSTONES_PER_BATCH));
            appended_any |= self.write(env, records, true, DeferredEvent::Noop) == WriteOutcome::Appended;
            records = rest;
        }
        if appended_any {
            for (group, reason) in reasons {
                env.ctx.report_removal(Removed::Offsets { group }, reason);
            }
        }
    }
}

/// The time from which the retention of a group's offsets is measured.
#[derive(Debug, Clone, Copy)]
enum ExpiryBase {
    /// Each offset's commit timestamp.
    Commit,
    /// The wall-clock time at which the group became empty.
    Emptied(i64),
    /// The offsets are in use and do not expire.
    Never,
}

fn expiry_base(group: &Group) -> ExpiryBase {
    let group = match group {
        Group::Classic(group) => group,
        Group::Consumer(_) | Group::Streams(_) => return ExpiryBase::Commit,
        Group::Share(_) => return ExpiryBase::Never,
    };
    match (group.protocol_type(), group.state()) {
        (None, _) => ExpiryBase::Commit,
        (Some(_), ClassicState::Empty) => {
            group.state_timestamp().map_or(ExpiryBase::Commit, ExpiryBase::Emptied)
        }
        (Some(_), ClassicState::Stable)
            if group.uses_consumer_protocol() && group.subscribed_topics().is_some() =>
        {
            ExpiryBase::Commit
        }
        _ => ExpiryBase::Never,
    }
}

/// Returns the time at which an offset that is not in use expires, or `None` for never.
fn expires_at(value: &OffsetAndMetadata, base: ExpiryBase, config: &GroupConfig) -> Option<i64> {
    let (since, retention_ms) = match (base, value.expire_timestamp) {
        (ExpiryBase::Never, _) => return None,
        (_, Some(at)) => (value.commit_timestamp, at.saturating_sub(value.commit_timestamp)),
        (ExpiryBase::Commit, None) => (value.commit_timestamp, config.offsets_retention_ms),
        (ExpiryBase::Emptied(at), None) => (at, config.offsets_retention_ms),
    };
    let since = config.imported_at_ms.map_or(since, |imported_at| imported_at.max(since));
    Some(since.saturating_add(retention_ms))
}

/// Returns the reason for which an offset has expired.
fn expiry_reason(
    topic: &StrBytes,
    partition: i32,
    value: &OffsetAndMetadata,
    base: ExpiryBase,
    config: &GroupConfig,
) -> String {
    let (retention_ms, setting) = match value.expire_timestamp {
        Some(at) => (at.saturating_sub(value.commit_timestamp), "the retention time of the commit"),
        None => (config.offsets_retention_ms, "offsets.retention.minutes"),
    };
    let retention = duration(retention_ms);
    match base {
        ExpiryBase::Emptied(_) if value.expire_timestamp.is_none() => {
            format!("the group had no members for {retention} ({setting})")
        }
        _ => format!(
            "no member subscribed to {topic}, and the offset of {topic}-{partition} was older than \
             {retention} ({setting})"
        ),
    }
}

#[cold]
fn still_subscribed(group: &StrBytes, topic: &StrBytes) -> Rejection {
    let reason = format!("group {group} has members that may consume {topic}");
    Rejection::new(ErrorCode::GroupSubscribedToTopic, reason).blocked_by(rejections::group_blocker(group))
}

/// Checks the length of the metadata that is committed with an offset.
pub(crate) fn validate_metadata(
    config: &GroupConfig,
    topic: &StrBytes,
    partition: i32,
    metadata: Option<&StrBytes>,
) -> Result<(), Rejection> {
    let max = config.metadata_max_size;
    if !exceeds_length(metadata, max) {
        return Ok(());
    }
    let length = metadata.map_or(0, |metadata| metadata.encode_utf16().count());
    let reason = format!(
        "the metadata of the commit for {topic}-{partition} has {length} characters, and \
         offset.metadata.max.bytes is {max}"
    );
    Err(Rejection::new(ErrorCode::OffsetMetadataTooLarge, reason))
}

fn offset_and_metadata(
    partition: OffsetCommitRequestPartition,
    commit_timestamp: i64,
    expire_timestamp: Option<i64>,
    topic_id: Uuid,
) -> OffsetAndMetadata {
    OffsetAndMetadata {
        offset: partition.committed_offset,
        leader_epoch: partition.committed_leader_epoch,
        metadata: partition.committed_metadata.as_ref().map(to_owned_str).unwrap_or_default(),
        // In version 1 the client can set the commit timestamp.
        commit_timestamp: match partition.commit_timestamp {
            -1 => commit_timestamp,
            requested => requested,
        },
        expire_timestamp,
        topic_id,
    }
}

/// Whether a string has more than `max` UTF-16 code units. Kafka counts Java characters.
pub(crate) fn exceeds_length(text: Option<&StrBytes>, max: usize) -> bool {
    // A string never has more UTF-16 code units than bytes.
    text.is_some_and(|text| text.len() > max && text.encode_utf16().count() > max)
}

fn tombstone(group: &StrBytes, topic: &StrBytes, partition: i32) -> Record {
    Record::Offset { group: group.clone(), topic: topic.clone(), partition, value: None }
}

/// Returns results that fail every partition of a commit with `error`.
pub(crate) fn commit_error(
    request: &OffsetCommitRequest,
    error: ErrorCode,
) -> Vec<OffsetCommitResponseTopic> {
    let topics = request.topics.iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|partition| {
            OffsetCommitResponsePartition::default()
                .with_partition_index(partition.partition_index)
                .with_error_code(error.code())
        });
        OffsetCommitResponseTopic::default()
            .with_name(topic.name.clone())
            .with_topic_id(topic.topic_id)
            .with_partitions(partitions.collect())
    });
    topics.collect()
}
