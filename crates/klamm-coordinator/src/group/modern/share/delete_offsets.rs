//! DeleteShareGroupOffsets: deletes an empty share group's state for the given topics
//! (`GroupMetadataManager.sharePartitionsEligibleForOffsetDeletion`, `completeDeleteShareGroupOffsets`).

use klamm_node::{Ctx, ReplyTo, RequestContext};
use klamm_sorted::SortedMap;
use klamm_wire::messages::DeleteShareGroupOffsetsRequest;
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use super::super::refusal::Refusal;
use super::asked::{Answers, AskedFor, Asks, ShareAsked};
use super::deletion::{OffsetsDeletion, refuse, topic};
use super::group::{NOT_EMPTY, not_a_share_group};
use super::records::ShareRecord;
use crate::UNKNOWN_PARTITION;
use crate::copies::own;
use crate::group::GroupCoordinator;
use crate::group::done::Done;
use crate::group::env::Env;
use crate::group::groups::Group;
use crate::group::records::Record;
use crate::group::shard::Shard;
use crate::host::Host;
use crate::share_coordinator::ask::Ask;
use crate::share_coordinator::key::SharePartitionKey;

impl GroupCoordinator {
    /// Handles DeleteShareGroupOffsets.
    pub fn delete_share_offsets(
        &mut self,
        host: &mut dyn Host,
        ctx: &mut Ctx<'_>,
        rc: &RequestContext,
        request: DeleteShareGroupOffsetsRequest,
    ) {
        match self.shard_of_named(host, ctx, &request.group_id) {
            Ok((shard, mut env)) => shard.delete_share_offsets(&mut env, rc.reply_to, request),
            Err(error) => refuse(ctx, rc.reply_to, error.into()),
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
        let id = own(&request.group_id);
        let mut state = match self.groups.group(&id) {
            Some(Group::Share(group)) if group.is_empty() => group.state.clone(),
            Some(Group::Share(_)) => {
                return refuse(env.ctx, to, Refusal::new(ErrorCode::NonEmptyGroup, NOT_EMPTY));
            }
            Some(_) => return refuse(env.ctx, to, not_a_share_group(&id, true)),
            None => {
                let text = format!("Group {id} not found.");
                return refuse(env.ctx, to, Refusal::new(ErrorCode::GroupIdNotFound, text));
            }
        };
        let mut deletion =
            OffsetsDeletion { group: id.clone(), to, topics: SortedMap::new(), refused: Vec::new() };
        let mut asks = Asks::new();
        for asked in request.topics {
            let name = own(&asked.topic_name);
            let unknown = ErrorCode::UnknownTopicOrPartition;
            let Some(found) = env.host.topic(&name) else {
                let message = Some(StrBytes::from_static_str(UNKNOWN_PARTITION));
                deletion.refused.push(topic(name, Uuid::nil(), unknown, message));
                continue;
            };
            if deletion.topics.contains_key(&found.id) {
                continue;
            }
            let partitions: Vec<i32> = match state.initialized.remove(&found.id) {
                Some(kept) => kept.partitions.into_iter().collect(),
                // An earlier deletion did not complete.
                None if state.deleting.contains_key(&found.id) => (0..found.partitions).collect(),
                None => {
                    let message = StrBytes::from_static_str("There is no offset information to delete.");
                    deletion.refused.push(topic(name, Uuid::nil(), unknown, Some(message)));
                    continue;
                }
            };
            let key = |partition| SharePartitionKey { group: id.clone(), topic_id: found.id, partition };
            asks.extend(partitions.into_iter().map(|partition| (key(partition), Ask::Delete)));
            state.deleting.insert(found.id, name.clone());
            deletion.topics.insert(found.id, name);
        }
        // Persist the intent first, so that a client retry covers any state that the share
        // coordinator fails to delete now.
        let record = Record::Share { group: id.clone(), record: ShareRecord::State(Some(state)) };
        let done = Done::ShareAsk { asked: ShareAsked(AskedFor::DeleteOffsets(deletion)), asks };
        let _ = self.write_consumer(env, &id, vec![record], done, "offsets are deleted");
    }

    /// Handles the share coordinator's results, which may be a partial success.
    pub(crate) fn on_share_offsets_deleted(
        &mut self,
        env: &mut Env<'_, '_>,
        mut deletion: OffsetsDeletion,
        answers: &Answers,
    ) {
        deletion.note(answers);
        match self.groups.share(&deletion.group) {
            Some(group) if !deletion.topics.is_empty() => {
                let mut state = group.state.clone();
                state.deleting.retain(|topic, _| !deletion.topics.contains_key(topic));
                let id = deletion.group.clone();
                self.write_share_state(
                    env,
                    &id,
                    state,
                    Done::ShareOffsetsDeleted(deletion),
                    "offsets are deleted",
                );
            }
            _ => deletion.reply(env.ctx),
        }
    }
}
