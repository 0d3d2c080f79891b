//! The registry's error type, and Confluent's error codes.

use crate::schema::InvalidSchema;

/// An error with one of Confluent's error codes.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct Error {
    code: Code,
    message: String,
}

impl Error {
    /// Returns the `error_code` of the REST API, whose first three digits are the HTTP status.
    pub fn code(&self) -> u32 {
        self.code as u32
    }

    pub(crate) fn is(&self, code: Code) -> bool {
        self.code == code
    }

    /// Returns the error with `prefix` and a colon in front of its message.
    pub(crate) fn within(self, prefix: impl std::fmt::Display) -> Self {
        self.code.error(format!("{prefix}: {}", self.message))
    }

    /// Returns the error for a feature of Confluent's registry that this one lacks.
    pub(crate) fn unsupported(feature: &str) -> Self {
        Code::OperationNotPermitted.error(format!(
            "klamm's Schema Registry does not support {feature}; remove this setting from the test, or run \
             it against Confluent's registry"
        ))
    }
}

impl From<InvalidSchema> for Error {
    fn from(error: InvalidSchema) -> Self {
        Code::InvalidSchema.error(format!("Invalid schema: {error}"))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Code {
    BadRequest = 400,
    NotFound = 404,
    MethodNotAllowed = 405,
    NotAcceptable = 406,
    ContentTooLarge = 413,
    UnsupportedMediaType = 415,
    UnprocessableContent = 422,
    SubjectNotFound = 40401,
    VersionNotFound = 40402,
    SchemaNotFound = 40403,
    SubjectSoftDeleted = 40404,
    SubjectNotSoftDeleted = 40405,
    VersionSoftDeleted = 40406,
    VersionNotSoftDeleted = 40407,
    CompatibilityNotConfigured = 40408,
    ModeNotConfigured = 40409,
    IncompatibleSchema = 40901,
    ResourceAlreadyAssociated = 40903,
    SubjectAssociated = 40904,
    NoActiveVersion = 40907,
    InvalidSchema = 42201,
    InvalidVersion = 42202,
    InvalidCompatibility = 42203,
    InvalidMode = 42204,
    OperationNotPermitted = 42205,
    ReferenceExists = 42206,
    InvalidSubject = 42208,
    ContextNotEmpty = 42211,
    InvalidAssociation = 42212,
    Store = 50001,
}

impl Code {
    pub(crate) fn error(self, message: impl Into<String>) -> Error {
        Error { code: self, message: message.into() }
    }
}
