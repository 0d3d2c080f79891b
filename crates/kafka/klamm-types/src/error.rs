//! The error of both Rust APIs.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

/// An error from starting, controlling or inspecting a cluster. [`Error::kind`] returns its
/// category.
#[derive(Clone)]
#[non_exhaustive]
pub enum Error {
    /// A wait or an operation did not finish in time.
    Timeout {
        /// The limit. It is in virtual time in a test with `virtual_time`.
        after: Duration,
        /// What was expected within the limit, and the cluster's state at that time.
        state: String,
    },
    /// Any other error.
    #[non_exhaustive]
    Other {
        /// The category.
        kind: ErrorKind,
        /// What went wrong. Its text is the error's message.
        cause: Arc<dyn std::error::Error + Send + Sync>,
    },
}

/// The category of an error, returned by [`Error::kind`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum ErrorKind {
    /// The cluster or a node did not start, for example because of its configuration.
    StartFailed,
    /// The cluster is no longer running.
    Stopped,
    /// An argument, a step or a scenario file is invalid or unreadable.
    InvalidInput,
    /// The node, topic, partition, group, user, metric or fault does not exist.
    NotFound,
    /// The cluster rejected a record, a topic or another change, or its state does not allow it.
    Rejected,
    /// There is no leader, coordinator or controller, or no recording or trace to read.
    Unavailable,
    /// A wait or an operation did not finish in time.
    Timeout,
    /// A step, an expectation, a trace assertion or a service failed.
    ExpectationFailed,
}

impl Error {
    /// Creates an error from another one, or from a message. For a timeout, use [`Error::Timeout`].
    pub fn new(kind: ErrorKind, cause: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> Self {
        Self::Other { kind, cause: cause.into().into() }
    }

    /// Returns the error's category.
    pub const fn kind(&self) -> ErrorKind {
        match self {
            Self::Timeout { .. } => ErrorKind::Timeout,
            Self::Other { kind, .. } => *kind,
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Timeout { state, .. } => write!(f, "timed out: {state}"),
            Self::Other { cause, .. } => fmt::Display::fmt(cause, f),
        }
    }
}

/// Same as `Display`, because the test harness prints the `Debug` output of an error that a test
/// returns.
impl fmt::Debug for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl std::error::Error for Error {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match self {
            Self::Timeout { .. } => None,
            Self::Other { cause, .. } => cause.source(),
        }
    }
}
