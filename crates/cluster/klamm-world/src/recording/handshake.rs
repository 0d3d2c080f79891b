//! The reason in a [`Input::HandshakeFailed`](crate::Input::HandshakeFailed).
//!
//! Recordings store it as text, so the phrases here are part of their format and must not change.

use klamm_wire::ApiKey;
use klamm_wire::api::Api;

const UNSUPPORTED: &str = "unsupported ";
const SUPPORTED: &str = " (supported: ";

/// The reason why a connection failed before a request could be decoded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HandshakeFailure {
    /// The broker does not support the version of the request.
    UnsupportedVersion,
    /// The TLS settings of the client and of the listener do not match.
    Tls,
}

impl HandshakeFailure {
    /// Returns the text to record for a request whose version is not in `min..=max`.
    pub fn unsupported_version(key: ApiKey, version: i16, min: i16, max: i16) -> String {
        format!("{UNSUPPORTED}{} version {version}{SUPPORTED}{min} to {max})", Api::of(key).name)
    }

    /// Returns the kind of a recorded reason.
    pub fn of(reason: &str) -> Self {
        let is_about_version = reason.starts_with(UNSUPPORTED) && reason.contains(SUPPORTED);
        if is_about_version { Self::UnsupportedVersion } else { Self::Tls }
    }
}
