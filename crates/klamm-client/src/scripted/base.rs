//! State shared by all kinds of scripted clients: settings, connections and metadata.

use klamm_node::{NodeId, Timestamp};
use klamm_wire::{ApiKey, Request};

use super::backoff::Backoff;
use super::channels::Channels;
use super::metadata::Metadata;
use super::settings::ClientSettings;
use crate::ctx::{Answer, ClientCtx};

#[derive(Debug, Clone)]
pub(super) struct Base {
    pub(super) settings: ClientSettings,
    pub(super) channels: Channels,
    pub(super) metadata: Metadata,
    pub(super) backoff: Backoff,
}

impl Base {
    pub(super) fn new(settings: ClientSettings, auto_create: bool) -> Self {
        Self {
            channels: Channels::new(settings.request_timeout, settings.login.clone()),
            metadata: Metadata::new(&settings, auto_create),
            backoff: Backoff::new(settings.retry_backoff, settings.retry_backoff_max),
            settings,
        }
    }

    pub(super) fn go_on(&mut self, ctx: &mut ClientCtx<'_>) {
        self.metadata.go_on(ctx, &mut self.channels);
    }

    /// Handles a response to a connection setup or Metadata request. Returns `false` for any other
    /// response.
    pub(super) fn on_answer(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        correlation_id: i32,
        answer: &Answer,
    ) -> bool {
        self.channels.on_answer(ctx, correlation_id, answer)
            || self.metadata.on_answer(ctx, correlation_id, answer)
    }

    /// Handles a lost connection, and refreshes the metadata because it may be stale.
    pub(super) fn on_lost(&mut self, ctx: &mut ClientCtx<'_>, broker: NodeId) {
        self.channels.on_lost(ctx, broker);
        self.metadata.request_update();
    }

    /// Sends a request in the highest version that the broker supports, up to `max_version`.
    pub(super) fn ask(
        &self,
        ctx: &mut ClientCtx<'_>,
        to: NodeId,
        key: ApiKey,
        newest: i16,
        request: impl FnOnce(i16) -> Request,
    ) -> i32 {
        let version = self.channels.version(to, key, newest);
        ctx.ask_within(to, key, version, request(version), self.settings.request_timeout)
    }

    pub(super) fn next_deadlines(&self) -> impl Iterator<Item = Timestamp> {
        self.channels.next_deadlines().chain(self.metadata.next_deadline())
    }
}
