//! The free text in trace events. Unlike their other fields, it may change in any release.

use super::{ClientTraceEvent, GroupEvent, ShareEvent, TraceKind, TransactionEvent};

impl TraceKind {
    /// Returns the field that has the event's free text, if there is one.
    pub fn description(&self) -> Option<&str> {
        match self {
            Self::NodeStopped { cause } => Some(cause.as_str()),
            Self::BrokerFenced { cause, .. }
            | Self::LeaderElected { cause, .. }
            | Self::IsrChanged { cause, .. }
            | Self::ReplicasChanged { cause, .. } => Some(cause.as_str()),
            Self::IsrProposed { cause, .. } => Some(cause.as_str()),
            Self::SegmentsDeleted { cause, .. } => Some(cause.as_str()),
            Self::LogTruncated { cause, .. } => Some(cause.as_str()),
            Self::Group(GroupEvent::MemberRemoved { cause, .. }) => Some(cause.as_str()),
            Self::Share(ShareEvent::ShareRecordsChanged { cause, .. }) => Some(cause.as_str()),
            Self::Transaction(TransactionEvent::TransactionState { cause, .. }) => Some(cause.as_str()),
            Self::QuorumState { cause, .. }
            | Self::VoteAnswered { cause, .. }
            | Self::ClientLoggedIn { mechanism: cause, .. }
            | Self::Group(
                GroupEvent::GroupState { cause, .. }
                | GroupEvent::GroupEpochBumped { cause, .. }
                | GroupEvent::RequestForgotten { cause, .. },
            )
            | Self::Share(ShareEvent::SharePartitionDropped { cause, .. }) => Some(cause),
            Self::LoginRefused { cause, .. }
            | Self::LogDirectoryOffline { cause, .. }
            | Self::LogUncleanable { cause, .. }
            | Self::NodeHalted { cause, .. }
            | Self::MetadataNotTaken { cause, .. }
            | Self::MetadataLogNotClosed { cause, .. }
            | Self::FetchNotAppended { cause, .. }
            | Self::Stalled { cause, .. } => Some(cause),
            Self::FaultArmed { text, .. }
            | Self::FaultFired { text, .. }
            | Self::TopicNotCreated { message: text, .. }
            | Self::Client(ClientTraceEvent::ClientFailed { error: text, .. })
            | Self::Transaction(TransactionEvent::TransactionRefused { state: text, .. }) => Some(text),
            _ => None,
        }
    }
}
