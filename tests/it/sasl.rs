//! Tests SASL authentication with librdkafka, kafka-python and Kafka's Java client.

use std::io::{Read as _, Write as _};
use std::net::{Shutdown, TcpStream};
use std::time::Instant;

use anyhow::Result;
use bytes::Bytes;
use klamm::blocking::Cluster;
use klamm_tests::serve::Serve;
use klamm_tests::tools::{Tool, Tools};
use klamm_tests::{TIMEOUT, clients, java, toolchain};
use klamm_wire::api::{RequestHeader, encode_request};
use klamm_wire::messages::{MetadataRequest, SaslAuthenticateRequest, SaslHandshakeRequest};
use klamm_wire::{ApiKey, Request};

const SCRAM: &str = "org.apache.kafka.common.security.scram.ScramLoginModule";

#[test]
fn librdkafka_and_kafka_python_authenticate() {
    if toolchain::skip("login", clients::find("confluent-kafka").unwrap().toolchain()) {
        return;
    }
    let user = "alice:a secret, \"quoted\"";
    let served = Serve::start(&["--secure", "sasl_plaintext", "--user", user, "--topic", "t:1"]).unwrap();
    let arguments =
        [served.bootstrap(), "alice", "a secret, \"quoted\"", "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"];
    let started = Instant::now();
    let running = clients::start_extra("confluent-kafka", "confluent_login.py", &arguments).unwrap();
    let finished = running.finish(clients::DEADLINE).unwrap();
    eprintln!("{}", clients::check_result("confluent-login", &finished, started.elapsed()).unwrap());
    let log = served.log();
    assert!(log.contains("Invalid username or password") && !log.contains("secret"), "{log}");
}

/// Encodes a request as a frame.
fn frame(api_key: ApiKey, api_version: i16, request: impl Into<Request>) -> Bytes {
    let header = RequestHeader { api_key, api_version, correlation_id: 1, client_id: None };
    encode_request(&header, &request.into()).unwrap()
}

#[test]
fn each_failed_authentication_logs_one_line() {
    let mechanisms = ["--config", "sasl.enabled.mechanisms=PLAIN,OAUTHBEARER"];
    let secured = ["--secure", "sasl_plaintext", "--user", "alice:secret"];
    let served = Serve::start(&[&secured[..], &mechanisms].concat()).unwrap();
    let address = served.bootstrap().split(',').next().unwrap();
    let handshake = |version, mechanism: &'static str| {
        let request = SaslHandshakeRequest::default().with_mechanism(mechanism.into());
        frame(ApiKey::SaslHandshake, version, request)
    };
    let metadata = frame(ApiKey::Metadata, 1, MetadataRequest::default());
    let bare = Bytes::from_static(b"\0\0\0\x0c\0alice\0guess");
    let authenticate = |token: &'static [u8]| {
        let request = SaslAuthenticateRequest::default().with_auth_bytes(Bytes::from_static(token));
        frame(ApiKey::SaslAuthenticate, 2, request)
    };
    let rejected = [handshake(1, "OAUTHBEARER"), authenticate(b"n,,\x01auth=Bearer it.is.secret\x01\x01")];
    let cases = [
        (vec![metadata.clone()], "Unexpected Kafka request of type Metadata during SASL handshake."),
        (vec![handshake(1, "PLAIN"), metadata], "Unexpected Kafka request of type Metadata during SASL auth"),
        (vec![handshake(1, "GSS\nAPI")], "Unsupported SASL mechanism GSS\\nAPI"),
        (vec![handshake(0, "PLAIN"), bare], "Authentication failed: Invalid username or password"),
        (
            vec![handshake(1, "PLAIN"), authenticate(b"\0alice\0guess")],
            "Authentication failed: Invalid username or password",
        ),
        // Some clients disconnect as soon as their token is rejected. Others acknowledge the error
        // first.
        (rejected.to_vec(), "OAuth token rejected: "),
        ([&rejected[..], &[authenticate(b"\x01")]].concat(), "OAuth token rejected: "),
    ];
    for (frames, why) in cases {
        let before = served.log().lines().count();
        let mut stream = TcpStream::connect(address).unwrap();
        let from = stream.local_addr().unwrap().to_string();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        stream.write_all(&frames.concat()).unwrap();
        stream.shutdown(Shutdown::Write).unwrap();
        // Wait until the broker closes the connection.
        stream.read_to_end(&mut Vec::new()).unwrap();
        let log = served.log();
        let lines: Vec<_> = log.lines().skip(before).collect();
        let matches = |line: &str| {
            line.contains("client authentication failed") && line.contains(&from) && line.contains(why)
        };
        assert!(lines.len() == 1 && matches(lines[0]), "{why}: {lines:#?}");
    }
    assert!(!served.log().contains("secret"), "{}", served.log());
}

#[test]
fn kafka_tools_authenticate_and_create_users() {
    if toolchain::skip("login", &java::PROGRAMS) {
        return;
    }
    let cluster = Cluster::builder().brokers(1).user("admin", "admin's").start_blocking().unwrap();
    with_tools(&cluster).unwrap();
}

fn with_tools(cluster: &Cluster) -> Result<()> {
    let dir = tempfile::tempdir()?;
    let file = |name: &str, mechanism: &str, jaas: &str| -> Result<String> {
        let path = dir.path().join(name);
        let text = format!(
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism={mechanism}\nsasl.jaas.config={jaas}\n\
             default.api.timeout.ms=30000\n"
        );
        std::fs::write(&path, text)?;
        Ok(path.display().to_string())
    };
    let mut tools = Tools::start(&cluster.bootstrap_servers())?;
    let plain = "org.apache.kafka.common.security.plain.PlainLoginModule required username=admin";
    let admin = file("admin", "PLAIN", &format!("{plain} password=\"admin's\";"))?;
    tools.ok(Tool::Topics, &["--command-config", &admin, "--create", "--topic", "t"])?;

    let bad_password = file("wrong", "PLAIN", &format!("{plain} password=guess;"))?;
    let response = tools.run(Tool::Topics, &["--command-config", &bad_password, "--list"])?;
    let rejected = response.text.contains("Authentication failed: Invalid username or password");
    assert!(response.code == 1 && rejected, "{response:?}");

    let users = ["--command-config", &admin, "--entity-type", "users", "--entity-name", "bob"];
    let password = ["--alter", "--add-config", "SCRAM-SHA-512=[iterations=8192,password=bobs]"];
    tools.ok(Tool::Configs, &[&users[..], &password].concat())?;
    tools.until(Tool::Configs, &[&users[..], &["--describe"]].concat(), |text| {
        text.contains("SCRAM-SHA-512=iterations=8192")
    })?;
    let bob = file("bob", "SCRAM-SHA-512", &format!("{SCRAM} required username=bob password=bobs;"))?;
    let text = tools.ok(Tool::Topics, &["--command-config", &bob, "--list"])?;
    assert!(text.lines().any(|line| line == "t"), "{text}");
    Ok(())
}
