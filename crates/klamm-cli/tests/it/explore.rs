//! Tests of `klamm explore`. The tests that it explores are shell scripts with the klamm CLI as
//! their client, which is idempotent only with `--acks all`.
#![cfg(unix)]

use std::fs;
use std::process::Command;

use serde_json::Value;
use tempfile::TempDir;

const KLAMM: &str = env!("CARGO_BIN_EXE_klamm");
/// Shell functions that write a record to the topic `t`, and check that it is there once.
const CLIENTS: &str = r#"
produce() { echo a | "$KLAMM" produce --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" t "$@" >/dev/null; }
check() {
    found=$("$KLAMM" consume --bootstrap-server "$KLAMM_BOOTSTRAP_SERVERS" t -e --raw | xargs)
    [ "$found" = a ] || { echo "found <$found>"; exit 1; }
}
"#;

struct Explored {
    code: Option<i32>,
    stdout: String,
    stderr: String,
    dir: TempDir,
}

fn explore(options: &[&str], script: &str) -> Explored {
    let dir = tempfile::tempdir().unwrap();
    let template = r#"<script type="application/json" id="start">null</script>"#;
    fs::write(dir.path().join("studio.html"), template).unwrap();
    let mut command = Command::new(KLAMM);
    command.current_dir(dir.path()).env("KLAMM", KLAMM).env("KLAMM_PAGE", "studio.html");
    command.env_remove("KLAMM_REPORT").env_remove("KLAMM_REPORT_DIR");
    command.args(["explore", "--topic", "t:1:3"]).args(options);
    let output = command.args(["--", "sh", "-c", &format!("{CLIENTS}{script}")]).output().unwrap();
    let [stdout, stderr] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    Explored { code: output.status.code(), stdout, stderr, dir }
}

impl Explored {
    #[track_caller]
    fn assert(&self, code: i32, text: &str) {
        let output = format!("{}{}", self.stdout, self.stderr);
        assert!(self.code == Some(code) && output.contains(text), "{:?}\n{output}", self.code);
    }

    /// Returns each run's fault, API and verdict.
    fn verdicts(&self) -> Vec<String> {
        let json: Value = serde_json::from_str(&self.stdout).unwrap_or_else(|_| panic!("{}", self.stderr));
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
    assert!(read("klamm-report/explore-1.html").contains("its response was lost"));
    assert!(read("klamm-report/explore-1.log").ends_with("found <a a>\n"));
    assert!(read("results.xml").contains(r#"<failure message="the test failed: found &lt;a a&gt;">"#));

    let token = explored.stdout.split_whitespace().skip_while(|word| *word != "--replay").nth(1).unwrap();
    explore(&["--replay", token], script).assert(1, "found <a a>\nFAILED under");
    explore(&["--replay", token], "produce; check").assert(0, "PASSED under");
    explore(&["--replay", token], "true").assert(2, "never fired");
}

#[test]
fn idempotent_producer_passes_every_default_fault() {
    let explored = explore(&["--json"], "produce; check");
    let faults = [
        "lose-response@Produce",
        "failover@Produce",
        "retriable-error@Produce",
        "failover@Fetch",
        "lose-response@Fetch",
    ];
    assert_eq!(explored.verdicts(), faults.map(|fault| format!("{fault} passed")));
    assert_eq!(explored.code, Some(0));
}

#[test]
fn finding_is_a_warning_unless_it_breaks_the_guarantee() {
    explore(&["--faults", "failover"], "produce --acks 1").assert(0, "Warnings from runs that passed:");
    let explored = explore(&["--faults", "failover", "--guarantee", "at-least-once"], "produce --acks 1");
    explored.assert(1, "broke the guarantee at-least-once (record-lost)");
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
fn failure_that_does_not_repeat_is_flaky() {
    // Only the second run fails.
    let script = "produce; check; echo >>runs; [ $(wc -l <runs) -ne 2 ]";
    let explored = explore(&["--json", "--jobs", "1", "--faults", "lose-response"], script);
    assert_eq!(explored.verdicts(), ["lose-response@Produce flaky", "lose-response@Fetch passed"]);
    assert_eq!(explored.code, Some(0));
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
        (&["--config", "nonsense"], "true", "invalid --config"),
        (&["--faults", "crash"], "true", "unknown fault \"crash\""),
        (&["--service", "true", "--user", "a:b"], "true", "--service needs a PLAINTEXT cluster"),
    ] {
        explore(options, script).assert(2, message);
    }
}
