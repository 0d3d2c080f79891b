//! The free text in trace events. Unlike their other fields, it may change in any release.

use super::{ClientTraceEvent, GroupEvent, ShareEvent, TraceKind, TransactionEvent};

impl TraceKind {
    /// Returns the field that has the event's free text, if there is one.
    pub(super) fn description(&self) -> Option<&str> {
        match self {
            Self::NodeStopped { cause, .. }
            | Self::BrokerFenced { cause, .. }
            | Self::QuorumState { cause, .. }
            | Self::VoteAnswered { cause, .. }
            | Self::LeaderElected { cause, .. }
            | Self::IsrChanged { cause, .. }
            | Self::ReplicasChanged { cause, .. }
            | Self::IsrProposed { cause, .. }
            | Self::SegmentsDeleted { cause, .. }
            | Self::LogTruncated { cause, .. }
            | Self::ClientLoggedIn { mechanism: cause, .. }
            | Self::Group(
                GroupEvent::GroupState { cause, .. }
                | GroupEvent::MemberRemoved { cause, .. }
                | GroupEvent::GroupEpochBumped { cause, .. }
                | GroupEvent::RequestForgotten { cause, .. },
            )
            | Self::Share(
                ShareEvent::SharePartitionDropped { cause, .. }
                | ShareEvent::ShareRecordsChanged { cause, .. },
            )
            | Self::Transaction(TransactionEvent::TransactionState { cause, .. }) => Some(cause),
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
