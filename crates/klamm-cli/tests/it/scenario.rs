//! Tests of `klamm scenario`: exit codes, reports, and running in simulated time, on real listeners
//! and against an external cluster.

use std::path::{Path, PathBuf};
use std::{fs, process::Output};

use crate::process::{KlammProcess, klamm, klamm_ok};
use crate::view;

const PASSING: &str = r#"
scenario "A" title="what is acknowledged can be read"
topic t replicas="1,2,3" min.insync.replicas=2
producer p
consumer c
produce p a b offset=0
expect-eventually within=10s { partition leader=1 isr="1,2,3"; }
consume c
expect { consumed c a b; }
"#;

pub(crate) fn scenario(arguments: &[&str]) -> (Option<i32>, String, String) {
    let Output { status, stdout, stderr } = klamm(&[&["scenario"], arguments].concat());
    (status.code(), String::from_utf8(stdout).unwrap(), String::from_utf8(stderr).unwrap())
}

fn file(dir: &Path, name: &str, text: &str) -> String {
    let path = dir.join(name);
    fs::write(&path, text).unwrap();
    path.display().to_string()
}

/// Returns the path of the repository's `scenarios` directory, or of a subdirectory.
fn scenarios(dir: &str) -> String {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../scenarios").join(dir);
    path.display().to_string()
}

#[test]
fn exit_code_distinguishes_passed_failed_and_invalid() {
    let dir = tempfile::tempdir().unwrap();
    let passing = file(dir.path(), "held.kdl", PASSING);
    let failed = file(dir.path(), "failed.kdl", &PASSING.replace("consumed c a b", "consumed c a"));
    let invalid = file(dir.path(), "wrong.kdl", &PASSING.replace("produce", "prodcue"));
    let (code, out, _) = scenario(&["run", &passing]);
    assert_eq!(code, Some(0), "{out}");
    assert!(
        out.contains(r#"p: "a", "b" acknowledged at offsets 0 to 1"#) && out.ends_with("PASSED\n\n"),
        "{out}"
    );
    let (code, out, _) = scenario(&["run", &failed]);
    assert_eq!(code, Some(1), "{out}");
    assert!(out.contains("expected  consumed a\n") && out.contains("actual    consumed a b\n"), "{out}");
    // If one file is invalid, none is run.
    let (code, out, err) = scenario(&["run", &passing, &invalid]);
    assert_eq!((code, out.as_str()), (Some(2), ""), "{err}");
    assert!(err.contains("unknown step `prodcue`") && err.contains("did you mean `produce`?"), "{err}");
    assert_eq!(scenario(&["check", &passing]).0, Some(0));
    let (code, out, _) = scenario(&["check", "--json", &passing]);
    assert_eq!((code, &*out), (Some(0), "{\"errors\":[],\"passed\":true,\"runs\":[]}\n"));
    assert_eq!(scenario(&["check", &invalid]).0, Some(2));
    assert_eq!(scenario(&["check", "/nowhere/at/all.kdl"]).0, Some(2));
}

#[test]
fn quiet_prints_only_the_summary_and_the_failures() {
    let dir = tempfile::tempdir().unwrap();
    let lost = "scenario A\ntopic t replicas=\"1,2\"\nproducer p acks=1\nlose-unreplicated-records t-0\nproduce p a\n";
    let passing = file(dir.path(), "passing.kdl", lost);
    let failed = file(dir.path(), "failed.kdl", &format!("{lost}expect {{ broker 1 leads=1; }}"));
    let summary = "Summary\n  lost        \"a\" (offset 0) in t-0, acknowledged to p\n";
    let (code, out, _) = scenario(&["run", "--quiet", &passing]);
    assert_eq!((code, out), (Some(0), format!("A\n{summary}PASSED\n\n")));
    let (code, out, _) = scenario(&["run", "--quiet", &passing, &failed]);
    assert_eq!((code, out.matches(summary).count()), (Some(1), 2), "{out}");
    assert!(out.contains("actual    leads 0") && !out.contains("produce p a"), "{out}");
}

#[test]
fn simulator_plan_names_the_command_that_runs_it() {
    let dir = tempfile::tempdir().unwrap();
    let plan = file(dir.path(), "plan.kdl", "// A comment\nsimulation seed=1 {\n}\n");
    let (code, _, err) = scenario(&["run", &plan]);
    assert!(code == Some(2) && err.contains("cargo xtask sim"), "{err}");
}

#[test]
fn scenario_template_passes() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("mine.kdl").display().to_string();
    assert_eq!(scenario(&["new", &path]).0, Some(0));
    assert_eq!(scenario(&["run", &path, "--repeat", "5"]).0, Some(0));
    // An existing file is not overwritten.
    assert_eq!(scenario(&["new", &path]).0, Some(2));
}

#[test]
fn json_and_html_reports_contain_every_step() {
    let dir = tempfile::tempdir().unwrap();
    let passing = file(dir.path(), "held.kdl", &PASSING.replace("what is", "</script> is"));
    let (code, out, _) = scenario(&["run", &passing, "--json"]);
    assert_eq!(code, Some(0));
    let reported: serde_json::Value = serde_json::from_str(&out).unwrap();
    let steps = reported["runs"][0]["steps"].as_array().unwrap();
    assert_eq!(steps.len(), 6, "{out}");
    assert_eq!(steps[2]["client_results"][0], r#"p: "a", "b" acknowledged at offsets 0 to 1"#);
    assert_eq!(steps[2]["passed"], true);
    let partition = &steps[5]["state"]["partitions"][0];
    assert_eq!(partition["replicas"][0]["log"]["records"][1]["value"], "b");
    assert!(steps.iter().any(|step| !step["trace"].as_array().unwrap().is_empty()));

    // The HTML report normally runs the file again. If that would not reproduce this run, it embeds
    // the results instead.
    let text = fs::read_to_string(&passing).unwrap();
    let start = view::start_data(dir.path(), &["scenario", "run", &passing, "--html"]);
    assert_eq!(start, serde_json::json!({ "engine": "text", "name": passing, "text": text }));
    for other in [&["--seed", "7"][..], &["--repeat", "2"], &["--live"], &[&*passing]] {
        let arguments = [&["scenario", "run", &passing], other, &["--html"]].concat();
        let start = view::start_data(dir.path(), &arguments);
        let runs = start["reports"]["runs"].as_array().unwrap();
        assert!(
            start["engine"] == "reports"
                && runs[0]["steps"][2]["client_results"][0] == steps[2]["client_results"][0]
        );
        assert_eq!(runs.len(), if other.contains(&"--seed") || other.contains(&"--live") { 1 } else { 2 });
    }
    let secret = file(dir.path(), "secret.kdl", "scenario \"A\"\nuser alice password=sesame\ntopic t\n");
    let start = view::start_data(dir.path(), &["scenario", "run", &secret, "--html"]);
    assert!(start["engine"] == "reports" && !start.to_string().contains("sesame"), "{start}");
}

#[test]
fn errors_are_printed_as_json_with_json_flag() {
    let dir = tempfile::tempdir().unwrap();
    let reported = |arguments: &[&str]| {
        let (code, out, err) = scenario(&[&["run", "--json"], arguments].concat());
        assert_eq!((code, err.as_str()), (Some(2), ""), "{out}");
        let reported: serde_json::Value = serde_json::from_str(&out).unwrap();
        assert_eq!(
            (reported["passed"].as_bool(), reported["runs"].as_array().map(Vec::len)),
            (Some(false), Some(0))
        );
        reported["errors"].as_array().unwrap().clone()
    };
    let invalid = file(dir.path(), "wrong.kdl", "scenario \"A\"\n  crahs 1\nsleep 5s\n");
    let errors = reported(&[&invalid]);
    assert_eq!(errors.len(), 2, "{errors:?}");
    let expected = serde_json::json!({
        "file": invalid, "line": 2, "column": 3, "message": "unknown step `crahs`", "label": "not valid here",
        "help": "did you mean `crash`?", "code": null,
    });
    assert_eq!(errors[0], expected);
    for path in [&*invalid, "/nowhere/at/all.kdl"] {
        assert_eq!(scenario(&["check", "--json", path]), scenario(&["run", "--json", path]));
    }
    let simulated = file(dir.path(), "simulated.kdl", "simulation seed=1 {\n}\n");
    for (path, line) in [(&*simulated, Some(1)), ("/nowhere/at/all.kdl", None)] {
        let errors = reported(&[path]);
        assert_eq!((errors[0]["file"].as_str(), errors[0]["line"].as_u64()), (Some(path), line));
    }
    let passing = file(dir.path(), "held.kdl", PASSING);
    let unreachable = reported(&["--bootstrap-server", "127.0.0.1:1", &passing]);
    assert_eq!(unreachable[0]["message"], "no Kafka broker responded at 127.0.0.1:1");
}

#[test]
#[ignore = "slow: runs every scenario over sockets"]
fn all_scenarios_pass_on_real_listeners() {
    let (code, out, err) = scenario(&["run", &scenarios(""), "--live"]);
    assert_eq!(code, Some(0), "{out}{err}");
}

#[test]
#[ignore = "slow: runs every scenario over sockets"]
fn all_scenarios_pass_against_a_cluster_with_a_scenario_port() {
    let dir = tempfile::tempdir().unwrap();
    let served = KlammProcess::start(&["--brokers", "2", "--topic", "kept:2:1", "--scenario-port", "0"]);
    let (bootstrap, scenario_server) = (served.bootstrap(), served.line["control"].as_str().unwrap());
    let (code, out, err) = scenario(&[
        "run",
        &scenarios(""),
        "--bootstrap-server",
        bootstrap,
        "--scenario-server",
        scenario_server,
    ]);
    assert_eq!(code, Some(0), "{out}{err}");
    // The cluster is back in its initial state.
    assert!(klamm_ok(&["topics", "--bootstrap-server", bootstrap, "list"], "").contains("kept"));

    let passing = file(dir.path(), "held.kdl", PASSING);
    let (code, out, _) = scenario(&[
        "run",
        &passing,
        "--bootstrap-server",
        bootstrap,
        "--scenario-server",
        scenario_server,
        "--seed",
        "7",
    ]);
    assert_eq!(code, Some(0), "{out}");
    let failed = file(dir.path(), "failed.kdl", &PASSING.replace("consumed c a b", "consumed c a"));
    let (code, out, _) =
        scenario(&["run", &failed, "--bootstrap-server", bootstrap, "--scenario-server", scenario_server]);
    assert_eq!(code, Some(1), "{out}");
    assert!(out.contains("actual    consumed a b\n"), "{out}");
}

#[test]
fn administrative_steps_are_authorized_on_every_backend() {
    let text = r#"
scenario "A"
cluster brokers=2
config authorizer.class.name=kafka.security.authorizer.AclAuthorizer super.users="User:root"
topic t replicas="1,2"
producer p idempotence=#false
produce p a to=t-0 error=TOPIC_AUTHORIZATION_FAILED
create-acl allow ANONYMOUS Write topic=t
produce p b to=t-0 offset=0
alter-config t retention.ms=100000
fail-over t-0
delete-acl allow ANONYMOUS Write topic=t
produce p c to=t-0 error=TOPIC_AUTHORIZATION_FAILED
"#;
    let dir = tempfile::tempdir().unwrap();
    let path = file(dir.path(), "acls.kdl", text);
    let served = KlammProcess::start(&["--brokers", "2", "--scenario-port", "0"]);
    let scenario_server = served.line["control"].as_str().unwrap();
    let remote = ["--bootstrap-server", served.bootstrap(), "--scenario-server", scenario_server];
    for backend in [&[][..], &["--live"], &remote] {
        let (code, out, err) = scenario(&[&["run", &path], backend].concat());
        assert_eq!(code, Some(0), "{backend:?}: {out}{err}");
    }
}

#[test]
fn scenario_server_must_control_the_bootstrap_cluster() {
    let dir = tempfile::tempdir().unwrap();
    let passing = file(dir.path(), "held.kdl", PASSING);
    let served = KlammProcess::start(&["--scenario-port", "0"]);
    let (bootstrap, scenario_server) = (served.bootstrap(), served.line["control"].as_str().unwrap());
    let (code, out, err) = scenario(&[
        "run",
        &passing,
        "--bootstrap-server",
        "127.0.0.1:1",
        "--scenario-server",
        scenario_server,
    ]);
    let reported = format!(
        "the scenario server at {scenario_server} controls the cluster at {bootstrap}, not 127.0.0.1:1"
    );
    assert_eq!((code, out.as_str(), err.as_str()), (Some(2), "", &*format!("klamm: {reported}\n")));
    // An unreachable scenario server is a usage error.
    drop(served);
    let (code, _, err) =
        scenario(&["run", &passing, "--bootstrap-server", "127.0.0.1:1", "--scenario-server", "127.0.0.1:1"]);
    assert_eq!(code, Some(2));
    assert!(err.starts_with("klamm: cannot connect to a klamm scenario server at 127.0.0.1:1: "), "{err}");
}

#[test]
fn only_portable_scenarios_run_against_an_external_cluster() {
    let dir = tempfile::tempdir().unwrap();
    let passing = file(dir.path(), "held.kdl", PASSING);
    let served = KlammProcess::start(&["--brokers", "3"]);
    let (code, out, err) = scenario(&["run", &passing, "--bootstrap-server", served.bootstrap()]);
    assert_eq!(code, Some(0), "{out}{err}");
    let (code, out, err) = scenario(&["run", &scenarios("acks"), "--bootstrap-server", served.bootstrap()]);
    assert_eq!((code, out.as_str()), (Some(2), ""), "{err}");
    assert!(err.contains("`crash` needs more than client requests"), "{err}");
    assert!(err.contains("--scenario-server"), "{err}");
    assert_eq!(scenario(&["check", "--portable", &passing]).0, Some(0));
    assert_eq!(scenario(&["check", "--portable", &scenarios("acks")]).0, Some(2));
    drop(served);
    let (code, _, err) = scenario(&["run", &passing, "--bootstrap-server", "127.0.0.1:1"]);
    assert_eq!((code, err.as_str()), (Some(2), "klamm: no Kafka broker responded at 127.0.0.1:1\n"));
}

/// The producer negotiates API versions with a cluster whose release it does not know.
#[test]
#[ignore = "run by `cargo xtask test --extended`"]
fn transactions_pass_against_older_and_current_releases() {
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
    let dir = tempfile::tempdir().unwrap();
    let committed = file(dir.path(), "committed.kdl", COMMITTED);
    for release in ["3.3", "3.8", "4.4"] {
        let served = KlammProcess::start(&["--brokers", "1", "--kafka-version", release]);
        let (code, out, err) = scenario(&["run", &committed, "--bootstrap-server", served.bootstrap()]);
        assert_eq!(code, Some(0), "{release}: {out}{err}");
    }
}

#[test]
fn broker_0_gets_an_empty_disk_over_sockets() {
    let dir = tempfile::tempdir().unwrap();
    let steps = "scenario A\ncluster brokers=2 first-broker=0\ntopic t replicas=\"0\"\nproducer p\nproduce p a\n\
                 stop 0\nreplace-disk 0\nstart 0\nsettle\nproduce p b offset=0";
    let path = file(dir.path(), "disk.kdl", steps);
    let served = KlammProcess::start(&["--scenario-port", "0"]);
    let remote = [
        "--bootstrap-server",
        served.bootstrap(),
        "--scenario-server",
        served.line["control"].as_str().unwrap(),
    ];
    for backend in [&["--live"][..], &remote] {
        let (code, out, err) = scenario(&[&["run", &path], backend].concat());
        assert_eq!(code, Some(0), "{backend:?}: {out}{err}");
    }
}

#[test]
fn advance_beyond_the_clock_is_rejected_with_its_line() {
    let dir = tempfile::tempdir().unwrap();
    let path =
        file(dir.path(), "a.kdl", "scenario A\ntopic t\nrepeat 2 { advance 106000d; }\nadvance 106000d\n");
    let (code, _, error) = scenario(&["check", &path]);
    assert_eq!(code, Some(2));
    assert!(error.contains("beyond the clock's range of 213000d") && error.contains("a.kdl:4:1"), "{error}");
}
