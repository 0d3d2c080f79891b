//! Fetch (key 1) of the metadata log, by brokers and other controllers. A fetch that finds no new
//! data is delayed until there is some or its max wait time expires.

use klamm_common::{Ctx, NodeId, Rejection, ReplyTo};
use klamm_metadata::{METADATA_TOPIC, METADATA_TOPIC_ID};
use klamm_wire::messages::FetchRequest;
use klamm_wire::{ErrorCode, FetchResponse};

use crate::controller::Controller;
use crate::raft::FetchParams;

pub(super) fn handle(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    to: ReplyTo,
    version: i16,
    request: &FetchRequest,
) {
    let cluster_id = &controller.state.cluster_id;
    if let Some(requested) = request.cluster_id.as_ref().filter(|id| *id != cluster_id) {
        let reason = format!("the request is for cluster {requested}, and this is cluster {cluster_id}");
        return reply_with_error(ctx, to, &Rejection::new(ErrorCode::InconsistentClusterId, reason));
    }
    let Some(wanted) = fetch_params(version, request) else {
        let reason = format!("a controller serves only {METADATA_TOPIC}-0, from an offset of at least 0");
        return reply_with_error(ctx, to, &Rejection::new(ErrorCode::InvalidRequest, reason));
    };
    controller.raft.fetch_or_wait(ctx, to, wanted, request.max_wait_ms);
}

/// Extracts the fetch parameters. Returns `None` unless the request is for exactly the metadata
/// partition, the only log that a controller has.
fn fetch_params(version: i16, request: &FetchRequest) -> Option<FetchParams> {
    let [topic] = request.topics.as_slice() else { return None };
    let [partition] = topic.partitions.as_slice() else { return None };
    let is_metadata = topic.topic_id == METADATA_TOPIC_ID || &*topic.topic.0 == METADATA_TOPIC;
    if !is_metadata || partition.partition != 0 || partition.fetch_offset < 0 {
        return None;
    }
    let limit = |bytes: i32| usize::try_from(bytes).unwrap_or(0);
    let from = if version >= 15 { request.replica_state.replica_id } else { request.replica_id };
    Some(FetchParams {
        from: NodeId(from.0),
        directory_id: partition.replica_directory_id,
        offset: partition.fetch_offset,
        last_fetched_epoch: partition.last_fetched_epoch,
        current_leader_epoch: partition.current_leader_epoch,
        max_bytes: limit(request.max_bytes).min(limit(partition.partition_max_bytes)).max(1),
        high_watermark: partition.high_watermark,
    })
}

fn reply_with_error(ctx: &mut Ctx<'_>, to: ReplyTo, rejection: &Rejection) {
    let error_code = ctx.reject(to, rejection);
    ctx.reply(to, FetchResponse { error_code, ..FetchResponse::default() });
}
