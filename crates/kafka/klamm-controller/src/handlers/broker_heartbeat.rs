//! BrokerHeartbeat (key 63): keeps a broker's session alive, and moves the broker between the
//! fenced, unfenced and shutdown states.

use std::time::Duration;

use klamm_common::trace::cause::MetadataCause;
use klamm_common::{Ctx, EventId, NodeId, ReplyTo, Timestamp, TraceKind};
use klamm_wire::ErrorCode;
use klamm_wire::messages::{BrokerHeartbeatRequest, BrokerHeartbeatResponse, ResponseKind};

use crate::broker_heartbeat::BrokerState;
use crate::cluster_control;
use crate::controller::Controller;

/// Refreshes a broker's session as soon as its heartbeat arrives, even if the heartbeat is then
/// queued (`ClusterControlManager.trackBrokerHeartbeat`).
pub(crate) fn track(
    controller: &mut Controller,
    now: Timestamp,
    request: &BrokerHeartbeatRequest,
    cause: Option<EventId>,
) {
    let id = NodeId(request.broker_id.0);
    if controller.state.check_broker_epoch(id, request.broker_epoch).is_ok() {
        controller.state.heartbeats.track_contact(id, request.broker_epoch, now, cause);
    }
}

/// Responds to a heartbeat that expired in the queue
/// (`ReplicationControlManager.processExpiredBrokerHeartbeat`). A stale heartbeat never fences or
/// unfences a broker.
pub(super) fn expire(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    to: ReplyTo,
    request: &BrokerHeartbeatRequest,
    waited: Duration,
) {
    let id = NodeId(request.broker_id.0);
    if controller.state.check_broker_epoch(id, request.broker_epoch).is_ok() {
        let fenced = controller.state.image.cluster.broker(id).is_some_and(|broker| broker.fenced);
        controller.state.heartbeats.touch(id, fenced, request.current_metadata_offset);
        let waited_ms = i64::try_from(waited.as_millis()).unwrap_or(i64::MAX);
        ctx.trace(TraceKind::HeartbeatExpired { broker: id, waited_ms });
    }
    let response = BrokerHeartbeatResponse::default().with_error_code(ErrorCode::RequestTimedOut.code());
    ctx.reply(to, ResponseKind::BrokerHeartbeat(response));
}

pub(super) fn handle(
    controller: &mut Controller,
    ctx: &mut Ctx<'_>,
    to: ReplyTo,
    request: &BrokerHeartbeatRequest,
    waited: Duration,
) {
    let id = NodeId(request.broker_id.0);
    let mut records = Vec::new();
    let heartbeat = match cluster_control::heartbeat(&controller.state, request, &mut records) {
        Ok(heartbeat) => heartbeat,
        Err(error) => {
            let response = BrokerHeartbeatResponse::default().with_error_code(error.code.code());
            controller.commit(ctx, to, &[], MetadataCause::Other, ResponseKind::BrokerHeartbeat(response));
            return;
        }
    };
    if heartbeat.next == BrokerState::ShutdownNow {
        // The broker exits now. Unlike in Kafka, its next incarnation need not wait for the session
        // to expire.
        controller.state.heartbeats.end_session(id, request.broker_epoch);
    } else if waited.is_zero() {
        // A queued heartbeat was already tracked on arrival.
        controller.state.heartbeats.track_contact(id, request.broker_epoch, ctx.now, ctx.trace.effect());
    }
    controller.state.heartbeats.touch(id, heartbeat.next.is_fenced(), request.current_metadata_offset);
    let cause = match heartbeat.next {
        BrokerState::ControlledShutdown => MetadataCause::ControlledShutdown,
        BrokerState::ShutdownNow => MetadataCause::Shutdown,
        BrokerState::Fenced => MetadataCause::FencingRequested,
        BrokerState::Unfenced if !request.offline_log_dirs.is_empty() => MetadataCause::LogDirectoryOffline,
        BrokerState::Unfenced => MetadataCause::Unfenced,
    };
    controller.commit(ctx, to, &records, cause, ResponseKind::BrokerHeartbeat(heartbeat.response));
    if heartbeat.next == BrokerState::ControlledShutdown {
        let end = controller.raft.next_offset() - 1;
        controller.state.heartbeats.maybe_update_controlled_shutdown_offset(id, end);
    }
}
