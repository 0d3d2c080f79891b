//! The fields of a step's JSON that the web UI reads instead of its text.

use klamm_scenario::report::json;
use klamm_scenario::{Options, run};
use serde_json::{Value, json};

/// Runs steps on a topic `t` whose leader is broker 1, and returns the JSON of each step.
fn steps_of(steps: &str) -> Vec<Value> {
    let text = format!("scenario \"T\"\ntopic t replicas=\"1,2,3\"\n{steps}\n");
    let report = json::render(&run("fields.kdl", &text, Options::default()).unwrap());
    report["runs"][0]["steps"].as_array().unwrap().clone()
}

/// Returns the JSON of the last step, which must pass.
fn last_step(steps: &str) -> Value {
    let last = steps_of(steps).pop().unwrap();
    assert_eq!(last["passed"], true, "{}", last["failures"]);
    last
}

#[test]
fn value_that_looks_like_an_error_is_a_success() {
    let step = last_step("producer p\nproduce p \"status: PAID\"");
    let expected = json!({
        "index": 0, "client": "p", "operation": "send", "status": "succeeded", "error": null,
        "summary": "\"status: PAID\" acknowledged at offset 0",
    });
    assert_eq!(step["client_outcomes"], json!([expected]));
}

#[test]
fn failed_read_has_its_error() {
    let step = last_step("consumer c\nconsume c from=5 error=OFFSET_OUT_OF_RANGE");
    let outcome = &step["client_outcomes"][0];
    assert_eq!((&outcome["status"], &outcome["error"]), (&json!("failed"), &json!("OFFSET_OUT_OF_RANGE")));
}

#[test]
fn read_counts_all_records_and_lists_the_latest() {
    for read in
        ["consumer c\nconsume c", "consumer c group=g reset=earliest\nsubscribe c t\npoll c at-least=30"]
    {
        let step = last_step(&format!("producer p\nproduce p r0..r29\n{read}"));
        let outcome = &step["client_outcomes"][0];
        let records = outcome["records"].as_array().unwrap();
        assert_eq!((&outcome["count"], records.len()), (&json!(30), 20), "{read}");
        assert_eq!((&records[19]["partition"], &records[19]["offset"]), (&json!("t-0"), &json!(29)));
    }
}

#[test]
fn unexpected_result_has_its_error_name() {
    let steps = steps_of("producer p\nproduce p a error=REQUEST_TIMED_OUT");
    assert_eq!(steps.last().unwrap()["failures"][0]["error"], "NONE");
    let steps = steps_of("expect { partition leader=2; }");
    assert_eq!(steps.last().unwrap()["failures"][0]["error"], Value::Null);
}

#[test]
fn fault_is_not_active_after_it_has_ended() {
    for fault in [
        "insert-tombstone t-0 key=k",
        "replace-disk 3",
        "expire-session 3",
        "lose-ack t\nproduce p a error=DISCONNECTED",
        "cut 1 2 may-not-fire=#true\nheal",
    ] {
        assert_eq!(last_step(&format!("producer p\n{fault}"))["state"]["faults"], json!([]), "{fault}");
    }
}

#[test]
fn active_faults_have_their_nodes() {
    let step = last_step("cut 1 100 may-not-fire=#true\nhold-fetches 3 may-not-fire=#true\npause 2");
    let mut faults = step["state"]["faults"].as_array().unwrap().clone();
    for fault in &mut faults {
        fault.as_object_mut().unwrap().retain(|name, _| name != "id" && name != "text");
    }
    let expected = [
        json!({ "kind": "cut", "links": [{ "from": 1, "to": 100, "one_way": false }] }),
        json!({ "kind": "hold-fetches", "follower": 3, "leader": 1, "holds": "requests" }),
        json!({ "kind": "hold-fetches", "follower": 3, "leader": 2, "holds": "requests" }),
        json!({ "kind": "pause", "node": 2 }),
    ];
    assert_eq!(faults, expected);
}

#[test]
fn step_lists_a_limited_number_of_faults() {
    let state = &last_step(&"fault Heartbeat do=hold may-not-fire=#true\n".repeat(103))["state"];
    assert_eq!((state["faults"].as_array().unwrap().len(), &state["omitted_faults"]), (100, &json!(3)));
}

#[test]
fn trace_event_has_its_topic() {
    let step = last_step("move-leader t-0 2");
    let election = step["trace"].as_array().unwrap().iter().find(|event| event["kind"] == "LeaderElected");
    assert_eq!(election.unwrap()["topic"], "t");
}

#[test]
fn record_may_be_written_only_if_a_broker_can_have_appended_it() {
    for (steps, may_be_written) in [
        ("crash 1\nproduce p b error=DISCONNECTED", false),
        ("lose-ack t\nproduce p b error=DISCONNECTED", true),
        ("produce p b broker=2 error=NOT_LEADER_OR_FOLLOWER", false),
        ("fault Produce error-after=NOT_LEADER_OR_FOLLOWER\nproduce p b error=NOT_LEADER_OR_FOLLOWER", true),
        ("fault Produce error-after=INVALID_RECORD\nproduce p b error=INVALID_RECORD", true),
    ] {
        let step = last_step(&format!("producer p acks=1\nproduce p a\n{steps}"));
        assert_eq!(step["record_results"][0]["may_be_written"], may_be_written, "{steps}");
    }
}
