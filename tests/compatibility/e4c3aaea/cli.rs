//! New subcommands, flags, accepted values, exit codes and `--json` fields.

use std::io::{BufRead as _, BufReader};
use std::os::unix::fs::symlink;
use std::process::{Command, Stdio};

use serde_json::Value;

use crate::support::{BINARY, Server, klamm, succeed, unpack};
use crate::transcript;

#[test]
fn serve_and_run_are_compatible() {
    transcript::run("cli-serve.txt");
}

#[test]
fn client_commands_are_compatible() {
    transcript::run("cli-clients.txt");
}

#[test]
fn explore_is_compatible() {
    transcript::run("cli-explore.txt");
}

#[test]
fn scenario_and_sim_commands_are_compatible() {
    transcript::run("cli-files.txt");
}

#[test]
fn studio_serves_control_api_until_stdin_closes() {
    let dir = tempfile::tempdir().unwrap();
    let mut studio = klamm(dir.path(), "studio --brokers 1 --port 0 --report --json --exit-with-stdin");
    let mut studio =
        studio.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    let mut line = String::new();
    BufReader::new(studio.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
    let ready: Value = serde_json::from_str(&line).unwrap();
    let response = minreq::get(format!("{}/v1/cluster", ready["http"].as_str().unwrap())).send().unwrap();
    // `wait` closes stdin first.
    assert_eq!((response.status_code, studio.wait().unwrap().code()), (200, Some(0)));
}

#[test]
fn cluster_is_configured_from_environment() {
    let dir = unpack();
    let mut run = klamm(dir.path(), "run --from-env --port 0 -- sh topic.sh");
    for (name, _) in std::env::vars_os().filter(|(name, _)| name.to_string_lossy().starts_with("KAFKA_")) {
        run.env_remove(name);
    }
    let output = succeed(run.env("KAFKA_NUM_PARTITIONS", "5"));
    assert_eq!(serde_json::from_str::<Value>(&output).unwrap()["partitions"], 5);
}

#[test]
fn binary_acts_as_kafka_tools() {
    let dir = tempfile::tempdir().unwrap();
    let tool = |name: &str| {
        symlink(BINARY.canonicalize().unwrap(), dir.path().join(name)).unwrap();
        Command::new(dir.path().join(name))
    };
    for name in [
        "cub",
        "kafka-broker-api-versions",
        "kafka-cluster",
        "kafka-configs",
        "kafka-console-consumer",
        "kafka-console-producer",
        "kafka-metadata-quorum",
        "kafka-server-start",
        "kafka-storage",
        "kafka-topics",
        "ub",
        "zookeeper-server-start",
    ] {
        // Kafka's tools reject an unknown option with exit code 1, and `klamm` itself with 2.
        assert_eq!(tool(name).arg("--no-such-flag").output().unwrap().status.code(), Some(1), "{name}");
    }
    let server = Server::start(dir.path(), "serve --brokers 1 --topic orders");
    let bootstrap = server.ready["bootstrap"].as_str().unwrap();
    assert_eq!(
        succeed(tool("kafka-topics.sh").args(["--bootstrap-server", bootstrap, "--list"])),
        "orders\n"
    );
}
