//! Tests that X.509 version 1 certificates get the same checks as version 3 certificates.

use std::sync::Arc;

use klamm_net::tls::rustls::sign::{CertifiedKey, SingleCertAndKey};
use klamm_net::tls::{Stores, client_config, server_config};
use klamm_sorted::SortedMap;
use rcgen::{BasicConstraints, IsCa, date_time_ymd};

use crate::authority::{Signed, settings};
use crate::handshake::{connect, handshake};
use crate::version1_ca::{Holder, named};

/// Returns the settings of a peer that presents `chain` and trusts `root`, for mutual TLS.
fn peer(chain: &[&Holder], root: &Holder, protocol: &str) -> SortedMap<String, String> {
    let pem = chain.iter().map(|holder| holder.pem()).collect();
    let mut all = Signed { pem, key: chain[0].key.serialize_pem() }.settings(&root.pem());
    all.extend(settings(&[("ssl.client.auth", "required"), ("ssl.enabled.protocols", protocol)]));
    all
}

fn intermediate(root: &Holder, last_year: i32) -> Holder {
    let mut params = named("intermediate");
    (params.is_ca, params.not_after) =
        (IsCa::Ca(BasicConstraints::Unconstrained), date_time_ymd(last_year, 1, 1));
    root.issue(params)
}

#[test]
fn version1_certificates_are_accepted_from_brokers_and_clients() {
    let root = Holder::root("root");
    let ca = intermediate(&root, 4000);
    let (direct, indirect) = (root.issue(named("localhost")), ca.issue(named("localhost")));
    for protocol in ["TLSv1.2", "TLSv1.3"] {
        for chain in [&[&direct][..], &[&direct, &root], &[&indirect, &ca, &root]] {
            let both = peer(chain, &root, protocol);
            handshake(&both, &both, "localhost").unwrap();
        }
    }
    let both = peer(&[&direct], &root, "TLSv1.3");
    assert_eq!(
        handshake(&both, &both, "example.org").unwrap_err(),
        "client: invalid peer certificate: it is not valid for name example.org"
    );
    // A self-signed certificate is its own truststore.
    let own = Holder::root("localhost");
    let both = peer(&[&own], &own, "TLSv1.3");
    handshake(&both, &both, "localhost").unwrap();
}

#[test]
fn invalid_version1_certificates_are_rejected_by_brokers_and_clients() {
    let root = Holder::root("root");
    let valid = root.issue(named("localhost"));
    let dated = |from, until| {
        let mut params = named("localhost");
        (params.not_before, params.not_after) = (date_time_ymd(from, 1, 1), date_time_ymd(until, 1, 1));
        root.issue(params)
    };
    let other_root = Holder::root("other");
    let mut corrupted = root.issue(named("localhost"));
    *corrupted.der.last_mut().unwrap() ^= 1;
    let mut renamed = root.issue(named("localhosx"));
    let at = renamed.der.windows(9).position(|name| name == b"localhosx").unwrap();
    renamed.der[at + 8] = b't';
    let (expired_ca, not_a_ca) = (intermediate(&root, 2001), root.issue(named("alice")));
    let (untrusted, bad_signature) =
        ("it was not issued by a trusted CA", "its signature, or that of the handshake, is invalid");
    for (chain, reason) in [
        (&[&dated(2000, 2001)][..], "it expired at 2001-01-01T00:00:00Z"),
        (&[&dated(3000, 3001)], "it is not valid before 3000-01-01T00:00:00Z"),
        (&[&other_root.issue(named("localhost")), &other_root], untrusted),
        (&[&Holder::root("localhost")], untrusted),
        (&[&not_a_ca.issue(named("localhost")), &not_a_ca], untrusted),
        (&[&Holder::root("root").issue(named("localhost"))], bad_signature),
        (&[&corrupted], bad_signature),
        (&[&renamed], bad_signature),
        (&[&expired_ca.issue(named("localhost")), &expired_ca], "it expired at 2001-01-01T00:00:00Z"),
    ] {
        let (good, bad) = (peer(&[&valid], &root, "TLSv1.3"), peer(chain, &root, "TLSv1.3"));
        let expected = |side| Err(format!("{side}: invalid peer certificate: {reason}"));
        assert_eq!(handshake(&bad, &good, "localhost"), expected("client"));
        assert_eq!(handshake(&good, &bad, "localhost"), expected("server"));
    }
}

#[test]
fn version1_certificate_requires_its_own_private_key() {
    let root = Holder::root("root");
    let (first, second) = (root.issue(named("localhost")), root.issue(named("localhost")));
    for protocol in ["TLSv1.2", "TLSv1.3"] {
        let good = peer(&[&first], &root, protocol);
        let mut mixed = good.clone();
        mixed.insert("ssl.keystore.key".to_owned(), second.key.serialize_pem());
        let [good_stores, mixed_stores] = [&good, &mixed].map(|all| Stores::read(all).unwrap());
        let error = server_config(&mixed, &mixed_stores).unwrap_err();
        assert_eq!(error.reason, "the private key does not match the first certificate");

        // A peer that skips this check fails the handshake.
        let server = server_config(&good, &good_stores).unwrap();
        let client = client_config(&good, &good_stores).unwrap();
        let identity = mixed_stores.identity.unwrap();
        let key = server.crypto_provider().key_provider.load_private_key(identity.key.into()).unwrap();
        let mismatched = Arc::new(SingleCertAndKey::from(CertifiedKey::new(identity.chain, key)));
        let (mut bad_server, mut bad_client) = (server.clone(), client.clone());
        (bad_server.cert_resolver, bad_client.client_auth_cert_resolver) = (mismatched.clone(), mismatched);
        for (server, client, side) in [(bad_server, client, "client"), (server, bad_client, "server")] {
            let error = connect(server, client, "localhost").unwrap_err();
            assert!(
                error.starts_with(&format!("{side}: invalid peer certificate: its signature")),
                "{error}"
            );
        }
    }
}
