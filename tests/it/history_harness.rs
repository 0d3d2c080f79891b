//! A harness that runs a cluster and a multi-client program, which records a history of its
//! operations.

use std::path::PathBuf;
use std::time::Instant;

use klamm::blocking::Cluster;
use klamm::state::PartitionStatus;
use klamm_common::NodeId;
use klamm_consistency::History;
use klamm_tests::process::Running;
use klamm_tests::{TIMEOUT, clients, toolchain, wait_until, workspace};
use klamm_world::World;
use klamm_world::fault::{Fault, NodeFault};
use klamm_world::{Command, FaultId};

use crate::faults_harness::last_reported;

pub(crate) const TOPIC: &str = "facts";
pub(crate) const PARTITIONS: i32 = 4;
/// The program's groups, each named after its protocol.
pub(crate) const GROUPS: [&str; 2] = ["classic", "consumer"];
/// The number of transactional producers.
const TRANSACTIONAL: u32 = 2;
/// The program's overall timeout in seconds. It gives up slightly earlier by itself, with a better
/// message.
const DEADLINE: &str = "480";

/// The cluster and the client program.
pub(crate) struct Harness {
    pub(crate) cluster: Cluster,
    program: Running,
    name: &'static str,
    directory: tempfile::TempDir,
    /// The path of the history file, which is kept after the test.
    written: PathBuf,
    started: Instant,
}

impl Harness {
    /// Starts three brokers, three controllers and the clients. Returns `None` if the clients
    /// cannot run.
    pub(crate) fn start(client_name: &str, program: &'static str, seed: u64) -> Option<Self> {
        if toolchain::skip(program, clients::find(client_name).unwrap().toolchain()) {
            return None;
        }
        let logs = workspace::cache().join("logs");
        std::fs::create_dir_all(&logs).unwrap();
        let written = logs.join(format!("history-{client_name}-{}.jsonl", std::process::id()));
        let recording = written.with_extension("run");
        let cluster = Cluster::builder()
            .record(&recording)
            .brokers(3)
            .controllers(3)
            .topic(TOPIC, PARTITIONS, 3)
            .config("min.insync.replicas", "2")
            .config("offsets.topic.num.partitions", "2")
            .config("transaction.state.log.num.partitions", "2")
            .config("group.initial.rebalance.delay.ms", "0")
            // Short timeouts detect failures quickly.
            .config("broker.session.timeout.ms", "1000")
            .config("broker.heartbeat.interval.ms", "200")
            .start_blocking()
            .unwrap();
        let directory = tempfile::tempdir().unwrap();
        let path = |name: &str| directory.path().join(name).display().to_string();
        let (bootstrap, history) = (cluster.bootstrap_servers(), written.display().to_string());
        let (transactional, seed) = (TRANSACTIONAL.to_string(), seed.to_string());
        let arguments = [&bootstrap, TOPIC, &path("stop"), &path("ends"), &history, &transactional, &seed];
        let environment = [("KLAMM_CLIENT_DEADLINE", DEADLINE)];
        let started = Instant::now();
        let running = clients::start_extra_with(client_name, program, &arguments, &environment).unwrap();
        let mut harness = Self { cluster, program: running, name: program, directory, written, started };
        harness.wait_for_progress("at the beginning");
        Some(harness)
    }

    /// Injects a fault and asserts that it is accepted.
    pub(crate) fn inject(&self, fault: impl Into<Fault>) -> FaultId {
        let fault = fault.into();
        let id = self.cluster.engine().inspect(World::next_fault_id);
        self.cluster.engine().command(Command::Inject { id, fault: Box::new(fault.clone()) });
        assert!(self.cluster.engine().inspect(|world| world.fault(id)).is_some(), "{fault} was rejected");
        id
    }

    /// Injects a fault that may no longer apply. Returns `None` if it is rejected.
    pub(crate) fn try_inject(&self, fault: impl Into<Fault>) -> Option<FaultId> {
        let id = self.cluster.engine().inspect(World::next_fault_id);
        self.cluster.engine().command(Command::Inject { id, fault: Box::new(fault.into()) });
        self.cluster.engine().inspect(|world| world.fault(id)).map(|_| id)
    }

    /// Injects a node fault.
    pub(crate) fn inject_node_fault(&self, node: NodeId, fault: NodeFault) -> FaultId {
        self.inject(Fault::Node { node, fault })
    }

    pub(crate) fn heal(&self, fault: FaultId) {
        self.cluster.engine().command(Command::Heal(fault));
    }

    pub(crate) fn wait(&self, what: &str, mut condition: impl FnMut(&World) -> bool) {
        let waited = self.cluster.wait_until_for(TIMEOUT, |_| self.cluster.engine().inspect(&mut condition));
        assert!(waited.is_ok(), "timed out waiting for {what}: {}", waited.unwrap_err());
    }

    /// Waits until a fault has fired.
    pub(crate) fn fired(&self, fault: FaultId) {
        let fired = |world: &World| world.fault(fault).is_some_and(|it| it.fired > 0);
        let what = self.cluster.engine().inspect(|world| world.fault(fault).map(|it| it.to_string()));
        self.wait(&format!("the firing of {what:?}"), fired);
    }

    /// Waits until the partition has a leader, and returns it.
    pub(crate) fn leader(&self, partition: i32) -> NodeId {
        let leader = |world: &World| world.partition(TOPIC, partition).and_then(|it| it.leader);
        self.wait("a leader", |world| leader(world).is_some());
        self.cluster.engine().inspect(leader).unwrap_or(NodeId(1))
    }

    /// Waits until every partition has a full ISR, including those of internal topics.
    pub(crate) fn wait_for_full_isr(&self) {
        let in_sync = |it: PartitionStatus| it.leader.is_some() && it.isr.len() == it.replicas.len();
        self.wait("full ISRs", |world| {
            let mut topics = world.topics().into_iter();
            topics.all(|(topic, count)| (0..count).all(|p| world.partition(&topic, p).is_some_and(in_sync)))
        });
    }

    /// Returns the program's counters: acknowledgements, transactions, and the records polled by
    /// each kind of consumer.
    fn counted(&mut self) -> Vec<u64> {
        let mut counted = Vec::new();
        for what in ["ACKED ", "COMMITTED ", "POLLED "] {
            let output = last_reported(&mut self.program, what).unwrap_or_default();
            counted.extend(output.split_whitespace().map(|count| count.parse::<u64>().unwrap()));
        }
        counted
    }

    /// Waits until all of the program's counters have increased.
    pub(crate) fn wait_for_progress(&mut self, when: &str) {
        let before = self.counted();
        let wait_for_progress = wait_until(TIMEOUT, || {
            let now = self.counted();
            let grown = |(i, (what, now)): (usize, (&str, &u64))| {
                let more = if what == "transactions" { 1 } else { 20 };
                *now >= before.get(i).copied().unwrap_or(0) + more
            };
            let names =
                ["acknowledgements", "transactions", "uncommitted", "committed", "classic", "consumer"];
            (now.len() == names.len() && names.into_iter().zip(&now).enumerate().all(grown)).then_some(())
        });
        if wait_for_progress.is_none() {
            let (now, state) =
                (self.counted(), self.cluster.engine().inspect(|world| world.status().to_string()));
            panic!(
                "{when}, some clients make no progress: {before:?}, {now:?}\n{}\n{state}",
                self.program.stderr()
            );
        }
    }

    /// Stops the clients, lets a final consumer read everything, and returns the history.
    pub(crate) fn end(mut self) -> History {
        std::fs::write(self.directory.path().join("stop"), "").unwrap();
        let quiet = wait_until(2 * TIMEOUT, || {
            let ended = self.program.try_wait().unwrap();
            ended.is_some().then_some(()).or_else(|| self.program.stdout().contains("QUIET\n").then_some(()))
        });
        assert!(quiet.is_some(), "the producers did not stop\n{}", self.program.stderr());
        let settled =
            |it: PartitionStatus| it.high_watermark().is_some() && it.high_watermark() == it.log_end();
        self.wait("quiet", |world| (0..PARTITIONS).all(|p| world.partition(TOPIC, p).is_some_and(settled)));
        let end = |p| self.cluster.partition(TOPIC, p).unwrap().log_end().unwrap();
        let ends: Vec<_> = (0..PARTITIONS).map(|p| format!("{}\n", end(p))).collect();
        // Write the file atomically.
        std::fs::write(self.directory.path().join("ends.new"), ends.concat()).unwrap();
        std::fs::rename(self.directory.path().join("ends.new"), self.directory.path().join("ends")).unwrap();
        let finished = self.program.finish(4 * TIMEOUT).unwrap();
        eprintln!("{}", clients::check_result(self.name, &finished, self.started.elapsed()).unwrap());
        let history = std::fs::read_to_string(&self.written).unwrap();
        eprintln!("the history is in {}", self.written.display());
        self.cluster.end_recording();
        klamm_tests::history::parse(&history).unwrap()
    }
}
