//! Completes the elliptic curve keys that Java writes. They omit the optional public key, which
//! `ring` requires.

use pkcs8::PrivateKeyInfoRef;
use pkcs8::der::asn1::{Any, OctetStringRef};
use pkcs8::der::{Decode as _, Encode as _, Tag, TagNumber, Tagged as _};
use rustls::pki_types::PrivatePkcs8KeyDer;
use x509_cert::Certificate;

use crate::tls::stores::Identity;

/// The object identifier `id-ecPublicKey`.
const EC_ALGORITHM: pkcs8::ObjectIdentifier = pkcs8::ObjectIdentifier::new_unwrap("1.2.840.10045.2.1");
/// The tag of the `publicKey` field of an `ECPrivateKey` (RFC 5915).
const PUBLIC_KEY: Tag = Tag::ContextSpecific { constructed: true, number: TagNumber(1) };

/// Adds the certificate's public key to an EC private key that has none. `ring` later checks that
/// the two belong together. Any other key is returned unchanged, and is validated when it is used.
pub(crate) fn complete(identity: Identity) -> Identity {
    match with_public_key(&identity) {
        Some(key) => Identity { key: PrivatePkcs8KeyDer::from(key), ..identity },
        None => identity,
    }
}

fn with_public_key(identity: &Identity) -> Option<Vec<u8>> {
    let info = PrivateKeyInfoRef::from_der(identity.key.secret_pkcs8_der()).ok()?;
    let mut fields = Vec::<Any>::from_der(info.private_key.as_bytes()).ok()?;
    if info.algorithm.oid != EC_ALGORITHM || fields.iter().any(|field| field.tag() == PUBLIC_KEY) {
        return None;
    }
    let certificate = Certificate::from_der(identity.chain.first()?).ok()?;
    let public_key = &certificate.tbs_certificate().subject_public_key_info().subject_public_key;
    fields.push(Any::new(PUBLIC_KEY, public_key.to_der().ok()?).ok()?);
    let key = fields.to_der().ok()?;
    PrivateKeyInfoRef::new(info.algorithm, OctetStringRef::new(&key).ok()?).to_der().ok()
}
