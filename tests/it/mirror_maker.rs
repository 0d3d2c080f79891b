//! Replicates a topic and a group's offsets between two secured clusters with Kafka's MirrorMaker.

use std::fmt::Write as _;
use std::time::Instant;

use klamm_tests::process::Running;
use klamm_tests::{TIMEOUT, java, toolchain, wait_until, workspace};
use serde_json::{Value, json};

use crate::control::Api;

/// The replication flow and its intervals.
const FLOW: &str = "clusters=first,second
first->second.enabled=true
first->second.topics=orders
first->second.groups=billing
first->second.sync.group.offsets.enabled=true
first->second.sync.group.offsets.interval.seconds=1
first->second.emit.checkpoints.interval.seconds=1
first->second.offset.lag.max=0
emit.heartbeats.enabled=false
plugin.discovery=service_load
second.plugin.discovery=service_load
";

fn secured(more: &[&str]) -> Api {
    let security = ["--secure", "sasl_ssl", "--user", "alice:secret"];
    let scram = ["--config", "sasl.enabled.mechanisms=SCRAM-SHA-512"];
    Api::start(&[&security[..], &scram, more].concat())
}

/// Returns alice's generated client properties, prefixed with the cluster alias `name`.
fn settings(name: &str, cluster: &Api) -> String {
    let files = cluster.serve.ready()["client_files"]["alice"].as_str().unwrap();
    let written = std::fs::read_to_string(format!("{files}.properties")).unwrap();
    written.lines().fold(String::new(), |mut all, line| {
        writeln!(all, "{name}.{line}").unwrap();
        all
    })
}

#[test]
#[ignore = "slow: starts Apache Kafka"]
fn a_topic_and_a_groups_offsets_are_mirrored() {
    if toolchain::skip("MirrorMaker", &java::PROGRAMS) {
        return;
    }
    let (first, second) = (secured(&["--topic", "orders:1:3"]), secured(&[]));
    first.run_steps(
        "producer p\nproduce p a b c\nconsumer c group=billing reset=earliest\nsubscribe c orders\n\
         poll c at-least=3 within=20s\ncommit c\nproduce p d",
    );
    let directory = tempfile::tempdir().unwrap();
    let file = directory.path().join("mm2.properties");
    std::fs::write(&file, [FLOW, &settings("first", &first), &settings("second", &second)].concat()).unwrap();
    let started = Instant::now();
    let mut command = java::mirror_maker().unwrap();
    command.arg(file);
    let mut mirror = Running::start("mirror-maker", command, &workspace::cache().join("logs")).unwrap();
    let wanted = json!([{ "topic": "first.orders", "partition": 0, "offset": 3 }]);
    let mut groups = Value::Null;
    let arrived = wait_until(TIMEOUT, || {
        assert!(
            mirror.try_wait().unwrap().is_none(),
            "MirrorMaker exited\n{}\n{}",
            mirror.stdout(),
            mirror.stderr()
        );
        groups = second.get("/v1/groups");
        let all = groups.as_array().unwrap();
        all.iter().any(|group| group["id"] == "billing" && group["offsets"] == wanted).then_some(())
    });
    assert!(arrived.is_some(), "the group's offsets were not mirrored: {groups:#}\n{}", mirror.stderr());
    eprintln!("mirrored after {:.1?}", started.elapsed());
    let records = second.get("/v1/topics/first.orders/partitions/0/records");
    let values: Vec<_> = records.as_array().unwrap().iter().map(|record| record["value"].clone()).collect();
    assert_eq!(values, ["a", "b", "c", "d"]);
}
