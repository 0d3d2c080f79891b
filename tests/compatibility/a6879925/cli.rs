//! New flags, accepted values, variables, exit codes and `--json` fields.

use std::io::{BufRead as _, BufReader};
use std::process::Stdio;

use serde_json::Value;

use crate::support::klamm;
use crate::transcript;

#[test]
fn serve_run_view_and_scenario_are_compatible() {
    transcript::run("cli.txt");
}

#[test]
fn seed_is_set_from_environment() {
    let dir = tempfile::tempdir().unwrap();
    let mut serve = klamm(dir.path(), "serve --brokers 1 --port 0 --http 0 --json --exit-with-stdin");
    serve.env("KLAMM_SEED", "42").stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    let mut server = serve.spawn().unwrap();
    let mut line = String::new();
    BufReader::new(server.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
    let ready: Value = serde_json::from_str(&line).unwrap();
    let response = minreq::get(format!("{}/v1/cluster", ready["http"].as_str().unwrap())).send().unwrap();
    // `wait` closes stdin first.
    server.wait().unwrap();
    assert_eq!(serde_json::from_slice::<Value>(response.as_bytes()).unwrap()["seed"], "42");
}
