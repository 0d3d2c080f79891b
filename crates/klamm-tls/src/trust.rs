//! Certificate verification that follows Java's rules.

use std::sync::Arc;

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{CryptoProvider, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{ParsedCertificate, WebPkiClientVerifier};
use rustls::{
    CertificateError, DigitallySignedStruct, DistinguishedName, Error, RootCertStore, SignatureScheme,
};

use crate::certificate::Subject;

/// A set of trusted certificates. Each is trusted directly and as an issuer.
#[derive(Debug)]
pub(crate) struct Trust {
    /// Java accepts a certificate that is itself in the truststore without further checks, whereas
    /// webpki rejects a self-signed one.
    exact: Vec<CertificateDer<'static>>,
    roots: Arc<RootCertStore>,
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
        Ok(Self { exact: trusted.to_vec(), roots: Arc::new(roots), provider })
    }

    /// Uses the system's root certificates.
    pub(crate) fn system_roots(provider: Arc<CryptoProvider>) -> Result<Self, String> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        if roots.is_empty() {
            return Err("not set, and the system has no trusted root certificates".to_owned());
        }
        Ok(Self { exact: Vec::new(), roots: Arc::new(roots), provider })
    }
}

/// A server's verifier of client certificates.
#[derive(Debug)]
pub(crate) struct ClientVerifier {
    trust: Trust,
    /// `None` if there are no trusted CAs.
    inner: Option<Arc<dyn ClientCertVerifier>>,
    is_mandatory: bool,
}

impl ClientVerifier {
    pub(crate) fn new(trust: Trust, is_mandatory: bool) -> Result<Self, String> {
        let inner = (!trust.roots.is_empty()).then(|| {
            let roots = Arc::clone(&trust.roots);
            WebPkiClientVerifier::builder_with_provider(roots, Arc::clone(&trust.provider)).build()
        });
        let inner = inner.transpose().map_err(|error| error.to_string())?;
        Ok(Self { trust, inner, is_mandatory })
    }
}

impl ClientCertVerifier for ClientVerifier {
    fn client_auth_mandatory(&self) -> bool {
        self.is_mandatory
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        self.inner.as_ref().map_or(&[], |inner| inner.root_hint_subjects())
    }

    fn verify_client_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        if self.trust.exact.contains(end_entity) {
            return Ok(ClientCertVerified::assertion());
        }
        let inner = self.inner.as_ref().ok_or(CertificateError::UnknownIssuer)?;
        inner.verify_client_cert(end_entity, intermediates, now)
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, cert, dss, &self.trust.provider.signature_verification_algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, cert, dss, &self.trust.provider.signature_verification_algorithms)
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
        let certificate = ParsedCertificate::try_from(end_entity)?;
        if !self.trust.exact.contains(end_entity) {
            let algorithms = self.trust.provider.signature_verification_algorithms.all;
            let (roots, chain) = (&self.trust.roots, intermediates);
            verify_server_cert_signed_by_trust_anchor(&certificate, roots, chain, now, algorithms)?;
        }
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
        verify_tls12_signature(message, cert, dss, &self.trust.provider.signature_verification_algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        cert: &CertificateDer<'_>,
        dss: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, cert, dss, &self.trust.provider.signature_verification_algorithms)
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
