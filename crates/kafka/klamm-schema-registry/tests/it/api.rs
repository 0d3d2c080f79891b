//! Behaviour of the REST API that the observed exchanges do not cover.

use klamm_schema_registry::framing::{self, SchemaId};
use klamm_schema_registry::schema::limits::{MAX_REFERENCE_DEPTH, MAX_REFERENCES, MAX_SCHEMA_BYTES};
use klamm_schema_registry::{MAX_REQUEST_BYTES, MAX_SUBJECT_BYTES, Registry, Request};
use proptest::prelude::*;
use proptest::sample::select;
use serde_json::{Value, json};

use crate::harness::{Harness, assert_error, rebuild};

fn record(name: &str, fields: &Value) -> Value {
    json!({"schema": json!({"type": "record", "name": name, "fields": fields}).to_string()})
}

/// Returns a record with a field for version 1 of each of the subjects, whose types they name.
fn referring(name: &str, subjects: &[&str]) -> Value {
    let mut body = record(name, &subjects.iter().map(|it| json!({"name": it, "type": it})).collect());
    body["references"] = subjects.iter().map(|it| json!({"name": it, "subject": it, "version": 1})).collect();
    body
}

/// Returns a schema of each format whose field `n` has the type at `index`: none, a narrow one, a
/// wider one, and one that is unrelated to both.
fn with_field(kind: &str, index: usize) -> Value {
    let schema = match (kind, index) {
        ("AVRO", 0) => return record("R", &json!([])),
        ("AVRO", _) => {
            let (name, default) = &[("int", json!(0)), ("long", json!(0)), ("string", json!(""))][index - 1];
            return record("R", &json!([{"name": "n", "type": name, "default": default}]));
        }
        ("PROTOBUF", _) => {
            let field = ["", "int32 n = 1;", "int64 n = 1;", "string n = 1;"][index];
            format!("syntax = \"proto3\"; message R {{ {field} }}")
        }
        (_, 0) => json!({"type": "object"}).to_string(),
        _ => {
            let name = ["integer", "number", "string"][index - 1];
            json!({"type": "object", "properties": {"n": {"type": name}}}).to_string()
        }
    };
    json!({"schemaType": kind, "schema": schema})
}

#[test]
fn each_level_checks_its_directions_and_versions() {
    const LEVELS: [&str; 7] = [
        "NONE",
        "BACKWARD",
        "BACKWARD_TRANSITIVE",
        "FORWARD",
        "FORWARD_TRANSITIVE",
        "FULL",
        "FULL_TRANSITIVE",
    ];
    // The history, the new schema, and whether each level accepts it.
    let cases: [(&str, &[usize], usize, [u8; 7]); 10] = [
        ("AVRO", &[1], 2, [1, 1, 1, 0, 0, 0, 0]),
        ("AVRO", &[2], 1, [1, 0, 0, 1, 1, 0, 0]),
        ("AVRO", &[1, 0], 3, [1, 1, 0, 1, 0, 1, 0]),
        ("PROTOBUF", &[1], 2, [1, 1, 1, 1, 1, 1, 1]),
        ("PROTOBUF", &[1], 3, [1, 0, 0, 0, 0, 0, 0]),
        ("PROTOBUF", &[1, 0], 3, [1, 1, 0, 1, 0, 1, 0]),
        ("JSON", &[1], 2, [1, 1, 1, 0, 0, 0, 0]),
        ("JSON", &[2], 1, [1, 0, 0, 1, 1, 0, 0]),
        ("JSON", &[3, 1], 2, [1, 1, 0, 0, 0, 0, 0]),
        ("JSON", &[3, 2], 1, [1, 0, 0, 1, 0, 0, 0]),
    ];
    for (kind, history, new, expected) in cases {
        let accepted = LEVELS.map(|level| {
            let mut harness = Harness::default();
            harness.send("PUT /config", &json!({"compatibility": "NONE"}));
            for &index in history {
                assert!(harness.register("s", &with_field(kind, index))["id"].is_number());
            }
            harness.send("PUT /config", &json!({"compatibility": level}));
            let tested = harness.send("POST /compatibility/subjects/s/versions", &with_field(kind, new));
            let accepted = harness.register("s", &with_field(kind, new))["error_code"] != 40901;
            assert_eq!(tested["is_compatible"], accepted);
            u8::from(accepted)
        });
        assert_eq!(accepted, expected, "{kind}: {new} after {history:?}");
    }
}

#[test]
fn rejection_names_the_level_the_version_the_rule_and_the_path() {
    let mut harness = Harness::default();
    harness.register("orders", &record("Order", &json!([])));
    let new = record("Order", &json!([{"name": "total", "type": "long"}]));
    let rejected = harness.register("orders", &new);
    for part in ["\"orders\"", "level BACKWARD", "version 1 (writer)", "MISSING_DEFAULT", "total"] {
        assert_error(&rejected, 40901, part);
    }
    let tested = harness.send("POST /compatibility/subjects/orders/versions/1?verbose=True", &new);
    assert_error(&rejected, 40901, tested["messages"][0].as_str().unwrap());
}

#[test]
fn unsupported_features_are_named() {
    let mut harness = Harness::default();
    let encrypted = json!({"schema": "\"int\"", "ruleSet": {"encodingRules": [{"type": "ENCRYPT_PAYLOAD"}]}});
    assert_error(&harness.register("s", &encrypted), 42205, "data contracts");
    assert_error(&harness.call("GET /dek-registry/v1/keks/k"), 42205, "field encryption");
    assert_error(&harness.call("GET /exporters"), 42205, "exporters");
    assert_error(&harness.call("POST /subjects/s/versions/1/tags"), 42205, "schema tags");
    assert_error(&harness.send("PUT /config", &json!({"validateFields": true})), 42205, "validateFields");
    let empty = json!({"schema": "\"int\"", "ruleSet": {"domainRules": []}, "metadata": {"tags": null}});
    assert_eq!(harness.register("s", &empty)["id"], 1);
}

#[test]
fn lenient_accept_headers_and_byte_order_marks_are_accepted() {
    let body = "\u{feff}{\"compatibility\": \"NONE\"}";
    let utf16: Vec<u8> = body.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for (accept, body) in [("*", body.as_bytes()), ("text/html, */x; q=.2", &utf16)] {
        let request = Request::new("PUT", "/config").with_header("accept", accept).with_body(body);
        assert_eq!(Harness::default().handle(&request).body, r#"{"compatibility":"NONE"}"#);
    }
}

#[test]
fn oversized_input_is_rejected_with_its_limit() {
    let mut harness = Harness::default();
    let body = vec![b' '; MAX_REQUEST_BYTES + 1];
    assert_eq!(harness.handle(&Request::new("POST", "/subjects/s/versions").with_body(&body)).status, 413);
    let long = json!({"schema": format!("\"{}\"", "a".repeat(MAX_SCHEMA_BYTES))});
    assert_error(&harness.register("s", &long), 42201, &MAX_SCHEMA_BYTES.to_string());
    let int = json!({"schema": "\"int\""});
    assert_error(&harness.register(&"s".repeat(MAX_SUBJECT_BYTES + 1), &int), 42208, "the limit is 1024");
    assert_error(&harness.register("a%0Ab", &int), 42208, "control character");
    assert_error(&harness.register("s", &referring("R", &["A"; MAX_REFERENCES + 1])), 42201, "the limit is");
    let nested = format!("{{\"ruleSet\": {}", "[".repeat(100_000));
    let nested = Request::new("POST", "/subjects/s/versions").with_body(nested.as_bytes());
    assert_eq!(harness.handle(&nested).status, 400);
}

/// Each schema refers to the two before it, so the number of paths grows exponentially.
#[test]
fn chain_of_references_is_limited() {
    let mut harness = Harness::default();
    let mut register = |index: usize| {
        let earlier = (index.saturating_sub(2)..index).map(|it| format!("s{it}"));
        let (refs, references): (Vec<_>, Vec<_>) =
            earlier.map(|it| (json!({"$ref": it}), json!({"name": it, "subject": it, "version": 1}))).unzip();
        let properties: Value = ["a", "b"].into_iter().zip(refs).collect();
        let schema = json!({"properties": properties});
        let body = json!({"schemaType": "JSON", "schema": schema.to_string(), "references": references});
        harness.register(&format!("s{index}"), &body)
    };
    (0..=MAX_REFERENCE_DEPTH).for_each(|index| assert_eq!(register(index)["id"], index + 1));
    assert_error(&register(MAX_REFERENCE_DEPTH + 1), 42201, "chain");
    harness.assert_recoverable();
}

#[test]
fn references_cannot_become_circular() {
    let mut harness = Harness::default();
    assert_error(&harness.register("A", &referring("A", &["A"])), 42201, "version 1 of subject 'A'");
    harness.register("A", &referring("A", &[]));
    harness.register("B", &referring("B", &["A"]));
    harness.send("PUT /mode?force=true", &json!({"mode": "IMPORT"}));
    let mut replacement = referring("C", &["B"]);
    (replacement["id"], replacement["version"]) = (json!(9), json!(1));
    assert_error(&harness.register("A", &replacement), 42206, "subject 'B'");
    assert_error(&harness.register("B", &replacement), 42201, "itself");
}

#[test]
fn soft_deleted_version_is_kept_while_another_one_refers_to_it() {
    let mut harness = Harness::default();
    harness.register("A", &referring("A", &[]));
    harness.register("B", &referring("B", &["A"]));
    harness.call("DELETE /subjects/B");
    harness.call("DELETE /subjects/A");
    assert_eq!(harness.register("A", &referring("A", &[]))["version"], 2);
    assert_eq!(harness.call("GET /subjects/A/versions?deleted=true"), json!([1, 2]));
    harness.assert_recoverable();
}

#[test]
fn snapshot_does_not_reuse_the_id_of_a_deleted_schema() {
    let mut harness = Harness::default();
    harness.register("s", &json!({"schema": "\"int\""}));
    harness.call("DELETE /subjects/s");
    harness.call("DELETE /subjects/s?permanent=true");
    harness.registry = rebuild(harness.registry.snapshot());
    assert_eq!(harness.register("s", &json!({"schema": "\"long\""}))["id"], 2);
}

#[test]
fn ids_end_at_the_highest_that_clients_can_store() {
    let mut harness = Harness::default();
    harness.send("PUT /mode/old", &json!({"mode": "IMPORT"}));
    harness.register("old", &json!({"schema": "\"int\"", "id": i32::MAX}));
    assert_error(&harness.register("new", &json!({"schema": "\"long\""})), 42205, "no id after 2147483647");
}

#[test]
fn configured_metadata_does_not_hide_a_schema_from_serializers() {
    let mut harness = Harness::default();
    let config = json!({
        "defaultMetadata": {"properties": {"team": "a", "tier": "1"}},
        "overrideMetadata": {"properties": {"tier": "2"}},
    });
    harness.send("PUT /config", &config);
    let int = json!({"schema": "\"int\""});
    let registered = harness.register("s", &json!({"schema": "\"int\"", "version": 1}));
    assert_eq!(
        registered["metadata"]["properties"],
        json!({"confluent:version": "1", "team": "a", "tier": "2"})
    );
    assert_eq!(harness.register("s", &int)["version"], 1);
    assert_eq!(harness.send("POST /subjects/s", &int)["version"], 1);
    assert_eq!(harness.register("s", &json!({"schema": "\"long\""}))["version"], 2);
}

#[test]
fn cascading_deletion_removes_a_strongly_associated_subject() {
    let mut harness = Harness::default();
    harness.register("s", &json!({"schema": "\"int\""}));
    let associations = json!([{"subject": "s", "lifecycle": "STRONG"}]);
    let body = json!({
        "resourceName": "t", "resourceNamespace": "c", "resourceId": "r", "associations": associations,
    });
    harness.send("POST /associations", &body);
    assert_eq!(harness.call("GET /associations/resources/c/t")[0]["subject"], "s");
    assert_eq!(harness.call("GET /associations/resources/other/t"), json!([]));
    harness.call("DELETE /associations/resources/r?cascadeLifecycle=True");
    assert_eq!(harness.call("GET /subjects?deleted=true"), json!([]));
    harness.assert_recoverable();
}

#[test]
fn records_are_decoded_by_id_and_by_guid() {
    let mut harness = Harness::default();
    harness.register("t-value", &record("R", &json!([{"name": "n", "type": "int"}])));
    harness.register(":.other:t-value", &json!({"schema": "\"string\""}));
    let registry = &harness.registry;
    let version = registry.by_subject("t-value", None).unwrap();
    let data = registry.schema(&version).unwrap().encode(&json!({"n": 3}), None).unwrap();
    let decoded = registry.decode(&framing::frame(1, &data), None, None).unwrap().unwrap();
    assert_eq!((decoded.value, decoded.schema.subject.as_str()), (json!({"n": 3}), "t-value"));

    let guid = u128::from_str_radix(&version.guid.replace('-', ""), 16).unwrap().to_be_bytes();
    let header = [&[1], &guid[..]].concat();
    assert_eq!(registry.decode(&data, Some(&header), None).unwrap().unwrap().value, json!({"n": 3}));
    assert_eq!(registry.by_id(SchemaId::Id(1), Some(":.other:t-value")).unwrap().text, "\"string\"");

    assert!(registry.decode(b"plain", None, None).is_none());
    assert_eq!(registry.decode(&framing::frame(7, &data), None, None).unwrap().unwrap_err().code(), 40403);
    let truncated = registry.decode(&framing::frame(1, &[]), None, None).unwrap().unwrap_err();
    assert!(truncated.to_string().contains("does not match schema 1"), "{truncated}");
}

/// Data directories and recordings contain these entries, so their format must not change.
#[test]
fn journal_format_is_stable() {
    let journal = json!([
        {"change": "create_context", "context": ".", "max_id": 4},
        {"change": "register", "subject": "s", "version": 1, "id": 3, "timestamp_ms": 5,
         "content": {"schemaType": "AVRO", "schema": "\"int\""}},
        {"change": "soft_delete", "subject": "s", "version": 1},
        {"change": "set_config", "scope": "", "config": {"compatibilityLevel": "FULL"}},
        {"change": "set_mode", "scope": ":.test:", "mode": "READONLY"},
    ]);
    let changes: Vec<_> = serde_json::from_value(journal.clone()).unwrap();
    assert_eq!(json!(rebuild(changes.clone()).snapshot()), journal);
    let error = Registry::new().apply(&changes[2]).unwrap_err();
    assert!(error.to_string().contains("soft-deleted s version 1"), "{error}");
}

fn any_request() -> impl Strategy<Value = (String, Value)> {
    let lines = vec![
        "POST /subjects/{}/versions",
        "POST /subjects/{}/versions?normalize=true",
        "POST /contexts/.c/subjects/{}/versions",
        "POST /subjects/{}?deleted=true",
        "POST /compatibility/subjects/{}/versions",
        "DELETE /subjects/{}",
        "DELETE /subjects/{}?permanent=true",
        "DELETE /subjects/{}/versions/1",
        "DELETE /subjects/{}/versions/latest?permanent=true",
        "DELETE /contexts/{}",
        "PUT /config/{}",
        "PUT /mode/{}?force=true",
        "DELETE /mode/{}",
        "GET /schemas?subjectPrefix={}&latestOnly=true&format=resolved",
    ];
    let subject =
        prop_oneof![8 => select(vec!["A", "B", ":.c:A"]).prop_map(str::to_owned), 1 => "[:.cA*%/é]{0,5}"];
    let schema = (select(vec!["A", "B"]), select(vec![&[][..], &[], &["A"], &["B"]]));
    let number = || select(vec![Value::Null, Value::Null, Value::Null, json!(-1), json!(1), json!(2)]);
    let settings = (select(vec!["IMPORT", "READWRITE", "READONLY"]), select(vec!["", "A", ":.c:A"]));
    (select(lines), subject, schema, number(), number(), settings).prop_map(
        |(line, subject, (name, targets), id, version, (mode, alias))| {
            let mut body = referring(name, targets);
            (body["id"], body["version"], body["compatibility"]) = (id, version, json!("NONE"));
            (body["mode"], body["alias"]) = (json!(mode), json!(alias));
            (line.replace("{}", &subject), body)
        },
    )
}

proptest! {
    #[test]
    fn any_requests_leave_a_recoverable_state(requests in prop::collection::vec(any_request(), 0..60)) {
        let mut harness = Harness::default();
        for (line, body) in requests {
            let response = harness.send(&line, &body);
            prop_assert_ne!(&response["error_code"], 50001);
        }
        harness.assert_recoverable();
        let restarted = rebuild(harness.registry.snapshot());
        for version in restarted.versions() {
            let schema = restarted.schema(&version).unwrap();
            prop_assert_eq!(schema.text(), version.text);
        }
    }
}

#[test]
fn schemas_and_referrers_are_limited_to_1000_per_page() {
    let mut harness = Harness::default();
    harness.register("base", &record("base", &json!([])));
    for index in 0..1_001 {
        harness.register(&format!("s{index}"), &referring(&format!("R{index}"), &["base"]));
    }
    for (path, count) in [
        ("/schemas", 1_000),
        ("/schemas?limit=5000", 1_000),
        ("/schemas?offset=1000", 2),
        ("/subjects/base/versions/1/referencedby", 1_000),
        ("/subjects", 1_002),
    ] {
        assert_eq!(harness.call(&format!("GET {path}")).as_array().unwrap().len(), count, "{path}");
    }
}

#[test]
fn edge_cases_match_confluents_registry() {
    let mut harness = Harness::default();
    let registered = harness
        .register("s", &json!({"schema": "\"int\"", "metadata": {"properties": {"confluent:version": "7"}}}));
    assert_eq!(registered["metadata"]["properties"]["confluent:version"], "1");
    assert_eq!(harness.call("GET /subjects?limit=0"), json!(["s"]));
    assert_eq!(
        harness.send("POST /subjects/s", &json!({"schema": "\"long\""}))["message"],
        "Schema not found"
    );
}

#[test]
fn stored_schema_needs_little_more_memory_than_its_text() {
    let fields = || (0..20).map(|index| format!("field{index}"));
    let avro = json!({"type": "record", "name": "R", "fields": Vec::from_iter(fields().map(|name| json!({"name": name, "type": "string"})))});
    let json = json!({"properties": serde_json::Map::from_iter(fields().map(|name| (name, json!({"type": "string"}))))});
    let protobuf =
        String::from_iter(fields().zip(1..).map(|(name, number)| format!("string {name} = {number};")));
    for (kind, text) in [
        ("AVRO", avro.to_string()),
        ("JSON", json.to_string()),
        ("PROTOBUF", format!("syntax = 'proto3'; message R {{ {protobuf} }}")),
    ] {
        let mut registry = klamm_schema_registry::Registry::new();
        let mut register = |index: usize| {
            let body =
                json!({"schemaType": kind, "schema": text.replace("field0", &format!("first{index}"))})
                    .to_string();
            let path = format!("/subjects/s{index}/versions");
            assert_eq!(
                registry.handle(&Request::new("POST", &path).with_body(body.as_bytes()), 0).status,
                200
            );
        };
        register(0);
        let bytes = allocation_counter::measure(|| (1..=50).for_each(register)).bytes_current / 50;
        assert!(bytes < 3000, "{kind}: {bytes} bytes for a text of {}", text.len());
    }
}
