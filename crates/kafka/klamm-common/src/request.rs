//! The request context that a handler keeps until it responds.

use klamm_wire::StrBytes;

use crate::client_identity::ClientIdentity;
use crate::effect::{Origin, ReplyTo};
use crate::principal::Principal;

/// The sender, API version and response destination of a request. To respond later, keep `reply_to`
/// and pass it to [`Ctx::reply`](crate::Ctx::reply).
#[derive(Debug, Clone)]
pub struct RequestContext {
    /// The destination of the response.
    pub reply_to: ReplyTo,
    pub origin: Origin,
    pub api_version: i16,
    /// The `client.id` from the request header.
    pub client_id: Option<StrBytes>,
}

impl RequestContext {
    /// Returns the `client.id`, or an empty string if there is none.
    pub fn client_id(&self) -> StrBytes {
        self.client_id.clone().unwrap_or_default()
    }

    /// Returns the principal of the request. A node's own requests are anonymous.
    pub fn principal(&self) -> Principal {
        self.origin.principal()
    }

    /// Returns the request to pass to [`Ctx::reject`](crate::Ctx::reject). For a forwarded request,
    /// that is the one which the client has sent.
    pub fn client_request(&self) -> ReplyTo {
        self.origin.client_request(self.reply_to)
    }

    /// Returns the client's identity for forwarding the request, or `None` for another node's own
    /// request.
    pub fn client_identity(&self) -> Option<Box<ClientIdentity>> {
        let client = match &self.origin {
            Origin::Client { principal, host, .. } => ClientIdentity {
                principal: principal.clone(),
                host: host.clone(),
                client_id: self.client_id.clone(),
                request: self.reply_to,
            },
            Origin::Forwarded { client, .. } => return Some(client.clone()),
            Origin::Node(_) => return None,
        };
        Some(Box::new(client))
    }

    /// Returns the client's host as Kafka prints an address, with a leading slash. Empty for
    /// another node's own request.
    pub fn client_host(&self) -> StrBytes {
        match &self.origin {
            Origin::Client { host, .. } => StrBytes::from(format!("/{host}")),
            Origin::Forwarded { client, .. } => StrBytes::from(format!("/{}", client.host)),
            Origin::Node(_) => StrBytes::default(),
        }
    }
}
