//! Tests `max.connections` and the listeners' `max.connection.creation.rate`.

use std::time::Duration;

use klamm::{Cluster, TestResult, blocking};
use klamm_diagnosis::explain::{Explain as _, Question};
use klamm_wire::messages::MetadataRequest;
use klamm_wire::{ApiKey, Request};
use klamm_world::World;
use klamm_world::recording::{Fidelity, RecordingReader, Replay};

use crate::client::Client;

/// Returns a client that has had a response.
fn served(address: &str) -> Client {
    let mut client = Client::connect(address);
    client.api_versions();
    client
}

/// Returns a client whose Metadata request waits because of `max.connections`.
fn waiting(cluster: &blocking::Cluster, address: &str) -> Client {
    let mut client = Client::connect(address);
    client.client_id = "waiting";
    client.send(ApiKey::Metadata, 1, &Request::Metadata(MetadataRequest::default()));
    let is_explained = |world: &World| {
        let reasons = world.why(&Question::Client("waiting".into())).map(|explanation| explanation.reasons);
        reasons.unwrap_or_default().iter().any(|reason| reason.sentence.contains("max.connections"))
    };
    cluster.wait_until(|_| cluster.engine().inspect(is_explained)).unwrap();
    client
}

#[test]
fn connection_waits_until_another_one_closes() -> TestResult {
    let cluster = Cluster::builder().brokers(1).config("max.connections", "1").start_blocking()?;
    let first = served(&cluster.bootstrap_servers());
    let mut second = waiting(&cluster, &cluster.bootstrap_servers());
    // klamm's own connections are exempt.
    cluster.run("create-topic t")?;
    cluster.produce("t", "a")?;
    drop(first);
    second.receive();
    Ok(())
}

#[test]
fn lower_limit_closes_the_least_recently_used_connection_and_higher_limit_accepts() -> TestResult {
    let cluster = Cluster::builder().brokers(1).start_blocking()?;
    let address = cluster.bootstrap_servers();
    let (mut busy, mut idle) = (served(&address), served(&address));
    cluster.clock().advance(Duration::from_secs(1));
    busy.api_versions();
    cluster.run("alter-config max.connections=1")?;
    assert!(idle.is_closed());
    let mut third = waiting(&cluster, &address);
    cluster.run("alter-config broker=1 max.connections=2")?;
    third.receive();
    busy.api_versions();
    Ok(())
}

#[test]
fn listener_has_its_own_limit() -> TestResult {
    let cluster = Cluster::builder().brokers(1).listener("OUTSIDE=127.0.0.1:0").start_blocking()?;
    cluster.run("alter-config listener.name.outside.max.connections=1")?;
    let outside = cluster.listener("OUTSIDE").unwrap();
    let first = served(&outside);
    let mut second = waiting(&cluster, &outside);
    let _inside = [served(&cluster.bootstrap_servers()), served(&cluster.bootstrap_servers())];
    drop(first);
    second.receive();
    Ok(())
}

#[test]
fn inter_broker_listener_displaces_other_connections() -> TestResult {
    let builder = Cluster::builder().brokers(1).listener("OUTSIDE=127.0.0.1:0");
    let cluster = builder.config("max.connections", "1").start_blocking()?;
    let mut outside = served(&cluster.listener("OUTSIDE").unwrap());
    let _inside = served(&cluster.bootstrap_servers());
    assert!(outside.is_closed());
    Ok(())
}

#[test]
fn listener_has_its_own_creation_rate() -> TestResult {
    let builder =
        Cluster::builder().brokers(1).listener("OUTSIDE=127.0.0.1:0").config("quota.window.num", "2");
    let cluster =
        builder.config("listener.name.outside.max.connection.creation.rate", "1").start_blocking()?;
    cluster.clock().pause();
    let _inside = [(); 5].map(|()| served(&cluster.bootstrap_servers()));
    cluster.clock().resume();
    let started = cluster.clock().elapsed();
    let _outside = [(); 3].map(|()| served(&cluster.listener("OUTSIDE").unwrap()));
    assert!(cluster.clock().elapsed() >= started + Duration::from_secs(1));
    Ok(())
}

/// The recording has two connections despite `max.connections=1`, and two controlled shutdowns
/// despite `controlled.shutdown.enable=false`.
#[test]
fn recording_of_0_6_replays_without_the_keys_that_it_ignored() {
    let reader = RecordingReader::start(&include_bytes!("ignored-keys-0.6.0.rec")[..]).unwrap();
    let mut replay = Replay::start(reader);
    while replay.step().unwrap() {}
    assert_eq!(*replay.fidelity(), Fidelity::Same);
}
