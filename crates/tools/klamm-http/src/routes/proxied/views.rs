//! Builds the API's JSON views from what a Kafka client can see of an external cluster. Fields that
//! a client cannot see are null or empty.

use klamm_common::{NodeId, host_port};
use klamm_remote::proxy::Proxy;
use klamm_scenario_live::RemoteBackend;
use klamm_sorted::{DynSort as _, SortedMap};
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::metadata_response::{MetadataResponsePartition, MetadataResponseTopic};
use klamm_wire::messages::{BrokerId, ListOffsetsRequest, MetadataResponse, ResponseKind, TopicName};
use klamm_wire::{ApiKey, ErrorCode, Request, Response, StrBytes};
use serde_json::{Value, json};

use crate::error::ApiError;

/// The ListOffsets timestamp that requests the latest offset visible to consumers.
const LATEST: i64 = -1;
const LIST_OFFSETS: (ApiKey, i16) = (ApiKey::ListOffsets, 5);

/// Returns the view of the cluster, with its address and brokers.
pub(super) fn cluster(proxy: &Proxy, metadata: &MetadataResponse) -> Value {
    json!({
        "bootstrap_servers": proxy.bootstrap_servers(),
        // The proxy only forwards to brokers.
        "bootstrap_controllers": "",
        "schema_registry": null,
        "cluster_id": metadata.cluster_id.as_deref().unwrap_or_default(),
        "seed": null,
        "kafka_version": "unknown",
        "klamm_version": env!("CARGO_PKG_VERSION"),
        "declared_replication_factor": null,
        // In KRaft mode, Metadata responses name an arbitrary broker as the controller.
        "active_controller": null,
        "ready": metadata.brokers.len() == proxy.brokers().len(),
        "nodes": nodes(proxy, metadata),
    })
}

/// Returns every broker that the proxy has seen. A broker that is missing from the current metadata
/// is reported as down.
pub(super) fn nodes(proxy: &Proxy, metadata: &MetadataResponse) -> Vec<Value> {
    let node = |endpoint: klamm_server::BrokerEndpoint| {
        let listed = metadata.brokers.iter().find(|broker| broker.node_id.0 == endpoint.id);
        json!({
            "id": endpoint.id,
            "role": "broker",
            "address": host_port(&endpoint.host, endpoint.port),
            "rack": listed.and_then(|broker| broker.rack.as_deref()),
            "state": if listed.is_some() { "up" } else { "down" },
            "up": listed.is_some(),
            "ready": listed.is_some(),
            "incarnation": null,
            "fenced": listed.is_none(),
        })
    };
    proxy.brokers().into_iter().map(node).collect()
}

/// Returns the views of all topics.
pub(super) fn topics(cluster: &RemoteBackend, metadata: &MetadataResponse) -> Vec<Value> {
    let successful = metadata.topics.iter().filter(|topic| topic.error_code == 0);
    successful.map(|topic| self::topic(cluster, topic)).collect()
}

/// Returns the view of a topic with its partitions.
pub(super) fn topic(cluster: &RemoteBackend, topic: &MetadataResponseTopic) -> Value {
    let name = topic.name.as_ref().map(|name| name.0.clone()).unwrap_or_default();
    let mut partitions: Vec<_> = topic.partitions.iter().collect();
    partitions.dyn_sort_by_key(|partition| partition.partition_index);
    let high_watermarks = high_watermarks(cluster, &name, &partitions);
    let partition = |at: &MetadataResponsePartition| {
        let ids = |ids: &[BrokerId]| ids.iter().map(|id| id.0).collect::<Vec<_>>();
        json!({
            "topic": &*name,
            "partition": at.partition_index,
            "leader": (at.leader_id.0 >= 0).then_some(at.leader_id.0),
            "leader_epoch": at.leader_epoch,
            "partition_epoch": -1,
            "replicas": ids(&at.replica_nodes),
            "isr": ids(&at.isr_nodes),
            "elr": [],
            "last_known_elr": [],
            "adding_replicas": [],
            "removing_replicas": [],
            "recovering": false,
            "high_watermark": high_watermarks.get(&at.partition_index),
            "log_end_offset": null,
            "logs": [],
        })
    };
    json!({
        "name": &*name,
        "internal": topic.is_internal,
        "partitions": partitions.into_iter().map(partition).collect::<Vec<_>>(),
    })
}

/// Fetches each partition's high watermark from its leader.
fn high_watermarks(
    cluster: &RemoteBackend,
    name: &StrBytes,
    partitions: &[&MetadataResponsePartition],
) -> SortedMap<i32, i64> {
    let mut by_leader: SortedMap<i32, Vec<_>> = SortedMap::new();
    for partition in partitions.iter().filter(|partition| partition.leader_id.0 >= 0) {
        let partition_request = ListOffsetsPartition::default()
            .with_partition_index(partition.partition_index)
            .with_timestamp(LATEST);
        by_leader.entry(partition.leader_id.0).or_default().push(partition_request);
    }
    let mut high_watermarks = SortedMap::new();
    for (leader, partitions) in by_leader {
        let topic =
            ListOffsetsTopic::default().with_name(TopicName(name.clone())).with_partitions(partitions);
        let request = ListOffsetsRequest::default().with_replica_id(BrokerId(-1)).with_topics(vec![topic]);
        let response =
            cluster.send_to_broker(Some(NodeId(leader)), LIST_OFFSETS, &Request::ListOffsets(request));
        let Some(Response::Other(kind)) = response else { continue };
        let ResponseKind::ListOffsets(response) = *kind else { continue };
        let found = response.topics.into_iter().flat_map(|topic| topic.partitions);
        let successful = found.filter(|partition| partition.error_code == 0);
        high_watermarks.extend(successful.map(|partition| (partition.partition_index, partition.offset)));
    }
    high_watermarks
}

/// Converts a Kafka error code to an API error, unless it is `NONE`.
pub(super) fn check_error_code(code: i16, message: Option<&str>) -> Result<(), ApiError> {
    match ErrorCode::from_code(code) {
        Some(ErrorCode::None) => Ok(()),
        Some(error) => {
            let reason = message.or_else(|| error.message()).unwrap_or("the cluster rejected the request");
            Err(ApiError::conflict(error.name(), format!("{reason} ({})", error.name())))
        }
        None => Err(ApiError::conflict(
            "UNKNOWN_SERVER_ERROR",
            format!("the cluster rejected the request with error code {code}"),
        )),
    }
}
