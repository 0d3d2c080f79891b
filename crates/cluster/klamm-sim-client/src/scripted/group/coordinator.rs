//! Group coordinator discovery (`AbstractCoordinator.lookupCoordinator`).

use klamm_common::{NodeId, Timestamp};
use klamm_wire::{ApiKey, ErrorCode, StrBytes};

use crate::address::second_connection;
use crate::ctx::{ClientCtx, ClientResponse};
use crate::rules::metadata::{self, CoordinatorType};
use crate::scripted::base::ClientBase;
use crate::scripted::error::ClientError;

const VERSION: i16 = 6;

#[derive(Debug, Clone, Default)]
pub(super) struct Coordinator {
    node: Option<NodeId>,
    in_flight: Option<i32>,
    retry_at: Timestamp,
    failures: u32,
}

impl Coordinator {
    /// Returns the coordinator, if known.
    pub(super) const fn broker(&self) -> Option<NodeId> {
        self.node
    }

    /// Returns the coordinator's address if a request can be sent now. The coordinator has its own
    /// connection, so that a pending JoinGroup does not block fetches.
    pub(super) fn ready(&self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) -> Option<NodeId> {
        let address = second_connection(self.node?);
        base.network.ready(ctx, address).then_some(address)
    }

    /// Forgets a coordinator whose connection has failed (`checkAndGetCoordinator`).
    pub(super) fn forget_if_unavailable(&mut self, ctx: &ClientCtx<'_>, base: &ClientBase) {
        if self.node.is_some_and(|node| base.network.is_backing_off(second_connection(node), ctx.now)) {
            self.mark_unknown();
        }
    }

    pub(super) const fn mark_unknown(&mut self) {
        self.node = None;
    }

    /// Sends FindCoordinator if the coordinator is unknown.
    pub(super) fn poll(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase, group: &StrBytes) {
        if self.node.is_some() || self.in_flight.is_some() || self.retry_at > ctx.now {
            return;
        }
        let Some(broker) = base.network.least_loaded(ctx) else { return };
        self.in_flight = Some(base.send_request(ctx, broker, ApiKey::FindCoordinator, VERSION, |version| {
            metadata::find_coordinator(CoordinatorType::Group, group.clone(), version)
        }));
    }

    /// Handles the FindCoordinator response. Returns `None` for any other response, and
    /// `Some(Err(_))` for a non-retriable error.
    pub(super) fn on_response(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &ClientBase,
        correlation_id: i32,
        client_response: &ClientResponse,
    ) -> Option<Result<(), ClientError>> {
        if self.in_flight != Some(correlation_id) {
            return None;
        }
        self.in_flight = None;
        let found = match client_response {
            ClientResponse::Response(response) => metadata::coordinator(response),
            ClientResponse::Disconnected | ClientResponse::TimedOut => Err(ErrorCode::NetworkException),
        };
        match found {
            Ok(node) => {
                self.node = Some(node);
                self.failures = 0;
            }
            Err(error) if !error.is_retriable() => return Some(Err(ClientError::Broker(error))),
            Err(_) => {
                self.retry_at = ctx.now + base.backoff.delay(ctx.rng, self.failures);
                self.failures += 1;
            }
        }
        Some(Ok(()))
    }

    pub(super) fn next_deadline(&self) -> Option<Timestamp> {
        (self.node.is_none() && self.in_flight.is_none()).then_some(self.retry_at)
    }
}
