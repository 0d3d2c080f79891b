//! Entry points of the replication fast path, used when the link between two brokers has no faults
//! or latency and their messages are not being observed. See [`crate::replication::fast_path`] for
//! how it differs from the general path.

use klamm_node::{CallId, Ctx, Incoming, NodeId, Origin, ReplyTo};

use super::Broker;
use crate::parts::Parts;
use crate::replication::news::News;
use crate::replication::next_fetch::{FETCH_VERSION, NextFetch};

impl Broker {
    /// Enables or disables the fast path. While it is enabled, the caller must call
    /// `take_fast_fetch_response` after each fetch response to a follower, which may be an empty
    /// placeholder.
    pub const fn tell_at_once(&mut self, is_open: bool) {
        self.parts.replication.at_once.is_open = is_open;
    }

    /// Takes the contents of the response to a follower's fetch, if that response was a
    /// placeholder.
    pub fn take_news(&mut self, follower: NodeId, call: CallId) -> Option<News> {
        self.parts
            .replication
            .at_once
            .news
            .pop_front_if(|news| (news.follower, news.call) == (follower, call))
    }

    /// Returns whether this follower can handle the response on the fast path, that is, by only
    /// appending the records and fetching again.
    pub fn has_plain_use_for(&self, news: &News) -> bool {
        self.parts.replication.has_plain_use_for(&self.parts.base, news)
    }

    /// Fast-path version of [`Broker::on_response`], for a response that `can_apply_fast` accepted.
    /// Returns the follower's next fetch, unless it was emitted as an effect.
    pub fn on_news(&mut self, ctx: &mut Ctx<'_>, news: News) -> Option<NextFetch> {
        let Parts { base, replication, .. } = &mut self.parts;
        let next = replication.take_news(base, ctx, news);
        if next.is_none() {
            self.settle(ctx);
        }
        next
    }

    /// Fast-path version of [`Broker::on_request`], for a follower's next fetch.
    pub fn on_next_fetch(&mut self, ctx: &mut Ctx<'_>, reply_to: ReplyTo, next: NextFetch) {
        let Parts { base, replication, .. } = &mut self.parts;
        if replication.let_wait(base, ctx, reply_to, &next) {
            if replication.is_unsettled() {
                self.settle(ctx);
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
