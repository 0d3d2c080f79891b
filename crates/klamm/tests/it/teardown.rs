//! Tests a consumer's connections after the cluster has stopped.

use std::net::TcpListener;
use std::process::ExitCode;

use klamm::{Builder, Cluster, blocking};
use klamm_wire::messages::offset_commit_request::{OffsetCommitRequestPartition, OffsetCommitRequestTopic};
use klamm_wire::messages::{GroupId, HeartbeatRequest, OffsetCommitRequest, ResponseKind, TopicName};
use klamm_wire::{ApiKey, ErrorCode, Request};

use crate::client::{self, Client};

fn builder() -> Builder {
    Cluster::builder().brokers(1).topic("t", 1, 1)
}

fn commit() -> Request {
    let partition = OffsetCommitRequestPartition::default().with_committed_offset(1);
    let topic =
        OffsetCommitRequestTopic::default().with_name(TopicName("t".into())).with_partitions(vec![partition]);
    Request::OffsetCommit(
        OffsetCommitRequest::default().with_group_id(GroupId("g".into())).with_topics(vec![topic]),
    )
}

fn heartbeat() -> Request {
    Request::Heartbeat(HeartbeatRequest::default().with_group_id(GroupId("g".into())))
}

fn receive_error(consumer: &mut Client) -> i16 {
    match consumer.receive() {
        ResponseKind::OffsetCommit(response) => response.topics[0].partitions[0].error_code,
        ResponseKind::Heartbeat(response) => response.error_code,
        other => panic!("{other:?}"),
    }
}

fn connect_consumer(cluster: &blocking::Cluster) -> Client {
    let mut consumer = Client::connect(&cluster.bootstrap_servers());
    consumer.call(ApiKey::Heartbeat, 3, &heartbeat());
    consumer
}

#[test]
fn commit_fails_without_a_disconnect_and_the_port_is_free() {
    let dir = tempfile::tempdir().unwrap();
    let endings: [fn(blocking::Cluster); 2] = [drop, blocking::Cluster::stop];
    for builder in [builder(), builder().data_dir(dir.path())] {
        for end in endings {
            let cluster = builder.clone().start_blocking().unwrap();
            let (address, mut consumer) = (cluster.bootstrap_servers(), connect_consumer(&cluster));
            end(cluster);
            drop(TcpListener::bind(&address).unwrap());

            consumer.send(ApiKey::Heartbeat, 3, &heartbeat());
            consumer.send(ApiKey::OffsetCommit, 7, &commit());
            assert_eq!(receive_error(&mut consumer), ErrorCode::CoordinatorLoadInProgress.code());
            assert_eq!(receive_error(&mut consumer), ErrorCode::UnknownServerError.code());
            consumer.send(ApiKey::Produce, 9, &client::produce("t", 0, client::batch(&["a"]), -1));
            assert!(consumer.is_closed());
        }
    }
}

#[test]
fn commit_that_a_fault_holds_fails() {
    let cluster = builder().start_blocking().unwrap();
    let hold = cluster.faults().on_client(ApiKey::OffsetCommit).hold().unwrap();
    let mut consumer = connect_consumer(&cluster);
    consumer.send(ApiKey::OffsetCommit, 7, &commit());
    cluster.wait_until(|_| hold.held() == 1).unwrap();
    drop(cluster);
    assert_eq!(receive_error(&mut consumer), ErrorCode::UnknownServerError.code());
}

#[test]
fn fetches_fail_on_an_open_connection_only_if_the_client_has_a_coordinator() {
    for has_coordinator in [true, false] {
        let cluster = builder().start_blocking().unwrap();
        let _coordinator = has_coordinator.then(|| connect_consumer(&cluster));
        let mut fetcher = Client::connect(&cluster.bootstrap_servers());
        let hold = cluster.faults().on_client(ApiKey::Fetch).hold().unwrap();
        fetcher.send(ApiKey::Fetch, 12, &client::fetch("t", 0, 0, 0));
        cluster.wait_until(|_| hold.held() == 1).unwrap();
        drop(cluster);
        if !has_coordinator {
            assert!(fetcher.is_closed());
            continue;
        }
        let ResponseKind::Fetch(held) = fetcher.receive() else { panic!() };
        assert_eq!(held.error_code, ErrorCode::UnknownServerError.code());
        let ResponseKind::Fetch(next) = fetcher.call(ApiKey::Fetch, 12, &client::fetch("t", 0, 0, 0)) else {
            panic!()
        };
        assert_eq!(next.responses[0].partitions[0].error_code, ErrorCode::UnknownServerError.code());
    }
}

#[test]
fn consumer_is_disconnected_once_another_cluster_has_the_address() {
    let cluster = builder().start_blocking().unwrap();
    let mut consumer = connect_consumer(&cluster);
    let port = cluster.bootstrap_servers().rsplit_once(':').unwrap().1.parse().unwrap();
    drop(cluster);
    let _successor = builder().port(port).start_blocking().unwrap();
    consumer.send(ApiKey::OffsetCommit, 7, &commit());
    assert!(consumer.is_closed());
}

#[test]
fn consumer_is_disconnected_once_its_cluster_has_restarted_at_one_of_its_addresses() {
    let dir = tempfile::tempdir().unwrap();
    let cluster = Cluster::builder().brokers(2).data_dir(dir.path()).start_blocking().unwrap();
    let other = cluster.broker(1).unwrap().address().to_owned();
    let mut consumer = Client::connect(cluster.broker(2).unwrap().address());
    consumer.call(ApiKey::Heartbeat, 3, &heartbeat());
    drop(cluster);
    let _successor = TcpListener::bind(other).unwrap();
    consumer.send(ApiKey::OffsetCommit, 7, &commit());
    assert!(consumer.is_closed());
}

#[test]
fn test_that_hangs_while_it_locks_the_cluster_times_out() {
    let test = blocking::Cluster::__test_runner(builder).timeout_millis(1_000);
    let result = test.run(|cluster| {
        cluster.inspect::<()>(|_| {
            loop {
                std::thread::park();
            }
        });
    });
    assert_eq!(result, ExitCode::FAILURE);
}
