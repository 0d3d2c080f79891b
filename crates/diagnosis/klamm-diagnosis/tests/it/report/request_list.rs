//! Tests that a test's list of requests is complete, or else an error.

use klamm_common::ConnectionId;
use klamm_diagnosis::report::history::{RequestFilter, RequestListError, list_requests};
use klamm_wire::ApiKey;
use klamm_wire::messages::{ApiVersionsRequest, HeartbeatRequest};
use klamm_world::Input;
use klamm_world::fault::{RequestAction, RequestMatch};

use crate::report::recorder::Recorder;

#[test]
fn limit_counts_only_matching_requests() {
    let mut recorder = Recorder::start();
    recorder.send(1, ApiKey::ApiVersions, 0, ApiVersionsRequest::default());
    for _ in 0..20_000 {
        recorder.send(1, ApiKey::Heartbeat, 0, HeartbeatRequest::default());
    }
    let (recording, mut filter) = (recorder.recording(), RequestFilter::default());
    let too_many = RequestListError::unavailable("more than 20000 requests match; add a filter");
    assert_eq!(list_requests(&recording, &filter).err(), Some(too_many));
    filter.on.api = Some(ApiKey::ApiVersions);
    assert_eq!(list_requests(&recording, &filter).unwrap().len(), 1);
}

#[test]
fn diverging_replay_has_no_list() {
    let mut recorder = Recorder::start();
    recorder.write_bad_digest();
    let result = list_requests(&recorder.recording(), &RequestFilter::default());
    assert!(matches!(result, Err(RequestListError::Unavailable(_))), "{result:?}");
}

#[test]
fn requests_after_a_truncated_response_are_closed_by_the_broker() {
    let mut recorder = Recorder::start();
    recorder.inject(RequestMatch::api(ApiKey::Produce).then(RequestAction::Truncate { bytes: 4 }).into());
    // The first request waits for the followers, so the second one is queued.
    recorder.produce(1, &[b"truncated"]);
    recorder.produce(1, &[b"queued"]);
    recorder.advance_secs(1);
    recorder.produce(1, &[b"late"]);
    recorder.input(Input::Disconnect { connection: ConnectionId(1) });
    let mut filter = RequestFilter::default();
    filter.on.api = Some(ApiKey::Produce);
    let requests = list_requests(&recorder.recording(), &filter).unwrap();
    let outcomes: Vec<_> = requests.iter().map(|request| request.outcome.as_str()).collect();
    assert_eq!(outcomes, ["damaged", "closed-by-broker", "closed-by-broker"]);
}
