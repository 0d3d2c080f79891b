//! TLS certificate faults.

use std::fmt;

/// The kind of invalid certificate that a broker presents.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WrongCertificate {
    /// The certificate is signed by a CA that clients do not trust.
    UnknownAuthority,
    /// The certificate is for a different host, so hostname verification fails.
    OtherHost,
}

impl WrongCertificate {
    /// All variants.
    pub const ALL: [Self; 2] = [Self::UnknownAuthority, Self::OtherHost];

    /// Returns the name used in scenarios.
    pub const fn name(self) -> &'static str {
        match self {
            Self::UnknownAuthority => "unknown-authority",
            Self::OtherHost => "other-host",
        }
    }
}

impl fmt::Display for WrongCertificate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::UnknownAuthority => "a certificate from an untrusted CA",
            Self::OtherHost => "a certificate for a different host",
        })
    }
}
