//! Turns results into errors, for the APIs whose responses list resources that their requests need
//! not name.

use super::level::Level;
use super::scope::{Scope, name_or_id};
use crate::messages::{BrokerId, ResponseKind};
use crate::request_topics::TopicRef;
use crate::{ErrorCode, StrBytes, Uuid};

/// Fails the results that are in `scope`.
pub(super) fn fail_results(response: &mut ResponseKind, scope: &Scope, level: Level, error: ErrorCode) {
    let code = error.code();
    // Iterates over the partitions of a topic that are in the scope.
    macro_rules! selected {
        ($topic:ident, $name:expr) => {
            $topic.partitions.iter_mut().filter(|p| scope.includes($name, Some(p.partition_index)))
        };
    }
    macro_rules! fail_descriptions {
        ($topics:expr) => {
            for topic in &mut $topics {
                let name = name_or_id(topic.name.as_ref(), topic.topic_id);
                if level == Level::DescribedPartition && !topic.partitions.is_empty() {
                    for partition in selected!(topic, name) {
                        partition.error_code = code;
                        if error != ErrorCode::ReplicaNotAvailable {
                            partition.leader_id = BrokerId(-1);
                        }
                    }
                } else if scope.includes(name, None) {
                    topic.error_code = code;
                    topic.partitions.clear();
                    if error == ErrorCode::TopicAuthorizationFailed {
                        topic.topic_authorized_operations = i32::MIN;
                    }
                    if topic.name.is_some() {
                        topic.topic_id = Uuid::nil();
                    }
                }
            }
        };
    }
    macro_rules! fail_offsets {
        ($topic:ident, $name:expr) => {
            for partition in selected!($topic, $name) {
                partition.error_code = code;
                (partition.committed_offset, partition.committed_leader_epoch) = (-1, -1);
                partition.metadata = Some(StrBytes::default());
            }
        };
    }
    match response {
        ResponseKind::Metadata(response) => fail_descriptions!(response.topics),
        ResponseKind::DescribeTopicPartitions(response) => fail_descriptions!(response.topics),
        ResponseKind::OffsetFetch(response) => {
            for topic in &mut response.topics {
                fail_offsets!(topic, TopicRef::Name(&topic.name));
            }
            let groups = response.groups.iter_mut().filter(|group| scope.includes_key(&group.group_id));
            for topic in groups.flat_map(|group| &mut group.topics) {
                fail_offsets!(topic, name_or_id(Some(&topic.name), topic.topic_id));
            }
        }
        ResponseKind::DescribeShareGroupOffsets(response) => {
            let groups = response.groups.iter_mut().filter(|group| scope.includes_key(&group.group_id));
            for topic in groups.flat_map(|group| &mut group.topics) {
                for partition in selected!(topic, TopicRef::Name(&topic.topic_name)) {
                    partition.error_code = code;
                    (partition.start_offset, partition.leader_epoch, partition.lag) = (-1, 0, -1);
                }
                if topic.partitions.iter().all(|partition| partition.error_code == code) {
                    topic.topic_id = Uuid::nil();
                }
            }
        }
        ResponseKind::AlterShareGroupOffsets(response) if error != ErrorCode::UnknownTopicOrPartition => {
            for topic in &mut response.responses {
                if let Some(id) =
                    scope.topic_id.filter(|_| scope.includes(TopicRef::Name(&topic.topic_name), None))
                {
                    topic.topic_id = id;
                }
            }
        }
        ResponseKind::ShareFetch(response) => {
            for topic in &mut response.responses {
                for partition in selected!(topic, TopicRef::Id(topic.topic_id)) {
                    // Only an acknowledgement can be invalid for the state of its records.
                    partition.error_code = if error == ErrorCode::InvalidRecordState { 0 } else { code };
                    partition.records = Some(bytes::Bytes::new());
                    partition.acquired_records.clear();
                    if partition.acknowledge_error_code != 0 {
                        (partition.acknowledge_error_code, partition.acknowledge_error_message) =
                            (code, None);
                    }
                }
            }
        }
        _ => {}
    }
}
