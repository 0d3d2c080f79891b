//! The API's error response, with a machine-readable name and a human-readable message.

use hyper::StatusCode;
use klamm_types::{Error, ErrorCode, ErrorKind};
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::Value;

/// The body of an error response.
#[derive(Debug, Clone, Serialize, JsonSchema)]
#[schemars(rename = "Error")]
pub(crate) struct ApiError {
    #[serde(skip)]
    pub(crate) status: u16,
    /// The error name. Kafka's error name is used if there is one.
    pub(crate) error: String,
    /// A human-readable description of the error, usually with a way to fix it.
    pub(crate) message: String,
    /// For a fault step that failed, `message` without line numbers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) message_without_lines: Option<String>,
    /// The validation errors of invalid steps.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<Vec<StepError>>")]
    pub(crate) errors: Option<Box<Value>>,
}

/// A syntax or validation error in a step, as reported by the scenario language.
#[derive(JsonSchema)]
#[expect(dead_code, reason = "only the schema is used")]
struct StepError {
    /// The name of the input that contains the step.
    file: String,
    /// The line number, starting at 1.
    line: usize,
    column: usize,
    message: String,
    /// A short label for the error's location.
    label: String,
    /// A suggested fix.
    help: Option<String>,
    /// `HEADER_AFTER_STEP` for a line that configures a cluster that is already running. Null for
    /// other errors.
    code: Option<String>,
}

impl ApiError {
    pub(crate) fn new(status: StatusCode, error: &str, message: impl Into<String>) -> Self {
        Self {
            status: status.as_u16(),
            error: error.to_owned(),
            message: message.into(),
            message_without_lines: None,
            errors: None,
        }
    }

    /// Creates a 400 error for a malformed or invalid request.
    pub(crate) fn invalid(message: impl Into<String>) -> Self {
        Self::new(StatusCode::BAD_REQUEST, "INVALID_REQUEST", message)
    }

    /// Creates a 404 error for a resource that does not exist.
    pub(crate) fn not_found(error: &str, message: impl Into<String>) -> Self {
        Self::new(StatusCode::NOT_FOUND, error, message)
    }

    /// Creates a 409 error for a valid request that the cluster cannot carry out in its current
    /// state.
    pub(crate) fn conflict(error: &str, message: impl Into<String>) -> Self {
        Self::new(StatusCode::CONFLICT, error, message)
    }
}

impl From<Error> for ApiError {
    fn from(error: Error) -> Self {
        let code = std::error::Error::source(&error).and_then(|source| source.downcast_ref::<ErrorCode>());
        match (&error, error.kind()) {
            (Error::Timeout { state, .. }, _) => Self::conflict("TIMEOUT", state),
            (_, ErrorKind::InvalidInput) => Self::invalid(error.to_string()),
            (_, ErrorKind::NotFound) => Self::not_found("UNKNOWN_TOPIC_OR_PARTITION", error.to_string()),
            (_, ErrorKind::Stopped) => {
                Self::new(StatusCode::SERVICE_UNAVAILABLE, "CLUSTER_DEAD", error.to_string())
            }
            _ => Self::conflict(code.map_or("IMPOSSIBLE", |code| code.name()), error.to_string()),
        }
    }
}
