//! Checks the coordinators' on-disk records: Kafka's tools make klamm write them, `kafka-dump-log`
//! decodes them, and they survive a restart.

use std::path::Path;

use klamm::blocking::Cluster;
use klamm_tests::{TIMEOUT, java, toolchain};
use serde_json::{Value, json};

const GROUP: &str = "readers";

fn start(dir: &Path) -> Cluster {
    klamm::Cluster::builder()
        .brokers(1)
        .topic("orders", 2, 1)
        .config("offsets.topic.num.partitions", "1")
        .config("transaction.state.log.num.partitions", "1")
        .config("share.coordinator.state.topic.num.partitions", "1")
        .data_dir(dir)
        .start_blocking()
        .unwrap()
}

fn tool(class: &str, arguments: &[&str]) -> String {
    let output = java::command().unwrap().arg(class).args(arguments).output().unwrap();
    let (out, err) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{class} {arguments:?}\n{out}\n{err}");
    out.into_owned()
}

/// Returns the keys and values in partition 0 of an internal topic, as decoded by `kafka-dump-log`.
fn dump(dir: &Path, topic: &str, decoder: &str) -> Vec<(Value, Value)> {
    let log = dir.join(format!("node-1/logs/{topic}-0/00000000000000000000.log"));
    let text = tool("org.apache.kafka.tools.DumpLogSegments", &[decoder, "--files", &log.to_string_lossy()]);
    let records = text.lines().filter_map(|line| line.split_once(" key: ")?.1.split_once(" payload: "));
    let parse = |json: &str| serde_json::from_str::<Value>(json).unwrap_or_else(|_| panic!("{json}"));
    records.map(|(key, value)| (parse(key), parse(value))).collect()
}

#[test]
#[ignore = "slow: starts a JVM for each call of Kafka's tools"]
fn kafka_dump_log_decodes_committed_offsets() {
    if toolchain::skip("dump-offsets", &java::PROGRAMS) {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    let cluster = start(dir.path());
    let bootstrap = cluster.bootstrap_servers();
    let set = ["--bootstrap-server", &bootstrap, "--group", GROUP, "--topic", "orders"];
    let reset = [&set[..], &["--reset-offsets", "--to-earliest", "--execute"]].concat();
    let output = tool("org.apache.kafka.tools.consumer.group.ConsumerGroupCommand", &reset);
    assert!(output.contains(GROUP) && output.contains("orders"), "{output}");
    cluster.stop();

    let dump = dump(dir.path(), "__consumer_offsets", "--offsets-decoder");
    for partition in 0..2 {
        let of = json!({ "group": GROUP, "topic": "orders", "partition": partition });
        let record = dump.iter().find(|(key, _)| key["data"] == of);
        let (_, value) = record.unwrap_or_else(|| panic!("no {of}\n{dump:#?}"));
        assert_eq!((&value["data"]["offset"], &value["data"]["leaderEpoch"]), (&json!(0), &json!(-1)));
    }

    let cluster = start(dir.path());
    cluster.wait_until_for(TIMEOUT, |world| world.groups().contains_key(GROUP.as_bytes())).unwrap();
    let group = cluster.inspect(|world| world.groups().remove(GROUP.as_bytes())).unwrap();
    let offsets: Vec<_> = group.group.offsets.iter().map(|(p, offset)| format!("{p} at {offset}")).collect();
    assert_eq!(offsets, ["orders-0 at 0", "orders-1 at 0"]);
    cluster.stop();
}

#[test]
#[ignore = "slow: starts a JVM for each call of Kafka's tools"]
fn kafka_dump_log_decodes_transaction_and_share_state() {
    if toolchain::skip("dump-coordinators", &java::PROGRAMS) {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    let cluster = start(dir.path());
    let bootstrap = cluster.bootstrap_servers();
    let one_transaction = ["--transactional-id", "payments", "--transaction-duration-ms", "100000"];
    let load = ["--topic", "orders", "--num-records", "40", "--record-size", "10", "--throughput", "-1"];
    let produce = [&["--bootstrap-server", &bootstrap][..], &load, &one_transaction].concat();
    tool("org.apache.kafka.tools.ProducerPerformance", &produce);
    let group = ["--bootstrap-server", &bootstrap, "--entity-type", "groups", "--entity-name", GROUP];
    let begin = [&group[..], &["--alter", "--add-config", "share.auto.offset.reset=earliest"]].concat();
    tool("org.apache.kafka.tools.ConfigCommand", &begin);
    let timeout = TIMEOUT.as_millis().to_string();
    let read = ["--bootstrap-server", &bootstrap, "--topic", "orders", "--group", GROUP];
    let read = [&read[..], &["--max-messages", "40", "--timeout-ms", &timeout]].concat();
    tool("org.apache.kafka.tools.consumer.ConsoleShareConsumer", &read);
    cluster.stop();

    let transactions = dump(dir.path(), "__transaction_state", "--transaction-log-decoder");
    let states = transactions.iter().map(|(key, value)| {
        assert_eq!(key["data"]["transactionalId"], "payments");
        value["data"]["transactionStatus"].as_str().unwrap_or_default()
    });
    let expected = ["Empty", "Ongoing", "PrepareCommit", "CompleteCommit"];
    assert_eq!(states.collect::<Vec<_>>(), expected, "{transactions:#?}");

    let shared = dump(dir.path(), "__share_group_state", "--share-group-state-decoder");
    let (snapshot, update) = (json!("0"), json!("1"));
    assert!(shared.iter().all(|(key, _)| key["data"]["groupId"] == GROUP), "{shared:#?}");
    assert_eq!(
        shared.iter().filter(|(key, _)| key["type"] == snapshot).count(),
        2,
        "one snapshot per partition"
    );
    let updates = shared.iter().filter(|(key, _)| key["type"] == update);
    let batches = updates.flat_map(|(_, value)| value["data"]["stateBatches"].as_array().unwrap());
    let accepted = batches.filter(|batch| batch["deliveryState"] == 2).map(|batch| {
        assert_eq!(batch["deliveryCount"], 1);
        batch["lastOffset"].as_i64().unwrap() - batch["firstOffset"].as_i64().unwrap() + 1
    });
    assert_eq!(accepted.sum::<i64>(), 40, "{shared:#?}");
}
