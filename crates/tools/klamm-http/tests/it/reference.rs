//! Generates the endpoint table of `docs/reference/control-api.md` from the OpenAPI description.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::PathBuf;

use klamm_http::openapi;
use serde_json::Value;

const MARKER: &str = "<!-- requests: generated; regenerate with KLAMM_WRITE_DOCS=1 -->\n";

/// Returns an object's fields sorted by name, so that the output does not depend on the JSON map's
/// order.
fn sorted(object: &Value) -> BTreeMap<&str, &Value> {
    object.as_object().unwrap().iter().map(|(name, value)| (name.as_str(), value)).collect()
}

/// Lists the fields of a request's body or query. Optional fields have a question mark.
fn fields(description: &Value, operation: &Value) -> String {
    let mut fields = Vec::new();
    let schema = &operation["requestBody"]["content"]["application/json"]["schema"];
    if let Some(name) = schema["$ref"].as_str().and_then(|path| path.rsplit('/').next()) {
        let schema = &description["components"]["schemas"][name];
        let required = schema["required"].as_array().cloned().unwrap_or_default();
        for name in sorted(&schema["properties"]).keys() {
            let mark = if required.contains(&(*name).into()) { "" } else { "?" };
            fields.push(format!("`{name}{mark}`"));
        }
    }
    let query = operation["parameters"].as_array().unwrap().iter().filter(|of| of["in"] == "query");
    fields.extend(query.map(|parameter| format!("`?{}=`", parameter["name"].as_str().unwrap())));
    fields.join(" ")
}

fn requests() -> String {
    let description = openapi();
    let mut out = String::from("\n| Request | Fields | Description |\n|---|---|---|\n");
    for (path, methods) in sorted(&description["paths"]) {
        for (method, operation) in sorted(methods) {
            let (method, fields) = (method.to_uppercase(), fields(&description, operation));
            let summary = operation["summary"].as_str().unwrap();
            let first_sentence = summary.split_inclusive(". ").next().unwrap().trim_end();
            let _ = writeln!(out, "| `{method} {path}` | {fields} | {first_sentence} |");
        }
    }
    out
}

#[test]
fn api_reference_matches_openapi_description() {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../../docs/reference/control-api.md");
    let text = std::fs::read_to_string(&path).unwrap();
    let (head, _) =
        text.split_once(MARKER).expect("the reference contains the marker for the generated endpoints");
    let expected = format!("{head}{MARKER}{}", requests());
    if std::env::var("KLAMM_WRITE_DOCS").is_ok() {
        std::fs::write(&path, &expected).unwrap();
    }
    assert!(
        text == expected || std::env::var("KLAMM_WRITE_DOCS").is_ok(),
        "docs/reference/control-api.md is out of date; run this test with KLAMM_WRITE_DOCS=1"
    );
}
