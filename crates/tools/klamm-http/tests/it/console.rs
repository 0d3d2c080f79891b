//! Tests the summaries, pages and offset resets that the console uses.

use std::net::SocketAddr;

use serde_json::{Value, json};

use crate::lifecycle::{open, request_json};
use crate::search::{post, steps};

fn get(at: SocketAddr, path: &str) -> Value {
    let (status, response) = request_json(at, &format!("GET {path}"), "");
    assert_eq!(status, 200, "{response}");
    response
}

#[test]
fn lists_are_filtered_and_paged() {
    let (control, _server) = open();
    let at = control.address();
    post(at, "/v1/topics", &json!({ "name": "Orders", "partitions": 5, "configs": { "retention.ms": "9" } }));
    let topics = get(at, "/v1/overview/topics?contains=ord");
    assert_eq!((&topics["total"], &topics["items"][0]["partitions"]), (&1.into(), &5.into()));
    assert_eq!(get(at, "/v1/overview/topics?skip=1")["items"][0]["name"], "t");

    let page = get(at, "/v1/topics/Orders/partitions?skip=3&limit=1");
    assert_eq!((&page["total"], &page["items"][0]["partition"]), (&5.into(), &3.into()));
    let entry = get(at, "/v1/timeline?topic=Orders&skip=2&limit=2");
    let names: Vec<_> =
        entry["state"]["partitions"].as_array().unwrap().iter().map(|it| &it["name"]).collect();
    assert_eq!(names, ["Orders-2", "Orders-3"]);

    let configs = get(at, "/v1/topics/Orders/configs");
    let expected = json!({ "name": "retention.ms", "value": "9", "source": "topic" });
    assert!(configs.as_array().unwrap().contains(&expected), "{configs}");
    assert_eq!(get(at, "/v1/metrics?names=LeaderCount").as_array().unwrap().len(), 1);
}

#[test]
fn size_of_offline_topic_is_unknown() {
    let (control, _server) = open();
    let at = control.address();
    post(at, "/v1/topics/t/records", &json!({ "value": "a" }));
    assert_eq!(get(at, "/v1/overview/topics")["items"][0]["records"], 1);
    steps(at, "crash 1\ncrash 2\ncrash 3");
    assert_eq!(get(at, "/v1/overview/topics")["items"][0]["records"], Value::Null);
    assert_eq!(get(at, "/v1/overview")["offline_partitions"], 1);
}

#[test]
fn offsets_are_reset_to_each_kind_of_position() {
    let (control, _server) = open();
    let at = control.address();
    steps(
        at,
        "producer p\nproduce p a b\nadvance 1s\nproduce p c d\nconsumer c group=g\ncommit c t-0 offset=1",
    );
    assert_eq!(get(at, "/v1/overview/groups")["items"][0]["lag"], 3);
    let third =
        post(at, "/v1/topics/t/search", &json!({ "contains": "c" }))["records"][0]["timestamp"].clone();
    for (reset, offset) in [
        (json!({ "to": "latest" }), 4),
        (json!({ "to": "earliest", "topic": "t", "partition": 0 }), 0),
        (json!({ "to": "offset", "offset": 99 }), 4),
        (json!({ "to": "timestamp", "timestamp": third }), 2),
        (json!({ "to": "timestamp", "timestamp": i64::MAX }), 4),
    ] {
        assert_eq!(post(at, "/v1/groups/g/reset-offsets", &reset)[0]["offset"], offset, "{reset}");
        assert_eq!(get(at, "/v1/groups/g/lag")["items"][0]["lag"], 4 - offset, "{reset}");
    }
    assert_eq!(request_json(at, "POST /v1/groups/g/reset-offsets", r#"{"to": "offset"}"#).0, 400);
}

#[test]
fn overview_lists_the_internal_topics_that_its_counts_include() {
    let (control, _server) = open();
    let at = control.address();
    steps(at, "consumer c group=g\ncommit c t-0 offset=0\nstop 3");
    let overview = get(at, "/v1/overview");
    let [internal] = &overview["internal_topics"].as_array().unwrap()[..] else { panic!("{overview}") };
    assert_eq!(internal["name"], "__consumer_offsets");
    let under_replicated = |of: &Value| of["under_replicated_partitions"].as_u64().unwrap();
    assert_eq!(under_replicated(&overview) - under_replicated(internal), 1);
}

#[test]
fn max_lag_includes_partitions_without_a_commit() {
    let (control, _server) = open();
    let at = control.address();
    steps(
        at,
        "create-topic u partitions=3 replicas=\"1\"\nproducer p\nproduce p a b c d to=u-0\n\
         produce p count=20 batch=#true to=u-1\nproduce p other to=t-0\n\
         consumer c group=g\ncommit c u-0 offset=1\ndelete-records u-1 before=5",
    );
    let group = &get(at, "/v1/overview/groups")["items"][0];
    assert_eq!((&group["lag"], &group["max_lag"]), (&3.into(), &18.into()));
    let lags = |query: &str| -> Value {
        let page = get(at, &format!("/v1/groups/g/lag{query}"));
        page["items"].as_array().unwrap().iter().map(|item| json!([item["lag"], item["max_lag"]])).collect()
    };
    assert_eq!(lags(""), json!([[3, 3]]));
    assert_eq!(lags("?all_partitions=true"), json!([[3, 3], [null, 15], [null, 0]]));

    steps(at, "stop 1");
    assert_eq!(lags("?all_partitions=true"), json!([[null, null], [null, null], [null, null]]));
}

#[test]
fn share_group_has_no_max_lag() {
    let (control, _server) = open();
    let at = control.address();
    steps(at, "producer p\nproduce p a\nshare-consumer s group=work\nshare-join s t");
    assert_eq!(get(at, "/v1/groups/work/lag")["items"][0]["high_watermark"], 1);
    assert_eq!(get(at, "/v1/overview/groups")["items"][0].get("max_lag"), Some(&Value::Null));
}

#[test]
fn topic_configs_are_set_and_removed() {
    let (control, _server) = open();
    let at = control.address();
    let overrides = |configs: Value| -> Value {
        let all = post(at, "/v1/topics/t/configs", &json!({ "configs": configs }));
        let own = all.as_array().unwrap().iter().filter(|config| config["source"] == "topic");
        own.map(|config| json!([config["name"], config["value"]])).collect()
    };
    let (policy, retention) = (["cleanup.policy", "compact,delete"], ["retention.ms", "9"]);
    assert_eq!(
        overrides(json!({ policy[0]: policy[1], retention[0]: retention[1] })),
        json!([policy, retention])
    );

    let invalid = json!({ "configs": { "retention.ms": "soon", "cleanup.policy": null } });
    let (status, error) = request_json(at, "POST /v1/topics/t/configs", &invalid.to_string());
    assert!(status == 409 && error["message"].as_str().unwrap().contains("retention.ms"), "{error}");
    assert_eq!(overrides(json!({ "retention.ms": null })), json!([policy]));
}

#[test]
fn instance_changes_with_a_reset() {
    let (control, _server) = open();
    let at = control.address();
    let before = get(at, "/v1/overview")["instance"].clone();
    assert_eq!(get(at, "/v1/timeline")["instance"], before);
    post(at, "/v1/reset", &json!({}));
    assert_ne!(get(at, "/v1/timeline")["instance"], before);
}

#[test]
fn topic_is_not_called_missing_while_no_controller_runs() {
    let (control, _server) = open();
    let at = control.address();
    steps(at, "crash 100");
    let (_, error) = request_json(at, "GET /v1/topics/t/configs", "");
    assert!(error["message"].as_str().unwrap().contains("no controller is running"), "{error}");
}
