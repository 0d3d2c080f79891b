//! Authorization of requests that describe or alter the cluster.

use klamm_wire::messages::alter_replica_log_dirs_request::{AlterReplicaLogDir, AlterReplicaLogDirTopic};
use klamm_wire::messages::describe_topic_partitions_request::TopicRequest;
use klamm_wire::messages::metadata_request::MetadataRequestTopic;
use klamm_wire::messages::{
    AlterReplicaLogDirsRequest, DescribeClientQuotasRequest, DescribeClusterRequest, DescribeLogDirsRequest,
    DescribeTopicPartitionsRequest, DescribeUserScramCredentialsRequest, ListConfigResourcesRequest,
    MetadataRequest,
};

use super::{
    Alter, CLOSED, CLUSTER, Cluster, Create, Delete, Describe, DescribeConfigs, Group, OPEN, Permission,
    Topic, Topics, as_restricted_client, without,
};
use crate::Session;
use crate::session::{text, topic};
use crate::suites::configs;

/// A topic that does not exist.
const NEW: &str = "rights-new";

fn metadata(names: &[&str], version: i16) -> MetadataRequest {
    let topics = names.iter().map(|name| MetadataRequestTopic::default().with_name(Some(topic(name))));
    MetadataRequest::default()
        .with_topics(Some(topics.collect()))
        .with_allow_auto_topic_creation(true)
        .with_include_topic_authorized_operations(version >= 8)
        .with_include_cluster_authorized_operations((8..=10).contains(&version))
}

pub(super) fn run(s: &mut Session, topics: Topics) -> anyhow::Result<()> {
    let hidden: &[Permission<'_>] = &[(Describe, Topic, CLOSED)];
    without(s, "metadata: an unauthorized topic", hidden, |v| metadata(&[OPEN, CLOSED], v))?;
    without(s, "metadata: every topic", hidden, |v| {
        let request = metadata(&[], v);
        if v == 0 { request } else { request.with_topics(None) }
    })?;
    as_restricted_client(s, hidden, |s| {
        let by_id = |id| MetadataRequestTopic::default().with_topic_id(id).with_name(None);
        s.each("metadata: an unauthorized topic by id", 12..=13, |v| {
            metadata(&[], v).with_topics(Some(vec![by_id(topics.open.1), by_id(topics.closed.1)]))
        })
        .map(drop)
    })?;
    without(s, "metadata: without cluster permissions", &[(Describe, Cluster, CLUSTER)], |v| {
        metadata(&[OPEN], v)
    })?;
    without(s, "metadata: some operations", &[(Alter, Cluster, CLUSTER), (Delete, Topic, OPEN)], |v| {
        metadata(&[OPEN], v)
    })?;
    let no_creation = [(Create, Cluster, CLUSTER), (Create, Topic, NEW)];
    without(s, "metadata: a topic that may not be created", &no_creation, |v| metadata(&[OPEN, NEW], v))?;

    let partitions = |names: &[&str]| {
        let topics = names.iter().map(|name| TopicRequest::default().with_name(topic(name)));
        DescribeTopicPartitionsRequest::default()
            .with_topics(topics.collect())
            .with_response_partition_limit(100)
    };
    without(s, "partitions: an unauthorized topic", hidden, |_| partitions(&[OPEN, CLOSED]))?;
    without(s, "partitions: every topic", hidden, |_| partitions(&[]))?;

    let described = |_| DescribeClusterRequest::default().with_include_cluster_authorized_operations(true);
    without(s, "cluster: unauthorized", &[(Describe, Cluster, CLUSTER)], described)?;
    without(s, "cluster: without the Alter permission", &[(Alter, Cluster, CLUSTER)], described)?;
    configurations(s)?;
    directories(s)
}

fn configurations(s: &mut Session) -> anyhow::Result<()> {
    let hidden = [
        (DescribeConfigs, Topic, CLOSED),
        (DescribeConfigs, Group, "rights-hidden"),
        (DescribeConfigs, Cluster, CLUSTER),
    ];
    without(s, "configs", &hidden, |_| {
        let mut request = configs::of(configs::TOPIC, OPEN, Some(&["cleanup.policy"]));
        let others = [
            (configs::TOPIC, CLOSED),
            (configs::TOPIC, "a b"),
            (configs::GROUP, "rights-hidden"),
            (configs::BROKER, "1"),
            (configs::CLIENT_METRICS, "rights-metrics"),
        ];
        for (kind, name) in others {
            request.resources.append(&mut configs::of(kind, name, Some(&["nothing"])).resources);
        }
        request
    })?;
    let no_configs = [(DescribeConfigs, Cluster, CLUSTER)];
    without(s, "config resources", &no_configs, |_| ListConfigResourcesRequest::default())?;
    without(s, "quotas", &no_configs, |_| DescribeClientQuotasRequest::default())?;
    without(s, "scram", &[(Describe, Cluster, CLUSTER)], |_| {
        DescribeUserScramCredentialsRequest::default().with_users(Some(vec![]))
    })
}

fn directories(s: &mut Session) -> anyhow::Result<()> {
    without(s, "log directories: described", &[(Describe, Cluster, CLUSTER)], |_| {
        DescribeLogDirsRequest::default().with_topics(None)
    })?;
    without(s, "log directories: altered", &[(Alter, Cluster, CLUSTER)], |_| {
        let topics = [OPEN, CLOSED]
            .map(|name| AlterReplicaLogDirTopic::default().with_name(topic(name)).with_partitions(vec![0]));
        let dir = AlterReplicaLogDir::default().with_path(text("/nowhere")).with_topics(topics.into());
        AlterReplicaLogDirsRequest::default().with_dirs(vec![dir])
    })
}
