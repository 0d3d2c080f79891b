//! AlterShareGroupOffsets: resets the start offsets of an empty share group
//! (`GroupMetadataManager.alterShareGroupOffsets`, `GroupCoordinatorService.persisterInitialize`).
//! Creates the group if it does not exist.

use klamm_common::{Ctx, ReplyTo, RequestContext};
use klamm_sorted::SortedMap;
use klamm_wire::messages::alter_share_group_offsets_response::{
    AlterShareGroupOffsetsResponsePartition as AlteredPartition,
    AlterShareGroupOffsetsResponseTopic as AlteredTopic,
};
use klamm_wire::messages::{AlterShareGroupOffsetsRequest, TopicName};
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use super::alter_offsets_response::{PendingAlterOffsets, reply_error};
use super::member::StateMetadata;
use super::pending::{PersisterCallback, PersisterOperation, PersisterRequests, PersisterResults};
use super::records::ShareRecord;
use crate::group::GroupCoordinator;
use crate::group::deferred::DeferredEvent;
use crate::group::env::Env;
use crate::group::groups::Group;
use crate::group::records::Record;
use crate::group::rejections::not_of_type;
use crate::group::shard::Shard;
use crate::host::Host;
use crate::owned::to_owned_str;
use crate::share_coordinator::key::SharePartitionKey;
use crate::share_coordinator::request::ShareStateRequest;
use crate::unknown_partition;

impl GroupCoordinator {
    /// Handles AlterShareGroupOffsets.
    pub fn alter_share_offsets(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        rc: &RequestContext,
        request: AlterShareGroupOffsetsRequest,
    ) {
        match self.shard_of_valid_group(host, ctx, &request.group_id) {
            Ok((shard, mut env)) => shard.alter_share_offsets(&mut env, rc.reply_to, request),
            Err(rejection) => reply_error(ctx, rc.reply_to, &rejection),
        }
    }
}

impl Shard {
    fn alter_share_offsets(
        &mut self,
        env: &mut Env<'_, '_>,
        to: ReplyTo,
        request: AlterShareGroupOffsetsRequest,
    ) {
        let id = to_owned_str(&request.group_id);
        let (state_epoch, mut state) = match self.groups.group(&id) {
            None => (self.groups.initial_epoch, StateMetadata::default()),
            Some(Group::Share(group)) if group.is_empty() => (group.base.epoch, group.state.clone()),
            Some(Group::Share(group)) => return reply_error(env.ctx, to, &group.not_empty()),
            Some(_) => return reply_error(env.ctx, to, &not_of_type(&id, "share", true)),
        };
        let now = env.wall_ms();
        let (mut known, mut unknown) = (Vec::new(), Vec::new());
        let mut start_offsets: SortedMap<(Uuid, i32), i64> = SortedMap::new();
        for topic in request.topics {
            let name = to_owned_str(&topic.topic_name);
            let requested = topic.partitions.iter();
            let found = env.host.topic(&name);
            let mut reject = |partition| {
                let rejection = unknown_partition(&name, partition, found).with_default_message();
                AlteredPartition::default()
                    .with_partition_index(partition)
                    .with_error_code(env.ctx.reject(to, &rejection).code())
                    .with_error_message(rejection.message())
            };
            let Some(found) = found else {
                add_topic_results(
                    &mut unknown,
                    &name,
                    Uuid::nil(),
                    requested.map(|p| reject(p.partition_index)),
                );
                continue;
            };
            let exists = |partition: i32| (0..found.partitions).contains(&partition);
            let results = requested.clone().map(|p| match p.partition_index {
                partition if exists(partition) => {
                    AlteredPartition::default().with_partition_index(partition).with_error_message(None)
                }
                partition => reject(partition),
            });
            add_topic_results(&mut known, &name, found.id, results);
            state.deleting.remove(&found.id);
            let entry = state.initializing.entry(found.id).or_default();
            entry.name.clone_from(&name);
            entry.timestamp_ms = now;
            for partition in requested.filter(|p| exists(p.partition_index)) {
                start_offsets.insert((found.id, partition.partition_index), partition.start_offset);
                entry.partitions.insert(partition.partition_index);
            }
        }
        let requests: PersisterRequests = start_offsets
            .into_iter()
            .map(|((topic_id, partition), start_offset)| {
                let key = SharePartitionKey { group: id.clone(), topic_id, partition };
                (key, ShareStateRequest::Initialize { state_epoch, start_offset })
            })
            .collect();
        let mut records = Vec::new();
        // Any existing topic creates the group, even if none of the requested partitions exist.
        if !known.is_empty() {
            records.push(Record::Share { group: id.clone(), record: ShareRecord::State(Some(state)) });
        }
        unknown.append(&mut known);
        let requested = PersisterCallback(PersisterOperation::AlterOffsets(PendingAlterOffsets {
            group: id.clone(),
            to,
            topics: unknown,
        }));
        let _ = self.write_modern(
            env,
            &id,
            records,
            DeferredEvent::PersisterCall { callback: requested, requests },
            "offsets are altered",
        );
    }

    /// Handles the share coordinator's results. The partitions are marked as initialized only if
    /// all of them succeeded.
    pub(crate) fn on_share_offsets_altered(
        &mut self,
        env: &mut Env<'_, '_>,
        pending: PendingAlterOffsets,
        results: &PersisterResults,
    ) {
        if !results.is_empty() && results.iter().all(|(_, result)| result.error == ErrorCode::None) {
            self.on_share_state_initialized(env, &pending.group, results);
        }
        pending.complete(env.ctx, results);
    }
}

/// Adds partition results for a topic. Consecutive results for the same topic share one entry.
fn add_topic_results(
    topics: &mut Vec<AlteredTopic>,
    name: &StrBytes,
    topic_id: Uuid,
    partitions: impl Iterator<Item = AlteredPartition>,
) {
    match topics.last_mut().filter(|topic| topic.topic_name.0 == *name) {
        Some(topic) => topic.partitions.extend(partitions),
        None => topics.push(
            AlteredTopic::default()
                .with_topic_name(TopicName(name.clone()))
                .with_topic_id(topic_id)
                .with_partitions(partitions.collect()),
        ),
    }
}
