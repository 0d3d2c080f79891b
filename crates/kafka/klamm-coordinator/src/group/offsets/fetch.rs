//! OffsetFetch (the read path of Kafka's `OffsetMetadataManager`).

use klamm_common::Rejection;
use klamm_common::trace::phrases::List;
use klamm_wire::messages::GroupId;
use klamm_wire::messages::TopicName;
use klamm_wire::messages::offset_fetch_request::OffsetFetchRequestTopics;
use klamm_wire::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponsePartitions, OffsetFetchResponseTopics,
};
use klamm_wire::{ErrorCode, StrBytes};

use super::store::{OffsetAndMetadata, View};
use crate::group::aggregate::ResponseId;
use crate::group::deferred::DeferredEvent;
use crate::group::env::Env;
use crate::group::records::Record;
use crate::group::rejections;
use crate::group::shard::Shard;

/// One group's entry in an OffsetFetch request.
#[derive(Debug, Clone)]
pub struct GroupFetch {
    pub group: StrBytes,
    /// The member id if the client is a consumer group member, otherwise `None`.
    pub member: Option<StrBytes>,
    /// The member epoch; -1 if the client is not a member.
    pub member_epoch: i32,
    /// The requested topics; `None` for all.
    pub topics: Option<Vec<OffsetFetchRequestTopics>>,
    /// The results for unknown topic ids, which the broker has already rejected.
    pub rejected: Vec<OffsetFetchResponseTopics>,
}

/// The first version that identifies topics by id.
const FIRST_VERSION_WITH_TOPIC_IDS: i16 = 10;

impl GroupFetch {
    /// Returns a result that fails the whole group with `error`. Version 1 has only partition-level
    /// errors.
    pub(crate) fn error(&self, version: i16, error: ErrorCode) -> OffsetFetchResponseGroup {
        let response = OffsetFetchResponseGroup::default().with_group_id(GroupId::from(self.group.clone()));
        if version >= 2 {
            return response.with_error_code(error.code());
        }
        let topics = self.topics.iter().flatten().map(|topic| {
            let partitions = topic
                .partition_indexes
                .iter()
                .map(|index| partition_result(*index, None).with_error_code(error.code()));
            OffsetFetchResponseTopics::default()
                .with_name(topic.name.clone())
                .with_partitions(partitions.collect())
        });
        response.with_topics(topics.collect())
    }
}

impl Shard {
    /// Sets a group's entry in an OffsetFetch response. With `require_stable`, reads the latest
    /// offsets and waits until their records are committed. Otherwise reads only offsets below the
    /// high watermark.
    pub(crate) fn fetch_offsets(
        &mut self,
        env: &mut Env<'_, '_>,
        response_id: ResponseId,
        slot: usize,
        version: i16,
        require_stable: bool,
        fetch: GroupFetch,
    ) {
        if let Some(group) = self.groups.consumer(&fetch.group)
            && let Err(rejection) = group.validate_offset_fetch(fetch.member.as_ref(), fetch.member_epoch)
        {
            let error = env.aggregator.reject(env.ctx, response_id, &rejection);
            return env.aggregator.set_fetch_result(env.ctx, response_id, slot, fetch.error(version, error));
        }
        if let Some(group) = self.groups.streams(&fetch.group)
            && let Err(rejection) = group.validate_offset_fetch(fetch.member.as_ref(), fetch.member_epoch)
        {
            let error = env.aggregator.reject(env.ctx, response_id, &rejection);
            return env.aggregator.set_fetch_result(env.ctx, response_id, slot, fetch.error(version, error));
        }
        let view = if require_stable { View::Latest } else { View::Committed };
        let fetches_all_topics = fetch.topics.is_none();
        let mut topics = match fetch.topics {
            Some(topics) => topics.into_iter().map(|t| self.fetch_topic(view, &fetch.group, t)).collect(),
            None => self.fetch_all(view, &fetch.group),
        };
        if fetches_all_topics && version >= FIRST_VERSION_WITH_TOPIC_IDS {
            // The response identifies topics by id, so omit deleted topics.
            topics.retain_mut(|topic: &mut OffsetFetchResponseTopics| {
                let known = env.host.topic(&topic.name);
                topic.topic_id = known.as_ref().map(|known| known.id).unwrap_or_default();
                known.is_some()
            });
        }
        if require_stable && let Some(rejection) = self.unstable_rejection(&fetch.group, &topics) {
            env.aggregator.reject(env.ctx, response_id, &rejection);
        }
        topics.extend(fetch.rejected);
        let group =
            OffsetFetchResponseGroup::default().with_group_id(GroupId::from(fetch.group)).with_topics(topics);
        if require_stable && env.config.repairs_offset_fetch {
            // A replaced coordinator cannot commit a record. This tombstone changes nothing,
            // because no topic has an empty name.
            let id = group.group_id.0.clone();
            let barrier = Record::Offset { group: id, topic: StrBytes::default(), partition: 0, value: None };
            let _ = self.write(
                env,
                vec![barrier],
                false,
                DeferredEvent::Fetch { response_id, slot, version, group },
            );
        } else if require_stable {
            self.after_writes(env, DeferredEvent::Fetch { response_id, slot, version, group });
        } else {
            env.aggregator.set_fetch_result(env.ctx, response_id, slot, group);
        }
    }

    /// Returns the rejection for the first result with `UNSTABLE_OFFSET_COMMIT`, if there is one.
    fn unstable_rejection(
        &self,
        group: &StrBytes,
        topics: &[OffsetFetchResponseTopics],
    ) -> Option<Rejection> {
        let error = ErrorCode::UnstableOffsetCommit;
        let (topic, partition) = topics.iter().find_map(|topic| {
            let unstable = topic.partitions.iter().find(|partition| partition.error_code == error.code())?;
            Some((&topic.name.0, unstable.partition_index))
        })?;
        let producers: Vec<i64> = self.pending.producers(group, topic, partition).into_iter().collect();
        let reason = format!(
            "an open transaction of producer id {} has an offset of {topic}-{partition} for group {group}",
            List(&producers)
        );
        Some(Rejection::new(error, reason).blocked_by(rejections::group_blocker(group)))
    }

    fn fetch_topic(
        &self,
        view: View,
        group: &StrBytes,
        topic: OffsetFetchRequestTopics,
    ) -> OffsetFetchResponseTopics {
        let partitions = topic.partition_indexes.iter().map(|index| {
            if view == View::Latest && self.pending.contains(group, &topic.name, *index) {
                return unstable(*index);
            }
            let value = self.offsets.get(view, group, &topic.name, *index);
            // Ignore an offset that was committed for an earlier topic with the same name.
            let value = value
                .filter(|v| v.topic_id.is_nil() || topic.topic_id.is_nil() || v.topic_id == topic.topic_id);
            partition_result(*index, value)
        });
        let partitions = partitions.collect();
        OffsetFetchResponseTopics::default()
            .with_name(topic.name)
            .with_topic_id(topic.topic_id)
            .with_partitions(partitions)
    }

    fn fetch_all(&self, view: View, group: &StrBytes) -> Vec<OffsetFetchResponseTopics> {
        let mut topics: Vec<OffsetFetchResponseTopics> = Vec::new();
        for (topic, partition, value) in self.offsets.of_group(view, group) {
            if topics.last().is_none_or(|last| last.name.0 != *topic) {
                let name = TopicName::from(topic.clone());
                topics.push(OffsetFetchResponseTopics::default().with_name(name));
            }
            if let Some(last) = topics.last_mut() {
                let is_pending = view == View::Latest && self.pending.contains(group, topic, partition);
                last.partitions.push(match is_pending {
                    true => unstable(partition),
                    false => partition_result(partition, Some(value)),
                });
            }
        }
        topics
    }
}

/// Returns `UNSTABLE_OFFSET_COMMIT` for an offset that an open transaction may still change. The
/// client must retry (KIP-447).
fn unstable(partition: i32) -> OffsetFetchResponsePartitions {
    partition_result(partition, None).with_error_code(ErrorCode::UnstableOffsetCommit.code())
}

fn partition_result(partition: i32, value: Option<&OffsetAndMetadata>) -> OffsetFetchResponsePartitions {
    let response = OffsetFetchResponsePartitions::default().with_partition_index(partition);
    match value {
        Some(value) => response
            .with_committed_offset(value.offset)
            .with_committed_leader_epoch(value.leader_epoch)
            .with_metadata(Some(value.metadata.clone())),
        None => response.with_committed_offset(-1).with_committed_leader_epoch(-1),
    }
}
