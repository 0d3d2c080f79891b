//! The failures after which a running client closes its connection to the group coordinator.

use std::collections::VecDeque;
use std::time::Duration;

use klamm_common::Timestamp;
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Request, Response};
use klamm_world::ClientRequest;

/// The shortest request timeout that is expected. With KIP-848, librdkafka uses the heartbeat
/// interval, which is 100 ms in fast mode.
const MIN_REQUEST_TIMEOUT: Duration = Duration::from_millis(50);

/// The errors after which clients look for the coordinator again (`markCoordinatorUnknown`).
const COORDINATOR_ERRORS: [ErrorCode; 4] = [
    ErrorCode::CoordinatorLoadInProgress,
    ErrorCode::CoordinatorNotAvailable,
    ErrorCode::NotCoordinator,
    ErrorCode::RequestTimedOut,
];

/// Returns whether a response to a group member has one of [`COORDINATOR_ERRORS`].
pub(super) fn has_coordinator_error(response: &Response) -> bool {
    let Response::Other(response) = response else { return false };
    let is_error = |code: i16| COORDINATOR_ERRORS.iter().any(|error| error.code() == code);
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

#[derive(Debug)]
struct PendingRequest {
    correlation_id: i32,
    /// The earliest time at which the client may give up.
    timeout_at: Timestamp,
    is_long_poll: bool,
    is_behind_long_poll: bool,
}

/// The requests of a connection that have no response yet, oldest first.
#[derive(Debug, Default)]
pub(super) struct PendingRequests(VecDeque<PendingRequest>);

impl PendingRequests {
    pub(super) fn push(&mut self, now: Timestamp, request: &ClientRequest) {
        let after = |wait_ms: i32| {
            now + Duration::from_millis(u64::try_from(wait_ms).unwrap_or(0)) + MIN_REQUEST_TIMEOUT
        };
        let timeout_at = match &request.request {
            Request::Produce(produce) if produce.acks == 0 => return,
            // These wait for the other members, for as long as a rebalance may take.
            Request::JoinGroup(_) | Request::SyncGroup(_) => Timestamp::MAX,
            Request::Fetch(fetch) => after(fetch.max_wait_ms),
            Request::ShareFetch(fetch) => after(fetch.max_wait_ms),
            _ => after(0),
        };
        self.0.push_back(PendingRequest {
            correlation_id: request.correlation_id,
            timeout_at,
            is_long_poll: timeout_at > after(0),
            is_behind_long_poll: self.0.iter().any(|earlier| earlier.is_long_poll),
        });
    }

    /// Removes a request, and the earlier ones whose responses a fault has dropped. Returns whether
    /// the client may have given up on it.
    pub(super) fn complete(&mut self, now: Timestamp, correlation_id: i32) -> bool {
        let Some(index) = self.0.iter().position(|request| request.correlation_id == correlation_id) else {
            return false;
        };
        // On a connection that is also used for fetches, a client expects to wait for those.
        let is_late = self.0[index].timeout_at <= now && !self.0[index].is_behind_long_poll;
        self.0.drain(..=index);
        is_late
    }

    /// Returns whether the oldest request is overdue. The others wait for it.
    pub(super) fn may_have_timed_out(&self, now: Timestamp) -> bool {
        self.0.front().is_some_and(|request| request.timeout_at <= now)
    }
}
