//! State shared by all kinds of scripted clients: settings, connections and metadata.

use klamm_common::{NodeId, Timestamp};
use klamm_wire::{ApiKey, Request};

use super::backoff::Backoff;
use super::metadata::Metadata;
use super::network_client::NetworkClient;
use super::settings::ClientSettings;
use crate::ctx::{ClientCtx, ClientResponse};

#[derive(Debug, Clone)]
pub(super) struct ClientBase {
    pub(super) settings: ClientSettings,
    pub(super) network: NetworkClient,
    pub(super) metadata: Metadata,
    pub(super) backoff: Backoff,
}

impl ClientBase {
    pub(super) fn new(settings: ClientSettings, auto_create: bool) -> Self {
        Self {
            network: NetworkClient::new(settings.request_timeout, settings.login.clone()),
            metadata: Metadata::new(&settings, auto_create),
            backoff: Backoff::new(settings.retry_backoff, settings.retry_backoff_max),
            settings,
        }
    }

    pub(super) fn poll(&mut self, ctx: &mut ClientCtx<'_>) {
        self.metadata.poll(ctx, &mut self.network);
    }

    /// Handles a response to a connection setup or Metadata request. Returns `false` for any other
    /// response.
    pub(super) fn on_response(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        correlation_id: i32,
        response: &ClientResponse,
    ) -> bool {
        self.network.on_response(ctx, correlation_id, response)
            || self.metadata.on_response(ctx, correlation_id, response)
    }

    /// Handles a lost connection, and refreshes the metadata because it may be stale.
    pub(super) fn on_disconnect(&mut self, ctx: &mut ClientCtx<'_>, broker: NodeId) {
        self.network.on_disconnect(ctx, broker);
        self.metadata.request_update();
    }

    /// Sends a request in the highest version that the broker supports, up to `max_version`.
    pub(super) fn send_request(
        &self,
        ctx: &mut ClientCtx<'_>,
        to: NodeId,
        key: ApiKey,
        max_version: i16,
        request: impl FnOnce(i16) -> Request,
    ) -> i32 {
        let version = self.network.version(to, key, max_version);
        ctx.send_with_timeout(to, key, version, request(version), self.settings.request_timeout)
    }

    pub(super) fn next_deadlines(&self) -> impl Iterator<Item = Timestamp> {
        self.network.next_deadlines().chain(self.metadata.next_deadline())
    }
}
