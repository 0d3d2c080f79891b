//! A scripted client's cache of topics and partition leaders (`Metadata`). It may be stale, but
//! never reverts to an older leader epoch.

use klamm_common::{NodeId, Timestamp, TopicPartition};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::ResponseKind;
use klamm_wire::messages::metadata_response::MetadataResponseTopic;
use klamm_wire::{ApiKey, ErrorCode, Response, StrBytes, Uuid};

use super::backoff::Backoff;
use super::network_client::NetworkClient;
use super::settings::ClientSettings;
use crate::ctx::{ClientCtx, ClientResponse};
use crate::rules::{errors, metadata};

const VERSION: i16 = 13;

/// A partition's leader according to a client's metadata.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct KnownLeader {
    /// The leader, or `None` if the partition has none.
    pub(super) leader: Option<NodeId>,
    /// The leader epoch, or -1 if unknown.
    pub(super) epoch: i32,
}

#[derive(Debug, Clone, Default)]
struct Topic {
    id: Uuid,
    partitions: SortedMap<i32, KnownLeader>,
    /// The topic-level error of the last response.
    error: ErrorCode,
}

/// A client's metadata cache.
#[derive(Debug, Clone)]
pub(super) struct Metadata {
    backoff: Backoff,
    max_age: std::time::Duration,
    request_timeout: std::time::Duration,
    auto_create: bool,
    topics: SortedMap<StrBytes, Topic>,
    requested_topics: SortedSet<StrBytes>,
    in_flight: Option<i32>,
    needs_update: bool,
    frozen: bool,
    /// The number of consecutive failed refreshes, and of consecutive responses without changes.
    failures: u32,
    equivalent: u32,
    /// The earliest time for the next refresh.
    allowed_at: Timestamp,
    expires_at: Timestamp,
    /// Incremented on every change to the cache.
    changes: u64,
}

impl Metadata {
    pub(super) fn new(settings: &ClientSettings, auto_create: bool) -> Self {
        Self {
            backoff: Backoff::new(settings.retry_backoff, settings.retry_backoff_max),
            max_age: settings.metadata_max_age,
            request_timeout: settings.request_timeout,
            auto_create,
            topics: SortedMap::new(),
            requested_topics: SortedSet::new(),
            in_flight: None,
            needs_update: false,
            frozen: false,
            failures: 0,
            equivalent: 0,
            allowed_at: Timestamp::ZERO,
            expires_at: Timestamp::MAX,
            changes: 0,
        }
    }

    /// Adds a topic to those that are requested.
    pub(super) fn add_topic(&mut self, topic: &StrBytes) {
        if self.requested_topics.insert(topic.clone()) {
            self.needs_update = true;
            self.equivalent = 0;
            self.allowed_at = Timestamp::ZERO;
        }
    }

    pub(super) const fn freeze(&mut self, frozen: bool) {
        self.frozen = frozen;
    }

    /// Marks the cache as stale.
    pub(super) const fn request_update(&mut self) {
        self.needs_update = true;
    }

    pub(super) fn leader(&self, partition: &TopicPartition) -> Option<KnownLeader> {
        self.topics.get(&partition.topic)?.partitions.get(&partition.partition).copied()
    }

    pub(super) fn topic_id(&self, topic: &StrBytes) -> Uuid {
        self.topics.get(topic).map_or(Uuid::nil(), |topic| topic.id)
    }

    /// Returns the name for a topic id, if known.
    pub(super) fn topic_name(&self, id: &Uuid) -> Option<&StrBytes> {
        self.topics.iter().find(|(_, topic)| topic.id == *id).map(|(name, _)| name)
    }

    /// Returns the topic-level error of the last response, or `None` if no response has included
    /// the topic.
    pub(super) fn topic_error(&self, topic: &StrBytes) -> Option<ErrorCode> {
        self.topics.get(topic).map(|topic| topic.error)
    }

    /// Returns the known partition count of a topic.
    pub(super) fn partitions(&self, topic: &StrBytes) -> i32 {
        let count = self.topics.get(topic).map_or(0, |topic| topic.partitions.len());
        i32::try_from(count).unwrap_or(i32::MAX)
    }

    /// Applies a leader hint (KIP-951) if it is newer than the cached leader
    /// (`Metadata.updatePartitionLeadership`).
    pub(super) fn apply_leader_hint(
        &mut self,
        partition: &TopicPartition,
        leader: NodeId,
        epoch: i32,
    ) -> bool {
        if self.frozen || leader.0 < 0 || epoch < 0 {
            return false;
        }
        let known = self
            .topics
            .get_mut(&partition.topic)
            .and_then(|topic| topic.partitions.get_mut(&partition.partition));
        match known {
            Some(known) if known.epoch < epoch => {
                *known = KnownLeader { leader: Some(leader), epoch };
                self.changes += 1;
                true
            }
            _ => false,
        }
    }

    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        if self.in_flight.is_some() || self.frozen || self.requested_topics.is_empty() {
            return None;
        }
        Some(if self.needs_update { self.allowed_at } else { self.expires_at.max(self.allowed_at) })
    }

    /// Sends a Metadata request if a refresh is due.
    pub(super) fn poll(&mut self, ctx: &mut ClientCtx<'_>, network: &mut NetworkClient) {
        if self.next_deadline().is_none_or(|at| at > ctx.now) {
            return;
        }
        let Some(broker) = network.least_loaded(ctx) else { return };
        let request = metadata::request(&self.requested_topics, self.auto_create);
        let version = network.version(broker, ApiKey::Metadata, VERSION);
        self.in_flight =
            Some(ctx.send_with_timeout(broker, ApiKey::Metadata, version, request, self.request_timeout));
        self.needs_update = false;
    }

    /// Handles the Metadata response. Returns `false` for any other response.
    pub(super) fn on_response(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        correlation_id: i32,
        received: &ClientResponse,
    ) -> bool {
        if self.in_flight != Some(correlation_id) {
            return false;
        }
        self.in_flight = None;
        if let ClientResponse::Response(Response::Other(response)) = received
            && let ResponseKind::Metadata(response) = &**response
        {
            self.failures = 0;
            self.equivalent += 1;
            self.expires_at = ctx.now + self.max_age;
            let before = self.changes;
            for topic in &response.topics {
                self.update_topic(topic);
            }
            if self.changes != before {
                self.equivalent = 0;
            }
        } else {
            self.failures += 1;
            self.equivalent = 0;
            self.needs_update = true;
        }
        let failed = self.backoff.delay(ctx.rng, self.failures.saturating_sub(1));
        let idle = self
            .equivalent
            .checked_sub(1)
            .map_or(std::time::Duration::ZERO, |n| self.backoff.delay(ctx.rng, n));
        self.allowed_at = ctx.now + failed.max(idle);
        true
    }

    fn update_topic(&mut self, received: &MetadataResponseTopic) {
        let Some(name) = &received.name else { return };
        let topic = self.topics.entry(name.0.clone()).or_default();
        let error = errors::for_code(received.error_code);
        let recreated = !received.topic_id.is_nil() && received.topic_id != topic.id;
        self.changes += u64::from(topic.error != error || recreated);
        topic.error = error;
        if error != ErrorCode::None {
            self.needs_update |= error.is_retriable();
            return;
        }
        topic.id = received.topic_id;
        if recreated {
            topic.partitions.clear();
        }
        for partition in &received.partitions {
            let leader = metadata::leader(partition.leader_id);
            let new = KnownLeader { leader, epoch: partition.leader_epoch };
            let known = topic.partitions.entry(partition.partition_index).or_insert_with(|| {
                self.changes += 1;
                new
            });
            // A response from a broker with stale metadata must not restore an older leader.
            if new.epoch < known.epoch {
                continue;
            }
            self.changes += u64::from(*known != new);
            *known = new;
            let error = errors::for_code(partition.error_code);
            self.needs_update |= error.is_retriable() && error != ErrorCode::ReplicaNotAvailable;
        }
    }
}
