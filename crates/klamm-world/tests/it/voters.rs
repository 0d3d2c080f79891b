//! Tests of adding and removing quorum voters at run time (KIP-853).

use std::time::Duration;

use klamm_node::NodeId;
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
pub(crate) type Answer = (ErrorCode, String);

const NEW: NodeId = NodeId(103);

impl Cluster {
    pub(crate) fn ask(&mut self, api_key: ApiKey, version: i16, request: impl Into<Request>) -> ResponseKind {
        let asked = self.send(1, api_key, version, request);
        let start = self.world.now();
        while self.response(asked).is_none() {
            assert!(self.world.now() < start + Duration::from_secs(40), "no response:\n{}", self.story());
            self.run_for(Duration::from_millis(1));
        }
        self.response(asked).unwrap().clone()
    }

    /// Returns the leader's description of the quorum, retrying until the broker knows the leader.
    fn describe(&mut self) -> Described {
        let topic = TopicData::default()
            .with_topic_name(TopicName("__cluster_metadata".into()))
            .with_partitions(vec![PartitionData::default()]);
        let request = DescribeQuorumRequest::default().with_topics(vec![topic]);
        for _ in 0..100 {
            let ResponseKind::DescribeQuorum(mut answer) =
                self.ask(ApiKey::DescribeQuorum, 2, request.clone())
            else {
                panic!("unexpected response")
            };
            let described = answer.topics.remove(0).partitions.remove(0);
            if described.error_code == 0 {
                return described;
            }
            self.run_for(Duration::from_millis(100));
        }
        panic!("the quorum has no leader:\n{}", self.story())
    }

    /// Returns a controller's directory id, as `kafka-metadata-quorum describe --replication` shows
    /// it.
    fn directory(&mut self, node: NodeId) -> Uuid {
        let described = self.describe();
        let all = described.current_voters.iter().chain(&described.observers);
        let found = all.filter(|replica| replica.replica_id.0 == node.0).map(|r| r.replica_directory_id);
        found.into_iter().next().unwrap_or_else(|| panic!("controller {node} is not listed: {described:?}"))
    }

    fn set_kraft_version(&mut self, level: i16, upgrade_type: i8) -> Answer {
        let update = FeatureUpdateKey::default()
            .with_feature("kraft.version".into())
            .with_max_version_level(level)
            .with_upgrade_type(upgrade_type);
        let request =
            UpdateFeaturesRequest::default().with_feature_updates(vec![update]).with_timeout_ms(10_000);
        match self.ask(ApiKey::UpdateFeatures, 2, request) {
            ResponseKind::UpdateFeatures(answer) => said(answer.error_code, answer.error_message.as_deref()),
            other => panic!("{other:?}"),
        }
    }

    fn add(&mut self, node: NodeId, directory: Uuid) -> Answer {
        match self.ask(ApiKey::AddRaftVoter, 1, add_request(node, directory)) {
            ResponseKind::AddRaftVoter(answer) => said(answer.error_code, answer.error_message.as_deref()),
            other => panic!("{other:?}"),
        }
    }

    fn remove(&mut self, node: NodeId, directory: Uuid) -> Answer {
        let request =
            RemoveRaftVoterRequest::default().with_voter_id(node.0).with_voter_directory_id(directory);
        let request = request.with_cluster_id(None);
        match self.ask(ApiKey::RemoveRaftVoter, 0, request) {
            ResponseKind::RemoveRaftVoter(answer) => said(answer.error_code, answer.error_message.as_deref()),
            other => panic!("{other:?}"),
        }
    }

    /// Returns a cluster with dynamic voters and an extra controller that is an observer.
    fn with_observer(seed: u64) -> Self {
        let mut cluster = Self::ready(settings(seed, 1));
        assert_eq!(cluster.set_kraft_version(1, 1), good());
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

pub(crate) fn said(code: i16, message: Option<&str>) -> Answer {
    (ErrorCode::from_code(code).unwrap(), message.unwrap_or_default().to_owned())
}

pub(crate) fn good() -> Answer {
    (ErrorCode::None, String::new())
}

#[test]
fn voters_are_fixed_until_the_feature_is_raised() {
    let mut cluster = Cluster::ready(settings(1, 1));
    let refused = |what: &str| {
        let why = format!("Cluster doesn't support {what} voter because the kraft.version feature is 0");
        (ErrorCode::UnsupportedVersion, why)
    };
    assert_eq!(cluster.add(NEW, Uuid::from_u128(7)), refused("adding"));
    assert_eq!(cluster.remove(NodeId(100), Uuid::from_u128(7)), refused("removing"));
    assert!(cluster.describe().current_voters.iter().all(|voter| voter.replica_directory_id.is_nil()));
    assert_eq!(cluster.set_kraft_version(1, 1), good());
    let voters = cluster.describe().current_voters;
    assert!(voters.iter().all(|voter| !voter.replica_directory_id.is_nil()), "{voters:?}");
    assert_eq!(cluster.set_kraft_version(1, 1), good(), "the upgrade is idempotent");
    let (code, why) = cluster.set_kraft_version(0, 2);
    assert_eq!(code, ErrorCode::InvalidUpdateVersion);
    assert!(why.contains("Can't downgrade the version of this feature."), "{why}");
}

#[test]
fn a_new_controller_becomes_a_voter_and_can_lead() {
    for seed in crate::seeds(0..10) {
        let mut cluster = Cluster::with_observer(seed);
        assert_eq!(cluster.voters(), [100, 101, 102], "the new controller is only an observer");
        let directory = cluster.directory(NEW);
        assert_eq!(cluster.add(NEW, directory), good(), "{}", cluster.story());
        assert_eq!(cluster.voters(), [100, 101, 102, 103]);
        let first = cluster.active();
        let of_first = cluster.directory(first);
        cluster.command(Command::Crash(first));
        cluster.wait_for(20, "another leader", |world| world.active_controller().is_some());
        assert_eq!(cluster.remove(first, of_first), good(), "{}", cluster.story());
        for old in CONTROLLERS.into_iter().filter(|node| *node != first) {
            let directory = cluster.directory(old);
            assert_eq!(cluster.remove(old, directory), good(), "{}", cluster.story());
            cluster.wait_for(20, "a leader that is still a voter", |world| {
                world.active_controller().is_some_and(|active| active != old)
            });
        }
        assert_eq!(cluster.active(), NEW, "{}", cluster.story());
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
fn a_leader_that_is_removed_resigns_and_follows() {
    for seed in crate::seeds(0..10) {
        let mut cluster = Cluster::with_observer(seed);
        let old = cluster.active();
        let directory = cluster.directory(old);
        assert_eq!(cluster.remove(old, directory), good());
        cluster.wait_for(10, "a successor", |world| world.active_controller().is_some_and(|id| id != old));
        cluster.create_topic(1, "after", 1);
        cluster.run_for(Duration::from_secs(10));
        assert_eq!(cluster.view(old).state, "Follower", "{}", cluster.story());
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
fn what_cannot_be_changed_is_refused() {
    let mut cluster = Cluster::with_observer(3);
    let directory = cluster.directory(NEW);
    let (code, why) = cluster.add(NodeId(100), directory);
    assert_eq!(code, ErrorCode::DuplicateVoter);
    assert!(why.starts_with("The voter id for ReplicaKey(id=100, directoryId="), "{why}");
    let (code, why) = cluster.add(NEW, Uuid::nil());
    assert_eq!((code, &*why), (ErrorCode::InvalidRequest, "Add voter request didn't include a valid voter"));
    let (code, why) = cluster.add(NEW, Uuid::from_u128(7));
    assert_eq!(code, ErrorCode::RequestTimedOut, "no replica fetches with that directory id");
    assert!(why.ends_with("since it is lagging behind"), "{why}");
    let (code, why) = cluster.add(NodeId(110), directory);
    assert_eq!(code, ErrorCode::RequestTimedOut, "the node does not exist");
    assert!(why.contains("BROKER_NOT_AVAILABLE"), "{why}");
    let (code, why) = cluster.remove(NodeId(100), Uuid::from_u128(7));
    assert_eq!(code, ErrorCode::VoterNotFound);
    assert!(why.starts_with("Cannot remove voter ReplicaKey(id=100, directoryId="), "{why}");
    let request = add_request(NEW, directory).with_listeners(Vec::new());
    let ResponseKind::AddRaftVoter(answer) = cluster.ask(ApiKey::AddRaftVoter, 1, request) else {
        panic!("unexpected response")
    };
    assert_eq!(answer.error_code, ErrorCode::InvalidRequest.code(), "{answer:?}");
    let request = add_request(NEW, directory).with_cluster_id(Some("another".into()));
    let ResponseKind::AddRaftVoter(answer) = cluster.ask(ApiKey::AddRaftVoter, 1, request) else {
        panic!("unexpected response")
    };
    assert_eq!(answer.error_code, ErrorCode::InconsistentClusterId.code(), "{answer:?}");
    assert_eq!(cluster.voters(), [100, 101, 102], "the rejected changes had no effect");
}

#[test]
fn changes_come_one_after_the_other_and_survive_restarts() {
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
    let (code, why) = cluster.remove(followers[0], directory);
    assert_eq!(code, ErrorCode::RequestTimedOut);
    assert!(why.contains("previous voter change request"), "{why}");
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
