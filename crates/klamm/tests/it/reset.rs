//! Tests `reset` and `restore`.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use klamm::blocking::Cluster;
use klamm::fault::{DiskFault, DiskOperation, DiskScope};
use klamm::{ApiKey, Builder, NodeId, TopicPartition};
use klamm_server::replay_world;
use klamm_world::{Command, LinkSettings};

use crate::client::Client;
use crate::cluster::leader;

fn builder() -> Builder {
    Cluster::builder().topic("t", 3, 3).report(false)
}

fn produce(cluster: &Cluster, value: &str) -> Result<i64, i16> {
    Client::connect(&leader(cluster, "t", 0)).produce("t", 0, &[value], -1)
}

#[track_caller]
fn assert_restored(cluster: &Cluster, case: &str) {
    assert!(cluster.inspect(|world| world.is_ready()), "{case}");
    assert!(cluster.faults().list().iter().all(|fault| !fault.armed), "{case}");
    for partition in 0..3 {
        let status = cluster.partition("t", partition).unwrap();
        assert_eq!((status.isr.len(), status.leader), (3, Some(status.replicas[0])), "{case}");
    }
}

#[test]
fn reset_keeps_only_the_startup_state_and_the_addresses() {
    let mut cluster = builder().listener("OTHER=127.0.0.1:0").start_blocking().unwrap();
    let addresses =
        |it: &Cluster| (it.bootstrap_servers(), it.bootstrap_controllers(), it.listener("OTHER").unwrap());
    let before = addresses(&cluster);
    produce(&cluster, "a").unwrap();
    cluster.create_topic("more", 1, 1).unwrap();
    let _ = cluster.faults().on(ApiKey::Produce).drop_response().unwrap().may_not_fire();
    cluster.broker(2).unwrap().crash().unwrap();

    cluster.reset().unwrap();
    assert_eq!(addresses(&cluster), before);
    assert_eq!(cluster.default_client_config().unwrap()["bootstrap.servers"], before.0);
    assert_restored(&cluster, "reset");
    assert!(cluster.partition("more", 0).is_err());
    assert_eq!(produce(&cluster, "b"), Ok(0));
}

#[test]
fn cluster_with_data_dir_rejects_reset_and_keeps_running() {
    let dir = tempfile::tempdir().unwrap();
    let mut cluster = builder().data_dir(dir.path()).start_blocking().unwrap();
    let error = cluster.reset().unwrap_err().to_string();
    assert!(error.starts_with("this cluster cannot be reset: its logs are stored in"), "{error}");
    assert_eq!(produce(&cluster, "a"), Ok(0));
}

#[test]
fn restore_recovers_from_each_kind_of_damage_and_keeps_the_records() {
    type Damage = fn(&Cluster);
    let cases: [(&str, Damage); 8] = [
        ("failover", |it| assert!(it.fail_over("t", 0).is_ok())),
        ("restart after a crash", |it| {
            it.broker(1).unwrap().crash().unwrap();
            it.broker(1).unwrap().restart().unwrap();
        }),
        ("all nodes crashed", |it| {
            (1..=3).for_each(|id| it.broker(id).unwrap().crash().unwrap());
            it.controller(100).unwrap().crash().unwrap();
        }),
        ("shutdown in progress", |it| it.engine().command(Command::Stop(NodeId(2)))),
        ("silent power loss", |it| {
            let leader = it.partition("t", 0).unwrap().leader.unwrap();
            it.broker(leader).unwrap().silent_power_loss().unwrap();
        }),
        ("paused broker and clock", |it| {
            let _ = it.broker(1).unwrap().pause().unwrap();
            it.clock().advance(Duration::from_secs(12));
            it.clock().pause();
        }),
        ("offline log directory", |it| {
            let follower = it.partition("t", 0).unwrap().replicas[1];
            let scope = DiskScope::Partition(TopicPartition::new("t", 0));
            let broken = DiskFault::Error { scope, on: DiskOperation::Write, times: None };
            let fault = it.broker(follower).unwrap().disk(broken).unwrap();
            let request = crate::client::produce("t", 0, crate::client::batch(&["x"]), 1);
            Client::connect(&leader(it, "t", 0)).call(ApiKey::Produce, 9, &request);
            it.wait_until(|_| {
                it.engine().inspect(|world| world.fault(fault.id()).is_some_and(|status| status.fired > 0))
            })
            .unwrap();
        }),
        ("slow link", |it| {
            let link = LinkSettings { latency: Duration::from_secs(3_600), jitter: Duration::ZERO };
            let replicas = it.partition("t", 0).unwrap().replicas;
            it.clock().pause();
            it.engine().command(Command::SetLink { from: replicas[0], to: replicas[1], link });
        }),
    ];
    let dir = tempfile::tempdir().unwrap();
    let recording = dir.path().join("recording");
    let on_disk = builder().controllers(3).log_dirs(["/a", "/b"]).data_dir(dir.path().join("data"));
    for builder in [builder().record(&recording), on_disk] {
        let cluster = builder.start_blocking().unwrap();
        produce(&cluster, "first").unwrap();
        for (case, damage) in cases {
            damage(&cluster);
            cluster.restore().unwrap_or_else(|error| panic!("{case}: {error}"));
            assert_restored(&cluster, case);
            let offset = produce(&cluster, case).unwrap_or_else(|code| panic!("{case}: error {code}"));
            assert_eq!(cluster.records("t", 0).unwrap().len() as i64, offset + 1);
        }
        assert_eq!(cluster.records("t", 0).unwrap().len(), cases.len() + 2);
    }
    replay_world(&recording).unwrap();
}

#[test]
fn restore_of_a_healthy_cluster_keeps_its_connections() {
    let cluster = builder().start_blocking().unwrap();
    let mut client = Client::connect(&leader(&cluster, "t", 0));
    cluster.clock().pause();
    let paused_at = cluster.clock().elapsed();
    cluster.restore().unwrap();
    assert_eq!(client.produce("t", 0, &["a"], -1), Ok(0));
    assert!(cluster.clock().elapsed() > paused_at);
}

#[test]
fn unfired_fault_fails_only_its_own_test() {
    let cluster = builder().start_blocking().unwrap();
    let _ = cluster.faults().on(ApiKey::Produce).drop_response().unwrap();
    let panic = catch_unwind(AssertUnwindSafe(|| cluster.restore())).unwrap_err();
    assert!(panic.downcast_ref::<String>().unwrap().contains("never fired"));
    assert_eq!(produce(&cluster, "a"), Ok(0));
    cluster.restore().unwrap();
}
