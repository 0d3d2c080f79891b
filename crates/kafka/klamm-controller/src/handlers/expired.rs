//! Requests that time out in the controller's event queue (`KafkaEventQueue`, `ControllerApis`).
//! They are not executed, whether or not the controller is still active.

use std::time::Duration;

use klamm_common::config::broker;
use klamm_common::trace::phrases::seconds;
use klamm_common::{Blocker, Ctx, Incoming, Rejection, Timestamp, TraceKind};
use klamm_wire::api::api_of;
use klamm_wire::{ErrorCode, Request};

use super::reject;
use crate::controller::{Controller, millis};

impl Controller {
    /// Returns when a queued request expires. Expired requests are handled before all others.
    ///
    /// Only heartbeats and requests with their own timeout have a deadline (`ControllerApis`,
    /// `ControllerRequestContext.requestTimeoutMsToDeadlineNs`). An empty request is never queued
    /// (`QuorumController.createTopics` and others).
    pub fn deadline(&self, incoming: &Incoming) -> Option<Timestamp> {
        let timeout_ms = match &*incoming.request {
            Request::BrokerHeartbeat(_) => return Some(incoming.arrived? + self.heartbeat_timeout()),
            Request::CreateTopics(r) if !r.topics.is_empty() => r.timeout_ms,
            Request::DeleteTopics(r) if !(r.topics.is_empty() && r.topic_names.is_empty()) => r.timeout_ms,
            Request::CreatePartitions(r) if !r.topics.is_empty() => r.timeout_ms,
            Request::AlterPartitionReassignments(r) if !r.topics.is_empty() => r.timeout_ms,
            Request::ElectLeaders(r)
                if r.topic_partitions.as_ref().is_none_or(|topics| !topics.is_empty()) =>
            {
                r.timeout_ms
            }
            _ => return None,
        };
        let timeout = Duration::from_millis(u64::try_from(timeout_ms).unwrap_or(0));
        Some(incoming.arrived? + timeout)
    }

    /// Whether a request's deadline has passed.
    pub(crate) fn is_expired(&self, now: Timestamp, incoming: &Incoming) -> bool {
        self.deadline(incoming).is_some_and(|deadline| deadline <= now)
    }

    fn heartbeat_timeout(&self) -> Duration {
        millis(i64::from(self.state.config.get(broker::BROKER_HEARTBEAT_INTERVAL_MS))) / 2
    }
}

/// Responds with `REQUEST_TIMED_OUT` and returns `true` if the request has expired. Heartbeats are
/// handled by `broker_heartbeat::expire` instead.
pub(super) fn reject_if_expired(controller: &Controller, ctx: &mut Ctx<'_>, incoming: &Incoming) -> bool {
    let api = match *incoming.request {
        Request::CreateTopics(_) => "CreateTopics",
        Request::DeleteTopics(_) => "DeleteTopics",
        Request::CreatePartitions(_) => "CreatePartitions",
        Request::ElectLeaders(_) => "ElectLeaders",
        Request::AlterPartitionReassignments(_) => "AlterPartitionReassignments",
        _ => return false,
    };
    if !controller.is_expired(ctx.now, incoming) {
        return false;
    }
    let waited_ms = i64::try_from(incoming.waited(ctx.now).as_millis()).unwrap_or(i64::MAX);
    ctx.trace(TraceKind::RequestExpired { api, waited_ms });
    let reason = format!(
        "the request's timeout expired after it had waited for {} in the controller's queue",
        seconds(incoming.waited(ctx.now))
    );
    let blocker = Blocker::Controller(api_of(&incoming.request).key);
    reject(ctx, incoming, &Rejection::new(ErrorCode::RequestTimedOut, reason).blocked_by(blocker));
    true
}
