//! The error for an invalid TLS setting.

/// An invalid TLS setting.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{key}: {reason}")]
pub struct Error {
    /// Kafka's name for the setting.
    pub key: String,
    /// The problem, and how to fix it. Never contains a password or private key.
    pub reason: String,
}

impl Error {
    pub(crate) fn new(key: &str, reason: impl Into<String>) -> Self {
        Self { key: key.to_owned(), reason: reason.into() }
    }
}
