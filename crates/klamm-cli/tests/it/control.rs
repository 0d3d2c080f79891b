//! Tests of `klamm step` and `klamm why`.

use std::process::Command;

use crate::process::{KlammProcess, klamm, klamm_ok};

#[test]
fn steps_change_a_running_cluster_and_why_explains_it() {
    let cluster = KlammProcess::start(&["--http=0", "--scenario=APP-07"]);
    let url = cluster.line["http"].as_str().unwrap();
    klamm_ok(&["step", "--url", url, "crash 2 3", "advance 15s"], "");

    let mut why = Command::new(env!("CARGO_BIN_EXE_klamm"));
    let output =
        why.args(["why", "orders-0", "--about=produce"]).env("KLAMM_HTTP_URL", url).output().unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains("min.insync.replicas"), "{output:?}");

    for (step, code) in
        [("expect { broker 2 up=#false; }", 0), ("expect { broker 2 up=#true; }", 1), ("crsh 1", 2)]
    {
        assert_eq!(klamm(&["step", "--url", url, step]).status.code(), Some(code), "{step}");
    }
}

#[test]
fn error_for_unquoted_steps_shows_the_quoted_command() {
    let cluster = KlammProcess::start(&["--http=0"]);
    let url = cluster.line["http"].as_str().unwrap();
    let error_of = |steps: &[&str]| {
        let output = klamm(&[&["step", "--url", url], steps].concat());
        assert_eq!(output.status.code(), Some(2), "{output:?}");
        String::from_utf8(output.stderr).unwrap()
    };
    let error = error_of(&["crash", "1", "advance", "10s", "start 1", "settle"]);
    let (_, command) = error.split_once("in quotes: ").unwrap();
    let words = shlex::split(command).unwrap();
    assert_eq!(words, ["klamm", "step", "--url", url, "crash 1", "advance 10s", "start 1", "settle"]);
    assert!(!error_of(&["crash 1", "setle"]).contains("in quotes"));
}

#[test]
fn missing_address_is_a_usage_error() {
    let output = klamm(&["step", "--url=", "crash 1"]);
    assert_eq!(output.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&output.stderr).contains("klamm serve --http"), "{output:?}");
}
