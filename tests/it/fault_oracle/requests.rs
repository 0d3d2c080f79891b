//! Builds a request of each API for the victim and the bystander, and prepares the state that it
//! needs.

use klamm_wire::messages::{
    self as m, BrokerId, GroupId, ProducerId, ResponseKind, TopicName, TransactionalId,
};
use klamm_wire::{ApiKey, BatchBuilder, Request, StrBytes};

use super::fixture::{Fixture, NAMES};

const MEMBER: &str = "Zk1lbWJlck9mR3JvdXBzAA";
const TOPIC_RESOURCE: i8 = 2;

fn default<T: Default>(set: impl FnOnce(&mut T)) -> T {
    let mut value = T::default();
    set(&mut value);
    value
}

/// Adds a default entry to a list, and returns it.
fn add<T: Default>(list: &mut Vec<T>) -> &mut T {
    list.push(T::default());
    list.last_mut().unwrap()
}

/// Adds an entry for each topic to a list, and optionally one for each of its partitions.
macro_rules! topics {
    ($f:ident, $list:expr, |$t:ident, $topic:ident| $set:expr $(, $inner:ident, |$p:ident, $i:ident| $each:expr)?) => {
        for $topic in &$f.topics {
            let $t = add(&mut $list);
            $set;
            $(for &$i in &$topic.partitions {
                let $p = add(&mut $t.$inner);
                $each;
            })?
        }
    };
}

/// Builds a request from its default.
macro_rules! request {
    ($type:ident, |$r:ident| $set:expr) => {
        Request::from(default(|$r: &mut m::$type| $set))
    };
}

fn group() -> GroupId {
    GroupId("victim".into())
}

fn groups() -> Vec<GroupId> {
    NAMES.map(|name| GroupId(name.into())).into()
}

fn transactional_id() -> TransactionalId {
    TransactionalId("victim".into())
}

/// Sends the request of another API, to prepare the cluster.
fn prepare(f: &mut Fixture, api: ApiKey, version: i16) -> ResponseKind {
    let request = build(f, api, version);
    let response = f.call(version, request);
    f.settle();
    response
}

fn init_producer(f: &mut Fixture) -> ProducerId {
    let ResponseKind::InitProducerId(response) = prepare(f, ApiKey::InitProducerId, 4) else { panic!() };
    assert_eq!(response.error_code, 0);
    response.producer_id
}

pub(super) fn produce(f: &Fixture, acks: i16) -> Request {
    let mut batch = BatchBuilder::new();
    batch.push(0, None, Some(&[b'x'; 300]), &[]);
    let records = Some(batch.build().unwrap().to_bytes());
    request!(ProduceRequest, |r| {
        (r.acks, r.timeout_ms, r.transactional_id) = (acks, 100, None);
        topics!(
            f,
            r.topic_data,
            |t, it| (t.name, t.topic_id) = (it.name.clone(), it.id),
            partition_data,
            |p, i| (p.index, p.records) = (i, records.clone())
        );
    })
}

/// Returns a fetch that names no partition, in a session whose partitions all have a new record.
pub(super) fn incremental_fetch(f: &mut Fixture, _: ApiKey, version: i16) -> Request {
    let Request::Fetch(full) = build(f, ApiKey::Fetch, version) else { panic!() };
    let ResponseKind::Fetch(opened) = f.call(version, full.clone().with_session_epoch(0)) else { panic!() };
    assert_ne!(opened.session_id, 0);
    prepare(f, ApiKey::Produce, 9);
    full.with_topics(Vec::new()).with_session_id(opened.session_id).with_session_epoch(1).into()
}

pub(super) fn metadata_by_id(f: &mut Fixture, _: ApiKey, _: i16) -> Request {
    request!(MetadataRequest, |r| {
        topics!(f, *r.topics.get_or_insert_default(), |t, it| (t.name, t.topic_id) = (None, it.id));
    })
}

/// Commits an offset of the victim in a transaction that stays open.
pub(super) fn open_transaction(f: &mut Fixture) {
    let Request::TxnOffsetCommit(mut commit) = build(f, ApiKey::TxnOffsetCommit, 3) else { panic!() };
    commit.topics.truncate(1);
    f.call(3, commit);
}

/// Joins a share group, and acquires the first record of each partition.
fn acquire_records(f: &mut Fixture, version: i16) -> m::ShareFetchRequest {
    prepare(f, ApiKey::Produce, 9);
    prepare(f, ApiKey::AlterShareGroupOffsets, 0);
    let fetch = default(|r: &mut m::ShareFetchRequest| {
        (r.group_id, r.member_id) = (Some(group()), Some(MEMBER.into()));
        (r.max_wait_ms, r.min_bytes, r.max_records, r.batch_size) = (50, 1 << 20, 100, 100);
        topics!(f, r.topics, |t, it| t.topic_id = it.id, partitions, |p, i| p.partition_index = i);
    });
    f.call(version, fetch.clone());
    f.settle();
    fetch.with_share_session_epoch(1)
}

/// Returns a share fetch that names no partition.
pub(super) fn incremental_share_fetch(f: &mut Fixture, _: ApiKey, version: i16) -> Request {
    let fetch = acquire_records(f, version);
    prepare(f, ApiKey::Produce, 9);
    fetch.with_topics(Vec::new()).into()
}

pub(super) fn build(f: &mut Fixture, api: ApiKey, version: i16) -> Request {
    use ApiKey as A;
    let earlier = match api {
        A::Fetch | A::ListOffsets | A::DeleteRecords | A::OffsetForLeaderEpoch => Some((A::Produce, 9)),
        A::OffsetCommit | A::AlterShareGroupOffsets => Some((A::FindCoordinator, 4)),
        A::OffsetFetch
        | A::OffsetDelete
        | A::DescribeGroups
        | A::DeleteGroups
        | A::TxnOffsetCommit
        | A::ConsumerGroupDescribe
        | A::ShareGroupDescribe
        | A::StreamsGroupDescribe => Some((A::OffsetCommit, 8)),
        A::DescribeShareGroupOffsets | A::DeleteShareGroupOffsets => Some((A::AlterShareGroupOffsets, 0)),
        A::DescribeTransactions => Some((A::InitProducerId, 4)),
        _ => None,
    };
    if let Some((api, version)) = earlier {
        prepare(f, api, version);
    }
    for_records(f, api, version)
        .or_else(|| for_coordinators(f, api, version))
        .unwrap_or_else(|| for_administration(f, api, version))
}

fn for_records(f: &mut Fixture, api: ApiKey, version: i16) -> Option<Request> {
    Some(match api {
        ApiKey::Produce => produce(f, -1),
        ApiKey::Fetch => request!(FetchRequest, |r| {
            topics!(
                f,
                r.topics,
                |t, it| (t.topic, t.topic_id) = (it.name.clone(), it.id),
                partitions,
                |p, i| (p.partition, p.partition_max_bytes) = (i, 1 << 20)
            );
        }),
        ApiKey::ListOffsets => request!(ListOffsetsRequest, |r| {
            r.replica_id = BrokerId(-1);
            topics!(f, r.topics, |t, it| t.name = it.name.clone(), partitions, |p, i| (
                p.partition_index,
                p.timestamp
            ) = (i, -1));
        }),
        ApiKey::OffsetForLeaderEpoch => request!(OffsetForLeaderEpochRequest, |r| {
            topics!(f, r.topics, |t, it| t.topic = it.name.clone(), partitions, |p, i| p.partition = i);
        }),
        ApiKey::DeleteRecords => request!(DeleteRecordsRequest, |r| {
            topics!(f, r.topics, |t, it| t.name = it.name.clone(), partitions, |p, i| (
                p.partition_index,
                p.offset
            ) = (i, 1));
        }),
        ApiKey::DescribeProducers => request!(DescribeProducersRequest, |r| {
            topics!(f, r.topics, |t, it| t.name = it.name.clone(), partition_indexes, |p, i| *p = i);
        }),
        ApiKey::WriteTxnMarkers => request!(WriteTxnMarkersRequest, |r| {
            let marker = add(&mut r.markers);
            topics!(f, marker.topics, |t, it| t.name = it.name.clone(), partition_indexes, |p, i| *p = i);
        }),
        ApiKey::Metadata => request!(MetadataRequest, |r| {
            r.allow_auto_topic_creation = version < 4;
            topics!(f, *r.topics.get_or_insert_default(), |t, it| t.name = Some(it.name.clone()));
        }),
        ApiKey::ShareFetch => {
            let mut fetch = acquire_records(f, version);
            for partition in fetch.topics.iter_mut().flat_map(|topic| &mut topic.partitions) {
                add(&mut partition.acknowledgement_batches).acknowledge_types = vec![1];
            }
            fetch.into()
        }
        ApiKey::ShareAcknowledge => request!(ShareAcknowledgeRequest, |r| {
            let fetch = acquire_records(f, version);
            (r.group_id, r.member_id, r.share_session_epoch) = (fetch.group_id, fetch.member_id, 1);
            topics!(f, r.topics, |t, it| t.topic_id = it.id, partitions, |p, i| {
                p.partition_index = i;
                add(&mut p.acknowledgement_batches).acknowledge_types = vec![1];
            });
        }),
        _ => return None,
    })
}

fn for_coordinators(f: &mut Fixture, api: ApiKey, version: i16) -> Option<Request> {
    let find = m::FindCoordinatorRequest::default().with_coordinator_keys(NAMES.map(StrBytes::from).into());
    Some(match api {
        ApiKey::FindCoordinator => {
            f.call(4, find.clone());
            f.settle();
            if version < 4 { request!(FindCoordinatorRequest, |r| r.key = group().0) } else { find.into() }
        }
        ApiKey::OffsetCommit => request!(OffsetCommitRequest, |r| {
            r.group_id = group();
            topics!(
                f,
                r.topics,
                |t, it| (t.name, t.topic_id) = (it.name.clone(), it.id),
                partitions,
                |p, i| (p.partition_index, p.committed_offset) = (i, 7)
            );
        }),
        ApiKey::OffsetFetch if version < 8 => request!(OffsetFetchRequest, |r| {
            (r.group_id, r.require_stable) = (group(), version >= 7);
            let topics = r.topics.get_or_insert_default();
            topics!(f, *topics, |t, it| t.name = it.name.clone(), partition_indexes, |p, i| *p = i);
        }),
        ApiKey::OffsetFetch => request!(OffsetFetchRequest, |r| {
            r.require_stable = true;
            for id in groups() {
                let group = add(&mut r.groups);
                group.group_id = id;
                let topics = group.topics.get_or_insert_default();
                topics!(
                    f,
                    *topics,
                    |t, it| (t.name, t.topic_id) = (it.name.clone(), it.id),
                    partition_indexes,
                    |p, i| *p = i
                );
            }
        }),
        ApiKey::OffsetDelete => request!(OffsetDeleteRequest, |r| {
            r.group_id = group();
            topics!(f, r.topics, |t, it| t.name = it.name.clone(), partitions, |p, i| p.partition_index = i);
        }),
        ApiKey::LeaveGroup => request!(LeaveGroupRequest, |r| r.group_id = group()),
        ApiKey::DescribeGroups => request!(DescribeGroupsRequest, |r| r.groups = groups()),
        ApiKey::DeleteGroups => request!(DeleteGroupsRequest, |r| r.groups_names = groups()),
        ApiKey::ConsumerGroupDescribe => request!(ConsumerGroupDescribeRequest, |r| r.group_ids = groups()),
        ApiKey::ShareGroupDescribe => request!(ShareGroupDescribeRequest, |r| r.group_ids = groups()),
        ApiKey::StreamsGroupDescribe => request!(StreamsGroupDescribeRequest, |r| r.group_ids = groups()),
        ApiKey::AlterShareGroupOffsets => request!(AlterShareGroupOffsetsRequest, |r| {
            r.group_id = group();
            topics!(f, r.topics, |t, it| t.topic_name = it.name.clone(), partitions, |p, i| p
                .partition_index =
                i);
        }),
        ApiKey::DeleteShareGroupOffsets => request!(DeleteShareGroupOffsetsRequest, |r| {
            r.group_id = group();
            topics!(f, r.topics, |t, it| t.topic_name = it.name.clone());
        }),
        ApiKey::DescribeShareGroupOffsets => request!(DescribeShareGroupOffsetsRequest, |r| {
            for id in groups() {
                let group = add(&mut r.groups);
                group.group_id = id;
                let topics = group.topics.get_or_insert_default();
                topics!(f, *topics, |t, it| t.topic_name = it.name.clone(), partitions, |p, i| *p = i);
            }
        }),
        ApiKey::InitProducerId => request!(InitProducerIdRequest, |r| {
            f.call(4, find.with_key_type(1));
            f.settle();
            (r.transactional_id, r.transaction_timeout_ms) = (Some(transactional_id()), 60_000);
        }),
        ApiKey::AddPartitionsToTxn => request!(AddPartitionsToTxnRequest, |r| {
            (r.v3_and_below_transactional_id, r.v3_and_below_producer_id) =
                (transactional_id(), init_producer(f));
            topics!(f, r.v3_and_below_topics, |t, it| t.name = it.name.clone(), partitions, |p, i| *p = i);
        }),
        ApiKey::TxnOffsetCommit => request!(TxnOffsetCommitRequest, |r| {
            let ids = (transactional_id(), init_producer(f), group());
            f.call(
                3,
                request!(AddOffsetsToTxnRequest, |a| (a.transactional_id, a.producer_id, a.group_id) =
                    ids.clone()),
            );
            (r.transactional_id, r.producer_id, r.group_id) = ids;
            topics!(
                f,
                r.topics,
                |t, it| (t.name, t.topic_id) = (it.name.clone(), it.id),
                partitions,
                |p, i| p.partition_index = i
            );
        }),
        ApiKey::DescribeTransactions => request!(DescribeTransactionsRequest, |r| {
            r.transactional_ids = NAMES.map(|name| TransactionalId(name.into())).into();
        }),
        _ => return None,
    })
}

fn for_administration(f: &Fixture, api: ApiKey, version: i16) -> Request {
    macro_rules! alter_configs {
        ($type:ident) => {
            request!($type, |r| topics!(f, r.resources, |t, it| {
                (t.resource_type, t.resource_name) = (TOPIC_RESOURCE, it.name.0.clone());
                let config = add(&mut t.configs);
                (config.name, config.value) = ("retention.ms".into(), Some("-1".into()));
            }))
        };
    }
    match api {
        ApiKey::DescribeTopicPartitions => request!(DescribeTopicPartitionsRequest, |r| {
            topics!(f, r.topics, |t, it| t.name = it.name.clone());
        }),
        ApiKey::CreateTopics => request!(CreateTopicsRequest, |r| {
            for name in ["victim", "new"] {
                let t = add(&mut r.topics);
                (t.name, t.num_partitions, t.replication_factor) = (TopicName(name.into()), 1, 1);
            }
        }),
        ApiKey::DeleteTopics => request!(DeleteTopicsRequest, |r| {
            r.timeout_ms = 10_000;
            if version < 6 {
                topics!(f, r.topic_names, |t, it| *t = it.name.clone());
            } else {
                topics!(f, r.topics, |t, it| t.topic_id = it.id);
            }
        }),
        ApiKey::CreatePartitions => request!(CreatePartitionsRequest, |r| {
            r.timeout_ms = 10_000;
            topics!(f, r.topics, |t, it| (t.name, t.count, t.assignments) = (it.name.clone(), 3, None));
        }),
        ApiKey::DescribeConfigs => request!(DescribeConfigsRequest, |r| topics!(f, r.resources, |t, it| {
            (t.resource_type, t.resource_name) = (TOPIC_RESOURCE, it.name.0.clone());
            t.configuration_keys = Some(vec!["retention.ms".into()]);
        })),
        ApiKey::AlterConfigs => alter_configs!(AlterConfigsRequest),
        ApiKey::IncrementalAlterConfigs => alter_configs!(IncrementalAlterConfigsRequest),
        ApiKey::ElectLeaders => request!(ElectLeadersRequest, |r| {
            let topics = r.topic_partitions.get_or_insert_default();
            topics!(f, *topics, |t, it| t.topic = it.name.clone(), partitions, |p, i| *p = i);
        }),
        ApiKey::AlterPartitionReassignments => request!(AlterPartitionReassignmentsRequest, |r| {
            topics!(f, r.topics, |t, it| t.name = it.name.clone(), partitions, |p, i| (
                p.partition_index,
                p.replicas
            ) =
                (i, Some(vec![BrokerId(1)])));
        }),
        ApiKey::AlterReplicaLogDirs => request!(AlterReplicaLogDirsRequest, |r| {
            let dir = add(&mut r.dirs);
            dir.path = "/data".into();
            topics!(f, dir.topics, |t, it| t.name = it.name.clone(), partitions, |p, i| *p = i);
        }),
        ApiKey::CreateAcls => request!(CreateAclsRequest, |r| {
            let acl = add(&mut r.creations);
            (acl.resource_type, acl.operation, acl.permission_type) = (TOPIC_RESOURCE, 2, 3);
        }),
        ApiKey::DeleteAcls => request!(DeleteAclsRequest, |r| {
            let acl = add(&mut r.filters);
            (acl.resource_type_filter, acl.operation, acl.permission_type) = (TOPIC_RESOURCE, 2, 3);
        }),
        ApiKey::AlterClientQuotas => request!(AlterClientQuotasRequest, |r| {
            add(&mut add(&mut r.entries).entity).entity_type = "user".into();
        }),
        ApiKey::AlterUserScramCredentials => request!(AlterUserScramCredentialsRequest, |r| {
            add(&mut r.deletions).name = "victim".into();
        }),
        ApiKey::DescribeUserScramCredentials => m::DescribeUserScramCredentialsRequest::default().into(),
        ApiKey::DescribeLogDirs => m::DescribeLogDirsRequest::default().into(),
        ApiKey::UpdateFeatures => m::UpdateFeaturesRequest::default().into(),
        _ => panic!("no request for {api:?}"),
    }
}
