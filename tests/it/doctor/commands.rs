//! Checks that the commands in findings can be pasted into a shell with Kafka's tools, and that
//! they fix the problem.

use std::path::Path;
use std::process::Command;
use std::time::Duration;

use klamm::blocking::Cluster;
use klamm_remote::doctor::{Finding, Thresholds, findings};
use klamm_tests::{TIMEOUT, java, process, toolchain, wait_until};
use klamm_world::fault::{DiskFault, DiskScope};

use super::client::{AddPartitions, Member, begin_transaction, commit_without_member, produce};
use super::{diagnose, find, find_with, healthy, kinds, limits, observe, up};

/// The name and main class of each Kafka script.
const SCRIPTS: [(&str, &str); 9] = [
    ("kafka-cluster", "ClusterTool"),
    ("kafka-configs", "ConfigCommand"),
    ("kafka-consumer-groups", "consumer.group.ConsumerGroupCommand"),
    ("kafka-leader-election", "LeaderElectionCommand"),
    ("kafka-log-dirs", "LogDirsCommand"),
    ("kafka-metadata-quorum", "MetadataQuorumCommand"),
    ("kafka-reassign-partitions", "reassign.ReassignPartitionsCommand"),
    ("kafka-topics", "TopicCommand"),
    ("kafka-transactions", "TransactionsCommand"),
];

/// A shell in a temporary directory, with Kafka's scripts on its `PATH`.
struct Shell {
    dir: tempfile::TempDir,
}

impl Shell {
    /// Returns `None` if Java is not installed.
    fn open(test: &str) -> Option<Self> {
        if toolchain::skip(test, &java::PROGRAMS) {
            return None;
        }
        let dir = tempfile::tempdir().unwrap();
        let java = java::command().unwrap();
        let words = std::iter::once(java.get_program()).chain(java.get_args());
        let words: Vec<_> = words.map(|word| format!("'{}'", word.to_str().unwrap())).collect();
        for (name, class) in SCRIPTS {
            let script =
                format!("#!/bin/sh\nexec {} org.apache.kafka.tools.{class} \"$@\"\n", words.join(" "));
            write_script(&dir.path().join(format!("{name}.sh")), &script);
        }
        Some(Self { dir })
    }

    /// Runs a command that must succeed, and returns its output.
    #[track_caller]
    fn run(&self, command: &str) -> String {
        self.try_run(command).unwrap_or_else(|error| panic!("{command}\n{error:#}"))
    }

    fn try_run(&self, command: &str) -> anyhow::Result<String> {
        let path = format!("{}:{}", self.dir.path().display(), std::env::var("PATH")?);
        let mut bash = Command::new("bash");
        bash.args(["-o", "pipefail", "-c", command]).env("PATH", path).current_dir(self.dir.path());
        process::run("command", bash, self.dir.path(), TIMEOUT)
    }

    /// Runs a finding's commands and waits until the finding is gone.
    #[track_caller]
    fn fix(&self, cluster: &Cluster, finding: &Finding, limits: &Thresholds) {
        assert!(!finding.commands.is_empty(), "{finding:?}");
        for command in &finding.commands {
            self.run(command);
        }
        gone(cluster, finding.kind, limits);
    }
}

fn write_script(path: &Path, text: &str) {
    use std::os::unix::fs::PermissionsExt as _;
    std::fs::write(path, text).unwrap();
    std::fs::set_permissions(path, std::fs::Permissions::from_mode(0o755)).unwrap();
}

#[track_caller]
fn gone(cluster: &Cluster, kind: &str, limits: &Thresholds) {
    let mut last = Vec::new();
    let gone = wait_until(TIMEOUT, || {
        last = diagnose(&up(cluster), limits);
        last.iter().all(|finding| finding.kind != kind).then_some(())
    });
    assert!(gone.is_some(), "{last:?}");
}

#[test]
#[ignore = "slow: starts a JVM for each call of Kafka's tools"]
fn commands_fix_topic_findings() {
    let Some(shell) = Shell::open("doctor topics") else { return };
    let minimum =
        |name: &str, minimum: &str| klamm::TopicSpec::new(name, 1, 3).config("min.insync.replicas", minimum);
    let cluster = healthy().config("auto.leader.rebalance.enable", "false").topic("alone", 2, 1);
    let cluster = cluster.topic_spec(minimum("brittle", "3")).topic_spec(minimum("lax", "1"));
    let cluster = cluster.start_blocking().unwrap();
    let leader = cluster.partition("orders", 2).unwrap().leader.unwrap();
    cluster.faults().move_leader("orders", 2, (1..=3).find(|id| *id != leader.0).unwrap()).unwrap();
    for kind in ["unpreferred-leader", "one-replica", "min-isr-too-high", "min-isr-too-low"] {
        shell.fix(&cluster, &find(&cluster, kind), &limits());
    }
    assert_eq!(kinds(&diagnose(&cluster.bootstrap_servers(), &limits())), [""; 0]);
}

#[test]
#[ignore = "slow: starts a JVM for each call of Kafka's tools"]
fn commands_fix_size_and_leader_skew() {
    let Some(shell) = Shell::open("doctor balance") else { return };
    let cluster = healthy().config("auto.leader.rebalance.enable", "false").start_blocking().unwrap();
    let at = cluster.bootstrap_servers();
    shell.run(&format!(
        "kafka-topics.sh --bootstrap-server {at} --create --topic heavy --replica-assignment 1:2,1:2,1:2,1:2,1:2,1:2"
    ));
    (0..6).for_each(|partition| produce(&at, "heavy", partition, 3_000));
    let limits =
        Thresholds { size_skew_mib: 0, size_skew_percent: 40, leader_skew_partitions: 3, ..limits() };
    let leaders = find_with(&cluster, "leaders-uneven", &limits);
    shell.fix(&cluster, &find_with(&cluster, "sizes-uneven", &limits), &limits);
    let Some((elect, _)) = leaders.commands.split_last() else { panic!("{leaders:?}") };
    let elected = wait_until(TIMEOUT, || shell.try_run(elect).ok());
    assert!(elected.is_some(), "{elect}");
    gone(&cluster, "leaders-uneven", &limits);
}

#[test]
#[ignore = "slow: starts a JVM for each call of Kafka's tools"]
fn commands_end_long_and_hanging_transactions() {
    let Some(shell) = Shell::open("doctor transactions") else { return };
    let cluster = healthy().config("transaction.partition.verification.enable", "false");
    let cluster = cluster.start_blocking().unwrap();
    let at = cluster.bootstrap_servers();
    begin_transaction(&at, "it's late", "orders", AddPartitions::Send);
    cluster.clock().advance(Duration::from_secs(61));
    shell.fix(&cluster, &find(&cluster, "transaction-long"), &limits());
    begin_transaction(&at, "copier", "orders", AddPartitions::Skip);
    shell.fix(&cluster, &find(&cluster, "transaction-hangs"), &limits());
}

#[test]
#[ignore = "slow: starts a JVM for each call of Kafka's tools"]
fn commands_advance_or_delete_groups() {
    let Some(shell) = Shell::open("doctor groups") else { return };
    // The records are from 1970.
    let cluster = healthy().config("log.retention.ms", "-1").start_blocking().unwrap();
    let at = cluster.bootstrap_servers();
    let mut member = Member::join(&at, "it's billing", "orders", 6);
    produce(&at, "orders", 1, 20);
    member.commit("orders", 1, 5);
    let found =
        findings(&observe(&at, Duration::from_millis(300)), &Thresholds { lag_records: 14, ..limits() });
    let [behind, still] = &found[..] else { panic!("{found:?}") };
    assert_eq!((behind.kind, still.kind), ("group-behind", "group-stands-still"));
    assert!(shell.run(&behind.commands[0]).contains("orders"));
    // The member's session expires, which leaves the group empty.
    cluster.clock().advance(Duration::from_secs(301));
    let abandoned = find(&cluster, "group-abandoned");
    assert_eq!(abandoned.subjects[0].detail, "15 records behind");
    let text = shell.run(&still.fallback.as_ref().unwrap().command);
    assert!(text.lines().any(|line| line.split_whitespace().last() == Some("6")), "{text}");
    assert_eq!(find(&cluster, "group-abandoned").subjects[0].detail, "14 records behind");
    shell.run(&abandoned.fallback.unwrap().command);
    commit_without_member(&at, "done", "orders", 9);
    shell.fix(&cluster, &find(&cluster, "group-offset-ahead"), &limits());
    shell.run(&find(&cluster, "group-empty").fallback.unwrap().command);
    assert_eq!(kinds(&diagnose(&at, &limits())), [""; 0]);
}

#[test]
#[ignore = "slow: starts a JVM for each call of Kafka's tools"]
fn commands_start_or_unregister_broker() {
    let Some(shell) = Shell::open("doctor brokers") else { return };
    let cluster = healthy().brokers(4).start_blocking().unwrap();
    let long = Duration::from_secs(40);
    let crash = |id: i32| {
        cluster.broker(id).unwrap().crash().unwrap();
        cluster.clock().advance(long);
    };
    let two = "--create --topic two --replica-assignment 1:2 --config min.insync.replicas=1";
    shell.run(&format!("kafka-topics.sh --bootstrap-server {} {two}", up(&cluster)));
    crash(2);
    // This command must run on the broker's host, so the test only compares its text.
    let start = "bin/kafka-server-start.sh -daemon config/server.properties";
    assert_eq!(find(&cluster, "broker-away").commands, [start]);
    assert_eq!(find(&cluster, "under-replicated").commands, [start]);
    crash(1);
    cluster.broker(2).unwrap().restart().unwrap();
    let lost = find(&cluster, "no-leader");
    assert_eq!((&lost.commands[..], &lost.subjects[0].name[..]), (&[start.to_owned()][..], "two-0"));
    shell.run(&lost.fallback.unwrap().command);
    gone(&cluster, "no-leader", &limits());

    let away = find(&cluster, "broker-away");
    shell.run(&away.fallback.unwrap().command);
    gone(&cluster, "broker-away", &limits());
}

/// Findings that need manual work suggest a command that shows more detail.
#[test]
fn diagnostic_commands_show_the_problem() {
    let Some(shell) = Shell::open("doctor looks") else { return };
    let cluster = healthy().controllers(3).log_dirs(["/d0", "/d1"]).start_blocking().unwrap();
    let full = DiskFault::Full { scope: DiskScope::Path("d1".to_owned()), after_bytes: 1_000_000 };
    let _ = cluster.broker(2).unwrap().disk(full).unwrap().may_not_fire();
    (0..6).for_each(|partition| produce(&cluster.bootstrap_servers(), "orders", partition, 10));
    let full = find_with(&cluster, "disk-full", &Thresholds { disk_percent: 0, ..limits() });
    let text = shell.run(&full.commands[0]);
    assert!(text.contains("/d1"), "{text}");

    let leader = cluster.active_controller().unwrap();
    let late = (100..103).find(|id| *id != leader.0).unwrap();
    cluster.node(late).crash().unwrap();
    cluster.clock().advance(Duration::from_secs(40));
    let text = shell.run(&find(&cluster, "controller-behind").commands[0]);
    assert!(text.contains(&late.to_string()), "{text}");
}
