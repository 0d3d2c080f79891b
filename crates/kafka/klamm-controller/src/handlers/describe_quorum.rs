//! DescribeQuorum (key 55): the voters, the observers and their replication progress (KIP-595,
//! KIP-836, KIP-853).

use klamm_common::{Ctx, Incoming, NodeId, Rejection};
use klamm_metadata::METADATA_TOPIC;
use klamm_wire::messages::describe_quorum_response::{Listener, Node, PartitionData, TopicData};
use klamm_wire::messages::{BrokerId, DescribeQuorumRequest, DescribeQuorumResponse, ResponseKind};
use klamm_wire::{ErrorCode, StrBytes, Uuid};

use crate::controller::Controller;

pub(super) fn handle(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    incoming: &Incoming,
    request: &DescribeQuorumRequest,
) {
    let is_metadata_partition = match request.topics.as_slice() {
        [topic] if &*topic.topic_name.0 == METADATA_TOPIC => {
            matches!(topic.partitions.as_slice(), [partition] if partition.partition_index == 0)
        }
        _ => false,
    };
    let response = if is_metadata_partition {
        describe(controller, ctx, incoming)
    } else {
        let reason = format!("the request must name exactly the partition {METADATA_TOPIC}-0");
        let rejection = Rejection::new(ErrorCode::UnknownTopicOrPartition, reason).with_default_message();
        ctx.reject(incoming.client_request(), &rejection);
        error_response(request, &rejection)
    };
    ctx.reply(incoming.reply_to, ResponseKind::DescribeQuorum(response));
}

fn describe(controller: &mut Controller, ctx: &mut Ctx<'_>, incoming: &Incoming) -> DescribeQuorumResponse {
    let version = incoming.api_version;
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
            let rejection = raft.not_leader_error().with_default_message();
            partition = partition
                .with_error_code(ctx.reject(incoming.client_request(), &rejection).code())
                .with_error_message(rejection.message());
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

/// Builds a response with the same error for every requested partition.
fn error_response(request: &DescribeQuorumRequest, error: &Rejection) -> DescribeQuorumResponse {
    let topics = request.topics.iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|partition| {
            PartitionData::default()
                .with_partition_index(partition.partition_index)
                .with_error_code(error.code.code())
                .with_error_message(error.message())
        });
        TopicData::default().with_topic_name(topic.topic_name.clone()).with_partitions(partitions.collect())
    });
    DescribeQuorumResponse::default().with_topics(topics.collect())
}
