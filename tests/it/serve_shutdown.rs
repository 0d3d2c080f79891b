//! Tests how `klamm serve` exits: on a signal during startup, with its parent, and with its stdin.

use std::io::{BufRead as _, BufReader, Read as _};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use klamm_tests::serve::{Serve, binary};
use klamm_tests::{TIMEOUT, process, wait_until};

#[test]
fn ctrl_c_interrupts_hanging_startup() {
    let dir = tempfile::tempdir().unwrap();
    let data = dir.path().join("data");
    // No controller starts an election for a minute.
    let mut child = Command::new(binary().unwrap())
        .args([
            "serve",
            "--port",
            "0",
            "--controllers",
            "3",
            "--config",
            "controller.quorum.election.timeout.ms=60000",
        ])
        .arg("--data-dir")
        .arg(&data)
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let started = wait_until(TIMEOUT, || data.join("node-102/logs/meta.properties").exists().then_some(()));
    assert!(started.is_some());
    let signalled = Instant::now();
    assert!(Command::new("kill").args(["-s", "INT", &child.id().to_string()]).status().unwrap().success());
    let status = child.wait().unwrap();
    assert!(signalled.elapsed() < Duration::from_secs(10), "{:?}", signalled.elapsed());
    assert_eq!(status.code(), Some(0));
    let mut output = String::new();
    child.stdout.take().unwrap().read_to_string(&mut output).unwrap();
    assert_eq!(output, "");
}

#[test]
fn closing_stdin_shuts_down_gracefully() {
    let data = tempfile::tempdir().unwrap();
    let mut serve = Command::new(binary().unwrap());
    serve.args(["serve", "--json", "--port=0", "--brokers=1", "--exit-with-stdin", "--data-dir"]);
    let mut child = serve.arg(data.path()).stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    let mut line = String::new();
    BufReader::new(child.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
    let marker = data.path().join("node-1/logs/.kafka_cleanshutdown");
    assert!(line.contains("bootstrap") && !marker.exists(), "{line}");
    drop(child.stdin.take());
    let status = wait_until(TIMEOUT, || child.try_wait().unwrap());
    let _ = child.kill();
    assert!(child.wait().unwrap().success() && status.is_some(), "{status:?}");
    assert!(marker.exists());
}

/// Starts a cluster from a shell, kills the shell, and returns whether the cluster exits within
/// `wait`.
fn ends_with_its_parent(arguments: &[&str], wait: Duration) -> bool {
    let mut shell = Command::new("sh")
        .args(["-c", "\"$@\" </dev/null & wait", "sh"])
        .arg(binary().unwrap())
        .args(["serve", "--json", "--port", "0", "--brokers", "1"])
        .args(arguments)
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut stdout = BufReader::new(shell.stdout.take().unwrap());
    let mut line = String::new();
    stdout.read_line(&mut line).unwrap();
    let line: serde_json::Value = serde_json::from_str(&line).unwrap();
    let (pid, address) = (line["pid"].as_u64().unwrap(), line["bootstrap"].as_str().unwrap().to_owned());
    shell.kill().unwrap();
    shell.wait().unwrap();
    let ended = wait_until(wait, || std::net::TcpStream::connect(&address).is_err().then_some(())).is_some();
    if !ended {
        assert!(process::is_alive(u32::try_from(pid).unwrap()));
        assert!(Command::new("kill").arg(pid.to_string()).status().unwrap().success());
    }
    // EOF shows that the last writer has exited.
    stdout.read_to_string(&mut String::new()).unwrap();
    ended
}

#[test]
fn exits_with_parent_only_if_requested() {
    assert!(ends_with_its_parent(&["--exit-with-parent"], TIMEOUT));
    assert!(!ends_with_its_parent(&[], Duration::from_secs(1)));
}

/// A crashed broker stays unfenced for nine seconds. Shutdown must not wait for that.
#[test]
fn shutdown_does_not_wait_for_crashed_broker() {
    let mut child = Command::new(binary().unwrap())
        .args(["serve", "--json", "--port", "0", "--http", "0", "--topic", "t:3:3"])
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut line = String::new();
    BufReader::new(child.stdout.take().unwrap()).read_line(&mut line).unwrap();
    let line: serde_json::Value = serde_json::from_str(&line).unwrap();
    let address = line["http"].as_str().unwrap().trim_start_matches("http://");
    let response = klamm_tests::http::request(address, "POST /v1/nodes/1/crash", "", b"").unwrap();
    assert_eq!(response.status, 200, "{response:?}");
    assert!(Command::new("kill").arg(child.id().to_string()).status().unwrap().success());
    let ended = wait_until(Duration::from_secs(6), || child.try_wait().unwrap());
    let _ = child.kill();
    assert!(ended.is_some_and(|status| status.success()), "{ended:?}");
}

#[test]
fn ipv6_bootstrap_address_works() {
    if std::net::TcpListener::bind("[::1]:0").is_err() {
        klamm_tests::toolchain::report_skip("serving on IPv6", "this machine has no IPv6");
        return;
    }
    let serve = Serve::start(&["--host", "::1", "--brokers", "1", "--topic", "orders:1"]).unwrap();
    assert!(serve.bootstrap().starts_with("[::1]:"), "{}", serve.bootstrap());
    let listed = Command::new(binary().unwrap())
        .args(["topics", "--bootstrap-server", serve.bootstrap()])
        .output()
        .unwrap();
    assert!(listed.status.success(), "{}", String::from_utf8_lossy(&listed.stderr));
    assert!(String::from_utf8_lossy(&listed.stdout).contains("orders"));
}
