//! The state of request and response faults: the requests that each has matched and fired on, and
//! the messages that it holds.

use std::collections::VecDeque;

use klamm_common::{ConnectionId, Incoming, NodeId, ReplyTo, Rng};
use klamm_sorted::SortedSet;
use klamm_wire::legacy_errors::error_for_version;
use klamm_wire::resource_error::Scope;
use klamm_wire::{ApiKey, Request, Response, StrBytes, Uuid};

use crate::fault::matching::{IdSyntax, names_keys, topic_scope};
use crate::fault::{FaultId, MatchedRequest, RequestAction, RequestMatch, RequestOrigin};

/// An armed request fault and its state.
#[derive(Debug, Clone)]
pub struct RequestRule {
    pub id: FaultId,
    pub on: RequestMatch,
    pub extra_filter: ExtraFilter,
    pub action: RequestAction,
    /// Whether an error follows the handling of the request.
    pub(crate) errors_after_handling: bool,
    /// Whether the error is sent even in versions of an API for which Kafka replaces it, as in
    /// 0.4.0.
    pub(crate) ignores_api_version: bool,
    pub(crate) id_syntax: IdSyntax,
    selector: Aim,
    /// The latest fault that took a request which this one matches.
    pub(super) preceded_by: Option<FaultId>,
    /// The number of Produce requests that did not count, because they wrote nothing.
    pub(super) rejected_writes: u32,
    /// The connections whose last Fetch request this fault throttled.
    throttled_consumers: SortedSet<ConnectionId>,
    /// The messages held until the fault is healed.
    pub(crate) held: VecDeque<Held>,
}

/// The progress of a fault that fires on a request.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Matches {
    pub(crate) preceded_by: Option<FaultId>,
    pub(crate) rejected_writes: u32,
    /// The number of requests that have matched.
    pub(crate) count: u32,
    /// The first match on which the fault can fire, counted from 1.
    pub(crate) nth: u32,
}

/// An extra filter for conditions that `RequestMatch` cannot express.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ExtraFilter {
    /// No extra condition.
    All,
    /// Produce requests with `acks=all`.
    AcksAll,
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
    /// That of a client's request.
    pub(crate) correlation_id: Option<i32>,
    /// The node that sends the response.
    pub(crate) node: NodeId,
}

impl RequestRule {
    /// Creates the rule of a fault that has not matched any request yet.
    pub fn new(seed: u64, id: FaultId, on: RequestMatch, action: RequestAction) -> Self {
        Self {
            id,
            on,
            extra_filter: ExtraFilter::All,
            action,
            errors_after_handling: false,
            ignores_api_version: false,
            id_syntax: IdSyntax::Wildcards,
            selector: Aim::new(seed, id),
            preceded_by: None,
            rejected_writes: 0,
            throttled_consumers: SortedSet::new(),
            held: VecDeque::new(),
        }
    }

    /// Returns the action for a request, with the error that Kafka sends in the request's version.
    pub(super) const fn action_for(&self, api: Option<ApiKey>, version: i16) -> RequestAction {
        match (self.action, api) {
            (RequestAction::Error(error), Some(api)) if !self.ignores_api_version => {
                RequestAction::Error(error_for_version(error, api, version))
            }
            (action, _) => action,
        }
    }

    /// Returns `true` if the fault can still fire, and its filters accept a request's header.
    pub fn may_match(&self, header: &MatchedRequest<'_>) -> bool {
        !self.is_exhausted()
            && !self.extra_filter.matches_responses()
            && header.fits(&self.on, self.id_syntax)
    }

    /// Returns `true` if the fault names a topic or a partition.
    pub const fn names_topics(&self) -> bool {
        self.on.names_topics()
    }

    /// Returns `true` if the filters for `acks`, the group and the transactional id accept a
    /// request.
    pub(super) fn accepts(&self, request: Option<&Request>) -> bool {
        let has_acks_all = matches!(request, Some(Request::Produce(produce)) if produce.acks == -1);
        (self.extra_filter != ExtraFilter::AcksAll || has_acks_all)
            && request.is_none_or(|request| names_keys(request, &self.on, self.id_syntax))
    }

    pub(super) fn scope(&self, id_of: &dyn Fn(&StrBytes) -> Option<Uuid>) -> Scope {
        let key = self.on.group.as_ref().or(self.on.transactional_id.as_ref());
        Scope { coordinator_key: key.cloned(), ..topic_scope(&self.on, id_of) }
    }

    /// Returns `false` if a request must not count, because the action would have no effect on it.
    pub(super) fn can_affect(&mut self, header: &MatchedRequest<'_>, request: Option<&Request>) -> bool {
        match (request, self.action) {
            // A consumer that has waited is within its quota again.
            (Some(Request::Fetch(_)), RequestAction::Throttle(_)) => {
                header.connection.is_none_or(|connection| !self.throttled_consumers.remove(&connection))
            }
            (_, RequestAction::Throttle(_) | RequestAction::CloseAfter) => true,
            (Some(Request::Produce(produce)), action) if produce.acks == 0 => {
                !action.applies_to_response() && !self.errors_after_handling
            }
            _ => true,
        }
    }

    /// Records that the action applies to a request.
    pub(super) fn note_applied(&mut self, header: &MatchedRequest<'_>) {
        if let (RequestAction::Throttle(_), Some(ApiKey::Fetch)) = (self.action, header.api) {
            self.throttled_consumers.extend(header.connection);
        }
    }

    /// Returns `true` if only the response shows whether a request counts: for an error after
    /// handling, and for [`Fault::lose_ack`](crate::Fault::lose_ack).
    pub(super) const fn waits_for_response(&self) -> bool {
        let selects_writes = matches!(
            self.on,
            RequestMatch {
                api: Some(ApiKey::Produce),
                from: Some(RequestOrigin::Clients),
                topic: Some(_),
                ..
            }
        );
        self.errors_after_handling || selects_writes && matches!(self.action, RequestAction::CloseAfter)
    }

    /// Returns `true` if the fault fires on the next request that it counts.
    pub(super) fn would_hit(&self) -> bool {
        self.selector.clone().hits(&self.on)
    }

    /// Counts a matching request and returns `true` if the fault fires on it.
    pub(crate) fn hits(&mut self) -> bool {
        self.selector.hits(&self.on)
    }

    pub(crate) const fn matches(&self) -> Matches {
        Matches {
            count: self.selector.matched,
            nth: self.on.skip.saturating_add(1),
            preceded_by: self.preceded_by,
            rejected_writes: self.rejected_writes,
        }
    }

    pub(crate) fn is_exhausted(&self) -> bool {
        self.selector.is_used_up(&self.on)
    }

    /// Returns `true` if the fault is exhausted. One that holds messages ends only when it is
    /// healed.
    pub fn has_ended(&self) -> bool {
        self.is_exhausted() && !self.action.holds()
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
