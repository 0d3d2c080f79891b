//! Tests of `klamm run` and `klamm explore` in virtual time. `klamm-virtual-time` tests the
//! supervisor itself.
#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpListener;
use std::process::{Command, Output, Stdio};
use std::time::Duration;

use crate::explore::{CLIENTS, explore};

const KLAMM: &str = env!("CARGO_BIN_EXE_klamm");
/// The real time that the outside server takes. It is longer than klamm waits before it says so.
const RESPONSE_TIME: Duration = Duration::from_millis(1_500);

fn run(options: &[&str], script: &str) -> Output {
    let mut command = Command::new(KLAMM);
    command.env("KLAMM", KLAMM).env("KLAMM_REPORT", "0").stdin(Stdio::null());
    command.args(["run", "--virtual-time"]).args(options);
    command.args(["--", "sh", "-c", &format!("{CLIENTS}{script}")]).output().unwrap()
}

#[track_caller]
fn assert_passes(output: &Output) -> String {
    let stderr = String::from_utf8_lossy(&output.stderr).into_owned();
    assert!(output.status.success(), "{}{stderr}", String::from_utf8_lossy(&output.stdout));
    stderr
}

/// Starts a server that echoes a line slowly. Returns its port, and a command that calls it with a
/// timeout of a minute.
fn outside_server() -> (u16, String) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    std::thread::spawn(move || {
        for mut connection in listener.incoming().flatten() {
            let mut line = String::new();
            BufReader::new(&connection).read_line(&mut line).unwrap();
            std::thread::sleep(RESPONSE_TIME);
            let _ = connection.write_all(line.as_bytes());
        }
    });
    (port, format!("bash -c 'exec 3<>/dev/tcp/127.0.0.1/{port}; echo a >&3; read -t 60 <&3'"))
}

#[test]
#[ignore = "run by `cargo xtask test --extended`"]
fn sleep_of_the_command_lets_time_pass_for_the_cluster() {
    let options = ["--brokers=1", "--topic=t:1:1", "--config=log.retention.ms=60000"];
    let script = r#"produce; check; sleep 400; [ "$(check)" = "found <>" ]"#;
    assert_passes(&run(&options, script));
}

#[test]
fn idle_cluster_rarely_wakes() {
    // A wakeup takes several context switches, because of the supervisor's stops.
    let script = r#"switches() { cat /proc/$PPID/task/*/status | awk '/^voluntary/ { n += $2 } END { print n }'; }
        sleep 20; before=$(switches); sleep 200; count=$(($(switches) - before))
        echo $count; [ $count -lt 1000 ]"#;
    assert_passes(&run(&["--topic=t:3:3", "--exit-with-parent"], script));
}

#[test]
fn wait_on_a_udp_socket_is_skipped_on_request() {
    let script = r#"timeout 86400 perl -MIO::Socket::INET -e 'IO::Socket::INET->new(
        Proto => "udp", LocalAddr => "127.0.0.1")->recv($_, 1)'; [ $? = 124 ]"#;
    assert_passes(&run(&["--no-cluster", "--ignore-udp"], script));
}

#[test]
fn exploration_names_a_process_that_wakes_too_often() {
    let script = "perl -e 'select undef, undef, undef, 0.00001 for 0..4000'; produce";
    explore(&["--faults=retriable-error"], script).assert(0, "Little time is skipped while perl wakes");
}

#[test]
fn nested_klamm_joins_the_clock() {
    let script = r#"before=$(date +%s); "$KLAMM" run --virtual-time --no-cluster -- sleep 86400
        [ -z "$KLAMM_BOOTSTRAP_SERVERS" ] && [ $(($(date +%s) - before)) -ge 86400 ] || exit 1
        "$KLAMM" explore --real-time -- true; [ $? = 2 ]"#;
    let stderr = assert_passes(&run(&["--no-cluster"], script));
    assert!(stderr.starts_with("klamm: --real-time cannot leave the virtual time"), "{stderr}");
    assert_eq!(run(&["--no-cluster", "--topic=t"], "true").status.code(), Some(2));
}

#[test]
fn outside_server_gets_its_time_and_is_named() {
    let (port, call) = outside_server();
    let stderr = assert_passes(&run(&["--brokers=1"], &format!("{call} && sleep 60")));
    assert!(
        stderr.contains(&format!("time is not skipped while bash has a connection to 127.0.0.1:{port}")),
        "{stderr}"
    );
}

#[test]
#[ignore = "run by `cargo xtask test --extended`"]
fn budget_and_duration_are_real_and_the_timeout_is_virtual() {
    let options = ["--json", "--faults=lose-response", "--budget=5m", "--timeout=400s"];
    let explored = explore(&options, "produce --acks 1; (check) || sleep 1000");
    assert_eq!(explored.verdicts(), ["lose-response@Produce timed-out", "lose-response@Fetch passed"]);
    let json = explored.json();
    assert!(
        json["virtual_seconds"].as_f64() > Some(800.0) && json["seconds"].as_f64() < Some(300.0),
        "{json}"
    );
    explored.assert(1, " s of virtual time in ");
}

#[test]
#[ignore = "slow: polls for minutes of virtual time"]
fn long_outage_outlasts_the_timeout_of_a_send() {
    let explored = explore(
        &["--faults=not-enough-replicas,long-not-enough-replicas", "--json"],
        "produce; sleep 400; check",
    );
    assert_eq!(
        explored.verdicts(),
        ["not-enough-replicas@Produce passed", "long-not-enough-replicas@Produce failed"]
    );
    explored.assert(1, "failed with NOT_ENOUGH_REPLICAS for 360 s");
    assert!(!explored.stdout.contains("add long to --faults"));
}

#[test]
fn real_time_is_used_on_request() {
    let explored = explore(&["--real-time", "--faults=retriable-error", "--json"], "produce");
    assert!(explored.json()["virtual_seconds"].is_null(), "{}", explored.stdout);
    assert_eq!(explored.verdicts(), ["retriable-error@Produce passed"]);
}

#[test]
fn test_that_fails_only_in_virtual_time_is_explored_in_real_time() {
    // File times stay real.
    let script = r#"if grep -q 'TracerPid:.[1-9]' /proc/self/status; then sleep 100; fi
        touch "$KLAMM_RUN_DIR/new"; [ -n "$(find "$KLAMM_RUN_DIR/new" -mmin -1)" ] || { echo too old; exit 1; }
        produce --acks 1; check"#;
    let explored = explore(&["--faults=lose-response"], script);
    explored
        .assert(1, "running in real time, because a run without faults failed only in virtual time: too old");
    explored.assert(1, "--replay lose-response@Produce:klamm:t:0:0 --real-time ");
}

#[test]
fn exploration_that_an_outside_server_holds_up_continues_in_real_time() {
    let (port, call) = outside_server();
    let explored = explore(&["--faults=retriable-error"], &format!("{call} && produce"));
    explored
        .assert(0, &format!("The runs were in real time, because bash has a connection to 127.0.0.1:{port}"));
    assert!(!explored.stderr.contains("failed in virtual time"), "{}", explored.stderr);
}

/// Process 1 would reap it in real time, if at all.
#[test]
fn orphan_is_reaped_in_virtual_time() {
    let script = r#"orphan=$(sleep 1 >/dev/null & echo $!)
        grep -q "^PPid:.$PPID$" /proc/$orphan/status && sleep 2 && ! kill -0 $orphan"#;
    assert_passes(&run(&["--no-cluster"], script));
}

#[test]
fn restart_does_not_wait_for_a_zombie() {
    // The other child outlives the service's shell, and leaves a zombie in the service's group.
    let service = format!(
        r#"--service={CLIENTS}date +%s >>"$KLAMM_RUN_DIR/starts"
        perl -e 'fork or exit; setpgrp; sleep 60' &
        produce; "$KLAMM" consume t -e; sleep 1000"#
    );
    let script = r#"sleep 20; set -- $(cat "$KLAMM_RUN_DIR/starts"); [ $# = 2 ] && [ $(($2 - $1)) -lt 8 ]"#;
    explore(&[&service, "--replay=restart@Fetch:klamm:t:0:0"], script).assert(0, "PASSED under");
}
