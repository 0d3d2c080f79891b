//! The history notices an error without a reason, on which the checks of the other tests rely.

use std::borrow::Cow;

use klamm_common::{ConnectionId, NodeId, Rejection, Timestamp};
use klamm_history::{ClientEvent, History, Host, Retention};
use klamm_sorted::SortedMap;
use klamm_wire::messages::metadata_response::{MetadataResponsePartition, MetadataResponseTopic};
use klamm_wire::messages::{MetadataRequest, MetadataResponse, ResponseKind};
use klamm_wire::{ApiKey, ErrorCode};
use klamm_world::{ClientRequest, World, WorldSettings};

const CONNECTION: ConnectionId = ConnectionId(1);

/// Returns the history of a Metadata request whose partition has `LEADER_NOT_AVAILABLE`, after a
/// broker has given a reason for `stated`.
fn history_with_reason_for(stated: ErrorCode) -> History {
    let request = ClientRequest {
        connection: CONNECTION,
        correlation_id: 7,
        api_key: ApiKey::Metadata,
        api_version: 12,
        client_id: None,
        request: MetadataRequest::default().into(),
        inspected: None,
    };
    let partition =
        MetadataResponsePartition::default().with_error_code(ErrorCode::LeaderNotAvailable.code());
    let topic = MetadataResponseTopic::default().with_partitions(vec![partition]);
    let response = ResponseKind::Metadata(MetadataResponse::default().with_topics(vec![topic]));
    let events = [
        ClientEvent::Connected { broker: NodeId(1), host: Host::Loopback },
        ClientEvent::Request(Cow::Owned(request)),
        ClientEvent::Rejecting { correlation_id: 7, rejection: Rejection::new(stated, "a reason") },
        ClientEvent::Response { correlation_id: 7, response: Cow::Owned(response.into()), is_damaged: false },
    ];
    let world = World::new(WorldSettings::default(), SortedMap::new());
    let mut history = History::new(Retention::Bounded);
    for event in &events {
        history.apply(&world, Timestamp::ZERO, CONNECTION, event);
    }
    history
}

#[test]
fn partition_error_in_metadata_needs_a_reason_but_is_no_setback() {
    let history = history_with_reason_for(ErrorCode::LeaderNotAvailable);
    assert_eq!(history.unexplained_errors(), []);
    assert_eq!(history.connection(CONNECTION).unwrap().setbacks(), []);
}

#[test]
fn reason_for_another_code_explains_nothing_and_is_dropped() {
    let history = history_with_reason_for(ErrorCode::NotController);
    assert_eq!(history.unexplained_errors(), [(ApiKey::Metadata, ErrorCode::LeaderNotAvailable)]);
    assert_eq!(history.rejected_requests(), []);
}
