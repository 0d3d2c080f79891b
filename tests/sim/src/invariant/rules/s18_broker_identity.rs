//! S18: each incarnation of a broker has its own broker epoch.

use klamm_common::NodeId;
use klamm_sorted::SortedMap;
use klamm_wire::Uuid;

use crate::invariant::report::{Invariant, Report, When};

pub(crate) const S18: Invariant = Invariant {
    id: "S18",
    name: "BrokerIdentity",
    statement: "a broker's epoch increases with each registration, and requests from an earlier incarnation \
         are not accepted under their old epoch",
    when: When::Event,
};

/// Each broker's current epoch and the incarnation id that it was issued to.
#[derive(Debug, Clone, Default)]
pub(crate) struct BrokerEpochs(SortedMap<NodeId, (i64, Uuid)>);

impl BrokerEpochs {
    /// Checks a registration that the controller committed. An incarnation that registers again
    /// keeps its epoch.
    pub(crate) fn registered(&mut self, broker: NodeId, epoch: i64, incarnation: Uuid, report: &mut Report) {
        if let Some((before, of)) = self.0.insert(broker, (epoch, incarnation))
            && (before > epoch || (before == epoch && of != incarnation))
        {
            report.violation(
                S18,
                &format!("broker {broker}"),
                format!("registered with broker epoch {epoch} after epoch {before}"),
            );
        }
    }

    /// Returns the broker's current epoch if it is later than `epoch`.
    pub(crate) fn newer(&self, broker: NodeId, epoch: i64) -> Option<i64> {
        self.0.get(&broker).map(|(current, _)| *current).filter(|current| epoch < *current)
    }
}

/// Checks a request with broker epoch `epoch` that the controller accepted. `newer` is the epoch of
/// a later incarnation of the broker, if one existed when the request arrived.
pub(crate) fn accepted(broker: NodeId, newer: Option<i64>, epoch: i64, detail: &str, report: &mut Report) {
    if let Some(newer) = newer {
        let detail =
            format!("{detail} with stale broker epoch {epoch} was accepted; the current epoch was {newer}");
        report.violation(S18, &format!("broker {broker}"), detail);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{LEADER, violations};

    #[test]
    fn detects_reused_or_stale_broker_epoch() {
        let mut epochs = BrokerEpochs::default();
        let (first, second) = (Uuid::from_u128(1), Uuid::from_u128(2));
        assert!(violations(|report| epochs.registered(LEADER, 5, first, report)).is_empty());
        assert!(
            violations(|report| epochs.registered(LEADER, 5, first, report)).is_empty(),
            "the same incarnation registers again"
        );
        assert_eq!((epochs.newer(LEADER, 5), epochs.newer(LEADER, 4)), (None, Some(5)));
        assert!(violations(|report| accepted(LEADER, None, 5, "a heartbeat", report)).is_empty());
        assert_eq!(violations(|report| accepted(LEADER, Some(5), 4, "a heartbeat", report)), ["S18"]);
        assert_eq!(violations(|report| epochs.registered(LEADER, 5, second, report)), ["S18"]);
    }
}
