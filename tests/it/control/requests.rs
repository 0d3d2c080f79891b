//! Tests each typed endpoint of the control API.

use std::io::{BufRead as _, BufReader};
use std::net::TcpStream;

use klamm_tests::{TIMEOUT, wait_until};
use serde_json::{Value, json};

use super::Api;

#[test]
fn cluster_and_nodes_are_described() {
    let api = Api::start(&["--topic", "orders:2:3"]);
    let cluster = api.get("/v1/cluster");
    assert_eq!(cluster["bootstrap_servers"], api.serve.bootstrap());
    assert_eq!((&cluster["ready"], &cluster["active_controller"]), (&json!(true), &json!(100)));
    let ids: Vec<_> = cluster["nodes"].as_array().unwrap().iter().map(|node| node["id"].clone()).collect();
    assert_eq!(ids, [1, 2, 3, 100]);
    assert_eq!(api.get("/v1/nodes"), cluster["nodes"]);
    let node = api.get("/v1/nodes/2");
    assert_eq!(node["address"], api.serve.bootstrap().split(',').nth(1).unwrap());
    let snapshot = api.get("/v1/snapshot");
    assert_eq!(snapshot["cluster"]["cluster_id"], cluster["cluster_id"]);
    assert_eq!(snapshot["topics"][0]["partitions"][1], api.get("/v1/topics/orders/partitions/1"));
    let (error, message) = api.request("GET /v1/nodes/7", &Value::Null).expect_error(404);
    assert_eq!(error, "BROKER_ID_NOT_REGISTERED");
    assert_eq!(message, "node 7 does not exist; the nodes are 1, 2, 3, 100");
}

#[test]
fn node_lifecycle_endpoints_change_node_state() {
    let api = Api::start(&[]);
    let address = api.get("/v1/nodes/1")["address"].as_str().unwrap().to_owned();
    for (down, up) in [("stop", "start"), ("crash", "start"), ("power-loss", "restart")] {
        assert_eq!(api.post(&format!("/v1/nodes/1/{down}"))["state"], "down");
        assert!(TcpStream::connect(&address).is_err(), "{down}: its port is closed");
        assert_eq!(api.post(&format!("/v1/nodes/1/{up}"))["up"], true);
        assert!(TcpStream::connect(&address).is_ok(), "{up}: it listens at the old port");
    }
    assert_eq!(api.post("/v1/nodes/1/restart")["up"], true);
    assert_eq!(api.post("/v1/nodes/2/pause")["state"], "paused");
    assert_ne!(api.post("/v1/nodes/2/resume")["state"], "paused");
}

#[test]
fn silent_power_loss_ends_however_the_node_is_started() {
    let api = Api::start(&[]);
    let is_silent = || api.get("/v1/faults").as_array().unwrap().iter().any(|fault| fault["armed"] == true);
    let run = |steps: &str| api.request("POST /v1/steps", &json!({ "steps": steps }));
    assert_eq!(api.post("/v1/nodes/1/silent-power-loss")["state"], "down");
    assert!(is_silent());
    run("start 1");
    assert!(!is_silent());
    run("power-loss 1 silent=#true");
    assert!(is_silent());
    assert_eq!(api.post("/v1/nodes/1/start")["up"], true);
    assert!(!is_silent());
}

#[test]
fn topics_are_created_described_and_deleted() {
    let api = Api::start(&[]);
    let new = json!({ "name": "a b", "partitions": 2, "replication_factor": 2, "configs": { "retention.ms": "60000" } });
    // Kafka's topic name validation applies.
    let (error, message) = api.request("POST /v1/topics", &new).expect_error(409);
    assert!(error == "INVALID_TOPIC_EXCEPTION" && message.contains("a b"), "{error}: {message}");
    let new = json!({ "name": "orders", "partitions": 2, "replication_factor": 2, "configs": { "retention.ms": "60000" } });
    let created = api.request_ok("POST /v1/topics", &new);
    assert_eq!(created["partitions"][1]["replicas"].as_array().unwrap().len(), 2);
    assert_eq!(created["partitions"][1]["isr"], created["partitions"][1]["replicas"]);
    assert_eq!(api.get("/v1/topics"), json!([created]));
    assert_eq!(api.get("/v1/topics/orders"), created);
    assert_eq!(api.request("POST /v1/topics", &new).expect_error(409).0, "TOPIC_ALREADY_EXISTS");
    let (error, message) = api.request("GET /v1/topics/order", &Value::Null).expect_error(404);
    assert_eq!(error, "UNKNOWN_TOPIC_OR_PARTITION");
    assert_eq!(message, "topic \"order\" does not exist; did you mean \"orders\"?");
    let (_, message) = api.request("GET /v1/topics/orders/partitions/2", &Value::Null).expect_error(404);
    assert_eq!(message, "topic \"orders\" has no partition 2; its partitions are 0 to 1");
    assert_eq!(api.request_ok("DELETE /v1/topics/orders", &Value::Null)["name"], "orders");
    assert_eq!(api.get("/v1/topics"), json!([]));
}

#[test]
fn records_endpoint_reads_each_replica() {
    let api = Api::start(&["--topic", "orders:1:3"]);
    api.run_steps("producer p\nproduce p a b c\nproduce p gone key=k tombstone=#true\nsettle");
    let records = "/v1/topics/orders/partitions/0/records";
    let all = api.get(records);
    let values: Vec<_> = all.as_array().unwrap().iter().map(|record| record["value"].clone()).collect();
    assert_eq!(values, [json!("a"), json!("b"), json!("c"), Value::Null]);
    assert_eq!(all[3]["key"], "k");
    for broker in 1..=3 {
        assert_eq!(api.get(&format!("{records}?broker={broker}")), all);
    }
    assert_eq!(api.get(&format!("{records}?from=1&limit=2")), json!([all[1], all[2]]));
    api.post("/v1/nodes/1/crash");
    let (error, _) = api.request(&format!("GET {records}?broker=1"), &Value::Null).expect_error(409);
    assert_eq!(error, "REPLICA_NOT_AVAILABLE");
}

#[test]
fn group_endpoint_returns_members_and_offsets() {
    let api = Api::start(&["--topic", "orders:1:3"]);
    api.run_steps("producer p\nproduce p a b\nconsumer c group=billing reset=earliest\nsubscribe c orders\npoll c at-least=2 within=20s\ncommit c");
    let group = api.get("/v1/groups/billing");
    assert_eq!((&group["state"], &group["kind"]), (&json!("Stable"), &json!("classic")));
    assert_eq!(group["members"][0]["client_id"], "c");
    assert_eq!(group["members"][0]["assigned"], json!([{ "topic": "orders", "partition": 0 }]));
    assert_eq!(group["offsets"], json!([{ "topic": "orders", "partition": 0, "offset": 2 }]));
    assert_eq!(api.get("/v1/groups"), json!([group]));
    assert_eq!(api.request("GET /v1/groups/other", &Value::Null).expect_error(404).0, "GROUP_ID_NOT_FOUND");
}

#[test]
fn clock_can_be_paused_advanced_and_scaled() {
    let api = Api::start(&[]);
    let elapsed = |clock: &Value| clock["elapsed_ms"].as_f64().unwrap();
    let paused = api.post("/v1/clock/pause");
    assert_eq!(paused["paused"], true);
    assert!((elapsed(&api.get("/v1/clock")) - elapsed(&paused)).abs() < f64::EPSILON, "the clock is paused");
    let advanced = api.request_ok("POST /v1/clock/advance", &json!({ "by": "1h" }));
    assert!((elapsed(&advanced) - elapsed(&paused) - 3_600_000.0).abs() < 0.001, "{advanced} {paused}");
    let day = advanced["time_ms"].as_i64().unwrap() - paused["time_ms"].as_i64().unwrap();
    assert!((3_599_999..=3_600_001).contains(&day), "{day}");
    assert_eq!(api.request_ok("POST /v1/clock/scale", &json!({ "scale": 1000 }))["scale"], 1000.0);
    assert_eq!(api.post("/v1/clock/resume")["paused"], false);
    let late = wait_until(TIMEOUT, || {
        (elapsed(&api.get("/v1/clock")) > elapsed(&advanced) + 60_000.0).then_some(())
    });
    assert!(late.is_some(), "a minute passes in 60 ms");
}

#[test]
fn long_advance_logs_progress_and_is_cancelled_by_disconnect_or_signal() {
    let api = Api::start(&[]);
    api.post("/v1/clock/pause");
    // This fault counts every heartbeat, so no time can be skipped.
    api.request_ok("POST /v1/faults", &json!({ "step": "fault BrokerHeartbeat nth=1000000000 do=drop" }));
    let elapsed = || api.get("/v1/clock")["elapsed_ms"].as_f64().unwrap();
    let advance = || api.start_request("POST /v1/clock/advance", "", br#"{"by": "10000d"}"#);
    let request = advance();
    let logged =
        wait_until(TIMEOUT, || Some(api.serve.log()).filter(|log| log.contains("of 864000000 s done")));
    assert!(logged.unwrap().contains("A fault prevents skipping idle time; first heal fault #0"));

    drop(request);
    let has_stopped = || {
        let readings: Vec<_> = (0..20).map(|_| elapsed().to_bits()).collect();
        readings.iter().all(|reading| *reading == readings[0]).then_some(())
    };
    assert!(wait_until(TIMEOUT, has_stopped).is_some(), "the advance continues after the disconnect");

    let stopped_at = elapsed();
    let _request = advance();
    wait_until(TIMEOUT, || (elapsed() > stopped_at).then_some(())).unwrap();
    assert!(api.serve.stop().unwrap().success());
}

#[test]
fn steps_of_old_scenario_files_inject_the_same_faults() {
    let api = Api::start(&["--topic", "orders:1:3"]);
    api.post("/v1/clock/pause");
    let injected = |steps: &str| {
        api.post("/v1/reset");
        api.run_steps(steps);
        let faults = api.get("/v1/faults");
        faults
            .as_array()
            .unwrap()
            .iter()
            .map(|fault| fault["text"].as_str().unwrap().to_owned())
            .collect::<Vec<_>>()
    };
    let old = injected(
        "jump 2 by=1s\nreset 1 2\nfault Produce answer=NOT_LEADER_OR_FOLLOWER\npower-loss 3 keeps=nothing",
    );
    let standard = injected(
        "clock-jump 2 by=1s\nreset-connections 1 2\nfault Produce error=NOT_LEADER_OR_FOLLOWER\n\
         power-loss 3 survives=nothing",
    );
    assert_eq!((old.len(), &old), (4, &standard));
}

#[test]
fn fault_endpoints_report_state_and_heal() {
    let api = Api::start(&["--topic", "orders:1:3"]);
    let fault = json!({ "step": { "keyword": "fault", "args": ["Produce"], "props": { "nth": 1, "do": "drop-response" } } });
    let injected = api.request_ok("POST /v1/faults", &fault);
    let path = format!("/v1/faults/{}", injected[0]["id"]);
    assert_eq!((&injected[0]["armed"], &injected[0]["fired"]), (&json!(true), &json!(0)));
    api.run_steps("producer p retries=5 request-timeout=1s\nproduce p a");
    assert_eq!(api.get(&path)["fired"], 1);
    assert_eq!(api.get("/v1/faults"), json!([api.get(&path)]));
    let cut = api.request_raw("POST /v1/faults", "", b"cut 1 2\ncut 2 3").json();
    assert_eq!(cut.as_array().unwrap().len(), 2);
    let path = format!("/v1/faults/{}", cut[0]["id"]);
    assert_eq!(api.request_ok(&format!("DELETE {path}"), &Value::Null)["armed"], false);
    assert_eq!(
        api.request_ok(&format!("DELETE {path}"), &Value::Null)["armed"],
        false,
        "healing again changes nothing"
    );
    let healed = api.request_ok("DELETE /v1/faults", &Value::Null);
    assert!(healed.as_array().unwrap().iter().all(|fault| fault["armed"] == false), "{healed}");
    assert_eq!(api.request("GET /v1/faults/99", &Value::Null).expect_error(404).0, "FAULT_NOT_FOUND");
}

#[test]
fn the_trace_can_be_followed() {
    let api = Api::start(&["--topic", "orders:1:3"]);
    let lines = |query: &str| {
        let response = api.request_raw(&format!("GET /v1/trace?{query}"), "", b"");
        assert!(response.head.contains("application/x-ndjson"), "{}", response.head);
        let text = String::from_utf8(response.body).unwrap();
        text.lines().map(|line| serde_json::from_str::<Value>(line).unwrap()).collect::<Vec<_>>()
    };
    let elected = lines("kind=LeaderElected&topic=orders&partition=0");
    assert!(!elected.is_empty() && elected.iter().all(|event| event["kind"] == "LeaderElected"));
    let last = elected.last().unwrap()["id"].as_u64().unwrap();
    assert_eq!(lines(&format!("kind=LeaderElected&after={last}")), Vec::<Value>::new());

    let leader = api.get("/v1/topics/orders/partitions/0")["leader"].clone();
    let follow = format!("GET /v1/trace?kind=LeaderElected&topic=orders&after={last}&follow=true");
    let mut followed = BufReader::new(api.start_request(&follow, "", b"")).lines().map(Result::unwrap);
    assert!(followed.by_ref().take_while(|line| !line.is_empty()).count() > 0, "the response headers");
    api.post(&format!("/v1/nodes/{leader}/crash"));
    let event: Value = serde_json::from_str(&followed.next().unwrap()).unwrap();
    assert!(event["id"].as_u64() > Some(last) && event["topic"] == "orders", "{event}");
    // A reset ends the stream.
    api.post("/v1/reset");
    assert!(followed.all(|line| line.starts_with('{')));
}
