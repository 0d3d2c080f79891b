//! S20: a request in a purgatory gets exactly one response, within its timeout and as soon as its
//! condition is met.

use std::time::Duration;

use klamm_common::{NodeId, ReplyTo, Timestamp};
use klamm_sorted::SortedMap;

use crate::invariant::exemption::Exemption;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const S20: Invariant = Invariant {
    id: "S20",
    name: "Purgatory",
    statement: "no request gets two responses; a client's Produce, Fetch or DeleteRecords request gets its \
         response no later than its timeout plus one timer tick; an acks=all Produce is acknowledged in \
         the event that commits its records",
    when: When::Event,
};

/// The allowance for one timer tick and the steps that precede it at the same instant.
const SLACK: Duration = Duration::from_millis(250);

/// The time that a broker can spend on verifying a transaction before a Produce request's timeout
/// starts (`ReplicaManager.handleProduceAppend`). Its AddPartitionsToTxn request can wait for an
/// earlier one, each takes up to `request.timeout.ms`, and retries start within the first 100 ms.
const VERIFICATION: Duration = Duration::from_millis(2 * 30_000 + 100);

/// The requests pending at brokers, with their response deadlines.
#[derive(Debug, Clone, Default)]
pub(crate) struct ResponseDeadlines {
    /// Each request's deadline, and the additional time for verifying its transaction.
    until: SortedMap<(NodeId, ReplyTo), (Timestamp, Duration)>,
    /// The number of breakpoints that may hold each node. Requests to these nodes have no deadline.
    held: SortedMap<NodeId, u32>,
}

impl ResponseDeadlines {
    /// Records a request that needs a response within `timeout`.
    pub(crate) fn on_request(&mut self, node: NodeId, peer: ReplyTo, at: Timestamp, timeout: Duration) {
        if !self.held.contains_key(&node) {
            self.until.insert((node, peer), (at + timeout + SLACK, Duration::ZERO));
        }
    }

    /// Records that a request's timeout starts only after its transaction is verified.
    pub(crate) fn needs_verification(&mut self, node: NodeId, peer: ReplyTo) {
        if let Some((_, verification)) = self.until.get_mut(&(node, peer)) {
            *verification = VERIFICATION;
        }
    }

    /// Checks a response, whether successful or not. Returns `true` if the request had a deadline.
    pub(crate) fn on_response(
        &mut self,
        node: NodeId,
        peer: ReplyTo,
        at: Timestamp,
        report: &mut Report,
    ) -> bool {
        let Some((until, verification)) = self.until.remove(&(node, peer)) else { return false };
        if at > until && at <= until + verification {
            report.exempt(Exemption::SlowVerification, &format!("node {node}"));
        } else if at > until {
            report.violation(
                S20,
                &format!("node {node}"),
                format!("responded to {peer:?} at {at}, after its deadline of {until}"),
            );
        }
        true
    }

    /// Records that a breakpoint starts (`true`) or stops holding a node.
    pub(crate) fn held(&mut self, node: NodeId, active: bool) {
        self.remove_node(node);
        let count = self.held.entry(node).or_default();
        *count = if active { *count + 1 } else { count.saturating_sub(1) };
        if *count == 0 {
            self.held.remove(&node);
        }
    }

    /// Returns `true` if a breakpoint may hold the node.
    pub(crate) fn is_held(&self, node: NodeId) -> bool {
        self.held.contains_key(&node)
    }

    /// Records that no node is held any longer.
    pub(crate) fn release_all(&mut self) {
        for node in std::mem::take(&mut self.held).into_keys() {
            self.remove_node(node);
        }
    }

    /// Discards the deadlines of a node whose process exited or was paused.
    pub(crate) fn remove_node(&mut self, node: NodeId) {
        self.until.retain(|(of, _), _| *of != node);
    }

    /// Discards the deadlines of a closed connection.
    pub(crate) fn remove_connection(&mut self, id: klamm_common::ConnectionId) {
        self.until
            .retain(|(_, peer), _| !matches!(peer, ReplyTo::Client { connection, .. } if *connection == id));
    }

    /// Reports the requests that are past their deadline.
    pub(crate) fn scan(&self, at: Timestamp, report: &mut Report) {
        for ((node, peer), (until, verification)) in &self.until {
            if at > *until + *verification {
                report.violation(
                    S20,
                    &format!("node {node}"),
                    format!("{peer:?} has no response after its deadline of {until}"),
                );
            }
        }
    }
}

/// Checks that the records of a successful `acks=all` Produce were not already committed before
/// this event.
pub(crate) fn check_prompt_ack(
    partition: &crate::invariant::model::Partition,
    node: NodeId,
    last: i64,
    before: Option<&klamm_broker::ReplicaView>,
    report: &mut Report,
) {
    if let Some(before) = before
        && before.leading.is_some()
        && before.isr.len() >= before.effective_min_isr
        && before.high_watermark > last
    {
        let detail = format!(
            "broker {node} acknowledged offset {last} late: its high watermark was already {} before \
             this event",
            before.high_watermark
        );
        report.violation(S20, &partition.name, detail);
    }
}

#[cfg(test)]
mod tests {
    use klamm_common::ConnectionId;

    use super::*;
    use crate::invariant::fixture::{LEADER, healthy, replica_mut, violations};

    #[test]
    fn detects_late_or_missing_response() {
        let mut waiting = ResponseDeadlines::default();
        let peer = ReplyTo::Client { connection: ConnectionId(1), ordinal: 1 };
        let late = Timestamp::from_millis(1_400);
        for responded in [false, true] {
            waiting.on_request(LEADER, peer, Timestamp::ZERO, Duration::from_secs(1));
            assert!(violations(|report| waiting.scan(Timestamp::from_millis(1_200), report)).is_empty());
            let ids = violations(|report| match responded {
                true => _ = waiting.on_response(LEADER, peer, late, report),
                false => waiting.scan(late, report),
            });
            assert_eq!(ids, ["S20"]);
        }
        waiting.on_request(LEADER, peer, Timestamp::ZERO, Duration::ZERO);
        waiting.remove_node(LEADER);
        assert!(violations(|report| waiting.scan(late, report)).is_empty(), "the process exited");
        waiting.held(LEADER, true);
        waiting.on_request(LEADER, peer, Timestamp::ZERO, Duration::ZERO);
        waiting.held(LEADER, false);
        assert!(
            violations(|report| waiting.scan(late, report)).is_empty(),
            "a breakpoint may have held the request"
        );
        waiting.on_request(LEADER, peer, Timestamp::ZERO, Duration::ZERO);
        assert_eq!(violations(|report| waiting.scan(late, report)), ["S20"]);
    }

    #[test]
    fn detects_delayed_acknowledgement() {
        let mut partition = healthy();
        let before = replica_mut(&mut partition, LEADER).view.clone();
        assert_eq!(
            violations(|report| check_prompt_ack(&partition, LEADER, 9, Some(&before), report)),
            ["S20"]
        );
        assert!(
            violations(|report| check_prompt_ack(&partition, LEADER, 10, Some(&before), report)).is_empty()
        );
    }
}
