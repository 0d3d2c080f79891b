//! Tests of `--import`, and of data directories with Kafka's or damaged files.
//!
//! `fixtures/kafka-4.4-incidents.tar.gz` is a copy of three running combined nodes of Apache Kafka
//! 4.4.0, without the indexes and the records of `mv`. Node 3 had been killed. It has the only
//! replica of `off`, and a record of `div` that the new leader lacks. The transaction `stuck` is
//! open in `pay`, `mv` has a throttled reassignment, and the group `slow` lags. The internal topics
//! have every type of record that this release writes.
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

    /// The incidents of the fixture, in `kafka/k1` to `kafka/k3`.
    fn from_kafka() -> Self {
        let evidence = Self(tempfile::tempdir().unwrap());
        let archive = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/kafka-4.4-incidents.tar.gz");
        evidence.ok(&format!("mkdir kafka; tar -xzf '{archive}' -C kafka"));
        evidence
    }

    /// Runs a script next to a cluster with these options, and checks the script's own output.
    #[track_caller]
    fn shows(&self, options: &str, script: &str, expected: &[&str]) {
        std::fs::write(self.0.path().join("script"), script).unwrap();
        self.prints(
            &format!("klamm run {options} --http 0 -- sh -ec 'exec 2>&1; . ./script' 2>warnings"),
            expected,
        );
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

const INCIDENTS: &str = r#"expect {
    broker 3 up=#false
    partition off-0 leader=none elr="3"
    partition div-0 leader=2 isr="2"
    partition mv-0 leader=1 isr="1"
    partition pay-0 last-stable-offset=1
    group slow members=1
    group mixed members=2
}"#;

#[test]
fn import_reports_the_incidents_in_kafkas_files_and_decodes_all_records() {
    let evidence = Evidence::from_kafka();
    let output = evidence.ok("klamm run --import . -- true");
    for part in [
        "below .: kafka/k1, kafka/k2, kafka/k3\n",
        "fenced brokers: 3\n",
        "offline partitions: off-0\n",
        "without replica 3: div-0, __consumer_offsets-0",
        "div-0 on broker 3 has diverged",
        "mv-0 to replica 2 (throttled)\n",
        "open transactions: stuck in pay-0 from offset 1\n",
        "the fenced brokers start, the replicas catch up, the open transactions time out",
        "add --import-frozen",
    ] {
        assert!(output.contains(part), "{part}\n{output}");
    }
    assert!(!output.contains("cannot decode") && !output.contains("not rejoined"), "{output}");
    evidence.prints(
        "klamm run --import kafka/k1 -- true",
        &["broker 2 is in the ISR of these partitions, but its directory is missing: "],
    );
}

#[test]
fn frozen_import_keeps_the_incidents_until_it_is_healed() {
    let script = format!(
        "klamm step '{INCIDENTS}' 'advance 15m' '{INCIDENTS}'
         klamm why --group slow
         klamm why pay-0 --about consume --read-committed
         klamm step heal 'advance 20m' 'expect {{ partition mv-0 isr=\"2\"; group slow members=0; broker 3 up=#false; }}'
         klamm why pay-0 --about consume --read-committed"
    );
    Evidence::from_kafka().shows(
        "--import kafka --import-frozen",
        &script,
        &[
            "unread from offset 5",
            "It does not time out while the cluster is frozen",
            "all records are committed",
        ],
    );
}

#[test]
fn repairs_work_on_a_frozen_import() {
    let script = r#"klamm step 'alter-config mv follower.replication.throttled.replicas=""' 'start 3' 'advance 15s' \
        'expect { partition mv-0 isr="2"; partition off-0 leader=3; partition div-0 isr="2,3"; }' \
        'time-out-transaction stuck' 'advance 1s' 'expect { partition pay-0 last-stable-offset=4; }' \
        'consumer c group=new' 'subscribe c lag' 'poll c within=5s' 'expect { group new members=1; }' \
        'kill-consumer c' 'advance 1m' 'expect { group new members=0; group slow members=1; }'"#;
    Evidence::from_kafka().shows("--import kafka --import-frozen", script, &[]);
}

/// One broker with a record and a commit that are ten days old, in a topic that retains one day.
fn old_record_and_commit() -> Evidence {
    Evidence::of(
        "--brokers 1",
        r#"skew 1 behind=10d; create-topic t replicas="1" retention.ms=86400000 message.timestamp.type=LogAppendTime
           producer p; produce p a
           consumer c group=g; assign c t-0; commit c t-0 offset=1"#,
    )
}

const ARE_KEPT: &str = "'expect { replica 1 of=t-0 log-start=0; committed g t-0 1; }'";
const HAVE_EXPIRED: &str = "'expect { replica 1 of=t-0 log-start=1; committed g t-0; }'";

#[test]
fn age_of_imported_records_and_commits_counts_from_the_first_start() {
    let evidence = old_record_and_commit();
    evidence.ok("klamm run --import k1 --data-dir copy -- true");
    for options in ["--import k1", "--data-dir copy"] {
        let script = format!("klamm step 'advance 23h' {ARE_KEPT} 'advance 7d' {HAVE_EXPIRED}");
        evidence.shows(options, &script, &[]);
    }
}

#[test]
fn imported_records_and_commits_expire_by_their_timestamps_on_request() {
    let script = format!("klamm step 'advance 1h' {HAVE_EXPIRED}");
    old_record_and_commit().shows("--import k1 --expire-by-timestamp", &script, &[]);
}

#[test]
fn frozen_import_keeps_old_records_and_commits() {
    let script = format!(
        "klamm step 'advance 8d' {ARE_KEPT} heal 'advance 1m' 'expect {{ replica 1 of=t-0 log-start=1; }}'"
    );
    old_record_and_commit().shows("--import k1 --import-frozen", &script, &[]);
}

#[test]
fn stored_isrs_are_complete_at_the_start() {
    let script =
        r#"klamm step 'expect { partition pay-0 isr="1,2"; partition lag-0 isr="1,2"; }' 'fail-over pay-0'"#;
    Evidence::from_kafka().shows("--import kafka", script, &[]);
}

#[test]
fn undecodable_internal_record_is_reported() {
    let evidence = Evidence::of("--brokers 1 --topic x", "producer p; produce p value key=unknown to=x-0");
    evidence.prints(
        "rm -r k1/__cluster_metadata-0; mv k1/x-0 k1/__consumer_offsets-0; klamm run --import k1 -- true",
        &["cannot decode", "1 record in __consumer_offsets-0 from offset 0"],
    );
}

#[test]
fn damage_after_the_recovery_point_drops_the_later_segments() {
    let evidence = Evidence::of(
        "--brokers 1",
        r#"create-topic t replicas="1" segment.ms=1000; producer p; produce p a; produce p b; advance 2s; produce p c"#,
    );
    evidence.ok(&format!("rm k1/.kafka_cleanshutdown; truncate -s -3 {SEGMENT}"));
    evidence.rejects("--import k1", &[SEGMENT, "is damaged"]);
    evidence.ok(r"printf '0\n1\nt 0 1\n' > k1/recovery-point-offset-checkpoint");
    evidence.prints("klamm run --import k1 -- true", &["all later segments are dropped"]);
    assert_eq!(evidence.ok("klamm run --import k1 -- klamm consume t -e --raw 2>/dev/null"), "a\n");
}

#[test]
fn cleaner_offsets_are_kept() {
    let evidence = Evidence::simple();
    evidence.prints(
        r"printf '0\n1\nt 0 1\n' > k1/cleaner-offset-checkpoint; klamm run --import k1 --data-dir copy -- true
          cat copy/node-1/logs/cleaner-offset-checkpoint",
        &["\nt 0 1\n"],
    );
}

#[test]
fn replica_that_is_imported_alone_is_readable_but_rejects_acks_all() {
    let evidence = Evidence::of(
        "--brokers 2",
        r#"create-topic t replicas="1,2" min.insync.replicas=2; producer p acks=1; stop 2; produce p unreplicated"#,
    );
    let script = "klamm consume t -e --raw; ! echo more | klamm produce t --retry-timeout 0s 2>&1";
    evidence.shows("--import k1", script, &["unreplicated\n", "NOT_ENOUGH_REPLICAS"]);
}

#[test]
fn resumed_import_and_properties_keep_the_stored_topology() {
    let evidence = Evidence::of("--broker-ids 2,4,6 --racks a,b,c --topic t", "advance 1s");
    let describe =
        "klamm scenario new s.kdl --bootstrap-server $KLAMM_BOOTSTRAP_SERVERS; cat s.kdl; rm s.kdl";
    let expected =
        [r#"broker-ids="2,4,6" combined=#true controllers=3"#, "broker 2 rack=a", "broker 6 rack=c"];
    evidence.ok("echo broker.rack=a > server.properties");
    evidence.shows(
        "--import k2 k4 k6 --combined --properties server.properties --data-dir copy",
        describe,
        &expected,
    );
    evidence.shows("--data-dir copy", describe, &expected);
    evidence.ok(r#"sed -i.old 's/"version": 1/"version": 2/' copy/topology.json"#);
    evidence.rejects("--data-dir copy", &["topology.json has version 2"]);
}

#[test]
fn interrupted_import_can_be_repeated_and_is_not_resumed() {
    let evidence = Evidence::simple();
    evidence.ok("mkdir -p copy/import.part/node-100 copy/node-1/logs");
    evidence.rejects("--data-dir copy", &["interrupted", "--import"]);
    evidence.prints("klamm run --import k1 --data-dir copy -- klamm consume t -e --raw", &["\na\nb\n"]);
    evidence.ok("mkdir copy/import.part");
    evidence.prints("klamm run --data-dir copy -- klamm consume t -e --raw", &["left over", "\na\nb\n"]);
}

#[test]
fn archives_and_several_clusters_get_advice() {
    let evidence = Evidence::from_kafka();
    evidence.ok("mkdir inbox; tar -czf \"inbox/ann's logs.tar.gz\" kafka; ln -s .. kafka/loop");
    let (_, output) = evidence.run("klamm run --import inbox -- true");
    let command = output.split('`').nth(1).unwrap();
    evidence.prints(&format!("{command}; klamm run --import unpacked -- klamm topics"), &["\npay "]);
    evidence.ok("sed -i.old 's/cluster.id=.*/cluster.id=other/' unpacked/kafka/k1/meta.properties");
    evidence.rejects("--import .", &["2 clusters", "cluster other: "]);
}

#[test]
fn only_the_owner_can_read_the_copy() {
    let evidence = Evidence::simple();
    let output = evidence.ok("umask 022; mkdir empty used; touch used/notes
         for dir in new empty used; do klamm run --import k1 --data-dir $dir -- true 2>warnings; done
         ls -ld new empty used used/node-1 | cut -c1-10");
    assert_eq!(Vec::from_iter(output.lines()), ["drwx------", "drwx------", "drwxr-xr-x", "drwx------"]);
}

#[test]
fn import_keeps_the_files_of_the_user_in_the_data_directory() {
    let evidence = Evidence::simple();
    for file in ["topology.json", "load-times.json", ".lock"] {
        let script = format!(
            "rm -rf copy; mkdir copy; echo mine > copy/{file}
             if klamm run --import k1 --data-dir copy -- true; then exit 1; fi
             grep -x mine copy/{file}"
        );
        evidence.prints(&script, &[file]);
    }
}
