//! Tests that each usage error prints one line on stderr and exits with code 2.

use std::net::TcpListener;

use crate::process::klamm;

/// Runs `klamm serve`, expects a usage error, and returns its message.
fn usage_error(arguments: &[&str]) -> String {
    let output = klamm(&[&["serve"], arguments].concat());
    let stderr = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(2), "{stderr}");
    assert_eq!(stderr.trim_end().lines().count(), 1, "{stderr}");
    assert!(output.stdout.is_empty());
    stderr
}

#[test]
fn unknown_config_key_suggests_the_closest_key() {
    assert_eq!(
        usage_error(&["--port", "0", "--config", "min.insync.replica=2"]),
        "klamm: unknown config key min.insync.replica; did you mean min.insync.replicas?\n"
    );
}

#[test]
fn invalid_config_value_is_rejected() {
    assert_eq!(
        usage_error(&["--port", "0", "--config", "num.partitions=none"]),
        "klamm: Invalid value none for configuration num.partitions: Not a number of type INT\n"
    );
}

#[test]
fn invalid_listener_references_are_rejected() {
    for (listeners, key, value, expected) in [
        (
            "",
            "inter.broker.listener.name",
            "x",
            "no broker listener has this name; expected one of: PLAINTEXT",
        ),
        (
            "IN://:0,OUT://:0",
            "inter.broker.listener.name",
            "x",
            "no broker listener has this name; expected one of: IN, OUT",
        ),
        (
            "IN://:0",
            "advertised.listeners",
            "OUT://localhost:1",
            "OUT is not defined in listeners; expected one of: IN",
        ),
        (
            "IN://:0",
            "advertised.listeners",
            "IN://0.0.0.0:1",
            "clients cannot connect to 0.0.0.0; advertise a host name, such as localhost",
        ),
    ] {
        let (listeners, set) = (format!("listeners={listeners}"), format!("{key}={value}"));
        let given = if listeners.ends_with('=') { &[][..] } else { &["--config", &listeners] };
        assert_eq!(
            usage_error(&[given, &["--config", &set]].concat()),
            format!("klamm: {set}: {expected}\n")
        );
    }
    assert_eq!(
        usage_error(&[
            "--config",
            "inter.broker.listener.name=PLAINTEXT",
            "--config",
            "security.inter.broker.protocol=SSL"
        ]),
        "klamm: inter.broker.listener.name=PLAINTEXT: security.inter.broker.protocol is also set; set \
         only one of them\n"
    );
}

#[test]
fn invalid_advertised_host_is_rejected() {
    for host in ["", "a b", "here:9092"] {
        assert_eq!(
            usage_error(&["--port", "0", "--advertise", host]),
            format!("klamm: cannot advertise {host:?}: expected a host name or IP address without a port\n")
        );
    }
}

#[test]
fn invalid_topic_spec_is_rejected() {
    let stderr = usage_error(&["--port", "0", "--topic", "orders:six"]);
    assert!(stderr.starts_with("klamm: invalid topic \"orders:six\": "), "{stderr}");
    let stderr = usage_error(&["--port", "0", "--brokers", "1", "--topic", "orders:6:3"]);
    assert!(stderr.contains("replication factor 3 exceeds the number of brokers (1)"), "{stderr}");
}

#[test]
fn port_in_use_is_a_usage_error() {
    let holder = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = holder.local_addr().unwrap().port().to_string();
    let stderr = usage_error(&["--brokers", "1", "--port", &port]);
    assert!(stderr.starts_with(&format!("klamm: port {port} on 127.0.0.1 is already in use")), "{stderr}");
}

#[test]
fn unwritable_data_directory_is_a_usage_error() {
    let stderr = usage_error(&["--port", "0", "--data-dir", "/dev/null/klamm"]);
    assert!(stderr.contains("/dev/null/klamm"), "{stderr}");
}

#[test]
fn unwritable_or_missing_recording_is_a_usage_error() {
    let stderr = usage_error(&["--port", "0", "--record", "/dev/null/recording"]);
    assert!(stderr.contains("/dev/null/recording"), "{stderr}");
    let output = klamm(&["replay", "/nowhere/recording"]);
    assert_eq!(output.status.code(), Some(2));
    assert_eq!(String::from_utf8_lossy(&output.stderr), "klamm: recording not found: /nowhere/recording\n");
}

#[test]
fn unreachable_broker_is_not_a_usage_error() {
    let output = klamm(&["topics", "--bootstrap-server", "127.0.0.1:1"]);
    assert_eq!(output.status.code(), Some(1));
    assert!(
        String::from_utf8_lossy(&output.stderr)
            .starts_with("klamm: cannot connect to a broker at 127.0.0.1:1")
    );
}
