//! Tests the methods that inject a common failure, over sockets and in recordings.

use std::time::Duration;

use klamm::blocking::Cluster;
use klamm::{ApiKey, Builder, ErrorCode, NodeId};
use klamm_server::{Extent, replay_run};
use klamm_wire::messages::metadata_request::MetadataRequestTopic;
use klamm_wire::messages::{MetadataRequest, TopicName};
use klamm_world::recording::Fidelity;

use crate::client::Client;
use crate::cluster::leader;

fn builder() -> Builder {
    Cluster::builder().topic("t", 1, 3)
}

fn produce(cluster: &Cluster, value: &str, acks: i16) -> Result<i64, i16> {
    Client::connect(&leader(cluster, "t", 0)).produce("t", 0, &[value], acks)
}

#[test]
fn skipped_offsets_and_healed_outages_leave_the_partition_writable() {
    let cluster = Cluster::builder().topic("t", 1, 3).start_blocking().unwrap();
    let mut client = Client::connect(&leader(&cluster, "t", 0));
    let unresponsive = cluster.brokers_unresponsive().unwrap();
    client.send(ApiKey::Metadata, 12, &klamm_wire::Request::Metadata(MetadataRequest::default()));
    unresponsive.wait_until_fired_blocking(1, Duration::from_secs(60)).unwrap();
    unresponsive.heal();
    client.receive();

    // It fires only when a client authenticates.
    let expired = cluster.expire_credentials().unwrap().may_not_fire();
    assert!(client.is_closed());
    expired.heal();

    cluster.skip_offsets("t", 0, 3_000_000_000).unwrap();
    assert_eq!(produce(&cluster, "a", -1), Ok(3_000_000_000));
}

#[test]
fn metadata_and_version_faults_reach_a_client_and_the_run_replays() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("run");
    let cluster = Cluster::builder().topic("t", 1, 3).record(&path).start_blocking().unwrap();
    let replicas = cluster.partition("t", 0).unwrap().replicas;
    let [mut first, mut second] =
        [replicas[0], replicas[1]].map(|id| Client::connect(cluster.broker(id).unwrap().address()));
    let stale = cluster.stale_metadata(replicas[0]).unwrap();
    let leaderless = cluster.remove_leader("t", 0).unwrap();
    assert_eq!(first.produce("t", 0, &["accepted by a stale leader"], 1), Ok(0));
    assert_eq!(second.produce("t", 0, &["rejected"], 1), Err(ErrorCode::NotLeaderOrFollower.code()));
    stale.heal();
    assert_eq!(first.produce("t", 0, &["rejected"], 1), Err(ErrorCode::NotLeaderOrFollower.code()));
    leaderless.heal();
    assert_eq!(first.produce("t", 0, &["kept"], -1), Ok(1));

    // klamm's own requests are exempt from a limit.
    let _ = cluster.limit_api_version(1, ApiKey::CreateTopics, 2).unwrap().may_not_fire();
    let _ = cluster.faults().on_any_request().group("g").hold().unwrap().may_not_fire();
    cluster.create_topic("u", 1, 1).unwrap();
    assert!(cluster.limit_api_version(100, ApiKey::Fetch, 4).is_err());
    assert!(cluster.faults().on(ApiKey::Fetch).group("g").hold().is_err());
    drop(cluster);
    assert_eq!(replay_run(&path, Extent::All).unwrap().fidelity, Fidelity::Same);
}

#[test]
fn acknowledged_record_is_lost_and_the_run_replays() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("run");
    let cluster = builder().record(&path).start_blocking().unwrap();
    let lost = cluster.lose_unreplicated_records("t", 0).unwrap();
    assert_eq!(produce(&cluster, "lost", 1), Ok(0));
    assert_eq!((lost.fired(), lost.is_armed()), (1, false));
    let _ = cluster.reject_produce("t", ErrorCode::InvalidRecord).unwrap();
    assert_eq!(produce(&cluster, "rejected", -1), Err(ErrorCode::InvalidRecord.code()));
    assert_eq!(produce(&cluster, "kept", -1), Ok(0));
    cluster.insert_tombstone("t", 0, Some("k")).unwrap();
    cluster.insert_poison_pill("t", 0, None).unwrap();
    cluster.add_broker(4).unwrap();
    cluster.replace_disk(4).unwrap();
    cluster.restart_at_new_address(4).unwrap();
    let leader = cluster.partition("t", 0).unwrap().leader.unwrap();
    drop(cluster);

    let replayed = replay_run(&path, Extent::All).unwrap();
    assert_eq!(replayed.fidelity, Fidelity::Same);
    assert!(replayed.world.is_up(NodeId(4)));
    let [kept, tombstone, pill] = &replayed.world.stored_log(leader, "t", 0).unwrap().records[..] else {
        panic!("expected three records")
    };
    assert_eq!(kept.value.as_deref(), Some(&b"kept"[..]));
    assert_eq!((tombstone.key.as_deref(), &tombstone.value), (Some(&b"k"[..]), &None));
    assert_eq!(pill.key, tombstone.key);
    assert!(str::from_utf8(pill.value.as_ref().unwrap()).is_err());
}

#[test]
fn broker_serves_clients_only_at_its_new_address() {
    let cluster = builder().start_blocking().unwrap();
    cluster.clock().pause();
    let mut old = Vec::new();
    for _ in 0..2 {
        old.push(cluster.broker(2).unwrap().address().to_owned());
        cluster.restart_at_new_address(2).unwrap();
    }
    // An ordinary restart reopens only the current address.
    cluster.clock().resume();
    cluster.broker(2).unwrap().restart().unwrap();
    cluster.wait_until(klamm::state::World::is_ready).unwrap();

    let new = cluster.broker(2).unwrap().address().to_owned();
    Client::connect(&new).api_versions();
    assert!(old.iter().all(|address| Client::try_connect(address).is_err()), "{old:?}");
    assert!(cluster.bootstrap_servers().contains(&new));
    let advertised = cluster.engine().inspect(|world| {
        let endpoint = &world.metadata().unwrap().cluster.broker(NodeId(2)).unwrap().endpoints[0];
        format!("{}:{}", endpoint.host, endpoint.port)
    });
    assert_eq!(advertised, new);
}

#[test]
fn added_broker_hosts_new_topics() {
    let cluster = builder().start_blocking().unwrap();
    cluster.add_broker(4).unwrap();
    let error = cluster.add_broker(4).unwrap_err().to_string();
    assert_eq!(error, "cannot add broker 4: a node with this id exists; choose an unused id");
    cluster.create_topic("wide", 4, 1).unwrap();
    let is_on_new_broker = |index: &i32| cluster.partition("wide", *index).unwrap().leader == Some(NodeId(4));
    let index = (0..4).find(is_on_new_broker).unwrap();
    assert_eq!(Client::connect(&leader(&cluster, "wide", index)).produce("wide", index, &["a"], -1), Ok(0));
}

#[test]
#[should_panic(
    expected = "(rebalance group billing just before the next offset commit): armed, fired 0 times"
)]
fn recipe_that_never_fires_fails_the_test() {
    let _ = builder().start_blocking().unwrap().rebalance_mid_batch("billing").unwrap();
}

#[test]
fn lasting_faults_end_and_the_run_replays() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("run");
    let cluster = builder().record(&path).start_blocking().unwrap();
    let few = cluster.not_enough_replicas("t").unwrap();
    assert_eq!(produce(&cluster, "rejected", -1), Err(ErrorCode::NotEnoughReplicas.code()));
    few.heal();
    assert_eq!(produce(&cluster, "old", -1), Ok(0));
    let outage = cluster.brokers_down().unwrap();
    assert!(cluster.brokers_down().is_err(), "no broker is left to crash");
    outage.heal();
    for address in cluster.bootstrap_servers().split(',') {
        std::net::TcpStream::connect(address).expect("a broker listens as soon as the outage is healed");
    }
    cluster.wait_until(|world| world.is_ready() && world.is_topic_ready("t")).unwrap();
    cluster.recreate_topic("t").unwrap();
    assert_eq!(produce(&cluster, "new", -1), Ok(0));
    let epoch = cluster.partition("t", 0).unwrap().leader_epoch;
    cluster.rolling_restart().unwrap();
    assert!(cluster.partition("t", 0).unwrap().leader_epoch > epoch);
    drop(cluster);
    assert_eq!(replay_run(&path, Extent::All).unwrap().fidelity, Fidelity::Same);
}

#[test]
fn recreated_topic_keeps_its_layout_although_a_client_creates_it_automatically() {
    let cluster = Cluster::builder().start_blocking().unwrap();
    cluster.run(r#"create-topic t partitions=2 replicas="3,1""#).unwrap();
    let mut client = Client::connect(cluster.broker(1).unwrap().address());
    let hold = cluster.faults().on_client(ApiKey::CreateTopics).nth(1).hold().unwrap();
    std::thread::scope(|scope| {
        scope.spawn(|| cluster.recreate_topic("t").unwrap());
        hold.wait_until_fired_blocking(1, Duration::from_secs(30)).unwrap();
        let topic = MetadataRequestTopic::default().with_name(Some(TopicName("t".into())));
        client.call(ApiKey::Metadata, 1, &MetadataRequest::default().with_topics(Some(vec![topic])).into());
        cluster.wait_until(|world| world.is_topic_ready("t")).unwrap();
        hold.heal();
    });
    for partition in 0..2 {
        assert_eq!(cluster.partition("t", partition).unwrap().replicas, [NodeId(3), NodeId(1)]);
    }
}

#[test]
fn paused_broker_is_named_by_a_rolling_restart_and_a_slow_advance() {
    let cluster = Cluster::builder().topic("t", 1, 3).start_blocking().unwrap();
    let _harmless = cluster.lose_ack("t").unwrap().may_not_fire();
    let paused = cluster.broker(3).unwrap().pause().unwrap();
    let error = cluster.rolling_restart().unwrap_err();
    assert_eq!(error.to_string(), "cannot restart the brokers while broker 3 is paused; resume it first");
    assert_eq!(error.kind(), klamm::ErrorKind::Rejected);
    let faults = cluster.engine().inspect(klamm_world::World::faults_preventing_idle_skip);
    assert_eq!(Vec::from_iter(faults.iter().map(|fault| fault.id)), [paused.id()]);
}
