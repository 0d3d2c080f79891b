//! Tests of `klamm explore`. The tests that it explores are shell scripts with the klamm CLI as
//! their client, which is idempotent only with `--acks all`.
#![cfg(unix)]

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _};
use std::process::{Command, Stdio};

use klamm_tests::ports::ReservedPorts;
use serde_json::{Value, json};
use tempfile::TempDir;

const KLAMM: &str = env!("CARGO_BIN_EXE_klamm");
/// Shell functions that write a record to the topic `t`, and check that it is there once.
pub(crate) const CLIENTS: &str = r#"
produce() { echo a | "$KLAMM" produce --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" t "$@" >/dev/null; }
check() {
    found=$("$KLAMM" consume --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" t -e --raw | xargs)
    [ "$found" = a ] || { echo "found <$found>"; exit 1; }
}
"#;
/// The default faults for `produce; check`.
const DEFAULT_FAULTS: [&str; 5] = [
    "lose-response@Produce",
    "failover@Produce",
    "retriable-error@Produce",
    "failover@Fetch",
    "lose-response@Fetch",
];

pub(crate) struct Explored {
    code: Option<i32>,
    pub(crate) stdout: String,
    pub(crate) stderr: String,
    dir: TempDir,
}

/// Explores a script on three brokers with the topic `t`.
pub(crate) fn explore(options: &[&str], script: &str) -> Explored {
    explore_in(&[&["--topic", "t:1:3"], options].concat(), script)
}

fn explore_in(options: &[&str], script: &str) -> Explored {
    let dir = tempfile::tempdir().unwrap();
    let template = r#"<script type="application/json" id="start">null</script>"#;
    fs::write(dir.path().join("studio.html"), template).unwrap();
    let mut command = Command::new(KLAMM);
    command.current_dir(dir.path()).env("KLAMM", KLAMM).env("KLAMM_PAGE", "studio.html");
    command.env_remove("KLAMM_REPORT").env_remove("KLAMM_REPORT_DIR");
    command.arg("explore").args(options);
    let output = command.args(["--", "sh", "-c", &format!("{CLIENTS}{script}")]).output().unwrap();
    let [stdout, stderr] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    Explored { code: output.status.code(), stdout, stderr, dir }
}

impl Explored {
    #[track_caller]
    pub(crate) fn assert(&self, code: i32, text: &str) {
        let output = format!("{}{}", self.stdout, self.stderr);
        assert!(self.code == Some(code) && output.contains(text), "{:?}\n{output}", self.code);
    }

    pub(crate) fn json(&self) -> Value {
        serde_json::from_str(&self.stdout).unwrap_or_else(|_| panic!("{}", self.stderr))
    }

    /// Returns each run's fault, API and verdict.
    pub(crate) fn verdicts(&self) -> Vec<String> {
        let json = self.json();
        let verdict = |run: &Value| {
            let token = run["token"].as_str().unwrap();
            format!("{} {}", token.split(':').next().unwrap(), run["verdict"].as_str().unwrap())
        };
        json["runs"].as_array().unwrap().iter().map(verdict).collect()
    }
}

#[test]
fn duplicate_is_found_explained_and_replayed() {
    let script = "produce --acks 1; check";
    let explored = explore(&["--faults", "lose-response", "--junit", "results.xml"], script);
    explored.assert(1, "FAILED under 1 of 2 faults");
    explored.assert(1, "for t-0 offset 0 was handled, but its response was lost.");
    explored.assert(1, "Then the test failed: found <a a>");
    let read = |file| fs::read_to_string(explored.dir.path().join(file)).unwrap();
    let report = read("klamm-report/explore-1.html");
    assert!(report.contains("its response was lost"));
    assert!(report.contains(r#""exploration_file":"explore.html""#));
    assert!(read("klamm-report/explore.html").contains(r#""report":"explore-1.html""#));
    assert!(read("klamm-report/explore-1.log").ends_with("found <a a>\n"));
    assert!(
        read("results.xml")
            .contains(r#"<failure message="the test failed: found &lt;a a&gt;" type="duplicate">"#)
    );

    let token = explored.stdout.split_whitespace().skip_while(|word| *word != "--replay").nth(1).unwrap();
    assert!(report.contains(&format!(r#"{script} under {token}","said":"#)));
    let replayed = explore(&["--replay", token], script);
    replayed.assert(1, "found <a a>\nFAILED under");
    let report = fs::read_to_string(replayed.dir.path().join("klamm-report/explore-replay.html")).unwrap();
    assert!(!report.contains(r#""exploration_file":"#), "a replay has no overview");
    explore(&["--replay", token], "produce; check").assert(0, "PASSED under");
    explore(&["--replay", token], "true").assert(2, "never fired");
}

#[test]
fn truncated_recording_leaves_the_guarantee_unchecked() {
    let script = r#"
        "$KLAMM" run --topic t:1:3 -- sh -c 'echo a | "$KLAMM" produce --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" t' || exit
        perl -e 'truncate $_, (-s) - 3 for @ARGV' "$KLAMM_EXPLORE_DIR"/cluster-*.klamm"#;
    let explored = explore(&["--faults=retriable-error"], script);
    explored.assert(2, "The guarantee was not checked for a whole run, because the recording is truncated");
    explore(&["--faults=retriable-error", "--guarantee=none"], script).assert(0, "Findings may be missing");
}

#[test]
fn idempotent_producer_passes_every_default_fault() {
    let explored = explore(&["--json"], "produce; check");
    assert_eq!(explored.verdicts(), DEFAULT_FAULTS.map(|fault| format!("{fault} passed")));
    assert_eq!(explored.code, Some(0));
}

#[test]
fn duplicate_is_a_warning_unless_it_breaks_the_guarantee() {
    explore(&["--faults", "lose-response"], "produce --acks 1").assert(0, "Warnings from runs that passed:");
    let explored = explore(&["--faults", "lose-response", "--guarantee", "exactly-once"], "produce --acks 1");
    explored.assert(1, "broke the guarantee exactly-once (record-duplicated)");
}

#[test]
fn recorded_loss_fails_although_the_test_passes() {
    let explored =
        explore(&["--faults", "failover", "--allow", "duplicate,error,short-wait"], "produce --acks 1");
    explored.assert(1, "the test passed, but the recording shows a loss (record-lost)");
    explore(&["--replay", "failover@Produce:klamm:t:0:0"], "produce --acks 1").assert(1, "FAILED under");
}

#[test]
fn dropped_record_fails_although_the_test_passes() {
    let explore =
        |options: &[&str]| explore(&[&["--faults=non-retriable-error"], options].concat(), "produce || true");
    let explored = explore(&["--allow=error"]);
    explored.assert(1, "the run broke the guarantee at-least-once (record-not-retried)");
    explored.assert(1, "Pass --guarantee none if");
    explore(&["--guarantee=none"]).assert(0, "Warnings from runs that passed:");
}

#[test]
fn record_of_a_killed_service_is_undecided_unless_it_is_written_again() {
    let script = r#"until [ -e "$KLAMM_RUN_DIR/done" ]; do sleep 0.01; done"#;
    for (value, code, text) in
        [("a", 0, "PASSED"), ("id-$$", 2, "The killed service never wrote that record")]
    {
        let service =
            format!(r#"echo {value} | "$KLAMM" produce t; touch "$KLAMM_RUN_DIR/done"; sleep 1000"#);
        let options = ["--faults=crash-while-writes-fail", "--fault-duration=1s", "--service", &service];
        explore(&options, script).assert(code, text);
    }
}

#[test]
fn words_of_an_assertion_do_not_make_a_duplicate_an_error() {
    let script = "produce --acks 1; (check) || { echo \"Exception: {'errors': 0}\"; exit 1; }";
    explore(&["--faults", "lose-response", "--allow", "error"], script).assert(1, "Duplicate or reordered");
}

#[test]
fn rejected_record_is_an_error_only_if_its_error_reaches_the_test() {
    let options = ["--faults", "non-retriable-error", "--allow", "error"];
    explore(&options, "produce").assert(0, "Accepted: --allow error");
    for message in ["an error", "INVALID_RECORD", "INVALID_RECORD or INVALID_TIMESTAMP"] {
        let script = format!("produce 2>/dev/null || {{ echo {message}; exit 1; }}");
        explore(&options, &script).assert(1, "Lost records:");
    }
}

#[test]
fn test_that_gives_up_before_a_retry_has_not_lost_a_record() {
    // The producer is killed as soon as a fault has fired.
    let script = r#"
        echo a | "$KLAMM" produce --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" t &
        [ -s "$KLAMM_EXPLORE_DIR/plan" ] || { wait $!; exit; }
        until grep -q ^fired "$KLAMM_EXPLORE_DIR/cluster-0.journal"; do sleep 0.01; done
        kill $!; wait; echo gave up; exit 1"#;
    let explored = explore(&["--json", "--faults", "not-enough-replicas"], script);
    let run = &explored.json()["runs"][0];
    assert_eq!((&run["class"], &run["caused_by"]), (&json!("error"), &json!("short-wait")), "{run}");
    explored.assert(2, "Pass --allow short-wait if");
}

#[test]
fn service_is_killed_at_its_request_and_started_again() {
    // The service notes its work as started before it does it.
    let service =
        format!(r#"{CLIENTS} cd "$KLAMM_RUN_DIR"; mkdir started && produce; touch done; sleep 1000"#);
    let script = r#"until [ -e "$KLAMM_RUN_DIR/done" ]; do sleep 0.01; done; check"#;
    let explored =
        explore(&["--json", "--faults", "crash-before,crash-after", "--service", &service], script);
    assert_eq!(explored.verdicts(), ["crash-before@Produce failed", "crash-after@Produce passed"]);
}

#[test]
fn service_with_a_fixed_address_is_explored() {
    let mut reserved = ReservedPorts::default();
    let port = reserved.reserve().unwrap();
    let service = format!(
        r#"{CLIENTS} KLAMM_BOOTSTRAP_SERVERS=127.0.0.1:{port}; produce --acks 1; touch "$KLAMM_RUN_DIR/done"; sleep 1000"#
    );
    let script = r#"until [ -e "$KLAMM_RUN_DIR/done" ]; do sleep 0.01; done; check"#;
    let port = port.to_string();
    let options =
        ["--json", "--brokers", "1", "--port", &port, "--faults", "lose-response", "--service", &service];
    assert_eq!(explore_in(&options, script).verdicts(), ["lose-response@Produce failed"]);
}

#[test]
fn lasting_fault_of_a_test_ends_after_its_duration() {
    let faults = "brokers-unresponsive,not-enough-replicas,expire-credentials";
    let explored = explore(&["--json", "--faults", faults, "--fault-duration", "700ms"], "produce");
    assert_eq!(
        explored.verdicts(),
        ["not-enough-replicas@Produce passed", "brokers-unresponsive@Produce passed"]
    );
    let runs = explored.json()["runs"].clone();
    assert!(
        runs.as_array()
            .unwrap()
            .iter()
            .all(|run| run["virtual_seconds"].as_f64().or_else(|| run["seconds"].as_f64()) >= Some(0.7)),
        "{runs}"
    );
    explored.assert(0, "No outage was made to outlast the timeout of a send");
}

#[test]
fn expired_credentials_reach_the_client() {
    let script = r#"echo a | "$KLAMM" produce --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" t --command-config "$KLAMM_CLIENT_PROPERTIES""#;
    let explored = explore(&["--user", "a:b", "--faults", "expire-credentials"], script);
    explored.assert(1, "Authentication failed");
    explored.assert(1, "Errors, and failures");
}

#[test]
fn custom_fault_is_healed_even_if_the_test_ends_first() {
    let options = ["--faults", "custom", "--inject", "echo inject >> log", "--heal", "echo heal >> log"];
    let script = r#"produce; [ ! -s "$KLAMM_EXPLORE_DIR/plan" ] || until [ -e log ]; do sleep 0.01; done"#;
    let explored = explore(&options, script);
    explored.assert(0, "PASSED under 1 fault");
    assert_eq!(fs::read_to_string(explored.dir.path().join("log")).unwrap(), "inject\nheal\n");
}

#[test]
#[ignore = "run by `cargo xtask test --extended`"]
fn service_that_cannot_be_fed_exits_with_2_and_the_reason() {
    let dir = tempfile::tempdir().unwrap();
    for (name, text) in
        [("3", "1\n2\n3\n"), ("2", "1\n2\n"), ("bad.jsonl", "1\n\n{\n3\n"), ("501", &"1\n".repeat(501))]
    {
        fs::write(dir.path().join(name), text).unwrap();
    }
    let reads_other = r#""$KLAMM" consume --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" other"#;
    for (file, service, expected) in [
        ("3", "echo no config; exit 3", "it exited with code 3: no config"),
        ("3", "true", "it exited with code 0"),
        ("3", "sleep 1000", "the service did not connect"),
        ("3", reads_other, "did not read in-0 from offset 0 without faults; if it only produces"),
        ("2", "true", "--records has 2 records"),
        ("501", "true", "the limit without a test command is 500"),
        ("bad.jsonl", "true", "bad.jsonl line 3: invalid JSON"),
    ] {
        let mut command = Command::new(KLAMM);
        command.current_dir(dir.path()).env("KLAMM", KLAMM).args([
            "explore",
            "--timeout",
            "3s",
            "--topic",
            "other",
        ]);
        let output =
            command.args(["--records", &format!("in={file}"), "--service", service]).output().unwrap();
        let stderr = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.code() == Some(2) && stderr.contains(expected), "{expected}: {stderr}");
    }
}

/// Explores a service that pipes the records of `in` through a filter to a topic. It commits
/// nothing, so it reads all records again after a crash.
fn explore_filter(filter: &str, topic: &str, options: &[&str]) -> (Option<i32>, String) {
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join("records"), "a\nb\nc\n").unwrap();
    let service = format!(
        r#"cd "$KLAMM_RUN_DIR"; "$KLAMM" consume in --raw | while read -r record; do {filter} | "$KLAMM" produce {topic}; done"#
    );
    let mut command = Command::new(KLAMM);
    command.current_dir(dir.path()).env("KLAMM", KLAMM).env("KLAMM_REPORT", "0");
    command.args(["explore", "--records", "in=records", "--faults", "crash-after", "--service", &service]);
    let output = command.args(options).output().unwrap();
    (output.status.code(), String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned())
}

#[test]
#[ignore = "slow: waits in real time for a service to fall silent"]
fn service_output_is_compared_whatever_its_topic_is_called() {
    // Each record gets a number. A crash after the first is written leaves the number unused.
    let filter = r#"echo >>count; echo "$record $(wc -l <count | xargs)""#;
    let explore = |options: &'static [&str]| move || explore_filter(filter, "_out-changelog", options);
    let (changed, ignored) = std::thread::scope(|scope| {
        let ignored = scope.spawn(explore(&["--ignore-field", "value#2", "--json"]));
        (explore(&[])(), ignored.join().unwrap())
    });
    let expected = "_out-changelog had a 2 instead of a 1, and 2 more changed records.\n   Pass --ignore-field '_out-changelog=value#2' if";
    assert!(changed.0 == Some(1) && changed.1.contains(expected), "{}", changed.1);
    assert!(ignored.0 == Some(0) && ignored.1.contains("had a 2 once too often"), "{}", ignored.1);
}

#[test]
fn service_without_a_test_leaves_no_client_files() {
    let [dir, temporary] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    fs::write(dir.path().join("records"), "1\n2\n3\n").unwrap();
    let mut command = Command::new(KLAMM);
    command.current_dir(dir.path()).env("TMPDIR", temporary.path());
    command.args(["explore", "--user", "a:b", "--records", "in=records", "--service", "false"]);
    assert_eq!(command.output().unwrap().status.code(), Some(2));
    assert_eq!(fs::read_dir(temporary.path()).unwrap().count(), 0);
}

#[test]
fn failure_that_does_not_repeat_is_flaky() {
    // Only the second run fails.
    let script = "produce; echo >>runs; echo run $(wc -l <runs); [ $(wc -l <runs) -ne 2 ]";
    let explored = explore(&["--json", "--jobs", "1", "--faults", "lose-response"], script);
    assert_eq!(explored.verdicts(), ["lose-response@Produce flaky"]);
    assert_eq!(explored.code, Some(0));
    let output = explored.dir.path().join(explored.json()["flaky"][0]["output"].as_str().unwrap());
    assert!(fs::read_to_string(output).unwrap().ends_with("run 2\n"));
    // The run's cell and the failure's card both link to the report.
    let overview = fs::read_to_string(explored.dir.path().join("klamm-report/explore.html")).unwrap();
    assert_eq!(overview.matches(r#""report":"explore-flaky-1.html""#).count(), 2);
}

#[test]
fn broken_guarantee_is_a_failure_even_if_it_does_not_repeat() {
    // Only the second run is not idempotent.
    let script = "echo >>runs; if [ $(wc -l <runs) -eq 2 ]; then produce --acks 1; else produce; fi";
    explore(&["--faults", "lose-response", "--guarantee", "exactly-once"], script)
        .assert(1, "Duplicate or reordered");
}

#[test]
fn allowed_class_and_baseline_entry_are_accepted() {
    let script = "produce --acks 1; check";
    let explored = explore(&["--json", "--faults", "lose_ack,failover", "--allow", "duplicate"], script);
    let json = explored.json();
    assert_eq!(
        (&json["failures"][0]["class"], &json["accepted"][0]["class"]),
        (&json!("lost"), &json!("duplicate"))
    );
    let baseline = explored.dir.path().join("baseline");
    fs::write(&baseline, format!("{} # metrics only", json["failures"][0]["baseline"][0].as_str().unwrap()))
        .unwrap();
    explore(&["--faults", "failover", "--baseline", baseline.to_str().unwrap()], script)
        .assert(0, "Accepted: metrics only");
}

#[test]
fn one_broker_and_one_replica_become_three() {
    let script = r#"
        "$KLAMM" topics --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" create one:1:1 >/dev/null
        echo a | "$KLAMM" produce --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" one --acks 1"#;
    let options = ["--brokers", "1", "--faults", "failover"];
    explore_in(&options, script).assert(1, "Lost records:");
    explore_in(&[&options[..], &["--as-configured"]].concat(), script).assert(2, "no selected fault applies");
}

#[test]
fn exported_variable_has_only_the_configured_broker() {
    let script = r#"case "$ONE" in *,*) exit 1; esac; KLAMM_BOOTSTRAP_SERVERS=$ONE produce --acks 1"#;
    let options = ["--brokers", "1", "--export", "ONE", "--faults", "failover"];
    explore_in(&options, script).assert(1, "Lost records:");
}

#[test]
fn test_that_needs_its_one_broker_keeps_it() {
    let script =
        r#"produce --acks 1; check; case "$KLAMM_BOOTSTRAP_SERVERS" in *,*) echo too many; exit 1; esac"#;
    let cluster = ["--brokers", "1", "--topic", "t"];
    let explored = explore_in(&[&cluster[..], &["--faults", "lose-response"]].concat(), script);
    explored.assert(
        1,
        "left as configured, because with three brokers and three replicas the test failed: too many",
    );
    explored.assert(1, ":t:0:0 --as-configured --brokers 1");
    let replay = ["--replay", "retriable-error@Produce:klamm:t:0:0"];
    explore_in(&[cluster.as_slice(), &replay].concat(), script).assert(0, "PASSED under");
}

/// Returns a script that seeds `input` with `acks=1`, and copies it to `output`. All clients have
/// the same id.
fn pipeline(input: &str, output: &str) -> String {
    format!(
        r#"
        echo a | "$KLAMM" produce --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" {input} --acks 1
        found=$("$KLAMM" consume --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" {input} -e --raw | xargs)
        [ "$found" = a ] || {{ echo "found <$found>"; exit 1; }}
        "$KLAMM" consume --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" {input} --raw | {{
            read -r record; echo "$record" | "$KLAMM" produce --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" {output}
            touch "$KLAMM_RUN_DIR/done"
        }} &
        until [ -e "$KLAMM_RUN_DIR/done" ]; do sleep 0.01; done"#
    )
}

#[test]
fn duplicate_of_the_seeding_producer_is_listed_apart() {
    let explored = explore(&["--faults", "lose-response"], &pipeline("t", "out"));
    explored.assert(
        0,
        "Caused by the test, not the application:\n  lose-response@Produce:klamm:t:0:0 (duplicate)",
    );
    explored.assert(0, "Taken for the test's own clients: the producer klamm of t.");
}

#[test]
#[ignore = "run by `cargo xtask test --extended`"]
fn loss_of_the_seeding_producer_is_undecided_until_the_user_declares_it() {
    // The name of the input topic is generated.
    let script = pipeline("seed-$$", "out");
    let explored = explore(&["--json", "--faults", "failover"], &script);
    explored.assert(2, "INCOMPLETE, with 1 undecided failure");
    assert_eq!(explored.json()["undecided"][0]["options"], json!([["--ignore-client", "producer=seed-*"]]));
    let declared = explore(&["--faults", "failover", "--ignore-client", "producer=seed-*"], &script);
    declared.assert(0, "Excluded by --ignore-client: the producer klamm of seed-");
}

#[test]
fn failure_names_the_option_for_a_producer_that_may_be_the_tests() {
    let script = "produce --acks 1; check";
    let explored = explore(&["--faults", "lose-response"], script);
    explored.assert(1, "Pass --ignore-client producer=t if the producer");
    explored.assert(1, "FAILED: 1 fault caused a failure (by hitting the producer klamm of t)");
    explore(&["--faults", "lose-response", "--ignore-client", "producer=t"], script)
        .assert(0, "PASSED under 1 fault");
}

#[test]
fn consumer_of_the_output_is_the_tests_if_the_input_is_loaded_from_a_file() {
    let file = tempfile::NamedTempFile::new().unwrap();
    fs::write(&file, "a\n").unwrap();
    let relay = r#"mkfifo "$KLAMM_RUN_DIR/in"; "$KLAMM" consume --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" in > "$KLAMM_RUN_DIR/in" &"#;
    let script = format!(r#"{relay} exec 3< "$KLAMM_RUN_DIR/in"; read -r record <&3; produce; check"#);
    let records = format!("in={}", file.path().display());
    explore(&["--records", &records, "--faults", "retriable-error"], &script)
        .assert(0, "Taken for the test's own");
}

#[test]
fn budget_ends_a_run_that_hangs() {
    // The sleep must outlast the budget even in virtual time.
    let script = r#"produce; [ ! -s "$KLAMM_EXPLORE_DIR/plan" ] || sleep 80000"#;
    let explored = explore(&["--budget", "3s", "--timeout", "24h"], script);
    explored.assert(2, "because the budget ended");
    explored.assert(2, "These kinds never ran: failover, lose-response, retriable-error.");
}

#[cfg(target_os = "linux")]
#[test]
fn crash_of_the_cluster_is_not_blamed_on_the_test() {
    let script = r#"
        produce
        [ -s "$KLAMM_EXPLORE_DIR/plan" ] || exit 0
        for child in $(cat /proc/$PPID/task/*/children); do
            head -z -n 3 /proc/$child/cmdline | grep -qa -e --host-cluster && kill -KILL $child
        done
        check"#;
    explore(&["--jobs", "1"], script).assert(2, "klamm's own cluster process ended during a run");
}

/// Sends a signal to an exploration in its second run with a fault, after the first has failed.
/// Returns its stdout, its exit code, and the directory for its temporary files.
fn signal_exploration(signal: &str) -> (String, Option<i32>, TempDir) {
    let (dir, temporary) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    // Descriptor 3 is klamm's stderr, which ends only when the background process has exited too.
    let script = format!(
        r#"{CLIENTS} if grep -q retriable "$KLAMM_EXPLORE_DIR/plan"; then
            trap '' TERM; sleep 1000 & echo waiting >&3; wait
        fi; produce --acks 1; check"#
    );
    let explore = r#"exec "$KLAMM" explore --jobs 1 --topic t --faults lose-response,retriable-error -- sh -c "$0" 3>&2"#;
    let mut command = Command::new("sh");
    klamm_tests::process::reset_signals(&mut command);
    command
        .args(["-c", explore, &script])
        .env("KLAMM", KLAMM)
        .env("KLAMM_REPORT", "0")
        .env("TMPDIR", temporary.path());
    let mut child =
        command.current_dir(dir.path()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut stderr = BufReader::new(child.stderr.take().unwrap());
    let progress: Vec<_> =
        stderr.by_ref().lines().map(Result::unwrap).take_while(|line| line != "waiting").collect();
    assert!(progress.iter().any(|line| line.starts_with("klamm: duplicate: lose-response@")), "{progress:?}");
    assert!(Command::new("kill").args([signal, &child.id().to_string()]).status().unwrap().success());
    stderr.read_to_end(&mut Vec::new()).unwrap();
    let output = child.wait_with_output().unwrap();
    (String::from_utf8(output.stdout).unwrap(), output.status.code(), temporary)
}

#[test]
fn interrupt_prints_the_results_so_far() {
    for signal in ["-INT", "-HUP"] {
        let (stdout, code, _) = signal_exploration(signal);
        assert!(
            code == Some(130) && stdout.starts_with("FAILED under 1 of 1 fault (1 of 3 planned"),
            "{signal}: {code:?} {stdout}"
        );
    }
}

#[test]
fn killed_exploration_leaves_no_process_and_no_file() {
    let (_, code, temporary) = signal_exploration("-KILL");
    assert_eq!((code, fs::read_dir(temporary.path()).unwrap().count()), (None, 0));
}

#[test]
fn test_that_hangs_under_a_fault_is_timed_out() {
    let script = "produce --acks 1; (check) || sleep 1000";
    let explored = explore(&["--json", "--faults", "lose-response", "--timeout", "5s"], script);
    assert_eq!(explored.verdicts(), ["lose-response@Produce timed-out", "lose-response@Fetch passed"]);
    explored.assert(1, "Then the test did not finish in");
}

#[test]
fn second_fault_breaks_a_test_that_retries_once() {
    let options = ["--json", "--faults", "non-retriable-error", "--depth", "2"];
    let explored = explore(&options, "produce || produce; check");
    let first = explored.json()["runs"][0].clone();
    assert_eq!(first["verdict"], "passed");
    let token = first["token"].as_str().unwrap();
    assert_eq!(explored.json()["failures"][0]["tokens"], json!([format!("{token}+{token}")]));
}

#[test]
#[ignore = "run by `cargo xtask test --extended`"]
fn combination_is_shrunk_to_the_fault_that_matters() {
    // Only offset 3 can be duplicated. The first round tries the middle, first and last offset.
    let script = r#"
        for acks in all all all 1 all; do produce --acks $acks; done
        [ $("$KLAMM" consume --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" t -e --raw | wc -l) -eq 5 ]"#;
    let explored = explore(&["--json", "--faults", "retriable-error,lose-response", "--depth", "2"], script);
    let json = explored.json();
    let token = json["failures"][0]["tokens"][0].as_str().unwrap_or_else(|| panic!("{json}"));
    assert!(token.starts_with("lose-response@Produce:") && token.ends_with(":t:0:3"), "{token}");
    assert!(!token.contains('+'), "{token}");
}

#[test]
fn fault_follows_a_record_that_changes_its_partition() {
    // Each run writes to the next partition.
    let script = r#"
        echo >>runs
        echo a | "$KLAMM" produce --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" wide --acks 1 --partition $(wc -l <runs | xargs)
        [ "$("$KLAMM" consume --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" wide -e --raw)" = a ]"#;
    let options = ["--json", "--jobs", "1", "--topic", "wide:9:3", "--faults", "failover"];
    let explored = explore(&options, script);
    explored.assert(1, ":wide:any:0");
    assert_eq!(explored.verdicts()[0], "failover@Produce failed");
}

#[test]
fn shards_divide_the_faults() {
    let shards =
        ["1/2", "2/2"].map(|shard| explore(&["--json", "--shard", shard], "produce; check").verdicts());
    assert!(shards.iter().all(|verdicts| !verdicts.is_empty()), "{shards:?}");
    let (mut all, mut expected) = (shards.concat(), DEFAULT_FAULTS.map(|fault| format!("{fault} passed")));
    all.sort();
    expected.sort();
    assert_eq!(all, expected);
}

#[cfg(target_os = "linux")]
#[test]
fn progress_bar_is_shown_on_a_terminal() {
    if klamm_tests::toolchain::skip("explore in a terminal", &["script"]) {
        return;
    }
    // `script` runs a command on a pseudo-terminal.
    let explore = r#""$KLAMM" explore --topic t:1:3 --faults lose-response -- sh -c "$TEST""#;
    let mut script = Command::new("script");
    script.args(["--quiet", "--command", explore, "/dev/null"]).env("KLAMM", KLAMM).env("KLAMM_REPORT", "0");
    script.env("NO_COLOR", "1").env("TEST", format!("{CLIENTS} produce --acks 1; check"));
    let terminal = String::from_utf8(script.output().unwrap().stdout).unwrap();
    let lines: Vec<_> = terminal.split('\r').map(str::trim).filter(|line| !line.is_empty()).collect();
    let has_line = |start: &str| lines.iter().any(|line| line.starts_with(start));
    assert!(has_line("Exploring [                ] 0/2 faults, 0 failed, "), "{lines:#?}");
    assert!(has_line("Exploring [================] 2/2 faults, 1 failed, "), "{lines:#?}");
    assert!(lines.iter().any(|line| line.contains(" s; lose-response@")), "{lines:#?}");
    assert!(has_line("FAILED under 1 of 2 faults") && !terminal.contains('\x1b'), "{lines:#?}");
    // The last line is wrapped.
    let conclusion = "FAILED: 1 fault caused a failure (by hitting the producer klamm of t), 1 did no harm.";
    assert_eq!(lines[lines.len() - 2..].join(" "), conclusion);
}

#[test]
fn broker_stays_down_only_if_every_topic_remains_available() {
    let script = r#"produce; check; ! "$KLAMM" doctor --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" | grep -i replicated"#;
    let explored = explore(&["--json", "--faults", "broker-outage,storage-error"], script);
    let expected =
        ["broker-outage@Produce failed", "broker-outage@Fetch failed", "storage-error@Produce passed"];
    assert_eq!(explored.verdicts(), expected);
    explore(&["--faults", "broker-outage", "--topic", "single:3:1", "--as-configured"], "produce")
        .assert(2, "topic single has fewer than 3 in-sync replicas");
}

#[test]
#[ignore = "run by `cargo xtask test --extended`"]
fn service_of_a_secured_cluster_gets_its_own_client_files() {
    let service = r#"
        echo a | "$KLAMM" produce --command-config "$KLAMM_CLIENT_PROPERTIES" t && touch "$KLAMM_RUN_DIR/done"
        sleep 1000"#;
    let script = r#"until [ -e "$KLAMM_RUN_DIR/done" ]; do sleep 0.01; done"#;
    for security in [&["--user", "a:b"][..], &["--secure", "ssl"]] {
        let options = ["--json", "--timeout", "30s", "--faults", "crash-before", "--service", service];
        assert_eq!(
            explore(&[&options, security].concat(), script).verdicts(),
            ["crash-before@Produce passed"]
        );
    }
}

#[test]
fn injected_close_is_not_logged_as_a_warning() {
    let script = format!(r#"exec "$KLAMM" run --topic t:1:3 -- sh -c '{CLIENTS} produce; check'"#);
    for token in ["lose-response@Produce:klamm:t:0:0", "failover@Produce:klamm:t:0:0"] {
        let explored = explore(&["--replay", token], &script);
        explored.assert(0, "PASSED under");
        assert!(!explored.stderr.contains("connection dropped"), "{}", explored.stderr);
    }
}

#[test]
fn cluster_that_the_command_starts_is_explored() {
    let script = format!(r#"exec "$KLAMM" run --topic t:1:3 -- sh -c '{CLIENTS} produce --acks 1; check'"#);
    let explored = explore(&["--json", "--faults", "lose-response"], &script);
    assert_eq!(explored.verdicts(), ["lose-response@Produce failed", "lose-response@Fetch passed"]);
}

#[test]
fn time_limit_kills_the_whole_process_tree() {
    // A replay shares klamm's stdout, which is read until every process has closed it.
    let options = ["--replay", "lose-response@EndTxn:none:1", "--timeout", "200ms"];
    explore(&options, "trap '' TERM; sleep 1000 & wait").assert(2, "never fired");
}

#[test]
fn command_that_cannot_be_explored_exits_with_2() {
    for (options, script, message) in [
        (&[][..], "echo broken; exit 3", "must pass without faults, but the test failed: broken"),
        (&[], "true", "neither produced nor consumed"),
        (&["--ignore-client", "*"], "produce", "no selected fault applies"),
        (&["--budget", "0s"], "produce", "no fault was tested"),
        (&["--data-dir", "data"], "true", "--data-dir cannot be used with klamm explore"),
        (&["--fast"], "true", "--fast cannot be used with klamm explore"),
        (&["--config", "nonsense"], "true", "invalid --config"),
        (&["--allow", "all"], "true", "unknown class \"all\""),
        (&["--baseline", "none"], "true", "cannot use the baseline file none"),
        (
            &["--timeout", "100ms"],
            "sleep 1000",
            "did not finish in 0 s; --timeout sets the limit, and --service starts a command",
        ),
        (&["--faults", "crash"], "true", "unknown fault \"crash\""),
        (
            &["--service", "true", "--user", "a:b", "--config", "listeners=SASL_PLAINTEXT://127.0.0.1:0"],
            "true",
            "add SERVICE:SASL_PLAINTEXT to listener.security.protocol.map",
        ),
    ] {
        explore(options, script).assert(2, message);
    }
}
