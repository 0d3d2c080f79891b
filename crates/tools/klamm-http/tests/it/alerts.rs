//! Tests klamm's alert rules with Prometheus: each alert must fire for its fault and for no other.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use klamm_http::ControlServer;
use klamm_server::{ServerSettings, TopicSpec};
use klamm_tests::ports::ReservedPorts;
use klamm_tests::process::{self, Running};
use klamm_tests::{TIMEOUT, toolchain, wait_until, workspace};
use serde_json::Value;

use crate::lifecycle::{get, open_with, request_json};

/// The scrape interval, in cluster time.
const INTERVAL: &str = "15s";
/// The number of scrapes before the fault.
const SCRAPES_BEFORE: usize = 8;
/// The number of scrapes after the fault, which cover eight minutes.
const SCRAPES_AFTER: usize = 32;

/// A test case: a fault and the alerts that it must trigger.
struct AlertCase {
    name: &'static str,
    /// The cluster's server properties.
    config: &'static [(&'static str, &'static str)],
    /// The setup steps.
    setup: &'static str,
    /// The steps that inject the fault.
    fault: &'static str,
    /// The steps to run before each scrape after the fault.
    each_scrape: &'static str,
    /// The alerts that must be firing at the end.
    alerts: &'static [&'static str],
}

const TOPIC: &str = "create-topic t { partition 0 replicas=\"1,2,3\"; }\nproducer p\nproduce p first";

const CASES: [AlertCase; 8] = [
    AlertCase {
        name: "a group that keeps up",
        config: &[],
        setup: "create-topic t { partition 0 replicas=\"1,2,3\"; }\nproducer p\nconsumer c group=g reset=earliest\nassign c t-0",
        fault: "produce p first",
        each_scrape: "produce p count=5\npoll c at-least=1\ncommit c",
        alerts: &[],
    },
    AlertCase {
        name: "a follower that is cut off",
        config: &[],
        setup: TOPIC,
        fault: "cut 3 1\nproduce p more acks=1",
        each_scrape: "",
        alerts: &["KafkaUnderReplicated"],
    },
    AlertCase {
        name: "a leader that is cut off from all followers",
        config: &[("min.insync.replicas", "2")],
        setup: TOPIC,
        fault: "cut 1 2 3\nproduce p more acks=1",
        each_scrape: "",
        alerts: &["KafkaUnderMinIsr"],
    },
    AlertCase {
        name: "the only replica crashes",
        config: &[],
        setup: "create-topic t { partition 0 replicas=\"2\"; }",
        fault: "crash 2",
        each_scrape: "",
        alerts: &["KafkaOfflinePartitions"],
    },
    AlertCase {
        name: "the controller crashes",
        config: &[],
        setup: TOPIC,
        fault: "crash 100",
        each_scrape: "",
        alerts: &["KafkaNoController"],
    },
    AlertCase {
        name: "a stalled group",
        config: &[],
        setup: TOPIC,
        fault: "consumer c group=g\nassign c t-0\ncommit c t-0 offset=0",
        each_scrape: "produce p count=5",
        alerts: &["KafkaLagGrows"],
    },
    AlertCase {
        name: "a full disk",
        config: &[("log.dirs", "/a,/b")],
        setup: "create-topic t {\n partition 0 replicas=\"1,2,3\"\n partition 1 replicas=\"1,2,3\"\n}\nproducer p",
        fault: "disk 3 full=#true path=b\nproduce p x to=t-0 acks=1\nproduce p y to=t-1 acks=1",
        each_scrape: "",
        alerts: &["KafkaLogDirectoryFailed", "KafkaUnderReplicated"],
    },
    AlertCase {
        name: "an unclean election",
        config: &[("unclean.leader.election.enable", "true")],
        setup: "create-topic t { partition 0 replicas=\"1,2\"; }\nproducer p\nproduce p first",
        fault: "crash 2\nadvance 20s\nproduce p lost\ncrash 1\nadvance 20s\nstart 2\nadvance 20s\nstart 1",
        each_scrape: "",
        alerts: &["KafkaUncleanElection"],
    },
];

struct Api {
    control: ControlServer,
    address: SocketAddr,
}

impl Api {
    fn start(config: &[(&str, &str)], topics: Vec<TopicSpec>) -> Self {
        let config = config.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
        let (control, _) = open_with(ServerSettings { config, topics, ..ServerSettings::default() });
        Self { address: control.address(), control }
    }

    /// Runs steps and asserts that they pass.
    fn run_steps(&self, steps: &str) {
        let (status, response) = request_json(self.address, "POST /v1/steps", steps);
        assert!(status == 200 && response["passed"] == true, "{steps}: {response:#}");
    }

    fn targets(&self) -> Vec<Value> {
        let (_, targets) = request_json(self.address, "GET /metrics/targets", "");
        targets.as_array().unwrap().clone()
    }
}

fn rules() -> PathBuf {
    workspace::root().join("docs/reference/alerts.yml")
}

/// The value at each scrape of every series that the rules use.
#[derive(Default)]
struct Samples(BTreeMap<String, Vec<Option<String>>>);

impl Samples {
    fn scrape(&mut self, api: &Api, rules: &str, at: usize) {
        for target in api.targets() {
            let labels = &target["labels"];
            let path = labels["__metrics_path__"].as_str().unwrap();
            let (head, text) = get(api.address, path);
            if head.contains(" 503 ") {
                continue;
            }
            let instance = labels["instance"].as_str().unwrap();
            for line in text.lines().filter(|line| !line.starts_with('#')) {
                let (series, value) = line.rsplit_once(' ').unwrap();
                let (name, tags) = series.split_once('{').unwrap_or((series, "}"));
                if !rules.contains(name) {
                    continue;
                }
                let comma = if tags == "}" { "" } else { "," };
                let series = format!("{name}{{instance=\"{instance}\"{comma}{tags}");
                let values = self.0.entry(series).or_default();
                values.resize(at, None);
                values.push(Some(value.to_owned()));
            }
        }
    }

    /// Writes the samples in promtool's input format.
    fn write(&self, out: &mut String, scrapes: usize) {
        for (series, values) in &self.0 {
            let mut was_there = false;
            let values = (0..scrapes).map(|at| match values.get(at).cloned().flatten() {
                Some(value) => {
                    was_there = true;
                    value
                }
                // Prometheus records a staleness marker when a series disappears.
                None if std::mem::take(&mut was_there) => "stale".to_owned(),
                None => "_".to_owned(),
            });
            let values: Vec<_> = values.collect();
            let _ = writeln!(out, "      - series: '{series}'\n        values: '{}'", values.join(" "));
        }
    }
}

/// Runs a test case against a cluster and returns it as a promtool unit test.
fn run_case(case: &AlertCase, rules: &str) -> String {
    let api = Api::start(case.config, Vec::new());
    request_json(api.address, "POST /v1/clock/pause", "");
    api.run_steps(case.setup);
    let mut samples = Samples::default();
    for at in 0..SCRAPES_BEFORE + SCRAPES_AFTER {
        if at == SCRAPES_BEFORE {
            api.run_steps(case.fault);
        }
        if at >= SCRAPES_BEFORE && !case.each_scrape.is_empty() {
            api.run_steps(case.each_scrape);
        }
        api.run_steps(&format!("advance {INTERVAL}"));
        samples.scrape(&api, rules, at);
    }
    api.control.stop();
    let mut test = format!("  - name: {}\n    interval: {INTERVAL}\n    input_series:\n", case.name);
    samples.write(&mut test, SCRAPES_BEFORE + SCRAPES_AFTER);
    test.push_str("    promql_expr_test:\n");
    for (scrapes, alerts) in [(SCRAPES_BEFORE, &[][..]), (SCRAPES_BEFORE + SCRAPES_AFTER, case.alerts)] {
        let _ = writeln!(
            test,
            "      - expr: group by (alertname) (ALERTS{{alertstate=\"firing\"}})\n        eval_time: {}s\n        exp_samples:",
            (scrapes - 1) * 15
        );
        for alert in alerts {
            let _ = writeln!(test, "          - {{ labels: '{{alertname=\"{alert}\"}}', value: 1 }}");
        }
    }
    test
}

#[test]
#[ignore = "run by `cargo xtask test --extended`"]
fn each_alert_fires_only_for_its_fault() {
    if toolchain::skip("alerts", &["promtool"]) {
        return;
    }
    let text = std::fs::read_to_string(rules()).unwrap();
    let tests: Vec<String> = std::thread::scope(|scope| {
        let running: Vec<_> = CASES.iter().map(|case| scope.spawn(|| run_case(case, &text))).collect();
        running.into_iter().map(|test| test.join().unwrap()).collect()
    });
    let named: BTreeSet<&str> =
        text.lines().filter_map(|line| line.split_once("- alert: ")).map(|(_, name)| name).collect();
    let fired: BTreeSet<&str> = CASES.iter().flat_map(|case| case.alerts).copied().collect();
    assert_eq!(named, fired, "every alert rule has a test case");

    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("tests.yml");
    let head = format!("rule_files: [{:?}]\nevaluation_interval: {INTERVAL}\ntests:\n", rules());
    std::fs::write(&file, head + &tests.concat()).unwrap();
    let mut promtool = Command::new("promtool");
    promtool.args(["test", "rules"]).arg(&file);
    let result = process::run("promtool", promtool, &workspace::cache().join("logs"), TIMEOUT);
    result.unwrap_or_else(|error| panic!("{error:#}"));
}

/// A Prometheus process that scrapes a cluster every second.
struct Prometheus {
    _process: Running,
    _reserved: ReservedPorts,
    address: SocketAddr,
}

impl Prometheus {
    fn start(api: &Api, dir: &Path) -> Self {
        let config = format!(
            "global: {{ scrape_interval: 1s, evaluation_interval: 1s }}\nrule_files: [{:?}]\n\
             scrape_configs:\n  - job_name: klamm\n    http_sd_configs:\n      - url: http://{}/metrics/targets\n",
            rules(),
            api.address
        );
        let file = dir.join("prometheus.yml");
        std::fs::write(&file, config).unwrap();
        let mut reserved = ReservedPorts::default();
        let address = SocketAddr::from(([127, 0, 0, 1], reserved.reserve().unwrap()));
        let mut command = Command::new("prometheus");
        command
            .arg(format!("--config.file={}", file.display()))
            .arg(format!("--storage.tsdb.path={}", dir.join("data").display()))
            .arg(format!("--web.listen-address={address}"));
        let process = Running::start("prometheus", command, &workspace::cache().join("logs")).unwrap();
        Self { _process: process, _reserved: reserved, address }
    }

    /// Evaluates a PromQL expression and returns the value of `label` for each resulting series.
    fn query(&self, expression: &str, label: &str) -> Option<BTreeSet<String>> {
        let escaped: String = expression.bytes().map(|byte| format!("%{byte:02X}")).collect();
        // Prometheus may not be listening yet.
        TcpStream::connect(self.address).ok()?;
        let (_, body) = get(self.address, &format!("/api/v1/query?query={escaped}"));
        let response: Value = serde_json::from_str(&body).ok()?;
        let found = response["data"]["result"].as_array()?;
        Some(found.iter().map(|series| series["metric"][label].as_str().unwrap_or("").to_owned()).collect())
    }
}

#[test]
#[ignore = "run by `cargo xtask test --extended`"]
fn prometheus_discovers_all_nodes_and_fires_alert() {
    if toolchain::skip("prometheus", &["prometheus"]) {
        return;
    }
    let api = Api::start(&[("log.dirs", "/a,/b")], vec![TopicSpec::new("t", 2, 3)]);
    let dir = tempfile::tempdir().unwrap();
    let prometheus = Prometheus::start(&api, dir.path());
    let assert_labels = |expression: &str, label: &str, expected: &[&str]| {
        let expected: BTreeSet<String> = expected.iter().map(|name| (*name).to_owned()).collect();
        let mut last = None;
        let found = wait_until(Duration::from_secs(60), || {
            last = prometheus.query(expression, label);
            (last.as_ref() == Some(&expected)).then_some(())
        });
        assert!(found.is_some(), "{expression} returned {last:?}, expected {expected:?}");
    };
    let nodes =
        ["klamm-kafka-1", "klamm-kafka-2", "klamm-kafka-3", "klamm-kafka-100", "klamm-kafka-exporter-0"];
    assert_labels("up == 1", "kubernetes_pod_name", &nodes);
    let firing = "ALERTS{alertstate=\"firing\"}";
    assert_labels(firing, "alertname", &[]);
    api.run_steps(
        "disk 3 full=#true path=b\nproducer p\nproduce p x to=t-0 acks=1\nproduce p y to=t-1 acks=1",
    );
    assert_labels(firing, "alertname", &["KafkaLogDirectoryFailed"]);
    api.run_steps("crash 2");
    assert_labels("up == 0", "kubernetes_pod_name", &["klamm-kafka-2"]);
}
