//! DeleteShareGroupOffsets: deletes an empty share group's state for the given topics
//! (`GroupMetadataManager.sharePartitionsEligibleForOffsetDeletion`,
//! `completeDeleteShareGroupOffsets`).

use klamm_common::{Ctx, Rejection, ReplyTo, RequestContext};
use klamm_sorted::SortedMap;
use klamm_wire::ErrorCode;
use klamm_wire::messages::DeleteShareGroupOffsetsRequest;

use super::delete_offsets_response::{PendingDeleteOffsets, reply_error};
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

impl GroupCoordinator {
    /// Handles DeleteShareGroupOffsets.
    pub fn delete_share_offsets(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        rc: &RequestContext,
        request: DeleteShareGroupOffsetsRequest,
    ) {
        match self.shard_of_valid_group(host, ctx, &request.group_id) {
            Ok((shard, mut env)) => shard.delete_share_offsets(&mut env, rc.reply_to, request),
            Err(rejection) => reply_error(ctx, rc.reply_to, &rejection),
        }
    }
}

impl Shard {
    fn delete_share_offsets(
        &mut self,
        env: &mut Env<'_, '_>,
        to: ReplyTo,
        request: DeleteShareGroupOffsetsRequest,
    ) {
        let id = to_owned_str(&request.group_id);
        let mut state = match self.groups.group(&id) {
            Some(Group::Share(group)) if group.is_empty() => group.state.clone(),
            Some(Group::Share(group)) => return reply_error(env.ctx, to, &group.not_empty()),
            found => return reply_error(env.ctx, to, &not_of_type(&id, "share", found.is_some())),
        };
        let mut deletion =
            PendingDeleteOffsets { group: id.clone(), to, topics: SortedMap::new(), failed: Vec::new() };
        let mut requests = PersisterRequests::new();
        for requested in request.topics {
            let name = to_owned_str(&requested.topic_name);
            let unknown = ErrorCode::UnknownTopicOrPartition;
            let Some(found) = env.host.topic(&name) else {
                let rejection = Rejection::new(unknown, format!("topic {name} does not exist"));
                deletion.reject_topic(env.ctx, name, &rejection.with_default_message());
                continue;
            };
            if deletion.topics.contains_key(&found.id) {
                continue;
            }
            let partitions: Vec<i32> = match state.initialized.remove(&found.id) {
                Some(initialized) => initialized.partitions.into_iter().collect(),
                // An earlier deletion did not complete.
                None if state.deleting.contains_key(&found.id) => (0..found.partitions).collect(),
                None => {
                    let rejection = Rejection::new(unknown, format!("group {id} has no offsets for {name}"))
                        .with_message("There is no offset information to delete.");
                    deletion.reject_topic(env.ctx, name, &rejection);
                    continue;
                }
            };
            let key = |partition| SharePartitionKey { group: id.clone(), topic_id: found.id, partition };
            requests
                .extend(partitions.into_iter().map(|partition| (key(partition), ShareStateRequest::Delete)));
            state.deleting.insert(found.id, name.clone());
            deletion.topics.insert(found.id, name);
        }
        // Persist the intent first, so that a client retry covers any state that the share
        // coordinator fails to delete now.
        let record = Record::Share { group: id.clone(), record: ShareRecord::State(Some(state)) };
        let deferred = DeferredEvent::PersisterCall {
            callback: PersisterCallback(PersisterOperation::DeleteOffsets(deletion)),
            requests,
        };
        let _ = self.write_modern(env, &id, vec![record], deferred, "offsets are deleted");
    }

    /// Handles the share coordinator's results, which may be a partial success.
    pub(crate) fn on_share_offsets_deleted(
        &mut self,
        env: &mut Env<'_, '_>,
        mut deletion: PendingDeleteOffsets,
        results: &PersisterResults,
    ) {
        deletion.record_errors(env.ctx, results);
        match self.groups.share(&deletion.group) {
            Some(group) if !deletion.topics.is_empty() => {
                let mut state = group.state.clone();
                state.deleting.retain(|topic, _| !deletion.topics.contains_key(topic));
                let id = deletion.group.clone();
                self.write_share_state(
                    env,
                    &id,
                    state,
                    DeferredEvent::ShareOffsetsDeleted(deletion),
                    "offsets are deleted",
                );
            }
            _ => deletion.reply(env.ctx),
        }
    }
}
