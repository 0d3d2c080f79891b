//! Tests of `klamm proxy`, from startup to shutdown.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::TcpStream;

use klamm_tests::ports::ReservedPorts;

use crate::process::{KlammProcess, klamm, klamm_ok};

#[test]
fn proxy_forwards_requests_until_sigterm() {
    let cluster = KlammProcess::start(&["--brokers", "2", "--topic", "orders:1:2"]);
    let upstream = ["proxy", "--upstream", cluster.bootstrap()];
    let proxy =
        KlammProcess::run(&[&upstream[..], &["--json", "--http", "0", "--advertise", "localhost"]].concat());
    let brokers = proxy.line["brokers"].as_array().unwrap();
    assert_eq!(brokers.iter().map(|broker| &broker["id"]).collect::<Vec<_>>(), [1, 2]);
    assert!(proxy.line["http"].as_str().unwrap().starts_with("http://127.0.0.1:"), "{}", proxy.line);
    assert!(proxy.line["pid"].as_u64().is_some());
    assert!(proxy.bootstrap().starts_with("localhost:"), "{}", proxy.bootstrap());
    klamm_ok(&["produce", "--bootstrap-server", proxy.bootstrap(), "orders"], "a book\n");
    let read =
        klamm_ok(&["consume", "--bootstrap-server", cluster.bootstrap(), "--exit", "--raw", "orders"], "");
    assert_eq!(read, "a book\n");
    assert_eq!(proxy.signal("TERM").0.code(), Some(0));
    klamm_ok(&["topics", "--bootstrap-server", cluster.bootstrap()], "");
}

#[test]
fn reset_reaches_the_client_as_a_tcp_reset() {
    let cluster = KlammProcess::start(&["--brokers", "1"]);
    let proxy = KlammProcess::run(&["proxy", "--json", "--http", "0", "--upstream", cluster.bootstrap()]);
    let mut client = TcpStream::connect(proxy.bootstrap()).unwrap();
    let api_versions_v0 = [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 1, 255, 255];
    client.write_all(&api_versions_v0).unwrap();
    client.read_exact(&mut [0]).unwrap();

    let response = proxy.http("klamm", "POST /v1/faults", "reset clients 1");
    assert!(response.starts_with("HTTP/1.1 20"), "{response}");
    let end = client.read_to_end(&mut Vec::new()).map_err(|error| error.kind());
    assert_eq!(end, Err(ErrorKind::ConnectionReset));
}

#[test]
fn unreachable_upstream_is_logged_once() {
    let cluster = KlammProcess::start(&["--brokers", "1"]);
    let proxy = KlammProcess::run(&["proxy", "--json", "--upstream", cluster.bootstrap()]);
    cluster.signal("TERM");
    for _ in 0..2 {
        assert!(!klamm(&["topics", "--bootstrap-server", proxy.bootstrap()]).status.success());
    }
    let log = proxy.log();
    assert_eq!(log.lines().count(), 1, "{log}");
    assert!(log.contains("WARN") && log.contains("closing client connections"), "{log}");
}

#[test]
fn startup_errors_are_reported_in_one_line() {
    let error_line = |arguments: &[&str], code| {
        let output = klamm(&[&["proxy"], arguments].concat());
        let error_line = String::from_utf8(output.stderr).unwrap();
        assert_eq!(
            (output.status.code(), error_line.trim_end().lines().count()),
            (Some(code), 1),
            "{error_line}"
        );
        error_line
    };
    let no_address = error_line(&["--upstream", "kafka"], 2);
    assert!(
        no_address.starts_with("klamm: --upstream: invalid address \"kafka\": expected HOST:PORT"),
        "{no_address}"
    );
    let mut reserved = ReservedPorts::default();
    let free = format!("127.0.0.1:{}", reserved.reserve().unwrap());
    let unreachable = error_line(&["--upstream", &free], 1);
    assert!(
        unreachable.starts_with(&format!("klamm: cannot connect to a Kafka broker at {free}: ")),
        "{unreachable}"
    );
    let cluster = KlammProcess::start(&["--brokers", "1"]);
    let port = cluster.bootstrap().rsplit_once(':').unwrap().1;
    let taken = error_line(&["--upstream", cluster.bootstrap(), "--port", port], 2);
    assert!(
        taken.starts_with(&format!("klamm: port {port} on 127.0.0.1 is already in use; choose another")),
        "{taken}"
    );
}
