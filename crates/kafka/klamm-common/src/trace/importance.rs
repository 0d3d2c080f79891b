//! Ranks trace events by their relevance to someone who is debugging a failure.

use super::{EventKind, TraceKind};

/// The importance of an error returned to a client.
pub const ERROR: u8 = 5;

/// Returns the importance of an event, or `None` for routine events.
pub fn importance(event: &TraceKind) -> Option<u8> {
    match event {
        // Already covered by the topic's creation event.
        TraceKind::LeaderElected { cause, .. } | TraceKind::IsrChanged { cause, .. }
            if cause.is_creation() =>
        {
            None
        }
        event => importance_of(event.kind()),
    }
}

/// Returns the importance of an event kind for debugging (higher is more important), or `None` for
/// routine events.
#[must_use]
pub const fn importance_of(kind: EventKind) -> Option<u8> {
    Some(match kind {
        EventKind::Stalled
        | EventKind::NodeHalted
        | EventKind::LogDirectoryOffline
        | EventKind::LogTruncated => 7,
        EventKind::NodeStopped | EventKind::NodeStarted | EventKind::FaultArmed | EventKind::FaultHealed => 6,
        EventKind::LeaderElected | EventKind::ControllerElected => 4,
        EventKind::BrokerFenced
        | EventKind::BrokerUnfenced
        | EventKind::IsrChanged
        | EventKind::IsrRefused
        | EventKind::ReplicasChanged
        | EventKind::SegmentsDeleted => 3,
        EventKind::TopicCreated
        | EventKind::TopicDeleted
        | EventKind::TopicNotCreated
        | EventKind::PartitionsAdded
        | EventKind::ConfigChanged
        | EventKind::LoginRefused
        | EventKind::FaultFired => 2,
        EventKind::GroupState
        | EventKind::GroupEpochBumped
        | EventKind::MemberJoined
        | EventKind::MemberRemoved
        | EventKind::TransactionRefused => 1,
        _ => return None,
    })
}
