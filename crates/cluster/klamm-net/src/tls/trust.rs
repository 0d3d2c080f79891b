//! Certificate verification that follows Java's rules.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::verify_server_name;
use rustls::crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, SignatureVerificationAlgorithm, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::{DigitallySignedStruct, DistinguishedName, Error, RootCertStore, SignatureScheme};
use webpki::{EndEntityCert, KeyUsage};

use crate::tls::certificate::Subject;
use crate::tls::describe::certificate_error;
use crate::tls::version1::{OriginalSignature, Version1, parsable};

/// A set of trusted certificates. Each is trusted directly and as an issuer.
#[derive(Debug)]
pub(crate) struct Trust {
    /// Java accepts a certificate that is itself in the truststore without further checks, whereas
    /// webpki rejects a self-signed one.
    exact: Vec<CertificateDer<'static>>,
    roots: RootCertStore,
    provider: Arc<CryptoProvider>,
}

impl Trust {
    pub(crate) fn new(
        trusted: &[CertificateDer<'static>],
        provider: Arc<CryptoProvider>,
    ) -> Result<Self, String> {
        let mut roots = RootCertStore::empty();
        for (index, certificate) in trusted.iter().enumerate() {
            roots
                .add(certificate.clone())
                .map_err(|_| format!("certificate {} in the truststore is malformed", index + 1))?;
        }
        Ok(Self { exact: trusted.to_vec(), roots, provider })
    }

    /// Uses the system's root certificates.
    pub(crate) fn system_roots(provider: Arc<CryptoProvider>) -> Result<Self, String> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(crate::tls::platform::root_certificates());
        if roots.is_empty() {
            return Err("not set, and the system has no trusted root certificates".to_owned());
        }
        Ok(Self { exact: Vec::new(), roots, provider })
    }

    /// Verifies that a peer's certificate is trusted, or was issued for `usage` by a trusted CA.
    fn verify(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
        usage: KeyUsage,
    ) -> Result<(), Error> {
        if self.exact.contains(end_entity) {
            return Ok(());
        }
        let version1 = Version1::parse(end_entity);
        let certificate = version1.as_ref();
        let algorithms = self.provider.signature_verification_algorithms.all.iter();
        let algorithms: Vec<_> =
            algorithms.map(|&algorithm| OriginalSignature { algorithm, certificate }).collect();
        let algorithms: Vec<&dyn SignatureVerificationAlgorithm> =
            algorithms.iter().map(|algorithm| -> &dyn SignatureVerificationAlgorithm { algorithm }).collect();
        // A version 1 certificate has no basic constraints, so it is a CA only in the truststore.
        let issuers: Vec<_> =
            intermediates.iter().filter(|issuer| Version1::parse(issuer).is_none()).cloned().collect();
        let invalid = |error| Error::from(certificate_error(&error));
        let leaf =
            EndEntityCert::try_from(certificate.map_or(end_entity, |leaf| &leaf.copy)).map_err(invalid)?;
        let path = leaf.verify_for_usage(&algorithms, &self.roots.roots, &issuers, now, usage, None, None);
        path.map(drop).map_err(invalid)
    }
}

/// A server's verifier of client certificates.
#[derive(Debug)]
pub(crate) struct ClientVerifier {
    trust: Trust,
    /// The names of the trusted CAs, from which a client selects its certificate.
    hints: Vec<DistinguishedName>,
    is_mandatory: bool,
}

impl ClientVerifier {
    pub(crate) fn new(trust: Trust, is_mandatory: bool) -> Self {
        Self { hints: trust.roots.subjects(), trust, is_mandatory }
    }
}

impl ClientCertVerifier for ClientVerifier {
    fn client_auth_mandatory(&self) -> bool {
        self.is_mandatory
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &self.hints
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        self.trust.verify(end_entity, intermediates, now, KeyUsage::client_auth())?;
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.trust.provider.signature_verification_algorithms;
        verify_tls12_signature(message, &parsable(cert), dss, algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.trust.provider.signature_verification_algorithms;
        verify_tls13_signature(message, &parsable(cert), dss, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.trust.provider.signature_verification_algorithms.supported_schemes()
    }
}

/// A client's verifier of server certificates.
#[derive(Debug)]
pub(crate) struct ServerVerifier {
    pub(crate) trust: Trust,
    /// Whether the certificate must match the host name that the client connected to.
    pub(crate) verify_hostname: bool,
}

impl ServerCertVerifier for ServerVerifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.trust.verify(end_entity, intermediates, now, KeyUsage::server_auth())?;
        let certificate = parsable(end_entity);
        let certificate = ParsedCertificate::try_from(&certificate)?;
        if self.verify_hostname
            && let Err(error) = verify_server_name(&certificate, server_name)
            && !matches_common_name(end_entity, server_name)
        {
            return Err(error);
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.trust.provider.signature_verification_algorithms;
        verify_tls12_signature(message, &parsable(cert), dss, algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let algorithms = &self.trust.provider.signature_verification_algorithms;
        verify_tls13_signature(message, &parsable(cert), dss, algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.trust.provider.signature_verification_algorithms.supported_schemes()
    }
}

/// Returns whether the common name matches the host. Java falls back to it for a certificate
/// without DNS names, as `keytool` creates them.
fn matches_common_name(certificate: &CertificateDer<'_>, server_name: &ServerName<'_>) -> bool {
    let (ServerName::DnsName(host), Ok(subject)) = (server_name, Subject::parse(certificate)) else {
        return false;
    };
    let host = host.as_ref();
    !subject.alternative_names.iter().any(|name| name.starts_with("DNS:"))
        && subject.common_name.is_some_and(|name| match name.strip_prefix("*.") {
            Some(domain) => host.split_once('.').is_some_and(|(_, rest)| rest.eq_ignore_ascii_case(domain)),
            None => name.eq_ignore_ascii_case(host),
        })
}
