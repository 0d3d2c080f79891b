//! The kinds of faults that the simulator injects.

use std::fmt;
use std::str::FromStr;

/// A kind of fault or admin operation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum FaultKind {
    /// A process is killed, and restarts later.
    Crash,
    /// A machine loses power: unflushed data is lost or torn.
    Power,
    /// A broker shuts down gracefully, and restarts later.
    Stop,
    /// A process is paused for a while, and becomes a zombie.
    Pause,
    /// A link between two nodes is cut, in one or both directions.
    Cut,
    /// A link's latency increases.
    Slow,
    /// A wall clock is skewed.
    Skew,
    /// A disk fails or fills up.
    Disk,
    /// A controller is killed, and restarts later.
    Controller,
    /// Admin operations: creating and deleting topics, changing configs, electing leaders,
    /// reassigning replicas and deleting records.
    Admin,
    /// Requests or responses are delayed, dropped, held or failed, or their connections are closed.
    Request,
    /// A node is held at a breakpoint.
    Breakpoint,
    /// A transaction or group coordinator is killed or paused.
    Coordinator,
    /// Controllers are added to and removed from the metadata quorum.
    Voters,
}

impl FaultKind {
    /// All kinds.
    pub const ALL: [Self; 14] = [
        Self::Crash,
        Self::Power,
        Self::Stop,
        Self::Pause,
        Self::Cut,
        Self::Slow,
        Self::Skew,
        Self::Disk,
        Self::Controller,
        Self::Admin,
        Self::Request,
        Self::Breakpoint,
        Self::Coordinator,
        Self::Voters,
    ];

    /// The number of kinds, from the start of `ALL`, that every profile with faults may use.
    pub(crate) const BASIC_COUNT: usize = 10;
    /// The number of kinds, from the start of `ALL`, that may be used without being requested
    /// explicitly.
    pub(crate) const EXTENDED_COUNT: usize = 13;

    /// Returns the name used on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Crash => "crash",
            Self::Power => "power",
            Self::Stop => "stop",
            Self::Pause => "pause",
            Self::Cut => "cut",
            Self::Slow => "slow",
            Self::Skew => "skew",
            Self::Disk => "disk",
            Self::Controller => "controller",
            Self::Admin => "admin",
            Self::Request => "request",
            Self::Breakpoint => "breakpoint",
            Self::Coordinator => "coordinator",
            Self::Voters => "voters",
        }
    }
}

impl fmt::Display for FaultKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// The error for an unknown fault kind name.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("unknown fault kind {0:?}; expected one of {names}", names = FaultKind::ALL.map(FaultKind::name).join(", "))]
pub struct UnknownFaultKind(pub String);

impl FromStr for FaultKind {
    type Err = UnknownFaultKind;

    fn from_str(name: &str) -> Result<Self, UnknownFaultKind> {
        Self::ALL
            .into_iter()
            .find(|kind| kind.name() == name)
            .ok_or_else(|| UnknownFaultKind(name.to_owned()))
    }
}
