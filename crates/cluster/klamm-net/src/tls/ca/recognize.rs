//! Recognizes the certificates and stores that this module generates, so that no others are
//! replaced.

use x509_cert::Certificate;
use x509_cert::der::Decode as _;
use x509_cert::ext::pkix::SubjectKeyIdentifier;

use super::{CA_NAME, pem_certificate, serial};
use crate::tls::pkcs12;

/// Returns whether a PEM file has the certificate of a generated CA.
pub fn is_generated_ca(pem: &[u8]) -> bool {
    pem_certificate(&String::from_utf8_lossy(pem)).is_some_and(|der| has_ca_name(&der))
}

/// Returns whether a PEM file has a certificate that klamm has issued, with any CA.
pub fn is_issued_certificate(pem: &[u8]) -> bool {
    pem_certificate(&String::from_utf8_lossy(pem)).is_some_and(|der| has_derived_serial(&der))
}

/// Returns whether a PEM file has an ECDSA key in PKCS#8 format, like that of an issued
/// certificate.
pub fn is_issued_key(pem: &[u8]) -> bool {
    let algorithms = [&rcgen::PKCS_ECDSA_P256_SHA256, &rcgen::PKCS_ECDSA_P384_SHA384];
    rcgen::KeyPair::from_pem(&String::from_utf8_lossy(pem))
        .is_ok_and(|key| algorithms.contains(&key.algorithm()))
}

/// Returns whether a keystore has only a certificate that klamm has issued, with its key.
pub fn is_generated_key_store(store: &[u8], password: &str) -> bool {
    only_certificate(store, password).is_some_and(|der| has_derived_serial(&der))
}

/// Returns whether a truststore has only the certificate of a generated CA, or the one in `ca_pem`.
pub fn is_generated_trust_store(store: &[u8], password: &str, ca_pem: &str) -> bool {
    only_certificate(store, password)
        .is_some_and(|der| has_ca_name(&der) || Some(der) == pem_certificate(ca_pem))
}

fn only_certificate(store: &[u8], password: &str) -> Option<Vec<u8>> {
    let [certificate] = &pkcs12::trusted(store, password).ok()?[..] else { return None };
    Some(certificate.to_vec())
}

fn has_ca_name(der: &[u8]) -> bool {
    Certificate::from_der(der)
        .is_ok_and(|certificate| certificate.tbs_certificate().subject().to_string().contains(CA_NAME))
}

/// Returns whether a certificate's serial number is the one that klamm derives from its key id.
fn has_derived_serial(der: &[u8]) -> bool {
    let Ok(certificate) = Certificate::from_der(der) else { return false };
    let fields = certificate.tbs_certificate();
    let Ok(Some((_, key_id))) = fields.get_extension::<SubjectKeyIdentifier>() else { return false };
    serial(key_id.0.as_bytes()).to_bytes() == fields.serial_number().as_bytes()
}
