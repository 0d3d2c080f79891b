//! Failover tests with real clients. Idempotent `acks=all` producers lose and duplicate nothing
//! through five leader crashes. A consumer group survives crashes of its leaders and coordinator.
//! Transactions stay exactly-once while each broker crashes in turn.

use klamm::NodeId;
use klamm::blocking::Cluster;
use klamm::state::World;
use klamm_tests::{TIMEOUT, clients, process, toolchain, wait_until};

use crate::faults_harness::last_reported;

const TOPIC: &str = "orders";
const CRASHES: usize = 5;
pub(crate) const BROKERS: usize = 3;

/// Returns the leader of partition 0.
fn leader(cluster: &Cluster, _crash: usize) -> i32 {
    cluster.partition(TOPIC, 0).unwrap().leader.expect("the partition has a leader").0
}

/// Picks brokers round-robin, which covers leaders, the coordinator and brokers that are neither.
pub(crate) fn round_robin(_cluster: &Cluster, crash: usize) -> i32 {
    i32::try_from(crash % BROKERS).unwrap() + 1
}

/// A client program that must keep running while brokers crash.
pub(crate) struct FailoverTest {
    /// The client whose directory contains the program.
    pub(crate) client_name: &'static str,
    pub(crate) program: &'static str,
    /// Picks the next broker to crash.
    pub(crate) victim: fn(&Cluster, usize) -> i32,
    pub(crate) crashes: usize,
    /// The number of acknowledgements to wait for after each crash.
    pub(crate) step: u64,
    /// Whether to wait for them while the broker is down. Once librdkafka knows a coordinator, it
    /// waits for that broker until the broker is back or the call times out.
    pub(crate) while_down: bool,
    /// Additional broker configuration.
    pub(crate) config: &'static [(&'static str, &'static str)],
}

/// Runs `program`, from the given client's directory, through five crashes of the brokers that
/// `victim` picks.
fn survives_crashes(client_name: &'static str, program: &'static str, victim: fn(&Cluster, usize) -> i32) {
    // The producer writes round-robin with at most 2,000 records in flight, so it cannot get 6,000
    // more acknowledgements until all of the broker's partitions have new leaders.
    survives(&FailoverTest {
        client_name,
        program,
        victim,
        crashes: CRASHES,
        step: 6000,
        while_down: true,
        config: &[],
    });
}

pub(crate) fn survives(test: &FailoverTest) {
    let FailoverTest { client_name, program, victim, crashes, step, while_down, config } = *test;
    let client = clients::find(client_name).unwrap();
    if toolchain::skip(program, client.toolchain()) {
        return;
    }
    let builder = Cluster::builder();
    let builder = config.iter().fold(builder, |builder, (key, value)| builder.config(*key, *value));
    let cluster = builder
        .brokers(3)
        .topic(TOPIC, 3, 3)
        .topic(format!("{TOPIC}-copy"), 3, 3)
        .config("min.insync.replicas", "2")
        // A short session timeout lets the controller detect crashes quickly.
        .config("broker.session.timeout.ms", "1000")
        .config("broker.heartbeat.interval.ms", "200")
        .start_blocking()
        .unwrap();
    let directory = tempfile::tempdir().unwrap();
    let stop = directory.path().join("stop");
    let arguments = [&cluster.bootstrap_servers(), TOPIC, &stop.display().to_string()];
    let started = std::time::Instant::now();
    let mut running = clients::start_extra(client_name, program, &arguments).unwrap();
    let mut acked_reaches = |count: u64| {
        let found = wait_until(TIMEOUT, || {
            let acked: u64 = last_reported(&mut running, "ACKED ")?.parse().unwrap();
            (acked >= count).then_some(acked)
        });
        found.unwrap_or_else(|| {
            let state = cluster.inspect(|world| world.status().to_string());
            let (output, errors) = (process::tail(&running.stdout()), process::tail(&running.stderr()));
            panic!("timed out waiting for {count} acknowledgements\n{output}\n{errors}\n{state}")
        })
    };

    let mut acked = acked_reaches(500);
    for crash in 0..crashes {
        let victim = victim(&cluster, crash);
        let epoch = || cluster.partition(TOPIC, 0).unwrap().leader_epoch;
        let before = epoch();
        let led = leader(&cluster, crash) == victim;
        cluster.broker(victim).unwrap().crash().unwrap();
        if while_down {
            acked = acked_reaches(acked + step);
        } else {
            let id = NodeId(victim);
            let moved = |world: &World| {
                (0..3).all(|p| world.partition(TOPIC, p).is_some_and(|p| p.leader != Some(id)))
            };
            cluster.wait_until_for(TIMEOUT, moved).unwrap();
        }
        assert!(!led || epoch() > before, "a leader crash bumps the leader epoch");
        cluster.broker(victim).unwrap().restart().unwrap();
        cluster
            .wait_until_for(TIMEOUT, |world| {
                (0..3).all(|p| world.partition(TOPIC, p).is_some_and(|status| status.isr.len() == 3))
            })
            .unwrap();
        if !while_down {
            acked = acked_reaches(acked + step);
        }
    }
    std::fs::write(&stop, "").unwrap();
    let finished = running.finish(clients::DEADLINE).unwrap();
    let line = clients::check_result(program, &finished, started.elapsed()).unwrap();
    eprintln!("{line}");
}

#[test]
fn librdkafka_producer_survives_leader_crashes() {
    survives_crashes("confluent-kafka", "confluent_failover.py", leader);
}

#[test]
fn java_producer_survives_leader_crashes() {
    survives_crashes("java", "JavaFailover", leader);
}

#[test]
fn librdkafka_group_survives_broker_crashes() {
    survives_crashes("confluent-kafka", "confluent_group_failover.py", round_robin);
}

/// Runs a program that copies records in transactions, with at most 3,000 in flight.
fn copies_exactly_once(client_name: &'static str, program: &'static str, crashes: usize) {
    survives(&FailoverTest {
        client_name,
        program,
        victim: round_robin,
        crashes,
        step: 4000,
        while_down: false,
        config: &[],
    });
}

#[test]
fn librdkafka_transactions_are_exactly_once() {
    copies_exactly_once("confluent-kafka", "confluent_transactions.py", CRASHES);
}

#[test]
fn java_transactions_are_exactly_once() {
    copies_exactly_once("java", "JavaTransactions", CRASHES);
}

#[test]
fn franz_go_transactions_are_exactly_once() {
    copies_exactly_once("franz-go", "franz-transactions", CRASHES);
}

#[test]
#[ignore = "slow: repeats a quicker test with other clients"]
fn kafka_python_transactions_are_exactly_once() {
    // Each crash costs this client several seconds, because it waits for requests that it has
    // dropped.
    copies_exactly_once("kafka-python", "kafka_python_transactions.py", BROKERS);
}
