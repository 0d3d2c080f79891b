//! Describes TLS failures in words. rustls displays many of its errors as Rust debug values.

use std::fmt::Debug;
use std::io;
use std::sync::Arc;

use rustls::pki_types::UnixTime;
use rustls::{CertificateError, Error, OtherError};
use x509_cert::der::DateTime;

/// Returns a message for a failed TLS handshake or connection.
pub fn describe(error: &Error) -> String {
    match error {
        Error::InvalidCertificate(error) => {
            format!("invalid peer certificate: {}", describe_certificate_error(error))
        }
        Error::AlertReceived(alert) => format!("received fatal alert: {}", words(alert)),
        Error::InvalidMessage(reason) => format!("received an invalid TLS message: {}", words(reason)),
        Error::PeerIncompatible(reason) => format!("the peer is incompatible: {}", words(reason)),
        Error::PeerMisbehaved(reason) => format!("the peer violated the TLS protocol: {}", words(reason)),
        Error::InappropriateMessage { .. } | Error::InappropriateHandshakeMessage { .. } => {
            "received an unexpected TLS message".to_owned()
        }
        Error::NoCertificatesPresented => "the peer sent no certificate".to_owned(),
        Error::General(message) => message.clone(),
        other => words(other),
    }
}

/// Returns what is wrong with a certificate, as a clause that starts with "it" or "its".
pub(crate) fn describe_certificate_error(error: &CertificateError) -> String {
    match error {
        CertificateError::BadEncoding => "it is malformed".to_owned(),
        CertificateError::UnknownIssuer => "it was not issued by a trusted CA".to_owned(),
        CertificateError::BadSignature => "its signature, or that of the handshake, is invalid".to_owned(),
        CertificateError::ExpiredContext { not_after, .. } => format!("it expired at {}", date(*not_after)),
        CertificateError::NotValidYetContext { not_before, .. } => {
            format!("it is not valid before {}", date(*not_before))
        }
        CertificateError::NotValidForNameContext { expected, .. } => {
            format!("it is not valid for name {}", expected.to_str())
        }
        CertificateError::InvalidPurpose => {
            "its extended key usage does not allow this role; a broker needs serverAuth, and a client \
             clientAuth"
                .to_owned()
        }
        CertificateError::Other(reason) => match reason.0.downcast_ref::<webpki::Error>() {
            Some(error) => describe_certificate_error(&certificate_error(error)),
            None => reason.to_string(),
        },
        other => words(other),
    }
}

/// Converts an error of path validation. The result determines the alert that the peer receives.
pub(crate) fn certificate_error(error: &webpki::Error) -> CertificateError {
    use webpki::Error as Pki;
    let other = |reason: &str| CertificateError::Other(OtherError(Arc::new(io::Error::other(reason))));
    match *error {
        Pki::BadDer | Pki::BadDerTime | Pki::TrailingData(_) => CertificateError::BadEncoding,
        Pki::CertExpired { time, not_after } => CertificateError::ExpiredContext { time, not_after },
        Pki::CertNotValidYet { time, not_before } => {
            CertificateError::NotValidYetContext { time, not_before }
        }
        Pki::InvalidCertValidity => CertificateError::Expired,
        Pki::UnknownIssuer => CertificateError::UnknownIssuer,
        Pki::InvalidSignatureForPublicKey => CertificateError::BadSignature,
        Pki::RequiredEkuNotFoundContext(_) => CertificateError::InvalidPurpose,
        Pki::CaUsedAsEndEntity => other("it is a CA certificate; issue it with basicConstraints=CA:FALSE"),
        Pki::EndEntityUsedAsCa => other("its issuer is not a CA certificate"),
        Pki::UnsupportedCertVersion => other("its X.509 version is not 1 or 3"),
        Pki::UnsupportedSignatureAlgorithmContext(_)
        | Pki::UnsupportedSignatureAlgorithmForPublicKeyContext(_) => other(
            "its signature algorithm is not supported; use RSA, ECDSA or Ed25519, with SHA-256 or stronger",
        ),
        _ => other(&words(error)),
    }
}

fn date(time: UnixTime) -> String {
    let date = DateTime::from_unix_duration(std::time::Duration::from_secs(time.as_secs()));
    date.map_or_else(|_| format!("Unix time {}", time.as_secs()), |date| date.to_string())
}

/// Spells out the name of an enum variant: `HandshakeFailure` is "handshake failure".
fn words(variant: &impl Debug) -> String {
    let (mut words, mut previous) = (String::new(), ' ');
    for letter in format!("{variant:?}").chars().take_while(char::is_ascii_alphanumeric) {
        if letter.is_ascii_uppercase() && previous.is_ascii_alphanumeric() && !previous.is_ascii_uppercase() {
            words.push(' ');
        }
        words.push(letter.to_ascii_lowercase());
        previous = letter;
    }
    words
}
