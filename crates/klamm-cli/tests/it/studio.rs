//! Tests of `klamm studio`, and of the web UI's address in the output of `klamm serve`.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::os::unix::fs::PermissionsExt as _;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use crate::process::{KlammProcess, klamm};

#[test]
fn studio_opens_the_browser_at_the_running_cluster() {
    let dir = tempfile::tempdir().unwrap();
    let (browser, log) = (dir.path().join("browser"), dir.path().join("browser.log"));
    fs::write(&browser, "#!/bin/sh\necho \"$@\" >\"$0.tmp\" && mv \"$0.tmp\" \"$0.log\"\n").unwrap();
    fs::set_permissions(&browser, fs::Permissions::from_mode(0o755)).unwrap();
    let mut command = Command::new(env!("CARGO_BIN_EXE_klamm"));
    command.env("BROWSER", &browser);
    let options = [
        "--json",
        "--port",
        "0",
        "--http",
        "0",
        "--topic",
        "orders",
        "--report",
        "--allow-host",
        "a.example",
    ];
    let studio = KlammProcess::spawn(command, &[&["studio"], &options[..]].concat());

    let deadline = Instant::now() + Duration::from_secs(30);
    while !log.exists() && Instant::now() < deadline {
        std::thread::sleep(Duration::from_millis(10));
    }
    assert_eq!(fs::read_to_string(log).unwrap(), format!("{}/\n", studio.line["http"].as_str().unwrap()));
    assert!(studio.http("a.example", "GET /v1/overview/topics", "").contains("\"name\":\"orders\""));
    let (status, stdout) = studio.signal("TERM");
    assert!(status.success() && stdout.is_empty(), "{status}: {stdout}");
}

#[test]
fn studio_has_findings_and_keeps_its_address_without_further_options() {
    let start = || {
        let mut command = Command::new(env!("CARGO_BIN_EXE_klamm"));
        command.env("BROWSER", "true");
        // `--allow-host` needs no `--http` here.
        KlammProcess::spawn(command, &["studio", "--json", "--port", "0", "--allow-host", "a.example"])
    };
    let (first, second) = (start(), start());
    assert_ne!(second.line["http"], "http://127.0.0.1:8192");
    // A studio of the developer may have the port already.
    assert!(std::net::TcpStream::connect("127.0.0.1:8192").is_ok());
    let response = first.http("localhost", "GET /v1/findings", "");
    assert!(response.contains("\"findings\":[]"), "{response}");
}

#[test]
fn studio_rejects_scenario_port() {
    let output = klamm(&["studio", "--port", "0", "--scenario-port", "0"]);
    assert_eq!(output.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&output.stderr).contains("--scenario-port"));
}

#[test]
fn serve_prints_the_address_of_the_web_ui() {
    let mut serve = Command::new(env!("CARGO_BIN_EXE_klamm"));
    serve.args(["serve", "--port", "0", "--http", "0"]).stdout(Stdio::piped());
    let mut child = serve.spawn().unwrap();
    let lines = BufReader::new(child.stdout.take().unwrap()).lines().map(Result::unwrap);
    // The control API's section is the last one before the web UI's.
    let rest: Vec<_> = lines.skip_while(|line| line != "Control API:").skip(1).take(6).collect();
    child.kill().unwrap();
    child.wait().unwrap();
    let url = rest[0].rsplit(' ').next().unwrap().strip_suffix("v1/steps").unwrap();
    let api = url.trim_end_matches('/');
    assert_eq!(rest[1], format!("  klamm step --url {api} 'crash 1'"));
    assert_eq!(rest[2], format!("  klamm why --url {api} hello-0"));
    assert_eq!(rest[4..], ["Web UI:".to_owned(), format!("  {url}")]);
}
