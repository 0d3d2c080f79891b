//! Tests of `topics`, `produce`, `consume` and `groups` against a cluster.

use crate::process::{KlammProcess, klamm, klamm_ok};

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
