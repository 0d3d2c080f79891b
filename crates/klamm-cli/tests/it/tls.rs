//! Tests the client commands with `ssl.*` settings. A TLS terminator runs in front of a
//! `klamm serve` listener.

use std::net::TcpListener;
use std::sync::Arc;

use klamm_net::tls::{Stores, server_config};
use klamm_tests::ports::ReservedPorts;
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};
use tokio_rustls::TlsAcceptor;

use crate::process::{KlammProcess, klamm_ok};
use crate::sasl::{ConfigFiles, SCENARIO, klamm_err};

/// A CA, and a certificate that it issued for `localhost`.
pub(crate) struct TestCa {
    pub(crate) pem: String,
    certificate: String,
    key: String,
}

impl TestCa {
    pub(crate) fn new() -> Self {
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

    /// Starts to accept TLS connections on `front`, and to forward them to `target`.
    pub(crate) fn terminate_tls(&self, front: TcpListener, client_auth: &str, target: String) {
        let settings = [
            ("ssl.keystore.type", "PEM"),
            ("ssl.keystore.key", &*self.key),
            ("ssl.keystore.certificate.chain", &*self.certificate),
            ("ssl.truststore.type", "PEM"),
            ("ssl.truststore.certificates", &*self.pem),
            ("ssl.client.auth", client_auth),
        ];
        let settings = settings.map(|(key, value)| (key.to_owned(), value.to_owned())).into_iter().collect();
        let config = server_config(&settings, &Stores::read(&settings).unwrap()).unwrap();
        let acceptor = TlsAcceptor::from(Arc::new(config));
        std::thread::spawn(move || terminate_tls(front, &acceptor, &target));
    }
}

/// A broker that is reachable at `localhost` with TLS and SASL (user alice), and at
/// `served.bootstrap()` with neither.
struct Cluster {
    served: KlammProcess,
    port: u16,
}

impl Cluster {
    fn start(test_ca: &TestCa, client_auth: &str) -> Self {
        let front = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = front.local_addr().unwrap().port();
        let mut ports = ReservedPorts::default();
        let target = format!("127.0.0.1:{}", ports.reserve().unwrap());
        let served = KlammProcess::start(
            &[
                &["--brokers", "1", "--user", "alice:secret", "--topic", "orders:1:1"][..],
                &["--listener", &format!("FRONT={target}@localhost:{port}")],
                &["--config", "listener.security.protocol.map=FRONT:SASL_PLAINTEXT"],
            ]
            .concat(),
        );
        test_ca.terminate_tls(front, client_auth, target);
        Self { served, port }
    }
}

/// Terminates TLS and forwards connections to `target` for the rest of the test.
fn terminate_tls(front: TcpListener, acceptor: &TlsAcceptor, target: &str) {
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

const SASL_SSL_PROPERTIES: &str =
    "security.protocol=SASL_SSL\nsasl.mechanism=SCRAM-SHA-512\nsasl.username=alice\nsasl.password=secret\n";

/// Escapes newlines for a Java properties file.
fn inline(pem: &str) -> String {
    pem.replace('\n', "\\n")
}

#[test]
fn every_command_supports_tls() {
    let test_ca = TestCa::new();
    let cluster = Cluster::start(&test_ca, "none");
    let files = ConfigFiles::new();
    let ca = files.write("ca.pem", &test_ca.pem);
    let java = format!(
        "{SASL_SSL_PROPERTIES}bootstrap.servers=localhost:{}\nssl.truststore.type=PEM\nssl.truststore.location={ca}\n",
        cluster.port
    );
    let java = ["--command-config", &files.write("java", &java)];
    let librdkafka =
        format!("{SASL_SSL_PROPERTIES}bootstrap.servers=localhost:{}\nssl.ca.location={ca}\n", cluster.port);
    let librdkafka = ["--command-config", &files.write("librdkafka", &librdkafka)];
    let line = "x".repeat(100_000);
    klamm_ok(&[&["produce", "orders"], &java[..]].concat(), &format!("{line}\n{line}\n"));
    let read = klamm_ok(&[&["consume", "orders", "--exit", "--raw"], &librdkafka[..]].concat(), "");
    assert_eq!(read, format!("{line}\n{line}\n"));
    klamm_ok(&[&["lag", "--for", "0s"], &java[..]].concat(), "");
    let at = format!("localhost:{}", cluster.port);
    let scenario = files.write("login.kdl", SCENARIO);
    klamm_ok(&[&["scenario", "run", &scenario, "--bootstrap-server", &at], &java[..]].concat(), "");

    // Clients of the proxy use no TLS, but authenticate as usual.
    let proxy = KlammProcess::run(&[&["proxy", "--json", "--upstream", &at], &java[..]].concat());
    let plain = files.write("plain", &SASL_SSL_PROPERTIES.replace("SASL_SSL", "SASL_PLAINTEXT"));
    let through = ["--bootstrap-server", proxy.bootstrap(), "--command-config", &plain];
    klamm_ok(&[&["produce", "orders"], &through[..]].concat(), &format!("{line}\n"));
    let read = klamm_ok(&[&["consume", "orders", "--exit", "--raw"], &through[..]].concat(), "");
    assert_eq!(read.len(), 3 * (line.len() + 1));
}

#[test]
fn tls_errors_name_the_setting_to_fix() {
    let test_ca = TestCa::new();
    let cluster = Cluster::start(&test_ca, "required");
    let files = ConfigFiles::new();
    let at = format!("localhost:{}", cluster.port);
    let error_with = |at: &str, name: &str, settings: &str| {
        let file = files.write(name, settings);
        klamm_err(&["topics", "--bootstrap-server", at, "--command-config", &file])
    };
    let trusting = |pem: &str| format!("{SASL_SSL_PROPERTIES}ssl.ca.pem={}\n", inline(pem));

    let plain = klamm_err(&["topics", "--bootstrap-server", &at]);
    assert!(
        plain.contains(
            "the listener requires TLS: pass --command-config a file that sets security.protocol to SSL"
        ),
        "{plain}"
    );
    let plain = error_with(&at, "plain", &SASL_SSL_PROPERTIES.replace("SASL_SSL", "SASL_PLAINTEXT"));
    assert!(plain.contains("the listener requires TLS"), "{plain}");
    let no_tls = error_with(cluster.served.bootstrap(), "no tls", &trusting(&test_ca.pem));
    assert!(no_tls.contains("set security.protocol to PLAINTEXT or SASL_PLAINTEXT"), "{no_tls}");
    let other = error_with(&at, "other", &trusting(&TestCa::new().pem));
    assert!(other.contains("set ssl.truststore.location to the CA certificate"), "{other}");
    let name = error_with(&format!("127.0.0.1:{}", cluster.port), "name", &trusting(&test_ca.pem));
    assert!(
        name.contains(
            "the broker's certificate is not valid for 127.0.0.1: connect with a host name that it lists"
        ),
        "{name}"
    );
    let no_certificate = error_with(&at, "nobody", &trusting(&test_ca.pem));
    assert!(no_certificate.contains("a client certificate: set ssl.keystore.location"), "{no_certificate}");

    let [certificate, key] = [("certificate.pem", &test_ca.certificate), ("key.pem", &test_ca.key)]
        .map(|(name, text)| files.write(name, text));
    let keys = format!("ssl.certificate.location={certificate}\nssl.key.location={key}\n");
    let with_certificate = files.write("stranger", &(trusting(&test_ca.pem) + &keys));
    klamm_ok(&["topics", "--bootstrap-server", &at, "--command-config", &with_certificate], "");
    let missing_key = error_with(&at, "gone", &(trusting(&test_ca.pem) + "ssl.key.location=/nowhere\n"));
    assert!(missing_key.contains("gone: ssl.key.location: cannot read /nowhere"), "{missing_key}");
}
