//! The permission that each broker-handled request requires, tested by denying one at a time. Every
//! client is `User:ANONYMOUS` here, and the host identifies the unprivileged one.

use std::time::Duration;

use klamm_common::ConnectionId;
use klamm_common::config::STANDARD_AUTHORIZER;
use klamm_metadata::acl::CLUSTER_NAME;
use klamm_metadata::{AclOperation, ResourceType};
use klamm_wire::messages::create_acls_request::AclCreation;
use klamm_wire::messages::delete_acls_request::DeleteAclsFilter;
use klamm_wire::messages::delete_records_request::{DeleteRecordsPartition, DeleteRecordsTopic};
use klamm_wire::messages::describe_producers_request::TopicRequest as ProducersOf;
use klamm_wire::messages::describe_topic_partitions_request::TopicRequest as PartitionsOf;
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::metadata_request::MetadataRequestTopic;
use klamm_wire::messages::{
    AddOffsetsToTxnRequest, AddPartitionsToTxnRequest, AlterShareGroupOffsetsRequest, CreateAclsRequest,
    DeleteAclsRequest, DeleteGroupsRequest, DeleteRecordsRequest, DeleteShareGroupOffsetsRequest,
    DescribeClientQuotasRequest, DescribeGroupsRequest, DescribeLogDirsRequest, DescribeProducersRequest,
    DescribeTopicPartitionsRequest, DescribeTransactionsRequest, DescribeUserScramCredentialsRequest,
    EndTxnRequest, FindCoordinatorRequest, GroupId, HeartbeatRequest, InitProducerIdRequest,
    JoinGroupRequest, LeaveGroupRequest, ListConfigResourcesRequest, ListOffsetsRequest, MetadataRequest,
    OffsetDeleteRequest, ResponseKind, ShareAcknowledgeRequest, ShareFetchRequest, TransactionalId,
};
use klamm_wire::{ErrorCode, Request};

use crate::cluster::{Cluster, topic_name};
use crate::share_coordinator::s;

const USER: &str = "10.0.0.2";
/// The name used for the topic, the group and the transactional ID.
const NAME: &str = "t";
const DENY: i8 = 2;
const ALLOW: i8 = 3;
/// Matches everything.
const ANY: i8 = 1;

fn acl(host: &'static str, permission: i8, operation: AclOperation, resource: ResourceType) -> AclCreation {
    let name = match resource {
        ResourceType::Cluster => CLUSTER_NAME,
        _ if permission == ALLOW => "*",
        _ => NAME,
    };
    AclCreation::default()
        .with_resource_type(resource.code())
        .with_resource_name(s(name))
        .with_resource_pattern_type(3)
        .with_principal(s("User:*"))
        .with_host(s(host))
        .with_operation(operation.code())
        .with_permission_type(permission)
}

fn call(
    c: &mut Cluster,
    connection: ConnectionId,
    version: i16,
    request: impl Into<Request>,
) -> ResponseKind {
    let sent = c.send_over(connection, version, request);
    c.wait_for("a response", Duration::from_secs(60), |c| c.outcome(sent).is_some());
    c.response(sent).clone()
}

/// Whether the response contains this error code anywhere.
fn has_error(response: &ResponseKind, error: ErrorCode) -> bool {
    format!("{response:?}").contains(&format!("error_code: {},", error.code()))
}

fn create(c: &mut Cluster, admin: ConnectionId, acls: Vec<AclCreation>) {
    let response = call(c, admin, 3, CreateAclsRequest::default().with_creations(acls));
    assert!(has_error(&response, ErrorCode::None), "{response:?}");
    c.run(Duration::from_millis(100));
}

/// A version and request, and the permission that it requires.
type Case = (i16, Request, AclOperation, ResourceType);

fn cases() -> Vec<Case> {
    use AclOperation::{ClusterAction, Delete, Describe, DescribeConfigs, Read, Write};
    use ResourceType::{Cluster, Group, Topic, TransactionalId as Transaction};
    let (topic, group, id) = (|| topic_name(NAME), || GroupId(s(NAME)), || TransactionalId(s(NAME)));
    let find = |key_type| FindCoordinatorRequest::default().with_key_type(key_type).with_key(s(NAME));
    let offsets = ListOffsetsTopic::default()
        .with_name(topic())
        .with_partitions(vec![ListOffsetsPartition::default().with_timestamp(-1)]);
    let records = DeleteRecordsTopic::default()
        .with_name(topic())
        .with_partitions(vec![DeleteRecordsPartition::default()]);
    let producers = ProducersOf::default().with_name(topic()).with_partition_indexes(vec![0]);
    let named = MetadataRequestTopic::default().with_name(Some(topic()));
    vec![
        (12, MetadataRequest::default().with_topics(Some(vec![named])).into(), Describe, Topic),
        (
            0,
            DescribeTopicPartitionsRequest::default()
                .with_topics(vec![PartitionsOf::default().with_name(topic())])
                .into(),
            Describe,
            Topic,
        ),
        (7, ListOffsetsRequest::default().with_topics(vec![offsets]).into(), Describe, Topic),
        (2, DeleteRecordsRequest::default().with_topics(vec![records]).into(), Delete, Topic),
        (0, DescribeProducersRequest::default().with_topics(vec![producers]).into(), Read, Topic),
        (3, find(0).into(), Describe, Group),
        (3, find(1).into(), Describe, Transaction),
        (9, JoinGroupRequest::default().with_group_id(group()).into(), Read, Group),
        (4, HeartbeatRequest::default().with_group_id(group()).into(), Read, Group),
        (5, LeaveGroupRequest::default().with_group_id(group()).into(), Read, Group),
        (0, OffsetDeleteRequest::default().with_group_id(group()).into(), Delete, Group),
        (5, DescribeGroupsRequest::default().with_groups(vec![group()]).into(), Describe, Group),
        (2, DeleteGroupsRequest::default().with_groups_names(vec![group()]).into(), Delete, Group),
        (1, ShareFetchRequest::default().with_group_id(Some(group())).into(), Read, Group),
        (1, ShareAcknowledgeRequest::default().with_group_id(Some(group())).into(), Read, Group),
        (0, AlterShareGroupOffsetsRequest::default().with_group_id(group()).into(), Read, Group),
        (0, DeleteShareGroupOffsetsRequest::default().with_group_id(group()).into(), Delete, Group),
        (4, InitProducerIdRequest::default().with_transactional_id(Some(id())).into(), Write, Transaction),
        (4, EndTxnRequest::default().with_transactional_id(id()).into(), Write, Transaction),
        (3, AddOffsetsToTxnRequest::default().with_transactional_id(id()).into(), Write, Transaction),
        (3, AddOffsetsToTxnRequest::default().with_group_id(group()).into(), Read, Group),
        (
            0,
            DescribeTransactionsRequest::default().with_transactional_ids(vec![id()]).into(),
            Describe,
            Transaction,
        ),
        (4, AddPartitionsToTxnRequest::default().into(), ClusterAction, Cluster),
        (4, DescribeLogDirsRequest::default().into(), Describe, Cluster),
        (0, DescribeUserScramCredentialsRequest::default().into(), Describe, Cluster),
        (1, DescribeClientQuotasRequest::default().into(), DescribeConfigs, Cluster),
        (1, ListConfigResourcesRequest::default().into(), DescribeConfigs, Cluster),
    ]
}

#[test]
fn each_request_requires_its_permission() {
    let config = [("authorizer.class.name", STANDARD_AUTHORIZER), ("allow.everyone.if.no.acl.found", "true")];
    let mut c = Cluster::start(1, &config);
    let user = c.connect_from(1, USER);
    let admin = c.connect_from(1, "10.0.0.1");
    c.create_topic(NAME, 1, 1, &[]);
    let resources =
        [ResourceType::Topic, ResourceType::Group, ResourceType::Cluster, ResourceType::TransactionalId];
    create(&mut c, admin, resources.map(|resource| acl("*", ALLOW, AclOperation::All, resource)).into());
    for (version, request, operation, resource) in cases() {
        let what = format!("{operation:?} on {resource:?}: {request:?}");
        let error = match resource {
            ResourceType::Topic => ErrorCode::TopicAuthorizationFailed,
            ResourceType::Group => ErrorCode::GroupAuthorizationFailed,
            ResourceType::TransactionalId => ErrorCode::TransactionalIdAuthorizationFailed,
            _ => ErrorCode::ClusterAuthorizationFailed,
        };
        create(&mut c, admin, vec![acl(USER, DENY, operation, resource)]);
        let denied = call(&mut c, user, version, request.clone());
        assert!(has_error(&denied, error), "not rejected: {what}: {denied:?}");
        let denials = DeleteAclsFilter::default()
            .with_resource_type_filter(ANY)
            .with_pattern_type_filter(ANY)
            .with_resource_name_filter(None)
            .with_principal_filter(None)
            .with_host_filter(None)
            .with_operation(ANY)
            .with_permission_type(DENY);
        call(&mut c, admin, 3, DeleteAclsRequest::default().with_filters(vec![denials]));
        c.run(Duration::from_millis(100));
        let response = call(&mut c, user, version, request);
        assert!(!has_error(&response, error), "rejected without a deny ACL: {what}: {response:?}");
    }
}
