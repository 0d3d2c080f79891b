//! Authorization of ACL requests and of requests handled by the controller. Every client is
//! `User:ANONYMOUS` here, and the host identifies the administrator.

use std::time::Duration;

use klamm_common::config::STANDARD_AUTHORIZER;
use klamm_common::{ConnectionId, NodeId};
use klamm_metadata::acl::CLUSTER_NAME;
use klamm_metadata::{AclOperation, AclPermission, PatternType, ResourceType};
use klamm_wire::messages::alter_client_quotas_request::EntryData;
use klamm_wire::messages::alter_configs_request::AlterConfigsResource as LegacyResource;
use klamm_wire::messages::alter_partition_reassignments_request::ReassignableTopic;
use klamm_wire::messages::alter_user_scram_credentials_request::ScramCredentialDeletion;
use klamm_wire::messages::create_acls_request::AclCreation;
use klamm_wire::messages::create_partitions_request::CreatePartitionsTopic;
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::messages::delete_acls_request::DeleteAclsFilter;
use klamm_wire::messages::delete_topics_request::DeleteTopicState;
use klamm_wire::messages::describe_configs_request::DescribeConfigsResource;
use klamm_wire::messages::incremental_alter_configs_request::AlterConfigsResource;
use klamm_wire::messages::update_features_request::FeatureUpdateKey;
use klamm_wire::messages::{
    AlterClientQuotasRequest, AlterConfigsRequest, AlterPartitionReassignmentsRequest,
    AlterUserScramCredentialsRequest, BrokerHeartbeatRequest, BrokerId, CreateAclsRequest,
    CreatePartitionsRequest, CreateTopicsRequest, DeleteAclsRequest, DeleteTopicsRequest,
    DescribeAclsRequest, DescribeClusterRequest, DescribeConfigsRequest, DescribeQuorumRequest,
    ElectLeadersRequest, IncrementalAlterConfigsRequest, ListPartitionReassignmentsRequest, ResponseKind,
    UnregisterBrokerRequest, UpdateFeaturesRequest,
};
use klamm_wire::{ErrorCode, Request, StrBytes, Uuid};
use klamm_world::{Command, WorldSettings};

use crate::cluster::{Cluster, topic_name};

const ADMIN: &str = "10.0.0.1";
const USER: &str = "10.0.0.2";

/// A cluster with a connection from each of the two hosts.
struct SecuredCluster {
    c: Cluster,
    admin: ConnectionId,
    user: ConnectionId,
}

impl SecuredCluster {
    /// Starts a cluster where the administrator may do everything and the other user nothing.
    fn start() -> Self {
        let config =
            [("authorizer.class.name", STANDARD_AUTHORIZER), ("allow.everyone.if.no.acl.found", "true")];
        let mut c = Cluster::start(1, &config);
        // The cluster helper uses the most recent connection by default.
        let user = c.connect_from(1, USER);
        let admin = c.connect_from(1, ADMIN);
        let mut secured = Self { c, admin, user };
        let all = [ResourceType::Topic, ResourceType::Group, ResourceType::Cluster]
            .map(|resource| acl(ADMIN, AclOperation::All, resource, "*"))
            .map(|acl| if acl.resource_type == 4 { acl.with_resource_name(text(CLUSTER_NAME)) } else { acl });
        secured.create(&all);
        secured
    }

    fn call(&mut self, connection: ConnectionId, version: i16, request: impl Into<Request>) -> ResponseKind {
        let sent = self.c.send_over(connection, version, request);
        self.c.wait_for("a response", Duration::from_secs(60), |c| c.outcome(sent).is_some());
        self.c.response(sent).clone()
    }

    /// Creates ACLs and waits until the broker has them.
    fn create(&mut self, acls: &[AclCreation]) {
        let request = CreateAclsRequest::default().with_creations(acls.to_vec());
        let ResponseKind::CreateAcls(response) = self.call(self.admin, 3, request) else {
            panic!("unexpected response type")
        };
        assert!(response.results.iter().all(|result| result.error_code == 0), "{response:?}");
        self.c.run(Duration::from_millis(100));
    }

    /// Deletes the unprivileged user's ACL.
    fn revoke_user_acl(&mut self) {
        let filter = filter().with_host_filter(Some(text(USER)));
        let request = DeleteAclsRequest::default().with_filters(vec![filter]);
        let ResponseKind::DeleteAcls(response) = self.call(self.admin, 3, request) else {
            panic!("unexpected response type")
        };
        assert_eq!(response.filter_results[0].matching_acls.len(), 1);
        self.c.run(Duration::from_millis(100));
    }

    /// Describes the topic ACLs that match a pattern type and name.
    fn describe(&mut self, pattern: i8, name: &str) -> Vec<String> {
        let request = DescribeAclsRequest::default()
            .with_resource_type_filter(ResourceType::Topic.code())
            .with_resource_name_filter(Some(text(name)))
            .with_pattern_type_filter(pattern)
            .with_principal_filter(None)
            .with_host_filter(None)
            .with_operation(1)
            .with_permission_type(1);
        let ResponseKind::DescribeAcls(response) = self.call(self.admin, 3, request) else {
            panic!("unexpected response type")
        };
        assert_eq!(response.error_code, 0);
        let lines = response.resources.iter().flat_map(|resource| {
            resource.acls.iter().map(|acl| {
                format!("{} {} {} {}", resource.pattern_type, resource.resource_name, acl.host, acl.operation)
            })
        });
        lines.collect()
    }
}

fn text(text: &str) -> StrBytes {
    StrBytes::from_string(text.to_owned())
}

fn acl(host: &str, operation: AclOperation, resource: ResourceType, name: &str) -> AclCreation {
    AclCreation::default()
        .with_resource_type(resource.code())
        .with_resource_name(text(name))
        .with_resource_pattern_type(PatternType::Literal.code())
        .with_principal(text("User:ANONYMOUS"))
        .with_host(text(host))
        .with_operation(operation.code())
        .with_permission_type(AclPermission::Allow.code())
}

fn filter() -> DeleteAclsFilter {
    DeleteAclsFilter::default()
        .with_resource_type_filter(1)
        .with_resource_name_filter(None)
        .with_pattern_type_filter(1)
        .with_principal_filter(None)
        .with_host_filter(None)
        .with_operation(1)
        .with_permission_type(1)
}

/// Whether the response contains this error code anywhere.
fn has_error(response: &ResponseKind, error: ErrorCode) -> bool {
    format!("{response:?}").contains(&format!(" error_code: {},", error.code()))
}

/// A version and request, the operation and resource that it needs, and the error without them.
type Case = (i16, Request, AclOperation, ResourceType, &'static str, ErrorCode);

/// Sends each request without permission, and then with only the required permission.
fn check(secured: &mut SecuredCluster, user: ConnectionId, cases: Vec<Case>) {
    for (version, request, operation, resource, name, error) in cases {
        let description = format!("{request:?}");
        let response = secured.call(user, version, request.clone());
        assert!(has_error(&response, error), "not rejected: {description}: {response:?}");
        secured.create(&[acl(USER, operation, resource, name)]);
        let response = secured.call(user, version, request);
        assert!(!has_error(&response, error), "rejected: {description}: {response:?}");
        secured.revoke_user_acl();
    }
}

fn on_cluster(version: i16, request: impl Into<Request>, operation: AclOperation) -> Case {
    let error = ErrorCode::ClusterAuthorizationFailed;
    (version, request.into(), operation, ResourceType::Cluster, CLUSTER_NAME, error)
}

fn on_topic(version: i16, request: impl Into<Request>, operation: AclOperation, name: &'static str) -> Case {
    (version, request.into(), operation, ResourceType::Topic, name, ErrorCode::TopicAuthorizationFailed)
}

#[test]
fn forwarded_requests_are_authorized_for_the_client() {
    let mut secured = SecuredCluster::start();
    secured.c.create_topic("t", 1, 1, &[]);
    secured.c.create_topic("gone", 1, 1, &[]);
    let create = |name| {
        let topic = CreatableTopic::default().with_num_partitions(1).with_replication_factor(1);
        let topic = topic.with_name(topic_name(name));
        CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(1_000)
    };
    let partitions = CreatePartitionsTopic::default().with_name(topic_name("t")).with_count(2);
    let configure = |kind: i8, name| {
        let resource =
            AlterConfigsResource::default().with_resource_type(kind).with_resource_name(text(name));
        IncrementalAlterConfigsRequest::default().with_resources(vec![resource])
    };
    let legacy = LegacyResource::default().with_resource_type(2).with_resource_name(text("t"));
    let group = ErrorCode::GroupAuthorizationFailed;
    let describe = DescribeAclsRequest::default()
        .with_resource_type_filter(1)
        .with_pattern_type_filter(1)
        .with_operation(1)
        .with_permission_type(1);
    let mut cases = vec![
        on_cluster(3, describe, AclOperation::Describe),
        on_cluster(
            3,
            CreateAclsRequest::default().with_creations(vec![acl(
                "h",
                AclOperation::Read,
                ResourceType::Topic,
                "x",
            )]),
            AclOperation::Alter,
        ),
        on_cluster(
            3,
            DeleteAclsRequest::default().with_filters(vec![filter().with_host_filter(Some(text("h")))]),
            AclOperation::Alter,
        ),
        on_cluster(
            1,
            AlterClientQuotasRequest::default().with_entries(vec![EntryData::default()]),
            AclOperation::AlterConfigs,
        ),
        on_cluster(
            2,
            ElectLeadersRequest::default().with_timeout_ms(1_000).with_topic_partitions(None),
            AclOperation::Alter,
        ),
        on_cluster(
            1,
            AlterPartitionReassignmentsRequest::default()
                .with_timeout_ms(1_000)
                .with_topics(vec![ReassignableTopic::default()]),
            AclOperation::Alter,
        ),
        on_cluster(0, ListPartitionReassignmentsRequest::default(), AclOperation::Describe),
        on_cluster(2, DescribeQuorumRequest::default(), AclOperation::Describe),
        on_cluster(0, UnregisterBrokerRequest::default().with_broker_id(BrokerId(77)), AclOperation::Alter),
        on_cluster(
            1,
            UpdateFeaturesRequest::default().with_feature_updates(vec![FeatureUpdateKey::default()]),
            AclOperation::Alter,
        ),
        on_cluster(
            0,
            AlterUserScramCredentialsRequest::default()
                .with_deletions(vec![ScramCredentialDeletion::default()]),
            AclOperation::Alter,
        ),
        on_cluster(1, configure(4, ""), AclOperation::AlterConfigs),
        on_cluster(1, configure(16, "m"), AclOperation::AlterConfigs),
        (1, configure(32, "g").into(), AclOperation::AlterConfigs, ResourceType::Group, "g", group),
        on_topic(1, configure(2, "t"), AclOperation::AlterConfigs, "t"),
        on_topic(
            2,
            AlterConfigsRequest::default().with_resources(vec![legacy]),
            AclOperation::AlterConfigs,
            "t",
        ),
        on_topic(
            3,
            CreatePartitionsRequest::default().with_topics(vec![partitions]).with_timeout_ms(1_000),
            AclOperation::Alter,
            "t",
        ),
    ];
    // `Create` permission on the cluster allows creating any topic.
    let (version, request, ..) = on_cluster(4, create("by-cluster"), AclOperation::Create);
    cases.push((
        version,
        request,
        AclOperation::Create,
        ResourceType::Cluster,
        CLUSTER_NAME,
        ErrorCode::TopicAuthorizationFailed,
    ));
    cases.push(on_topic(4, create("by-name"), AclOperation::Create, "by-name"));
    let delete = DeleteTopicsRequest::default().with_topic_names(vec![topic_name("gone")]);
    cases.push(on_topic(5, delete.with_timeout_ms(1_000), AclOperation::Delete, "gone"));
    let user = secured.user;
    check(&mut secured, user, cases);
}

#[test]
fn controller_authorizes_direct_requests() {
    let mut secured = SecuredCluster::start();
    let user = secured.c.connect_from(WorldSettings::FIRST_CONTROLLER, USER);
    let broker = DescribeConfigsResource::default().with_resource_type(4);
    let topic = DescribeConfigsResource::default().with_resource_type(2).with_resource_name(text("t"));
    let cases = vec![
        on_cluster(2, DescribeClusterRequest::default().with_endpoint_type(2), AclOperation::Alter),
        on_cluster(
            1,
            BrokerHeartbeatRequest::default().with_broker_id(BrokerId(1)),
            AclOperation::ClusterAction,
        ),
        on_cluster(
            4,
            DescribeConfigsRequest::default().with_resources(vec![broker]),
            AclOperation::DescribeConfigs,
        ),
        on_topic(
            4,
            DescribeConfigsRequest::default().with_resources(vec![topic]),
            AclOperation::DescribeConfigs,
            "t",
        ),
        on_cluster(2, DescribeQuorumRequest::default(), AclOperation::Describe),
    ];
    check(&mut secured, user, cases);
}

#[test]
fn authorization_error_does_not_reveal_whether_a_topic_exists() {
    let mut secured = SecuredCluster::start();
    secured.c.create_topic("t", 1, 1, &[]);
    let id = secured.c.world.metadata().unwrap().topics.id("t").unwrap();
    let mut delete = |name: Option<&'static str>, id: Uuid| {
        let topic = DeleteTopicState::default().with_name(name.map(topic_name)).with_topic_id(id);
        let request = DeleteTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(1_000);
        let ResponseKind::DeleteTopics(response) = secured.call(secured.user, 6, request) else {
            panic!("unexpected response type")
        };
        let result = &response.responses[0];
        (result.name.as_ref().map(|name| name.to_string()), ErrorCode::from_code(result.error_code).unwrap())
    };
    let unauthorized = ErrorCode::TopicAuthorizationFailed;
    assert_eq!(delete(Some("t"), Uuid::nil()), (Some("t".to_owned()), unauthorized));
    assert_eq!(delete(Some("none"), Uuid::nil()), (Some("none".to_owned()), unauthorized));
    assert_eq!(delete(None, id), (None, unauthorized));
    secured.create(&[acl(USER, AclOperation::Describe, ResourceType::Topic, "t")]);
    let mut delete = |id: Uuid| {
        let topic = DeleteTopicState::default().with_name(None).with_topic_id(id);
        let request = DeleteTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(1_000);
        secured.call(secured.user, 6, request)
    };
    let ResponseKind::DeleteTopics(response) = delete(id) else { panic!("unexpected response type") };
    assert_eq!(response.responses[0].name, Some(topic_name("t")));
    assert_eq!(response.responses[0].error_code, unauthorized.code());
}

#[test]
fn acls_survive_a_restart_of_every_node() {
    let mut secured = SecuredCluster::start();
    secured.create(&[acl(USER, AclOperation::Read, ResourceType::Topic, "t")]);
    let expected = [format!("3 * {ADMIN} 2"), format!("3 t {USER} 3")];
    assert_eq!(secured.describe(2, "t"), expected);
    for node in [1, WorldSettings::FIRST_CONTROLLER] {
        secured.c.command(Command::Crash(NodeId(node)));
    }
    for node in [WorldSettings::FIRST_CONTROLLER, 1] {
        secured.c.command(Command::Start(NodeId(node)));
    }
    secured.c.wait_for("the cluster", Duration::from_secs(20), |c| c.world.is_ready());
    secured.admin = secured.c.connect_from(1, ADMIN);
    assert_eq!(secured.describe(2, "t"), expected);
}
