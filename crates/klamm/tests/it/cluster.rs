//! Tests the Rust API.

use std::io::Write as _;
use std::net::TcpListener;
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

use klamm::{Cluster, Error, ErrorKind, TopicSpec};
use klamm_wire::ApiKey;
use klamm_wire::messages::ResponseKind;

use crate::client::{Client, batch, fetch, fetched, produce, produced};

/// Returns the address of a partition's leader.
pub(crate) fn leader(cluster: &Cluster, topic: &str, partition: i32) -> String {
    let leader = cluster.partition(topic, partition).unwrap().leader.unwrap();
    cluster.broker(leader).unwrap().address().to_owned()
}

/// Speeds up the clock so that session and replica lag timeouts expire quickly.
pub(crate) fn speed_up_clock(cluster: &Cluster) {
    cluster.clock().scale(200.0);
}

#[test]
fn produced_records_are_replicated_to_three_brokers_and_fetched() {
    let cluster = Cluster::builder()
        .brokers(3)
        .topic("orders", 6, 3)
        .config("min.insync.replicas", "2")
        .start_blocking()
        .unwrap();
    let mut client = Client::connect(&leader(&cluster, "orders", 2));
    assert_eq!(client.produce("orders", 2, &["a", "b"], -1), Ok(0));
    assert_eq!(client.produce("orders", 2, &["c"], -1), Ok(2));
    assert_eq!(client.fetch("orders", 2, 0), ["a", "b", "c"]);
    assert_eq!(client.fetch("orders", 2, 1), ["a", "b", "c"], "a fetch returns whole batches");

    let partition = cluster.partition("orders", 2).unwrap();
    assert_eq!(partition.isr.len(), 3);
    assert_eq!(partition.logs.len(), 3);
    for log in partition.logs.values() {
        assert_eq!(log.log_end, 3);
    }
    assert_eq!(partition.high_watermark(), Some(3));
}

#[test]
fn leader_crash_fails_over_without_data_loss() {
    let cluster = Cluster::builder().topic("t", 1, 3).start_blocking().unwrap();
    let first = cluster.partition("t", 0).unwrap().leader.unwrap();
    Client::connect(&leader(&cluster, "t", 0)).produce("t", 0, &["before"], -1).unwrap();

    speed_up_clock(&cluster);
    cluster.broker(first).unwrap().crash().unwrap();
    assert!(Client::try_connect(cluster.broker(first).unwrap().address()).is_err(), "the port is closed");
    cluster
        .wait_until(|world| world.partition("t", 0).is_some_and(|p| p.leader.is_some_and(|l| l != first)))
        .unwrap();
    let mut client = Client::connect(&leader(&cluster, "t", 0));
    client.produce("t", 0, &["after"], -1).unwrap();
    assert_eq!(client.fetch("t", 0, 0), ["before", "after"]);

    cluster.broker(first).unwrap().restart().unwrap();
    cluster.wait_until(|world| world.partition("t", 0).is_some_and(|p| p.is_settled())).unwrap();
    assert_eq!(cluster.partition("t", 0).unwrap().logs[&first].log_end, 2);
    Client::connect(cluster.broker(first).unwrap().address()).api_versions();
}

#[test]
fn graceful_shutdown_hands_over_leadership() {
    let cluster = Cluster::builder().topic("t", 3, 3).start_blocking().unwrap();
    speed_up_clock(&cluster);
    cluster.broker(1).unwrap().stop().unwrap();
    for partition in 0..3 {
        let partition = cluster.partition("t", partition).unwrap();
        assert!(partition.leader.is_some_and(|leader| leader.0 != 1), "{partition}");
        assert!(!partition.isr.contains(&klamm::NodeId(1)), "{partition}");
    }
    cluster.broker(1).unwrap().restart().unwrap();
    cluster
        .wait_until(|world| (0..3).all(|p| world.partition("t", p).is_some_and(|p| p.is_settled())))
        .unwrap();
}

#[test]
fn wait_for_new_leader_returns_new_leader_or_times_out() {
    let cluster = Cluster::builder().topic("t", 1, 3).start_blocking().unwrap();
    let first = cluster.partition("t", 0).unwrap().leader.unwrap();
    // The broker hands over its leadership before `stop` returns.
    cluster.broker(first).unwrap().stop().unwrap();
    let second = cluster.wait_for_new_leader("t", 0, first).unwrap();
    assert_ne!(second, first);
    let address = cluster.broker(second).unwrap().address().to_owned();
    assert_eq!(Client::connect(&address).produce("t", 0, &["a"], -1), Ok(0));

    cluster.broker(second).unwrap().crash().unwrap();
    let early = cluster.wait_for_new_leader_for(Duration::from_millis(20), "t", 0, second);
    let message = early.unwrap_err().to_string();
    let start = format!(
        "timed out: expected a new leader within 20ms, but:\nt-0 has no leader other than \
         {second}\nbroker 1: "
    );
    assert!(message.starts_with(&start), "{message}");
    assert!(message.contains(&format!("\nt-0: leader {second} epoch 1 ")), "{message}");

    speed_up_clock(&cluster);
    let third = cluster.wait_for_new_leader("t", 0, second).unwrap();
    assert!(third != first && third != second, "{third}");
}

#[test]
fn wait_for_new_leader_rejects_unknown_partition_or_broker() {
    let cluster = Cluster::builder().topic("t", 1, 3).start_blocking().unwrap();
    let error = |topic, old: i32| cluster.wait_for_new_leader(topic, 0, old).unwrap_err().to_string();
    assert_eq!(error("u", 1), "partition u-0 does not exist; the topics are t");
    assert_eq!(error("t", 4), "broker 4 does not exist; the brokers are 1, 2, 3");
}

#[test]
fn startup_to_first_acknowledged_record_takes_milliseconds() {
    // Warm up the shared runtime, which starts once per process.
    drop(Cluster::builder().brokers(1).start_blocking().unwrap());
    let mut times: Vec<_> = (0..9)
        .map(|_| {
            let start = Instant::now();
            let cluster = Cluster::builder().brokers(3).topic("t", 1, 3).start_blocking().unwrap();
            Client::connect(&leader(&cluster, "t", 0)).produce("t", 0, &["first"], -1).unwrap();
            start.elapsed()
        })
        .collect();
    times.sort();
    // A debug build on a busy machine is far slower than the benchmark, so this bound only detects
    // waiting for a timer.
    assert!(times[0] < Duration::from_millis(400), "{times:?}");
}

#[tokio::test(flavor = "current_thread")]
async fn blocking_client_on_callers_runtime_does_not_block_cluster() {
    let cluster = Cluster::builder().topic("t", 1, 3).start().await.unwrap();
    let mut client = Client::connect(&leader(&cluster, "t", 0));
    assert_eq!(client.produce("t", 0, &["x"], -1), Ok(0));
    let first = cluster.partition("t", 0).unwrap().leader.unwrap();
    speed_up_clock(&cluster);
    cluster.broker(first).unwrap().crash().await.unwrap();
    cluster
        .wait_until(|world| world.partition("t", 0).is_some_and(|p| p.leader.is_some_and(|l| l != first)))
        .await
        .unwrap();
    cluster.stop().await;
}

#[test]
fn high_throughput_connection_is_served_like_any_other() {
    let cluster = Cluster::builder().brokers(3).topic("t", 3, 3).start_blocking().unwrap();
    let value = "x".repeat(100_000);
    // Each partition has a different leader, so at least one leader is not on the thread that takes
    // over high-throughput connections.
    for partition in 0..3 {
        let mut client = Client::connect(&leader(&cluster, "t", partition));
        let mut writing = client.stream.try_clone().unwrap();
        let frames: Vec<_> = (0..100)
            .map(|_| client.frame(ApiKey::Produce, 9, &produce("t", partition, batch(&[&value]), -1)))
            .collect();
        std::thread::scope(|scope| {
            scope.spawn(|| frames.iter().for_each(|frame| writing.write_all(frame).unwrap()));
            for offset in 0..100 {
                let ResponseKind::Produce(response) = client.receive() else { panic!() };
                assert_eq!(produced(&response), Ok(offset));
            }
        });
        // The fetch waits until another client's produce request completes it.
        client.send(ApiKey::Fetch, 12, &fetch("t", partition, 100, 15_000));
        let mut other = Client::connect(&leader(&cluster, "t", partition));
        assert_eq!(other.produce("t", partition, &["woken"], -1), Ok(100));
        let ResponseKind::Fetch(response) = client.receive() else { panic!() };
        assert_eq!(fetched(&response), ["woken"]);
    }
}

#[test]
fn dropping_a_cluster_frees_its_ports() {
    let cluster = Cluster::builder().start_blocking().unwrap();
    let mut idle = Client::connect(cluster.broker(1).unwrap().address());
    let addresses: Vec<_> = (1..=3).map(|id| cluster.broker(id).unwrap().address().to_owned()).collect();
    drop(cluster);
    assert!(idle.is_closed());
    for address in addresses {
        assert!(TcpListener::bind(&address).is_ok(), "{address} is still in use");
    }
}

#[test]
#[cfg(target_os = "linux")]
fn dropping_a_cluster_closes_its_files() {
    let dir = tempfile::tempdir().unwrap();
    let open = || {
        let descriptors = std::fs::read_dir("/proc/self/fd").unwrap();
        let files = descriptors.filter_map(|entry| std::fs::read_link(entry.ok()?.path()).ok());
        files.filter(|file| file.starts_with(dir.path())).count()
    };
    let cluster = Cluster::builder().topic("t", 3, 3).data_dir(dir.path()).start_blocking().unwrap();
    assert_eq!(Client::connect(&leader(&cluster, "t", 0)).produce("t", 0, &["a"], -1), Ok(0));
    assert!(open() > 0);
    drop(cluster);
    assert_eq!(open(), 0);
}

#[test]
fn stopped_broker_keeps_its_port_reserved() {
    let cluster = Cluster::builder().brokers(3).start_blocking().unwrap();
    let address = cluster.broker(2).unwrap().address().to_owned();
    for _ in 0..5 {
        cluster.broker(2).unwrap().crash().unwrap();
        assert!(Client::try_connect(&address).is_err());
        cluster.broker(2).unwrap().restart().unwrap();
        // The broker listens, but serves no clients until the session of its previous incarnation
        // expires (`broker.session.timeout.ms`).
        Client::try_connect(&address).unwrap();
    }
    cluster.clock().advance(Duration::from_secs(10));
    cluster.wait_until(klamm::state::World::is_ready).unwrap();
    Client::connect(&address).api_versions();
}

#[test]
fn cluster_resumes_from_existing_data_directory() {
    let dir = tempfile::tempdir().unwrap();
    let build =
        || Cluster::builder().brokers(3).topic("t", 1, 3).data_dir(dir.path()).start_blocking().unwrap();
    let cluster = build();
    Client::connect(&leader(&cluster, "t", 0)).produce("t", 0, &["kept"], -1).unwrap();
    let id = cluster.engine().inspect(|world| world.cluster_id().clone());
    cluster.stop();

    let cluster = build();
    assert_eq!(cluster.engine().inspect(|world| world.cluster_id().clone()), id);
    let mut client = Client::connect(&leader(&cluster, "t", 0));
    assert_eq!(client.fetch("t", 0, 0), ["kept"]);
    assert_eq!(client.produce("t", 0, &["more"], -1), Ok(1));
    drop(cluster);

    let cluster = build();
    assert_eq!(Client::connect(&leader(&cluster, "t", 0)).fetch("t", 0, 0), ["kept", "more"]);
}

#[test]
fn crashed_cluster_restarts_without_waiting_for_session_timeout() {
    let dir = tempfile::tempdir().unwrap();
    // The timeout is shorter than `broker.session.timeout.ms`, for which the controller keeps the
    // sessions of crashed brokers.
    let build =
        || Cluster::builder().data_dir(dir.path()).start_timeout(Duration::from_secs(8)).start_blocking();
    let cluster = build().unwrap();
    for node in 1..=3 {
        cluster.broker(node).unwrap().crash().unwrap();
    }
    cluster.controller(cluster.active_controller().unwrap()).unwrap().crash().unwrap();
    drop(cluster);

    let cluster = build().unwrap();
    let started_at = cluster.engine().inspect(|world| world.settings().wall_epoch.millis());
    let cluster_time = Duration::from_millis(u64::try_from(started_at).unwrap()) + cluster.clock().elapsed();
    let real = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
    assert!(
        cluster_time.abs_diff(real) < Duration::from_secs(3),
        "the cluster's wall clock has caught up with real time"
    );
}

#[test]
fn errors_include_hints() {
    let error = |result: Result<klamm::blocking::Cluster, Error>| result.err().unwrap().to_string();
    assert_eq!(
        error(Cluster::builder().config("min.insync.replica", "2").start_blocking()),
        "unknown config key min.insync.replica; did you mean min.insync.replicas?"
    );
    assert_eq!(error(Cluster::builder().brokers(0).start_blocking()), "a cluster needs at least one broker");
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = taken.local_addr().unwrap().port();
    let result = Cluster::builder().brokers(1).port(port).start_blocking();
    let in_use = result.unwrap_err();
    assert_eq!(in_use.kind(), ErrorKind::StartFailed);
    assert!(in_use.to_string().contains(&format!(":{port}")), "{in_use}");
    let message = error(Cluster::builder().brokers(2).topic("t", 1, 3).start_blocking());
    assert!(
        message.starts_with("cannot create topic t: ") && message.contains("INVALID_REPLICATION_FACTOR"),
        "{message}"
    );
    let mut bad = TopicSpec::new("t", 1, 1);
    bad.config.insert("retention.msx".to_owned(), "1".to_owned());
    let message = error(Cluster::builder().topic_spec(bad).start_blocking());
    assert!(message.contains("retention.ms"), "{message}");

    let cluster = Cluster::builder().brokers(1).topic("t", 2, 1).start_blocking().unwrap();
    assert_eq!(cluster.broker(4).unwrap_err().to_string(), "broker 4 does not exist; the brokers are 1");
    let from_ten = Cluster::builder().brokers(2).first_broker_id(10).start_blocking().unwrap();
    assert_eq!(from_ten.broker(1).unwrap_err().kind(), ErrorKind::NotFound);
    assert_eq!(
        cluster.partition("t", 2).unwrap_err().to_string(),
        "partition t-2 does not exist; the topic has partitions 0 to 1"
    );
    assert_eq!(
        cluster.partition("u", 0).unwrap_err().to_string(),
        "partition u-0 does not exist; the topics are t"
    );
    let error = cluster.wait_until_for(Duration::from_millis(5), |_| false).unwrap_err().to_string();
    assert!(error.contains("wait_until to hold within 5ms") && error.contains("t-0: leader 1"), "{error}");
}

#[test]
fn steps_reconnect_to_a_broker_that_has_restarted_since_the_last_step() {
    let cluster = Cluster::builder().brokers(1).topic("t", 1, 1).start_blocking().unwrap();
    cluster.run("create-topic first; producer p; produce p a to=t-0").unwrap();
    for step in ["create-topic second", "produce p b to=t-0"] {
        cluster.broker(1).unwrap().restart().unwrap();
        cluster.wait_until(|world| world.is_ready() && world.is_topic_ready("t")).unwrap();
        cluster.run(step).unwrap();
    }
}
