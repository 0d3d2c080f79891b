//! ListOffsets requests, for position resets and explicit offset lookups (`OffsetFetcher`).

use klamm_common::{Timestamp, TopicPartition};
use klamm_wire::messages::list_offsets_request::{ListOffsetsPartition, ListOffsetsTopic};
use klamm_wire::messages::list_offsets_response::ListOffsetsPartitionResponse;
use klamm_wire::messages::{BrokerId, ListOffsetsRequest, ResponseKind, TopicName};
use klamm_wire::{ApiKey, ErrorCode, Request, Response};

use super::Consumer;
use super::subscription_state::{FetchState, Position};
use crate::ctx::{ClientCtx, ClientResponse};
use crate::scripted::base::ClientBase;
use crate::scripted::history::HistoryEvent;
use crate::scripted::metadata::KnownLeader;
use crate::scripted::op::FoundOffset;

const VERSION: i16 = 10;

/// Sends ListOffsets to a partition's leader. Returns `None` if the leader is unknown or not yet
/// connected.
pub(super) fn send_list_offsets(
    ctx: &mut ClientCtx<'_>,
    base: &mut ClientBase,
    name: &TopicPartition,
    timestamp: i64,
    read_committed: bool,
) -> Option<i32> {
    let known = base.metadata.leader(name);
    let Some(KnownLeader { leader: Some(leader), epoch }) = known else {
        base.metadata.request_update();
        return None;
    };
    if !base.network.ready(ctx, leader) {
        return None;
    }
    let partition = ListOffsetsPartition::default()
        .with_partition_index(name.partition)
        .with_current_leader_epoch(epoch)
        .with_timestamp(timestamp);
    let topic =
        ListOffsetsTopic::default().with_name(TopicName(name.topic.clone())).with_partitions(vec![partition]);
    let timeout_ms = i32::try_from(base.settings.request_timeout.as_millis()).unwrap_or(i32::MAX);
    Some(base.send_request(ctx, leader, ApiKey::ListOffsets, VERSION, |version| {
        let request = ListOffsetsRequest::default()
            .with_replica_id(BrokerId(-1))
            .with_isolation_level(read_committed.into())
            .with_topics(vec![topic]);
        Request::ListOffsets(if version >= 10 { request.with_timeout_ms(timeout_ms) } else { request })
    }))
}

/// Returns the offset from a response (`None` if no record has that timestamp or a later one), or
/// the error (`None` for a lost connection).
pub(super) fn outcome(client_response: &ClientResponse) -> Result<Option<FoundOffset>, Option<ErrorCode>> {
    let ClientResponse::Response(Response::Other(response)) = client_response else { return Err(None) };
    let ResponseKind::ListOffsets(response) = &**response else { return Err(None) };
    let partition = response.topics.first().and_then(|topic| topic.partitions.first());
    let Some(ListOffsetsPartitionResponse { error_code, offset, timestamp, leader_epoch, .. }) = partition
    else {
        return Err(None);
    };
    match ErrorCode::from_code(*error_code).unwrap_or(ErrorCode::UnknownServerError) {
        ErrorCode::None => Ok((*offset >= 0).then_some(FoundOffset {
            offset: *offset,
            timestamp: *timestamp,
            leader_epoch: *leader_epoch,
        })),
        error => Err(Some(error)),
    }
}

impl Consumer {
    /// Sends ListOffsets for the partitions that await a reset.
    pub(super) fn send_reset_requests(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        for (name, assigned) in &mut self.assigned {
            let FetchState::AwaitReset(timestamp) = assigned.state else { continue };
            if assigned.in_flight || assigned.retry_at > ctx.now {
                continue;
            }
            if let Some(call) = send_list_offsets(ctx, base, name, timestamp, self.spec.read_committed) {
                assigned.in_flight = true;
                self.resets.insert(call, (name.clone(), timestamp));
            }
        }
    }

    /// Handles the ListOffsets response for a reset.
    pub(super) fn on_reset(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &mut ClientBase,
        name: &TopicPartition,
        timestamp: i64,
        client_response: &ClientResponse,
    ) {
        let Some(assigned) = self.assigned.get_mut(name) else { return };
        if assigned.state != FetchState::AwaitReset(timestamp) {
            return;
        }
        assigned.in_flight = false;
        let Ok(Some(found)) = outcome(client_response) else {
            assigned.retry_at = ctx.now + self.spec.client.retry_backoff;
            base.metadata.request_update();
            return;
        };
        let from = assigned.position.map(|position| position.offset);
        // The epoch of the previous record is unknown, so there is nothing to validate.
        let leader = base.metadata.leader(name);
        assigned.seek(Position { offset: found.offset, epoch: None, leader }, FetchState::Fetching);
        ctx.record_event(
            self.op(),
            HistoryEvent::Positioned {
                partition: name.clone(),
                from,
                to: found.offset,
                cause: if timestamp == super::EARLIEST { "reset to earliest" } else { "reset to latest" },
            },
        );
    }
}

/// A pending offset lookup.
#[derive(Debug, Clone)]
pub(super) struct OffsetQuery {
    pub(super) partition: TopicPartition,
    pub(super) timestamp: i64,
    pub(super) deadline: Timestamp,
    pub(super) in_flight: Option<i32>,
    pub(super) retry_at: Timestamp,
}

impl OffsetQuery {
    pub(super) fn poll(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase, read_committed: bool) {
        if self.in_flight.is_none() && self.retry_at <= ctx.now {
            self.in_flight = send_list_offsets(ctx, base, &self.partition, self.timestamp, read_committed);
        }
    }
}
