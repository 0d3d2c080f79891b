//! The additions to `klamm explore` and to the exploration protocol.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::Stdio;
use std::time::{SystemTime, UNIX_EPOCH};

use serde_json::{Value, json};

use crate::support::{klamm, succeed, unpack};
use crate::transcript;

#[test]
fn options_and_results_are_compatible() {
    transcript::run("cli-explore.txt");
}

#[test]
fn baseline_entry_accepts_failure_of_named_service() {
    let dir = unpack();
    let mut explore = klamm(
        dir.path(),
        "explore --brokers 1 --topic out --records array.json --feed ./feed.sh --faults non-retriable-error \
         --id-field out=value.id --ignore-field value.time --ignore-topic metrics-* --startup-timeout 2m \
         --max-delay 1ms --baseline baseline.txt --json",
    );
    explore.args(["--service", "shop: exec ./idle.sh"]);
    explore.args(["--dependency", "order-db: exec ./idle.sh"]);
    explore.args(["--ready", r#"order-db: test -f "$KLAMM_RUN_DIR/$KLAMM_PORT_ORDER_DB""#]);
    let result: Value = serde_json::from_str(&succeed(&mut explore)).unwrap();
    let accepted = &result["accepted"][0];
    assert_eq!(accepted["class"], "changed", "{result}");
    assert!(accepted["tokens"][0].as_str().unwrap().contains("@shop/Produce:"), "{result}");
}

fn now_ms() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_millis().try_into().unwrap()
}

/// Acts as a test framework with one test, and returns the exploration's exit code. If a fault
/// duplicates the test's record, `on_duplicate` changes the response.
fn explore_as_framework(on_duplicate: fn(&mut Value)) -> Value {
    let dir = unpack();
    let mut explore = klamm(dir.path(), "explore --runner java --faults lose-response --as-configured");
    let mut child =
        explore.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    let mut exit_code = Value::Null;
    for line in BufReader::new(child.stdout.take().unwrap()).lines() {
        let message: Value = serde_json::from_str(&line.unwrap()).unwrap();
        if message["done"].is_object() {
            exit_code = message["done"]["exit_code"].clone();
            break;
        }
        let started_ms = now_ms();
        let mut run = klamm(dir.path(), "run --brokers 1 --topic orders -- sh produce.sh");
        run.env("KLAMM_EXPLORE_DIR", message["run"]["directory"].as_str().unwrap());
        let passed = run.output().unwrap().status.success();
        let test = json!({ "id": "once", "parents": [], "started_ms": started_ms, "ended_ms": now_ms() });
        let mut response = json!({ "tests": [test] });
        if !passed {
            on_duplicate(&mut response);
        }
        writeln!(child.stdin.as_mut().unwrap(), "{response}").unwrap();
    }
    child.wait().unwrap();
    exit_code
}

#[test]
fn test_that_skips_itself_under_fault_fails() {
    assert_eq!(explore_as_framework(|response| response["tests"][0]["skipped"] = json!(true)), 1);
}

#[test]
fn failure_can_have_a_time() {
    let exit_code = explore_as_framework(|response| {
        response["failure"] = json!("the order was written twice");
        response["tests"][0]["failure"] = response["failure"].clone();
        response["tests"][0]["failed_ms"] = response["tests"][0]["ended_ms"].clone();
    });
    assert_eq!(exit_code, 1);
}
