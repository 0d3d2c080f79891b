//! Tests the subjects, and records that are decoded and encoded with the Schema Registry.

use std::net::SocketAddr;

use klamm_schema_registry::Request;
use klamm_server::{SchemaRegistrySettings, Server, ServerSettings, TopicSpec};
use serde_json::{Value, json};

use crate::lifecycle::{open_with, request_json};
use crate::search::post;

fn settings(has_registry: bool) -> ServerSettings {
    ServerSettings {
        topics: vec![TopicSpec::new("t", 1, 1)],
        schema_registry: has_registry.then(SchemaRegistrySettings::default),
        ..ServerSettings::default()
    }
}

fn register(server: &Server, subject: &str, kind: &str, schema: &Value) {
    let body = json!({ "schemaType": kind, "schema": schema.to_string() }).to_string();
    let path = format!("/subjects/{subject}/versions");
    let response =
        server.schema_registry().unwrap().handle(&Request::new("POST", &path).with_body(body.as_bytes()));
    assert_eq!(response.status, 200, "{}", response.body);
}

fn rejection(at: SocketAddr, record: &Value) -> (u16, String) {
    let (status, response) = request_json(at, "POST /v1/topics/t/records", &record.to_string());
    (status, response["message"].as_str().unwrap_or_default().to_owned())
}

#[test]
fn search_matches_decoded_keys_and_values() {
    let (control, server) = open_with(settings(true));
    let at = control.address();
    let overview = request_json(at, "GET /v1/overview", "").1;
    assert_eq!(overview["cluster"]["schema_registry"], server.schema_registry_url().unwrap());
    register(&server, "t-key", "JSON", &json!({ "type": ["integer", "string"] }));
    register(&server, "t-value", "AVRO", &json!({ "type": "enum", "name": "S", "symbols": ["NEW", "PAID"] }));
    for (key, value) in [("7", r#""NEW""#), (r#""a""#, r#""PAID""#)] {
        let (key_schema, value_schema) = (json!({ "subject": "t-key" }), json!({ "subject": "t-value" }));
        let record =
            json!({ "key": key, "key_schema": key_schema, "value": value, "value_schema": value_schema });
        post(at, "/v1/topics/t/records", &record);
    }
    let values = |search: Value| {
        let page = post(at, "/v1/topics/t/search", &search);
        Vec::from_iter(page["records"].as_array().unwrap().iter().map(|record| record["value"].clone()))
    };
    let (new, paid) = (["\0\0\0\0\u{2}\0"], ["\0\0\0\0\u{2}\u{2}"]);
    assert_eq!(values(json!({ "contains": "PAID" })), paid);
    assert_eq!(values(json!({ "key": "7" })), new);
    assert_eq!(values(json!({ "key": "a" })), paid);
    assert_eq!(values(json!({ "key": r#""a""# })), paid);
    assert!(values(json!({ "key": "7", "contains": "PAID" })).is_empty());

    let truncated = &post(at, "/v1/topics/t/search", &json!({ "truncate": 3 }))["records"][0];
    assert_eq!(truncated["value_decoded"]["json"], r#""PA"#);
}

#[test]
fn a_record_that_cannot_be_encoded_is_rejected_with_the_reason() {
    let (control, server) = open_with(settings(true));
    let at = control.address();
    register(&server, "t-value", "JSON", &json!({ "items": { "type": "integer" } }));
    for (value, subject, expected) in [
        ("[1.5]", "t-value", "the value does not match schema 1 of t-value: the document does not match"),
        ("[1", "t-value", "the value is not valid JSON"),
        ("[1]", "other", "subject other: "),
    ] {
        let (status, message) =
            rejection(at, &json!({ "value": value, "value_schema": { "subject": subject } }));
        assert!(
            status == 400 && message.starts_with(&format!("cannot produce to t: {expected}")),
            "{status} {message}"
        );
    }
    let (status, message) = rejection(at, &json!({ "key_schema": { "subject": "t-value" } }));
    assert!(status == 400 && message.starts_with("key_schema is set, but key is not"), "{status} {message}");
    assert_eq!(post(at, "/v1/topics/t/search", &json!({}))["records"], json!([]));
    assert_eq!(request_json(at, "GET /v1/subjects/other", "").0, 404);
}

#[test]
fn a_cluster_without_a_registry_decodes_nothing() {
    let (control, _server) = open_with(settings(false));
    let at = control.address();
    assert_eq!(request_json(at, "GET /v1/subjects", "").1["total"], 0);
    let (status, message) = rejection(at, &json!({ "value": "1", "value_schema": { "subject": "t-value" } }));
    assert!(status == 409 && message.contains("--schema-registry"), "{status} {message}");
    post(at, "/v1/topics/t/records", &json!({ "value_base64": "AAAAAAEC" }));
    assert_eq!(post(at, "/v1/topics/t/search", &json!({}))["records"][0]["value_decoded"], Value::Null);
}
