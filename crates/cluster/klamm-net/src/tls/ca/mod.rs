//! A certificate authority for a test cluster, which issues broker and client certificates.
//!
//! All keys are ECDSA P-384, which every TLS 1.2 or 1.3 client supports.

use std::fmt;
use std::fs;
use std::io;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use rcgen::{
    BasicConstraints, CertificateParams, DistinguishedName, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer,
    KeyPair, KeyUsagePurpose, SanType, SerialNumber,
};

mod files;
pub mod recognize;
mod store;

pub use files::{Readers, write};
pub use store::{key_store, trust_store};

/// The file name of the CA certificate.
pub const CERTIFICATE_FILE: &str = "ca.pem";
/// The file name of the CA's private key.
pub const KEY_FILE: &str = "ca.key";

/// The start of the common name of a generated CA.
const CA_NAME: &str = "klamm test CA";

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
/// The start of the CA certificate's validity in Unix time, which is 2020-01-01. A CA is stored
/// for later runs, and the clock of the run that creates it can be far ahead in virtual time.
const CA_VALID_FROM: Duration = Duration::from_secs(1_577_836_800);
/// The number of days after its creation at which the CA certificate expires.
const CA_VALIDITY_DAYS: u32 = 3650;
/// The default validity period of issued certificates, in days. Some clients reject more than 825.
pub const DEFAULT_VALIDITY_DAYS: u32 = 365;

/// An error from loading or creating a CA, or from issuing a certificate.
#[derive(Debug, thiserror::Error)]
pub enum CaError {
    /// A file cannot be read or written, or is invalid.
    #[error("cannot use {}: {source}", path.display())]
    File { path: PathBuf, source: io::Error },
    /// A certificate cannot be created.
    #[error("cannot create a certificate for {name:?}: {reason}")]
    Certificate {
        /// The certificate's subject.
        name: String,
        reason: String,
    },
}

impl CaError {
    fn certificate(name: &str, reason: &dyn fmt::Display) -> Self {
        Self::Certificate { name: name.to_owned(), reason: reason.to_string() }
    }
}

/// A certificate and its PKCS#8 private key, both in PEM format.
#[derive(Clone, PartialEq, Eq)]
pub struct IssuedCertificate {
    pub certificate: String,
    pub key: String,
}

/// Omits the private key.
impl fmt::Debug for IssuedCertificate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Issued").field("certificate", &self.certificate).finish_non_exhaustive()
    }
}

/// A certificate's validity period.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Validity {
    pub from: SystemTime,
    pub until: SystemTime,
}

impl Validity {
    /// Returns a period that ends `days` days after `now`. It starts a day early, to tolerate clock
    /// skew.
    #[must_use]
    pub fn days(now: SystemTime, days: u32) -> Self {
        Self { from: now - DAY, until: now + DAY * days }
    }
}

/// A certificate authority.
#[derive(Debug)]
pub struct CertificateAuthority {
    issuer: Issuer<'static, KeyPair>,
    certificate: String,
}

impl CertificateAuthority {
    /// Generates a new CA.
    ///
    /// # Errors
    ///
    /// Returns an error if the operating system provides no randomness.
    pub fn new(now: SystemTime) -> Result<Self, CaError> {
        let key = KeyPair::generate().map_err(|error| CaError::certificate("the CA", &error))?;
        let mut params = CertificateParams::default();
        // Clients look up a CA by name, so two CAs in one truststore need different names.
        let id: String =
            params.key_identifier(&key).iter().take(4).map(|byte| format!("{byte:02x}")).collect();
        params.distinguished_name = with_common_name(&format!("{CA_NAME} {id}"));
        params.is_ca = IsCa::Ca(BasicConstraints::Constrained(0));
        params.key_usages = vec![KeyUsagePurpose::KeyCertSign, KeyUsagePurpose::CrlSign];
        let validity = Validity::days(now, CA_VALIDITY_DAYS);
        let from = validity.from.min(SystemTime::UNIX_EPOCH + CA_VALID_FROM);
        set_validity(&mut params, Validity { from, ..validity });
        let certificate =
            params.self_signed(&key).map_err(|error| CaError::certificate("the CA", &error))?.pem();
        Ok(Self { issuer: Issuer::new(params, key), certificate })
    }

    /// Loads the CA stored in `dir`, or generates one and stores it there.
    ///
    /// # Errors
    ///
    /// Returns an error if the files cannot be read or written, or are not a valid CA.
    pub fn load_or_create(dir: &Path, now: SystemTime) -> Result<Self, CaError> {
        let (certificate, key) = (dir.join(CERTIFICATE_FILE), dir.join(KEY_FILE));
        let text = match fs::read_to_string(&key) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                let new = Self::new(now)?;
                // Write the key last, so that its presence implies that the certificate exists.
                write(&certificate, new.certificate.as_bytes(), Readers::All)?;
                write(&key, new.issuer.key().serialize_pem().as_bytes(), Readers::Owner)?;
                return Ok(new);
            }
            read => read.map_err(|source| CaError::File { path: key.clone(), source })?,
        };
        let to_error = |path: &Path, reason: &str| {
            let reason = format!("{reason}; remove {KEY_FILE} and {CERTIFICATE_FILE} to generate a new CA");
            CaError::File { path: path.to_owned(), source: io::Error::other(reason) }
        };
        let pair =
            KeyPair::from_pem(&text).map_err(|_| to_error(&key, "not a supported PKCS#8 signing key"))?;
        let text = fs::read_to_string(&certificate)
            .map_err(|source| CaError::File { path: certificate.clone(), source })?;
        let der = pem_certificate(&text).ok_or_else(|| to_error(&certificate, "not a PEM certificate"))?;
        if !der.windows(pair.public_key_raw().len()).any(|part| part == pair.public_key_raw()) {
            return Err(to_error(&certificate, &format!("the certificate does not match {KEY_FILE}")));
        }
        let issuer = Issuer::from_ca_cert_der(&der.into(), pair)
            .map_err(|_| to_error(&certificate, "not a usable CA certificate"))?;
        Ok(Self { issuer, certificate: text })
    }

    /// Returns the CA certificate in PEM format, for clients to trust.
    pub fn certificate(&self) -> &str {
        &self.certificate
    }

    /// Issues a server certificate for these host names and IP addresses.
    ///
    /// # Errors
    ///
    /// Returns an error if a host is not valid in a certificate.
    pub fn issue_server(&self, hosts: &[String], validity: Validity) -> Result<IssuedCertificate, CaError> {
        let name = hosts.first().map_or("klamm", String::as_str);
        let mut params = CertificateParams::default();
        for host in hosts {
            params.subject_alt_names.push(match host.parse::<IpAddr>() {
                Ok(ip) => SanType::IpAddress(ip),
                Err(_) => SanType::DnsName(host.as_str().try_into().map_err(|_| {
                    CaError::certificate(host, &"host names must be ASCII (use Punycode: xn--…)")
                })?),
            });
        }
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ServerAuth];
        self.sign(name, params, validity)
    }

    /// Issues a client certificate with a subject such as `CN=alice`.
    ///
    /// # Errors
    ///
    /// Returns an error if key generation or signing fails.
    pub fn issue_client(&self, user: &str, validity: Validity) -> Result<IssuedCertificate, CaError> {
        let mut params = CertificateParams::default();
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::ClientAuth];
        self.sign(user, params, validity)
    }

    fn sign(
        &self,
        name: &str,
        mut params: CertificateParams,
        validity: Validity,
    ) -> Result<IssuedCertificate, CaError> {
        let to_error = |error| CaError::certificate(name, &error);
        let key = KeyPair::generate().map_err(to_error)?;
        params.distinguished_name = with_common_name(name);
        params.is_ca = IsCa::ExplicitNoCa;
        params.key_usages = vec![KeyUsagePurpose::DigitalSignature];
        params.use_authority_key_identifier_extension = true;
        params.serial_number = Some(serial(&params.key_identifier(&key)));
        set_validity(&mut params, validity);
        let certificate = params.signed_by(&key, &self.issuer).map_err(to_error)?.pem();
        Ok(IssuedCertificate { certificate, key: key.serialize_pem() })
    }
}

/// Derives a unique serial number from a key id. It is positive and at most 20 bytes long (RFC
/// 5280, section 4.1.2.2).
fn serial(id: &[u8]) -> SerialNumber {
    let mut serial = id[..id.len().min(16)].to_vec();
    if let Some(first) = serial.first_mut() {
        *first = (*first & 0x7f) | 0x40;
    }
    SerialNumber::from(serial)
}

fn with_common_name(name: &str) -> DistinguishedName {
    let mut subject = DistinguishedName::new();
    subject.push(DnType::CommonName, name);
    subject
}

fn set_validity(params: &mut CertificateParams, validity: Validity) {
    params.not_before = validity.from.into();
    params.not_after = validity.until.into();
}

/// Returns the first certificate in PEM text.
fn pem_certificate(text: &str) -> Option<Vec<u8>> {
    use rustls::pki_types::CertificateDer;
    use rustls::pki_types::pem::PemObject as _;
    Some(CertificateDer::from_pem_slice(text.as_bytes()).ok()?.to_vec())
}

#[cfg(test)]
mod tests;
