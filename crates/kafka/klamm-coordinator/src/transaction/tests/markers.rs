//! Marker delivery: retries, leader changes and fatal errors.

use klamm_common::{NodeId, SendError};
use klamm_wire::ErrorCode;

use super::harness::{Harness, t};
use crate::host::Leader;

/// The backoff before a failed marker is resent, in milliseconds.
const BACKOFF_MS: u64 = 50;

#[test]
fn only_failed_marker_is_retried() {
    let mut h = Harness::new();
    let producer = h.open("id", &[0, 1]);
    h.end("id", producer, true).unwrap();
    h.respond_to_markers(
        |partition| {
            if *partition == t(1) { ErrorCode::NotLeaderOrFollower } else { ErrorCode::None }
        },
    );
    assert_eq!(h.markers_in_flight(), []);
    h.broker.leaders.insert(t(1), Leader::Broker(NodeId(3)));
    h.advance(BACKOFF_MS - 1);
    assert_eq!(h.markers_in_flight(), []);
    h.advance(1);
    assert_eq!(h.markers_in_flight(), [(NodeId(3), t(1))], "the retry goes to the new leader");
    assert_eq!(h.state("id"), "PrepareCommit");
    h.write_markers();
    assert_eq!(h.state("id"), "CompleteCommit");
}

#[test]
fn markers_are_retried_after_request_timeout() {
    let mut h = Harness::new();
    let producer = h.open("id", &[0, 1]);
    h.end("id", producer, true).unwrap();
    let in_flight = h.markers_in_flight();
    h.broker.sent_markers.clear();
    h.deliver_markers_response(NodeId(1), &Err(SendError::TimedOut));
    h.advance(BACKOFF_MS);
    assert_eq!(h.markers_in_flight(), in_flight);
}

#[test]
fn marker_is_abandoned_after_fatal_error() {
    let mut h = Harness::new();
    let producer = h.open("id", &[0, 1]);
    h.end("id", producer, true).unwrap();
    h.respond_to_markers(
        |partition| {
            if *partition == t(1) { ErrorCode::InvalidProducerEpoch } else { ErrorCode::None }
        },
    );
    assert!(h.trace_lines().iter().any(|event| event.contains("marker for t-1 abandoned")));
    h.advance(10_000);
    assert_eq!(h.markers_in_flight(), []);
    assert_eq!(h.state("id"), "PrepareCommit", "only a newer coordinator can complete the transaction");
}

#[test]
fn marker_waits_for_partition_leader() {
    let mut h = Harness::new();
    let producer = h.open("id", &[0, 1]);
    h.broker.leaders.insert(t(1), Leader::Unavailable);
    h.end("id", producer, false).unwrap();
    assert_eq!(h.markers_in_flight(), [(NodeId(1), t(0))]);
    h.write_markers();
    assert_eq!((h.state("id"), h.metrics().markers_without_leader), ("PrepareAbort", 1));
    h.broker.leaders.insert(t(1), Leader::Broker(NodeId(2)));
    h.advance(10_000);
    assert_eq!(h.markers_in_flight(), [], "the broker's metadata has not advanced yet");
    h.broker.metadata_offset += 1;
    h.advance(10_000);
    assert_eq!(h.markers_in_flight(), [(NodeId(2), t(1))]);
    h.write_markers();
    assert_eq!((h.state("id"), h.metrics().markers_without_leader), ("CompleteAbort", 0));
}

#[test]
fn deleted_partition_needs_no_marker() {
    let mut h = Harness::new();
    let producer = h.open("id", &[0, 1]);
    h.broker.remove_topic("t");
    h.end("id", producer, true).unwrap();
    assert_eq!((h.markers_in_flight().len(), h.state("id")), (0, "CompleteCommit"));
}

#[test]
fn completion_record_is_retried_until_append_succeeds() {
    let mut h = Harness::new();
    let producer = h.open("id", &[0]);
    h.end("id", producer, true).unwrap();
    h.broker.append_error = Some(ErrorCode::NotEnoughReplicas);
    h.write_markers();
    h.advance(10 * BACKOFF_MS);
    assert_eq!((h.state("id"), h.metrics().completions_to_retry), ("PrepareCommit", 1));
    h.broker.append_error = None;
    h.advance(BACKOFF_MS);
    assert_eq!((h.state("id"), h.metrics().completions_to_retry), ("CompleteCommit", 0));
}
