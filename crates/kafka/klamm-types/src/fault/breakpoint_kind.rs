//! The points at which a breakpoint can hold a node.

use std::fmt;
use std::str::FromStr;

use crate::{Error, ErrorKind};

/// The location of a breakpoint. While a breakpoint is armed, the work after this point is paused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum BreakpointKind {
    /// A leader has appended a produced batch but has not sent the response.
    AfterAppendBeforeAck,
    /// A leader's high watermark has advanced, but the delayed operations that wait for it have not
    /// been checked.
    AfterHwAdvanceBeforePurgatory,
    /// A leader has sent an AlterPartition request, but the controller has not received it.
    AlterPartitionInFlight,
    /// The controller has handled an AlterPartition request, but the leader has not received the
    /// response.
    AlterPartitionResponseInFlight,
    /// A follower has truncated its log but has not sent its next fetch.
    BetweenTruncateAndFetch,
    /// A leader has handled a follower's fetch, but the follower has not received the response.
    FollowerFetchResponseInFlight,
    /// A coordinator has been elected but has not loaded its partition's log.
    CoordinatorLoading,
    /// The active controller has appended metadata records, but no other controller has fetched
    /// them.
    AfterMetadataAppendBeforeReplication,
}

impl BreakpointKind {
    /// All breakpoint locations.
    pub const ALL: &'static [Self] = &[
        Self::AfterAppendBeforeAck,
        Self::AfterHwAdvanceBeforePurgatory,
        Self::AlterPartitionInFlight,
        Self::AlterPartitionResponseInFlight,
        Self::BetweenTruncateAndFetch,
        Self::FollowerFetchResponseInFlight,
        Self::CoordinatorLoading,
        Self::AfterMetadataAppendBeforeReplication,
    ];

    /// Returns the name that recordings, traces and plan files contain.
    pub const fn name(self) -> &'static str {
        match self {
            Self::AfterAppendBeforeAck => "after_append_before_ack",
            Self::AfterHwAdvanceBeforePurgatory => "after_hw_advance_before_purgatory",
            Self::AlterPartitionInFlight => "alterpartition_inflight",
            Self::AlterPartitionResponseInFlight => "alterpartition_answer_inflight",
            Self::BetweenTruncateAndFetch => "between_truncate_and_fetch",
            Self::FollowerFetchResponseInFlight => "follower_fetch_answer_inflight",
            Self::CoordinatorLoading => "coordinator_loading",
            Self::AfterMetadataAppendBeforeReplication => "after_metadata_append_before_replication",
        }
    }

    /// Returns the documented name. Tests and scenarios can use this or [`name`](Self::name).
    const fn standard_name(self) -> &'static str {
        match self {
            Self::AlterPartitionResponseInFlight => "alterpartition_response_inflight",
            Self::FollowerFetchResponseInFlight => "follower_fetch_response_inflight",
            _ => self.name(),
        }
    }
}

impl fmt::Display for BreakpointKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for BreakpointKind {
    type Err = Error;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        let point = Self::ALL.iter().find(|point| point.standard_name() == name || point.name() == name);
        point.copied().ok_or_else(|| {
            let names: Vec<_> = Self::ALL.iter().map(|point| point.standard_name()).collect();
            let message = format!("unknown breakpoint {name:?}; expected one of: {}", names.join(", "));
            Error::new(ErrorKind::InvalidInput, message)
        })
    }
}
