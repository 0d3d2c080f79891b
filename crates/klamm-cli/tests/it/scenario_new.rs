//! Tests of `klamm scenario new` with a described or a running cluster.

use std::fmt::Write as _;

use klamm_common::Rng;

use crate::process::{KlammProcess, klamm_ok, klamm_with_stdin};

/// Returns the scenario, after it has passed.
fn generate(source: &[&str], input: &[u8]) -> String {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("a.kdl").display().to_string();
    let output = klamm_with_stdin(&[&["scenario", "new", &file], source].concat(), input);
    assert!(output.status.success(), "{output:?}\n{}", String::from_utf8_lossy(input));
    klamm_ok(&["scenario", "run", "--quiet", &file], "");
    std::fs::read_to_string(file).unwrap()
}

fn from_output(output: &str) -> String {
    generate(&["--describe", "-"], output.as_bytes())
}

fn utf16(text: &str) -> Vec<u8> {
    format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()
}

#[test]
fn generated_states_are_reproduced() {
    let list = |ids: &[i32]| Vec::from_iter(ids.iter().map(i32::to_string)).join(",");
    for seed in 0..30 {
        let mut rng = Rng::stream(seed, "describe");
        let mut brokers = [0, 7, 100, 1001];
        let down = Vec::from_iter(brokers.into_iter().filter(|_| rng.chance(0.3)));
        let has_elr = rng.chance(0.5);
        let mut output =
            format!("Topic: t\tPartitionCount: 6\tConfigs: min.insync.replicas={}\n", 1 + rng.below(2));
        let mut expected = Vec::new();
        for index in 0..6 {
            brokers.rotate_left(rng.below(4) as usize);
            let replicas = &brokers[..2 + usize::from(rng.chance(0.8))];
            let last = replicas[rng.below(replicas.len() as u64) as usize];
            let (leader, isr) = if down.contains(&last) {
                ("none".to_owned(), if has_elr { Vec::new() } else { vec![last] })
            } else {
                let is_in_sync = |id: &i32| *id == last || (!down.contains(id) && rng.chance(0.7));
                (last.to_string(), replicas.iter().copied().filter(is_in_sync).collect())
            };
            let (replicas, isr, elr) = (list(replicas), list(&isr), if has_elr { "\tElr: " } else { "" });
            writeln!(
                output,
                "\tTopic: t\tPartition: {index}\tLeader: {leader}\tReplicas: {replicas}\tIsr: {isr}{elr}"
            )
            .unwrap();
            let isr = if isr.is_empty() { "none".to_owned() } else { format!("{isr:?}") };
            expected.push(format!("\n    partition t-{index} leader={leader} isr={isr}\n"));
        }
        let scenario = from_output(&output);
        assert!(expected.iter().all(|line| scenario.contains(line)), "{output}\n{scenario}");
    }
}

#[test]
fn pasted_variants_give_the_same_scenario() {
    let output = "Topic: t\tTopicId: a-b_c\tPartitionCount: 1\tReplicationFactor: 3\tConfigs: cleanup.policy=compact,delete\n\
                  \tTopic: t\tPartition: 0\tLeader: 2\tReplicas: 1,2,3\tIsr: 2,3\tElr: N/A\tLastKnownElr: N/A\n";
    let expected = from_output(output);
    assert!(
        expected.contains("cleanup.policy=\"compact,delete\"") && expected.contains("\nstop 1\n"),
        "{expected}"
    );
    for variant in [
        output.replace('\t', "\u{a0} ").replace('\n', "\r\n"),
        output.replace(": ", ":").replace('\n', " "),
        output.replace([' ', '\t'], "\n> "),
        format!("$ kafka-topics --describe\n```{output}```\nTopic: why does 1 not return?"),
    ] {
        assert_eq!(from_output(&variant), expected, "{variant}");
    }
    assert_eq!(generate(&["--describe", "-"], &utf16(output)), expected);
}

#[test]
fn eligible_leader_replica_stops_last() {
    let scenario = from_output(
        "Topic: t PartitionCount: 1 Configs: min.insync.replicas=2\n\
         Topic: t Partition: 0 Leader: 1 Replicas: 1,2,3 Isr: 1 Elr: 2 LastKnownElr:",
    );
    assert!(scenario.contains("\n    partition t-0 elr=\"2\"\n"), "{scenario}");
}

#[test]
fn what_cannot_be_reproduced_is_a_comment() {
    let scenario = from_output(
        "Topic: t PartitionCount: 3 Configs: vendor.option=1\n\
         Topic: t Partition: 0 Leader: 1 Replicas: 1,2 Isr: 2\nTopic: t Partition: 1 Leader: 1 Repl",
    );
    for part in [
        "// vendor.option=1 is not supported",
        "// Not reproduced: `partition t-0 leader=1",
        "invalid: 3\n",
        "t-1, t-2\n",
    ] {
        assert!(scenario.contains(part), "{part}\n{scenario}");
    }
    let output = klamm_with_stdin(&["scenario", "new", "unused.kdl", "--describe", "-"], b"orders\n");
    assert_eq!(output.status.code(), Some(2));
}

#[test]
fn running_cluster_provides_racks_settings_and_stopped_brokers() {
    let served = KlammProcess::start(&[
        "--broker-ids",
        "11,25,27",
        "--racks",
        "a,b,c",
        "--config",
        "replica.lag.time.max.ms=9000",
        "--http",
        "0",
    ]);
    served.http("localhost", "POST /v1/steps", "create-topic t retention.ms=5000; stop 11");
    let scenario = generate(&["--bootstrap-server", served.bootstrap()], b"");
    for part in [
        "broker 27 rack=c",
        "replica.lag.time.max.ms=9000",
        "retention.ms=5000",
        "\nstop 11\n",
        "    partition t-0 leader=25",
    ] {
        assert!(scenario.contains(part), "{part}\n{scenario}");
    }
}

#[test]
fn scenario_file_can_be_utf16() {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, utf16("scenario S\r\ntopic t\r\n")).unwrap();
    klamm_ok(&["scenario", "check", file.path().to_str().unwrap()], "");
}

#[test]
fn running_cluster_provides_its_release_and_only_the_overrides_of_topics() {
    let served =
        KlammProcess::start(&["--kafka-version", "3.4", "--topic", "t", "--config", "min.insync.replicas=2"]);
    let scenario = generate(&["--bootstrap-server", served.bootstrap()], b"");
    for part in ["\nversions \"3.4\"\n", "\nconfig min.insync.replicas=2\n", "\ntopic t {\n"] {
        assert!(scenario.contains(part), "{part}\n{scenario}");
    }
}

#[test]
fn lost_quorum_is_reproduced() {
    let served = KlammProcess::start(&["--combined", "--topic", "t", "--http", "0"]);
    served.http("localhost", "POST /v1/steps", "crash 2 3; advance 10s");
    let scenario = generate(&["--bootstrap-server", served.bootstrap()], b"");
    assert!(scenario.contains("combined=#true") && scenario.contains("\ncrash 2 3\n"), "{scenario}");
}

#[test]
fn offline_column_selects_the_stopped_brokers() {
    let scenario =
        from_output("Topic: t\tPartition: 0\tLeader: none\tReplicas: 2,1,3,4\tIsr: 1\tOffline: 2,1\n");
    assert_eq!(
        Vec::from_iter(scenario.lines().filter(|line| line.starts_with("stop"))),
        ["stop 2", "stop 1"]
    );
}

#[test]
fn output_that_is_wrapped_at_any_width_gives_the_same_scenario() {
    let output = "Topic: orders   TopicId: 3kR0cV1pQm2x9aYwZt7LuA PartitionCount: 1       ReplicationFactor: 3    \
                  Configs: min.insync.replicas=2,retention.ms=604800000\n        \
                  Topic: orders   Partition: 0    Leader: 11      Replicas: 11,25,27      Isr: 11,25\n";
    let expected = from_output(output);
    for width in (60..150).step_by(3) {
        let lines = output.lines().flat_map(|line| line.as_bytes().chunks(width));
        assert_eq!(generate(&["--describe", "-"], &Vec::from_iter(lines).join(&b'\n')), expected, "{width}");
    }
}

#[test]
fn last_line_names_what_is_not_reproduced() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("a.kdl").display().to_string();
    let output = "Topic: t PartitionCount: 1 Configs: retention.ms=5,\n min.insync.replicas=2\n\
                  Topic: t Partition: 0 Leader: 1 Replicas: 1,2 Isr: 1,2";
    let printed = klamm_ok(&["scenario", "new", &file, "--describe", "-"], output);
    assert!(printed.ends_with("\nnot reproduced: some topic settings\n"), "{printed}");
}

#[test]
fn omitted_partitions_are_spread_evenly() {
    let scenario = from_output(
        "Topic: t PartitionCount: 9 Configs:\nTopic: t Partition: 0 Leader: 1 Replicas: 1,2,3 Isr: 1,2,3",
    );
    for broker in 1..=3 {
        assert_eq!(scenario.matches(&format!("replicas=\"{broker},")).count(), 3, "{scenario}");
    }
}

#[test]
fn config_without_a_dot_is_kept() {
    let scenario = from_output(
        "Topic: t PartitionCount: 1 Configs: preallocate=true\nTopic: t Partition: 0 Leader: 1 Replicas: 1 Isr: 1\n",
    );
    assert!(
        scenario.lines().any(|line| line.starts_with("topic t") && line.contains("preallocate=")),
        "{scenario}"
    );
}

#[test]
fn invalid_result_is_quoted_in_the_error() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("a.kdl").display().to_string();
    let input = b"Topic: orders Partition: 0 Leader: 1 Replicas: 1,1 Isr: 1";
    let output = klamm_with_stdin(&["scenario", "new", &file, "--describe", "-"], input);
    let printed = String::from_utf8_lossy(&output.stderr);
    assert!(printed.contains("topic orders") && printed.contains("1,1"), "{printed}");
}
