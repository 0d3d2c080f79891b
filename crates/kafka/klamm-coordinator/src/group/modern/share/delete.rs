//! Deletes a share group's state at the share coordinator
//! (`GroupCoordinatorService.deleteShareGroups`,
//! `GroupMetadataManager.shareGroupBuildPartitionDeleteRequest`).

use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use super::group::ShareGroup;
use super::member::StateMetadata;
use super::pending::{PendingGroupDeletion, PersisterCallback, PersisterOperation, PersisterResults};
use super::records::ShareRecord;
use crate::group::aggregate::ResponseId;
use crate::group::deferred::DeferredEvent;
use crate::group::env::Env;
use crate::group::records::Record;
use crate::group::shard::Shard;
use crate::host::Host;
use crate::share_coordinator::key::SharePartitionKey;
use crate::share_coordinator::request::ShareStateRequest;

impl Shard {
    /// Starts deleting an empty share group that may have share-partition state. Returns `false`
    /// for any other group, which needs no call to the share coordinator.
    pub(crate) fn maybe_start_share_deletion(
        &mut self,
        env: &mut Env<'_, '_>,
        response_id: ResponseId,
        slot: usize,
        id: &StrBytes,
    ) -> bool {
        let Some(group) = self.groups.share(id).filter(|group| group.is_empty()) else { return false };
        let with_state = partitions_with_state(group, env.host);
        if with_state.is_empty() {
            return false;
        }
        // Persist the intent first, so that a new coordinator can resume the deletion when the
        // client retries.
        let name = |topic| env.host.topic_name(topic).unwrap_or_default();
        let deleting = with_state.keys().map(|topic| (*topic, name(*topic))).collect();
        let state = StateMetadata { deleting, ..StateMetadata::default() };
        let requests = with_state.into_iter().flat_map(|(topic_id, partitions)| {
            let key = move |partition| SharePartitionKey { group: id.clone(), topic_id, partition };
            partitions.into_iter().map(move |partition| (key(partition), ShareStateRequest::Delete))
        });
        let requests = requests.collect();
        let callback = PersisterCallback(PersisterOperation::Delete(PendingGroupDeletion {
            group: id.clone(),
            response_id,
            slot,
        }));
        let records = vec![Record::Share { group: id.clone(), record: ShareRecord::State(Some(state)) }];
        let _ = self.write_modern(
            env,
            id,
            records,
            DeferredEvent::PersisterCall { callback, requests },
            "the group is being deleted",
        );
        true
    }

    /// Deletes the group if the share coordinator deleted all of its state. Otherwise keeps the
    /// group and reports the error.
    pub(crate) fn on_share_state_deleted(
        &mut self,
        env: &mut Env<'_, '_>,
        deletion: PendingGroupDeletion,
        results: &PersisterResults,
    ) {
        match results.iter().find(|(_, result)| result.error != ErrorCode::None) {
            None => self.delete_groups_now(env, deletion.response_id, vec![(deletion.slot, deletion.group)]),
            Some((key, result)) => deletion.fail(env.aggregator, env.ctx, &result.rejection(key)),
        }
    }
}

/// Returns the partitions that may have state at the share coordinator: those that are initialized
/// or initializing, and those left over from an incomplete deletion.
fn partitions_with_state(group: &ShareGroup, host: &dyn Host) -> SortedMap<Uuid, SortedSet<i32>> {
    let mut with_state: SortedMap<Uuid, SortedSet<i32>> = SortedMap::new();
    for (id, topic) in group.state.initialized.iter().chain(&group.state.initializing) {
        with_state.entry(*id).or_default().extend(&topic.partitions);
    }
    for id in group.state.deleting.keys() {
        if let Some(topic) = host.topic_name(*id).and_then(|name| host.topic(&name)) {
            with_state.entry(*id).or_default().extend(0..topic.partitions);
        }
    }
    with_state
}
