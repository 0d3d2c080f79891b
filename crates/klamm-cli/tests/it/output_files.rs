//! Tests of which existing files an option replaces.
#![cfg(unix)]

use std::fs;
use std::path::Path;
use std::process::{Command, Output};

use rcgen::{CertificateParams, KeyPair};

const SECURE: &str = "run --brokers 1 --secure ssl --user alice:secret --secure-dir certs -- true";

fn klamm_in(dir: &Path, arguments: &str) -> Output {
    let mut command = Command::new(env!("CARGO_BIN_EXE_klamm"));
    command.current_dir(dir).env("KLAMM_REPORT", "0").args(arguments.split(' ')).output().unwrap()
}

#[track_caller]
fn succeeds(dir: &Path, arguments: &str) {
    let output = klamm_in(dir, arguments);
    assert!(output.status.success(), "{arguments}: {}", String::from_utf8_lossy(&output.stderr));
}

/// Checks that a command is rejected because of a file with these contents, and leaves it
/// unchanged.
#[track_caller]
fn keeps(dir: &Path, arguments: &str, file: &str, contents: &[u8]) {
    fs::write(dir.join(file), contents).unwrap();
    let output = klamm_in(dir, arguments);
    let error = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(2), "{arguments}, {file}: {error}");
    assert!(error.contains(&format!("{file}: the file exists")), "{arguments}: {error}");
    assert_eq!(fs::read(dir.join(file)).unwrap(), contents, "{arguments}");
    fs::remove_file(dir.join(file)).unwrap();
}

#[test]
fn option_replaces_only_an_empty_file_or_its_own_kind_of_output() {
    let temporary = tempfile::tempdir().unwrap();
    let dir = temporary.path();
    fs::write(dir.join("a.kdl"), "scenario A\ntopic t\n").unwrap();
    let mut other_kind = b"<!doctype html><title>mine</title>".to_vec();
    for command in [
        "scenario run a.kdl --html out",
        "run --brokers 1 --record out -- true",
        "view a.kdl --output out",
        "run --brokers 1 --trace-file out -- true",
    ] {
        keeps(dir, command, "out", b"{\"order\": 1}\n");
        keeps(dir, command, "out", &other_kind);
        succeeds(dir, &command.replace(" out", " /dev/null"));
        fs::write(dir.join("out"), "").unwrap();
        succeeds(dir, command);
        succeeds(dir, command);
        other_kind = fs::read(dir.join("out")).unwrap();
    }
}

#[test]
fn long_commands_reject_the_file_before_they_run() {
    let dir = tempfile::tempdir().unwrap();
    keeps(dir.path(), "explore --junit out -- touch ran", "out", b"<testsuites></testsuites>");
    assert!(!dir.path().join("ran").exists());
}

#[test]
fn secure_directory_keeps_the_files_of_the_user() {
    let temporary = tempfile::tempdir().unwrap();
    let dir = temporary.path();
    fs::create_dir(dir.join("certs")).unwrap();
    let key = KeyPair::generate().unwrap();
    let certificate = CertificateParams::default().self_signed(&key).unwrap().pem();
    let trust_store = klamm_net::tls::ca::trust_store(&certificate, "changeit").unwrap();
    let key_store =
        klamm_net::tls::ca::key_store(&certificate, &key.serialize_pem(), &certificate, "changeit").unwrap();
    keeps(dir, SECURE, "certs/ca.pem", certificate.as_bytes());
    keeps(dir, SECURE, "certs/alice.key", key.serialize_pem().as_bytes());
    keeps(dir, SECURE, "certs/alice.properties", b"bootstrap.servers=kafka:9093\nsecurity.protocol=SSL\n");
    assert_eq!(fs::read_dir(dir.join("certs")).unwrap().count(), 0, "a rejected start writes nothing");

    // Files of the user are also recognized among those of an earlier start.
    succeeds(dir, SECURE);
    keeps(dir, SECURE, "certs/truststore.p12", &trust_store);
    keeps(dir, SECURE, "certs/alice.p12", &key_store);
    keeps(dir, SECURE, "certs/alice-kcat.conf", b"mine");
    keeps(dir, SECURE, "certs/alice.pem", certificate.as_bytes());
}

#[test]
fn secure_directory_of_an_earlier_start_is_reused() {
    let temporary = tempfile::tempdir().unwrap();
    let dir = temporary.path();
    succeeds(dir, SECURE);
    succeeds(dir, &SECURE.replace("ssl", "sasl_plaintext"));
    succeeds(dir, &SECURE.replace("ssl", "sasl_ssl"));
    fs::remove_file(dir.join("certs/ca.key")).unwrap();
    succeeds(dir, SECURE);
}
