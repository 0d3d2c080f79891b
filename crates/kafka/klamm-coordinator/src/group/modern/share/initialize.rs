//! Initializes share-partition state for a group's subscribed topics (Kafka's
//! `maybeCreateInitializeShareGroupStateRequest`, `initializeShareGroupState`,
//! `uninitializeShareGroupState`).

use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use super::super::subscriptions::Subscriptions;
use super::member::{StateMetadata, TopicState};
use super::pending::{PersisterRequests, PersisterResults};
use super::records::ShareRecord;
use crate::group::deferred::DeferredEvent;
use crate::group::env::Env;
use crate::group::records::Record;
use crate::group::shard::Shard;
use crate::share_coordinator::key::SharePartitionKey;
use crate::share_coordinator::request::ShareStateRequest;
use crate::share_coordinator::state::UNINITIALIZED_START_OFFSET;

impl Shard {
    /// Marks subscribed partitions without state as initializing, and returns the requests for the
    /// share coordinator.
    pub(super) fn plan_initialization(
        &self,
        env: &Env<'_, '_>,
        id: &StrBytes,
        state_epoch: i32,
        subscriptions: &Subscriptions,
        records: &mut Vec<Record>,
    ) -> Option<PersisterRequests> {
        let none = StateMetadata::default();
        let state = self.groups.share(id).map_or(&none, |group| &group.state);
        let now = env.wall_ms();
        let retry_after = i64::from(env.config.share.initialize_retry_interval_ms);
        let mut next = state.clone();
        let mut requests = PersisterRequests::new();
        for name in subscriptions.topics() {
            let Some(topic) = env.host.topic(name) else { continue };
            let in_flight = state.initializing.get(&topic.id).filter(|t| now - t.timestamp_ms < retry_after);
            let known: SortedSet<i32> = [state.initialized.get(&topic.id), in_flight]
                .into_iter()
                .flatten()
                .flat_map(|topic| topic.partitions.iter().copied())
                .collect();
            let missing: SortedSet<i32> = (0..topic.partitions).filter(|p| !known.contains(p)).collect();
            if missing.is_empty() {
                continue;
            }
            // Partitions added to a known topic start at offset 0.
            let is_known =
                state.initialized.contains_key(&topic.id) || state.initializing.contains_key(&topic.id);
            let start_offset = if is_known { 0 } else { UNINITIALIZED_START_OFFSET };
            for partition in &missing {
                let key = SharePartitionKey { group: id.clone(), topic_id: topic.id, partition: *partition };
                requests.push((key, ShareStateRequest::Initialize { state_epoch, start_offset }));
            }
            next.deleting.remove(&topic.id);
            let entry = next.initializing.entry(topic.id).or_default();
            entry.name = name.clone();
            entry.partitions.extend(missing);
            entry.timestamp_ms = now;
        }
        if requests.is_empty() {
            return None;
        }
        records.push(Record::Share { group: id.clone(), record: ShareRecord::State(Some(next)) });
        Some(requests)
    }

    /// Marks the partitions as initialized. If any of them failed, none is marked, and all are
    /// retried.
    pub(crate) fn on_share_state_initialized(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        results: &PersisterResults,
    ) {
        let Some(group) = self.groups.share(id) else { return };
        let failed = results.iter().any(|(_, result)| result.error != ErrorCode::None);
        let mut next = group.state.clone();
        let now = env.wall_ms();
        for (key, _) in results {
            remove_partition(&mut next.initializing, key);
            if !failed {
                let entry = next.initialized.entry(key.topic_id).or_default();
                entry.name = env.host.topic_name(key.topic_id).unwrap_or_else(|| entry.name.clone());
                entry.partitions.insert(key.partition);
                entry.timestamp_ms = now;
            }
        }
        self.write_share_state(env, id, next, DeferredEvent::Noop, "partitions were initialised");
    }

    /// Removes the state metadata of deleted topics (`maybeCleanupShareGroupState`).
    pub(crate) fn on_share_topics_deleted(&mut self, env: &mut Env<'_, '_>, deleted: &SortedSet<Uuid>) {
        let is_affected = |state: &StateMetadata| {
            let known =
                state.initializing.keys().chain(state.initialized.keys()).chain(state.deleting.keys());
            known.into_iter().any(|topic| deleted.contains(topic))
        };
        let groups: Vec<(StrBytes, StateMetadata)> = self
            .groups
            .share_groups()
            .filter(|group| is_affected(&group.state))
            .map(|group| (group.id().clone(), group.state.clone()))
            .collect();
        for (id, mut state) in groups {
            state.initializing.retain(|topic, _| !deleted.contains(topic));
            state.initialized.retain(|topic, _| !deleted.contains(topic));
            state.deleting.retain(|topic, _| !deleted.contains(topic));
            self.write_share_state(env, &id, state, DeferredEvent::Noop, "topics were deleted");
        }
    }

    /// Writes a group's share-partition state metadata.
    pub(super) fn write_share_state(
        &mut self,
        env: &mut Env<'_, '_>,
        id: &StrBytes,
        state: StateMetadata,
        deferred: DeferredEvent,
        cause: &'static str,
    ) {
        let record = Record::Share { group: id.clone(), record: ShareRecord::State(Some(state)) };
        let _ = self.write_modern(env, id, vec![record], deferred, cause);
    }
}

/// Removes a partition, and its topic if no partitions remain.
fn remove_partition(topics: &mut SortedMap<Uuid, TopicState>, key: &SharePartitionKey) {
    if let Some(topic) = topics.get_mut(&key.topic_id) {
        topic.partitions.remove(&key.partition);
        if topic.partitions.is_empty() {
            topics.remove(&key.topic_id);
        }
    }
}
