//! Tests the control API of a proxy in front of an external cluster.

use std::net::{SocketAddr, TcpListener};
use std::sync::Arc;

use klamm::blocking::Cluster;
use klamm_http::ControlServer;
use klamm_tests::{TIMEOUT, http, wait_until};
use serde_json::{Value, json};

use super::client::start;

/// A cluster, its proxy and the proxy's control API.
struct Harness {
    _cluster: Cluster,
    proxy: Arc<klamm_remote::proxy::Proxy>,
    control: ControlServer,
}

impl Harness {
    fn start() -> Self {
        let (cluster, proxy) = start();
        let proxy = Arc::new(proxy);
        let control =
            ControlServer::open_for_proxy(TcpListener::bind("127.0.0.1:0").unwrap(), proxy.clone()).unwrap();
        Self { _cluster: cluster, proxy, control }
    }

    fn send(&self, request: &str, body: &str) -> (u16, Value) {
        send(self.control.address(), request, body)
    }

    /// Sends a request, asserts status 200 and returns the body.
    fn request_ok(&self, request: &str, body: &str) -> Value {
        let (status, response) = self.send(request, body);
        assert_eq!(status, 200, "{request} {body}: {response}");
        response
    }
}

/// Sends a request such as `GET /v1/cluster`. A body that starts with a brace is sent as JSON.
fn send(address: SocketAddr, request: &str, body: &str) -> (u16, Value) {
    let kind = if body.starts_with('{') { "application/json" } else { "text/plain" };
    let headers = format!("Content-Type: {kind}\r\n");
    let response = http::request(address, request, &headers, body.as_bytes()).unwrap();
    (response.status, response.json())
}

#[test]
fn topic_endpoints_work_through_proxy() {
    let harness = Harness::start();
    let cluster = harness.request_ok("GET /v1/cluster", "");
    assert_eq!(cluster["bootstrap_servers"], harness.proxy.bootstrap_servers());
    assert_eq!(cluster["nodes"].as_array().unwrap().len(), 3);
    let made = harness
        .request_ok("POST /v1/topics", r#"{"name": "payments", "partitions": 2, "replication_factor": 3}"#);
    assert_eq!(made["partitions"].as_array().unwrap().len(), 2);
    let partition = harness.request_ok("GET /v1/topics/payments/partitions/1", "");
    assert_eq!((&partition["partition"], &partition["high_watermark"]), (&json!(1), &json!(0)));
    assert_eq!(partition["isr"].as_array().unwrap().len(), 3);
    let (status, again) = harness.send("POST /v1/topics", r#"{"name": "payments"}"#);
    assert_eq!((status, &again["error"]), (409, &json!("TOPIC_ALREADY_EXISTS")));
    harness.request_ok("DELETE /v1/topics/payments", "");
    let (status, gone) = harness.send("GET /v1/topics/payments", "");
    assert_eq!((status, &gone["error"]), (404, &json!("UNKNOWN_TOPIC_OR_PARTITION")));
}

#[test]
fn steps_run_through_proxy_and_trigger_its_faults() {
    let harness = Harness::start();
    let made = harness
        .request_ok("POST /v1/faults", "fault Produce topic=orders nth=2 answer=NOT_ENOUGH_REPLICAS as=few");
    assert_eq!((&made[0]["armed"], &made[0]["fired"]), (&json!(true), &json!(0)));
    let steps = "producer p acks=1\nproduce p a to=orders-0\nproduce p b to=orders-0 error=NOT_ENOUGH_REPLICAS\n\
                 await-fired few\nexpect { fired few }\nexpect { partition orders-0 leader=1 }";
    let leader = harness.request_ok("GET /v1/topics/orders/partitions/0", "")["leader"].to_string();
    let played =
        harness.request_ok("POST /v1/steps", &steps.replace("leader=1", &format!("leader={leader}")));
    assert_eq!(played["passed"], true, "{played}");
    assert_eq!(harness.request_ok(&format!("GET /v1/faults/{}", made[0]["id"]), "")["fired"], 1);
    assert_eq!(harness.request_ok("GET /v1/topics/orders/partitions/0", "")["high_watermark"], 1);

    let cut = harness
        .request_ok("POST /v1/steps", "cut clients 2 as=apart\ndelay-link clients 3 latency=5ms\nheal apart");
    assert_eq!(cut["passed"], true, "{cut}");
    let ended = harness.request_ok("POST /v1/steps/end", "");
    assert_eq!(ended["passed"], false, "two faults never fired: {ended}");
    assert!(ended["message"].as_str().unwrap().contains("apart"), "{ended}");
    assert!(harness.proxy.faults().iter().all(|fault| !fault.armed));
    assert_eq!(harness.request_ok("POST /v1/steps/end", "")["passed"], true);
}

#[test]
fn load_continues_between_requests() {
    let harness = Harness::start();
    let started = harness.request_ok("POST /v1/steps", "producer p acks=1\nload p to=orders-0 every=5ms");
    assert_eq!(started["passed"], true, "{started}");
    let end = || harness.request_ok("GET /v1/topics/orders/partitions/0", "")["high_watermark"].as_i64();
    let progress = wait_until(TIMEOUT, || end().filter(|end| *end >= 10));
    assert!(progress.is_some(), "the load is stuck at {:?}", end());
    let ended = harness.request_ok("POST /v1/steps", "end-load p\nexpect { load p at-least=10 failed=0; }");
    assert_eq!(ended["passed"], true, "{ended}");
}

#[test]
fn operations_that_require_klamm_brokers_are_rejected() {
    let harness = Harness::start();
    for request in ["POST /v1/nodes/1/crash", "POST /v1/clock/pause", "GET /v1/groups"] {
        let (status, rejected) = harness.send(request, "");
        let path = request.split("/1/").next().unwrap();
        let message = rejected["message"].as_str().unwrap();
        assert_eq!((status, &rejected["error"]), (409, &json!("NEEDS_KLAMM")), "{rejected}");
        assert!(message.starts_with(path) && message.contains("requires klamm's own brokers"), "{message}");
    }
    for (step, word) in [("crash 1", "crash"), ("power-loss 1", "power-loss"), ("disk 1 full=#true", "disk")]
    {
        let (status, rejected) = harness.send("POST /v1/steps", step);
        let message = rejected["message"].as_str().unwrap();
        assert_eq!((status, &rejected["error"]), (422, &json!("INVALID_STEPS")), "{rejected}");
        assert!(message.contains(&format!("`{word}` needs more than client requests")), "{message}");
        assert!(message.contains("fault, cut, delay-link, reset"), "{message}");
    }
    let (status, rejected) = harness.send("POST /v1/faults", "cut 1 2");
    assert_eq!(status, 409, "{rejected}");
    assert!(rejected["message"].as_str().unwrap().contains("does not pass through this proxy"), "{rejected}");
}

/// Asserts that a value has all of its schema's required fields and no undocumented ones.
fn assert_matches_schema(schema: &Value, all: &Value, value: &Value, place: &str) {
    if let Some(name) = schema["$ref"].as_str() {
        return assert_matches_schema(&all[name.rsplit('/').next().unwrap()], all, value, place);
    }
    if let Some(items) = schema.get("items") {
        for item in value.as_array().unwrap_or_else(|| panic!("{place} is not an array")) {
            assert_matches_schema(items, all, item, place);
        }
    }
    let Some(properties) = schema["properties"].as_object() else { return };
    let object = value.as_object().unwrap_or_else(|| panic!("{place} is not an object: {value}"));
    for name in object.keys() {
        assert!(properties.contains_key(name), "{place}.{name} is not described");
    }
    for name in schema["required"].as_array().into_iter().flatten() {
        let name = name.as_str().unwrap();
        let field = object.get(name).unwrap_or_else(|| panic!("{place}.{name} is missing"));
        assert_matches_schema(&properties[name], all, field, &format!("{place}.{name}"));
    }
}

#[test]
fn responses_match_openapi_document() {
    let (harness, api) = (Harness::start(), klamm_http::openapi());
    harness.request_ok("POST /v1/faults", "fault Produce do=drop as=f");
    for (path, url) in [
        ("/v1/cluster", "/v1/cluster"),
        ("/v1/nodes", "/v1/nodes"),
        ("/v1/nodes/{node}", "/v1/nodes/1"),
        ("/v1/topics", "/v1/topics"),
        ("/v1/topics/{topic}", "/v1/topics/orders"),
        ("/v1/topics/{topic}/partitions/{partition}", "/v1/topics/orders/partitions/0"),
        ("/v1/faults", "/v1/faults"),
    ] {
        let response = harness.request_ok(&format!("GET {url}"), "");
        let content = &api["paths"][path]["get"]["responses"]["200"]["content"]["application/json"];
        assert!(content["schema"].is_object(), "{path} is not described");
        assert_matches_schema(&content["schema"], &api["components"]["schemas"], &response, path);
    }
}
