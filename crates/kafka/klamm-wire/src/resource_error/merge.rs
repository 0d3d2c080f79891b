//! Merges the responses to two parts of a request.

use crate::messages::ResponseKind as Kind;
use crate::{ErrorCode, Response, StrBytes, Uuid};

/// Adds the entries of `$from` to `$into`. Where `$is_same` finds one there, `$combine` runs.
macro_rules! combine {
    ($into:expr, $from:expr, |$old:ident, $new:ident| $is_same:expr, $combine:expr) => {
        for $new in $from {
            match $into.iter_mut().find(|$old| $is_same) {
                Some($old) => $combine,
                None => $into.push($new),
            }
        }
    };
}

/// Adds entries, or replaces those with the same keys.
macro_rules! entries {
    ($into:ident, $from:ident, $list:ident, $($key:ident),+) => {
        combine!($into.$list, $from.$list, |old, new| $(old.$key == new.$key)&&+, *old = new)
    };
}

/// Adds or replaces the partitions of topics that have one key, or both a name and an id.
macro_rules! partitions {
    ($into:ident, $from:ident, $list:ident.$key:ident, $inner:ident.$index:ident) => {
        combine!(
            $into.$list,
            $from.$list,
            |old, new| old.$key == new.$key,
            entries!(old, new, $inner, $index)
        )
    };
    ($into:ident, $from:ident, $list:ident.$name:ident | topic_id, $inner:ident.$index:ident) => {
        combine!(
            $into.$list,
            $from.$list,
            |old, new| is_same_topic(&old.$name, old.topic_id, &new.$name, new.topic_id),
            entries!(old, new, $inner, $index)
        )
    };
}

/// Compares a result's topic with a requested one, which has either a name or an id.
fn is_same_topic(name: &StrBytes, id: Uuid, requested_name: &StrBytes, requested_id: Uuid) -> bool {
    if requested_id.is_nil() { name == requested_name } else { id == requested_id }
}

/// Adds the results of `failed` to `response`, unless that has failed as a whole.
pub(super) fn merge(response: &mut Response, failed: Response) {
    match (response, failed) {
        (Response::Fetch(a), Response::Fetch(b)) if a.error_code == ErrorCode::None => {
            // A topic can have several entries.
            a.topics.retain_mut(|old| {
                for new in b
                    .topics
                    .iter()
                    .filter(|new| is_same_topic(&old.topic, old.topic_id, &new.topic, new.topic_id))
                {
                    old.partitions
                        .retain(|old| new.partitions.iter().all(|new| new.partition != old.partition));
                }
                !old.partitions.is_empty()
            });
            partitions!(a, b, topics.topic | topic_id, partitions.partition);
        }
        (Response::Other(response), Response::Other(failed)) => merge_kinds(response, *failed),
        _ => {}
    }
}

fn merge_kinds(response: &mut Kind, failed: Kind) {
    macro_rules! by_api {
        (|$a:ident, $b:ident| $($api:ident $(if $guard:expr)? => $merge:expr,)*) => {
            match (response, failed) {
                $((Kind::$api($a), Kind::$api($b)) $(if $guard)? => $merge,)*
                _ => {}
            }
        };
    }
    macro_rules! topics {
        ($into:expr, $from:expr) => {
            combine!(
                $into,
                $from,
                |old, new| if new.topic_id.is_nil() {
                    old.name == new.name
                } else {
                    old.topic_id == new.topic_id
                },
                *old = new
            )
        };
    }
    by_api! { |a, b|
        Produce => partitions!(a, b, responses.name | topic_id, partition_responses.index),
        ListOffsets => partitions!(a, b, topics.name, partitions.partition_index),
        OffsetForLeaderEpoch => partitions!(a, b, topics.topic, partitions.partition),
        DeleteRecords => partitions!(a, b, topics.name, partitions.partition_index),
        DescribeProducers => partitions!(a, b, topics.name, partitions.partition_index),
        OffsetCommit => partitions!(a, b, topics.name | topic_id, partitions.partition_index),
        TxnOffsetCommit => partitions!(a, b, topics.name | topic_id, partitions.partition_index),
        OffsetDelete if a.error_code == 0 => partitions!(a, b, topics.name, partitions.partition_index),
        AddPartitionsToTxn =>
            partitions!(a, b, results_by_topic_v3_and_below.name, results_by_partition.partition_index),
        ElectLeaders => partitions!(a, b, replica_election_results.topic, partition_result.partition_id),
        AlterPartitionReassignments => partitions!(a, b, responses.name, partitions.partition_index),
        AlterReplicaLogDirs => partitions!(a, b, results.topic_name, partitions.partition_index),
        ShareAcknowledge if a.error_code == 0 =>
            partitions!(a, b, responses.topic_id, partitions.partition_index),
        AlterShareGroupOffsets if a.error_code == 0 =>
            partitions!(a, b, responses.topic_name, partitions.partition_index),
        WriteTxnMarkers => combine!(
            a.markers,
            b.markers,
            |old, new| old.producer_id == new.producer_id,
            partitions!(old, new, topics.name, partitions.partition_index)
        ),

        Metadata => topics!(a.topics, b.topics),
        DeleteTopics => topics!(a.responses, b.responses),
        CreateTopics => entries!(a, b, topics, name),
        CreatePartitions => entries!(a, b, results, name),
        DeleteShareGroupOffsets if a.error_code == 0 => entries!(a, b, responses, topic_name),
        DescribeConfigs => entries!(a, b, results, resource_type, resource_name),
        AlterConfigs => entries!(a, b, responses, resource_type, resource_name),
        IncrementalAlterConfigs => entries!(a, b, responses, resource_type, resource_name),

        FindCoordinator => entries!(a, b, coordinators, key),
        OffsetFetch => entries!(a, b, groups, group_id),
        DescribeShareGroupOffsets => entries!(a, b, groups, group_id),
        DescribeGroups => entries!(a, b, groups, group_id),
        DeleteGroups => entries!(a, b, results, group_id),
        ConsumerGroupDescribe => entries!(a, b, groups, group_id),
        ShareGroupDescribe => entries!(a, b, groups, group_id),
        StreamsGroupDescribe => entries!(a, b, groups, group_id),
        DescribeTransactions => entries!(a, b, transaction_states, transactional_id),
    }
}
