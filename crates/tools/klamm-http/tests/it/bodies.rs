//! Sends malformed and extreme request bodies, none of which may harm the server.

use klamm_http::openapi;
use proptest::prelude::*;
use proptest::sample::{Index, select};
use serde_json::{Map, Value, json};

use crate::lifecycle::{open, request_json};

#[test]
fn steps_with_thousands_of_errors_are_rejected() {
    let (control, _server) = open();
    let post = |body: &str| request_json(control.address(), "POST /v1/steps", body);
    for (unit, errors, message) in [
        ("}", 1, "unmatched `}`"),
        ("a {", 1, "blocks are nested too deeply"),
        ("/*", 1, "unclosed comment"),
        ("crash ]\n", 101, "invalid value"),
        ("crahs 1\n", 101, "unknown step `crahs`"),
    ] {
        let (status, response) = post(&unit.repeat(4_000));
        let found = response["errors"].as_array().unwrap();
        assert_eq!((status, found.len(), &found[0]["message"]), (422, errors, &message.into()), "{unit}");
    }
    let nested = |depth| {
        let open = r#"{"keyword": "at", "args": ["1s"], "block": ["#.repeat(depth);
        format!(r#"{{"steps": {open}{}}}"#, "]}".repeat(depth))
    };
    assert_eq!(post(&nested(40)).1["errors"][0]["message"], "blocks are nested too deeply");
    assert_eq!(post(&nested(4_000)).0, 400);
    assert_eq!(post("expect { partition t-0 leader-epoch=0; }").1["passed"], true);
    control.stop();
}

#[test]
fn names_declared_after_a_failed_step_do_not_exist() {
    let (control, _server) = open();
    let post = |body: &str| request_json(control.address(), "POST /v1/steps", body).1;
    assert_eq!(post("producer p\nexpect { partition t-0 log-end=9; }\nproducer q")["passed"], false);
    assert_eq!(post("produce p a")["passed"], true);
    assert_eq!(post("produce q a")["errors"][0]["message"], "unknown producer `q`");
    control.stop();
}

/// Returns the request line and the body's field names of each route that takes a body.
fn routes_with_bodies() -> Vec<(String, Vec<String>)> {
    let api = openapi();
    let route = |(path, methods): (&String, &Value)| {
        let schema = &methods["post"]["requestBody"]["content"]["application/json"]["schema"];
        let schema = schema["$ref"].as_str().and_then(|to| api.pointer(&to[1..])).unwrap_or(schema);
        let fields = schema["properties"].as_object()?.keys().cloned().collect();
        Some((format!("POST {path}"), fields))
    };
    api["paths"].as_object().unwrap().iter().filter_map(route).collect()
}

fn value() -> impl Strategy<Value = Value> {
    let extremes = json!([null, true, -1, 0, 1, 0.5, i64::MIN, u64::MAX, 1e308, "", "t", "1s", "\u{0}", "}"]);
    let leaf = prop_oneof![
        select(extremes.as_array().unwrap().clone()),
        "[a1 #\"=;(){}/*\\\\\n-]{1,4}".prop_map(|unit| unit.repeat(2_000).into()),
    ];
    leaf.prop_recursive(3, 8, 3, |inner| {
        let field = select(&["keyword", "args", "props", "block"][..]).prop_map(str::to_owned);
        prop_oneof![
            proptest::collection::vec(inner.clone(), 0..3).prop_map(Value::Array),
            proptest::collection::vec((field, inner), 0..3).prop_map(Value::from_iter),
        ]
    })
}

#[test]
fn arbitrary_bodies_never_cause_a_server_error() {
    let (control, server) = open();
    let routes = routes_with_bodies();
    assert!(routes.iter().any(|(line, fields)| line == "POST /v1/steps" && fields == &["steps"]));
    let entries = proptest::collection::vec((any::<Index>(), value()), 1..4);
    proptest!(|((line, fields) in select(routes), entries in entries, cut in prop::option::weighted(0.1, any::<Index>()))| {
        let entry = |(field, value): (Index, Value)| (field.get(&fields).clone(), value);
        let mut body = Value::Object(entries.into_iter().map(entry).collect::<Map<_, _>>()).to_string();
        if let Some(cut) = cut {
            body.truncate(cut.index(body.len()));
        }
        let response = klamm_tests::http::request(control.address(), &line, "", body.as_bytes()).unwrap();
        prop_assert!(response.status < 500, "{line}: {}", String::from_utf8_lossy(&response.body));
    });
    assert!(server.stop_reason().is_none());
    control.stop();
}
