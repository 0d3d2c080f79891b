//! Selects the topics, partitions, groups and transactions of a request.

use crate::messages::produce_response::PartitionProduceResponse;
use crate::messages::{ProduceResponse, TopicName};
use crate::request_topics::TopicRef::{self, Id, Name};
use crate::request_topics::{TOPIC_RESOURCE, any_topic_matches};
use crate::{Request, StrBytes, Uuid};

/// A selection of resources. A field that is not set selects all.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Scope {
    pub topic: Option<StrBytes>,
    /// The id of `topic`, if it exists.
    pub topic_id: Option<Uuid>,
    pub partition: Option<i32>,
    /// The group id or the transactional id, for a request that has several.
    pub coordinator_key: Option<StrBytes>,
}

/// The resources that [`Scope::retain`] keeps.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Side {
    Inside,
    Outside,
}

/// Returns the reference to a topic whose name is optional.
pub(super) fn name_or_id(name: Option<&TopicName>, id: Uuid) -> TopicRef<'_> {
    name.filter(|name| !name.is_empty()).map_or(Id(id), |name| Name(name))
}

impl Scope {
    pub(super) const fn names_topics(&self) -> bool {
        self.topic.is_some() || self.partition.is_some()
    }

    /// Returns `true` if the scope includes a partition, or any part of a topic for `None`.
    pub fn includes(&self, topic: TopicRef<'_>, partition: Option<i32>) -> bool {
        let is_topic = self.topic.as_ref().is_none_or(|own| match topic {
            Name(name) => name == own,
            Id(id) => self.topic_id == Some(id),
        });
        is_topic && (partition.is_none() || self.partition.is_none() || partition == self.partition)
    }

    pub(super) fn includes_key(&self, key: &StrBytes) -> bool {
        self.coordinator_key.as_ref().is_none_or(|own| klamm_types::matches_glob(own, key))
    }

    /// Returns `true` if the scope names no topic or partition, or one that the request names too.
    pub fn matches_topics_of(&self, request: &Request) -> bool {
        !self.names_topics() || any_topic_matches(request, &mut |topic, index| self.includes(topic, index))
    }

    /// Returns the results of the partitions in the scope that were written.
    pub fn writes<'a>(&self, response: &'a mut ProduceResponse) -> Vec<&'a mut PartitionProduceResponse> {
        let mut writes = Vec::new();
        for topic in &mut response.responses {
            for result in &mut topic.partition_responses {
                let name = TopicRef::new(&topic.name, topic.topic_id);
                if result.error_code == 0 && self.includes(name, Some(result.index)) {
                    writes.push(result);
                }
            }
        }
        writes
    }

    /// Keeps only the resources of a request that are on one side of the scope. Returns whether
    /// any is left, or `None` if the request cannot be split. "All topics" counts as one resource.
    pub(super) fn retain(&self, request: &mut Request, version: i16, side: Side) -> Option<bool> {
        let keep = |is_included: bool| is_included == (side == Side::Inside);
        // Evaluates to `true` if a partition is left.
        macro_rules! partitions {
            ($topics:expr, |$t:ident| $topic:expr, $list:ident $(.$index:ident)? $(, $is_group:expr)?) => {{
                $topics.retain_mut(|$t| {
                    let topic = $topic;
                    $t.$list.retain(|p| keep($($is_group &&)? self.includes(topic, Some((*p)$(.$index)?))));
                    !$t.$list.is_empty()
                });
                !$topics.is_empty()
            }};
        }
        macro_rules! entries {
            ($list:expr, |$entry:ident| $is_included:expr) => {{
                $list.retain(|$entry| keep($is_included));
                !$list.is_empty()
            }};
        }
        let all_topics = !self.names_topics();
        let topic = |name: &StrBytes| self.includes(Name(name), None);
        let config = |kind: i8, name: &StrBytes| all_topics || kind == TOPIC_RESOURCE && topic(name);
        let key = |key: &StrBytes| all_topics && self.includes_key(key);
        Some(match request {
            Request::Produce(r) => {
                partitions!(r.topic_data, |t| TopicRef::new(&t.name, t.topic_id), partition_data.index)
            }
            Request::Fetch(r) => {
                partitions!(r.topics, |t| TopicRef::new(&t.topic, t.topic_id), partitions.partition)
            }
            Request::ListOffsets(r) => partitions!(r.topics, |t| Name(&t.name), partitions.partition_index),
            Request::OffsetForLeaderEpoch(r) => {
                partitions!(r.topics, |t| Name(&t.topic), partitions.partition)
            }
            Request::DeleteRecords(r) => partitions!(r.topics, |t| Name(&t.name), partitions.partition_index),
            Request::DescribeProducers(r) => partitions!(r.topics, |t| Name(&t.name), partition_indexes),
            Request::OffsetCommit(r) => {
                partitions!(r.topics, |t| TopicRef::new(&t.name, t.topic_id), partitions.partition_index)
            }
            Request::TxnOffsetCommit(r) => {
                partitions!(r.topics, |t| TopicRef::new(&t.name, t.topic_id), partitions.partition_index)
            }
            Request::OffsetDelete(r) => partitions!(r.topics, |t| Name(&t.name), partitions.partition_index),
            Request::AddPartitionsToTxn(r) if version < 4 => {
                partitions!(r.v3_and_below_topics, |t| Name(&t.name), partitions)
            }
            Request::ElectLeaders(r) => {
                partitions!(r.topic_partitions.as_mut()?, |t| Name(&t.topic), partitions)
            }
            Request::AlterPartitionReassignments(r) => {
                partitions!(r.topics, |t| Name(&t.name), partitions.partition_index)
            }
            Request::ShareFetch(r) => partitions!(r.topics, |t| Id(t.topic_id), partitions.partition_index),
            Request::ShareAcknowledge(r) => {
                partitions!(r.topics, |t| Id(t.topic_id), partitions.partition_index)
            }
            Request::AlterShareGroupOffsets(r) => {
                partitions!(r.topics, |t| Name(&t.topic_name), partitions.partition_index)
            }
            Request::AlterReplicaLogDirs(r) => {
                r.dirs.retain_mut(|dir| partitions!(dir.topics, |t| Name(&t.name), partitions));
                !r.dirs.is_empty()
            }
            Request::WriteTxnMarkers(r) => {
                r.markers
                    .retain_mut(|marker| partitions!(marker.topics, |t| Name(&t.name), partition_indexes));
                !r.markers.is_empty()
            }
            Request::OffsetFetch(r) if version < 8 => match &mut r.topics {
                Some(topics) => partitions!(topics, |t| Name(&t.name), partition_indexes),
                None => keep(all_topics),
            },
            Request::OffsetFetch(r) => {
                r.groups.retain_mut(|group| match &mut group.topics {
                    Some(topics) if !all_topics => {
                        let is_group = self.includes_key(&group.group_id);
                        partitions!(
                            topics,
                            |t| TopicRef::new(&t.name, t.topic_id),
                            partition_indexes,
                            is_group
                        )
                    }
                    _ => keep(key(&group.group_id)),
                });
                !r.groups.is_empty()
            }
            Request::DescribeShareGroupOffsets(r) => {
                r.groups.retain_mut(|group| match &mut group.topics {
                    Some(topics) if !all_topics => {
                        let is_group = self.includes_key(&group.group_id);
                        partitions!(topics, |t| Name(&t.topic_name), partitions, is_group)
                    }
                    _ => keep(key(&group.group_id)),
                });
                !r.groups.is_empty()
            }

            Request::Metadata(r) => match &mut r.topics {
                Some(topics) if version > 0 || !topics.is_empty() => {
                    entries!(topics, |t| self.includes(name_or_id(t.name.as_ref(), t.topic_id), None))
                }
                _ => keep(all_topics),
            },
            Request::DescribeTopicPartitions(r) if r.topics.is_empty() => keep(all_topics),
            Request::DescribeTopicPartitions(r) => entries!(r.topics, |t| topic(&t.name)),
            Request::CreateTopics(r) => entries!(r.topics, |t| topic(&t.name)),
            Request::CreatePartitions(r) => entries!(r.topics, |t| topic(&t.name)),
            Request::DeleteTopics(r) if version < 6 => entries!(r.topic_names, |name| topic(name)),
            Request::DeleteTopics(r) => {
                entries!(r.topics, |t| self.includes(name_or_id(t.name.as_ref(), t.topic_id), None))
            }
            Request::DeleteShareGroupOffsets(r) => entries!(r.topics, |t| topic(&t.topic_name)),
            Request::DescribeConfigs(r) => {
                entries!(r.resources, |c| config(c.resource_type, &c.resource_name))
            }
            Request::AlterConfigs(r) => entries!(r.resources, |c| config(c.resource_type, &c.resource_name)),
            Request::IncrementalAlterConfigs(r) => {
                entries!(r.resources, |c| config(c.resource_type, &c.resource_name))
            }

            Request::FindCoordinator(r) if version >= 4 => entries!(r.coordinator_keys, |id| key(id)),
            Request::DescribeGroups(r) => entries!(r.groups, |id| key(id)),
            Request::DeleteGroups(r) => entries!(r.groups_names, |id| key(id)),
            Request::ConsumerGroupDescribe(r) => entries!(r.group_ids, |id| key(id)),
            Request::ShareGroupDescribe(r) => entries!(r.group_ids, |id| key(id)),
            Request::StreamsGroupDescribe(r) => entries!(r.group_ids, |id| key(id)),
            Request::DescribeTransactions(r) => entries!(r.transactional_ids, |id| key(id)),
            _ => return None,
        })
    }
}
