//! Tests of `klamm run --scenario` and of the included scenarios. The applications are shell
//! scripts that use the klamm CLI as their client. `tests/it/application.rs` has real clients.
#![cfg(all(target_os = "linux", target_arch = "x86_64"))]

use std::fs;
use std::process::Command;

use tempfile::TempDir;

use crate::process::klamm_ok;

const KLAMM: &str = env!("CARGO_BIN_EXE_klamm");
const HEADER: &str = "scenario S\ntopic t replicas=\"1,2,3\"\nproducer p\n";
const CONSUMER: &str = r#"exec "$KLAMM" consume t --from-beginning --raw"#;
const IDLE: &str = "exec sleep 9999";
const RECORDS: &str = "{\"n\":1}\n{\"n\":2}\n{\"n\":3}\n";
const SCHEMA: &str = r#"{"type":"record","name":"O","fields":[{"name":"n","type":"int"}]}"#;

struct Finished {
    code: Option<i32>,
    stdout: String,
    stderr: String,
    dir: TempDir,
}

impl Finished {
    #[track_caller]
    fn assert(&self, code: i32, message: &str) {
        assert!(self.code == Some(code) && self.stderr.contains(message), "{:?}\n{}", self.code, self.stderr);
    }
}

fn run(steps: &str, options: &[&str], script: &str) -> Finished {
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join("s.kdl"), format!("{HEADER}{steps}")).unwrap();
    fs::write(dir.path().join("r.jsonl"), RECORDS).unwrap();
    fs::create_dir(dir.path().join("schemas")).unwrap();
    fs::write(dir.path().join("schemas/t-value.avsc"), SCHEMA).unwrap();
    let mut command = Command::new(KLAMM);
    command.args(["run", "--scenario=s.kdl"]).args(options).args(["--", "sh", "-c", script]);
    command
        .current_dir(dir.path())
        .env("KLAMM", KLAMM)
        .env_remove("KLAMM_REPORT")
        .env_remove("KLAMM_REPORT_DIR");
    let output = command.output().unwrap();
    let [stdout, stderr] = [output.stdout, output.stderr].map(|bytes| String::from_utf8(bytes).unwrap());
    Finished { code: output.status.code(), stdout, stderr, dir }
}

#[test]
fn application_reads_the_records_of_the_steps_on_either_clock() {
    for clock in [&[][..], &["--real-time"]] {
        let finished = run("produce p a\nadvance 100ms\nproduce p b", clock, CONSUMER);
        finished.assert(0, "PASSED");
        assert_eq!(finished.stdout, "a\nb\n");
        assert!(!finished.dir.path().join("klamm-report").exists());
    }
}

#[test]
fn waiting_steps_let_the_time_of_the_application_pass() {
    let steps = "advance 1m\nexpect-always during=1m { partition log-end=0; }\nadvance 1m\nexpect { topic t min-records=1; }";
    run(steps, &["--ready=true"], &format!(r#"sleep 150; echo a | "$KLAMM" produce t; {IDLE}"#))
        .assert(0, "PASSED");
}

#[test]
fn failed_expectation_exits_with_1_and_leaves_a_report() {
    let finished = run("expect { partition leader=3; }", &[], CONSUMER);
    finished.assert(1, "a step of the scenario failed");
    assert!(finished.dir.path().join("klamm-report/run-sh.html").exists());
}

#[test]
fn command_must_last_until_sigterm_and_no_longer() {
    let steps = "advance 30s\ncrash 3";
    run(steps, &["--ready=true"], "sleep 10").assert(1, "the steps from line 4 did not run");
    run(steps, &[], "exit 3").assert(1, "before it was ready");
    run(steps, &["--ready=true"], &format!("trap '' TERM; {IDLE}")).assert(1, "did not exit within 60 s");
}

#[test]
fn application_that_does_nothing_does_not_pass() {
    run("crash 3", &["--startup-timeout=2s"], IDLE).assert(2, "no client has connected");
    run("crash 3", &["--startup-timeout=2s", "--ready=false"], CONSUMER).assert(2, "never became ready");
    run("crash 3", &["--startup-timeout=2s", "--ready-group=g"], CONSUMER)
        .assert(2, "no consumer has joined group g");
    run("crash 3", &["--ready=true"], IDLE).assert(2, "wrote no record");
}

#[test]
fn consumer_that_stops_has_not_caught_up() {
    let script = format!(r#""$KLAMM" consume t --from-beginning | head -n 1; {IDLE}"#);
    let steps = "produce p a\nadvance 5s\nproduce p b\nadvance 5s\nproduce p c";
    run(steps, &["--catch-up-timeout=5s"], &script).assert(1, "did not catch up");
}

#[test]
fn lost_record_of_the_application_fails_unless_it_is_expected() {
    let script = format!(r#"sleep 5; echo a | "$KLAMM" produce t --acks 1; {IDLE}"#);
    let steps = "lose-unreplicated-records t-0\nadvance 20s\n";
    run(steps, &["--ready=true"], &script).assert(1, "lost or skipped records");
    run(&format!("{steps}expect {{ lost a; }}"), &["--ready=true"], &script)
        .assert(0, "as the scenario expects");
}

#[test]
fn topic_is_renamed_but_a_value_with_its_name_is_not() {
    let steps = "produce p t to=t-0\nexpect { partition t-0 log-end=1; }";
    let finished = run(steps, &["--rename-topic=my.topic-1"], &CONSUMER.replace(" t ", " my.topic-1 "));
    finished.assert(0, "PASSED");
    assert_eq!(finished.stdout, "t\n");
}

#[test]
fn several_topics_are_renamed_simultaneously() {
    let steps = "create-topic u\nproduce p first to=t-0\nproduce p second to=u-0";
    assert_eq!(run(steps, &["--rename-topic=t=u,u=v"], &CONSUMER.replace(" t ", " u ")).stdout, "first\n");
}

#[test]
fn last_line_has_the_counts_and_another_command_compares_the_output() {
    let script =
        r#""$KLAMM" consume t --from-beginning --raw | head -n 2 | "$KLAMM" produce out; exec sleep 9999"#;
    let options =
        ["--topic", "out", "--ready", "sleep 1", "--scenario-records", "t=r.jsonl", "--catch-up-timeout=5s"];
    let finished = run("produce p a\nadvance 1s\nproduce p b\nadvance 5s", &options, script);
    finished.assert(0, "; read 2 records, committed 0, wrote 2; the output was not compared\n");
    finished.assert(0, " --scenario s.kdl --topic out --records t=r.jsonl\n");
}

#[test]
fn fewer_writes_than_reads_are_unverified_unless_they_are_allowed() {
    let filter = r#""$KLAMM" consume t --from-beginning --raw | while read value; do
        case $value in [ab]) echo $value | "$KLAMM" produce out; esac; done"#;
    let steps = "topic out\nproduce p a skip b to=t-0";
    run(steps, &["--catch-up-timeout=5s"], filter).assert(
        2,
        "UNVERIFIED: the application may have dropped 1 record; if it filters or aggregates, pass \
         --allow-fewer-writes; read 3 records, committed 0, wrote 2",
    );
    run(steps, &["--allow-fewer-writes"], filter).assert(0, "PASSED");
    let inserted = "topic out\nproduce p a to=t-0\ninsert-tombstone t-0 key=a\ninsert-poison-pill t-0\n\
                    send p gone tombstone=#true to=t-0\nproduce p b to=t-0";
    run(inserted, &[], filter).assert(0, "read 5 records, committed 0, wrote 2");
    let aborted = "topic out\nproducer q transactional-id=T\ntransaction q init\ntransaction q begin\n\
                   produce q skip to=t-0\ntransaction q abort\nproduce p a to=t-0";
    run(aborted, &[], filter).assert(0, "read 1 record, committed 0, wrote 1");
}

#[test]
fn declared_output_must_be_written_but_may_be_late() {
    let steps = "topic out\napplication produces=out\nproduce p a to=t-0";
    run(steps, &["--ready=sleep 1", "--catch-up-timeout=1s"], CONSUMER).assert(2, "UNVERIFIED");
    let slow = r#""$KLAMM" consume t --from-beginning --raw | while read value; do
        sleep 5; echo $value | "$KLAMM" produce out; done"#;
    run(steps, &["--ready=sleep 1"], slow).assert(0, "PASSED");
}

#[test]
fn each_variant_gets_a_new_cluster_and_a_new_command() {
    let steps =
        "variants calm wrong last\nproduce p a\nadvance 1s\nwhen wrong { expect { partition leader=3; }; }";
    let finished = run(steps, &[], CONSUMER);
    finished.assert(1, "FAILED: 1 of 3 variants (wrong) failed\n");
    assert_eq!(finished.stdout, "a\na\na\n");
    assert!(finished.dir.path().join("klamm-report/run-sh-wrong.html").exists());
    assert_eq!(run(steps, &["--variant=last"], CONSUMER).stdout, "a\n");
    run(steps, &["--record=run.klamm"], CONSUMER).assert(2, "select one with --variant");
}

#[test]
fn signal_ends_all_variants_although_the_command_exits_with_0() {
    let script = "echo started; trap 'exit 0' TERM; kill $PPID; sleep 9999 & wait";
    let finished = run("variants first second\nadvance 1s", &[], script);
    finished.assert(143, "INTERRUPTED");
    assert_eq!(finished.stdout, "started\n");
}

#[test]
fn records_take_their_contents_from_a_file_and_keep_their_names() {
    let steps = "produce p a\nsend p gone tombstone=#true\nload p every=10ms\nadvance 1s\nend-load p\n\
                 consumer c\nconsume c t-0\nexpect { log 1 a \"(null)\" load0 load1; load p at-least=2 lost=0; }";
    let finished = run(steps, &["--scenario-records=t=r.jsonl"], CONSUMER);
    finished.assert(0, "the load of p ended early, after 2 records, because --scenario-records has no more");
    assert_eq!(
        Vec::from_iter(finished.stdout.lines().filter(|line| line.starts_with('{'))).join("\n"),
        RECORDS.trim()
    );
}

#[test]
fn only_records_from_a_file_are_encoded_with_a_schema() {
    let finished = run(
        "produce p a\nexpect { log 1 a; }",
        &["--schemas=schemas", "--scenario-records=t=r.jsonl"],
        CONSUMER,
    );
    finished.assert(0, "PASSED");
    assert_eq!(finished.stdout, "\0\0\0\0\u{1}\u{2}\n");
    run("produce p a", &["--schemas=schemas"], CONSUMER).assert(0, "are not encoded with its schema");
}

#[test]
fn exit_at_a_record_of_the_scenario_names_the_record() {
    let script = r#""$KLAMM" consume t --from-beginning --raw | { read -r line; kill -USR1 0; }"#;
    let finished = run("advance 1s\nproduce p tea\nadvance 1m", &[], script);
    finished.assert(1, "the scenario's record at offset 0 of t-0 (value=tea)");
    finished.assert(1, "pass --scenario-records t=FILE");
}

#[test]
fn fault_that_never_fires_is_not_blamed_on_the_application() {
    let headline = "FAILED: no request matched the fault of line 4, so it never fired; read 0 records";
    run("reject-produce t", &[], CONSUMER).assert(1, headline);
    run("reject-produce t as=failure\nawait-fired failure within=2s", &[], CONSUMER).assert(1, headline);
}

#[test]
fn waits_for_a_group_need_only_fetches_with_no_commits() {
    let steps = "produce p a\nexpect-eventually { group g caught-up=#true; }\nadvance 1s\nproduce p b\nadvance 1s\n\
                 produce p c\nexpect-eventually { group g caught-up=#true; }";
    run(steps, &["--no-commits"], CONSUMER).assert(0, "fetched every record");
    let stops = format!(r#""$KLAMM" consume t --from-beginning | head -n 1; {IDLE}"#);
    run(steps, &["--no-commits"], &stops).assert(1, "stopped fetching, so the application did not catch up");
}

#[test]
fn failed_send_is_a_loss_only_if_the_application_writes_later_records() {
    let send = |value: &str| format!(r#"sleep 2; echo {value} | "$KLAMM" produce t"#);
    let (steps, options) = ("reject-produce t\nadvance 10s", ["--ready=true", "--catch-up-timeout=5s"]);
    run(steps, &options, &format!("{}; {IDLE}", send("a")))
        .assert(1, "FAILED: the application did not catch up");
    run(steps, &options, &format!("{}; {}; {IDLE}", send("a"), send("b")))
        .assert(1, "lost or skipped records");
}

#[test]
fn scenario_run_points_a_program_to_klamm_run() {
    let output = Command::new(KLAMM).args(["scenario", "run", "APP-02", "--", KLAMM]).output().unwrap();
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.code() == Some(2) && stderr.contains("klamm run --scenario APP-02 -- "),
        "{stderr}"
    );
}

#[test]
fn invalid_choices_are_rejected_before_the_command_starts() {
    for (steps, option, message) in [
        ("crash 1", "--brokers=5", "the number of brokers is 3, not 5"),
        ("crash 1", "--topic=t", "already creates the topic t"),
        ("crash 1", "--variant=v", "there is no variant v"),
        ("crash 1", "--rename-group=g", "there is no group"),
        ("create-topic u", "--rename-topic=v", "there are several: t, u"),
        ("create-topic u", "--rename-topic=x=v", "there is no topic x to rename; choose one of t, u"),
        ("crash 1", "--scenario-records=t=r.jsonl", "the scenario writes no record to the topic t"),
        ("produce p a b c d", "--scenario-records=t=r.jsonl", "needs at least 4 records for the topic t"),
        (r#"produce p "{"n":2}""#, "--real-time", r##"use `#"{"n":2}"#`"##),
        ("crsh 1", "--real-time", "s.kdl:4"),
    ] {
        let finished = run(steps, &[option], "echo started");
        finished.assert(2, message);
        assert_eq!(finished.stdout, "");
    }
}

#[test]
fn id_selects_an_included_scenario_unless_a_file_has_that_name() {
    assert!(klamm_ok(&["scenario", "list"], "").contains("APP-06"));
    assert!(klamm_ok(&["scenario", "show", "APP-06"], "").contains("insert-tombstone"));
    assert!(klamm_ok(&["scenario", "run", "APP-06"], "").contains("insert-tombstone"));
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join("APP-06"), format!("{HEADER}produce p own")).unwrap();
    let output =
        Command::new(KLAMM).args(["scenario", "run", "APP-06"]).current_dir(dir.path()).output().unwrap();
    assert!(String::from_utf8_lossy(&output.stdout).contains("produce p own"), "{output:?}");
}
