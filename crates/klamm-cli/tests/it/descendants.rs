//! Tests of which processes end with a service, and which survive.
#![cfg(target_os = "linux")]

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use tempfile::TempDir;

const KLAMM: &str = env!("CARGO_BIN_EXE_klamm");
const CLOCKS: [&str; 2] = ["", "--real-time"];
/// `daemon FILE` starts an orphan in a new session, which has no environment and ignores SIGTERM.
/// It appends its process id to the file.
const FUNCTIONS: &str = r#"
daemon() {
    setsid -f env -i sh -c 'trap "" TERM; echo $$; exec sleep 99999 >&-' 2>&- | cat >>"$1"
}
is_running() { grep -qsv ') Z ' "/proc/$1/stat"; }
produce() { echo a | "$KLAMM" produce t >/dev/null; }
"#;

/// Runs a script in which `$SERVICE` and `$TEST` are these scripts. It must succeed.
fn run(script: &str, service: &str, test: &str) -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join("s.kdl"), "scenario S\ntopic t\nproducer p\nproduce p a").unwrap();
    let mut command = Command::new("sh");
    command.args(["-c", &format!("{FUNCTIONS}{script}")]).current_dir(dir.path());
    command.env("SERVICE", format!("{FUNCTIONS}{service}")).env("TEST", format!("{FUNCTIONS}{test}"));
    let output = command.env("KLAMM", KLAMM).env("KLAMM_REPORT", "0").output().unwrap();
    assert!(output.status.success(), "{output:?}");
    dir
}

/// Kills the daemons of a file that are still running after `limit`, and returns their number.
fn end_survivors(file: &Path, limit: Duration) -> usize {
    let (ids, started) = (fs::read_to_string(file).unwrap(), Instant::now());
    let mut survivors = Vec::from_iter(ids.lines());
    assert!(!survivors.is_empty(), "no daemon was started");
    loop {
        // A zombie has no command line.
        survivors.retain(|id| fs::read(format!("/proc/{id}/cmdline")).is_ok_and(|line| !line.is_empty()));
        if survivors.is_empty() || started.elapsed() >= limit {
            break;
        }
        std::thread::yield_now();
    }
    for id in &survivors {
        Command::new("kill").args(["-KILL", id]).status().unwrap();
    }
    survivors.len()
}

#[track_caller]
fn assert_ended(dir: &TempDir, file: &str) {
    assert_eq!(end_survivors(&dir.path().join(file), Duration::from_secs(10)), 0, "{file}");
}

#[track_caller]
fn assert_survived(dir: &TempDir, file: &str) {
    let file = dir.path().join(file);
    let started = fs::read_to_string(&file).unwrap().lines().count();
    assert_eq!(end_survivors(&file, Duration::ZERO), started);
}

#[test]
fn crash_and_end_of_a_run_end_only_the_daemons_of_the_service() {
    let service = r#"
        earlier=$(cat service); daemon service; produce
        for id in $earlier; do is_running $id && touch "$KLAMM_RUN_DIR/survivor"; done
        touch "$KLAMM_RUN_DIR/done"; sleep 99999"#;
    let test =
        r#"daemon test; cd "$KLAMM_RUN_DIR"; until [ -e done ]; do sleep 0.1; done; [ ! -e survivor ]"#;
    for clock in CLOCKS {
        let options = format!("--jobs 1 --topic t --faults crash-after {clock}");
        let explore = format!(r#"exec "$KLAMM" explore {options} --service "$SERVICE" -- sh -c "$TEST""#);
        let dir = run(&explore, service, test);
        assert_ended(&dir, "service");
        // In virtual time, no process outlives klamm.
        if !clock.is_empty() {
            assert_survived(&dir, "test");
        }
    }
}

#[test]
fn killed_exploration_ends_the_daemons_of_the_service() {
    let explore = r#""$KLAMM" explore --real-time --service "$SERVICE" -- sleep 99999; [ $? -eq 137 ]"#;
    assert_ended(&run(explore, "daemon service; kill -KILL $PPID", ""), "service");
}

#[test]
fn end_of_each_variant_ends_only_the_daemons_of_the_application() {
    let service = r#"
        for id in $(cat service); do is_running $id && exit 3; done
        daemon service; exec "$KLAMM" consume t --from-beginning"#;
    for clock in CLOCKS {
        // The bystander is a child of klamm, but not of the application.
        let script = format!(
            r#"sed -i '1a variants first second' s.kdl; sleep 99999 >&- 2>&- & echo $! >bystander
            exec "$KLAMM" run --scenario s.kdl {clock} -- sh -c "$SERVICE""#
        );
        let dir = run(&script, service, "");
        assert_ended(&dir, "service");
        assert_survived(&dir, "bystander");
    }
}

#[test]
fn daemon_of_a_command_without_a_scenario_survives() {
    assert_survived(&run(r#""$KLAMM" run -- sh -c "$TEST""#, "", "daemon test"), "test");
}
