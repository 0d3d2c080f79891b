//! Real clients and databases under `klamm run --virtual-time`.
#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::ffi::OsStr;
use std::process::Command;
use std::time::Duration;

use klamm_tests::process::{Finished, Running};
use klamm_tests::{clients, java, serve, toolchain, workspace};

const DEADLINE: Duration = Duration::from_secs(420);
/// The argument that [`in_virtual_time`] replaces with the bootstrap servers.
const BOOTSTRAP: &str = "BOOTSTRAP";

fn words(command: &Command) -> impl Iterator<Item = &OsStr> {
    std::iter::once(command.get_program()).chain(command.get_args())
}

fn in_virtual_time(name: &str, options: &[&str], command: &Command) -> Finished {
    let script = r#"for word; do shift; [ "$word" != BOOTSTRAP ] || word=$KLAMM_BOOTSTRAP_SERVERS; set -- "$@" "$word"; done; exec "$@""#;
    let mut klamm = Command::new(serve::binary().unwrap());
    klamm
        .args(["run", "--virtual-time"])
        .args(options)
        .args(["--", "sh", "-c", script, "sh"])
        .args(words(command));
    klamm.envs(command.get_envs().filter_map(|(name, value)| Some((name, value?)))).env("KLAMM_REPORT", "0");
    let running =
        Running::start(&format!("virtual-time-{name}"), klamm, &workspace::cache().join("logs")).unwrap();
    let finished = running.finish(DEADLINE).unwrap();
    assert!(!finished.stderr.contains("in real time"), "{}", finished.stderr);
    finished
}

#[test]
#[ignore = "slow: repeats a quicker test with other clients"]
fn every_client_program_passes() {
    for client in clients::CLIENTS {
        if !toolchain::skip(client.name, client.toolchain()) {
            client.prepare().unwrap();
            let finished = in_virtual_time(client.name, &[], &client.command(BOOTSTRAP).unwrap());
            clients::check_result(client.name, &finished, Duration::ZERO).unwrap();
        }
    }
}

/// Asserts that a client's timeouts expire at most 2% before their defaults, in seconds.
///
/// While a thread waits for a CPU, time passes, so only an idle machine has a tight upper bound.
fn assert_timeouts(name: &str, arguments: &[&OsStr], session: f64, delivery: f64) {
    let mut command = clients::extra_command("confluent-kafka", "timeouts.py", BOOTSTRAP).unwrap();
    let finished = in_virtual_time(name, &["--http=0", "--topic=timeouts:1:3"], command.args(arguments));
    let line = clients::check_result(name, &finished, Duration::ZERO).unwrap();
    let measured = line.split(' ').filter_map(|word| word.split_once('=')?.1.parse::<f64>().ok());
    let measured = Vec::from_iter(measured);
    assert_eq!(measured.len(), 2, "{line}");
    for (measured, expected) in measured.into_iter().zip([session, delivery]) {
        assert!(measured > expected * 0.98 && measured < expected + 5.0, "{name}: {line}");
    }
}

#[test]
fn default_timeouts_of_librdkafka_expire() {
    if !toolchain::skip("librdkafka in virtual time", &["python3"]) {
        assert_timeouts("librdkafka", &["librdkafka".as_ref()], 45.0, 300.0);
    }
}

#[test]
#[ignore = "slow: repeats a quicker test with other clients"]
fn default_timeouts_of_other_clients_expire() {
    if toolchain::skip("clients in virtual time", &[&["python3"][..], &java::PROGRAMS].concat()) {
        return;
    }
    assert_timeouts("kafka-python", &["kafka-python".as_ref()], 45.0, 120.0);
    assert_timeouts("aiokafka", &["aiokafka".as_ref()], 10.0, 40.0);
    let java = clients::extra_command("java", "JavaTimeouts", BOOTSTRAP).unwrap();
    assert_timeouts("java", &Vec::from_iter(["--".as_ref()].into_iter().chain(words(&java))), 45.0, 120.0);
}

#[test]
#[ignore = "slow: polls for minutes of virtual time"]
fn service_whose_fetch_session_survives_a_recreated_topic_is_not_stuck() {
    if toolchain::skip("a service in virtual time", &["python3"]) {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join("orders"), "1\n2\n3\n4\n5\n6\n").unwrap();
    let relay = clients::extra_command("kafka-python", "kafka_python_relay.py", "").unwrap();
    let service = Vec::from_iter(words(&relay).map(|word| format!("'{}'", word.display()))).join(" ");
    let mut klamm = Command::new(serve::binary().unwrap());
    klamm.args(["explore", "--brokers=1", "--topic=in:1:1", "--topic=out:1:1", "--records=in=orders"]);
    klamm.args(["--replay=long-recreate-topic@Fetch:relay:in:0:0", "--service", &service]);
    klamm.current_dir(dir.path()).env("KLAMM_REPORT", "0");
    let running = Running::start("recreated-topic", klamm, &workspace::cache().join("logs")).unwrap();
    let finished = running.finish(DEADLINE).unwrap();
    assert!(finished.stdout.starts_with("PASSED under"), "{}{}", finished.stdout, finished.stderr);
}
