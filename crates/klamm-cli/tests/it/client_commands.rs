//! Tests of `topics`, `produce`, `consume` and `groups` against a cluster.

use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};
use std::time::Duration;

use klamm_net::client::blocking::{ClientSecurityConfig, Connection, Timeouts};
use klamm_wire::BatchBuilder;
use klamm_wire::messages::produce_request::{PartitionProduceData, TopicProduceData};
use klamm_wire::messages::{ProduceRequest, TopicName};

use crate::process::{KlammProcess, klamm, klamm_ok, klamm_with_stdin};

#[test]
fn records_round_trip_with_every_codec() {
    let served = KlammProcess::start(&[]);
    let at = ["--bootstrap-server", served.bootstrap()];
    assert_eq!(
        klamm_ok(&[&["topics"], &at[..], &["create", "orders:3:3"]].concat(), ""),
        "created orders: 3 partitions, 3 replicas\n"
    );
    let lines: String = (0..100).map(|i| format!("key-{i}:value {i}\n")).collect();
    for codec in ["none", "gzip", "snappy", "lz4", "zstd"] {
        let produced = klamm_ok(
            &[&["produce"], &at[..], &["orders", "--key", ":", "--compression", codec]].concat(),
            &lines,
        );
        assert_eq!(produced, "produced 100 records to orders\n");
    }
    let consumed = klamm_ok(&[&["consume"], &at[..], &["orders", "--exit"]].concat(), "");
    let mut seen: Vec<(String, String)> = consumed
        .lines()
        .map(|line| {
            let mut cells = line.split('\t').skip(1).map(str::to_owned);
            (cells.next().unwrap(), cells.next().unwrap())
        })
        .collect();
    seen.sort();
    let mut sent: Vec<_> =
        (0..100).flat_map(|i| vec![(format!("key-{i}"), format!("value {i}")); 5]).collect();
    sent.sort();
    assert_eq!(seen, sent);
    let described = klamm_ok(&[&["topics"], &at[..], &["describe", "orders"]].concat(), "");
    let ends: u64 = described
        .lines()
        .skip(1)
        .map(|line| line.split_whitespace().last().unwrap().parse::<u64>().unwrap())
        .sum();
    assert_eq!(ends, 500);
    assert_eq!(klamm_ok(&[&["topics"], &at[..], &["delete", "orders"]].concat(), ""), "deleted orders\n");
}

#[test]
fn consume_honors_from_and_count() {
    let served = KlammProcess::start(&["--topic", "numbers:1:3"]);
    let at = ["--bootstrap-server", served.bootstrap()];
    klamm_ok(&[&["produce"], &at[..], &["numbers"]].concat(), "zero\none\ntwo\nthree\n");
    let line = klamm_ok(
        &[&["consume"], &at[..], &["numbers", "--from", "2", "--count", "1", "--json"]].concat(),
        "",
    );
    let record: serde_json::Value = serde_json::from_str(&line).unwrap();
    assert_eq!((&record["offset"], &record["value"], &record["key"]), (&2.into(), &"two".into(), &().into()));
    let output = klamm(&[&["consume"], &at[..], &["numbers", "--from", "99"]].concat());
    assert_eq!(output.status.code(), Some(1));
    assert_eq!(String::from_utf8_lossy(&output.stderr), "klamm: offset 99 is out of range for numbers-0\n");
}

#[test]
fn each_topic_and_group_gets_its_own_result() {
    let served = KlammProcess::start(&["--brokers", "1", "--topic", "a:2", "--topic", "b"]);
    let at = served.bootstrap();
    let printed = |arguments: &[&str]| {
        let output = klamm(arguments);
        let text = |bytes: Vec<u8>| String::from_utf8(bytes).unwrap();
        (output.status.code(), text(output.stdout), text(output.stderr))
    };
    let (code, out, err) = printed(&["topics", "describe", "none", "b", "--bootstrap-server", at]);
    assert_eq!((code, out.lines().count()), (Some(1), 2), "{out}");
    assert_eq!(err, "klamm: topic none: UNKNOWN_TOPIC_OR_PARTITION\n");
    let (code, out, err) = printed(&["topics", "create", "c:2", "a", "d", "--bootstrap-server", at]);
    let created = "created c: 2 partitions, 1 replicas\ncreated d: 1 partitions, 1 replicas\n";
    assert_eq!((code, out.as_str()), (Some(1), created));
    assert_eq!(err, "klamm: topic a: Topic 'a' already exists. (TOPIC_ALREADY_EXISTS)\n");
    let (code, out, _) = printed(&["topics", "create", "e", "f:0", "--bootstrap-server", at]);
    assert_eq!((code, out.as_str()), (Some(2), ""), "nothing is created if one spec is invalid");
    let (code, out, err) = printed(&["topics", "delete", "a", "no", "nor", "b", "--bootstrap-server", at]);
    assert_eq!((code, out.as_str()), (Some(1), "deleted a\ndeleted b\n"));
    assert_eq!(err.lines().count(), 2, "{err}");
    let (code, out, err) = printed(&["groups", "delete", "x", "y", "--json", "--bootstrap-server", at]);
    let line =
        |group| format!("{{\"deleted\":false,\"error\":\"GROUP_ID_NOT_FOUND\",\"group\":\"{group}\"}}\n");
    assert_eq!((code, out), (Some(1), [line("x"), line("y")].concat()));
    assert_eq!(err, "klamm: group x: GROUP_ID_NOT_FOUND\nklamm: group y: GROUP_ID_NOT_FOUND\n");
}

#[test]
fn topics_commands_print_json() {
    let served = KlammProcess::start(&["--brokers", "1"]);
    let at = served.bootstrap();
    let json = |arguments: &[&str]| {
        let lines = klamm_ok(&[&["topics", "--json"], arguments, &["--bootstrap-server", at]].concat(), "");
        lines.lines().map(|line| serde_json::from_str(line).unwrap()).collect::<Vec<serde_json::Value>>()
    };
    assert_eq!(json(&["create", "t"]), [serde_json::json!({ "topic": "t", "partitions": 1, "replicas": 1 })]);
    assert_eq!(
        json(&["list"]),
        [serde_json::json!({ "topic": "t", "partitions": 1, "replicas": 1, "under_replicated": 0 })]
    );
    let partition = serde_json::json!({
        "topic": "t", "partition": 0, "leader": 1, "epoch": 0, "replicas": [1], "isr": [1], "start": 0, "end": 0
    });
    assert_eq!(json(&["describe"]), [partition]);
    assert_eq!(json(&["delete", "t"]), [serde_json::json!({ "topic": "t", "deleted": true, "error": null })]);
}

#[test]
fn group_list_is_empty_without_groups() {
    let served = KlammProcess::start(&["--brokers", "1"]);
    let listed = klamm_ok(&["groups", "--bootstrap-server", served.bootstrap()], "");
    assert_eq!(listed.lines().collect::<Vec<_>>(), ["GROUP  TYPE  STATE  PROTOCOL  COORDINATOR"]);
    let output = klamm(&["groups", "--bootstrap-server", served.bootstrap(), "delete", "nobody"]);
    assert_eq!(output.status.code(), Some(1));
    assert_eq!(String::from_utf8_lossy(&output.stderr), "klamm: group nobody: GROUP_ID_NOT_FOUND\n");
}

#[test]
fn group_description_includes_lag() {
    let served = KlammProcess::start(&["--brokers", "1"]);
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("commit.kdl");
    let text = r#"
scenario "COMMIT" title="a position of three records, one of them read"
topic numbers replicas="1"
producer p transactional-id=p
transaction p init
transaction p begin
produce p one two three
send-offset p numbers-0 group=readers offset=1
transaction p commit
"#;
    std::fs::write(&file, text).unwrap();
    klamm_ok(&["scenario", "run", "--bootstrap-server", served.bootstrap(), file.to_str().unwrap()], "");
    let described =
        klamm_ok(&["groups", "--bootstrap-server", served.bootstrap(), "describe", "readers"], "");
    let lines: Vec<_> =
        described.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect();
    assert_eq!(
        lines,
        [
            "readers: classic, Empty, 0 members, coordinator 1",
            "TOPIC PARTITION COMMITTED END LAG MEMBER",
            "numbers 0 1 4 3",
        ]
    );
    let line =
        klamm_ok(&["groups", "describe", "readers", "--json", "--bootstrap-server", served.bootstrap()], "");
    assert_eq!(
        serde_json::from_str::<serde_json::Value>(&line).unwrap(),
        serde_json::json!({
            "group": "readers", "type": "classic", "state": "Empty", "members": 0, "coordinator": 1,
            "partitions": [
                { "topic": "numbers", "partition": 0, "committed": 1, "end": 4, "lag": 3, "member": null }
            ],
        })
    );
    let output = klamm(&["groups", "--bootstrap-server", served.bootstrap(), "describe", "nobody"]);
    assert_eq!(output.status.code(), Some(1));
    assert_eq!(String::from_utf8_lossy(&output.stderr), "klamm: no classic or consumer group named nobody\n");
}

#[test]
fn unknown_topic_error_names_the_topic() {
    let served = KlammProcess::start(&["--brokers", "1", "--config", "auto.create.topics.enable=false"]);
    let output = klamm(&["consume", "--bootstrap-server", served.bootstrap(), "nothing"]);
    assert_eq!(output.status.code(), Some(1));
    assert_eq!(String::from_utf8_lossy(&output.stderr), "klamm: topic nothing: UNKNOWN_TOPIC_OR_PARTITION\n");
}

#[test]
fn leaderless_partition_error_names_the_partition() {
    let home = tempfile::tempdir().unwrap();
    let dir = home.path().to_str().unwrap();
    KlammProcess::start(&["--data-dir", dir, "--topic", "orders:1"]).signal("TERM");
    let served = KlammProcess::start(&["--data-dir", dir, "--first-broker-id", "10"]);
    for from in ["earliest", "0"] {
        let output = klamm(&[
            "consume",
            "--bootstrap-server",
            served.bootstrap(),
            "orders",
            "--from",
            from,
            "--retry-timeout",
            "0s",
        ]);
        let printed = String::from_utf8_lossy(&output.stderr);
        assert_eq!(printed, "klamm: orders-0 has no leader; run `klamm doctor` for details\n");
    }
}

fn step(served: &KlammProcess, steps: &str) {
    klamm_ok(&["step", "--url", served.line["http"].as_str().unwrap(), steps], "");
}

/// Returns the number of requests of one API that clients have sent.
fn requests(served: &KlammProcess, api: &str) -> usize {
    let response = served.http("localhost", &format!("GET /v1/requests?api={api}"), "");
    response.matches(&format!("\"api\":\"{api}\"")).count()
}

#[test]
fn available_partitions_are_used_while_one_is_offline() {
    let served = KlammProcess::start(&["--http", "0", "--topic", "t:3:1"]);
    let at = ["--bootstrap-server", served.bootstrap(), "--retry-timeout", "1s"];
    klamm_ok(&[&["produce", "t"], &at[..]].concat(), "a\nb\nc\n");
    step(&served, "stop 3");
    let produced = klamm_with_stdin(&[&["produce", "t"], &at[..]].concat(), b"d\ne\nf\n");
    assert!(produced.status.success(), "{produced:?}");
    assert_eq!(String::from_utf8_lossy(&produced.stderr).matches("has no leader").count(), 1);

    assert_eq!(klamm_ok(&[&["consume", "t", "--count", "5"], &at[..]].concat(), "").lines().count(), 5);
    // The end of the topic is unknown, so `--exit` fails after it has printed the rest.
    let consumed = klamm(&[&["consume", "t", "--exit"], &at[..]].concat());
    assert_eq!((consumed.status.code(), consumed.stdout.lines().count()), (Some(1), 5), "{consumed:?}");
    assert!(String::from_utf8_lossy(&consumed.stderr).contains("has no leader"), "{consumed:?}");
}

#[test]
fn offline_partition_is_read_once_it_has_a_leader() {
    let served = KlammProcess::start(&["--http", "0", "--topic", "t:3:1"]);
    let at = ["--bootstrap-server", served.bootstrap()];
    klamm_ok(&[&["produce", "t"], &at[..]].concat(), "a\nb\nc\n");
    step(&served, "stop 3");
    let mut consumer = Command::new(env!("CARGO_BIN_EXE_klamm"));
    let mut consumer =
        consumer.args(["consume", "t", "--exit"]).args(at).stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(consumer.stdout.take().unwrap()).lines();
    assert_eq!(lines.by_ref().take(2).count(), 2);
    step(&served, "start 3");
    assert_eq!(lines.count(), 1);
    assert!(consumer.wait().unwrap().success());
}

#[test]
fn batch_that_is_too_large_is_split_in_order() {
    let served = KlammProcess::start(&["--brokers", "1"]);
    let at = ["--bootstrap-server", served.bootstrap()];
    let lines: String = (0..2_000).map(|number| format!("{number:0100}\n")).collect();
    for (topic, options) in
        [("idempotent", ["--acks", "all"]), ("plain", ["--acks", "1"]), ("gzip", ["--compression", "gzip"])]
    {
        klamm_ok(&[&["topics", "create", topic, "--config", "max.message.bytes=2000"], &at[..]].concat(), "");
        klamm_ok(&[&["produce", topic], &options[..], &at[..]].concat(), &lines);
        assert_eq!(
            klamm_ok(&[&["consume", topic, "--exit", "--raw"], &at[..]].concat(), ""),
            lines,
            "{topic}"
        );
    }
    let output = klamm_with_stdin(&[&["produce", "plain"], &at[..]].concat(), &[b'x'; 3_000]);
    assert!(String::from_utf8_lossy(&output.stderr).contains("MESSAGE_TOO_LARGE"), "{output:?}");
}

#[test]
fn topics_are_described_with_two_requests_to_each_leader() {
    let topics = ["--topic", "a:3", "--topic", "b:3", "--topic", "c:3"];
    let served = KlammProcess::start(&[&["--http", "0", "--report"], &topics[..]].concat());
    let described = klamm_ok(&["topics", "describe", "--bootstrap-server", served.bootstrap()], "");
    assert_eq!(described.lines().count(), 10, "{described}");
    assert_eq!(requests(&served, "Metadata"), 1);
}

#[test]
fn throttled_connection_waits_longer_than_its_request_timeout() {
    let served = KlammProcess::start(&["--brokers", "1", "--http", "0", "--topic", "t"]);
    step(&served, "alter-quota client-id=klamm producer_byte_rate=1000");
    let timeouts = Timeouts { request: Duration::from_secs(2), ..Timeouts::default() };
    let mut connection =
        Connection::open(served.bootstrap(), &ClientSecurityConfig::default(), timeouts).unwrap();
    let mut batch = BatchBuilder::new();
    batch.push(klamm_server::records::record::now(), None, Some(&[0; 13_000]), &[]);
    let partition = PartitionProduceData::default().with_records(Some(batch.build().unwrap().to_bytes()));
    let topic =
        TopicProduceData::default().with_name(TopicName("t".into())).with_partition_data(vec![partition]);
    let request = ProduceRequest::default().with_acks(1).with_topic_data(vec![topic]);
    let throttle_time_ms = connection.send(9, &request).unwrap().throttle_time_ms;
    assert!(throttle_time_ms > 2_500, "{throttle_time_ms}");
    connection.throttle(throttle_time_ms);
    connection.send(9, &request).unwrap();
}

/// In ZooKeeper mode, only the controller accepts these requests.
#[test]
fn topics_are_created_and_deleted_through_the_controller() {
    let served = KlammProcess::start(&["--http", "0"]);
    step(
        &served,
        "fault CreateTopics to=1 error=NOT_CONTROLLER; fault DeleteTopics to=1 error=NOT_CONTROLLER",
    );
    let first = served.bootstrap().split(',').next().unwrap();
    klamm_ok(&["topics", "create", "t", "--bootstrap-server", first], "");
    assert_eq!(klamm_ok(&["topics", "delete", "t", "--bootstrap-server", first], ""), "deleted t\n");
}
