//! Tests the control API of a proxy in front of an external cluster.

use std::io::{Read as _, Write as _};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::sync::Arc;

use klamm::blocking::Cluster;
use klamm_control::ControlServer;
use klamm_tests::{PATIENCE, wait_until};
use serde_json::{Value, json};

use super::client::begin;

/// A cluster, its proxy and the proxy's control API.
struct Stage {
    _cluster: Cluster,
    proxy: Arc<klamm_proxy::Proxy>,
    control: ControlServer,
}

impl Stage {
    fn begin() -> Self {
        let (cluster, proxy) = begin();
        let proxy = Arc::new(proxy);
        let control = ControlServer::open_for_proxy(TcpListener::bind("127.0.0.1:0").unwrap(), proxy.clone()).unwrap();
        Self { _cluster: cluster, proxy, control }
    }

    fn ask(&self, request: &str, body: &str) -> (u16, Value) {
        ask(self.control.address(), request, body)
    }

    /// Sends a request, asserts status 200 and returns the body.
    fn done(&self, request: &str, body: &str) -> Value {
        let (status, answer) = self.ask(request, body);
        assert_eq!(status, 200, "{request} {body}: {answer}");
        answer
    }
}

/// Sends a request such as `GET /v1/cluster`. A body that starts with a brace is sent as JSON.
fn ask(address: SocketAddr, request: &str, body: &str) -> (u16, Value) {
    let kind = if body.starts_with('{') { "application/json" } else { "text/plain" };
    let mut stream = TcpStream::connect(address).unwrap();
    write!(
        stream,
        "{request} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\nContent-Type: {kind}\r\nContent-Length: {}\r\n\r\n{body}",
        body.len()
    )
    .unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    let (head, body) = answer.split_once("\r\n\r\n").unwrap();
    let status = head.split(' ').nth(1).unwrap().parse().unwrap();
    (status, serde_json::from_str(body).unwrap())
}

#[test]
fn the_same_requests_show_and_change_topics() {
    let stage = Stage::begin();
    let cluster = stage.done("GET /v1/cluster", "");
    assert_eq!(cluster["bootstrap_servers"], stage.proxy.bootstrap_servers());
    assert_eq!(cluster["nodes"].as_array().unwrap().len(), 3);
    let made =
        stage.done("POST /v1/topics", r#"{"name": "payments", "partitions": 2, "replication_factor": 3}"#);
    assert_eq!(made["partitions"].as_array().unwrap().len(), 2);
    let partition = stage.done("GET /v1/topics/payments/partitions/1", "");
    assert_eq!((&partition["partition"], &partition["high_watermark"]), (&json!(1), &json!(0)));
    assert_eq!(partition["isr"].as_array().unwrap().len(), 3);
    let (status, again) = stage.ask("POST /v1/topics", r#"{"name": "payments"}"#);
    assert_eq!((status, &again["error"]), (409, &json!("TOPIC_ALREADY_EXISTS")));
    stage.done("DELETE /v1/topics/payments", "");
    let (status, gone) = stage.ask("GET /v1/topics/payments", "");
    assert_eq!((status, &gone["error"]), (404, &json!("UNKNOWN_TOPIC_OR_PARTITION")));
}

#[test]
fn steps_are_taken_through_the_proxy_and_meet_its_faults() {
    let stage = Stage::begin();
    let made =
        stage.done("POST /v1/faults", "fault Produce topic=orders nth=2 answer=NOT_ENOUGH_REPLICAS as=few");
    assert_eq!((&made[0]["armed"], &made[0]["fired"]), (&json!(true), &json!(0)));
    let steps = "producer p acks=1\nproduce p a to=orders-0\nproduce p b to=orders-0 error=NOT_ENOUGH_REPLICAS\n\
                 await-fired few\nexpect { fired few }\nexpect { partition orders-0 leader=1 }";
    let leader = stage.done("GET /v1/topics/orders/partitions/0", "")["leader"].to_string();
    let played = stage.done("POST /v1/steps", &steps.replace("leader=1", &format!("leader={leader}")));
    assert_eq!(played["held"], true, "{played}");
    assert_eq!(stage.done(&format!("GET /v1/faults/{}", made[0]["id"]), "")["fired"], 1);
    assert_eq!(stage.done("GET /v1/topics/orders/partitions/0", "")["high_watermark"], 1);

    let cut =
        stage.done("POST /v1/steps", "cut clients 2 as=apart\ndelay-link clients 3 latency=5ms\nheal apart");
    assert_eq!(cut["held"], true, "{cut}");
    let ended = stage.done("POST /v1/steps/end", "");
    assert_eq!(ended["held"], false, "two faults never fired: {ended}");
    assert!(ended["message"].as_str().unwrap().contains("apart"), "{ended}");
    assert!(stage.proxy.faults().iter().all(|fault| !fault.armed));
    assert_eq!(stage.done("POST /v1/steps/end", "")["held"], true);
}

#[test]
fn a_load_goes_on_between_two_requests() {
    let stage = Stage::begin();
    let begun = stage.done("POST /v1/steps", "producer p acks=1\nload p to=orders-0 every=5ms");
    assert_eq!(begun["held"], true, "{begun}");
    let end = || stage.done("GET /v1/topics/orders/partitions/0", "")["high_watermark"].as_i64();
    let flows = wait_until(PATIENCE, || end().filter(|end| *end >= 10));
    assert!(flows.is_some(), "the load is stuck at {:?}", end());
    let ended = stage.done("POST /v1/steps", "end-load p\nexpect { load p at-least=10 failed=0; }");
    assert_eq!(ended["held"], true, "{ended}");
}

#[test]
fn what_needs_klamms_own_brokers_is_refused_by_name() {
    let stage = Stage::begin();
    for request in ["POST /v1/nodes/1/crash", "POST /v1/clock/pause", "GET /v1/groups"] {
        let (status, refused) = stage.ask(request, "");
        let path = request.split("/1/").next().unwrap();
        let said = refused["message"].as_str().unwrap();
        assert_eq!((status, &refused["error"]), (409, &json!("NEEDS_KLAMM")), "{refused}");
        assert!(said.starts_with(path) && said.contains("requires klamm's own brokers"), "{said}");
    }
    for (step, word) in [("crash 1", "crash"), ("power-loss 1", "power-loss"), ("disk 1 full=#true", "disk")]
    {
        let (status, refused) = stage.ask("POST /v1/steps", step);
        let said = refused["message"].as_str().unwrap();
        assert_eq!((status, &refused["error"]), (422, &json!("INVALID_STEPS")), "{refused}");
        assert!(said.contains(&format!("`{word}` needs more than client requests")), "{said}");
        assert!(said.contains("fault, cut, delay-link, reset"), "{said}");
    }
    let (status, refused) = stage.ask("POST /v1/faults", "cut 1 2");
    assert_eq!(status, 409, "{refused}");
    assert!(refused["message"].as_str().unwrap().contains("does not pass through this proxy"), "{refused}");
}

/// Asserts that a value has all of its schema's required fields and no undocumented ones.
fn fits(schema: &Value, all: &Value, value: &Value, place: &str) {
    if let Some(name) = schema["$ref"].as_str() {
        return fits(&all[name.rsplit('/').next().unwrap()], all, value, place);
    }
    if let Some(items) = schema.get("items") {
        for item in value.as_array().unwrap_or_else(|| panic!("{place} is not an array")) {
            fits(items, all, item, place);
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
        fits(&properties[name], all, field, &format!("{place}.{name}"));
    }
}

#[test]
fn answers_are_those_that_the_description_promises() {
    let (stage, api) = (Stage::begin(), klamm_control::openapi());
    stage.done("POST /v1/faults", "fault Produce do=drop as=f");
    for (path, asked) in [
        ("/v1/cluster", "/v1/cluster"),
        ("/v1/nodes", "/v1/nodes"),
        ("/v1/nodes/{node}", "/v1/nodes/1"),
        ("/v1/topics", "/v1/topics"),
        ("/v1/topics/{topic}", "/v1/topics/orders"),
        ("/v1/topics/{topic}/partitions/{partition}", "/v1/topics/orders/partitions/0"),
        ("/v1/faults", "/v1/faults"),
    ] {
        let answer = stage.done(&format!("GET {asked}"), "");
        let content = &api["paths"][path]["get"]["responses"]["200"]["content"]["application/json"];
        assert!(content["schema"].is_object(), "{path} is not described");
        fits(&content["schema"], &api["components"]["schemas"], &answer, path);
    }
}
