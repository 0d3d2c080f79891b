//! A member of a classic group (Kafka's `ClassicGroupMember`).

use bytes::Bytes;
use klamm_common::ReplyTo;
use klamm_wire::StrBytes;

/// A request whose response has not been sent yet.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct ParkedRequest {
    pub(crate) to: ReplyTo,
    /// The request's API version.
    pub(crate) version: i16,
}

/// A protocol that a member supports: an assignor name and the member's subscription for that
/// assignor.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Protocol {
    /// The assignor name.
    pub(crate) name: StrBytes,
    /// The subscription; opaque to the coordinator.
    pub(crate) metadata: Bytes,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Member {
    /// The member id, assigned by the coordinator.
    pub(crate) id: StrBytes,
    /// `group.instance.id` of a static member (KIP-345).
    pub(crate) instance_id: Option<StrBytes>,
    /// `client.id` of the request that added it.
    pub(crate) client_id: StrBytes,
    /// Host of the request that added it, with Kafka's leading slash.
    pub(crate) client_host: StrBytes,
    /// The time that the group waits for this member to rejoin, in milliseconds.
    pub(crate) rebalance_timeout_ms: i32,
    /// The maximum time between heartbeats, in milliseconds.
    pub(crate) session_timeout_ms: i32,
    /// The supported protocols in order of preference; names are unique.
    pub(crate) protocols: Vec<Protocol>,
    /// The latest assignment from the leader.
    pub(crate) assignment: Bytes,
    /// The parked JoinGroup request, if any.
    pub(crate) joining: Option<ParkedRequest>,
    /// The parked SyncGroup request, if any.
    pub(crate) syncing: Option<ParkedRequest>,
    /// Whether the member is still waiting for its first JoinGroup response. It cannot send
    /// heartbeats yet, because it does not know its id.
    pub(crate) is_new: bool,
}

impl Member {
    pub(crate) const fn is_static(&self) -> bool {
        self.instance_id.is_some()
    }

    /// Returns the member's subscription for a protocol, or empty bytes if it does not support the
    /// protocol.
    pub(crate) fn metadata(&self, protocol: Option<&StrBytes>) -> Bytes {
        protocol
            .and_then(|name| self.protocols.iter().find(|p| p.name == *name))
            .map(|p| p.metadata.clone())
            .unwrap_or_default()
    }

    /// Whether the member is exempt from session expiry because it has a parked request. A new
    /// member is never exempt: otherwise a client that timed out would stay in the group as an
    /// orphan.
    pub(crate) const fn has_satisfied_heartbeat(&self) -> bool {
        !self.is_new && (self.joining.is_some() || self.syncing.is_some())
    }
}
