//! Breakpoints: named points at which a test can pause part of a node's work.

use std::fmt;
use std::str::FromStr;

use klamm_sorted::SortedSet;

use crate::ctx::Ctx;
use crate::effect::Effect;
use crate::ids::TopicPartition;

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
    AlterPartitionAnswerInFlight,
    /// A follower has truncated its log but has not sent its next fetch.
    BetweenTruncateAndFetch,
    /// A leader has handled a follower's fetch, but the follower has not received the response.
    FollowerFetchAnswerInFlight,
    /// A coordinator has been elected but has not loaded its partition's log.
    CoordinatorLoading,
    /// The active controller has appended metadata records, but no other controller has fetched
    /// them.
    AfterMetadataAppendBeforeReplication,
}

#[expect(non_upper_case_globals, reason = "these are used like variants")]
impl BreakpointKind {
    /// The standard name of [`AlterPartitionAnswerInFlight`](Self::AlterPartitionAnswerInFlight).
    pub const AlterPartitionResponseInFlight: Self = Self::AlterPartitionAnswerInFlight;
    /// The standard name of [`FollowerFetchAnswerInFlight`](Self::FollowerFetchAnswerInFlight).
    pub const FollowerFetchResponseInFlight: Self = Self::FollowerFetchAnswerInFlight;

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

/// An unknown breakpoint name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("unknown breakpoint {name:?}; expected one of: {}", names())]
pub struct UnknownBreakpointKind {
    /// The name that was given.
    pub name: String,
}

fn names() -> String {
    let names: Vec<_> = BreakpointKind::ALL.iter().map(|point| point.standard_name()).collect();
    names.join(", ")
}

impl FromStr for BreakpointKind {
    type Err = UnknownBreakpointKind;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        let point = Self::ALL.iter().find(|point| point.standard_name() == name || point.name() == name);
        point.copied().ok_or_else(|| UnknownBreakpointKind { name: name.to_owned() })
    }
}

/// The armed breakpoints of one node. If there are none, checking a location costs one branch.
#[derive(Debug, Clone, Default)]
pub struct Breakpoints {
    armed: Vec<ArmedBreakpoint>,
}

#[derive(Debug, Clone)]
struct ArmedBreakpoint {
    fault: u32,
    at: BreakpointKind,
    partition: Option<TopicPartition>,
    /// The number of hits to ignore before pausing.
    skip: u32,
    /// The partitions paused at this breakpoint.
    paused: SortedSet<TopicPartition>,
}

/// The result of reaching a breakpoint location.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BreakpointAction {
    /// Continue.
    Continue,
    /// Pause, and report to the world that the breakpoint with this fault id was hit.
    Hit(u32),
    /// Stay paused. The hit has already been reported.
    StayPaused,
}

impl Breakpoints {
    /// Returns whether no breakpoint is armed.
    pub const fn is_empty(&self) -> bool {
        self.armed.is_empty()
    }

    /// Arms a breakpoint that pauses from the `nth` hit on.
    pub fn arm(&mut self, fault: u32, at: BreakpointKind, partition: Option<TopicPartition>, nth: u32) {
        self.armed.push(ArmedBreakpoint {
            fault,
            at,
            partition,
            skip: nth.saturating_sub(1),
            paused: SortedSet::new(),
        });
    }

    /// Disarms a breakpoint. Returns its location and the partitions that were paused there.
    pub fn disarm(&mut self, fault: u32) -> Option<(BreakpointKind, SortedSet<TopicPartition>)> {
        let armed = self.armed.iter().position(|armed| armed.fault == fault);
        armed.map(|armed| self.armed.remove(armed)).map(|armed| (armed.at, armed.paused))
    }

    /// Discards the paused state of a partition whose work will not resume. The next time that the
    /// partition reaches this location counts as a new hit.
    pub fn abandon(&mut self, at: BreakpointKind, partition: &TopicPartition) {
        for armed in self.armed.iter_mut().filter(|armed| armed.at == at) {
            armed.paused.remove(partition);
        }
    }

    /// Checks whether a partition that has reached a location must pause.
    pub fn check(&mut self, at: BreakpointKind, partition: &TopicPartition) -> BreakpointAction {
        for armed in &mut self.armed {
            if armed.at != at || armed.partition.as_ref().is_some_and(|only| only != partition) {
                continue;
            }
            if armed.paused.contains(partition) {
                return BreakpointAction::StayPaused;
            }
            if armed.skip > 0 {
                armed.skip -= 1;
                continue;
            }
            armed.paused.insert(partition.clone());
            return BreakpointAction::Hit(armed.fault);
        }
        BreakpointAction::Continue
    }

    /// Like [`Breakpoints::check`], but also reports a new hit to the world. Returns whether to
    /// pause.
    pub fn check_and_report(
        &mut self,
        ctx: &mut Ctx<'_>,
        at: BreakpointKind,
        partition: &TopicPartition,
    ) -> bool {
        match self.check(at, partition) {
            BreakpointAction::Continue => false,
            BreakpointAction::StayPaused => true,
            BreakpointAction::Hit(fault) => {
                ctx.effects.push(Effect::BreakpointReached { fault, at, partition: partition.clone() });
                true
            }
        }
    }

    /// Returns whether a partition is paused at a location.
    pub fn is_paused(&self, at: BreakpointKind, partition: &TopicPartition) -> bool {
        self.armed.iter().any(|armed| armed.at == at && armed.paused.contains(partition))
    }

    /// Returns the number of partitions paused at a breakpoint.
    pub fn paused_count(&self, fault: u32) -> usize {
        self.armed.iter().filter(|armed| armed.fault == fault).map(|armed| armed.paused.len()).sum()
    }
}
