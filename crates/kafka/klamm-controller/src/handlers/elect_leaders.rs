//! ElectLeaders (key 43): preferred and unclean elections on request (KIP-460).

use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Ctx, Incoming, Rejection};
use klamm_wire::messages::elect_leaders_request::TopicPartitions;
use klamm_wire::messages::elect_leaders_response::{PartitionResult, ReplicaElectionResult};
use klamm_wire::messages::{ElectLeadersRequest, ElectLeadersResponse, ResponseKind};

use super::state_reasons;
use crate::controller::{Controller, check_size};
use crate::replication_control;

pub(super) fn handle(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    incoming: &Incoming,
    request: &ElectLeadersRequest,
) {
    let (mut records, mut rejections) = (Vec::new(), Vec::new());
    let elected = if request.topic_partitions.as_ref().is_some_and(Vec::is_empty) {
        // An empty request succeeds without validation.
        Ok(ElectLeadersResponse::default())
    } else {
        replication_control::elect_leaders(&controller.state, request, &mut records, &mut rejections)
            .and_then(|response| check_size(&records).map(|()| response))
    };
    if let Err(error) = &elected {
        rejections = vec![error.clone()];
    }
    state_reasons(ctx, incoming, &rejections);
    let response = elected.unwrap_or_else(|error| {
        records.clear();
        error_response(request, &error)
    });
    controller.commit(
        ctx,
        incoming.reply_to,
        &records,
        MetadataCause::ElectionRequested,
        ResponseKind::ElectLeaders(response),
    );
}

/// Builds a response with the same error for every requested partition.
fn error_response(request: &ElectLeadersRequest, error: &Rejection) -> ElectLeadersResponse {
    let topic = |topic: &TopicPartitions| {
        let partitions = topic.partitions.iter().map(|index| {
            PartitionResult::default()
                .with_partition_id(*index)
                .with_error_code(error.code.code())
                .with_error_message(error.message())
        });
        ReplicaElectionResult::default()
            .with_topic(topic.topic.clone())
            .with_partition_result(partitions.collect())
    };
    let topics = request.topic_partitions.iter().flatten().map(topic).collect();
    ElectLeadersResponse::default().with_error_code(error.code.code()).with_replica_election_results(topics)
}
