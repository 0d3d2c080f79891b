//! The anomalies that the checker reports.

use std::fmt;

/// An anomaly in a history.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Anomaly {
    pub kind: Kind,
    /// A human-readable description.
    pub description: String,
    /// The reason that Kafka allows this anomaly, or `None` if it is a violation.
    pub allowed: Option<&'static str>,
}

impl Anomaly {
    pub(super) fn forbidden(kind: Kind, description: String) -> Self {
        Self { kind, description, allowed: None }
    }

    pub(super) fn new(kind: Kind, description: String, allowed: Option<&'static str>) -> Self {
        Self { kind, description, allowed }
    }
}

impl fmt::Display for Anomaly {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.kind, self.description)?;
        self.allowed.map_or(Ok(()), |why| write!(f, " (allowed: {why})"))
    }
}

/// The kinds of anomalies, under Jepsen's names where it has one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Kind {
    /// An acknowledged value was never read, although later offsets were.
    LostWrite,
    /// An acknowledged value is beyond the last offset read, although the partition was read to its
    /// end.
    Unseen,
    /// A value was read whose send failed, or whose transaction did not commit (Adya's G1a).
    AbortedRead,
    /// A value was read before its transaction's commit was requested.
    PrecommittedRead,
    /// Part of a transaction was read, and the rest is missing.
    TornTransaction,
    /// One value appears at two offsets.
    Duplicate,
    /// Two values were seen at one offset.
    InconsistentOffset,
    /// A value was read that was never sent to that partition.
    Unsent,
    /// A consumer skipped an existing value.
    PollSkip,
    /// A consumer's offset went backwards without a seek or reassignment.
    NonmonotonicPoll,
    /// Two values of one producer are out of order.
    NonmonotonicSend,
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::LostWrite => "lost write",
            Self::Unseen => "unseen",
            Self::AbortedRead => "aborted read",
            Self::PrecommittedRead => "precommitted read",
            Self::TornTransaction => "torn transaction",
            Self::Duplicate => "duplicate",
            Self::InconsistentOffset => "inconsistent offset",
            Self::Unsent => "unsent",
            Self::PollSkip => "poll skip",
            Self::NonmonotonicPoll => "non-monotonic poll",
            Self::NonmonotonicSend => "non-monotonic send",
        })
    }
}
