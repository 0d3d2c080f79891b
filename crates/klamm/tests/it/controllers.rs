//! Tests clients that connect to controllers directly.

use std::io::ErrorKind;
use std::time::Duration;

use klamm::Cluster;
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::messages::{
    CreateTopicsRequest, DescribeClusterRequest, DescribeClusterResponse, ResponseKind, TopicName,
    VoteRequest,
};
use klamm_wire::{ApiKey, ErrorCode};
use klamm_world::fault::NodeFault;
use klamm_world::{Command, Fault, FaultId};

use crate::client::Client;

const CONTROLLERS: [i32; 3] = [100, 101, 102];

fn describe(client: &mut Client) -> DescribeClusterResponse {
    let request = DescribeClusterRequest::default().with_endpoint_type(2);
    match client.call(ApiKey::DescribeCluster, 1, &request.into()) {
        ResponseKind::DescribeCluster(response) => response,
        other => panic!("{other:?}"),
    }
}

/// Sends CreateTopics to a controller. Returns the error code and message.
fn create(address: &str, topic: &str) -> (i16, Option<String>) {
    let topic = CreatableTopic::default()
        .with_name(TopicName(topic.to_owned().into()))
        .with_num_partitions(2)
        .with_replication_factor(1);
    let request = CreateTopicsRequest::default().with_topics(vec![topic]).with_timeout_ms(30_000);
    match Client::connect(address).call(ApiKey::CreateTopics, 7, &request.into()) {
        ResponseKind::CreateTopics(response) => {
            let topic = &response.topics[0];
            (topic.error_code, topic.error_message.as_ref().map(ToString::to_string))
        }
        other => panic!("{other:?}"),
    }
}

#[test]
fn every_controller_describes_all_controller_endpoints() {
    let cluster = Cluster::builder().brokers(1).controllers(3).start_blocking().unwrap();
    let leader = cluster.active_controller().unwrap();
    let addresses = CONTROLLERS.map(|id| cluster.controller(id).unwrap().address());
    assert_eq!(cluster.bootstrap_controllers(), addresses.join(","));
    for address in &addresses {
        let response = describe(&mut Client::connect(address));
        let found: Vec<_> =
            response.brokers.iter().map(|node| format!("{}:{}", node.host, node.port)).collect();
        assert_eq!((found.as_slice(), response.controller_id.0), (&addresses[..], leader.0));
    }
}

#[test]
fn only_active_controller_creates_topics() {
    let cluster = Cluster::builder().brokers(1).controllers(3).start_blocking().unwrap();
    let leader = cluster.active_controller().unwrap().0;
    for id in CONTROLLERS {
        let topic = format!("by-{id}");
        let result = create(&cluster.controller(id).unwrap().address(), &topic);
        if id == leader {
            assert_eq!(result, (0, None));
            cluster.wait_until(|world| world.partition(&topic, 1).is_some()).unwrap();
        } else {
            let message = format!("The active controller appears to be node {leader}.");
            assert_eq!(result, (ErrorCode::NotController.code(), Some(message)));
        }
    }
}

#[test]
fn inter_node_request_from_client_closes_connection() {
    let cluster = Cluster::builder().brokers(1).start_blocking().unwrap();
    let mut client = Client::connect(&cluster.controller(100).unwrap().address());
    client.send(ApiKey::Vote, 0, &VoteRequest::default().into());
    assert!(client.is_closed());
    let epoch = cluster.controller(100).unwrap().quorum().unwrap().epoch;
    assert_eq!(epoch, 1, "no new election was started");
}

#[test]
fn controller_pause_and_crash_affect_its_connections() {
    let cluster = Cluster::builder().brokers(1).controllers(3).start_blocking().unwrap();
    let controller = cluster.controller(101).unwrap();
    let address = controller.address();

    let mut client = Client::connect(&address);
    describe(&mut client);
    let pause = Fault::Node { node: klamm::NodeId(101), fault: NodeFault::Pause };
    cluster.engine().command(Command::Inject { id: FaultId(0), fault: Box::new(pause) });
    let request = DescribeClusterRequest::default().with_endpoint_type(2);
    client.send(ApiKey::DescribeCluster, 1, &request.into());
    client.stream.set_read_timeout(Some(Duration::from_millis(100))).unwrap();
    let error = client.stream.peek(&mut [0]).unwrap_err();
    assert!(matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut), "{error}");
    client.stream.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
    cluster.engine().command(Command::Heal(FaultId(0)));
    assert!(matches!(client.receive(), ResponseKind::DescribeCluster(_)));

    controller.crash().unwrap();
    assert!(client.is_closed());
    assert!(Client::try_connect(&address).is_err(), "the port is closed");
    controller.restart().unwrap();
    assert_eq!(controller.address(), address);
    describe(&mut Client::connect(&address));
}

#[test]
fn added_controller_accepts_connections() {
    let cluster = Cluster::builder().brokers(1).start_blocking().unwrap();
    let error = cluster.faults().add_controller(100).unwrap_err().to_string();
    assert!(error.contains("node 100 already exists"), "{error}");
    assert_eq!(cluster.bootstrap_controllers(), cluster.controller(100).unwrap().address());

    cluster.faults().add_controller(103).unwrap();
    cluster.wait_until(klamm::state::World::is_ready).unwrap();
    let addresses = [100, 103].map(|id| cluster.controller(id).unwrap().address());
    assert_eq!(cluster.bootstrap_controllers(), addresses.join(","));
    for address in &addresses {
        assert_eq!(describe(&mut Client::connect(address)).brokers.len(), 2);
    }
    cluster.controller(103).unwrap().crash().unwrap();
    assert!(Client::try_connect(&addresses[1]).is_err(), "the port is closed");
}

#[test]
fn properties_give_combined_nodes_and_start_only_without_their_plugin() {
    let file = tempfile::NamedTempFile::new().unwrap();
    let properties = "process.roles=broker,controller\ncontroller.quorum.voters=1@a:9093,2@b:9093\n\
                      replica.selector.class=com.example.Selector";
    std::fs::write(&file, properties).unwrap();
    let builder = klamm::Cluster::builder().properties(file.path());
    let error = builder.clone().start_blocking().unwrap_err().to_string();
    assert!(error.ends_with("--accept replica.selector.class"), "{error}");
    let cluster = builder.accept("replica.selector.class").start_blocking().unwrap();
    let combined = cluster.engine().inspect(|world| world.settings().combined.brokers());
    assert_eq!(Vec::from_iter(combined.iter().map(|broker| broker.0)), [1, 2]);
}

#[test]
fn secured_cluster_opens_the_controller_port_only_on_request() {
    let builder = || Cluster::builder().brokers(1).user("alice", "secret");
    let cluster = builder().start_blocking().unwrap();
    assert_eq!(cluster.bootstrap_controllers(), "");
    assert!(Client::try_connect(&cluster.controller(100).unwrap().address()).is_err());

    let cluster = builder().controller_port(0).start_blocking().unwrap();
    assert_eq!(create(&cluster.bootstrap_controllers(), "t").0, 0);
}
