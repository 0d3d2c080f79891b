//! S18: each incarnation of a broker has its own broker epoch.

use klamm_node::NodeId;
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
pub(crate) fn accepted(broker: NodeId, newer: Option<i64>, epoch: i64, what: &str, report: &mut Report) {
    if let Some(newer) = newer {
        let what =
            format!("{what} with stale broker epoch {epoch} was accepted; the current epoch was {newer}");
        report.violation(S18, &format!("broker {broker}"), what);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{LEADER, found};

    #[test]
    fn an_epoch_that_does_not_grow_or_is_old_is_found() {
        let mut epochs = BrokerEpochs::default();
        let (first, second) = (Uuid::from_u128(1), Uuid::from_u128(2));
        assert!(found(|report| epochs.registered(LEADER, 5, first, report)).is_empty());
        assert!(
            found(|report| epochs.registered(LEADER, 5, first, report)).is_empty(),
            "the same incarnation registers again"
        );
        assert_eq!((epochs.newer(LEADER, 5), epochs.newer(LEADER, 4)), (None, Some(5)));
        assert!(found(|report| accepted(LEADER, None, 5, "a heartbeat", report)).is_empty());
        assert_eq!(found(|report| accepted(LEADER, Some(5), 4, "a heartbeat", report)), ["S18"]);
        assert_eq!(found(|report| epochs.registered(LEADER, 5, second, report)), ["S18"]);
    }
}
