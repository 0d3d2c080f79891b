//! The reasons that controllers, authorizers, SASL and faults give for their errors.

use std::time::Duration;

use klamm_common::config::STANDARD_AUTHORIZER;
use klamm_common::{Blocker, ConnectionId, NodeId, Rejection, Removed};
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::messages::{CreateTopicsRequest, GroupId, HeartbeatRequest};
use klamm_wire::{ApiKey, ErrorCode, Request};
use klamm_world::fault::{RequestAction, RequestMatch};
use klamm_world::{Command, WorldSettings};

use crate::cluster::{Cluster, topic_name};

const CONTROLLER: i32 = WorldSettings::FIRST_CONTROLLER;

/// Sends a request over a new connection, and returns the rejection that the history has for it.
fn rejection_of(c: &mut Cluster, node: i32, version: i16, request: impl Into<Request>) -> Rejection {
    let connection = c.connect(node);
    let sent = c.send_over(connection, version, request);
    c.wait_for("a response", Duration::from_secs(60), |c| c.outcome(sent).is_some());
    let setbacks = c.world.history().connection(connection).unwrap().setbacks();
    setbacks.last().unwrap().rejection.clone().unwrap()
}

/// Returns the reason for which a broker has closed a connection.
pub(crate) fn close_reason(c: &Cluster, connection: ConnectionId) -> &str {
    &c.world.history().removal(&Removed::Connection(connection)).unwrap().reason
}

fn create_topic(partitions: i32) -> CreateTopicsRequest {
    let topic = CreatableTopic::default().with_name(topic_name("t")).with_replication_factor(1);
    CreateTopicsRequest::default()
        .with_topics(vec![topic.with_num_partitions(partitions)])
        .with_timeout_ms(60_000)
}

#[test]
fn controller_gives_its_reason_to_direct_and_forwarded_requests() {
    let mut c = Cluster::start(1, &[]);
    for node in [1, CONTROLLER] {
        let rejection = rejection_of(&mut c, node, 7, create_topic(0));
        assert_eq!(rejection.code, ErrorCode::InvalidPartitions);
        assert_eq!(
            rejection.reason(),
            "topic t cannot be created: its number of partitions is 0, and must be positive or -1"
        );
    }
}

#[test]
fn forwarded_request_that_times_out_is_blocked_by_the_controller() {
    let mut c = Cluster::start(1, &[("request.timeout.ms", "3000")]);
    c.command(Command::Crash(NodeId(CONTROLLER)));
    let rejection = rejection_of(&mut c, 1, 7, create_topic(1));
    assert_eq!(
        rejection.reason(),
        "no active controller responded to the forwarded request within 3 s (request.timeout.ms)"
    );
    assert_eq!(rejection.blocker(), Some(&Blocker::Controller(ApiKey::CreateTopics)));
}

#[test]
fn authorization_error_names_the_principal_the_operation_and_the_resource() {
    let mut c = Cluster::start(1, &[("authorizer.class.name", STANDARD_AUTHORIZER)]);
    let heartbeat = HeartbeatRequest::default().with_group_id(GroupId("g".into()));
    assert_eq!(
        rejection_of(&mut c, 1, 4, heartbeat).reason(),
        "no ACL allows User:ANONYMOUS the operation READ on group g"
    );
    assert_eq!(
        rejection_of(&mut c, 1, 7, create_topic(1)).reason(),
        "topic t cannot be created: no ACL allows User:ANONYMOUS the operation CREATE on topic t"
    );
}

#[test]
fn injected_error_names_its_fault_at_the_broker_and_at_the_controller() {
    for node in [1, CONTROLLER] {
        let mut c = Cluster::start(1, &[]);
        let on = RequestMatch { to: Some(NodeId(node)), ..RequestMatch::api(ApiKey::CreateTopics) };
        let fault = on.then(RequestAction::Error(ErrorCode::PolicyViolation));
        let id = c.world.inject(c.now, fault.clone(), &mut Vec::new()).unwrap();
        let rejection = rejection_of(&mut c, 1, 7, create_topic(1));
        assert_eq!(rejection.reason(), format!("fault {id} ({fault}) injected the error"));
        assert_eq!(rejection.blocker(), Some(&Blocker::Fault(id.0)));
    }
}
