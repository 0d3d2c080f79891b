//! `klamm explore --scenario` compares the output of a relay with a real client.
#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::fs;
use std::process::Command;
use std::time::Duration;

use klamm_tests::process::Running;
use klamm_tests::{clients, serve, toolchain};
use tempfile::TempDir;

/// The leader acknowledges b and c, and crashes before any other broker or consumer has them.
const LOST_INPUT: &str = r#"scenario "LOST"
topic orders replicas="1,2,3"
application consumes=orders group=billing
producer shop acks=1 idempotence=#false retries=100
produce shop a
expect-eventually { group billing caught-up=#true; }
hold-fetches 2 3
advance 1s
produce shop b c
fail-over orders-0
release-fetches
produce shop d e
expect-eventually { lost b c; group billing caught-up=#true; }
"#;

struct Relay {
    directory: TempDir,
    service: String,
}

impl Relay {
    /// Returns a behaviour of `scenario_relay.py` with this many records, unless Python is missing.
    fn new(behaviour: &str, records: u32) -> Option<Self> {
        if toolchain::skip("a relay under scenarios", clients::find("confluent-kafka").unwrap().toolchain()) {
            return None;
        }
        let directory = tempfile::tempdir().unwrap();
        let lines = (1..=records).map(|order| format!("{{\"order\": {}}}\n", order * 100));
        fs::write(directory.path().join("orders.jsonl"), String::from_iter(lines)).unwrap();
        let command = clients::extra_command("confluent-kafka", "scenario_relay.py", behaviour).unwrap();
        let words = [command.get_program()].into_iter().chain(command.get_args());
        let service = Vec::from_iter(words.map(|word| format!("'{}'", word.display()))).join(" ");
        Some(Self { directory, service })
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.directory.path().join(name), text).unwrap();
    }

    #[track_caller]
    fn explore(&self, options: &str, code: i32, texts: &[&str]) {
        let mut klamm = Command::new(serve::binary().unwrap());
        klamm.args(["explore", "--topic=in:1:3", "--topic=out:1:3", "--records=in=orders.jsonl"]);
        klamm.args(options.split(' ')).args(["--service", &self.service]);
        klamm.current_dir(self.directory.path()).env("KLAMM_REPORT", "0");
        let running = Running::start("explore", klamm, self.directory.path()).unwrap();
        let finished = running.finish(Duration::from_secs(280)).unwrap();
        let output = finished.stdout + &finished.stderr;
        assert_eq!(finished.status.code(), Some(code), "{output}");
        texts.iter().for_each(|text| assert!(output.contains(text), "{text}\n{output}"));
    }
}

#[test]
fn records_that_no_broker_has_received_are_lost() {
    let Some(relay) = Relay::new("drops", 12) else { return };
    let token = "scenario@APP-10:short-outage";
    let loss = r#"{"order": 300} and 1 more never reached out"#;
    let names =
        "the topic in instead of orders, the topic out instead of invoices and the group relay instead";
    let options = "--scenario APP-10 --variant short-outage";
    let texts = [loss, names, token, "It failed in 2 of 2 runs.", "FAILED under 1 of 1 fault"];
    relay.explore(&format!("{options} --repeat 2 --junit junit.xml"), 1, &texts);
    let junit = fs::read_to_string(relay.directory.path().join("junit.xml")).unwrap();
    assert!(junit.contains(&format!("name=\"{token}\"")) && junit.contains("type=\"lost\""), "{junit}");

    relay.explore(&format!("--replay {token}"), 1, &[loss, "remove-leader out-0"]);
    relay.write("baseline", &format!("lost {token} # metrics may be lost"));
    relay.explore(&format!("{options} --baseline baseline"), 0, &["metrics may be lost"]);
}

#[test]
fn correct_relay_passes_scenarios_and_other_faults() {
    let Some(relay) = Relay::new("safe", 12) else { return };
    let options =
        "--scenario APP-01 --scenario APP-02 --scenario APP-06 --scenario APP-07 --faults retriable-error";
    relay.explore(options, 0, &["PASSED under 6 faults", "the load of shop ended early, after 12 records"]);
}

#[test]
fn input_that_the_cluster_has_lost_is_not_the_loss_of_the_service() {
    // No field of a total shows which record it is from.
    for behaviour in ["safe", "total"] {
        let Some(relay) = Relay::new(behaviour, 12) else { return };
        relay.write("lost.kdl", LOST_INPUT);
        relay.explore("--scenario lost.kdl", 0, &["PASSED under 1 fault"]);
    }
}

#[test]
fn relay_that_stalls_at_a_tombstone_fails_although_it_does_so_without_faults_too() {
    let Some(relay) = Relay::new("stalls", 12) else { return };
    relay.explore("--scenario APP-06", 1, &["Stuck", "did not get past in-0 offset 1"]);
}

#[test]
fn scenario_that_tests_nothing_is_incomplete() {
    let Some(relay) = Relay::new("safe", 3) else { return };
    relay.write("unfired.kdl", "scenario UNFIRED\ntopic t\nproducer p\nproduce p a\nfault EndTxn delay=1s");
    relay.write("other.kdl", "scenario OTHER\ntopic a\ntopic b\ncrash 3");
    let texts = [
        "scenario@UNFIRED is incomplete, because no request matched the fault of line 5",
        "scenario@OTHER has no verdict, because the service uses none of its topics",
        "the scenario APP-01 needs at least 9 records for the topic in, and --records has 3",
    ];
    relay.explore("--scenario unfired.kdl --scenario other.kdl --scenario APP-01", 2, &texts);
}

#[test]
fn service_that_stores_its_offsets_elsewhere_gets_the_scenarios_that_fit() {
    let Some(relay) = Relay::new("own-offsets", 12) else { return };
    relay.explore("--scenario APP-02", 0, &["ended once the service had fetched every record"]);
    // Only the selection is checked, because no shard of this number has a scenario.
    relay.explore("--scenario all --shard 99/99", 0, &["Left out: APP-04, because it needs a service with"]);
}

#[test]
fn catch_up_timeout_lengthens_the_waits_of_an_included_scenario() {
    let Some(relay) = Relay::new("slow-commits", 12) else { return };
    for (timeout, code, text) in [("1s", 1, "group relay did not catch up at line"), ("10m", 0, "wrote 2;")] {
        let mut klamm = Command::new(serve::binary().unwrap());
        klamm.args(["run", "--scenario=APP-06", "--rename-topic=in", "--rename-group=relay", "--topic=out"]);
        klamm.args(["--scenario-records=in=orders.jsonl", "--catch-up-timeout", timeout]);
        klamm.args(["--", "sh", "-c", &format!("exec {}", relay.service)]);
        klamm.current_dir(relay.directory.path()).env("KLAMM_REPORT", "0");
        let running = Running::start("run", klamm, relay.directory.path()).unwrap();
        let finished = running.finish(Duration::from_secs(280)).unwrap();
        assert!(
            finished.status.code() == Some(code) && finished.stderr.contains(text),
            "{}",
            finished.stderr
        );
    }
}

#[test]
fn field_with_the_offset_of_a_moved_input_is_undecided() {
    let Some(relay) = Relay::new("lineage", 12) else { return };
    let texts = ["The input has other offsets than without faults", "--ignore-field out=value.source"];
    relay.explore("--scenario APP-01", 2, &texts);
    relay.explore("--scenario APP-01 --ignore-field out=value.source", 0, &["PASSED under"]);
}
