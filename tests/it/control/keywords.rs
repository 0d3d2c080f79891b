//! Runs the example of every scenario keyword against a live cluster, and checks that none hangs.

use klamm_tests::http::KeepAlive;
use serde_json::json;

use super::Api;

/// Returns the example at the end of a keyword's description.
fn example(description: &str) -> Option<String> {
    let (_, example) = description.split_once("Example:\n\n")?;
    Some(example.lines().map(|line| line.trim_start_matches("    ")).collect::<Vec<_>>().join("\n"))
}

#[test]
fn every_keyword_example_runs_on_live_cluster() {
    let api = Api::start(&["--topic", "t:1:3"]);
    let mut kept = KeepAlive::open(&api.address).unwrap();
    kept.get("/v1/clock").unwrap().json();
    let description = api.get("/v1/openapi.json");
    let schemas = description["components"]["schemas"].as_object().unwrap().values();
    let mut count = 0;
    for schema in schemas.filter(|schema| schema["properties"]["keyword"]["const"].is_string()) {
        let example = example(schema["description"].as_str().unwrap()).unwrap();
        let has = |word: &str| example.lines().any(|line| line.starts_with(word));
        if has("topic ") || has("cluster ") {
            // Skip whole-file examples, which declare their own cluster.
            continue;
        }
        let mut text = String::new();
        if !has("producer ") {
            text.push_str("producer p\n");
        }
        if !has("consumer ") {
            text.push_str("consumer c\nconsumer grouped group=g\n");
        }
        text.push_str(&example);
        api.post("/v1/reset");
        // Some examples wait for ten seconds or more.
        api.request_ok("POST /v1/clock/scale", &json!({ "scale": 20 }));
        // An example's expectations depend on earlier state, so only check that it runs.
        let response = api.steps(&text);
        assert_eq!(response.status, 200, "{text}\n{}", response.json());
        count += 1;
    }
    assert!(count > 80, "{count}");
    api.post("/v1/steps/end");
    // Clients reuse connections, so one that has been idle for a long time must still work.
    assert_eq!(kept.get("/v1/clock").unwrap().json()["paused"], false);
}
