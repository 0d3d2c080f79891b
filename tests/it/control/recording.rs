//! Tests resetting and recording a cluster.

use std::process::Command;
use std::time::{Duration, Instant};

use klamm_tests::serve::binary;
use klamm_tests::{TIMEOUT, process};
use serde_json::{Value, json};

use super::Api;

#[test]
fn reset_creates_new_cluster_at_same_addresses() {
    let api = Api::start(&["--topic", "orders:1:3", "--config", "min.insync.replicas=2"]);
    for _ in 0..3 {
        let before = api.get("/v1/cluster");
        api.run_steps(
            "producer p\nproduce p a\ncreate-topic more partitions=1\ncrash 1\nfault Produce do=drop as=x",
        );
        api.post("/v1/clock/pause");
        let after = api.post("/v1/reset");
        assert_eq!(after["bootstrap_servers"], api.serve.bootstrap());
        assert_ne!(after["cluster_id"], before["cluster_id"]);
        let snapshot = api.get("/v1/snapshot");
        assert_eq!(snapshot["topics"].as_array().unwrap().len(), 1, "{snapshot}");
        assert_eq!(snapshot["topics"][0]["partitions"][0]["log_end_offset"], 0);
        assert_eq!(api.get("/v1/faults"), json!([]));
        assert_eq!(api.get("/v1/clock")["paused"], false);
        assert_eq!(api.post("/v1/steps/end")["passed"], true, "no fault survives the reset");
    }
}

#[test]
fn reset_cancels_running_step() {
    let api = Api::start(&["--topic", "orders:1:3"]);
    let step = api.start_request(
        "POST /v1/steps",
        "",
        b"expect-eventually within=1h { partition orders-0 high-watermark=1; }",
    );
    for broker in 1..=3 {
        api.post(&format!("/v1/nodes/{broker}/crash"));
    }
    // This request blocks, because no broker is available.
    let topic = api.start_request("POST /v1/topics", "", b"{\"name\": \"late\"}");
    let started = Instant::now();
    api.post("/v1/reset");
    // Depending on timing, the requests fail with the old cluster or run on the new one.
    let ended = super::read(topic);
    assert!(matches!(ended.status, 200 | 409 | 503), "{ended:?}");
    let ended = super::read(step);
    assert_eq!(ended.expect_error(503).0, "CLUSTER_DEAD");
    assert!(started.elapsed() < Duration::from_secs(20), "{:?}", started.elapsed());
    api.run_steps("producer p\nproduce p a to=orders-0");
}

#[test]
fn reset_is_rejected_with_data_dir_or_record_file() {
    let home = tempfile::tempdir().unwrap();
    let (data, file) = (home.path().join("data"), home.path().join("run.rec"));
    for (option, path, why) in [
        ("--data-dir", &data, "its logs are stored in the data directory"),
        ("--record", &file, "is being recorded to"),
    ] {
        let api = Api::start(&["--brokers", "1", "--topic", "orders:1:1", option, path.to_str().unwrap()]);
        api.run_steps("producer p\nproduce p a");
        for request in ["POST /v1/reset", "POST /v1/recording"] {
            let (error, message) = api.request(request, &Value::Null).expect_error(409);
            assert!(error == "IMPOSSIBLE" && message.contains(why), "{message}");
        }
        assert_eq!(api.get("/v1/topics/orders/partitions/0")["log_end_offset"], 1);
        // Graceful shutdown succeeds even with an active fault.
        api.run_steps("pause 1");
        assert!(api.serve.stop().unwrap().success());
    }
    let api = Api::start(&["--brokers", "1", "--data-dir", data.to_str().unwrap()]);
    assert_eq!(api.get("/v1/topics/orders/partitions/0")["log_end_offset"], 1);
}

#[test]
fn recording_replays_to_final_state() {
    let api = Api::start(&["--topic", "orders:1:3"]);
    api.run_steps("producer p\nproduce p before");
    assert_eq!(api.request("GET /v1/recording", &Value::Null).expect_error(404).0, "RECORDING_NOT_FOUND");
    assert_eq!(
        api.request("POST /v1/recording/end", &Value::Null).expect_error(404).0,
        "RECORDING_NOT_FOUND"
    );
    assert_eq!(api.post("/v1/recording"), json!({ "recording": true, "bytes": null }));
    api.run_steps("producer p\nproduce p a b c\ncrash 1\nadvance 12s");
    assert_eq!(api.request("GET /v1/recording", &Value::Null).expect_error(409).0, "RECORDING_GOES_ON");
    let ended = api.post("/v1/recording/end");
    api.run_steps("produce p later");
    assert_eq!(api.post("/v1/recording/end"), ended);

    let recording = api.request_raw("GET /v1/recording", "", b"");
    assert_eq!(ended["bytes"].as_u64(), Some(recording.body.len() as u64));
    let home = tempfile::tempdir().unwrap();
    let file = home.path().join("run.rec");
    std::fs::write(&file, &recording.body).unwrap();
    let mut replay = Command::new(binary().unwrap());
    replay.arg("replay").arg(&file);
    let state = process::run("replay", replay, home.path(), TIMEOUT).unwrap();
    let orders = state.lines().find(|line| line.contains("orders-0")).unwrap_or(&state);
    assert!(state.contains("orders-0") && !state.contains("before"), "{state}");
    assert!(orders.contains('3'), "three records: {state}");
    // A reset also ends the recording, which can still be downloaded.
    api.post("/v1/recording");
    api.post("/v1/reset");
    assert!(api.request_raw("GET /v1/recording", "", b"").body.starts_with(b"KLAMMREC"));
}
