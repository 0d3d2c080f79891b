//! Classifies errors.
//!
//! The variants with only a message are classified by their phrases. One type writes and
//! recognizes those of each variant: [`TracePhrase`], [`FaultPhrase`], and [`StartErrorKind`].

use std::fmt::Display;

use klamm_report::history::RequestListError;
use klamm_server::{NodeError, StartError, StartErrorKind};
use klamm_test_support::ErrorKind;
use klamm_world::{FaultError, FaultPhrase};

use crate::error::Error;

/// The start of an [`Error::Trace`] that is not about a failed expectation.
#[derive(Debug, Clone, Copy)]
pub(crate) enum TracePhrase {
    UnreadableScenario,
    InvalidSteps,
    InvalidRequestFilter,
    Stopped,
    NoFindings,
    NoRequestList,
    NoEvents,
    DiscardedEvents,
}

impl TracePhrase {
    const ALL: [Self; 8] = [
        Self::UnreadableScenario,
        Self::InvalidSteps,
        Self::InvalidRequestFilter,
        Self::Stopped,
        Self::NoFindings,
        Self::NoRequestList,
        Self::NoEvents,
        Self::DiscardedEvents,
    ];

    const fn text(self) -> &'static str {
        match self {
            Self::UnreadableScenario => "cannot read the scenario ",
            Self::InvalidSteps => "invalid steps:\n",
            Self::InvalidRequestFilter => "invalid request filter: ",
            Self::Stopped => "cannot run steps: ",
            Self::NoFindings => "findings are unavailable: ",
            Self::NoRequestList => RequestListError::UNAVAILABLE,
            Self::NoEvents => "the cluster retains no trace events; ",
            Self::DiscardedEvents => "cannot determine whether ",
        }
    }

    const fn kind(self) -> ErrorKind {
        match self {
            Self::UnreadableScenario | Self::InvalidSteps | Self::InvalidRequestFilter => {
                ErrorKind::InvalidInput
            }
            Self::Stopped => ErrorKind::Stopped,
            Self::NoFindings | Self::NoRequestList | Self::NoEvents | Self::DiscardedEvents => {
                ErrorKind::Unavailable
            }
        }
    }

    /// Creates the error whose message is this phrase followed by `rest`.
    pub(crate) fn error(self, rest: impl Display) -> Error {
        Error::Trace(format!("{}{rest}", self.text()))
    }

    fn of(message: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|phrase| message.starts_with(phrase.text()))
    }
}

impl Error {
    /// Returns the error's category.
    ///
    /// ```
    /// # fn main() -> klamm::TestResult {
    /// let cluster = klamm::Cluster::builder().brokers(1).start_blocking()?;
    /// let error = cluster.create_topic("orders", 1, 3).unwrap_err();
    /// assert_eq!(error.kind(), klamm::ErrorKind::Rejected);
    /// # Ok(())
    /// # }
    /// ```
    pub fn kind(&self) -> ErrorKind {
        match self {
            Self::Start(error) => start_kind(error),
            Self::Fault(error) => fault_kind(error),
            Self::Trace(message) => {
                TracePhrase::of(message).map_or(ErrorKind::ExpectationFailed, TracePhrase::kind)
            }
            Self::Node(NodeError::Failed { .. }) => ErrorKind::StartFailed,
            Self::Node(NodeError::Dead(_)) => ErrorKind::Stopped,
            Self::CannotFork(_) => ErrorKind::Rejected,
            Self::NoBreakpoint { .. } => ErrorKind::InvalidInput,
            Self::Node(NodeError::Unknown(_))
            | Self::Metric(_)
            | Self::NoBroker { .. }
            | Self::NoController { .. }
            | Self::NoUser { .. }
            | Self::NoPartition { .. } => ErrorKind::NotFound,
            Self::Timeout { .. } => ErrorKind::Timeout,
        }
    }
}

fn start_kind(error: &StartError) -> ErrorKind {
    match StartErrorKind::of(error) {
        StartErrorKind::StartFailed => ErrorKind::StartFailed,
        StartErrorKind::InvalidInput => ErrorKind::InvalidInput,
        StartErrorKind::Stopped => ErrorKind::Stopped,
        StartErrorKind::Timeout => ErrorKind::Timeout,
        StartErrorKind::NotFound => ErrorKind::NotFound,
        StartErrorKind::Rejected => ErrorKind::Rejected,
    }
}

fn fault_kind(error: &FaultError) -> ErrorKind {
    match error {
        FaultError::Senseless(_) => match FaultPhrase::of(error) {
            Some(FaultPhrase::CannotFailOver) => ErrorKind::Rejected,
            Some(FaultPhrase::NoCoordinator | FaultPhrase::NoRunningLeader) => ErrorKind::Unavailable,
            None => ErrorKind::InvalidInput,
        },
        FaultError::NoController(_) => ErrorKind::Unavailable,
        FaultError::NoFault(_)
        | FaultError::NoNode { .. }
        | FaultError::NoClient(_)
        | FaultError::NoTopic { .. }
        | FaultError::NoPartition { .. }
        | FaultError::NoGroup { .. }
        | FaultError::NoMember { .. } => ErrorKind::NotFound,
        FaultError::Over(_)
        | FaultError::Down(..)
        | FaultError::Up(_)
        | FaultError::Paused(_)
        | FaultError::NotPaused(_)
        | FaultError::NoCertificate
        | FaultError::Unfit { .. } => ErrorKind::Rejected,
        _ => ErrorKind::InvalidInput,
    }
}
