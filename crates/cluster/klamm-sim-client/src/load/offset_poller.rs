//! A load client that polls the end offsets of a topic's partitions, as monitoring tools do.

use std::time::Duration;

use klamm_common::{NodeId, Timestamp};
use klamm_sorted::SortedMap;
use klamm_wire::{ApiKey, ErrorCode, Request, Response, StrBytes};

use super::leaders::Leaders;
use crate::ctx::{ClientCtx, RETRY_BACKOFF};
use crate::rules::{errors, offsets};

const VERSION: i16 = 7;

/// The configuration of a client that polls end offsets.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct WatcherSpec {
    /// The topic to poll.
    pub topic: StrBytes,
    /// The interval between polls.
    pub interval: Duration,
}

#[derive(Debug, Clone)]
pub(crate) struct OffsetPoller {
    spec: WatcherSpec,
    leaders: Leaders,
    next_poll_at: Timestamp,
    /// The destination broker of each in-flight request, by correlation id.
    in_flight: SortedMap<i32, NodeId>,
}

impl OffsetPoller {
    pub(crate) fn new(spec: WatcherSpec) -> Self {
        let leaders = Leaders::new(spec.topic.clone());
        Self { spec, leaders, next_poll_at: Timestamp::ZERO, in_flight: SortedMap::new() }
    }

    pub(crate) fn next_deadlines(&self) -> impl Iterator<Item = Timestamp> {
        self.leaders.next_deadline().into_iter().chain([self.next_poll_at])
    }

    pub(crate) fn poll(&mut self, ctx: &mut ClientCtx<'_>) {
        self.leaders.poll(ctx);
        if self.next_poll_at > ctx.now {
            return;
        }
        self.next_poll_at = ctx.now + self.spec.interval;
        for broker in ctx.brokers {
            // An unresponsive broker gets no further request until its connection times out.
            if self.in_flight.values().all(|destination| destination != broker) {
                self.send_list_offsets(ctx, *broker);
            }
        }
    }

    /// Sends ListOffsets for all partitions that a broker leads.
    fn send_list_offsets(&mut self, ctx: &mut ClientCtx<'_>, broker: NodeId) {
        let led = (0..self.leaders.partitions()).filter(|index| self.leaders.of(*index) == Some(broker));
        let partitions: Vec<_> = led.map(|index| (i32::try_from(index).unwrap_or(i32::MAX), -1)).collect();
        if partitions.is_empty() {
            return;
        }
        let request = offsets::list_offsets(&self.spec.topic, partitions, offsets::LATEST, false);
        let correlation_id =
            ctx.send_request(broker, ApiKey::ListOffsets, VERSION, Request::ListOffsets(request));
        self.in_flight.insert(correlation_id, broker);
    }

    pub(crate) fn on_response(
        &mut self,
        ctx: &ClientCtx<'_>,
        correlation_id: i32,
        response: Option<Response>,
    ) {
        if self.leaders.on_response(ctx, correlation_id, response.as_ref()) {
            return;
        }
        if self.in_flight.remove(&correlation_id).is_none() {
            return;
        }
        if response.is_none_or(|response| errors::first_error(&response) != ErrorCode::None) {
            self.leaders.refresh(ctx.now);
            self.next_poll_at = self.next_poll_at.min(ctx.now + RETRY_BACKOFF);
        }
    }
}
