//! Lets webpki, which parses only X.509 version 3, verify the version 1 certificates that Java
//! accepts.
//!
//! A version 1 certificate is a version 3 certificate without the version field and extensions.
//! webpki gets a copy with that field, and makes all its usual checks. The issuer signed the
//! original bytes, so [`OriginalSignature`] substitutes them when the signature is verified.

use rustls::pki_types::{
    AlgorithmIdentifier, CertificateDer, InvalidSignature, SignatureVerificationAlgorithm,
};
use x509_cert::der::asn1::AnyRef;
use x509_cert::der::{Decode as _, Encode as _, Reader as _, SliceReader, Tag};
use x509_cert::{Certificate, Version};

/// The DER encoding of `[0] EXPLICIT INTEGER 2`, which means version 3.
const VERSION_3: [u8; 5] = [0xa0, 0x03, 0x02, 0x01, 0x02];

/// A version 1 certificate, and its version 3 copy.
#[derive(Debug)]
pub(crate) struct Version1 {
    pub(crate) copy: CertificateDer<'static>,
    /// The `TBSCertificate` that the issuer signed.
    original_tbs: Vec<u8>,
    /// The `TBSCertificate` of the copy.
    copy_tbs: Vec<u8>,
}

impl Version1 {
    /// Returns `None` unless `certificate` is a well-formed version 1 certificate.
    pub(crate) fn parse(certificate: &CertificateDer<'_>) -> Option<Self> {
        let parsed = Certificate::from_der(certificate).ok()?;
        let parsed = parsed.tbs_certificate();
        if parsed.version() != Version::V1 || parsed.extensions().is_some() {
            return None;
        }
        let contents = AnyRef::from_der(certificate).ok()?.value();
        let original_tbs = SliceReader::new(contents).ok()?.tlv_bytes().ok()?;
        let copy_tbs = sequence(&VERSION_3, AnyRef::from_der(original_tbs).ok()?.value())?;
        let copy = sequence(&copy_tbs, contents.get(original_tbs.len()..)?)?.into();
        Some(Self { copy, original_tbs: original_tbs.to_vec(), copy_tbs })
    }
}

/// Returns a form of `certificate` that webpki can parse, to read its public key or names.
pub(crate) fn parsable<'a>(certificate: &CertificateDer<'a>) -> CertificateDer<'a> {
    Version1::parse(certificate).map_or_else(|| certificate.clone(), |version1| version1.copy)
}

fn sequence(first: &[u8], rest: &[u8]) -> Option<Vec<u8>> {
    AnyRef::new(Tag::Sequence, &[first, rest].concat()).ok()?.to_der().ok()
}

/// A signature algorithm that verifies the original of a version 1 certificate in place of its
/// copy.
#[derive(Debug)]
pub(crate) struct OriginalSignature<'a> {
    pub(crate) algorithm: &'a dyn SignatureVerificationAlgorithm,
    pub(crate) certificate: Option<&'a Version1>,
}

impl SignatureVerificationAlgorithm for OriginalSignature<'_> {
    fn verify_signature(&self, key: &[u8], message: &[u8], signature: &[u8]) -> Result<(), InvalidSignature> {
        let copied = self.certificate.filter(|certificate| certificate.copy_tbs == message);
        let message = copied.map_or(message, |certificate| &certificate.original_tbs);
        self.algorithm.verify_signature(key, message, signature)
    }

    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        self.algorithm.public_key_alg_id()
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        self.algorithm.signature_alg_id()
    }
}
