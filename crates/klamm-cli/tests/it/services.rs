//! Tests of `klamm explore` with a feed command, several services and dependencies. The services
//! are shell scripts with the klamm CLI as their client.
#![cfg(unix)]

use std::fs;
use std::process::Command;

const KLAMM: &str = env!("CARGO_BIN_EXE_klamm");
/// A service that does nothing, for a feed command that is the application.
const IDLE: &str = "--service=exec sleep 100000";
const PRODUCE: &str = r#""$KLAMM" produce out"#;
/// The text of each record, which a shell would change or execute.
const TEXT: &str = r#""$(touch injected) ' \\ \"""#;

struct Explored {
    code: Option<i32>,
    output: String,
}

fn explore(options: &[&str]) -> Explored {
    let dir = tempfile::tempdir().unwrap();
    let lines = (1..=6).map(|id| format!("{{\"id\": {id}, \"text\": {TEXT}}}\n"));
    fs::write(dir.path().join("lines"), String::from_iter(lines)).unwrap();
    fs::write(dir.path().join("bad.jsonl"), "1\n2\n{\n").unwrap();
    let mut command = Command::new(KLAMM);
    command.current_dir(dir.path()).env("KLAMM", KLAMM).env("KLAMM_REPORT", "0");
    command.args(["explore", "--topic=out:1:3"]);
    if !options.iter().any(|option| option.starts_with("--startup-timeout")) {
        command.arg("--startup-timeout=2s");
    }
    let output = command.args(options).output().unwrap();
    assert!(!dir.path().join("injected").exists());
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    Explored { code: output.status.code(), output: text }
}

impl Explored {
    #[track_caller]
    fn assert(&self, code: i32, texts: &[&str]) {
        let has_texts = texts.iter().all(|text| self.output.contains(text));
        assert!(self.code == Some(code) && has_texts, "{:?}\n{}", self.code, self.output);
    }
}

/// Explores a feed command whose second record is rejected by the broker.
fn feed(script: &str) -> Explored {
    explore(&[IDLE, "--records=lines", "--feed", script, "--faults=non-retriable-error"])
}

#[test]
fn record_that_the_feed_command_accepts_must_reach_the_output() {
    let expected = format!("{TEXT}}} never reached out, although the service had accepted line 2 of lines.");
    feed(&format!("{PRODUCE} || true")).assert(1, &["Lost records", &expected]);
}

#[test]
fn serial_runs_are_announced_and_productive_faults_run_first() {
    let script = format!("{PRODUCE} --acks 1 || true");
    let explored =
        explore(&[IDLE, "--records=lines", "--feed", &script, "--faults=failover,non-retriable-error"]);
    let position = |text: &str| explored.output.find(text).unwrap_or_else(|| panic!("{}", explored.output));
    let progress = [
        "the runs are not parallel, because --feed",
        "klamm: lost: non-retriable-error",
        "klamm: lost: failover",
    ];
    assert!(progress.map(position).is_sorted(), "{}", explored.output);
}

#[test]
fn record_that_the_feed_command_rejects_is_retried() {
    feed(PRODUCE).assert(0, &["PASSED under 1 fault", "6 records in out"]);
}

#[test]
#[ignore = "run by `cargo xtask test --extended`"]
fn service_that_accepts_nothing_after_the_fault_is_stuck() {
    let script = format!(
        r#"cd "$KLAMM_RUN_DIR"; [ ! -e broken ] && {PRODUCE} || {{ touch broken; echo closed; exit 7; }}"#
    );
    feed(&script)
        .assert(1, &["Stuck", "did not accept line 2 of lines", "--feed exited with code 7: closed"]);
}

#[test]
fn record_that_is_never_accepted_need_not_reach_the_output() {
    // Each line can be tried only once.
    let script = format!(r#"cd "$KLAMM_RUN_DIR"; cat >line; mkdir "$(cut -c8 line)" && {PRODUCE} <line"#);
    feed(&script).assert(0, &["accepted later records but never line 2 of lines"]);
}

/// A feed command that adds each line to a directory.
const SPOOL: &str = r#"--feed=cd "$KLAMM_RUN_DIR"; cat >new; mv new "line$(cut -c8 new)""#;

#[test]
#[ignore = "slow: polls for minutes of virtual time"]
fn service_may_start_after_the_feed_command_has_succeeded() {
    let service = format!(
        r#"--service=cd "$KLAMM_RUN_DIR"; sleep 80; while sleep 1; do for f in line?; do [ -e $f ] && {PRODUCE} <$f && rm $f; done; done"#
    );
    let options = [&service, SPOOL, "--records=lines", "--faults=retriable-error", "--startup-timeout=2m"];
    explore(&options).assert(0, &["PASSED under 1 fault", "6 records in out"]);
    explore(&[IDLE, SPOOL, "--records=lines"])
        .assert(2, &["the service did not connect", "--startup-timeout"]);
}

#[test]
#[ignore = "slow: polls for minutes of virtual time"]
fn service_that_connects_and_never_writes_exits_with_2_and_its_output() {
    let service = r#"--service="$KLAMM" topics list; echo paused; exec sleep 100000"#;
    explore(&[service, SPOOL, "--records=lines"]).assert(2, &["the service wrote no record", "paused"]);
}

/// Without virtual time, this test would wait for minutes.
#[test]
#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[ignore = "run by `cargo xtask test --extended`"]
fn record_that_the_service_sends_much_later_needs_max_delay() {
    let service = format!(
        r#"--service=cd "$KLAMM_RUN_DIR"; while sleep 1; do for f in line?; do [ -e $f ] || continue; mv $f taken$f; {PRODUCE} <taken$f || (sleep 100; {PRODUCE} <taken$f) & sleep 1; done; done"#
    );
    let options = [&service, SPOOL, "--records=lines", "--faults=non-retriable-error"];
    explore(&options).assert(1, &["Lost records", "Pass --max-delay 10m if"]);
    explore(&[&options[..], &["--max-delay=10m"]].concat()).assert(0, &["PASSED under 1 fault"]);
}

/// Returns a service that copies a topic, and reads it from the start after a crash.
fn stage(name: &str, from: &str, filter: &str, to: &str) -> String {
    format!(
        r#"--service={name}: cd "$KLAMM_RUN_DIR"; "$KLAMM" consume {from} --raw | while read -r record; do {filter} | "$KLAMM" produce {to}; done"#
    )
}

#[test]
#[ignore = "slow: waits in real time for a service to fall silent"]
fn each_service_is_killed_and_blamed_on_its_own() {
    let first = stage("first", "in", r#"echo "$record""#, "mid");
    // It loses the record at which it is killed.
    let second = stage("second", "mid", r#"{ mkdir "$record" && echo "$record"; }"#, "out");
    let explored = explore(&[
        &first,
        &second,
        "--records=in=lines",
        "--topic=mid:1:3",
        "--faults=crash-before",
        "--json",
    ]);
    let json: serde_json::Value = serde_json::from_str(explored.output.lines().next().unwrap()).unwrap();
    let failures = json["failures"].as_array().unwrap();
    let mut failed = Vec::from_iter(failures.iter().flat_map(|it| it["baseline"].as_array().unwrap()));
    // A crash at a fetch loses the previous record too, if that is still being written.
    failed.retain(|line| *line != "lost crash-before@second/Fetch:mid");
    assert_eq!(failed, ["lost crash-before@second/Produce:out"], "{}", explored.output);
    explored.assert(
        1,
        &["The service second was killed before the Produce request", "crash-before@first/Produce"],
    );
}

#[test]
#[ignore = "run by `cargo xtask test --extended`"]
fn dependency_is_started_in_each_run_and_stopped_by_its_fault() {
    let server = r#"--dependency=store: cd "$KLAMM_RUN_DIR"; trap 'rm up; exit' INT; sleep 1; echo $KLAMM_PORT >up; sleep 100000"#;
    let is_up = r#"[ "$(cat "$KLAMM_RUN_DIR/up")" = "$KLAMM_PORT_STORE" ] && [ "$KLAMM_PORT" != "$KLAMM_PORT_STORE" ]"#;
    let ready = format!("--ready=store: {is_up}");
    let with_feed = |script: &str, option: &str| {
        explore(&[IDLE, server, &ready, "--records=lines", "--feed", script, option])
    };
    with_feed(&format!("{is_up} && {PRODUCE}"), "--faults=dependency-down")
        .assert(0, &["PASSED under 1 fault"]);
    with_feed(&format!("{is_up} && {PRODUCE}; true"), "--replay=dependency-down.store@Produce:klamm:out:0:0")
        .assert(1, &["The dependency store was down for 15 s", "never reached out"]);
}

#[test]
#[ignore = "run by `cargo xtask test --extended`"]
fn service_that_uses_the_cpu_to_start_gets_more_time() {
    let busy = r#"end=$(($(date +%s) + 5)); while [ "$(date +%s)" -lt $end ]; do :; done"#;
    let with_start = |start: &str| {
        explore(&["--real-time", "--records=in=lines", "--service", &format!("{start}; exit 3")])
    };
    with_start("sleep 5")
        .assert(2, &["the service did not connect", "when --startup-timeout ended the wait"]);
    if cfg!(target_os = "linux") {
        with_start(busy).assert(2, &["it exited with code 3"]);
    }
}

#[test]
#[ignore = "run by `cargo xtask test --extended`"]
fn process_that_never_works_exits_with_2_and_its_output() {
    let with = |options: &[&str]| explore(&[&["--real-time", "--records=lines"], options].concat());
    with(&["--service=echo listening; sleep 1000", "--feed=echo refused; exit 7"])
        .assert(2, &["did not accept line 1 of lines", "--feed exited with code 7: refused", "listening"]);
    with(&[IDLE, "--feed=true", "--dependency=db: echo recovering; sleep 1000"])
        .assert(2, &["the dependency db was not ready", "must listen on KLAMM_PORT_DB", "recovering"]);
    with(&[IDLE, "--feed=true", "--dependency=db: sleep 1000", "--ready=db: echo no role >&2; false"])
        .assert(2, &["the limit of --startup-timeout", "no role"]);
    with(&[IDLE, "--feed=true", "--dependency=db: echo no disk; exit 3"]).assert(
        2,
        &["the dependency db must keep running in the foreground, but it exited with code 3: no disk"],
    );
    with(&["--service=a: sleep 1000", "--service=b: exit 4", "--feed=true"])
        .assert(2, &["the service b must keep running without faults, but it exited with code 4"]);
}

#[test]
fn invalid_options_are_rejected() {
    for (options, expected) in [
        (&["--records=lines"][..], "--records lines has no topic"),
        (&["--feed=true", "--records=in=lines"], "--feed needs its lines in --records FILE"),
        (&["--feed=true", "--records=bad.jsonl"], "bad.jsonl line 3: invalid JSON"),
        (&["--feed=true", "--records=missing"], "cannot read missing"),
        (&["--dependency=postgres"], "--dependency \"postgres\" has no name"),
        (&["--dependency=a-b: x", "--dependency=A_B: y"], "two services or dependencies have the name A_B"),
        (&["--dependency=a: x", "--ready=b: y"], "--ready has a check for b"),
        (&["--records=in=lines", "--replay=restart@b/Fetch:a:in:0:1"], "needs --service 'b: COMMAND'"),
        (
            &["--records=in=lines", "--replay=dependency-down.db@Fetch:a:in:0:1"],
            "needs --dependency 'db: COMMAND'",
        ),
    ] {
        explore(&[&[IDLE], options].concat()).assert(2, &[expected]);
    }
}
