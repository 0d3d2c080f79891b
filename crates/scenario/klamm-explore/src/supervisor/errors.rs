//! The error that only the user can fix.

/// Invalid input, or another problem that only the user can fix. Exits with code 2.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct UsageError(pub String);
