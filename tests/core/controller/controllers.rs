//! UnregisterController (KIP-1312) and UpdateRaftVoter (KIP-853).

use klamm_common::NodeId;
use klamm_metadata::{MetadataRecord, snapshot};
use klamm_wire::messages::update_raft_voter_request::{KRaftVersionFeature, Listener};
use klamm_wire::messages::{
    ResponseKind, UnregisterControllerRequest, UpdateRaftVoterRequest, UpdateRaftVoterResponse,
};
use klamm_wire::{ErrorCode, Response, Uuid};

use crate::harness::{CLUSTER, Harness};

#[test]
fn unregistering_a_controller_writes_the_other_registrations() {
    let mut h = Harness::leader_of_three();
    assert!(!h.image().controllers.has_registrations());
    assert!(h.image().controllers.is_registered(NodeId(101)));
    let pending = h.send(0, UnregisterControllerRequest::default().with_controller_id(101).into());
    assert_eq!(h.response(pending), None, "the response waits for a majority");
    let registered_ids: Vec<i32> = h.image().controllers.iter().map(|(id, _)| id.0).collect();
    assert_eq!(registered_ids, [100, 102]);
    assert!(!h.image().controllers.is_registered(NodeId(101)));
    // A snapshot contains the same registrations as the log.
    let registered = snapshot::records(h.image()).into_iter().filter_map(|record| match record {
        MetadataRecord::RegisterController(record) => Some((record.controller_id, record.features.len())),
        _ => None,
    });
    let features = klamm_metadata::SUPPORTED_FEATURES.len();
    assert_eq!(registered.collect::<Vec<_>>(), [(100, features), (102, features)]);
}

fn update(epoch: i32) -> UpdateRaftVoterRequest {
    let listener =
        Listener::default().with_name("controller".into()).with_host("localhost".into()).with_port(9093);
    UpdateRaftVoterRequest::default()
        .with_cluster_id(Some(CLUSTER.into()))
        .with_current_leader_epoch(epoch)
        .with_voter_id(101)
        .with_voter_directory_id(Uuid::from_u128(7))
        .with_listeners(vec![listener])
        .with_k_raft_version_feature(KRaftVersionFeature::default().with_max_supported_version(1))
}

fn update_voter(h: &mut Harness, request: UpdateRaftVoterRequest) -> UpdateRaftVoterResponse {
    match h.round_trip(0, request.into()) {
        Response::Other(kind) => match *kind {
            ResponseKind::UpdateRaftVoter(response) => response,
            other => panic!("{other:?}"),
        },
        Response::Fetch(_) => panic!("unexpected Fetch response"),
    }
}

#[test]
fn update_raft_voter_validates_the_request() {
    let mut h = Harness::leader_of_three();
    let epoch = h.controller.epoch();
    let levels = |min: i16, max: i16| {
        KRaftVersionFeature::default().with_min_supported_version(min).with_max_supported_version(max)
    };
    let cases = [
        (update(epoch), ErrorCode::None),
        (update(epoch).with_cluster_id(None), ErrorCode::None),
        (update(epoch).with_cluster_id(Some("other".into())), ErrorCode::InconsistentClusterId),
        (update(epoch - 1), ErrorCode::FencedLeaderEpoch),
        (update(epoch + 1), ErrorCode::UnknownLeaderEpoch),
        (update(epoch).with_voter_id(-1), ErrorCode::InvalidRequest),
        (update(epoch).with_voter_directory_id(Uuid::nil()), ErrorCode::InvalidRequest),
        (update(epoch).with_listeners(Vec::new()), ErrorCode::InvalidRequest),
        (update(epoch).with_k_raft_version_feature(levels(1, 0)), ErrorCode::InvalidRequest),
        (update(epoch).with_k_raft_version_feature(levels(1, 1)), ErrorCode::InvalidRequest),
        (update(epoch).with_voter_id(103), ErrorCode::VoterNotFound),
    ];
    for (request, expected) in cases {
        let response = update_voter(&mut h, request.clone());
        assert_eq!(ErrorCode::from_code(response.error_code), Some(expected), "{request:?}");
        let leader = &response.current_leader;
        assert_eq!((leader.leader_id.0, leader.leader_epoch), (100, epoch));
    }
    h.resign();
    let response = update_voter(&mut h, update(epoch));
    assert_eq!(response.error_code, ErrorCode::NotLeaderOrFollower.code());
}
