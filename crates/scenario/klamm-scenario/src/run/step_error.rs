//! The result of a step's request.

use std::fmt;

use klamm_wire::ErrorCode;
use klamm_world::scripted::ClientError;

/// The error of a step's request. As in Kafka, [`Self::NONE`] is a success.
///
/// Its `Display` text is the name that a step's `error` property and a report use.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum StepError {
    /// One of Kafka's errors.
    Kafka(ErrorCode),
    /// An error code that klamm does not know.
    UnknownCode(i16),
    /// The error of a simulated consumer's operation.
    Client(ClientError),
    /// The request has no result yet.
    Pending,
    /// The connection was closed, or no broker has responded.
    Disconnected,
    /// The fetched epoch ends before the fetch offset.
    DivergingEpoch,
    /// The producer's state does not allow the call (`IllegalStateException`).
    IllegalState,
    /// A share consumer acknowledges a record that it has not acquired.
    NotAcquired { client: String, record: String },
}

impl StepError {
    pub(crate) const NONE: Self = Self::Kafka(ErrorCode::None);

    /// The results that a step can expect in addition to Kafka's errors.
    const EXPECTABLE: [Self; 3] = [Self::Pending, Self::Disconnected, Self::DivergingEpoch];

    pub(crate) fn from_code(code: i16) -> Self {
        ErrorCode::from_code(code).map_or(Self::UnknownCode(code), Self::Kafka)
    }

    /// Returns `true` if a step's `error` property accepts the name.
    pub(crate) fn can_be_expected(name: &str) -> bool {
        ErrorCode::from_name(name).is_some() || Self::EXPECTABLE.iter().any(|error| error.is_named(name))
    }

    /// Converts a response's error code to a result.
    pub(crate) fn check(code: i16) -> Result<(), Self> {
        let error = Self::from_code(code);
        if error.is_none() { Ok(()) } else { Err(error) }
    }

    /// Returns `true` for a success.
    pub(crate) fn is_none(&self) -> bool {
        *self == Self::NONE
    }

    /// Returns `true` if this is one of the given errors of Kafka.
    pub(crate) fn is_one_of(&self, codes: &[ErrorCode]) -> bool {
        matches!(self, Self::Kafka(code) if codes.contains(code))
    }

    /// Returns `true` if this is the error that a step's `error` property names.
    pub(crate) fn is_named(&self, name: &str) -> bool {
        self.to_string() == name
    }
}

/// Returns the names that a step's `error` property accepts.
pub fn error_names() -> Vec<String> {
    let of_kafka = ErrorCode::ALL.iter().copied().map(StepError::Kafka);
    of_kafka.chain(StepError::EXPECTABLE).map(|error| error.to_string()).collect()
}

impl From<ErrorCode> for StepError {
    fn from(code: ErrorCode) -> Self {
        Self::Kafka(code)
    }
}

impl fmt::Display for StepError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Kafka(code) => f.write_str(code.name()),
            Self::UnknownCode(code) => write!(f, "error {code}"),
            Self::Client(error) => f.write_str(error.name()),
            Self::Pending => f.write_str("PENDING"),
            Self::Disconnected => f.write_str("DISCONNECTED"),
            Self::DivergingEpoch => f.write_str("DIVERGING_EPOCH"),
            Self::IllegalState => f.write_str("ILLEGAL_STATE"),
            Self::NotAcquired { client, record } => write!(f, "{client} has not acquired {record}"),
        }
    }
}

/// The result of an admin request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct AdminResult {
    pub(crate) error: StepError,
    /// The broker's message for the error, or the runner's.
    pub(crate) message: Option<String>,
}

impl AdminResult {
    pub(crate) fn failed(error: impl Into<StepError>, message: impl Into<String>) -> Self {
        Self { error: error.into(), message: Some(message.into()) }
    }

    pub(crate) fn without_message(error: impl Into<StepError>) -> Self {
        Self { error: error.into(), message: None }
    }

    /// Returns the error's name and message, unless the request has succeeded.
    pub(crate) fn failure(&self) -> Option<String> {
        let message = self.message.as_deref().unwrap_or_default();
        (!self.error.is_none()).then(|| format!("{} {message}", self.error))
    }
}
