//! New commands, flags, accepted values, replay tokens, exit codes and `--json` fields.

use std::fs;

use serde_json::json;

use crate::support::{Server, fixture, klamm, unpack};
use crate::transcript;

#[test]
fn serve_step_why_and_scenario_are_compatible() {
    transcript::run("cli.txt");
}

#[test]
fn run_with_a_scenario_is_compatible() {
    transcript::run("cli-run.txt");
}

#[test]
fn token_of_a_failure_reproduces_it() {
    transcript::run("cli-explore.txt");
}

/// This release listed `tokens.txt` for a producer, a group and a transaction. It added no fault,
/// so the tests of the earlier releases check that each one fires.
#[test]
fn listed_tokens_are_accepted() {
    let dir = unpack();
    let server = Server::start(dir.path(), "serve --http 0");
    let url = format!("{}/v1/exploration", server.ready["http"].as_str().unwrap());
    for token in fs::read_to_string(fixture("tokens.txt")).unwrap().lines() {
        let request = minreq::post(&url).with_body(json!({ "token": token }).to_string());
        let response = request.with_timeout(60).send().unwrap();
        assert_eq!(response.status_code, 200, "{token}: {:?}", response.as_str());
    }
}

#[test]
fn step_reads_its_url_from_the_environment_and_exits_with_1_on_failure() {
    let dir = unpack();
    let server = Server::start(dir.path(), "serve --brokers 1 --http 0");
    let mut step = klamm(dir.path(), "step");
    step.arg("expect { broker 1 up=#false; }");
    step.env("KLAMM_HTTP_URL", server.ready["http"].as_str().unwrap());
    let output = step.output().unwrap();
    assert_eq!(output.status.code(), Some(1), "{output:?}");
}
