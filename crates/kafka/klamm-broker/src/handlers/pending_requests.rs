//! Requests that are waiting for a response from another node, or for a topic to be created.

use std::collections::VecDeque;
use std::time::Duration;

use klamm_common::{CallId, ClientIdentity, ConnectionId, ReplyTo, RequestContext, TimerTable, Timestamp};
use klamm_sorted::SortedMap;
use klamm_wire::Request;
use klamm_wire::messages::FindCoordinatorRequest;
use rustc_hash::FxHashMap;

use super::add_partitions_to_txn_manager::AddPartitionsToTxnManager;
use super::authorization_filter::AuthorizationFilter;

/// The timers of pending requests.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Timer {
    /// Retry a forwarded request.
    Forward(u64),
    /// Retry adding partitions to a transaction.
    AddPartitionsRetry(u64),
    /// A FindCoordinator request has timed out waiting for the internal topic.
    FindCoordinator,
}

/// A request that is being forwarded to the controller.
#[derive(Debug, Clone)]
pub(super) struct Forwarded {
    pub(super) reply_to: ReplyTo,
    pub(super) api_version: i16,
    pub(super) requester: Option<Box<ClientIdentity>>,
    pub(super) request: Request,
    pub(super) timeout: Duration,
    pub(super) deadline: Timestamp,
}

/// All pending requests, other than those waiting for a local partition, coordinator or share
/// group.
#[derive(Debug, Clone, Default)]
pub(crate) struct PendingRequests {
    /// The ID of the next forwarded request.
    pub(super) next_forwarded_id: u64,
    /// Requests that are being forwarded to the controller.
    pub(super) forwarded: SortedMap<u64, Forwarded>,
    /// The in-flight calls of the forwarded requests.
    pub(crate) forward_calls: FxHashMap<CallId, u64>,
    /// Transactional requests that are waiting for verification.
    pub(crate) verification: AddPartitionsToTxnManager,
    /// FindCoordinator requests that are waiting for the internal topic, in arrival order.
    pub(super) find_coordinators: VecDeque<(Timestamp, RequestContext, FindCoordinatorRequest)>,
    /// Authorization results to merge into coordinator responses.
    pub(crate) authorization_filter: AuthorizationFilter,
    pub(crate) timers: TimerTable<Timer>,
}

impl PendingRequests {
    /// Discards the requests of a closed connection. The controller may still execute them, but no
    /// response is sent.
    pub(crate) fn drop_connection(&mut self, closed: ConnectionId) {
        self.authorization_filter.drop_connection(closed);
        self.forwarded.retain(|_, forwarded| {
            !matches!(forwarded.reply_to, ReplyTo::Client { connection, .. } if connection == closed)
        });
    }
}
