//! Invalid input gets an error that explains how to fix it, and the cluster keeps running.

use std::net::TcpListener;
use std::process::Command;

use klamm_tests::serve::{Serve, binary};
use serde_json::{Value, json};

use super::{Api, read};

/// Returns the stderr and exit code of a `klamm serve` that fails to start.
fn start_error(arguments: &[&str]) -> (String, Option<i32>) {
    let ended =
        Command::new(binary().unwrap()).args(["serve", "--port", "0"]).args(arguments).output().unwrap();
    (String::from_utf8(ended.stderr).unwrap(), ended.status.code())
}

#[test]
fn unusable_http_port_is_reported() {
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = taken.local_addr().unwrap().port().to_string();
    let (output, code) = start_error(&["--http", &port]);
    let expected = format!(
        "klamm: port {port} is already in use; choose another --http, or use --http 0 to pick a \
             free port\n"
    );
    assert_eq!((output, code), (expected, Some(2)));
    let (output, code) = start_error(&["--http", "nowhere"]);
    assert!(output.contains("--http takes a port or HOST:PORT"), "{output}");
    assert_eq!(code, Some(2));
    let (output, code) = start_error(&["--http", "0", "--scenario-port", "0"]);
    assert!(output.contains("--http") && output.contains("--scenario-port"), "{output}");
    assert_eq!(code, Some(2));
}

#[test]
fn invalid_requests_return_descriptive_errors() {
    let api = Api::start(&["--topic", "orders:1:3"]);
    let json = "Content-Type: application/json\r\n";
    for (line, headers, body, status, output) in [
        ("POST /v1/steps", "", &b"crash \xff"[..], 400, "invalid request body: line 1 is not valid UTF-8"),
        ("POST /v1/topics", json, b"{\"name\": \"a\"", 400, "the request body is not valid JSON: EOF"),
        ("POST /v1/topics", json, b"[1]", 400, "the request body must be a JSON object"),
        ("POST /v1/topics", json, b"{}", 400, "missing field `name`"),
        (
            "POST /v1/topics",
            json,
            b"{\"name\": \"a\", \"partition\": 1}",
            400,
            "unknown field `partition`; did you mean `partitions`?",
        ),
        (
            "POST /v1/nodes/1/crash",
            json,
            b"{\"now\": true}",
            400,
            "unknown field `now`; this request takes no fields",
        ),
        ("GET /v1/trace?knd=LeaderElected", "", b"", 400, "unknown field `knd`; did you mean `kind`?"),
        (
            "POST /v1/steps",
            json,
            b"{\"steps\": [{\"keyword\": \"crash\", \"arg\": [1]}]}",
            400,
            "unknown field `arg`; did you mean `args`?",
        ),
        (
            "POST /v1/steps",
            json,
            b"{\"steps\": [{\"keyword\": \"crash 1\"}]}",
            400,
            "invalid step keyword \"crash 1\"",
        ),
        ("POST /v1/steps", json, b"{\"steps\": 1}", 400, "steps must be a string, or objects such as"),
        (
            "POST /v1/clock/advance",
            json,
            b"{\"by\": \"10\"}",
            400,
            "expected a number with a unit, such as 10s or 250ms",
        ),
        ("POST /v1/clock/scale", json, b"{\"scale\": 0}", 400, "scale must be greater than 0"),
        ("GET /v1/nodes/one", "", b"", 400, "the node id must be an integer, got \"one\""),
        ("GET /v1/broker", "", b"", 404, "unknown path /v1/broker; GET /v1/openapi.json lists all endpoints"),
        ("DELETE /v1/cluster", "", b"", 405, "method DELETE is not allowed for /v1/cluster; use GET"),
        ("POST /v1/steps", "", b"crush 1", 422, "did you mean `crash`?"),
        ("POST /v1/steps", "", b"crash 1\ncrash 1", 422, "node 1 is already down"),
        ("POST /v1/steps", "", b"start 1", 422, "is already running"),
        ("POST /v1/steps", "", b"produce p a", 422, "unknown producer"),
        (
            "POST /v1/steps",
            "",
            b"create-topic other\nproducer p\nproduce p a",
            422,
            "this cluster does not have exactly one partition",
        ),
        ("POST /v1/faults", "", b"advance 10s", 422, "this step does not inject a fault"),
    ] {
        let response = api.request_raw(line, headers, body);
        let (_, message) = response.expect_error(status);
        assert!(message.contains(output), "{line} {}:\n{message}", String::from_utf8_lossy(body));
    }
    let long = api.request_raw("POST /v1/steps", "", &vec![b' '; 5 << 20]);
    assert_eq!(long.expect_error(413).1, "the request body exceeds the limit of 4 MiB");
    let steps = api.steps("crush 1").json();
    assert_eq!((&steps["errors"][0]["line"], &steps["errors"][0]["column"]), (&json!(1), &json!(1)));
    // The cluster still works after the invalid requests.
    api.run_steps("producer p\nproduce p a\nsettle\nexpect { partition orders-0 isr=\"1,2,3\"; }");
}

#[test]
fn cross_origin_requests_are_forbidden() {
    let api = Api::start(&["--brokers", "1"]);
    let (host, crash) = (&api.address, "POST /v1/nodes/1/crash");
    for headers in [
        // DNS rebinding: the other site's name resolves to this host.
        "Host: evil.example\r\n".to_owned(),
        format!("Host: {host}\r\nOrigin: http://evil.example\r\n"),
        format!("Host: {host}\r\nOrigin: null\r\n"),
        String::new(),
    ] {
        assert_eq!(read(api.send(crash, &headers, b"")).expect_error(403).0, "FORBIDDEN", "{headers}");
    }
    assert_eq!(api.get("/v1/nodes/1")["up"], true);
    let own = format!("Origin: http://{host}\r\n");
    assert_eq!(api.request_raw(crash, &own, b"").json()["state"], "down");
}

#[test]
fn api_listens_on_loopback_unless_host_is_given() {
    // This file lists the machine's TCP sockets, with addresses in native byte order.
    let Ok(sockets) = std::fs::read_to_string("/proc/net/tcp") else {
        klamm_tests::toolchain::report_skip("HTTP API sockets", "this system has no /proc/net/tcp");
        return;
    };
    assert!(sockets.contains("local_address"));
    for (option, host) in [("0", [127, 0, 0, 1]), ("127.0.0.2:0", [127, 0, 0, 2])] {
        let serve = Serve::start(&["--brokers", "1", "--http", option]).unwrap();
        let port: u16 = serve.http().unwrap().rsplit(':').next().unwrap().parse().unwrap();
        // Another process may use the same port on a different address.
        let own: Vec<_> = std::fs::read_dir(format!("/proc/{}/fd", serve.pid()))
            .unwrap()
            .filter_map(|file| std::fs::read_link(file.ok()?.path()).ok())
            .collect();
        let is_own = |inode: &str| own.contains(&format!("socket:[{inode}]").into());
        let sockets = std::fs::read_to_string("/proc/net/tcp").unwrap();
        let lines = sockets.lines().map(|line| line.split_whitespace().collect::<Vec<_>>());
        let listening: Vec<_> = lines.filter(|line| line[3] == "0A" && is_own(line[9])).collect();
        let at: Vec<_> = listening
            .iter()
            .filter_map(|line| line[1].split_once(':'))
            .filter(|(_, of)| *of == format!("{port:04X}"))
            .map(|(host, _)| host)
            .collect();
        assert_eq!(at, [format!("{:08X}", u32::from_ne_bytes(host))], "{option}");
    }
}

#[test]
fn steps_fail_while_all_brokers_are_down() {
    let api = Api::start(&["--topic", "orders:1:3"]);
    api.run_steps("crash 1 2 3");
    let output = api.steps("producer p delivery-timeout=1s request-timeout=500ms\nproduce p a").json();
    assert_eq!(output["passed"], false, "{output:#}");
    assert_eq!(
        api.request("POST /v1/nodes/9/crash", &Value::Null).expect_error(404).0,
        "BROKER_ID_NOT_REGISTERED"
    );
    api.run_steps("start 1 2 3\nsettle\nproducer q retries=100\nproduce q b");
}
