//! The failures after which a running client closes its connection to the group coordinator.

use std::time::Duration;

use klamm_common::Timestamp;
use klamm_history::{Connection, SentRequest, is_coordinator_error};
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Response};

/// The shortest request timeout that is expected. With KIP-848, librdkafka uses the heartbeat
/// interval, which is 100 ms in fast mode.
const MIN_REQUEST_TIMEOUT: Duration = Duration::from_millis(50);

/// Returns whether a response to a group member makes it look for its coordinator again.
pub(super) fn has_coordinator_error(response: &Response) -> bool {
    let Response::Other(response) = response else { return false };
    let is_error = |code: i16| ErrorCode::from_code(code).is_some_and(is_coordinator_error);
    match &**response {
        ResponseKind::JoinGroup(response) => is_error(response.error_code),
        ResponseKind::SyncGroup(response) => is_error(response.error_code),
        ResponseKind::Heartbeat(response) => is_error(response.error_code),
        ResponseKind::ConsumerGroupHeartbeat(response) => is_error(response.error_code),
        ResponseKind::ShareGroupHeartbeat(response) => is_error(response.error_code),
        ResponseKind::StreamsGroupHeartbeat(response) => is_error(response.error_code),
        ResponseKind::OffsetFetch(response) => {
            is_error(response.error_code) || response.groups.iter().any(|group| is_error(group.error_code))
        }
        ResponseKind::OffsetCommit(response) => {
            let mut partitions = response.topics.iter().flat_map(|topic| &topic.partitions);
            partitions.any(|partition| is_error(partition.error_code))
        }
        _ => false,
    }
}

/// Returns whether a client may have given up on a request by a time.
fn is_overdue(request: &SentRequest, now: Timestamp) -> bool {
    now.since(request.sent.time) >= request.max_wait.saturating_add(MIN_REQUEST_TIMEOUT)
}

/// Returns whether the client may have given up on a request before its response arrived.
pub(super) fn was_late(connection: &Connection, correlation_id: i32) -> bool {
    let request = connection.finished().rfind(|request| request.correlation_id == correlation_id);
    // On a connection that is also used for fetches, a client expects to wait for those.
    request.is_some_and(|request| {
        !request.is_behind_wait && request.responded.is_some_and(|at| is_overdue(request, at))
    })
}

/// Returns whether a connection's oldest request is overdue. The others wait for it.
pub(super) fn may_have_timed_out(connection: &Connection, now: Timestamp) -> bool {
    connection.pending().next().is_some_and(|request| is_overdue(request, now))
}
