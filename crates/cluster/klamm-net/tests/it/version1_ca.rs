//! Issues X.509 version 1 certificates, as `openssl x509 -req` did before OpenSSL 3.2.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, SigningKey as _};

/// The DER encoding of the version field of a version 3 certificate.
const VERSION_3: [u8; 5] = [0xa0, 0x03, 0x02, 0x01, 0x02];
const SEQUENCE: u8 = 0x30;
const BIT_STRING: u8 = 0x03;

/// A certificate and its private key.
pub(crate) struct Holder {
    params: CertificateParams,
    pub(crate) key: KeyPair,
    pub(crate) der: Vec<u8>,
}

pub(crate) fn named(name: &str) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, name);
    params
}

impl Holder {
    /// Creates a self-signed version 1 certificate.
    pub(crate) fn root(name: &str) -> Self {
        let (params, key) = (named(name), KeyPair::generate().unwrap());
        let der = to_version1(params.self_signed(&key).unwrap().der(), &key);
        Self { params, key, der }
    }

    /// Issues a version 1 certificate, or a version 3 one if it is for a CA.
    pub(crate) fn issue(&self, params: CertificateParams) -> Self {
        let key = KeyPair::generate().unwrap();
        let issued = params.signed_by(&key, &Issuer::from_params(&self.params, &self.key)).unwrap();
        let der = match params.is_ca {
            IsCa::Ca(BasicConstraints::Unconstrained) => issued.der().to_vec(),
            _ => to_version1(issued.der(), &self.key),
        };
        Self { params, key, der }
    }

    pub(crate) fn pem(&self) -> String {
        format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", BASE64.encode(&self.der))
    }
}

/// Removes the version field of a certificate without extensions, and signs it again.
fn to_version1(certificate: &[u8], issuer_key: &KeyPair) -> Vec<u8> {
    let (fields, rest) = split(split(certificate).0);
    let tbs = encode(SEQUENCE, fields.strip_prefix(&VERSION_3).unwrap());
    let signature = encode(BIT_STRING, &[vec![0], issuer_key.sign(&tbs).unwrap()].concat());
    encode(SEQUENCE, &[tbs, encode(SEQUENCE, split(rest).0), signature].concat())
}

/// Returns the contents of the first DER value, and the bytes after it.
fn split(der: &[u8]) -> (&[u8], &[u8]) {
    match der {
        [_, 0x82, high, low, rest @ ..] => rest.split_at(u16::from_be_bytes([*high, *low]).into()),
        [_, 0x81, length, rest @ ..] | [_, length, rest @ ..] => rest.split_at((*length).into()),
        _ => panic!("truncated DER"),
    }
}

fn encode(tag: u8, contents: &[u8]) -> Vec<u8> {
    let header = match u16::try_from(contents.len()).unwrap().to_be_bytes() {
        [0, length @ ..0x80] => vec![tag, length],
        [0, length] => vec![tag, 0x81, length],
        [high, low] => vec![tag, 0x82, high, low],
    };
    [&header, contents].concat()
}
