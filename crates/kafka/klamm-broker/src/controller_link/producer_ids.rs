//! Allocates producer IDs from blocks obtained from the controller (`RPCProducerIdManager`).

use std::collections::VecDeque;

use klamm_common::{Blocker, ConnectionId, Ctx, Rejection, ReplyTo, SendError, WaitReason};
use klamm_wire::messages::{
    AllocateProducerIdsRequest, BrokerId, InitProducerIdResponse, ProducerId, ResponseKind,
};
use klamm_wire::{ApiKey, ErrorCode, Response};

use super::controller_channel::{Call, ControllerChannel};
use crate::config::BrokerConfig;

/// The maximum number of requests waiting for a block. Further requests get a retriable error.
const MAX_WAITING: usize = 1000;

/// The current producer ID block, and the requests waiting for the next one.
#[derive(Debug, Clone, Default)]
pub(crate) struct ProducerIdManager {
    next: i64,
    end: i64,
    waiting: VecDeque<ReplyTo>,
    /// Whether the transaction coordinator is waiting for the next block.
    coordinator_waiting: bool,
    in_flight: bool,
}

impl ProducerIdManager {
    /// Discards the waiting requests of a closed connection.
    pub(crate) fn drop_connection(&mut self, closed: ConnectionId) {
        self.waiting.retain(|to| !matches!(to, ReplyTo::Client { connection, .. } if *connection == closed));
    }

    /// Responds with a new producer ID as soon as one is available.
    pub(super) fn respond_with_id(
        &mut self,
        config: &BrokerConfig,
        epoch: i64,
        channel: &mut ControllerChannel,
        ctx: &mut Ctx<'_>,
        to: ReplyTo,
    ) {
        if self.waiting.len() >= MAX_WAITING {
            return reject(ctx, to, &format!("{MAX_WAITING} requests are already waiting for one"));
        }
        self.waiting.push_back(to);
        self.serve(config, epoch, channel, ctx);
    }

    /// Takes a new producer ID from the current block, if it has any left.
    pub(crate) const fn take(&mut self) -> Option<i64> {
        if self.next >= self.end {
            return None;
        }
        self.next += 1;
        Some(self.next - 1)
    }

    /// Requests a block for the transaction coordinator. Returns `false` if the broker is not
    /// registered yet.
    pub(super) fn request(
        &mut self,
        config: &BrokerConfig,
        epoch: i64,
        channel: &mut ControllerChannel,
        ctx: &mut Ctx<'_>,
    ) -> bool {
        if epoch < 0 {
            return false;
        }
        self.coordinator_waiting = true;
        self.maybe_request_block(config, epoch, channel, ctx);
        true
    }

    fn serve(
        &mut self,
        config: &BrokerConfig,
        epoch: i64,
        channel: &mut ControllerChannel,
        ctx: &mut Ctx<'_>,
    ) {
        while self.next < self.end
            && let Some(to) = self.waiting.pop_front()
        {
            ctx.reply(to, response(self.next, ErrorCode::None));
            self.next += 1;
        }
        if !self.waiting.is_empty() {
            ctx.wait(WaitReason::Controller(ApiKey::AllocateProducerIds));
            self.maybe_request_block(config, epoch, channel, ctx);
        }
    }

    /// Requests a block if one is needed and no request is in flight.
    fn maybe_request_block(
        &mut self,
        config: &BrokerConfig,
        epoch: i64,
        channel: &mut ControllerChannel,
        ctx: &mut Ctx<'_>,
    ) {
        if self.in_flight || (self.waiting.is_empty() && !self.coordinator_waiting) {
            return;
        }
        if epoch < 0 {
            for to in std::mem::take(&mut self.waiting) {
                reject(ctx, to, "cannot request more before it has registered");
            }
            return;
        }
        self.in_flight = true;
        let request = AllocateProducerIdsRequest::default()
            .with_broker_id(BrokerId(config.settings.node.0))
            .with_broker_epoch(epoch);
        channel.send_tracked(ctx, 0, request.into(), config.hot.request_timeout_ms, Call::ProducerIds);
    }

    /// Handles the AllocateProducerIds response. If the transaction coordinator is waiting, returns
    /// whether a block was allocated.
    pub(super) fn on_response(
        &mut self,
        config: &BrokerConfig,
        epoch: i64,
        channel: &mut ControllerChannel,
        ctx: &mut Ctx<'_>,
        result: &Result<Response, SendError>,
    ) -> Option<bool> {
        self.in_flight = false;
        let block = match result {
            Ok(Response::Other(kind)) => match &**kind {
                ResponseKind::AllocateProducerIds(block) => Some(block),
                _ => None,
            },
            _ => None,
        };
        let coordinator_waiting = std::mem::take(&mut self.coordinator_waiting);
        let arrived = match block {
            Some(block) if block.error_code == 0 && block.producer_id_len > 0 => {
                self.next = block.producer_id_start.0;
                self.end = block.producer_id_start.0.saturating_add(block.producer_id_len.into());
                self.serve(config, epoch, channel, ctx);
                true
            }
            _ => {
                let detail = match block.and_then(|block| ErrorCode::from_code(block.error_code)) {
                    Some(error) => format!("the controller returned {} instead of more", error.name()),
                    None => "got no response when it requested more from the controller".to_owned(),
                };
                for to in std::mem::take(&mut self.waiting) {
                    reject(ctx, to, &detail);
                }
                false
            }
        };
        coordinator_waiting.then_some(arrived)
    }
}

fn response(producer_id: i64, error: ErrorCode) -> ResponseKind {
    let epoch = if error == ErrorCode::None { 0 } else { -1 };
    ResponseKind::InitProducerId(
        InitProducerIdResponse::default()
            .with_error_code(error.code())
            .with_producer_id(ProducerId(producer_id))
            .with_producer_epoch(epoch),
    )
}

/// Sends Kafka's response for when the next block is not available yet. Older clients treat any
/// other retriable error as fatal. `detail` completes the reason.
#[cold]
fn reject(ctx: &mut Ctx<'_>, to: ReplyTo, detail: &str) {
    let reason = format!("the broker has no unused producer id, and {detail}");
    let rejection = Rejection::new(ErrorCode::CoordinatorLoadInProgress, reason)
        .blocked_by(Blocker::Controller(ApiKey::AllocateProducerIds));
    let error = ctx.reject(to, &rejection);
    ctx.reply(to, response(-1, error));
}
