//! The client request at which a fault fired. The released `FaultFired` event has no fields for it.

use klamm_common::ConnectionId;
use klamm_wire::ApiKey;

use super::RequestAction;

/// The request of a client at which a fault fired.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct FaultedRequest {
    pub api: ApiKey,
    pub connection: ConnectionId,
    /// It is unknown if the broker had already closed the connection.
    pub correlation_id: Option<i32>,
    pub action: RequestAction,
    /// Whether the broker handled the request before the fault replaced its response with an error.
    pub was_handled: bool,
}

impl FaultedRequest {
    /// Describes what the fault did, such as `dropped the request`.
    pub fn effect(&self) -> String {
        self.action.describe_fired("the request") + timing(self.was_handled)
    }
}

/// Returns the end of the description of an injected error.
pub(crate) const fn timing(was_handled: bool) -> &'static str {
    if was_handled { " after handling it" } else { "" }
}

/// Describes what an action has done to a request, for a trace event.
pub(crate) fn describe_firing(action: RequestAction, request: &str) -> String {
    let outcome = if action == RequestAction::CloseAfter { ", without sending the response" } else { "" };
    action.describe_fired(request) + outcome
}
