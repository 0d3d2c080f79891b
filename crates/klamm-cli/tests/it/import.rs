//! Tests of `--import`, and of data directories with Kafka's or damaged files.
#![cfg(unix)]

use std::process::Command;

use tempfile::TempDir;

const SEGMENT: &str = "k1/t-0/00000000000000000000.log";

/// A directory in which shell scripts run. `k1`, `k2` … are the log directories of a cluster.
struct Evidence(TempDir);

impl Evidence {
    /// Runs steps on a cluster, and copies its log directories.
    fn of(options: &str, steps: &str) -> Self {
        let evidence = Self(tempfile::tempdir().unwrap());
        std::fs::write(evidence.0.path().join("steps"), steps).unwrap();
        evidence.ok(&format!(
            "klamm run {options} --data-dir d --http 0 -- sh -ec 'klamm step \"$(cat steps)\"'
             for dir in d/node-?; do cp -r $dir/logs k${{dir#*-}}; done"
        ));
        evidence
    }

    /// One broker, on which topic `t` has the records a and b from two leader epochs.
    fn simple() -> Self {
        Self::of(
            "--brokers 1 --topic t --topic u",
            "producer p; produce p a to=t-0; stop 1; start 1; settle; producer q; produce q b to=t-0",
        )
    }

    fn run(&self, script: &str) -> (Option<i32>, String) {
        let bin = std::path::Path::new(env!("CARGO_BIN_EXE_klamm")).parent().unwrap().display();
        let mut shell = Command::new("sh");
        shell.current_dir(self.0.path()).env("PATH", format!("{bin}:{}", std::env::var("PATH").unwrap()));
        let output =
            shell.env("KLAMM_REPORT", "0").args(["-ec", &format!("exec 2>&1\n{script}")]).output().unwrap();
        (output.status.code(), String::from_utf8(output.stdout).unwrap())
    }

    #[track_caller]
    fn ok(&self, script: &str) -> String {
        let (code, output) = self.run(script);
        assert_eq!(code, Some(0), "{script}\n{output}");
        output
    }

    #[track_caller]
    fn prints(&self, script: &str, expected: &[&str]) {
        let output = self.ok(script);
        assert!(expected.iter().all(|part| output.contains(part)), "{script}\n{output}");
    }

    #[track_caller]
    fn rejects(&self, options: &str, expected: &[&str]) {
        let (code, output) = self.run(&format!("klamm run {options} -- true"));
        assert!(code != Some(0) && expected.iter().all(|part| output.contains(part)), "{options}\n{output}");
    }

    fn edit(&self, file: &str, change: impl FnOnce(&mut Vec<u8>)) {
        let mut bytes = std::fs::read(self.0.path().join(file)).unwrap();
        change(&mut bytes);
        std::fs::write(self.0.path().join(file), bytes).unwrap();
    }
}

#[test]
fn import_copies_to_memory_or_a_data_directory_and_leaves_the_source_unchanged() {
    let evidence = Evidence::simple();
    evidence.ok("cp -r k1 before");
    for options in
        ["--import k1", "--import k1 --controllers 3", "--import k1/t-0", "--import k1 --data-dir copy"]
    {
        evidence.prints(
            &format!("klamm run {options} -- sh -c 'echo c | klamm produce t; klamm consume t -e --raw'"),
            &["\na\nb\nc\n"],
        );
    }
    evidence.prints("klamm run --brokers 1 --data-dir copy -- klamm consume t -e --raw", &["\na\nb\nc\n"]);
    evidence.rejects("--import k1 --data-dir copy", &["already has a cluster"]);
    evidence.rejects("--import k1 --data-dir k1/new", &["must not change"]);
    for options in [
        "--data-dir k1",
        "--data-dir k1 --secure ssl",
        "--data-dir k1/t-0",
        &format!("--records t={SEGMENT}"),
    ] {
        evidence.rejects(options, &["--import"]);
    }
    evidence.ok("diff -r k1 before");
}

#[test]
fn damaged_segment_is_named_and_other_topics_can_be_selected() {
    let evidence = Evidence::simple();
    evidence.edit(SEGMENT, |bytes| bytes.truncate(bytes.len() - 3));
    evidence.rejects("--import k1", &[SEGMENT, "is damaged"]);
    evidence.prints(
        "rm k1/.kafka_cleanshutdown; klamm run --import k1 -- klamm consume t -e --raw",
        &["ends with an incomplete batch", "\na\n"],
    );
    evidence.edit(SEGMENT, |bytes| bytes[65] ^= 1);
    evidence.rejects("--import k1 --data-dir copy", &[SEGMENT, "byte 0"]);
    evidence.edit(SEGMENT, |bytes| bytes[16] = 1);
    evidence.rejects("--import k1", &[SEGMENT, "record format v1"]);
    let topics = evidence.ok("klamm run --import k1 --import-topics u --data-dir copy -- klamm topics");
    assert!(topics.contains("\nu ") && !topics.contains("\nt "), "{topics}");
    evidence.rejects("--import k1 --import-topics typo", &["topic typo"]);
}

#[cfg(target_os = "linux")]
#[test]
fn logs_that_exceed_the_memory_are_rejected_before_they_are_read() {
    let evidence = Evidence::simple();
    evidence.ok(&format!("truncate -s 2G {SEGMENT}"));
    evidence.rejects("--import k1 --max-memory 1G", &["MiB of memory", "--import-topics", "--data-dir"]);
}

#[test]
fn diverged_replica_is_reported_and_can_be_read_alone() {
    let evidence = Evidence::of(
        "--brokers 2",
        r#"create-topic t replicas="1,2"; producer p; produce p a; stop 2; produce p old; stop 1
           // The broker accepts requests only after it has learned that it is unfenced.
           start 2; expect-eventually { happened BrokerRunning node=2; }
           elect unclean t-0; expect-eventually { replica 2 leader-epoch=2; }; producer q; produce q new"#,
    );
    let read = "-- klamm consume t -e --raw";
    for _ in 0..2 {
        evidence.prints(
            &format!("klamm run --import k1 --import k2 {read}"),
            &["t-0 on broker 1 has diverged", "offsets 1 to 1", "\na\nnew\n"],
        );
        evidence.prints(&format!("klamm run --import k1 {read}"), &["\na\nold\n"]);
        // Without the metadata, the leader epochs decide.
        evidence.ok("rm -rf k?/__cluster_metadata-0");
    }
}

#[test]
fn stored_acls_and_credentials_are_honoured_or_fail_the_start() {
    let authorizer = "--config authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer --config allow.everyone.if.no.acl.found=true";
    let evidence = Evidence::of(
        &format!("--brokers 1 --topic t {authorizer}"),
        "create-acl deny ANONYMOUS Read topic=t",
    );
    evidence.rejects("--import k1", &["ACLs", "--import-without-security"]);
    evidence.prints(
        &format!("! klamm run --import k1 {authorizer} -- klamm consume t -e"),
        &["TOPIC_AUTHORIZATION_FAILED"],
    );
    evidence
        .ok(&format!("klamm run --import k1 {authorizer} --import-without-security -- klamm consume t -e"));

    let evidence = Evidence::of("--brokers 1 --topic t --user alice:secret", "advance 1s");
    evidence.rejects("--import k1", &["SCRAM credentials", "--import-without-security"]);
    let client = "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-256\nsasl.username=alice\nsasl.password=secret";
    evidence.prints(&format!("echo '{client}' > client; klamm run --import k1 --secure sasl_plaintext --user admin:other -- klamm topics --command-config client"), &["\nt "]);
}

#[test]
fn truncated_checkpoints_are_reported_and_epochs_are_rebuilt() {
    let evidence = Evidence::simple();
    let (file, start) =
        ("d/node-1/logs/t-0/leader-epoch-checkpoint", "klamm run --brokers 1 --data-dir d -- true");
    let entries = evidence.ok(&format!("sed -n 3,4p {file}"));
    for len in [0, 2, 8, 11] {
        evidence.edit(file, |bytes| bytes.truncate(len));
        evidence.prints(start, &["t-0/leader-epoch-checkpoint", "rebuilt from the batches"]);
        assert_eq!(evidence.ok(&format!("sed -n 3,4p {file}")), entries);
    }
    for name in
        ["replication-offset-checkpoint", "recovery-point-offset-checkpoint", "log-start-offset-checkpoint"]
    {
        evidence.edit(&format!("d/node-1/logs/{name}"), |bytes| *bytes = b"0\n1\nt 0 1".to_vec());
        evidence.prints(start, &[&format!("{name}: the last entry is incomplete")]);
    }
    assert!(!evidence.ok(start).contains("checkpoint"));
}
