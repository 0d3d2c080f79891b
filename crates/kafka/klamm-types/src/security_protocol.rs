//! The protocols of a secured cluster.

use std::fmt;
use std::str::FromStr;

/// A security protocol other than `PLAINTEXT` for connections between clients and brokers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SecurityProtocol {
    /// SASL authentication without encryption.
    SaslPlaintext,
    /// TLS. Users authenticate with client certificates.
    Ssl,
    /// SASL authentication over TLS.
    SaslSsl,
}

impl SecurityProtocol {
    /// All variants.
    pub const ALL: [Self; 3] = [Self::SaslPlaintext, Self::Ssl, Self::SaslSsl];

    /// Returns the `security.protocol` value.
    pub const fn name(self) -> &'static str {
        match self {
            Self::SaslPlaintext => "SASL_PLAINTEXT",
            Self::Ssl => "SSL",
            Self::SaslSsl => "SASL_SSL",
        }
    }

    /// Returns whether the protocol uses TLS.
    pub const fn has_tls(self) -> bool {
        matches!(self, Self::Ssl | Self::SaslSsl)
    }

    /// Returns whether the protocol uses SASL.
    pub const fn has_sasl(self) -> bool {
        matches!(self, Self::SaslPlaintext | Self::SaslSsl)
    }
}

impl fmt::Display for SecurityProtocol {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for SecurityProtocol {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let found = Self::ALL.into_iter().find(|protocol| protocol.name().eq_ignore_ascii_case(text));
        found.ok_or_else(|| {
            format!("invalid security protocol {text:?}: expected ssl, sasl_plaintext or sasl_ssl")
        })
    }
}
