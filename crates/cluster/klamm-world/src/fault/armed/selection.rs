//! Selects the faults that apply to a request. A world and a proxy both use this.
//!
//! The faults are tried in the order of their ids. An error takes the resources that it names, and
//! leaves the others to later faults. Any other action takes the whole request.

use std::borrow::Cow;

use klamm_wire::messages::ResponseKind;
use klamm_wire::resource_error::{Remainder, ResourceError, SESSIONLESS_EPOCH, Scope, remove_failed};
use klamm_wire::{Request, Response, StrBytes, Uuid};

use super::request::RequestRule;
use crate::fault::{FaultId, MatchedRequest, RequestAction};

/// A request that has arrived at a node.
#[derive(Clone, Copy)]
pub struct Arrival<'a> {
    pub header: MatchedRequest<'a>,
    pub version: i16,
    /// The body with all partitions of its session, or `None` if it was not decoded.
    pub request: Option<&'a Request>,
    /// Resolves a topic's name to its id.
    pub topic_id: &'a dyn Fn(&StrBytes) -> Option<Uuid>,
    /// Whether the first fault that matches takes the whole request, whatever its effect.
    pub is_indivisible: bool,
}

/// The faults that apply to one request.
#[derive(Debug, Clone, Default)]
pub struct Selection {
    /// The errors that keep resources from being handled.
    pub errors: Vec<(FaultId, ResourceError)>,
    /// The action for the rest of the request.
    pub action: Option<(FaultId, RequestAction)>,
    deferred: Vec<Deferred>,
}

/// A fault that counts a request only once it has been handled. A Produce request must also have
/// written to the fault's scope, and an error must change the response.
#[derive(Debug, Clone)]
struct Deferred {
    id: FaultId,
    scope: Scope,
    /// The error, or `None` for a lost acknowledgement.
    error: Option<ResourceError>,
}

impl Selection {
    /// Counts a request against the rules for which `is_eligible` holds, and returns those that
    /// apply.
    pub fn new(
        rules: &mut [RequestRule],
        arrival: Arrival<'_>,
        is_eligible: &dyn Fn(&RequestRule) -> bool,
    ) -> Self {
        let mut selection = Self::default();
        let mut rest = arrival.request.map(Cow::Borrowed);
        let mut last_applied = None;
        let mut is_taken = false;
        let mut failed_scopes = Vec::new();
        for rule in rules {
            if !rule.may_match(&arrival.header) || !is_eligible(rule) || !rule.accepts(arrival.request) {
                continue;
            }
            let scope = rule.scope(arrival.topic_id);
            let is_about = |request: Option<&Request>| {
                request.map_or_else(|| !rule.on.names_topics(), |request| scope.matches_topics_of(request))
            };
            let mut error = None;
            let action = rule.action_for(arrival.header.api, arrival.version);
            let is_available = match (action, rest.as_deref()) {
                _ if is_taken || !rule.accepts(rest.as_deref()) => false,
                (RequestAction::Error(code), Some(rest)) if !arrival.is_indivisible => {
                    error = ResourceError::take(rest, arrival.version, scope.clone(), code);
                    error.is_some() && !failed_scopes.contains(&scope)
                }
                (_, rest) => is_about(rest),
            };
            if !is_available {
                if is_about(arrival.request) {
                    rule.preceded_by = last_applied.or(rule.preceded_by);
                }
                continue;
            }
            if !arrival.is_indivisible && !rule.can_affect(&arrival.header, arrival.request) {
                continue;
            }
            let is_deferred = !arrival.is_indivisible
                && (rule.waits_for_response() || error.as_ref().is_some_and(ResourceError::only_edits));
            if is_deferred {
                selection.deferred.push(Deferred { id: rule.id, scope: scope.clone(), error: error.clone() });
            }
            let applies = if is_deferred { rule.would_hit() } else { rule.hits() };
            if !applies {
                continue;
            }
            last_applied = Some(rule.id);
            failed_scopes.push(scope);
            is_taken = match (&error, &mut rest) {
                (Some(error), Some(rest)) => !error.remove_from(rest.to_mut()),
                _ => true,
            };
            match error {
                _ if is_deferred => {}
                Some(error) => selection.errors.push((rule.id, error)),
                None => {
                    rule.note_applied(&arrival.header);
                    selection.action = Some((rule.id, action));
                }
            }
        }
        selection
    }

    /// Returns `true` if [`Self::complete`] must be called with the response.
    pub const fn needs_response(&self) -> bool {
        !self.errors.is_empty() || !self.deferred.is_empty()
    }

    /// Removes the resources that fail from the request.
    pub fn remove_failed(&self, request: &mut Request) -> Remainder {
        remove_failed(request, &Vec::from_iter(self.errors.iter().map(|(_, error)| error)))
    }

    /// Puts the errors into the response, which is `None` after a write with `acks=0`. Returns the
    /// faults that fire only now. If one has [`RequestAction::CloseAfter`], the caller must close
    /// the connection.
    pub fn complete(
        &self,
        rules: &mut [RequestRule],
        mut response: Option<&mut Response>,
    ) -> Vec<(FaultId, RequestAction)> {
        let (mut fired, mut late_errors) = (Vec::new(), Vec::new());
        for Deferred { id, scope, error } in &self.deferred {
            let Some(rule) = rules.iter_mut().find(|rule| rule.id == *id && !rule.is_exhausted()) else {
                continue;
            };
            if response.as_deref_mut().is_some_and(|response| is_rejected_write(response, scope)) {
                rule.rejected_writes += 1;
            } else if error
                .as_ref()
                .zip(response.as_deref())
                .is_none_or(|(error, response)| changes(error, response))
                && rule.hits()
            {
                fired.push((
                    *id,
                    error.as_ref().map_or(rule.action, |error| RequestAction::Error(error.code())),
                ));
                let Some(error) = error else { break };
                late_errors.push(error);
            }
        }
        if let Some(response) = response {
            // Where scopes overlap, the earlier fault prevails. A write keeps its first error, and
            // any other result its last.
            if !matches!(response, Response::Other(kind) if matches!(**kind, ResponseKind::Produce(_))) {
                late_errors.reverse();
            }
            for error in late_errors {
                error.apply_after_handling(response);
            }
            for (_, error) in self.errors.iter().rev() {
                error.apply(response);
            }
        }
        fired
    }
}

fn changes(error: &ResourceError, response: &Response) -> bool {
    let mut failed = response.clone();
    error.apply_after_handling(&mut failed);
    failed != *response
}

fn is_rejected_write(response: &mut Response, scope: &Scope) -> bool {
    let Response::Other(kind) = response else { return false };
    let ResponseKind::Produce(produce) = &mut **kind else { return false };
    scope.writes(produce).is_empty()
}

/// Prepares a consumer's request for a throttled response, which starts no fetch session
/// (`FullFetchContext`). Returns `true` if that changed the request.
pub const fn prepare_throttled(request: &mut Request) -> bool {
    match request {
        Request::Fetch(fetch) if fetch.session_epoch == 0 => {
            fetch.session_epoch = SESSIONLESS_EPOCH;
            true
        }
        _ => false,
    }
}
