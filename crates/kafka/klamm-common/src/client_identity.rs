//! The identity of the client behind a request, as passed between nodes.

use klamm_wire::StrBytes;

use crate::effect::ReplyTo;
use crate::principal::Principal;

/// The client host of in-process requests, which are made on behalf of the code that started the
/// cluster and are always authorized. A request that arrives on a listener has a real address
/// instead.
pub const IN_PROCESS_HOST: &str = "klamm";

/// The client that sent a request. Authorization and quotas are based on it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientIdentity {
    /// The principal of the connection.
    pub principal: Principal,
    /// The client's host as Kafka prints it, without the leading slash.
    pub host: StrBytes,
    /// The `client.id` from the request header.
    pub client_id: Option<StrBytes>,
    /// The client's own request, for which the receiver states its reasons.
    pub request: ReplyTo,
}
