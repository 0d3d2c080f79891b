//! A harness that runs a librdkafka producer and a Java consumer while a test injects faults, and
//! then compares what they produced and consumed.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Instant;

use klamm::blocking::Cluster;
use klamm_common::NodeId;
use klamm_tests::clients::{self, DEADLINE};
use klamm_tests::process::Running;
use klamm_tests::{TIMEOUT, toolchain, wait_until};
use klamm_wire::StrBytes;
use klamm_world::fault::{Fault, NodeFault};
use klamm_world::{Command, FaultId};

pub(crate) const TOPIC: &str = "orders";
/// The first controller's node id.
pub(crate) const CONTROLLER: NodeId = NodeId(100);
/// The number of additional records per partition that counts as progress.
const MORE: u64 = 30;

/// The consumer's assignment mode.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Consumer {
    /// Manual assignment.
    Assigned,
    /// Group membership, with offset commits.
    Group,
}

/// The cluster and its two clients.
pub(crate) struct Harness {
    pub(crate) cluster: Cluster,
    pub(crate) producer: Running,
    pub(crate) consumer: Running,
    directory: tempfile::TempDir,
    started: Instant,
}

/// A record's partition, offset and sequence number.
pub(crate) type Entry = (i32, i64, u64);

/// The acknowledged and the consumed records, in the order the clients logged them.
pub(crate) struct ClientLogs {
    pub(crate) acked: Vec<Entry>,
    pub(crate) read: Vec<Entry>,
}

impl Harness {
    /// Starts three brokers, the topic `orders` with replication factor 3, a producer with the
    /// given `acks`, and a consumer. Returns once both make progress, or `None` if the clients
    /// cannot run.
    pub(crate) fn start(
        partitions: i32,
        config: &[(&str, &str)],
        acks: &str,
        consumer: Consumer,
    ) -> Option<Self> {
        Self::start_with(1, partitions, config, acks, consumer)
    }

    /// Like `start`, with the given number of controllers.
    pub(crate) fn start_with(
        controllers: u16,
        partitions: i32,
        config: &[(&str, &str)],
        acks: &str,
        consumer: Consumer,
    ) -> Option<Self> {
        for client in ["confluent-kafka", "java"] {
            if toolchain::skip(client, clients::find(client).unwrap().toolchain()) {
                return None;
            }
        }
        let mut builder = Cluster::builder()
            .brokers(3)
            .controllers(controllers)
            .topic(TOPIC, partitions, 3)
            .config("offsets.topic.num.partitions", "1")
            .config("group.initial.rebalance.delay.ms", "0")
            // Short timeouts detect failures quickly.
            .config("broker.session.timeout.ms", "1000")
            .config("broker.heartbeat.interval.ms", "200");
        for (key, value) in config {
            builder = builder.config(*key, *value);
        }
        let cluster = builder.start_blocking().unwrap();
        let directory = tempfile::tempdir().unwrap();
        let path = |name: &str| directory.path().join(name).display().to_string();
        let bootstrap = cluster.bootstrap_servers();
        let arguments = [&bootstrap, TOPIC, &path("stop"), &path("acked"), acks];
        let started = Instant::now();
        let producer = clients::start_extra("confluent-kafka", "confluent_faults.py", &arguments).unwrap();
        let mode = if consumer == Consumer::Group { "group" } else { "assign" };
        let arguments = [&bootstrap, TOPIC, &path("ends"), &path("read"), mode];
        let consumer = clients::start_extra("java", "JavaFaults", &arguments).unwrap();
        let mut harness = Self { cluster, producer, consumer, directory, started };
        harness.wait_for_progress("at the beginning");
        Some(harness)
    }

    pub(crate) fn inject(&self, fault: Fault) -> FaultId {
        let id = self.cluster.engine().inspect(|world| world.next_fault_id());
        self.cluster.engine().command(Command::Inject { id, fault: Box::new(fault) });
        assert!(self.cluster.engine().inspect(|world| world.fault(id)).is_some(), "the fault was rejected");
        id
    }

    /// Injects a node fault.
    pub(crate) fn inject_node_fault(&self, node: NodeId, fault: NodeFault) -> FaultId {
        self.inject(Fault::Node { node, fault })
    }

    pub(crate) fn heal(&self, fault: FaultId) {
        self.cluster.engine().command(Command::Heal(fault));
    }

    pub(crate) fn fired(&self, fault: FaultId) -> u64 {
        self.cluster.engine().inspect(|world| world.fault(fault)).unwrap().fired
    }

    pub(crate) fn leader(&self, partition: i32) -> NodeId {
        self.cluster.partition(TOPIC, partition).unwrap().leader.expect("the partition has a leader")
    }

    /// Waits until a partition has a leader other than `old`.
    pub(crate) fn wait_for_new_leader(&self, partition: i32, old: NodeId) {
        let other = |leader: Option<NodeId>| leader.is_some_and(|leader| leader != old);
        self.cluster
            .wait_until_for(TIMEOUT, |world| {
                world.partition(TOPIC, partition).is_some_and(|status| other(status.leader))
            })
            .unwrap();
    }

    /// Waits until every replica of every partition is in sync.
    pub(crate) fn wait_for_full_isr(&self) {
        let partitions = self.cluster.inspect(|world| world.topics()[&StrBytes::from_static_str(TOPIC)]);
        self.cluster
            .wait_until_for(TIMEOUT, |world| {
                (0..partitions).all(|p| world.partition(TOPIC, p).is_some_and(|it| it.isr.len() == 3))
            })
            .unwrap();
    }

    /// Returns the number of acknowledged records per partition that the producer last reported.
    pub(crate) fn acked(&mut self) -> Vec<u64> {
        let output = last_reported(&mut self.producer, "ACKED ").unwrap_or_default();
        output.split_whitespace().map(|count| count.parse().unwrap()).collect()
    }

    /// Returns the consumer's last reported count with the prefix `what`.
    pub(crate) fn counted(&mut self, what: &str) -> u64 {
        last_reported(&mut self.consumer, what).map_or(0, |count| count.trim().parse().unwrap())
    }

    /// Waits until every partition has more acknowledged records, and the consumer has read past
    /// everything acknowledged so far. The consumer may have had a large lag.
    pub(crate) fn wait_for_progress(&mut self, when: &str) {
        let acked = self.acked();
        let read = self.counted("READ ").max(acked.iter().sum());
        let wait_for_progress = wait_until(TIMEOUT, || {
            let more = self.acked();
            let produced = !more.is_empty()
                && more.iter().enumerate().all(|(p, n)| *n >= acked.get(p).copied().unwrap_or(0) + MORE);
            (produced && self.counted("READ ") >= read + MORE).then_some(())
        });
        let state = || self.cluster.inspect(|world| world.status().to_string());
        assert!(wait_for_progress.is_some(), "{when}, the clients make no progress\n{}", state());
    }

    /// Stops the clients and returns their logs.
    pub(crate) fn end(self) -> ClientLogs {
        let Self { cluster, producer, consumer, directory, started } = self;
        std::fs::write(directory.path().join("stop"), "").unwrap();
        let finished = producer.finish(DEADLINE).unwrap();
        eprintln!("{}", clients::check_result("confluent-faults", &finished, started.elapsed()).unwrap());
        let partitions = cluster.inspect(|world| world.topics()[&StrBytes::from_static_str(TOPIC)]);
        // Records acknowledged with `acks=all` are already replicated. Wait for the rest.
        let settled = |status: klamm::state::PartitionStatus| status.high_watermark() == status.log_end();
        cluster
            .wait_until_for(TIMEOUT, |world| {
                (0..partitions).all(|p| world.partition(TOPIC, p).is_some_and(settled))
            })
            .unwrap();
        let end = |p| cluster.partition(TOPIC, p).unwrap().log_end().unwrap();
        let ends: Vec<_> = (0..partitions).map(|p| format!("{}\n", end(p))).collect();
        // Write the file atomically.
        std::fs::write(directory.path().join("ends.new"), ends.concat()).unwrap();
        std::fs::rename(directory.path().join("ends.new"), directory.path().join("ends")).unwrap();
        let finished = consumer.finish(DEADLINE).unwrap();
        eprintln!("{}", clients::check_result("java-faults", &finished, started.elapsed()).unwrap());
        let entries = |name| {
            let text = std::fs::read_to_string(directory.path().join(name)).unwrap();
            text.lines().map(entry).collect()
        };
        ClientLogs { acked: entries("acked"), read: entries("read") }
    }
}

impl ClientLogs {
    /// Asserts that every acknowledged record was read at its acknowledged offset, that no record
    /// was read twice, and that records of a key were read in the order sent.
    pub(crate) fn assert_complete_and_in_order(&self) {
        let mut read: BTreeMap<i32, Vec<(i64, u64)>> = BTreeMap::new();
        for (partition, offset, number) in &self.read {
            read.entry(*partition).or_default().push((*offset, *number));
        }
        for (partition, records) in &read {
            let offsets = records.iter().map(|(offset, _)| *offset);
            assert!(offsets.eq(0..records.len() as i64), "{TOPIC}-{partition}: missing or duplicate offsets");
            let out_of_order = records.windows(2).find(|pair| pair[0].1 >= pair[1].1);
            assert_eq!(out_of_order, None, "{TOPIC}-{partition}: reordered or duplicate records");
        }
        let all: BTreeSet<_> = self.read.iter().collect();
        let lost: Vec<_> = self.acked.iter().filter(|entry| !all.contains(entry)).take(5).collect();
        assert!(lost.is_empty(), "acknowledged records were lost: {lost:?}");
        assert_eq!(self.read.len(), self.acked.len(), "every record that was read was acknowledged");
    }
}

fn entry(line: &str) -> Entry {
    let mut words = line.split(' ');
    let mut next = || words.next().expect("a line has three words");
    (next().parse().unwrap(), next().parse().unwrap(), next().parse().unwrap())
}

/// Returns the text after `prefix` in the client's last complete line with that prefix. Panics if
/// the client has exited.
pub(crate) fn last_reported(client: &mut Running, prefix: &str) -> Option<String> {
    let ended = client.try_wait().unwrap();
    assert!(ended.is_none(), "a client ended early: {}\n{}", client.stdout(), client.stderr());
    let output = client.stdout();
    let finished = output.rfind('\n').map_or("", |end| &output[..end]);
    finished.lines().rev().find_map(|line| Some(line.strip_prefix(prefix)?.to_owned()))
}
