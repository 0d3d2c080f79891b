//! Finds the topics and partitions that a request refers to.

use crate::messages::TopicName;
use uuid::Uuid;

use crate::{Request, StrBytes};

/// A reference to a topic in a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TopicRef<'a> {
    Name(&'a StrBytes),
    Id(Uuid),
}

impl<'a> TopicRef<'a> {
    /// Uses the id if it is set, because newer versions leave the name empty.
    pub(crate) fn new(name: &'a TopicName, id: Uuid) -> Self {
        if id.is_nil() { Self::Name(&name.0) } else { Self::Id(id) }
    }
}

/// The config resource type of a topic (`ConfigResource.Type.TOPIC`).
pub(crate) const TOPIC_RESOURCE: i8 = 2;

/// Returns `true` if `is_match` accepts any topic or partition in the request. A partition of
/// `None` means the whole topic. A request that names no topic never matches, even if it applies to
/// all topics.
pub fn any_topic_matches(
    request: &Request,
    is_match: &mut dyn FnMut(TopicRef<'_>, Option<i32>) -> bool,
) -> bool {
    use TopicRef::{Id, Name};
    match request {
        Request::Produce(r) => r.topic_data.iter().any(|t| {
            t.partition_data.iter().any(|p| is_match(TopicRef::new(&t.name, t.topic_id), Some(p.index)))
        }),
        Request::Fetch(r) => r.topics.iter().any(|t| {
            t.partitions.iter().any(|p| is_match(TopicRef::new(&t.topic, t.topic_id), Some(p.partition)))
        }),
        Request::ListOffsets(r) => r
            .topics
            .iter()
            .any(|t| t.partitions.iter().any(|p| is_match(Name(&t.name.0), Some(p.partition_index)))),
        Request::OffsetForLeaderEpoch(r) => r
            .topics
            .iter()
            .any(|t| t.partitions.iter().any(|p| is_match(Name(&t.topic.0), Some(p.partition)))),
        Request::DeleteRecords(r) => r
            .topics
            .iter()
            .any(|t| t.partitions.iter().any(|p| is_match(Name(&t.name.0), Some(p.partition_index)))),
        Request::AlterPartition(r) => r
            .topics
            .iter()
            .any(|t| t.partitions.iter().any(|p| is_match(Id(t.topic_id), Some(p.partition_index)))),
        Request::OffsetCommit(r) => r.topics.iter().any(|t| {
            t.partitions.iter().any(|p| is_match(TopicRef::new(&t.name, t.topic_id), Some(p.partition_index)))
        }),
        Request::OffsetFetch(r) => {
            let old = r.topics.iter().flatten().any(|t| {
                t.partition_indexes.iter().any(|partition| is_match(Name(&t.name.0), Some(*partition)))
            });
            old || r.groups.iter().flat_map(|group| group.topics.iter().flatten()).any(|t| {
                let topic = TopicRef::new(&t.name, t.topic_id);
                t.partition_indexes.iter().any(|partition| is_match(topic, Some(*partition)))
            })
        }
        Request::OffsetDelete(r) => r
            .topics
            .iter()
            .any(|t| t.partitions.iter().any(|p| is_match(Name(&t.name.0), Some(p.partition_index)))),
        Request::TxnOffsetCommit(r) => r.topics.iter().any(|t| {
            t.partitions.iter().any(|p| is_match(TopicRef::new(&t.name, t.topic_id), Some(p.partition_index)))
        }),
        Request::AddPartitionsToTxn(r) => r
            .v3_and_below_topics
            .iter()
            .chain(r.transactions.iter().flat_map(|transaction| &transaction.topics))
            .any(|t| t.partitions.iter().any(|partition| is_match(Name(&t.name.0), Some(*partition)))),
        Request::WriteTxnMarkers(r) => {
            r.markers.iter().flat_map(|marker| &marker.topics).any(|t| {
                t.partition_indexes.iter().any(|partition| is_match(Name(&t.name.0), Some(*partition)))
            })
        }
        Request::DescribeProducers(r) => r
            .topics
            .iter()
            .any(|t| t.partition_indexes.iter().any(|partition| is_match(Name(&t.name.0), Some(*partition)))),
        Request::ElectLeaders(r) => r
            .topic_partitions
            .iter()
            .flatten()
            .any(|t| t.partitions.iter().any(|partition| is_match(Name(&t.topic.0), Some(*partition)))),
        Request::AlterPartitionReassignments(r) => r
            .topics
            .iter()
            .any(|t| t.partitions.iter().any(|p| is_match(Name(&t.name.0), Some(p.partition_index)))),
        Request::ShareFetch(r) => r
            .topics
            .iter()
            .any(|t| t.partitions.iter().any(|p| is_match(Id(t.topic_id), Some(p.partition_index)))),
        Request::ShareAcknowledge(r) => r
            .topics
            .iter()
            .any(|t| t.partitions.iter().any(|p| is_match(Id(t.topic_id), Some(p.partition_index)))),
        Request::InitializeShareGroupState(r) => {
            r.topics.iter().any(|t| t.partitions.iter().any(|p| is_match(Id(t.topic_id), Some(p.partition))))
        }
        Request::ReadShareGroupState(r) => {
            r.topics.iter().any(|t| t.partitions.iter().any(|p| is_match(Id(t.topic_id), Some(p.partition))))
        }
        Request::WriteShareGroupState(r) => {
            r.topics.iter().any(|t| t.partitions.iter().any(|p| is_match(Id(t.topic_id), Some(p.partition))))
        }
        Request::DeleteShareGroupState(r) => {
            r.topics.iter().any(|t| t.partitions.iter().any(|p| is_match(Id(t.topic_id), Some(p.partition))))
        }
        Request::ReadShareGroupStateSummary(r) => {
            r.topics.iter().any(|t| t.partitions.iter().any(|p| is_match(Id(t.topic_id), Some(p.partition))))
        }
        Request::StreamsGroupHeartbeat(r) => r.topology.iter().flat_map(|t| &t.subtopologies).any(|s| {
            let internal = s.repartition_source_topics.iter().chain(&s.state_changelog_topics);
            let named = s.source_topics.iter().chain(&s.repartition_sink_topics);
            named.chain(internal.map(|t| &t.name)).any(|name| is_match(Name(&name.0), None))
        }),
        Request::Metadata(r) => r.topics.iter().flatten().any(|t| match &t.name {
            Some(name) => is_match(Name(&name.0), None),
            None => is_match(Id(t.topic_id), None),
        }),
        Request::DescribeTopicPartitions(r) => r.topics.iter().any(|t| is_match(Name(&t.name.0), None)),
        Request::CreateTopics(r) => r.topics.iter().any(|t| is_match(Name(&t.name.0), None)),
        Request::CreatePartitions(r) => r.topics.iter().any(|t| is_match(Name(&t.name.0), None)),
        Request::DeleteTopics(r) => {
            r.topic_names.iter().any(|name| is_match(Name(&name.0), None))
                || r.topics.iter().any(|t| match &t.name {
                    Some(name) => is_match(Name(&name.0), None),
                    None => is_match(Id(t.topic_id), None),
                })
        }
        Request::DescribeConfigs(r) => r
            .resources
            .iter()
            .any(|r| r.resource_type == TOPIC_RESOURCE && is_match(Name(&r.resource_name), None)),
        Request::IncrementalAlterConfigs(r) => r
            .resources
            .iter()
            .any(|r| r.resource_type == TOPIC_RESOURCE && is_match(Name(&r.resource_name), None)),
        Request::AlterConfigs(r) => r
            .resources
            .iter()
            .any(|r| r.resource_type == TOPIC_RESOURCE && is_match(Name(&r.resource_name), None)),
        _ => false,
    }
}
