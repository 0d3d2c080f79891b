//! Deletes a share group's state at the share coordinator
//! (`GroupCoordinatorService.deleteShareGroups`,
//! `GroupMetadataManager.shareGroupBuildPartitionDeleteRequest`).

use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use super::asked::{Answers, AskedFor, ShareAsked, ShareDeletion};
use super::group::ShareGroup;
use super::member::StateMetadata;
use super::records::ShareRecord;
use crate::group::done::Done;
use crate::group::env::Env;
use crate::group::gather::GatherId;
use crate::group::records::Record;
use crate::group::shard::Shard;
use crate::host::Host;
use crate::share_coordinator::ask::Ask;
use crate::share_coordinator::key::SharePartitionKey;

impl Shard {
    /// Starts deleting an empty share group that may have share-partition state. Returns `false`
    /// for any other group, which needs no call to the share coordinator.
    pub(crate) fn begins_share_deletion(
        &mut self,
        env: &mut Env<'_, '_>,
        gather: GatherId,
        slot: usize,
        id: &StrBytes,
    ) -> bool {
        let Some(group) = self.groups.share(id).filter(|group| group.is_empty()) else { return false };
        let kept = kept_partitions(group, env.host);
        if kept.is_empty() {
            return false;
        }
        // Persist the intent first, so that a new coordinator can resume the deletion when the
        // client retries.
        let name = |topic| env.host.topic_name(topic).unwrap_or_default();
        let deleting = kept.keys().map(|topic| (*topic, name(*topic))).collect();
        let state = StateMetadata { deleting, ..StateMetadata::default() };
        let asks = kept.into_iter().flat_map(|(topic_id, partitions)| {
            let key = move |partition| SharePartitionKey { group: id.clone(), topic_id, partition };
            partitions.into_iter().map(move |partition| (key(partition), Ask::Delete))
        });
        let asks = asks.collect();
        let asked = ShareAsked(AskedFor::Delete(ShareDeletion { group: id.clone(), gather, slot }));
        let records = vec![Record::Share { group: id.clone(), record: ShareRecord::State(Some(state)) }];
        let _ = self.write_consumer(env, id, records, Done::ShareAsk { asked, asks }, "the group is deleted");
        true
    }

    /// Deletes the group if the share coordinator deleted all of its state. Otherwise keeps the
    /// group and reports the error.
    pub(crate) fn on_share_state_deleted(
        &mut self,
        env: &mut Env<'_, '_>,
        deletion: ShareDeletion,
        answers: &Answers,
    ) {
        let failed = answers.iter().map(|(_, answer)| answer.error).find(|error| *error != ErrorCode::None);
        match failed {
            None => self.delete_now(env, deletion.gather, vec![(deletion.slot, deletion.group)]),
            Some(error) => {
                let (gather, slot, result) = deletion.refused(error);
                env.gathers.deleted(env.ctx, gather, slot, result);
            }
        }
    }
}

/// Returns the partitions that may have state at the share coordinator: those that are initialized
/// or initializing, and those left over from an incomplete deletion.
fn kept_partitions(group: &ShareGroup, host: &dyn Host) -> SortedMap<Uuid, SortedSet<i32>> {
    let mut kept: SortedMap<Uuid, SortedSet<i32>> = SortedMap::new();
    for (id, topic) in group.state.initialized.iter().chain(&group.state.initializing) {
        kept.entry(*id).or_default().extend(&topic.partitions);
    }
    for id in group.state.deleting.keys() {
        if let Some(topic) = host.topic_name(*id).and_then(|name| host.topic(&name)) {
            kept.entry(*id).or_default().extend(0..topic.partitions);
        }
    }
    kept
}
