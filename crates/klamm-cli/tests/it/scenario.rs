//! Tests of `klamm scenario`: exit codes, reports, and running in virtual time, on real listeners
//! and against an external cluster.

use std::path::{Path, PathBuf};
use std::{fs, process::Output};

use crate::process::{Served, klamm, klamm_ok};
use crate::view;

const HELD: &str = r#"
scenario "A" title="what is acknowledged can be read"
topic t replicas="1,2,3" min.insync.replicas=2
producer p
consumer c
produce p a b offset=0
expect-eventually within=10s { partition leader=1 isr="1,2,3"; }
consume c
expect { consumed c a b; }
"#;

/// The case that `klamm sim --sensitivity` finds for `transaction.version=0`: a record arrives
/// after its transaction has ended, and the leader does not verify it.
const HANGING: &str = r#"
simulation seed=19 profile="transactions" breaks="T5" {
    cluster brokers=4 controllers=3 latency-us=5000 jitter-us=0 duration-ms=60000
    config "broker.heartbeat.interval.ms" "500"
    config "broker.session.timeout.ms" "3000"
    config "leader.imbalance.check.interval.seconds" "60"
    config "log.cleaner.backoff.ms" "2000"
    config "log.cleaner.enable" "false"
    config "log.flush.interval.messages" "50"
    config "log.retention.check.interval.ms" "3000"
    config "offsets.topic.num.partitions" "2"
    config "offsets.topic.replication.factor" "3"
    config "replica.fetch.wait.max.ms" "500"
    config "replica.lag.time.max.ms" "5000"
    config "transaction.abort.timed.out.transaction.cleanup.interval.ms" "1000"
    config "transaction.partition.verification.enable" "false"
    config "transaction.state.log.min.isr" "2"
    config "transaction.state.log.num.partitions" "2"
    config "transaction.state.log.replication.factor" "3"
    topic "t0" partitions=2 replicas=2 min-isr=2 unclean=#false segment-bytes=16384
    life "t0" compact=#true retention-ms=30000
    transactional "id-0" "t0" timeout-ms=3000 transactions=4 batches=2 batch=4 interval-us=1000000 aborts=50 rest-ms=4000 v2=#false hasty=#true
    transactional "id-1" "t0" timeout-ms=8000 transactions=19 batches=1 batch=1 interval-us=200000 aborts=20 rest-ms=4000 v2=#false hasty=#true
    request "Produce" "delay" percent=30 by-ms=300 to=3 id=8 at-ms=8948 lasts-ms=2000
}
"#;

fn scenario(arguments: &[&str]) -> (Option<i32>, String, String) {
    let Output { status, stdout, stderr } = klamm(&[&["scenario"], arguments].concat());
    (status.code(), String::from_utf8(stdout).unwrap(), String::from_utf8(stderr).unwrap())
}

fn file(folder: &Path, name: &str, text: &str) -> String {
    let path = folder.join(name);
    fs::write(&path, text).unwrap();
    path.display().to_string()
}

/// Returns the path of the repository's `scenarios` directory, or of a subdirectory.
fn scenarios(folder: &str) -> String {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../scenarios").join(folder);
    path.display().to_string()
}

#[test]
fn the_exit_code_says_how_it_went() {
    let folder = tempfile::tempdir().unwrap();
    let held = file(folder.path(), "held.kdl", HELD);
    let failed = file(folder.path(), "failed.kdl", &HELD.replace("consumed c a b", "consumed c a"));
    let wrong = file(folder.path(), "wrong.kdl", &HELD.replace("produce", "prodcue"));
    let (code, out, _) = scenario(&["run", &held]);
    assert_eq!(code, Some(0), "{out}");
    assert!(out.contains("p a b: NONE at offsets 0 to 1") && out.ends_with("held\n\n"), "{out}");
    let (code, out, _) = scenario(&["run", &failed]);
    assert_eq!(code, Some(1), "{out}");
    assert!(out.contains("expected  consumed a\n") && out.contains("actual    consumed a b\n"), "{out}");
    // If one file is invalid, none is run.
    let (code, out, said) = scenario(&["run", &held, &wrong]);
    assert_eq!((code, out.as_str()), (Some(2), ""), "{said}");
    assert!(
        said.contains("there is no word `prodcue` here") && said.contains("did you mean `produce`?"),
        "{said}"
    );
    assert_eq!(scenario(&["check", &held]).0, Some(0));
    let (code, out, _) = scenario(&["check", "--json", &held]);
    assert_eq!((code, &*out), (Some(0), "{\"held\":true,\"mistakes\":[],\"runs\":[]}\n"));
    assert_eq!(scenario(&["check", &wrong]).0, Some(2));
    assert_eq!(scenario(&["check", "/nowhere/at/all.kdl"]).0, Some(2));
}

#[test]
fn a_simulated_run_with_transactions_is_run_again() {
    let folder = tempfile::tempdir().unwrap();
    let broken = file(folder.path(), "broken.kdl", HANGING);
    let verified = HANGING.replace(r#"verification.enable" "false""#, r#"verification.enable" "true""#);
    let verified = file(folder.path(), "verified.kdl", &verified);
    let (code, out, _) = scenario(&["run", &broken]);
    assert_eq!(code, Some(1), "{out}");
    assert!(out.contains("T5 NoHangingTransaction does not hold"), "{out}");
    let (code, out, _) = scenario(&["run", &verified]);
    assert_eq!(code, Some(0), "{out}");
    assert!(out.contains("no invariant violated (T5 was violated when the file was written)"), "{out}");
    let (code, out, _) = scenario(&["run", &broken, "--json"]);
    let told: serde_json::Value = serde_json::from_str(&out).unwrap();
    assert_eq!(
        (code, told["held"].as_bool(), told["invariant"].as_str()),
        (Some(1), Some(false), Some("T5"))
    );
}

#[test]
fn a_new_scenario_runs_as_it_is_written() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("mine.kdl").display().to_string();
    assert_eq!(scenario(&["new", &path]).0, Some(0));
    assert_eq!(scenario(&["run", &path, "--repeat", "5"]).0, Some(0));
    // An existing file is not overwritten.
    assert_eq!(scenario(&["new", &path]).0, Some(2));
}

#[test]
fn json_tells_every_step_and_a_page_shows_them() {
    let folder = tempfile::tempdir().unwrap();
    let held = file(folder.path(), "held.kdl", &HELD.replace("what is", "</script> is"));
    let (code, out, _) = scenario(&["run", &held, "--json"]);
    assert_eq!(code, Some(0));
    let told: serde_json::Value = serde_json::from_str(&out).unwrap();
    let steps = told["runs"][0]["steps"].as_array().unwrap();
    assert_eq!(steps.len(), 6, "{out}");
    assert_eq!(steps[2]["told"][0], "p a b: NONE at offsets 0 to 1");
    let partition = &steps[5]["state"]["partitions"][0];
    assert_eq!(partition["replicas"][0]["log"]["records"][1]["value"], "b");
    assert!(steps.iter().any(|step| !step["trace"].as_array().unwrap().is_empty()));

    // The HTML report normally runs the file again. If that would not reproduce this run, it embeds
    // the results instead.
    let text = fs::read_to_string(&held).unwrap();
    let start = view::start(folder.path(), &["scenario", "run", &held, "--html"]);
    assert_eq!(start, serde_json::json!({ "engine": "text", "name": held, "text": text }));
    for other in [&["--seed", "7"][..], &["--repeat", "2"], &["--live"], &[&*held]] {
        let arguments = [&["scenario", "run", &held], other, &["--html"]].concat();
        let start = view::start(folder.path(), &arguments);
        let runs = start["reports"]["runs"].as_array().unwrap();
        assert!(start["engine"] == "reports" && runs[0]["steps"][2]["told"][0] == steps[2]["told"][0]);
        assert_eq!(runs.len(), if other.contains(&"--seed") || other.contains(&"--live") { 1 } else { 2 });
    }
    let secret = file(folder.path(), "secret.kdl", "scenario \"A\"\nuser alice password=sesame\ntopic t\n");
    let start = view::start(folder.path(), &["scenario", "run", &secret, "--html"]);
    assert!(start["engine"] == "reports" && !start.to_string().contains("sesame"), "{start}");
}

#[test]
fn with_json_what_is_wrong_is_json_too() {
    let folder = tempfile::tempdir().unwrap();
    let told = |arguments: &[&str]| {
        let (code, out, said) = scenario(&[&["run", "--json"], arguments].concat());
        assert_eq!((code, said.as_str()), (Some(2), ""), "{out}");
        let told: serde_json::Value = serde_json::from_str(&out).unwrap();
        assert_eq!((told["held"].as_bool(), told["runs"].as_array().map(Vec::len)), (Some(false), Some(0)));
        told["mistakes"].as_array().unwrap().clone()
    };
    let wrong = file(folder.path(), "wrong.kdl", "scenario \"A\"\n  crahs 1\nsleep 5s\n");
    let mistakes = told(&[&wrong]);
    assert_eq!(mistakes.len(), 2, "{mistakes:?}");
    let expected = serde_json::json!({
        "file": wrong, "line": 2, "column": 3, "message": "there is no word `crahs` here", "label": "unknown word",
        "help": "did you mean `crash`?",
    });
    assert_eq!(mistakes[0], expected);
    for path in [&*wrong, "/nowhere/at/all.kdl"] {
        assert_eq!(scenario(&["check", "--json", path]), scenario(&["run", "--json", path]));
    }
    let simulated = file(folder.path(), "simulated.kdl", "simulation seed=1 {\n}\n");
    for (path, line) in [(&*simulated, None::<u64>), ("/nowhere/at/all.kdl", None)] {
        let mistakes = told(&[path]);
        assert_eq!((mistakes[0]["file"].as_str(), mistakes[0]["line"].as_u64()), (Some(path), line));
    }
    let held = file(folder.path(), "held.kdl", HELD);
    let nobody = told(&["--bootstrap", "127.0.0.1:1", &held]);
    assert_eq!(nobody[0]["message"], "no Kafka broker answers at 127.0.0.1:1");
}

#[test]
fn every_file_holds_on_real_listeners() {
    let (code, out, said) = scenario(&["run", &scenarios(""), "--live"]);
    assert_eq!(code, Some(0), "{out}{said}");
}

#[test]
fn every_file_holds_against_a_served_cluster_with_a_control_door() {
    let folder = tempfile::tempdir().unwrap();
    let served = Served::start(&["--brokers", "2", "--topic", "kept:2:1", "--control", "0"]);
    let (bootstrap, door) = (served.bootstrap(), served.line["control"].as_str().unwrap());
    let (code, out, said) = scenario(&["run", &scenarios(""), "--bootstrap", bootstrap, "--control", door]);
    assert_eq!(code, Some(0), "{out}{said}");
    // The cluster is back in its initial state.
    assert!(klamm_ok(&["topics", "--bootstrap", bootstrap, "list"], "").contains("kept"));

    let held = file(folder.path(), "held.kdl", HELD);
    let (code, out, _) =
        scenario(&["run", &held, "--bootstrap", bootstrap, "--control", door, "--seed", "7"]);
    assert_eq!(code, Some(0), "{out}");
    let failed = file(folder.path(), "failed.kdl", &HELD.replace("consumed c a b", "consumed c a"));
    let (code, out, _) = scenario(&["run", &failed, "--bootstrap", bootstrap, "--control", door]);
    assert_eq!(code, Some(1), "{out}");
    assert!(out.contains("actual    consumed a b\n"), "{out}");
}

#[test]
fn a_control_door_is_that_of_the_cluster_that_is_meant() {
    let folder = tempfile::tempdir().unwrap();
    let held = file(folder.path(), "held.kdl", HELD);
    let served = Served::start(&["--control", "0"]);
    let (bootstrap, door) = (served.bootstrap(), served.line["control"].as_str().unwrap());
    let (code, out, said) = scenario(&["run", &held, "--bootstrap", "127.0.0.1:1", "--control", door]);
    let told = format!("the scenario server at {door} controls the cluster at {bootstrap}, not 127.0.0.1:1");
    assert_eq!((code, out.as_str(), said.as_str()), (Some(2), "", &*format!("klamm: {told}\n")));
    // An unreachable scenario server is a usage error.
    drop(served);
    let (code, _, said) = scenario(&["run", &held, "--bootstrap", "127.0.0.1:1", "--control", "127.0.0.1:1"]);
    assert_eq!(code, Some(2));
    assert!(said.starts_with("klamm: cannot connect to a klamm scenario server at 127.0.0.1:1: "), "{said}");
}

#[test]
fn portable_files_hold_against_a_cluster_and_others_are_refused() {
    let folder = tempfile::tempdir().unwrap();
    let held = file(folder.path(), "held.kdl", HELD);
    let served = Served::start(&["--brokers", "3"]);
    let (code, out, said) = scenario(&["run", &held, "--bootstrap", served.bootstrap()]);
    assert_eq!(code, Some(0), "{out}{said}");
    let (code, out, said) = scenario(&["run", &scenarios("acks"), "--bootstrap", served.bootstrap()]);
    assert_eq!((code, out.as_str()), (Some(2), ""), "{said}");
    assert!(said.contains("`crash` needs more than a client's requests"), "{said}");
    assert!(said.contains("against `klamm serve --control` with --control"), "{said}");
    assert_eq!(scenario(&["check", "--portable", &held]).0, Some(0));
    assert_eq!(scenario(&["check", "--portable", &scenarios("acks")]).0, Some(2));
    drop(served);
    let (code, _, said) = scenario(&["run", &held, "--bootstrap", "127.0.0.1:1"]);
    assert_eq!((code, said.as_str()), (Some(2), "klamm: no Kafka broker answers at 127.0.0.1:1\n"));
}

/// The producer negotiates API versions with a cluster whose release it does not know.
#[test]
fn transactions_hold_against_clusters_of_any_release() {
    const COMMITTED: &str = r#"
scenario "A" title="what is committed can be read"
topic t replicas="1"
producer p transactional-id=T
consumer c isolation=read_committed
transaction p init
transaction p begin
produce p a
send-offset p t-0 group=g offset=1
transaction p abort
transaction p begin
produce p b
send-offset p t-0 group=g offset=2
transaction p commit
consume c max-wait=3s
expect { consumed c b; }
"#;
    let folder = tempfile::tempdir().unwrap();
    let committed = file(folder.path(), "committed.kdl", COMMITTED);
    for release in ["3.3", "3.8", "4.4"] {
        let served = Served::start(&["--brokers", "1", "--kafka-version", release]);
        let (code, out, said) = scenario(&["run", &committed, "--bootstrap", served.bootstrap()]);
        assert_eq!(code, Some(0), "{release}: {out}{said}");
    }
}
