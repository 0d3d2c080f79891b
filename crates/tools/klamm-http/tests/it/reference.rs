//! Generates the endpoint tables of `docs/reference/control-api.md` from the OpenAPI description.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::PathBuf;

use klamm_http::openapi;
use serde_json::Value;

const MARKER: &str = "<!-- requests: generated; regenerate with KLAMM_WRITE_DOCS=1 -->\n";

/// The section headings, by path prefix. All other paths go in the section "Cluster".
const SECTIONS: [(&str, &str); 17] = [
    ("Overview", "/v1/overview"),
    ("Nodes", "/v1/nodes"),
    ("Topics", "/v1/topics"),
    ("Groups", "/v1/groups"),
    ("Subjects", "/v1/subjects"),
    ("Metrics", "/metrics"),
    ("Metrics by name", "/v1/metrics"),
    ("Clock", "/v1/clock"),
    ("Steps", "/v1/steps"),
    ("Faults", "/v1/faults"),
    ("Client requests", "/v1/requests"),
    ("Exploration", "/v1/exploration"),
    ("Trace", "/v1/trace"),
    ("Why", "/v1/why"),
    ("Findings", "/v1/findings"),
    ("Recording", "/v1/recording"),
    ("Report", "/v1/report"),
];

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
    let mut out = String::new();
    let of = |path: &str| SECTIONS.iter().find(|(_, prefix)| path.starts_with(prefix)).map(|(name, _)| *name);
    for section in std::iter::once(None).chain(SECTIONS.iter().map(|(name, _)| Some(*name))) {
        let _ = writeln!(
            out,
            "\n### {}\n\n| Request | Fields | Description |\n|---|---|---|",
            section.unwrap_or("Cluster")
        );
        let paths = sorted(&description["paths"]);
        for (path, methods) in paths.iter().filter(|(path, _)| of(path) == section) {
            for (method, operation) in sorted(methods) {
                let (method, summary) = (method.to_uppercase(), operation["summary"].as_str().unwrap());
                let _ =
                    writeln!(out, "| `{method} {path}` | {} | {summary} |", fields(&description, operation));
            }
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
