//! Tests of adding and removing quorum voters at run time (KIP-853).

use std::time::Duration;

use klamm_common::NodeId;
use klamm_wire::messages::describe_quorum_request::{PartitionData, TopicData};
use klamm_wire::messages::describe_quorum_response::PartitionData as Described;
use klamm_wire::messages::update_features_request::FeatureUpdateKey;
use klamm_wire::messages::{
    AddRaftVoterRequest, DescribeQuorumRequest, RemoveRaftVoterRequest, ResponseKind, TopicName,
    UpdateFeaturesRequest, add_raft_voter_request,
};
use klamm_wire::{ApiKey, ErrorCode, Request, Uuid};
use klamm_world::Command;
use klamm_world::fault::ClusterFault;

use crate::quorum::{CONTROLLERS, Cluster, settings};

/// An error code and its message.
pub(crate) type Outcome = (ErrorCode, String);

const NEW: NodeId = NodeId(103);

impl Cluster {
    pub(crate) fn call(
        &mut self,
        api_key: ApiKey,
        version: i16,
        request: impl Into<Request>,
    ) -> ResponseKind {
        let request_id = self.send(1, api_key, version, request);
        let start = self.world.now();
        while self.response(request_id).is_none() {
            assert!(
                self.world.now() < start + Duration::from_secs(40),
                "no response:\n{}",
                self.trace_text()
            );
            self.run_for(Duration::from_millis(1));
        }
        self.response(request_id).unwrap().clone()
    }

    /// Returns the leader's description of the quorum, retrying until the broker knows the leader.
    fn describe(&mut self) -> Described {
        let topic = TopicData::default()
            .with_topic_name(TopicName("__cluster_metadata".into()))
            .with_partitions(vec![PartitionData::default()]);
        let request = DescribeQuorumRequest::default().with_topics(vec![topic]);
        for _ in 0..100 {
            let ResponseKind::DescribeQuorum(mut response) =
                self.call(ApiKey::DescribeQuorum, 2, request.clone())
            else {
                panic!("unexpected response")
            };
            let described = response.topics.remove(0).partitions.remove(0);
            if described.error_code == 0 {
                return described;
            }
            self.run_for(Duration::from_millis(100));
        }
        panic!("the quorum has no leader:\n{}", self.trace_text())
    }

    /// Returns a controller's directory id, as `kafka-metadata-quorum describe --replication` shows
    /// it.
    fn directory(&mut self, node: NodeId) -> Uuid {
        let described = self.describe();
        let all = described.current_voters.iter().chain(&described.observers);
        let found = all.filter(|replica| replica.replica_id.0 == node.0).map(|r| r.replica_directory_id);
        found.into_iter().next().unwrap_or_else(|| panic!("controller {node} is not listed: {described:?}"))
    }

    fn set_kraft_version(&mut self, level: i16, upgrade_type: i8) -> Outcome {
        let update = FeatureUpdateKey::default()
            .with_feature("kraft.version".into())
            .with_max_version_level(level)
            .with_upgrade_type(upgrade_type);
        let request =
            UpdateFeaturesRequest::default().with_feature_updates(vec![update]).with_timeout_ms(10_000);
        match self.call(ApiKey::UpdateFeatures, 2, request) {
            ResponseKind::UpdateFeatures(response) => {
                outcome(response.error_code, response.error_message.as_deref())
            }
            other => panic!("{other:?}"),
        }
    }

    fn add(&mut self, node: NodeId, directory: Uuid) -> Outcome {
        match self.call(ApiKey::AddRaftVoter, 1, add_request(node, directory)) {
            ResponseKind::AddRaftVoter(response) => {
                outcome(response.error_code, response.error_message.as_deref())
            }
            other => panic!("{other:?}"),
        }
    }

    fn remove(&mut self, node: NodeId, directory: Uuid) -> Outcome {
        let request =
            RemoveRaftVoterRequest::default().with_voter_id(node.0).with_voter_directory_id(directory);
        let request = request.with_cluster_id(None);
        match self.call(ApiKey::RemoveRaftVoter, 0, request) {
            ResponseKind::RemoveRaftVoter(response) => {
                outcome(response.error_code, response.error_message.as_deref())
            }
            other => panic!("{other:?}"),
        }
    }

    /// Returns a cluster with dynamic voters and an extra controller that is an observer.
    fn with_observer(seed: u64) -> Self {
        let mut cluster = Self::ready(settings(seed, 1));
        assert_eq!(cluster.set_kraft_version(1, 1), success());
        let now = cluster.world.now();
        cluster.world.inject(now, ClusterFault::AddController { node: NEW }, &mut Vec::new()).unwrap();
        cluster.wait_for(10, "the new controller", |world| world.is_ready());
        cluster
    }

    fn voters(&mut self) -> Vec<i32> {
        self.describe().current_voters.iter().map(|voter| voter.replica_id.0).collect()
    }
}

fn add_request(node: NodeId, directory: Uuid) -> AddRaftVoterRequest {
    let listener = add_raft_voter_request::Listener::default()
        .with_name("CONTROLLER".into())
        .with_host("localhost".into())
        .with_port(9093);
    AddRaftVoterRequest::default()
        .with_cluster_id(None)
        .with_voter_id(node.0)
        .with_voter_directory_id(directory)
        .with_listeners(vec![listener])
        .with_timeout_ms(10_000)
}

pub(crate) fn outcome(code: i16, message: Option<&str>) -> Outcome {
    (ErrorCode::from_code(code).unwrap(), message.unwrap_or_default().to_owned())
}

pub(crate) fn success() -> Outcome {
    (ErrorCode::None, String::new())
}

#[test]
fn voters_are_static_until_kraft_version_is_upgraded() {
    let mut cluster = Cluster::ready(settings(1, 1));
    let unsupported = |action: &str| {
        let message =
            format!("Cluster doesn't support {action} voter because the kraft.version feature is 0");
        (ErrorCode::UnsupportedVersion, message)
    };
    assert_eq!(cluster.add(NEW, Uuid::from_u128(7)), unsupported("adding"));
    assert_eq!(cluster.remove(NodeId(100), Uuid::from_u128(7)), unsupported("removing"));
    assert!(cluster.describe().current_voters.iter().all(|voter| voter.replica_directory_id.is_nil()));
    assert_eq!(cluster.set_kraft_version(1, 1), success());
    let voters = cluster.describe().current_voters;
    assert!(voters.iter().all(|voter| !voter.replica_directory_id.is_nil()), "{voters:?}");
    assert_eq!(cluster.set_kraft_version(1, 1), success(), "the upgrade is idempotent");
    let (code, message) = cluster.set_kraft_version(0, 2);
    assert_eq!(code, ErrorCode::InvalidUpdateVersion);
    assert!(message.contains("Can't downgrade the version of this feature."), "{message}");
}

#[test]
fn added_controller_becomes_voter_and_can_lead() {
    for seed in crate::seeds(0..10) {
        let mut cluster = Cluster::with_observer(seed);
        assert_eq!(cluster.voters(), [100, 101, 102], "the new controller is only an observer");
        let directory = cluster.directory(NEW);
        assert_eq!(cluster.add(NEW, directory), success(), "{}", cluster.trace_text());
        assert_eq!(cluster.voters(), [100, 101, 102, 103]);
        let first = cluster.active();
        let of_first = cluster.directory(first);
        cluster.command(Command::Crash(first));
        cluster.wait_for(20, "another leader", |world| world.active_controller().is_some());
        assert_eq!(cluster.remove(first, of_first), success(), "{}", cluster.trace_text());
        for old in CONTROLLERS.into_iter().filter(|node| *node != first) {
            let directory = cluster.directory(old);
            assert_eq!(cluster.remove(old, directory), success(), "{}", cluster.trace_text());
            cluster.wait_for(20, "a leader that is still a voter", |world| {
                world.active_controller().is_some_and(|active| active != old)
            });
        }
        assert_eq!(cluster.active(), NEW, "{}", cluster.trace_text());
        // Give the broker time to discover the new leader.
        cluster.run_for(Duration::from_secs(1));
        let (code, _) = cluster.remove(NEW, directory);
        assert_eq!(code, ErrorCode::VoterNotFound, "the last voter cannot be removed");
        cluster.create_topic(1, "after", 1);
        // A removed voter restarts as an observer and never becomes a candidate.
        cluster.command(Command::Start(first));
        cluster.run_for(Duration::from_secs(10));
        assert_eq!(cluster.view(first).state, "Follower");
        assert_eq!(cluster.voters(), [103]);
    }
}

#[test]
fn removed_leader_resigns_and_becomes_observer() {
    for seed in crate::seeds(0..10) {
        let mut cluster = Cluster::with_observer(seed);
        let old = cluster.active();
        let directory = cluster.directory(old);
        assert_eq!(cluster.remove(old, directory), success());
        cluster.wait_for(10, "a successor", |world| world.active_controller().is_some_and(|id| id != old));
        cluster.create_topic(1, "after", 1);
        cluster.run_for(Duration::from_secs(10));
        assert_eq!(cluster.view(old).state, "Follower", "{}", cluster.trace_text());
        assert!(!cluster.voters().contains(&old.0));
        // One of the two remaining voters is not a majority.
        let new = cluster.active();
        cluster.command(Command::Crash(new));
        cluster.run_for(Duration::from_secs(20));
        assert_eq!(cluster.world.active_controller(), None);
        cluster.command(Command::Start(new));
        cluster.wait_for(20, "a leader", |world| world.active_controller().is_some());
    }
}

#[test]
fn invalid_voter_changes_are_rejected() {
    let mut cluster = Cluster::with_observer(3);
    let directory = cluster.directory(NEW);
    let (code, message) = cluster.add(NodeId(100), directory);
    assert_eq!(code, ErrorCode::DuplicateVoter);
    assert!(message.starts_with("The voter id for ReplicaKey(id=100, directoryId="), "{message}");
    let (code, message) = cluster.add(NEW, Uuid::nil());
    assert_eq!(
        (code, &*message),
        (ErrorCode::InvalidRequest, "Add voter request didn't include a valid voter")
    );
    let (code, message) = cluster.add(NEW, Uuid::from_u128(7));
    assert_eq!(code, ErrorCode::RequestTimedOut, "no replica fetches with that directory id");
    assert!(message.ends_with("since it is lagging behind"), "{message}");
    let (code, message) = cluster.add(NodeId(110), directory);
    assert_eq!(code, ErrorCode::RequestTimedOut, "the node does not exist");
    assert!(message.contains("BROKER_NOT_AVAILABLE"), "{message}");
    let (code, message) = cluster.remove(NodeId(100), Uuid::from_u128(7));
    assert_eq!(code, ErrorCode::VoterNotFound);
    assert!(message.starts_with("Cannot remove voter ReplicaKey(id=100, directoryId="), "{message}");
    let request = add_request(NEW, directory).with_listeners(Vec::new());
    let ResponseKind::AddRaftVoter(response) = cluster.call(ApiKey::AddRaftVoter, 1, request) else {
        panic!("unexpected response")
    };
    assert_eq!(response.error_code, ErrorCode::InvalidRequest.code(), "{response:?}");
    let request = add_request(NEW, directory).with_cluster_id(Some("another".into()));
    let ResponseKind::AddRaftVoter(response) = cluster.call(ApiKey::AddRaftVoter, 1, request) else {
        panic!("unexpected response")
    };
    assert_eq!(response.error_code, ErrorCode::InconsistentClusterId.code(), "{response:?}");
    assert_eq!(cluster.voters(), [100, 101, 102], "the rejected changes had no effect");
}

#[test]
fn voter_changes_are_serialized_and_survive_restarts() {
    let mut cluster = Cluster::with_observer(5);
    let directory = cluster.directory(NEW);
    let leader = cluster.active();
    // With both followers unreachable, the leader can append the new voter set but cannot commit
    // it.
    let followers: Vec<NodeId> = CONTROLLERS.into_iter().filter(|node| *node != leader).collect();
    cluster.isolate(&followers);
    let first = cluster.send(1, ApiKey::AddRaftVoter, 1, add_request(NEW, directory));
    cluster.run_for(Duration::from_millis(200));
    assert!(cluster.response(first).is_none());
    let (code, message) = cluster.remove(followers[0], directory);
    assert_eq!(code, ErrorCode::RequestTimedOut);
    assert!(message.contains("previous voter change request"), "{message}");
    cluster.run_for(Duration::from_secs(10));
    assert!(cluster.response(first).is_some(), "the request has timed out");
    let all = [100, 101, 102, 103].map(NodeId);
    cluster.input(klamm_world::Input::Command(Command::HealAll));
    cluster.wait_for(30, "a leader", |world| {
        world.active_controller().is_some() && world.quorum().values().all(|view| view.leader.0 >= 0)
    });
    let voters = cluster.voters();
    for node in all {
        cluster.command(Command::PowerLoss(node));
    }
    for node in all {
        cluster.command(Command::Start(node));
    }
    cluster.wait_for(30, "a leader", |world| world.active_controller().is_some());
    assert_eq!(cluster.voters(), voters, "the voter set, old or new, is unchanged by the restart");
}
