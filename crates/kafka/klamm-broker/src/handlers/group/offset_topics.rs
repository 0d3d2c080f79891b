//! Checks of the topics and partitions whose offsets a request commits or deletes.

use klamm_common::{Rejection, TopicPartition};
use klamm_metadata::{AclOperation, Authorizer, ResourceType};
use klamm_wire::{StrBytes, Uuid};

use crate::controller_link::metadata::Metadata;
use crate::replication::rejections::{unknown_partition, unknown_topic, unknown_topic_id};

/// A topic of a request, as the broker's metadata has it.
pub(crate) struct OffsetTopic<'m> {
    metadata: &'m Metadata,
    /// The name and the id, if the topic exists. This is the metadata's copy of the name: the name
    /// is stored, and the request's copy would keep the whole request buffer alive.
    pub(crate) known: Option<(StrBytes, Uuid)>,
    /// The name and the partition count, or the rejection for all partitions.
    checked: Result<(StrBytes, i32), Rejection>,
}

impl<'m> OffsetTopic<'m> {
    /// Looks up a topic by its `id`, or by its name if the request has no ids.
    pub(crate) fn resolve(
        metadata: &'m Metadata,
        authorizer: &Authorizer,
        name: &str,
        id: Option<Uuid>,
    ) -> Self {
        let found_id = id.or_else(|| metadata.topic_id(name));
        let known = found_id.and_then(|id| Some((metadata.topic_name(id)?, id)));
        let authorize = |name| authorizer.check(AclOperation::Read, ResourceType::Topic, name);
        let checked = match (&known, id) {
            (Some((name, _)), _) => {
                authorize(name).map(|()| (name.clone(), metadata.partition_count(name).unwrap_or(0)))
            }
            (None, Some(id)) => Err(unknown_topic_id(id)),
            (None, None) => authorize(name).and_then(|()| Err(unknown_topic(name))),
        };
        Self { metadata, known, checked }
    }

    /// Whether the topic is unknown, or the principal may not read it.
    pub(crate) const fn is_rejected(&self) -> bool {
        self.checked.is_err()
    }

    /// Checks that the topic is not rejected, and has this partition.
    pub(crate) fn check_partition(&self, partition: i32) -> Result<(), Rejection> {
        let (name, count) = self.checked.as_ref().map_err(Rejection::clone)?;
        match (0..*count).contains(&partition) {
            true => Ok(()),
            false => Err(unknown_partition(self.metadata, &TopicPartition::new(name.clone(), partition))),
        }
    }
}
