//! Fetches that wait for enough bytes (`DelayedFetch`).

use klamm_common::{Ctx, Rejection, ReplyTo};
use klamm_metadata::Authorizer;
use klamm_wire::legacy_errors::error_for_version;
use klamm_wire::resource_error::Scope;
use klamm_wire::{ApiKey, ErrorCode, StrBytes};

use crate::replication::partition::Slot;
use crate::replication::partition::fetch::{FetchParams, PartitionFetch, PartitionRef, TopicRef};

/// One partition of a fetch.
#[derive(Debug, Clone)]
pub(crate) struct FetchItem {
    pub(crate) target: PartitionRef,
    pub(crate) fetch: PartitionFetch,
    /// The slot of the local replica, if there is one.
    pub(crate) slot: Option<Slot>,
    /// The name of a topic requested by ID, once it has been resolved.
    pub(crate) topic_name: Option<StrBytes>,
    /// Whether the partition did not exist when the fetch arrived.
    pub(crate) unknown: bool,
}

impl FetchItem {
    /// Creates an item that has not been resolved yet.
    pub(crate) const fn new(target: PartitionRef, fetch: PartitionFetch) -> Self {
        Self { target, fetch, slot: None, topic_name: None, unknown: false }
    }

    /// Returns the topic name, if known.
    pub(crate) const fn name(&self) -> Option<&StrBytes> {
        match &self.target.topic {
            TopicRef::Name(name) => Some(name),
            TopicRef::Id(_) => self.topic_name.as_ref(),
        }
    }
}

/// The partitions that a fetch reads.
#[derive(Debug, Clone)]
pub(crate) enum FetchScope {
    /// The partitions listed in the request.
    Full {
        items: Vec<FetchItem>,
        /// Whether the fetcher requested a new session.
        wants_session: bool,
    },
    /// The partitions of a session.
    Session {
        id: i32,
        /// The session epoch after this fetch. A different epoch means that the fetcher has sent a
        /// newer fetch without waiting for the response.
        epoch: i32,
    },
}

/// The identity and request-level parameters of a fetcher.
#[derive(Debug, Clone)]
pub(crate) struct FetchRequester {
    pub(crate) reply_to: ReplyTo,
    pub(crate) api_version: i16,
    pub(crate) params: FetchParams,
    /// The principal's name.
    pub(crate) user: StrBytes,
    /// The fetcher's `client.id`.
    pub(crate) client_id: Option<StrBytes>,
    /// The consumer's rack, if this broker uses rack-aware replica selection.
    pub(crate) rack: Option<StrBytes>,
    /// The topics that the fetcher may read, or `None` for all.
    pub(crate) read_access: Option<ReadAccess>,
}

impl FetchRequester {
    /// States the reason for `code` if the fetcher is a client, and returns the code. `rejection`
    /// is not called for another broker.
    #[cold]
    pub(crate) fn reject(
        &self,
        ctx: &mut Ctx<'_>,
        code: ErrorCode,
        rejection: impl FnOnce() -> Rejection,
    ) -> ErrorCode {
        if let ReplyTo::Client { .. } = self.reply_to {
            let sent = error_for_version(code, ApiKey::Fetch, self.api_version);
            ctx.reject(self.reply_to, &rejection().with_code(sent));
        }
        code
    }
}

/// The topics that a fetcher may read.
#[derive(Debug, Clone)]
pub(crate) enum ReadAccess {
    /// No topics: the fetcher claims to be a follower but lacks `ClusterAction` permission.
    Denied(Rejection),
    /// The topics that the authorizer allowed when the fetch arrived.
    Allowed(Box<Authorizer>),
    /// The partitions that no injected error fails, within the fetcher's own restriction.
    Except(Box<(Vec<Scope>, Option<Self>)>),
}

/// A fetch, which either completes immediately or is delayed.
#[derive(Debug, Clone)]
pub(crate) struct DelayedFetch {
    pub(crate) requester: FetchRequester,
    pub(crate) scope: FetchScope,
}
