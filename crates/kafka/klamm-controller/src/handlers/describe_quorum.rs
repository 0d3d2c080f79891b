//! DescribeQuorum (key 55): the voters, the observers and their replication progress (KIP-595,
//! KIP-836, KIP-853).

use klamm_common::{Ctx, NodeId, ReplyTo};
use klamm_metadata::METADATA_TOPIC;
use klamm_wire::messages::describe_quorum_response::{Listener, Node, PartitionData, TopicData};
use klamm_wire::messages::{BrokerId, DescribeQuorumRequest, DescribeQuorumResponse, ResponseKind};
use klamm_wire::{ApiError, ErrorCode, StrBytes, Uuid};

use crate::controller::Controller;

pub(super) fn handle(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    to: ReplyTo,
    version: i16,
    request: &DescribeQuorumRequest,
) {
    let is_metadata_partition = match request.topics.as_slice() {
        [topic] if &*topic.topic_name.0 == METADATA_TOPIC => {
            matches!(topic.partitions.as_slice(), [partition] if partition.partition_index == 0)
        }
        _ => false,
    };
    let response = if is_metadata_partition {
        describe(controller, ctx, version)
    } else {
        unknown_partition_response(request)
    };
    ctx.reply(to, ResponseKind::DescribeQuorum(response));
}

fn describe(controller: &mut Controller, ctx: &Ctx<'_>, version: i16) -> DescribeQuorumResponse {
    let raft = &mut controller.raft;
    let mut partition = PartitionData::default();
    let mut nodes = Vec::new();
    match raft.describe_replicas(ctx) {
        Some((mut voters, mut observers)) => {
            // Directory ids and the node list were added in version 2, and cannot be encoded in
            // older responses.
            for replica in voters.iter_mut().chain(&mut observers).filter(|_| version < 2) {
                replica.replica_directory_id = Uuid::nil();
            }
            let view = raft.view();
            partition = partition
                .with_leader_id(BrokerId(view.leader.0))
                .with_leader_epoch(view.epoch)
                .with_high_watermark(view.high_watermark)
                .with_current_voters(voters)
                .with_observers(observers);
            if version >= 2 {
                nodes = raft.voters().to_vec();
            }
        }
        None => {
            let error = ErrorCode::NotLeaderOrFollower;
            partition = partition
                .with_error_code(error.code())
                .with_error_message(ApiError::with_default_message(error).text());
        }
    }
    let topic = TopicData::default().with_topic_name(topic_name()).with_partitions(vec![partition]);
    let nodes = nodes.into_iter().map(|id| node(controller, id)).collect();
    DescribeQuorumResponse::default().with_topics(vec![topic]).with_nodes(nodes)
}

/// Returns a voter with its listener.
fn node(controller: &Controller, id: NodeId) -> Node {
    let listener = controller.settings.addresses.get(&id).map(|address| {
        Listener::default()
            .with_name(StrBytes::from(controller.raft.listener_name().to_owned()))
            .with_host(address.host.clone())
            .with_port(address.port)
    });
    Node::default().with_node_id(BrokerId(id.0)).with_listeners(listener.into_iter().collect())
}

fn topic_name() -> klamm_wire::messages::TopicName {
    klamm_wire::messages::TopicName(StrBytes::from_static_str(METADATA_TOPIC))
}

/// Builds a response with `UNKNOWN_TOPIC_OR_PARTITION` for every requested partition.
fn unknown_partition_response(request: &DescribeQuorumRequest) -> DescribeQuorumResponse {
    let error = ErrorCode::UnknownTopicOrPartition;
    let topics = request.topics.iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|partition| {
            PartitionData::default()
                .with_partition_index(partition.partition_index)
                .with_error_code(error.code())
                .with_error_message(ApiError::with_default_message(error).text())
        });
        TopicData::default().with_topic_name(topic.topic_name.clone()).with_partitions(partitions.collect())
    });
    DescribeQuorumResponse::default().with_topics(topics.collect())
}
