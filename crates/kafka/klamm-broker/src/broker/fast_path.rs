//! Entry points of the replication fast path, used when the link between two brokers has no faults
//! or latency and their messages are not being observed. See [`crate::replication::fast_path`] for
//! how it differs from the general path.

use klamm_common::{CallId, Ctx, Incoming, NodeId, Origin, ReplyTo};

use super::Broker;
use crate::components::BrokerComponents;
use crate::replication::fast_fetch_response::FastFetchResponse;
use crate::replication::follower_fetch_request::{FETCH_VERSION, FollowerFetchRequest};

impl Broker {
    /// Enables or disables the fast path. While it is enabled, the caller must call
    /// `take_fast_fetch_response` after each fetch response to a follower, which may be an empty
    /// placeholder.
    pub const fn set_fast_path(&mut self, enabled: bool) {
        self.components.replica_manager.fast_path.enabled = enabled;
    }

    /// Takes the contents of the response to a follower's fetch, if that response was a
    /// placeholder.
    pub fn take_fast_fetch_response(&mut self, follower: NodeId, call: CallId) -> Option<FastFetchResponse> {
        self.components
            .replica_manager
            .fast_path
            .responses
            .pop_front_if(|response| (response.follower, response.call) == (follower, call))
    }

    /// Returns whether this follower can handle the response on the fast path, that is, by only
    /// appending the records and fetching again.
    pub fn can_apply_fast(&self, response: &FastFetchResponse) -> bool {
        self.components.replica_manager.can_apply_fast(&self.components.services, response)
    }

    /// Fast-path version of [`Broker::on_response`], for a response that `can_apply_fast` accepted.
    /// Returns the follower's next fetch, unless it was emitted as an effect.
    pub fn on_fast_fetch_response(
        &mut self,
        ctx: &mut Ctx<'_>,
        response: FastFetchResponse,
    ) -> Option<FollowerFetchRequest> {
        let BrokerComponents { services, replica_manager, .. } = &mut self.components;
        let next = replica_manager.apply_fast_fetch_response(services, ctx, response);
        if next.is_none() {
            self.drain_actions(ctx);
        }
        next
    }

    /// Fast-path version of [`Broker::on_request`], for a follower's next fetch.
    pub fn on_fast_fetch_request(
        &mut self,
        ctx: &mut Ctx<'_>,
        reply_to: ReplyTo,
        next: FollowerFetchRequest,
    ) {
        let BrokerComponents { services, replica_manager, .. } = &mut self.components;
        if replica_manager.try_park_fast(services, ctx, reply_to, &next) {
            if replica_manager.has_pending_actions() {
                self.drain_actions(ctx);
            }
            return;
        }
        self.on_request(
            ctx,
            Incoming {
                reply_to,
                origin: Origin::Node(next.follower),
                api_version: FETCH_VERSION,
                client_id: None,
                request: Box::new(next.into_request().into()),
                inspected: None,
                arrived: None,
            },
        );
    }
}
