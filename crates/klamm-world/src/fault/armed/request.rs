//! The state of request and response faults: the requests that each has matched and fired on, and
//! the messages that it holds.

use std::collections::VecDeque;

use klamm_common::{Incoming, NodeId, ReplyTo, Rng};
use klamm_wire::{ApiKey, Response, StrBytes};

use crate::fault::{FaultId, RequestAction, RequestMatch};

/// An armed request fault and its state.
#[derive(Debug, Clone)]
pub(crate) struct RequestRule {
    pub(crate) id: FaultId,
    pub(crate) on: RequestMatch,
    pub(crate) extra_filter: ExtraFilter,
    pub(crate) action: RequestAction,
    selector: Aim,
    /// The messages held until the fault is healed.
    pub(crate) held: VecDeque<Held>,
}

/// The progress of a fault that fires on a request.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Matches {
    /// The number of requests that have matched.
    pub(crate) count: u32,
    /// The first match on which the fault can fire, counted from 1.
    pub(crate) nth: u32,
}

/// An extra filter for conditions that `RequestMatch` cannot express.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ExtraFilter {
    /// No extra condition.
    All,
    /// Produce requests with `acks=all`.
    AcksAll,
    /// Requests that name this group.
    Group(StrBytes),
    /// Fetch requests between brokers.
    ReplicaFetches,
    /// Non-empty Fetch responses between brokers, including those to fetches that are already
    /// waiting.
    ReplicaFetchResponses,
    /// Non-empty Fetch responses between controllers, including those to fetches that are already
    /// waiting.
    QuorumFetchResponses,
    /// Fetch responses with new metadata from a controller to a broker, including those to fetches
    /// that are already waiting.
    MetadataFetchResponses,
}

impl ExtraFilter {
    /// Returns `true` if the filter matches responses instead of requests.
    pub(crate) const fn matches_responses(&self) -> bool {
        matches!(
            self,
            Self::ReplicaFetchResponses | Self::QuorumFetchResponses | Self::MetadataFetchResponses
        )
    }
}

/// A message that a fault holds.
#[derive(Debug, Clone)]
pub(crate) enum Held {
    Request { node: NodeId, incarnation: u32, incoming: Box<Incoming> },
    Response { node: NodeId, to: ReplyTo, response: Response },
}

/// A fault to apply to the response of a request that is being handled.
#[derive(Debug, Clone, Copy)]
pub(crate) struct PendingResponseFault {
    pub(crate) id: FaultId,
    pub(crate) action: RequestAction,
    pub(crate) api: ApiKey,
    /// The node that sends the response.
    pub(crate) node: NodeId,
}

impl RequestRule {
    pub(crate) fn new(
        seed: u64,
        id: FaultId,
        on: RequestMatch,
        extra_filter: ExtraFilter,
        action: RequestAction,
    ) -> Self {
        Self { id, on, extra_filter, action, selector: Aim::new(seed, id), held: VecDeque::new() }
    }

    /// Counts a matching request and returns `true` if the fault fires on it.
    pub(crate) fn hits(&mut self) -> bool {
        self.selector.hits(&self.on)
    }

    pub(crate) const fn matches(&self) -> Matches {
        Matches { count: self.selector.matched, nth: self.on.skip.saturating_add(1) }
    }

    pub(crate) fn is_exhausted(&self) -> bool {
        self.selector.is_used_up(&self.on)
    }

    /// Returns `true` if the fault holds messages. Such a fault ends only when it is healed.
    pub(crate) const fn holds(&self) -> bool {
        self.action.holds()
    }
}

/// The selector that decides which matching requests a fault fires on. It counts matches and
/// samples probabilities from the fault's own random stream.
#[derive(Debug, Clone)]
pub struct Aim {
    /// The number of requests that matched.
    matched: u32,
    /// The number of requests that the fault fired on.
    hits: u32,
    rng: Rng,
}

impl Aim {
    /// Creates the selector for a fault that has not matched any request yet.
    pub fn new(seed: u64, id: FaultId) -> Self {
        Self { matched: 0, hits: 0, rng: Rng::stream(seed, &format!("fault {}", id.0)) }
    }

    /// Counts a request that matches `on` and returns `true` if the fault fires on it.
    pub fn hits(&mut self, on: &RequestMatch) -> bool {
        self.matched = self.matched.saturating_add(1);
        if self.matched <= on.skip {
            return false;
        }
        let fires =
            on.chance.is_none_or(|chance| self.rng.below(1_000_000) < u64::from(chance.as_millionths()));
        self.hits += u32::from(fires);
        fires
    }

    /// Returns `true` if the fault has fired `on.count` times.
    pub fn is_used_up(&self, on: &RequestMatch) -> bool {
        on.count.is_some_and(|count| self.hits >= count)
    }
}
