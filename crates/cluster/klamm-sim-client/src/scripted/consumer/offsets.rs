//! ListOffsets requests, for position resets and explicit offset lookups (`OffsetFetcher`).

use klamm_common::{Timestamp, TopicPartition};
use klamm_wire::{ApiKey, ErrorCode, Request};

use super::Consumer;
use super::subscription_state::{FetchState, Position};
use crate::ctx::{ClientCtx, ClientResponse};
use crate::rules::{millis, offsets};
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
    let request = offsets::list_offsets(&name.topic, [(name.partition, epoch)], timestamp, read_committed);
    let timeout_ms = millis(base.settings.request_timeout);
    Some(base.send_request(ctx, leader, ApiKey::ListOffsets, VERSION, |version| {
        Request::ListOffsets(if version >= 10 { request.with_timeout_ms(timeout_ms) } else { request })
    }))
}

/// Returns the offset from a response (`None` if no record has that timestamp or a later one), or
/// the error (`None` for a lost connection).
pub(super) fn outcome(client_response: &ClientResponse) -> Result<Option<FoundOffset>, Option<ErrorCode>> {
    let ClientResponse::Response(response) = client_response else { return Err(None) };
    let found = offsets::listed_offset(response).map_err(Some)?;
    Ok((found.offset >= 0).then_some(FoundOffset {
        offset: found.offset,
        timestamp: found.timestamp,
        leader_epoch: found.leader_epoch,
    }))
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
                cause: if timestamp == super::EARLIEST {
                    "reset to earliest"
                } else {
                    HistoryEvent::RESET_TO_LATEST
                },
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
