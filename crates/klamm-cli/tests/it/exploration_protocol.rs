//! Tests of `klamm explore --runner`, in which the test acts as the test framework.
#![cfg(unix)]

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Command, Stdio};
use std::time::{SystemTime, UNIX_EPOCH};

use serde_json::{Value, json};

use crate::explore::CLIENTS;

const KLAMM: &str = env!("CARGO_BIN_EXE_klamm");
const TEST: &str = "shop.OrdersTest#writesOnce";
const BASELINE: &str = "duplicate lose-response@Produce:t shop.OrdersTest#writesOnce # accepted\n";

/// Runs an exploration, and returns its last message. `respond` gets each request for a run.
fn explore(options: &str, respond: impl Fn(&Value) -> Value) -> Value {
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("baseline.txt"), BASELINE).unwrap();
    let mut command = Command::new(KLAMM);
    command.args(["explore", "--runner", "java", "--faults", "lose-response", "--as-configured"]);
    command.args(options.split_whitespace()).current_dir(&directory);
    let mut child =
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    let mut done = Value::Null;
    for line in BufReader::new(child.stdout.take().unwrap()).lines() {
        let mut message: Value = serde_json::from_str(&line.unwrap()).unwrap();
        if message["done"].is_object() {
            done = message["done"].take();
            break;
        }
        writeln!(child.stdin.as_mut().unwrap(), "{}", respond(&message["run"])).unwrap();
    }
    child.wait().unwrap();
    done
}

fn now_ms() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis().try_into().unwrap()
}

/// Runs the only test, which fails if its record is written twice, and returns the response.
fn run_test(request: &Value) -> Value {
    let started_ms = now_ms();
    let mut run = Command::new(KLAMM);
    run.args(["run", "--brokers", "1", "--topic", "t", "--", "sh", "-c"]);
    run.arg(format!("{CLIENTS}produce --acks 1; check")).env("KLAMM", KLAMM).env("KLAMM_REPORT", "0");
    let output = run.env("KLAMM_EXPLORE_DIR", request["directory"].as_str().unwrap()).output().unwrap();
    let failure = (!output.status.success()).then_some("expected [a] but was [a, a]");
    let test = json!({
        "id": TEST,
        "parents": ["shop.OrdersTest"],
        "started_ms": started_ms,
        "ended_ms": now_ms(),
        "failure": failure,
    });
    json!({ "failure": failure, "output": "a stack trace", "tests": [test] })
}

#[test]
fn framework_receives_the_failure_of_each_test() {
    let done = explore("--each-test", run_test);
    assert_eq!(done["exit_code"], 1, "{done}");
    let test = &done["tests"][0];
    assert_eq!(
        (&test["id"], &test["members"], &test["exit_code"]),
        (&json!(TEST), &json!([TEST]), &json!(1))
    );
}

#[test]
fn baseline_entry_accepts_the_failure_of_its_test() {
    let done = explore("--each-test --baseline baseline.txt", run_test);
    assert_eq!((&done["exit_code"], &done["accepted"][0]["test"]), (&json!(0), &json!(TEST)), "{done}");
}

#[test]
fn test_that_skips_itself_under_a_fault_fails() {
    let done = explore("", |request| {
        let mut response = run_test(request);
        response["failure"].take();
        let test = &mut response["tests"][0];
        test["skipped"] = json!(test["failure"].take().is_string());
        response
    });
    assert_eq!(done["exit_code"], 1, "{done}");
}

#[test]
fn error_of_the_framework_ends_the_exploration() {
    let done = explore("", |_| json!({ "error": "the cluster crashed" }));
    assert_eq!(done["exit_code"], 2, "{done}");
}
