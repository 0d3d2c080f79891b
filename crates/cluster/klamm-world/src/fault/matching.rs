//! Matches requests against the filters of faults.

use std::fmt;

use klamm_common::{ConnectionId, NodeId};
use klamm_types::matches_glob;
use klamm_wire::request_groups::{GROUP_APIS, any_group_matches};
use klamm_wire::request_transactions::{TRANSACTION_APIS, any_transactional_id_matches};
use klamm_wire::resource_error::Scope;
use klamm_wire::{ApiKey, Request, StrBytes, Uuid};

use super::{RequestMatch, RequestOrigin, SchemaRegistryMatch};

/// The meaning of `*` in a filter's `client.id`, group or transactional id.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum IdSyntax {
    /// It matches any characters.
    #[default]
    Wildcards,
    /// It matches itself, as in the recordings of 0.6.0.
    Literal,
}

impl IdSyntax {
    pub(crate) fn matches(self, filter: &str, id: &str) -> bool {
        match self {
            Self::Wildcards => matches_glob(filter, id),
            Self::Literal => filter == id,
        }
    }

    /// Returns `true` if there is no filter, or the request has a `client.id` that it matches.
    pub(crate) fn allows(self, filter: Option<&StrBytes>, client_id: Option<&StrBytes>) -> bool {
        filter.is_none_or(|filter| client_id.is_some_and(|id| self.matches(filter, id)))
    }
}

/// The attributes of a request that are known before its body is decoded.
#[derive(Debug, Clone, Copy)]
pub struct MatchedRequest<'a> {
    /// The request's API, or `None` if klamm does not know the API key.
    pub api: Option<ApiKey>,
    /// The sender's `client.id`.
    pub client_id: Option<&'a StrBytes>,
    /// The client connection that the request arrived on.
    pub connection: Option<ConnectionId>,
    /// The broker or controller that sent the request, or `None` for a client.
    pub from: Option<NodeId>,
    /// The broker or controller that receives the request.
    pub to: NodeId,
}

impl MatchedRequest<'_> {
    /// Returns `true` if the request matches the filters that do not depend on its body.
    pub(crate) fn fits(&self, on: &RequestMatch, syntax: IdSyntax) -> bool {
        let origin_matches = match on.from {
            None | Some(RequestOrigin::Any) => true,
            Some(RequestOrigin::Clients) => self.from.is_none(),
            Some(RequestOrigin::Nodes) => self.from.is_some(),
            Some(RequestOrigin::Node(node)) => self.from == Some(node),
        };
        origin_matches
            && on.api.is_none_or(|api| self.api == Some(api))
            && on.to.is_none_or(|to| to == self.to)
            && syntax.allows(on.client_id.as_ref(), self.client_id)
            && on.connection.is_none_or(|connection| self.connection == Some(connection))
    }
}

/// Returns the topic and the partition that a filter names. `id_of` resolves a topic name to its
/// id.
pub(crate) fn topic_scope(on: &RequestMatch, id_of: &dyn Fn(&StrBytes) -> Option<Uuid>) -> Scope {
    let topic_id = on.topic.as_ref().and_then(id_of);
    Scope { topic: on.topic.clone(), topic_id, partition: on.partition, coordinator_key: None }
}

/// Returns `true` if a request names the filter's group and transactional id, where they are set.
pub(crate) fn names_keys(request: &Request, on: &RequestMatch, syntax: IdSyntax) -> bool {
    // A field that the request's version does not have is an empty id.
    let is_named = |filter: &StrBytes, id: &StrBytes| !id.is_empty() && syntax.matches(filter, id);
    let names_group = |group| any_group_matches(request, &mut |id| is_named(group, id));
    let names_transaction = |own| any_transactional_id_matches(request, &mut |id| is_named(own, id));
    on.group.as_ref().is_none_or(names_group) && on.transactional_id.as_ref().is_none_or(names_transaction)
}

/// Checks that a request of the filter's API can name its group and its transactional id.
pub(crate) fn validate_keys(on: &RequestMatch) -> Result<(), String> {
    for (id, id_name, noun, apis) in [
        (&on.group, "group id", "group", &GROUP_APIS[..]),
        (&on.transactional_id, "transactional id", "transactional id", &TRANSACTION_APIS[..]),
    ] {
        let Some(id) = id else { continue };
        if id.is_empty() {
            return Err(format!("the {id_name} is empty"));
        }
        if let Some(api) = on.api.filter(|api| !apis.contains(api)) {
            return Err(format!("{api:?} requests do not name a {noun}; match the client id instead"));
        }
    }
    Ok(())
}

/// The attributes of a request to the Schema Registry that faults can match.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SchemaRegistryRequest {
    /// The HTTP method.
    pub method: StrBytes,
    /// The percent-decoded path, without the query.
    pub path: StrBytes,
    /// The user name in the Basic credentials, or an empty string.
    pub user: StrBytes,
}

impl fmt::Display for SchemaRegistryRequest {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the Schema Registry request {} {}", self.method, self.path.escape_debug())
    }
}

impl SchemaRegistryRequest {
    pub(crate) fn fits(&self, on: &SchemaRegistryMatch) -> bool {
        on.method.as_ref().is_none_or(|method| *method == self.method)
            && on.path.as_ref().is_none_or(|prefix| self.path.starts_with(prefix.as_str()))
            && on.user.as_ref().is_none_or(|user| *user == self.user)
    }
}
