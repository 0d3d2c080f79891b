//! Tests the client commands with `ssl.*` settings. A TLS terminator runs in front of a
//! `klamm serve` listener.

use std::net::TcpListener;
use std::sync::Arc;

use klamm_tls::{Stores, server_config};
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};
use tokio_rustls::TlsAcceptor;

use crate::process::{Served, klamm_ok};
use crate::secured::{Files, SCENARIO, refused};

/// A CA, and a certificate that it issued for `localhost`.
struct Authority {
    pem: String,
    certificate: String,
    key: String,
}

impl Authority {
    fn new() -> Self {
        let mut params = CertificateParams::new([]).unwrap();
        params.distinguished_name.push(DnType::CommonName, "an authority");
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate().unwrap();
        let pem = params.self_signed(&key).unwrap().pem();
        let issuer = Issuer::new(params, key);
        let signed = KeyPair::generate().unwrap();
        let params = CertificateParams::new(["localhost".to_owned()]).unwrap();
        let certificate = params.signed_by(&signed, &issuer).unwrap().pem();
        Self { pem, certificate, key: signed.serialize_pem() }
    }
}

/// A broker that is reachable at `localhost` with TLS and SASL (user alice), and at
/// `served.bootstrap()` with neither.
struct Cluster {
    served: Served,
    port: u16,
}

impl Cluster {
    fn start(authority: &Authority, client_auth: &str) -> Self {
        let front = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = front.local_addr().unwrap().port();
        let target = format!("127.0.0.2:{port}");
        let served = Served::start(
            &[
                &["--brokers", "1", "--user", "alice:secret", "--topic", "orders:1:1"][..],
                &["--listener", &format!("FRONT={target}@localhost:{port}")],
                &["--config", "listener.security.protocol.map=FRONT:SASL_PLAINTEXT"],
            ]
            .concat(),
        );
        let settings = [
            ("ssl.keystore.type", "PEM"),
            ("ssl.keystore.key", &*authority.key),
            ("ssl.keystore.certificate.chain", &*authority.certificate),
            ("ssl.truststore.type", "PEM"),
            ("ssl.truststore.certificates", &*authority.pem),
            ("ssl.client.auth", client_auth),
        ];
        let settings = settings.map(|(key, value)| (key.to_owned(), value.to_owned())).into_iter().collect();
        let config = server_config(&settings, &Stores::read(&settings).unwrap()).unwrap();
        let acceptor = TlsAcceptor::from(Arc::new(config));
        std::thread::spawn(move || speak_tls(front, &acceptor, &target));
        Self { served, port }
    }
}

/// Terminates TLS and forwards connections to `target` for the rest of the test.
fn speak_tls(front: TcpListener, acceptor: &TlsAcceptor, target: &str) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        front.set_nonblocking(true).unwrap();
        let front = tokio::net::TcpListener::from_std(front).unwrap();
        while let Ok((client, _)) = front.accept().await {
            let (acceptor, target) = (acceptor.clone(), target.to_owned());
            tokio::spawn(async move {
                let mut client = acceptor.accept(client).await.ok()?;
                let mut broker = tokio::net::TcpStream::connect(target).await.ok()?;
                tokio::io::copy_bidirectional(&mut client, &mut broker).await.ok()
            });
        }
    });
}

const LOGIN: &str =
    "security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\nsasl.username=alice\nsasl.password=secret\n";

/// Escapes newlines for a Java properties file.
fn inline(pem: &str) -> String {
    pem.replace('\n', "\\n")
}

#[test]
fn every_command_speaks_tls() {
    let authority = Authority::new();
    let cluster = Cluster::start(&authority, "none");
    let files = Files::new();
    let ca = files.write("ca.pem", &authority.pem);
    let java = format!(
        "{LOGIN}bootstrap.servers=localhost:{}\nssl.truststore.type=PEM\nssl.truststore.location={ca}\n",
        cluster.port
    );
    let java = ["--command-config", &files.write("java", &java)];
    let librdkafka = format!("{LOGIN}bootstrap.servers=localhost:{}\nssl.ca.location={ca}\n", cluster.port);
    let librdkafka = ["--command-config", &files.write("librdkafka", &librdkafka)];
    let line = "x".repeat(100_000);
    klamm_ok(&[&["produce", "orders"], &java[..]].concat(), &format!("{line}\n{line}\n"));
    let read = klamm_ok(&[&["consume", "orders", "--exit", "--raw"], &librdkafka[..]].concat(), "");
    assert_eq!(read, format!("{line}\n{line}\n"));
    klamm_ok(&[&["lag", "--for", "0s"], &java[..]].concat(), "");
    let at = format!("localhost:{}", cluster.port);
    let scenario = files.write("login.kdl", SCENARIO);
    klamm_ok(&[&["scenario", "run", &scenario, "--bootstrap", &at], &java[..]].concat(), "");

    // Clients of the proxy use no TLS, but authenticate as usual.
    let proxy = Served::run(&[&["proxy", "--json", "--upstream", &at], &java[..]].concat());
    let plain = files.write("plain", &LOGIN.replace("SASL_SSL", "SASL_PLAINTEXT"));
    let through = ["--bootstrap", proxy.bootstrap(), "--command-config", &plain];
    klamm_ok(&[&["produce", "orders"], &through[..]].concat(), &format!("{line}\n"));
    let read = klamm_ok(&[&["consume", "orders", "--exit", "--raw"], &through[..]].concat(), "");
    assert_eq!(read.len(), 3 * (line.len() + 1));
}

#[test]
fn each_mismatch_says_what_to_set() {
    let authority = Authority::new();
    let cluster = Cluster::start(&authority, "required");
    let files = Files::new();
    let at = format!("localhost:{}", cluster.port);
    let said = |at: &str, name: &str, settings: &str| {
        let file = files.write(name, settings);
        refused(&["topics", "--bootstrap", at, "--command-config", &file])
    };
    let trusting = |pem: &str| format!("{LOGIN}ssl.ca.pem={}\n", inline(pem));

    let plain = refused(&["topics", "--bootstrap", &at]);
    assert!(
        plain.contains(
            "the listener requires TLS: pass --command-config a file that sets security.protocol to SSL"
        ),
        "{plain}"
    );
    let plain = said(&at, "plain", &LOGIN.replace("SASL_SSL", "SASL_PLAINTEXT"));
    assert!(plain.contains("the listener requires TLS"), "{plain}");
    let no_tls = said(cluster.served.bootstrap(), "no tls", &trusting(&authority.pem));
    assert!(no_tls.contains("set security.protocol to PLAINTEXT or SASL_PLAINTEXT"), "{no_tls}");
    let other = said(&at, "other", &trusting(&Authority::new().pem));
    assert!(other.contains("set ssl.truststore.location to the CA certificate"), "{other}");
    let name = said(&format!("127.0.0.1:{}", cluster.port), "name", &trusting(&authority.pem));
    assert!(
        name.contains(
            "the broker's certificate is not valid for 127.0.0.1: connect with a host name that it lists"
        ),
        "{name}"
    );
    let nobody = said(&at, "nobody", &trusting(&authority.pem));
    assert!(nobody.contains("a client certificate: set ssl.keystore.location"), "{nobody}");

    let [certificate, key] = [("certificate.pem", &authority.certificate), ("key.pem", &authority.key)]
        .map(|(name, text)| files.write(name, text));
    let keys = format!("ssl.certificate.location={certificate}\nssl.key.location={key}\n");
    let somebody = files.write("somebody", &(trusting(&authority.pem) + &keys));
    klamm_ok(&["topics", "--bootstrap", &at, "--command-config", &somebody], "");
    let gone = said(&at, "gone", &(trusting(&authority.pem) + "ssl.key.location=/nowhere\n"));
    assert!(gone.contains("gone: ssl.key.location: cannot read /nowhere"), "{gone}");
}
