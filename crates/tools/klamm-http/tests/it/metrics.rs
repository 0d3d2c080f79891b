//! Tests the metrics endpoints against Strimzi's dashboards, and generates the metrics reference.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::path::PathBuf;

use klamm_world::{METRICS, MetricFormat};
use serde_json::Value;

use crate::lifecycle::{get, open, request_json};

const MARKER: &str = "<!-- series: generated; regenerate with KLAMM_WRITE_DOCS=1 -->\n";

fn read_reference() -> (PathBuf, String) {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../../docs/reference/metrics.md");
    let text = std::fs::read_to_string(&path).unwrap();
    (path, text)
}

/// Returns the name and label names of each series in a scrape.
fn series(text: &str) -> impl Iterator<Item = (&str, Vec<&str>)> {
    text.lines().filter(|line| !line.starts_with('#')).map(|line| {
        let (name, rest) = line.split_once(['{', ' ']).unwrap();
        let labels = if line.contains('{') { rest.rsplit_once('}').unwrap().0 } else { "" };
        let names = labels.split("\",").filter_map(|label| Some(label.split_once('=')?.0));
        (name, names.collect())
    })
}

#[test]
fn strimzi_dashboards_and_alerts_find_their_series() {
    let (control, _server) = open();
    let at = control.address();
    let (status, targets) = request_json(at, "GET /metrics/targets", "");
    assert_eq!(status, 200, "{targets}");
    let steps = "producer p\nproduce p a\nconsumer c group=g\nassign c t-0\ncommit c t-0 offset=0";
    let (_, response) = request_json(at, "POST /v1/steps", steps);
    assert_eq!(response["passed"], true, "{response}");
    let mut known: BTreeMap<String, Vec<BTreeSet<String>>> = BTreeMap::new();
    for target in targets.as_array().unwrap() {
        assert_eq!(target["targets"][0], at.to_string());
        let labels = target["labels"].as_object().unwrap();
        let (head, text) = get(at, labels["__metrics_path__"].as_str().unwrap());
        assert!(head.contains("200 OK") && head.contains("text/plain; version=0.0.4"), "{head}");
        let target_labels = labels.keys().filter(|name| !name.starts_with("__"));
        let target_labels: BTreeSet<String> = target_labels.cloned().collect();
        known.entry("up".to_owned()).or_default().push(target_labels.clone());
        for (name, labels) in series(&text) {
            let mut all = target_labels.clone();
            all.extend(labels.into_iter().map(str::to_owned));
            known.entry(name.to_owned()).or_default().push(all);
        }
    }
    // Read the first column of the reference's table of unsupported series, such as `jvm_*`.
    let (_, page) = read_reference();
    let (_, unsupported) = page.split_once("| Series | Reason |").unwrap();
    let unsupported: Vec<&str> = unsupported
        .lines()
        .skip(2)
        .take_while(|line| line.starts_with('|'))
        .flat_map(|line| line.split('|').nth(1).unwrap().split(','))
        .map(|name| name.trim().trim_matches('`').strip_suffix('*').unwrap())
        .collect();
    let mut missing = String::new();
    let mut found = 0;
    let wanted = include_str!("../strimzi-series.txt").lines().filter(|line| !line.starts_with('#'));
    for line in wanted {
        let mut words = line.split(' ').skip(1);
        let name = words.next().unwrap();
        let labels: Vec<_> = words.collect();
        if unsupported.iter().any(|prefix| name.starts_with(prefix)) {
            assert!(
                !known.contains_key(name),
                "{name} is exported, but the reference lists it as unsupported"
            );
            continue;
        }
        let has = |series: &BTreeSet<String>| labels.iter().all(|label| series.contains(*label));
        if known.get(name).is_some_and(|all| all.iter().any(has)) {
            found += 1;
        } else {
            let _ = writeln!(missing, "{line}");
        }
    }
    assert!(missing.is_empty(), "missing series:\n{missing}");
    assert!(found > 40, "{found}");
    control.stop();
}

#[test]
fn scrape_of_stopped_node_returns_503() {
    let (control, _server) = open();
    let at = control.address();
    assert_eq!(request_json(at, "POST /v1/nodes/2/crash", "").0, 200);
    let (status, response) = request_json(at, "GET /metrics/2", "");
    assert_eq!((status, &response["error"]), (503, &"NODE_DOWN".into()), "{response}");
    let (status, response) = request_json(at, "GET /metrics/9", "");
    assert_eq!(
        (status, response["message"].as_str()),
        (404, Some("node 9 does not exist; the nodes are 1, 2, 3, 100"))
    );
    let (_, all) = get(at, "/metrics");
    assert!(all.contains("kafka_server_replicamanager_leadercount{node_id=\"1\"}"), "{all}");
    assert!(!all.contains("node_id=\"2\""));

    let (status, response) = request_json(at, "GET /v1/metrics/ActiveBrokerCount", "");
    assert_eq!(
        (status, &response["value"]),
        (200, &3.0.into()),
        "the crashed broker's session has not expired yet: {response}"
    );
    request_json(at, "POST /v1/clock/advance", r#"{"by": "12s"}"#);
    let (_, response) = request_json(at, "GET /v1/metrics/UnderReplicatedPartitions", "");
    assert_eq!(response["value"], 1.0, "{response}");
    let (status, response) = request_json(at, "GET /v1/metrics/UnderReplicated%20Partitions", "");
    assert_eq!((status, &response["error"]), (404, &Value::from("METRIC_NOT_FOUND")), "{response}");
    control.stop();
}

#[test]
fn metrics_reference_lists_every_metric() {
    let mut table = String::from("\n| Type | Names |\n|---|---|\n");
    for metrics in METRICS.chunk_by(|first, second| first.kind == second.kind) {
        let kind = match metrics[0].shape {
            MetricFormat::Exporter => "kafka_exporter".to_owned(),
            _ => format!("{}:type={}", metrics[0].domain, metrics[0].kind),
        };
        let names = Vec::from_iter(metrics.iter().map(|metric| format!("`{}`", metric.name)));
        let _ = writeln!(table, "| `{kind}` | {} |", names.join(", "));
    }
    let (path, text) = read_reference();
    let (head, _) =
        text.split_once(MARKER).expect("the reference contains the marker for the generated series");
    let expected = format!("{head}{MARKER}{table}");
    if std::env::var("KLAMM_WRITE_DOCS").is_ok() {
        std::fs::write(&path, &expected).unwrap();
        return;
    }
    assert!(
        text == expected,
        "docs/reference/metrics.md is out of date; run this test with KLAMM_WRITE_DOCS=1"
    );
}
