//! A client's cached partition leaders for one topic.

use klamm_common::{NodeId, Timestamp};
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ApiKey, Response, StrBytes};

use crate::ctx::{ClientCtx, RETRY_BACKOFF};
use crate::rules::{metadata, response_kind};

const VERSION: i16 = 12;

/// The partition leaders of a topic, from the last Metadata response.
#[derive(Debug, Clone)]
pub(super) struct Leaders {
    topic: StrBytes,
    leaders: Vec<Option<NodeId>>,
    in_flight: Option<i32>,
    /// The time of the next refresh, or `None` if the cache is up to date.
    refresh_at: Option<Timestamp>,
}

impl Leaders {
    pub(super) const fn new(topic: StrBytes) -> Self {
        Self { topic, leaders: Vec::new(), in_flight: None, refresh_at: Some(Timestamp::ZERO) }
    }

    pub(super) fn partitions(&self) -> usize {
        self.leaders.len()
    }

    pub(super) fn of(&self, partition: usize) -> Option<NodeId> {
        self.leaders.get(partition).copied().flatten()
    }

    /// Marks the cache as stale.
    pub(super) fn refresh(&mut self, now: Timestamp) {
        if self.refresh_at.is_none() {
            self.refresh_at = Some(now);
        }
    }

    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        if self.in_flight.is_some() { None } else { self.refresh_at }
    }

    /// Sends a Metadata request if a refresh is due.
    pub(super) fn poll(&mut self, ctx: &mut ClientCtx<'_>) {
        if self.in_flight.is_some() || self.refresh_at.is_none_or(|at| at > ctx.now) {
            return;
        }
        let Some(broker) = ctx.random_broker() else { return };
        let request = metadata::request([&self.topic], true);
        self.in_flight = Some(ctx.send_request(broker, ApiKey::Metadata, VERSION, request));
        self.refresh_at = None;
    }

    /// Handles the response to the Metadata request. Returns `false` if the response is for another
    /// request.
    pub(super) fn on_response(
        &mut self,
        ctx: &ClientCtx<'_>,
        correlation_id: i32,
        response: Option<&Response>,
    ) -> bool {
        if self.in_flight != Some(correlation_id) {
            return false;
        }
        self.in_flight = None;
        if !response.is_some_and(|response| self.update(response)) {
            self.refresh_at = Some(ctx.now + RETRY_BACKOFF);
        }
        true
    }

    /// Updates the leaders. Returns `false` if some partition's leader is still unknown.
    fn update(&mut self, response: &Response) -> bool {
        let Some(ResponseKind::Metadata(response)) = response_kind(response) else { return false };
        let Some(topic) = response.topics.first() else { return false };
        if topic.error_code != 0 || topic.partitions.is_empty() {
            return false;
        }
        self.leaders.resize(self.leaders.len().max(topic.partitions.len()), None);
        let mut complete = true;
        for partition in &topic.partitions {
            let leader = metadata::leader(partition.leader_id);
            complete &= leader.is_some();
            let known =
                usize::try_from(partition.partition_index).ok().and_then(|index| self.leaders.get_mut(index));
            if let Some(known) = known {
                *known = leader;
            }
        }
        complete
    }
}
