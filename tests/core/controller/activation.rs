//! Pending requests when the active controller loses leadership.

use klamm_wire::messages::{AssignReplicasToDirsRequest, BrokerId, ResponseKind};
use klamm_wire::{ErrorCode, Response};

use crate::harness::Harness;

#[test]
fn uncommitted_requests_fail_with_not_controller() {
    let mut h = Harness::leader_of_three();
    let registration = h.send(4, Harness::registration(1, 1).into());
    let assignment =
        AssignReplicasToDirsRequest::default().with_broker_id(BrokerId(1)).with_broker_epoch(h.epoch(1));
    let assignment = h.send(0, assignment.into());
    assert_eq!((h.response(registration), h.response(assignment)), (None, None), "both wait for a majority");
    h.resign();
    let code = |response| match response {
        Some(Response::Other(kind)) => match *kind {
            ResponseKind::BrokerRegistration(body) => body.error_code,
            ResponseKind::AssignReplicasToDirs(body) => body.error_code,
            other => panic!("{other:?}"),
        },
        other => panic!("{other:?}"),
    };
    assert_eq!(code(h.response(registration)), ErrorCode::NotController.code());
    assert_eq!(code(h.response(assignment)), ErrorCode::NotController.code());
}
