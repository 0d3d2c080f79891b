//! Marker delivery: retries, leader changes and fatal errors.

use klamm_node::{NodeId, SendError};
use klamm_wire::ErrorCode;

use super::harness::{Harness, t};
use crate::host::Leader;

/// The backoff before a failed marker is resent, in milliseconds.
const BACKOFF_MS: u64 = 50;

#[test]
fn a_marker_that_failed_is_sent_again_alone() {
    let mut h = Harness::new();
    let producer = h.open("id", &[0, 1]);
    h.end("id", producer, true).unwrap();
    h.answer_markers(
        |partition| {
            if *partition == t(1) { ErrorCode::NotLeaderOrFollower } else { ErrorCode::None }
        },
    );
    assert_eq!(h.asked(), []);
    h.broker.leaders.insert(t(1), Leader::At(NodeId(3)));
    h.advance(BACKOFF_MS - 1);
    assert_eq!(h.asked(), []);
    h.advance(1);
    assert_eq!(h.asked(), [(NodeId(3), t(1))], "the retry goes to the new leader");
    assert_eq!(h.state("id"), "PrepareCommit");
    h.write_markers();
    assert_eq!(h.state("id"), "CompleteCommit");
}

#[test]
fn markers_without_an_answer_are_sent_again() {
    let mut h = Harness::new();
    let producer = h.open("id", &[0, 1]);
    h.end("id", producer, true).unwrap();
    let asked = h.asked();
    h.broker.sent.clear();
    h.markers_answered(NodeId(1), &Err(SendError::TimedOut));
    h.advance(BACKOFF_MS);
    assert_eq!(h.asked(), asked);
}

#[test]
fn a_marker_that_is_refused_for_good_is_given_up() {
    let mut h = Harness::new();
    let producer = h.open("id", &[0, 1]);
    h.end("id", producer, true).unwrap();
    h.answer_markers(
        |partition| {
            if *partition == t(1) { ErrorCode::InvalidProducerEpoch } else { ErrorCode::None }
        },
    );
    assert!(h.told().iter().any(|event| event.contains("the marker of t-1 is given up")));
    h.advance(10_000);
    assert_eq!(h.asked(), []);
    assert_eq!(h.state("id"), "PrepareCommit", "only a newer coordinator can complete the transaction");
}

#[test]
fn a_partition_without_a_leader_has_its_marker_later() {
    let mut h = Harness::new();
    let producer = h.open("id", &[0, 1]);
    h.broker.leaders.insert(t(1), Leader::Nobody);
    h.end("id", producer, false).unwrap();
    assert_eq!(h.asked(), [(NodeId(1), t(0))]);
    h.write_markers();
    assert_eq!((h.state("id"), h.counts().markers_without_leader), ("PrepareAbort", 1));
    h.broker.leaders.insert(t(1), Leader::At(NodeId(2)));
    h.advance(10_000);
    assert_eq!(h.asked(), [], "the broker's metadata has not advanced yet");
    h.broker.metadata_offset += 1;
    h.advance(10_000);
    assert_eq!(h.asked(), [(NodeId(2), t(1))]);
    h.write_markers();
    assert_eq!((h.state("id"), h.counts().markers_without_leader), ("CompleteAbort", 0));
}

#[test]
fn a_partition_that_is_gone_needs_no_marker() {
    let mut h = Harness::new();
    let producer = h.open("id", &[0, 1]);
    h.broker.remove_topic("t");
    h.end("id", producer, true).unwrap();
    assert_eq!((h.asked().len(), h.state("id")), (0, "CompleteCommit"));
}

#[test]
fn the_last_word_is_written_again_until_the_log_takes_it() {
    let mut h = Harness::new();
    let producer = h.open("id", &[0]);
    h.end("id", producer, true).unwrap();
    h.broker.append_error = Some(ErrorCode::NotEnoughReplicas);
    h.write_markers();
    h.advance(10 * BACKOFF_MS);
    assert_eq!((h.state("id"), h.counts().completions_to_retry), ("PrepareCommit", 1));
    h.broker.append_error = None;
    h.advance(BACKOFF_MS);
    assert_eq!((h.state("id"), h.counts().completions_to_retry), ("CompleteCommit", 0));
}
