//! Tests the controller quorum with Kafka's tools, which describe it, read its snapshots and
//! survive a controller failover.

use std::path::Path;

use klamm::blocking::Cluster;
use klamm_tests::serve::Serve;
use klamm_tests::{TIMEOUT, java, toolchain, wait_until};
use klamm_world::fault::{CutMode, NetworkFault, Peer};
use klamm_world::{Command, FaultId};

const QUORUM: &str = "org.apache.kafka.tools.MetadataQuorumCommand";
const TOPICS: &str = "org.apache.kafka.tools.TopicCommand";

fn tool(class: &str, arguments: &[&str]) -> String {
    let output = java::command().unwrap().arg(class).args(arguments).output().unwrap();
    let (out, err) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success(), "{class} {arguments:?}\n{out}\n{err}");
    out.into_owned()
}

fn describe(bootstrap: &str, what: &str) -> String {
    tool(QUORUM, &["--bootstrap-server", bootstrap, "describe", what])
}

/// Returns the value of the line `NAME: VALUE`.
fn field<'a>(text: &'a str, name: &str) -> &'a str {
    let line = text.lines().find_map(|line| line.strip_prefix(&format!("{name}:")));
    line.unwrap_or_else(|| panic!("no {name} in\n{text}")).trim()
}

#[test]
fn kafka_metadata_quorum_describes_quorum() {
    if toolchain::skip("metadata-quorum", &java::PROGRAMS) {
        return;
    }
    for controllers in ["1", "3"] {
        let serve = Serve::start(&["--controllers", controllers, "--brokers", "2"]).unwrap();
        let status = describe(serve.bootstrap(), "--status");
        let leader: i32 = field(&status, "LeaderId").parse().unwrap();
        assert!((100..103).contains(&leader), "{status}");
        assert!(field(&status, "LeaderEpoch").parse::<i32>().unwrap() >= 1, "{status}");
        assert!(field(&status, "HighWatermark").parse::<i64>().unwrap() > 5, "{status}");
        assert_eq!(
            field(&status, "CurrentVoters").matches("\"id\"").count().to_string(),
            controllers,
            "{status}"
        );
        // Observers have directory ids. Static voters have only node ids.
        assert!(!field(&status, "CurrentVoters").contains("directoryId"), "{status}");
        assert_eq!(field(&status, "CurrentObservers").matches("\"directoryId\"").count(), 2, "{status}");

        let replication = describe(serve.bootstrap(), "--replication");
        let rows: Vec<Vec<&str>> =
            replication.lines().skip(1).map(|line| line.split_whitespace().collect()).collect();
        let with = |status: &str| rows.iter().filter(|row| row.last() == Some(&status)).count();
        assert_eq!(with("Leader"), 1, "{replication}");
        assert_eq!((with("Follower") + 1).to_string(), controllers, "{replication}");
        assert_eq!(with("Observer"), 2, "{replication}");
        assert!(
            rows.iter().filter(|row| row.len() > 3).all(|row| row[3] == "0"),
            "no replica lags: {replication}"
        );
    }
}

/// Follows the operator's procedure: upgrade `kraft.version`, start a controller, add it with its
/// properties file, and remove another.
#[test]
#[ignore = "slow: starts a JVM for each call of Kafka's tools"]
fn kafka_metadata_quorum_changes_voters() {
    if toolchain::skip("metadata-quorum-changes", &java::PROGRAMS) {
        return;
    }
    let cluster = klamm::Cluster::builder().brokers(1).controllers(3).start_blocking().unwrap();
    let bootstrap = cluster.bootstrap_servers();
    let server = ["--bootstrap-server", &bootstrap];
    let upgrade = ["upgrade", "--feature", "kraft.version=1"];
    tool("org.apache.kafka.tools.FeatureCommand", &[&server[..], &upgrade].concat());
    let features = tool("org.apache.kafka.tools.FeatureCommand", &[&server[..], &["describe"]].concat());
    let line = features.lines().find(|line| line.contains("kraft.version")).unwrap();
    assert!(line.contains("FinalizedVersionLevel: 1"), "{features}");
    cluster.faults().add_controller(103).unwrap();
    cluster.wait_until_for(TIMEOUT, |world| world.is_ready()).unwrap();
    let directory = |of: &str| {
        let replication = describe(&bootstrap, "--replication");
        let mut rows = replication.lines().map(|line| line.split_whitespace().collect::<Vec<_>>());
        let row = rows.find(|row| row.first() == Some(&of)).unwrap_or_else(|| panic!("{replication}"));
        row[1].to_owned()
    };

    let dir = tempfile::tempdir().unwrap();
    let id = directory("103");
    let meta = format!("version=1\ncluster.id=any\nnode.id=103\ndirectory.id={id}\n");
    std::fs::write(dir.path().join("meta.properties"), meta).unwrap();
    let properties = dir.path().join("controller.properties");
    let text = format!(
        "node.id=103\nprocess.roles=controller\nlog.dirs={}\ncontroller.listener.names=CONTROLLER\n\
         listeners=CONTROLLER://localhost:9093\n",
        dir.path().display()
    );
    std::fs::write(&properties, text).unwrap();
    let config = ["--command-config", &properties.to_string_lossy(), "add-controller"];
    // The tool can connect to either brokers or controllers.
    let controllers = ["--bootstrap-controller", &cluster.bootstrap_controllers()];
    let added = tool(QUORUM, &[&controllers[..], &config].concat());
    assert!(added.contains(&format!("Added controller 103 with directory id {id}")), "{added}");
    let gone = directory("100");
    let remove = ["remove-controller", "--controller-id", "100", "--controller-directory-id", &gone];
    let removed = tool(QUORUM, &[&server[..], &remove].concat());
    assert!(removed.contains("Removed KRaft controller 100"), "{removed}");
    cluster.wait_until_for(TIMEOUT, |world| world.active_controller().is_some()).unwrap();
    let status = describe(&bootstrap, "--status");
    let voters = field(&status, "CurrentVoters");
    assert_eq!(voters.matches("\"id\"").count(), 3, "{status}");
    assert!(voters.contains("\"id\": 103") && !voters.contains("\"id\": 100"), "{status}");
    let address = cluster.controller(103).unwrap().address();
    assert!(voters.contains(&format!("CONTROLLER://{address}")), "no {address} in {status}");
    cluster.stop();
}

#[test]
fn topic_creation_survives_controller_failover() {
    if toolchain::skip("controller-failover", &java::PROGRAMS) {
        return;
    }
    let cluster = klamm::Cluster::builder().brokers(3).controllers(3).start_blocking().unwrap();
    let leader = cluster.active_controller().unwrap();
    let others = [100, 101, 102].map(klamm::NodeId).into_iter().filter(|id| *id != leader);
    // Otherwise the leader would resign while the JVM starts.
    cluster.clock().pause();
    // From now on, the leader's records cannot reach a majority.
    let groups = vec![vec![Peer::Node(leader)], others.map(Peer::Node).collect()];
    let fault = NetworkFault::Partition { groups, fate: CutMode::Lost };
    cluster.engine().command(Command::Inject { id: FaultId(0), fault: Box::new(fault.into()) });
    let uncommitted = |cluster: &Cluster| {
        let quorum = cluster.controller(leader).unwrap().quorum().unwrap();
        quorum.high_watermark < quorum.log_end
    };
    assert!(!uncommitted(&cluster));

    let bootstrap = cluster.bootstrap_servers();
    let mut create = java::command().unwrap();
    create.arg(TOPICS).args(["--bootstrap-server", &bootstrap, "--create", "--topic", "orders"]);
    create.args(["--partitions", "3", "--replication-factor", "3"]);
    let running =
        create.stdout(std::process::Stdio::piped()).stderr(std::process::Stdio::piped()).spawn().unwrap();
    let written = wait_until(TIMEOUT, || uncommitted(&cluster).then_some(()));
    assert!(
        written.is_some(),
        "the topic was not written:\n{}",
        cluster.inspect(|world| world.status().to_string())
    );
    cluster.controller(leader).unwrap().crash().unwrap();
    cluster.clock().resume();

    let output = running.wait_with_output().unwrap();
    let err = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{err}");
    let now = cluster.active_controller().unwrap();
    assert_ne!(now, leader);
    let listed = tool(TOPICS, &["--bootstrap-server", &bootstrap, "--describe", "--topic", "orders"]);
    assert_eq!(listed.matches("Leader:").count(), 3, "{listed}");
    assert!(!listed.contains("Leader: none"), "{listed}");
    cluster.engine().command(Command::HealAll);
    cluster.controller(leader).unwrap().restart().unwrap();
    cluster.wait_until_for(TIMEOUT, |world| world.is_ready()).unwrap();
    let status = describe(&bootstrap, "--status");
    assert_eq!(field(&status, "LeaderId"), now.0.to_string(), "{status}");
    cluster.stop();
}

#[test]
fn kafka_dump_log_decodes_metadata_snapshots() {
    if toolchain::skip("metadata-snapshot", &java::PROGRAMS) {
        return;
    }
    let dir = tempfile::tempdir().unwrap();
    let start = |dir: &Path| {
        klamm::Cluster::builder()
            .brokers(1)
            .config("metadata.log.max.record.bytes.between.snapshots", "2000")
            .topic("orders", 20, 1)
            .data_dir(dir)
            .start_blocking()
            .unwrap()
    };
    let cluster = start(dir.path());
    let taken = |cluster: &Cluster| cluster.controller(100).unwrap().quorum().unwrap().latest_snapshot;
    let snapshot = wait_until(TIMEOUT, || taken(&cluster)).expect("no snapshot was taken");
    cluster.stop();
    let name = format!("{:020}-{:010}.checkpoint", snapshot.0, snapshot.1);
    let file = dir.path().join("node-100/logs/__cluster_metadata-0").join(name);
    let dump = tool(
        "org.apache.kafka.tools.DumpLogSegments",
        &["--cluster-metadata-decoder", "--files", &file.to_string_lossy()],
    );
    assert!(dump.contains("SnapshotHeader") && dump.contains("SnapshotFooter"), "{dump}");
    assert_eq!(dump.matches("PARTITION_RECORD").count(), 20, "{dump}");
    for record in ["FEATURE_LEVEL_RECORD", "REGISTER_BROKER_RECORD", "TOPIC_RECORD"] {
        assert!(dump.contains(record), "no {record} in\n{dump}");
    }
    // The next start loads the snapshot.
    let cluster = start(dir.path());
    assert_eq!(cluster.inspect(|world| world.topics().values().copied().sum::<i32>()), 20);
    cluster.stop();
}
