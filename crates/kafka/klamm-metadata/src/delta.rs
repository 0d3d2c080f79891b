//! The changes made by a sequence of records (`MetadataDelta`).

use std::sync::Arc;

use klamm_common::NodeId;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{StrBytes, Uuid};

use crate::image::{
    BrokerRegistration, ConfigResource, MetadataImage, PartitionRegistration, QuotaEntity, TopicImage,
};

/// The changes to one topic.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TopicDelta {
    pub name: StrBytes,
    /// Whether the topic is new.
    pub created: bool,
    /// The topic's last state, if it was deleted.
    pub removed: Option<Arc<TopicImage>>,
    /// The changed partitions, sorted by index, each with its state before the delta (`None` for a
    /// new partition). The new state is in the image.
    pub partitions: Vec<(i32, Option<Arc<PartitionRegistration>>)>,
}

impl TopicDelta {
    /// Whether a partition changed.
    pub fn has_partition(&self, index: i32) -> bool {
        self.partitions.binary_search_by_key(&index, |(index, _)| *index).is_ok()
    }

    pub(crate) fn record_partition_change(&mut self, index: i32, before: Option<Arc<PartitionRegistration>>) {
        // Fast path: the partitions of a new topic arrive in order.
        if self.partitions.last().is_none_or(|(last, _)| *last < index) {
            self.partitions.push((index, before));
        } else if let Err(at) = self.partitions.binary_search_by_key(&index, |(index, _)| *index) {
            self.partitions.insert(at, (index, before));
        }
    }
}

/// The changes between two images, as keys and previous states. The new states are in the newer
/// image.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct MetadataDelta {
    /// Topics that changed, by id.
    pub topics: SortedMap<Uuid, TopicDelta>,
    /// Brokers whose registration changed, each with its previous registration (`None` for a new
    /// broker).
    pub brokers: SortedMap<NodeId, Option<Arc<BrokerRegistration>>>,
    /// Controllers that were registered or unregistered.
    pub controllers: SortedSet<NodeId>,
    /// Configuration keys that were set or deleted.
    pub configs: SortedMap<ConfigResource, SortedSet<StrBytes>>,
    /// Client quotas that were set or removed, by entity.
    pub client_quotas: SortedMap<QuotaEntity, SortedSet<StrBytes>>,
    /// ACLs that were added or removed.
    pub acls: SortedSet<Uuid>,
    /// Features whose level changed.
    pub features: SortedSet<StrBytes>,
    /// Whether a block of producer ids was allocated.
    pub producer_ids: bool,
}

impl MetadataDelta {
    /// Computes the delta between two images, such as when a snapshot replaces the current image.
    pub fn between(before: &MetadataImage, now: &MetadataImage) -> Self {
        let mut delta = Self { producer_ids: before.producer_ids != now.producer_ids, ..Self::default() };
        for topic in now.topics.iter() {
            let old = before.topics.by_id(topic.id);
            for (index, partition) in topic.iter() {
                let old = old.and_then(|topic| topic.partition(index));
                if old != Some(partition) {
                    delta.topic(topic.id, &topic.name).record_partition_change(index, old.cloned());
                }
            }
            if old.is_none() {
                delta.topic(topic.id, &topic.name).created = true;
            }
        }
        for topic in before.topics.iter().filter(|topic| now.topics.by_id(topic.id).is_none()) {
            delta.topic(topic.id, &topic.name).removed = Some(Arc::clone(topic));
        }
        let ids = before.cluster.brokers().chain(now.cluster.brokers()).map(|broker| broker.id);
        for id in ids.collect::<SortedSet<_>>() {
            let old = before.cluster.broker(id);
            if old != now.cluster.broker(id) {
                delta.record_broker_change(id, old.cloned());
            }
        }
        let changed = |one: &MetadataImage, other: &MetadataImage, delta: &mut Self| {
            for (resource, keys) in one.configs.iter() {
                for key in keys
                    .keys()
                    .filter(|key| one.configs.value(resource, key) != other.configs.value(resource, key))
                {
                    delta.configs.entry(resource.clone()).or_default().insert(key.clone());
                }
            }
            for (entity, quotas) in one.client_quotas.iter() {
                let other_quotas = other.client_quotas.get(entity);
                for (key, value) in quotas {
                    if other_quotas.and_then(|quotas| quotas.get(key)) != Some(value) {
                        delta.client_quotas.entry(entity.clone()).or_default().insert(key.clone());
                    }
                }
            }
            let acls = one.acls.iter().filter(|(id, acl)| other.acls.get(*id) != Some(acl));
            delta.acls.extend(acls.map(|(id, _)| id));
            let controllers =
                one.controllers.iter().filter(|(id, own)| other.controllers.get(*id) != Some(*own));
            delta.controllers.extend(controllers.map(|(id, _)| id));
            let features = one.features.iter().filter(|(name, level)| other.features.level(name) != *level);
            delta.features.extend(features.map(|(name, _)| name.clone()));
        };
        changed(before, now, &mut delta);
        changed(now, before, &mut delta);
        delta
    }

    /// Whether nothing changed.
    pub fn is_empty(&self) -> bool {
        self.topics.is_empty()
            && self.brokers.is_empty()
            && self.controllers.is_empty()
            && self.configs.is_empty()
            && self.client_quotas.is_empty()
            && self.acls.is_empty()
            && self.features.is_empty()
            && !self.producer_ids
    }

    pub(crate) fn topic(&mut self, id: Uuid, name: &StrBytes) -> &mut TopicDelta {
        self.topics.entry(id).or_insert_with(|| TopicDelta {
            name: name.clone(),
            created: false,
            removed: None,
            partitions: Vec::new(),
        })
    }

    pub(crate) fn record_broker_change(&mut self, id: NodeId, before: Option<Arc<BrokerRegistration>>) {
        self.brokers.entry(id).or_insert(before);
    }
}
