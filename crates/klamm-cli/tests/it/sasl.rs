//! Tests that every client command authenticates to a SASL cluster using `--command-config`.

use std::io::{BufRead as _, Read as _, Write as _};
use std::net::TcpStream;
use std::path::Path;
use std::time::{Duration, Instant};

use klamm_net::client::blocking::{ClientSecurityConfig, Cluster};
use klamm_wire::api::{decode_response, encode_request};
use klamm_wire::messages::{MetadataRequest, ResponseKind, SaslHandshakeRequest};
use klamm_wire::{ApiKey, Request, RequestHeader};

use crate::process::{KlammProcess, klamm, klamm_ok};

const PLAIN: &str = "org.apache.kafka.common.security.plain.PlainLoginModule";
const SCRAM: &str = "org.apache.kafka.common.security.scram.ScramLoginModule";

/// A temporary directory for `--command-config` files.
pub(crate) struct ConfigFiles(tempfile::TempDir);

impl ConfigFiles {
    pub(crate) fn new() -> Self {
        Self(tempfile::tempdir().unwrap())
    }

    pub(crate) fn write(&self, name: &str, text: &str) -> String {
        let path = self.0.path().join(name);
        std::fs::write(&path, text).unwrap();
        path.display().to_string()
    }

    /// Writes Java-style client properties for the user alice.
    fn java(&self, name: &str, mechanism: &str, password: &str) -> String {
        let module = if mechanism == "PLAIN" { PLAIN } else { SCRAM };
        let text = format!(
            "security.protocol=SASL_PLAINTEXT\nsasl.mechanism={mechanism}\nbatch.size=1\n\
             sasl.jaas.config={module} required username=\"alice\" password=\"{password}\";\n"
        );
        self.write(name, &text)
    }
}

/// Runs a command that must fail without printing a password, and returns its error line.
pub(crate) fn klamm_err(arguments: &[&str]) -> String {
    let output = klamm(arguments);
    let printed = String::from_utf8(output.stderr).unwrap();
    assert!(!output.status.success() && printed.lines().count() == 1, "{printed}");
    assert!(!printed.contains("guess") && !printed.contains("a secret"), "{printed}");
    printed
}

pub(crate) const SCENARIO: &str = r#"
scenario "LOGIN" title="a record of an authenticated client"
topic numbers replicas="1"
producer p
produce p one
"#;

#[test]
fn every_command_authenticates() {
    let served = KlammProcess::start(&[
        "--brokers",
        "2",
        "--user",
        "alice:a secret, \"quoted\"",
        "--topic",
        "orders:2:2",
    ]);
    let files = ConfigFiles::new();
    for mechanism in ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"] {
        let config = files.java(mechanism, mechanism, "a secret, \\\\\"quoted\\\\\"");
        let at = ["--bootstrap-server", served.bootstrap(), "--command-config", &config];
        klamm_ok(&[&["produce", "orders"], &at[..]].concat(), "one\ntwo\n");
        assert!(klamm_ok(&[&["topics"], &at[..]].concat(), "").contains("orders"));
    }
    // Use librdkafka's keys, and put the bootstrap servers in the file.
    let text = format!(
        "bootstrap.servers={}\nsecurity.protocol=sasl_plaintext\nsasl.mechanisms=SCRAM-SHA-256\n\
         sasl.username=alice\nsasl.password=a secret, \"quoted\"\n",
        served.bootstrap()
    );
    let librdkafka = files.write("librdkafka", &text);
    let with = ["--command-config", &librdkafka];
    let read = klamm_ok(&[&["consume", "orders", "--exit", "--raw"], &with[..]].concat(), "");
    assert_eq!(read.lines().count(), 6, "{read}");
    klamm_ok(&[&["groups"], &with[..]].concat(), "");
    klamm_ok(&[&["lag", "--for", "0s"], &with[..]].concat(), "");
    let report = klamm(&[&["doctor", "--json", "--for", "0s"], &with[..]].concat());
    let report: serde_json::Value = serde_json::from_slice(&report.stdout).unwrap();
    assert_eq!((&report["lost"]["brokers"], &report["skipped_checks"]), (&0.into(), &serde_json::json!([])));
    let scenario = files.write("login.kdl", SCENARIO);
    klamm_ok(
        &[&["scenario", "run", &scenario, "--bootstrap-server", served.bootstrap()], &with[..]].concat(),
        "",
    );
}

#[test]
fn authentication_errors_name_the_setting_to_fix() {
    let served = KlammProcess::start(
        &[
            &["--brokers", "1", "--user", "alice:a secret"][..],
            &["--config", "sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256", "--listener", "OPEN=127.0.0.1:0"],
            &["--config", "listener.security.protocol.map=OPEN:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT"],
            &["--secure", "sasl_plaintext"],
        ]
        .concat(),
    );
    let (at, files) = (served.bootstrap(), ConfigFiles::new());
    let printed = |file: &str| klamm_err(&["topics", "--bootstrap-server", at, "--command-config", file]);

    let anonymous = klamm_err(&["topics", "--bootstrap-server", at]);
    let expected = format!(
        "{at} requires SASL authentication: pass --command-config a file that sets security.protocol, \
         sasl.jaas.config and sasl.mechanism (PLAIN or SCRAM-SHA-256)\n"
    );
    assert!(anonymous.ends_with(&expected), "{anonymous}");
    let scenario = files.write("login.kdl", SCENARIO);
    let anonymous = klamm_err(&["scenario", "run", &scenario, "--bootstrap-server", at]);
    assert!(anonymous.ends_with(&expected), "{anonymous}");
    let anonymous = klamm_err(&["proxy", "--upstream", at]);
    assert!(anonymous.ends_with(&expected), "{anonymous}");

    let guess = printed(&files.java("plain", "PLAIN", "guess"));
    let expected = "Authentication failed: Invalid username or password\n";
    assert_eq!(guess, format!("klamm: SASL authentication with {at} failed: {expected}"));
    let guess = printed(&files.java("scram", "SCRAM-SHA-256", "guess"));
    assert!(guess.contains("invalid credentials with SASL mechanism SCRAM-SHA-256"), "{guess}");
    let other = printed(&files.java("other", "SCRAM-SHA-512", "a secret"));
    assert!(other.ends_with(
        "SCRAM-SHA-512 is not enabled on this listener: set sasl.mechanism to PLAIN or SCRAM-SHA-256\n"
    ));

    let open = served.line["listeners"]["OPEN"].as_str().unwrap();
    let config = files.java("right", "PLAIN", "a secret");
    let open = klamm_err(&["topics", "--bootstrap-server", open, "--command-config", &config]);
    assert!(
        open.contains(
            "the listener does not use SASL: change security.protocol from SASL_PLAINTEXT to PLAINTEXT"
        ),
        "{open}"
    );
}

#[test]
fn invalid_command_config_is_a_usage_error_that_names_the_file() {
    let files = ConfigFiles::new();
    let file = files.write("client.properties", "security.protocol=SASL\n");
    for command in [&["topics"][..], &["doctor"], &["lag"], &["proxy", "--upstream", "127.0.0.1:1"]] {
        let arguments = [command, &["--command-config", &file]].concat();
        let expected =
            format!("klamm: --command-config: {file}: security.protocol: invalid value \"SASL\": expected ");
        assert!(klamm_err(&arguments).starts_with(&expected));
        assert_eq!(klamm(&arguments).status.code(), Some(2));
    }
    assert!(klamm_err(&["topics", "--command-config", "/nowhere"]).contains("/nowhere: "));
}

/// Sessions expire after 1.5 s, and a request on an expired session closes the connection.
#[test]
fn client_reauthenticates_before_session_expires() {
    let served = KlammProcess::start(&[
        "--brokers",
        "1",
        "--user",
        "alice:secret",
        "--config",
        "connections.max.reauth.ms=1500",
    ]);
    let files = ConfigFiles::new();
    let security =
        ClientSecurityConfig::read(Path::new(&files.java("alice", "SCRAM-SHA-512", "secret"))).unwrap();
    let mut cluster = Cluster::connect_with(served.bootstrap(), security).unwrap();
    let started_at = Instant::now();
    while started_at.elapsed() < Duration::from_secs(4) {
        cluster.metadata(None, false).unwrap();
    }
}

/// The proxy authenticates with its own credentials, and clients authenticate with theirs.
#[test]
fn sasl_passes_through_the_proxy() {
    let served = KlammProcess::start(&["--brokers", "2", "--user", "alice:secret", "--user", "bob:bobs"]);
    let files = ConfigFiles::new();
    let alice = files.java("alice", "SCRAM-SHA-256", "secret");
    let upstream = ["proxy", "--json", "--upstream", served.bootstrap(), "--command-config", &alice];
    let proxy = KlammProcess::run(&upstream);
    for mechanism in ["PLAIN", "SCRAM-SHA-512"] {
        let config = files.java(mechanism, mechanism, "secret");
        let at = ["--bootstrap-server", proxy.bootstrap(), "--command-config", &config];
        klamm_ok(&[&["produce", "orders"], &at[..]].concat(), "one\n");
        let read = klamm_ok(&[&["consume", "orders", "--exit", "--raw"], &at[..]].concat(), "");
        assert!(read.starts_with("one\n"), "{read}");
        let bad_password = files.java("wrong", mechanism, "guess");
        klamm_err(&["topics", "--bootstrap-server", proxy.bootstrap(), "--command-config", &bad_password]);
    }
    assert!(
        klamm_err(&["topics", "--bootstrap-server", proxy.bootstrap()])
            .contains("requires SASL authentication")
    );
    authenticate_with_raw_tokens(proxy.bootstrap().split(',').next().unwrap());
}

/// Clients older than Kafka 1.0 send raw SASL tokens, which can be mistaken for requests.
fn authenticate_with_raw_tokens(address: &str) {
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
    let mut round_trip = |frame: &[u8]| {
        stream.write_all(frame).unwrap();
        let mut size = [0; 4];
        stream.read_exact(&mut size).unwrap();
        let mut response = vec![0; u32::from_be_bytes(size) as usize];
        stream.read_exact(&mut response).unwrap();
        bytes::Bytes::from(response)
    };
    let request = |api_key, api_version, request: Request| {
        let header = RequestHeader { api_key, api_version, correlation_id: 1, client_id: None };
        encode_request(&header, &request).unwrap()
    };
    let plain = SaslHandshakeRequest::default().with_mechanism("PLAIN".to_owned().into());
    round_trip(&request(ApiKey::SaslHandshake, 0, plain.into()));
    assert_eq!(round_trip(b"\0\0\0\x09\0bob\0bobs"), "");
    let response = round_trip(&request(ApiKey::Metadata, 1, MetadataRequest::default().into()));
    let (_, response) = decode_response(ApiKey::Metadata, 1, response).unwrap();
    let ResponseKind::Metadata(metadata) = response else { panic!("{response:?}") };
    assert_eq!(metadata.brokers.len(), 2);
}

/// Returns the text banner of `klamm serve`, up to the line about Ctrl-C.
fn banner(arguments: &[&str]) -> String {
    let mut command = std::process::Command::new(env!("CARGO_BIN_EXE_klamm"));
    command.args(["serve", "--port", "0"]).args(arguments).stdout(std::process::Stdio::piped());
    let mut serve = command.spawn().unwrap();
    let mut lines = std::io::BufReader::new(serve.stdout.take().unwrap()).lines().map(Result::unwrap);
    let printed: Vec<_> = lines.by_ref().take_while(|line| !line.starts_with("Press Ctrl-C")).collect();
    serve.kill().unwrap();
    serve.wait().unwrap();
    printed.join("\n")
}

#[test]
fn banner_lists_only_existing_files() {
    let (folder, tokens) = (tempfile::tempdir().unwrap(), "sasl.enabled.mechanisms=OAUTHBEARER");
    let dir = folder.path().to_str().unwrap();
    let secured = |protocol| banner(&["--secure", protocol, "--secure-dir", dir, "--config", tokens]);
    assert!(!secured("sasl_plaintext").contains("configuration files"), "there are no client files");
    let printed = secured("sasl_ssl");
    assert!(
        printed.contains("configuration files")
            && printed.ends_with("\n  ca.pem, the CA certificate to trust\n"),
        "{printed}"
    );
    assert!(folder.path().join("ca.pem").is_file());
}

#[test]
fn unused_secure_dir_is_rejected_with_a_scenario_port() {
    let error = klamm_err(&["serve", "--port", "0", "--scenario-port", "0", "--secure-dir", "unused"]);
    assert!(error.contains("--secure-dir is set, but no files are generated"), "{error}");
}

#[test]
fn secure_dir_works_with_only_a_user_and_is_rejected_without_security() {
    let directory = tempfile::tempdir().unwrap();
    let run = |options: &[&str]| {
        let start = ["run", "--secure-dir", directory.path().to_str().unwrap()];
        klamm(&[&start, options, &["--", "true"]].concat())
    };
    assert_eq!(run(&[]).status.code(), Some(2));
    assert!(run(&["--user", "alice:secret"]).status.success());
    assert!(directory.path().join("alice.properties").is_file());
}
