//! Tests TLS with librdkafka, kafka-python and Kafka's Java client.

use std::time::Instant;

use klamm_tests::serve::Serve;
use klamm_tests::tools::{Tool, Tools};
use klamm_tests::{clients, java, toolchain};
use tempfile::TempDir;

use crate::authority::Authority;

/// A broker that requires client certificates, with the files for the client alice.
struct Secured {
    served: Serve,
    directory: TempDir,
}

impl Secured {
    fn start() -> Self {
        let directory = tempfile::tempdir().unwrap();
        let ca = Authority::new();
        let write = |name: &str, text: &str| {
            let path = directory.path().join(name);
            std::fs::write(&path, text).unwrap();
            path.display().to_string()
        };
        let broker = ca.sign("broker", &["localhost", "127.0.0.1"]);
        let alice = ca.sign("alice", &[]);
        let broker = write("broker.pem", &format!("{}{}", broker.key, broker.pem));
        let ca = write("ca.pem", &ca.pem);
        write("alice.pem", &alice.pem);
        write("alice.key", &alice.key);
        let both = write("both.pem", &format!("{}{}", alice.key, alice.pem));
        let stores =
            format!("ssl.truststore.type=PEM\nssl.truststore.location={ca}\nssl.keystore.type=PEM\n");
        let protocol = "security.protocol=SSL\ndefault.api.timeout.ms=30000\n";
        write("client.properties", &format!("{protocol}{stores}ssl.keystore.location={both}\n"));
        let server = format!("listeners=SSL://127.0.0.1:0\nssl.client.auth=required\n{stores}");
        let server = write("server.properties", &format!("{server}ssl.keystore.location={broker}\n"));
        let served = Serve::start(&["--properties", &server, "--brokers", "1", "--topic", "t:1"]).unwrap();
        Self { served, directory }
    }

    fn file(&self, name: &str) -> String {
        self.directory.path().join(name).display().to_string()
    }
}

#[test]
fn librdkafka_and_kafka_python_connect_with_tls() {
    if toolchain::skip("tls", clients::find("confluent-kafka").unwrap().toolchain()) {
        return;
    }
    let secured = Secured::start();
    let files = ["ca.pem", "alice.pem", "alice.key"].map(|name| secured.file(name));
    let arguments = [secured.served.bootstrap(), &files[0], &files[1], &files[2]];
    let started = Instant::now();
    let running = clients::start_extra("confluent-kafka", "confluent_tls.py", &arguments).unwrap();
    let finished = running.finish(clients::DEADLINE).unwrap();
    eprintln!("{}", clients::check_result("confluent-tls", &finished, started.elapsed()).unwrap());
    let log = secured.served.log();
    assert!(log.contains("TLS handshake failed") && log.contains("the peer sent no certificate"), "{log}");
}

#[test]
fn kafka_tools_connect_with_tls() {
    if toolchain::skip("tls", &java::PROGRAMS) {
        return;
    }
    let secured = Secured::start();
    let mut tools = Tools::start(secured.served.bootstrap()).unwrap();
    let config = secured.file("client.properties");
    let text = tools.ok(Tool::Topics, &["--command-config", &config, "--list"]).unwrap();
    assert!(text.lines().any(|line| line == "t"), "{text}");
}
