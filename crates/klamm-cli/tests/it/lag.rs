//! Tests that the console's endpoints report the same lag as `klamm lag`.

use klamm_tests::{TIMEOUT, http, wait_until};
use serde_json::{Value, json};

use crate::process::{KlammProcess, klamm, klamm_ok};

/// A cluster whose topics `t` and `u` are on broker 1, with three records in `t-0`.
struct Cluster(KlammProcess);

impl Cluster {
    fn start() -> Self {
        let cluster = Self(KlammProcess::start(&[
            "--http=0",
            "--brokers=3",
            "--config=group.initial.rebalance.delay.ms=0",
        ]));
        cluster.steps(&[
            "create-topic t partitions=2 replicas=\"1\"",
            "create-topic u replicas=\"1\"",
            "producer p",
            "produce p a b c to=t-0",
        ]);
        cluster
    }

    fn url(&self) -> &str {
        self.0.line["http"].as_str().unwrap()
    }

    fn steps(&self, steps: &[&str]) {
        klamm_ok(&[&["step", "--url", self.url()], steps].concat(), "");
    }

    fn items(&self, path: &str) -> Vec<Value> {
        let address = self.url().trim_start_matches("http://");
        let response = http::request(address, &format!("GET {path}"), "", b"").unwrap();
        response.json()["items"].as_array().unwrap().clone()
    }

    /// Returns the console's summary of the only group.
    fn summary(&self) -> Value {
        self.items("/v1/overview/groups").remove(0)
    }

    fn lag_in_console(&self) -> Value {
        let summary = self.summary();
        let partitions = self.items("/v1/groups/g/lag");
        let lags: Vec<_> = partitions.iter().map(|partition| &partition["remaining"]).collect();
        json!({ "total": summary["remaining"], "known": summary["known_remaining"], "partitions": lags })
    }

    fn lag_of_command(&self) -> Value {
        let output = klamm(&["lag", "--json", "--for=0s", "--bootstrap-server", self.0.bootstrap()]);
        let Ok(group) = serde_json::from_slice::<Value>(&output.stdout) else { return Value::Null };
        let partitions = group["partitions"].as_array().unwrap();
        let lags: Vec<_> = partitions.iter().map(|partition| &partition["lag"]).collect();
        json!({ "total": group["lag"], "known": group["known_lag"], "partitions": lags })
    }

    /// Waits until `klamm lag` prints the expected lag, and asserts that the console has it too.
    #[track_caller]
    fn assert_lag(&self, expected: &Value) {
        let mut printed = Value::Null;
        let result = wait_until(TIMEOUT, || {
            printed = self.lag_of_command();
            (printed == *expected).then_some(())
        });
        assert!(result.is_some(), "klamm lag printed {printed}");
        assert_eq!(self.lag_in_console(), *expected);
    }
}

#[test]
fn deleted_records_count_only_in_the_released_fields() {
    let cluster = Cluster::start();
    cluster.steps(&["consumer m group=g", "commit m t-0 offset=0", "delete-records t-0 before=2"]);
    cluster.assert_lag(&json!({ "total": 1, "known": 1, "partitions": [1] }));
    let summary = cluster.summary();
    assert_eq!(json!([summary["max_remaining"], summary["lag"], summary["max_lag"]]), json!([1, 3, 3]));
}

#[test]
fn lag_is_unknown_after_the_end_of_the_log() {
    let cluster = Cluster::start();
    cluster.steps(&["consumer m group=g", "commit m t-0 offset=9"]);
    cluster.assert_lag(&json!({ "total": null, "known": 0, "partitions": [null] }));
    assert_eq!(cluster.summary()["max_remaining"], 3);
}

#[test]
fn lag_without_a_commit_is_known_only_in_an_empty_log() {
    let cluster = Cluster::start();
    cluster.steps(&["consumer m group=g", "subscribe m t", "poll m within=200ms"]);
    cluster.assert_lag(&json!({ "total": null, "known": 0, "partitions": [null, 0] }));
}

#[test]
fn unsubscribed_topic_is_not_in_the_total() {
    let cluster = Cluster::start();
    cluster.steps(&["consumer m group=g", "commit m t-0 offset=1", "subscribe m u", "poll m within=200ms"]);
    cluster.assert_lag(&json!({ "total": 0, "known": 0, "partitions": [2, 0] }));
    assert_eq!(cluster.summary()["max_remaining"], 0);
    assert_eq!(cluster.items("/v1/groups/g/lag")[0]["unsubscribed"], true);
}

#[test]
fn offline_partition_leaves_a_lower_bound() {
    let cluster = Cluster::start();
    cluster.steps(&[
        "create-topic v replicas=\"2\"",
        "consumer m group=g",
        "commit m t-0 offset=1",
        "commit m v-0 offset=0",
        "stop 2",
    ]);
    cluster.assert_lag(&json!({ "total": null, "known": 2, "partitions": [2, null] }));
}

#[test]
fn records_of_an_open_transaction_are_lag() {
    let cluster = Cluster::start();
    cluster.steps(&[
        "consumer m group=g",
        "commit m t-0 offset=3",
        "producer tp transactional-id=T",
        "transaction tp init",
        "transaction tp begin",
        "produce tp d e to=t-0",
    ]);
    cluster.assert_lag(&json!({ "total": 2, "known": 2, "partitions": [2] }));
}

#[test]
fn share_group_lag_omits_acknowledged_records() {
    let cluster = Cluster::start();
    cluster.steps(&[
        "share-consumer s group=g",
        "share-join s u",
        "share-poll s u-0",
        "produce p d e f to=u-0",
        "share-poll s u-0",
        "acknowledge s accept e",
    ]);
    cluster.assert_lag(&json!({ "total": 2, "known": 2, "partitions": [2] }));
}

#[test]
fn wait_for_a_group_times_out_with_unreplicated_records() {
    let cluster = Cluster::start();
    cluster.steps(&[
        "create-topic v replicas=\"1,2\"",
        "consumer c group=g",
        "commit c v-0 offset=0",
        "cut 1 2",
        "producer quick acks=1",
        "produce quick a to=v-0",
    ]);
    let address = cluster.url().trim_start_matches("http://");
    let response = http::request(address, "GET /v1/groups/g/caught-up?timeout=50ms", "", b"").unwrap();
    assert_eq!(response.status, 409);
    let error = response.json().to_string();
    assert!(error.contains("v-0 has 1 record above its high watermark"), "{error}");
}
