//! A CA for tests, and the certificates that it issues.

use klamm_sorted::SortedMap;
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};

pub(crate) struct Authority {
    pub(crate) pem: String,
    issuer: Issuer<'static, KeyPair>,
}

/// A certificate and its private key, in PEM format.
pub(crate) struct Signed {
    pub(crate) pem: String,
    pub(crate) key: String,
}

impl Authority {
    pub(crate) fn new() -> Self {
        let mut params = CertificateParams::new([]).unwrap();
        params.distinguished_name.push(DnType::CommonName, "an authority");
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate().unwrap();
        let pem = params.self_signed(&key).unwrap().pem();
        Self { pem, issuer: Issuer::new(params, key) }
    }

    /// Issues a certificate for these hosts.
    pub(crate) fn sign(&self, name: &str, hosts: &[&str]) -> Signed {
        let hosts: Vec<String> = hosts.iter().map(|host| (*host).to_owned()).collect();
        let mut params = CertificateParams::new(hosts).unwrap();
        params.distinguished_name.remove(DnType::CommonName);
        params.distinguished_name.push(DnType::CommonName, name);
        let key = KeyPair::generate().unwrap();
        let pem = params.signed_by(&key, &self.issuer).unwrap().pem();
        Signed { pem, key: key.serialize_pem() }
    }
}

impl Signed {
    /// Returns settings with this certificate as the keystore and `trusted` as the truststore.
    pub(crate) fn settings(&self, trusted: &str) -> SortedMap<String, String> {
        settings(&[
            ("ssl.keystore.type", "PEM"),
            ("ssl.keystore.key", &self.key),
            ("ssl.keystore.certificate.chain", &self.pem),
            ("ssl.truststore.type", "PEM"),
            ("ssl.truststore.certificates", trusted),
        ])
    }
}

pub(crate) fn settings(pairs: &[(&str, &str)]) -> SortedMap<String, String> {
    pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
}
