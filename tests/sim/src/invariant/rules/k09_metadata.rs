//! K9, K10, K13 and K14: the interaction between brokers and the controller.

use klamm_common::{NodeId, ReplyTo};
use klamm_metadata::MetadataImage;
use klamm_sorted::SortedMap;

use crate::invariant::report::{Invariant, Report, When};

const fn invariant(id: &'static str, name: &'static str, statement: &'static str) -> Invariant {
    Invariant { id, name, statement, when: When::Event }
}

pub(crate) const K9: Invariant = invariant(
    "K9",
    "MetadataPrefix",
    "the metadata that a broker has applied is a committed prefix of the metadata log",
);
pub(crate) const K10: Invariant = invariant(
    "K10",
    "AnsweredWhenCommitted",
    "a controller responds to a request only after the records that it wrote for it are committed",
);
pub(crate) const K13: Invariant = invariant(
    "K13",
    "UnfencedWhenCaughtUp",
    "a broker is unfenced only after it has read the metadata log up to its own registration",
);
pub(crate) const K14: Invariant = invariant(
    "K14",
    "ShutdownGranted",
    "a controlled shutdown is granted only to a broker that leads no partitions",
);

/// Checks a broker that has applied the metadata log below `applied`.
pub(crate) fn applied(node: NodeId, applied: i64, committed: i64, report: &mut Report) {
    if applied > committed {
        report.violation(
            K9,
            &format!("broker {node}"),
            format!(
                "it applied metadata up to offset {applied}, but the log is committed only up to \
                 {committed}"
            ),
        );
    }
}

/// The requests that made a controller write, each with the offset that must be committed before it
/// responds.
#[derive(Debug, Clone, Default)]
pub(crate) struct Writes(SortedMap<(NodeId, ReplyTo), i64>);

impl Writes {
    /// Records that handling a request advanced the controller's log end offset.
    pub(crate) fn wrote(&mut self, node: NodeId, peer: ReplyTo, log_end: i64) {
        self.0.insert((node, peer), log_end);
    }

    /// Checks a controller's response.
    pub(crate) fn on_response(
        &mut self,
        node: NodeId,
        peer: ReplyTo,
        is_ok: bool,
        high_watermark: i64,
        report: &mut Report,
    ) {
        if let Some(needed) = self.0.remove(&(node, peer))
            && is_ok
            && high_watermark < needed
        {
            let detail = format!(
                "responded to {peer:?} at high watermark {high_watermark}, but the request's records \
                 end at offset {needed}"
            );
            report.violation(K10, &format!("controller {node}"), detail);
        }
    }

    /// Discards the requests of a node whose process has exited.
    pub(crate) fn remove_node(&mut self, node: NodeId) {
        self.0.retain(|(of, _), _| *of != node);
    }
}

/// Checks a broker that was unfenced. `heartbeat_offset` is the metadata offset in its last
/// heartbeat.
pub(crate) fn unfenced(node: NodeId, heartbeat_offset: i64, registered_at: i64, report: &mut Report) {
    if heartbeat_offset < registered_at {
        let detail = format!(
            "unfenced at metadata offset {heartbeat_offset}, but it registered at offset {registered_at}"
        );
        report.violation(K13, &format!("broker {node}"), detail);
    }
}

/// Checks a broker whose controlled shutdown was granted.
pub(crate) fn shutdown_granted(node: NodeId, image: &MetadataImage, report: &mut Report) {
    let led = image.topics.iter().flat_map(|topic| topic.iter().map(move |(index, r)| (topic, index, r)));
    if let Some((topic, index, _)) = led.into_iter().find(|(_, _, r)| r.leader == node) {
        report.violation(
            K14,
            &format!("broker {node}"),
            format!("controlled shutdown was granted while it still leads {}-{index}", topic.name),
        );
    }
}

#[cfg(test)]
mod tests {
    use klamm_common::CallId;
    use klamm_metadata::MetadataPublisher;
    use klamm_metadata::record::{PartitionRecord, TopicRecord};
    use klamm_wire::Uuid;

    use super::*;
    use crate::invariant::fixture::{FOLLOWER, LEADER, violations};

    #[test]
    fn detects_uncommitted_metadata_early_response_and_early_unfencing() {
        assert_eq!(violations(|report| applied(LEADER, 8, 7, report)), ["K9"]);
        assert!(violations(|report| applied(LEADER, 7, 7, report)).is_empty());
        let mut writes = Writes::default();
        let peer = ReplyTo::Node { node: LEADER, call: CallId(1) };
        for (high_watermark, expected) in [(9, 1), (10, 0)] {
            writes.wrote(NodeId(100), peer, 10);
            assert_eq!(
                violations(|report| writes.on_response(NodeId(100), peer, true, high_watermark, report))
                    .len(),
                expected
            );
        }
        assert_eq!(violations(|report| unfenced(LEADER, 5, 6, report)), ["K13"]);
        assert!(violations(|report| unfenced(LEADER, 6, 6, report)).is_empty());
    }

    #[test]
    fn detects_shutdown_granted_to_leader() {
        let mut publisher = MetadataPublisher::new();
        let topic_id = Uuid::from_u128(1000);
        publisher.load(0, 1, TopicRecord { name: "t".into(), topic_id }.into()).unwrap();
        let partition = PartitionRecord {
            partition_id: 0,
            topic_id,
            replicas: vec![1],
            isr: vec![1],
            leader: 1,
            ..PartitionRecord::default()
        };
        publisher.load(1, 1, partition.into()).unwrap();
        assert_eq!(violations(|report| shutdown_granted(LEADER, publisher.image(), report)), ["K14"]);
        assert!(violations(|report| shutdown_granted(FOLLOWER, publisher.image(), report)).is_empty());
    }
}
