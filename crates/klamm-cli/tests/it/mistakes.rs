//! Tests that each usage error prints one line on stderr and exits with code 2.

use std::net::TcpListener;

use crate::process::klamm;

/// Runs `klamm serve`, expects a usage error, and returns its message.
fn mistake(arguments: &[&str]) -> String {
    let output = klamm(&[&["serve"], arguments].concat());
    let said = String::from_utf8(output.stderr).unwrap();
    assert_eq!(output.status.code(), Some(2), "{said}");
    assert_eq!(said.trim_end().lines().count(), 1, "{said}");
    assert!(output.stdout.is_empty());
    said
}

#[test]
fn an_unknown_config_key_with_the_nearest_known_one() {
    assert_eq!(
        mistake(&["--port", "0", "--config", "min.insync.replica=2"]),
        "klamm: unknown config key min.insync.replica; did you mean min.insync.replicas?\n"
    );
}

#[test]
fn a_config_value_that_kafka_refuses() {
    assert_eq!(
        mistake(&["--port", "0", "--config", "num.partitions=none"]),
        "klamm: Invalid value none for configuration num.partitions: Not a number of type INT\n"
    );
}

#[test]
fn a_listener_that_is_not_there() {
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
        assert_eq!(mistake(&[given, &["--config", &set]].concat()), format!("klamm: {set}: {expected}\n"));
    }
    assert_eq!(
        mistake(&[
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
fn a_host_to_advertise_that_is_none() {
    for host in ["", "a b", "here:9092"] {
        assert_eq!(
            mistake(&["--port", "0", "--advertise", host]),
            format!("klamm: cannot advertise {host:?}: expected a host name or IP address without a port\n")
        );
    }
}

#[test]
fn a_bad_topic_spec() {
    let said = mistake(&["--port", "0", "--topic", "orders:six"]);
    assert!(said.starts_with("klamm: invalid topic \"orders:six\": "), "{said}");
    let said = mistake(&["--port", "0", "--brokers", "1", "--topic", "orders:6:3"]);
    assert!(said.contains("replication factor 3 exceeds the number of brokers (1)"), "{said}");
}

#[test]
fn a_busy_port() {
    let holder = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = holder.local_addr().unwrap().port().to_string();
    let said = mistake(&["--brokers", "1", "--port", &port]);
    assert!(said.starts_with(&format!("klamm: port {port} on 127.0.0.1 is already in use")), "{said}");
}

#[test]
fn a_data_directory_that_cannot_be_written() {
    let said = mistake(&["--port", "0", "--data-dir", "/dev/null/klamm"]);
    assert!(said.contains("/dev/null/klamm"), "{said}");
}

#[test]
fn a_recording_that_cannot_be_written_or_is_not_there() {
    let said = mistake(&["--port", "0", "--record", "/dev/null/recording"]);
    assert!(said.contains("/dev/null/recording"), "{said}");
    let output = klamm(&["replay", "/nowhere/recording"]);
    assert_eq!(output.status.code(), Some(2));
    assert_eq!(String::from_utf8_lossy(&output.stderr), "klamm: recording not found: /nowhere/recording\n");
}

#[test]
fn a_broker_that_is_not_there_is_no_mistake_of_the_command_line() {
    let output = klamm(&["topics", "--bootstrap", "127.0.0.1:1"]);
    assert_eq!(output.status.code(), Some(1));
    assert!(
        String::from_utf8_lossy(&output.stderr)
            .starts_with("klamm: cannot connect to a broker at 127.0.0.1:1")
    );
}
