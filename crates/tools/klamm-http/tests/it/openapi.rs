//! Tests that the OpenAPI description is complete and covers every scenario keyword.

use klamm_http::openapi;
use klamm_scenario::syntax::grammar::{Scope, keywords};
use serde_json::Value;

/// Visits every JSON value with its JSON pointer.
fn walk<'a>(at: &str, value: &'a Value, visit: &mut impl FnMut(&str, &'a Value)) {
    visit(at, value);
    match value {
        Value::Object(fields) => {
            fields.iter().for_each(|(name, value)| walk(&format!("{at}/{name}"), value, visit))
        }
        Value::Array(items) => {
            items.iter().enumerate().for_each(|(index, value)| walk(&format!("{at}/{index}"), value, visit));
        }
        _ => {}
    }
}

#[test]
fn every_ref_resolves() {
    let description = openapi();
    let mut count = 0;
    walk("#", &description, &mut |at, value| {
        if let Some(target) = value.get("$ref").and_then(Value::as_str) {
            count += 1;
            let pointer = target.strip_prefix('#').unwrap();
            assert!(description.pointer(pointer).is_some(), "{at} refers to missing {target}");
        }
    });
    assert!(count > 500, "{count}");
}

#[test]
fn every_step_keyword_has_a_schema() {
    let description = openapi();
    let schemas = description["components"]["schemas"].as_object().unwrap();
    for word in keywords().filter(|word| word.scope == Scope::Step && word.is_live()) {
        // An expectation may have the same keyword as a step.
        let mut named =
            schemas.values().filter(|schema| schema["properties"]["keyword"]["const"] == word.name);
        let has_doc = |schema: &Value| schema["description"].as_str().unwrap().starts_with(word.doc);
        assert!(named.any(has_doc), "{} is not described", word.name);
    }
    let crash = &schemas["CrashStep"];
    assert_eq!(crash["required"], serde_json::json!(["keyword", "args"]));
    let fault = &schemas["FaultStep"]["properties"]["props"];
    assert_eq!(fault["properties"]["delay"]["description"], "delay the request by this duration");
    assert_eq!(fault["additionalProperties"], false);
}

#[test]
fn every_operation_and_parameter_has_a_description() {
    let description = openapi();
    for (path, methods) in description["paths"].as_object().unwrap() {
        for (method, operation) in methods.as_object().unwrap() {
            let is_non_empty = |value: &Value| value.as_str().is_some_and(|text| !text.is_empty());
            assert!(
                is_non_empty(&operation["summary"]) && is_non_empty(&operation["operationId"]),
                "{method} {path}"
            );
            for parameter in operation["parameters"].as_array().unwrap() {
                assert!(is_non_empty(&parameter["description"]), "{method} {path}: {parameter}");
            }
        }
    }
}
