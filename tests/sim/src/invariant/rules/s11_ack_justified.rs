//! S11 and P4: produce acknowledgements are accurate.

use klamm_broker::ReplicaView;
use klamm_common::NodeId;
use klamm_wire::ErrorCode;

use crate::invariant::model::{Entry, Partition, Replica};
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const S11: Invariant = Invariant {
    id: "S11",
    name: "AckJustified",
    statement: "when an acks=all write succeeds, the high watermark has passed its records and the maximal \
         ISR has at least min.insync.replicas members; when an acks=1 write succeeds, the leader's log \
         has its records; NOT_ENOUGH_REPLICAS means that nothing was appended",
    when: When::Event,
};

pub(crate) const P4: Invariant = Invariant {
    id: "P4",
    name: "AckedOffset",
    statement: "the offset in a Produce response is the offset of the records, and an idempotent producer's \
         later records get larger offsets",
    when: When::Event,
};

/// One partition's part of a Produce request and its response.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ProduceResult {
    pub(crate) by: NodeId,
    pub(crate) level: i16,
    pub(crate) error: ErrorCode,
    pub(crate) base_offset: i64,
    /// The batch as sent, with offsets starting at 0.
    pub(crate) sent: Entry,
    /// Whether the response was sent in the same event in which the request arrived.
    pub(crate) immediate: bool,
}

pub(crate) fn check(
    partition: &Partition,
    result: &ProduceResult,
    before: Option<&ReplicaView>,
    report: &mut Report,
) {
    let ProduceResult { by, level, error, base_offset, sent, immediate } = *result;
    let Some(replica) = partition.replicas.get(&by) else { return };
    let view = &replica.view;
    match error {
        ErrorCode::None if base_offset >= 0 && base_offset >= view.log_start => {
            let last = base_offset + (sent.last - sent.base);
            let counted = view.leading.as_ref().map_or(0, |leading| leading.maximal_isr.len());
            if level == -1 && (view.high_watermark <= last || counted < view.effective_min_isr) {
                let detail = format!(
                    "broker {by} acknowledged offset {last} at high watermark {}, with {counted} \
                     replicas in the maximal ISR and min.insync.replicas={}",
                    view.high_watermark, view.effective_min_isr
                );
                report.violation(S11, &partition.name, detail);
            }
            match replica.log.at(base_offset) {
                Some(entry) if entry.is_same_send(&sent) => {}
                _ if may_be_compacted(partition, replica, base_offset, &sent) => {}
                Some(_) => {
                    let detail = format!(
                        "broker {by} returned offset {base_offset}, but the log has other records \
                             at that offset"
                    );
                    report.violation(P4, &partition.name, detail);
                }
                None => {
                    report.violation(
                        S11,
                        &partition.name,
                        format!("broker {by} acknowledged offset {base_offset}, which is not in its log"),
                    );
                }
            }
            let disorder = partition.acked.iter().rev().take(16).find(|ack| {
                sent.producer_id >= 0
                    && (ack.entry.producer_id, ack.entry.producer_epoch)
                        == (sent.producer_id, sent.producer_epoch)
                    && ack.entry.sequence.wrapping_sub(sent.sequence).signum()
                        * i32::try_from((ack.entry.base - base_offset).signum()).unwrap_or(0)
                        < 0
            });
            if let Some(ack) = disorder {
                let detail = format!(
                    "broker {by} returned offset {base_offset} for sequence {}, after offset {} for \
                     sequence {}",
                    sent.sequence, ack.entry.base, ack.entry.sequence
                );
                report.violation_unless(partition.loss_cause(), P4, &partition.name, detail);
            }
        }
        ErrorCode::NotEnoughReplicas if immediate => {
            if let Some(before) = before
                && view.log_end > before.log_end
                && view.leading.is_some()
            {
                let detail = format!(
                    "broker {by} returned NOT_ENOUGH_REPLICAS, but its log end offset grew from {} to \
                     {}",
                    before.log_end, view.log_end
                );
                report.violation(S11, &partition.name, detail);
            }
        }
        _ => {}
    }
}

/// Returns `true` if `sent` was committed at `offset`, and the replica may have compacted it since.
/// Kafka completes a delayed Produce request without looking at its records again
/// (`Partition.checkEnoughReplicasReachOffset`).
fn may_be_compacted(partition: &Partition, replica: &Replica, offset: i64, sent: &Entry) -> bool {
    let Some(committed) = partition.committed.at(offset) else { return false };
    let is_cleanable = replica.view.compacted && committed.last < replica.view.high_watermark;
    let is_replaced = replica.log.at(offset).is_some_and(|kept| !kept.may_be_compacted_form_of(committed));
    committed.is_same_send(sent) && is_cleanable && !is_replaced
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{LEADER, entry, healthy, log, replica_mut, violations};
    use crate::invariant::model::Ack;

    fn success(level: i16, base_offset: i64, sent: Entry) -> ProduceResult {
        ProduceResult { by: LEADER, level, error: ErrorCode::None, base_offset, sent, immediate: true }
    }

    #[test]
    fn detects_premature_acknowledgement() {
        let mut partition = healthy();
        let sent = entry(5, 9, 0);
        assert!(violations(|report| check(&partition, &success(-1, 5, sent), None, report)).is_empty());
        replica_mut(&mut partition, LEADER).view.high_watermark = 9;
        assert_eq!(violations(|report| check(&partition, &success(-1, 5, sent), None, report)), ["S11"]);
        assert!(violations(|report| check(&partition, &success(1, 5, sent), None, report)).is_empty());
        assert_eq!(
            violations(|report| check(&partition, &success(1, 20, sent), None, report)),
            ["S11"],
            "not in the log"
        );
    }

    #[test]
    fn detects_incorrect_offset_in_response() {
        let partition = healthy();
        assert_eq!(
            violations(|report| check(&partition, &success(1, 0, entry(5, 9, 0)), None, report)),
            ["P4"]
        );
    }

    #[test]
    fn compaction_explains_only_the_change_or_removal_of_the_committed_batch() {
        let sent = entry(0, 4, 0);
        let violated = |stored: Option<Entry>, sent: Entry, compacted: bool, high_watermark: i64| {
            let mut partition = healthy();
            let leader = replica_mut(&mut partition, LEADER);
            leader.log = log(&[]);
            for batch in stored.into_iter().chain([entry(5, 9, 0)]) {
                leader.log.push(batch);
            }
            (leader.view.compacted, leader.view.high_watermark) = (compacted, high_watermark);
            violations(|report| check(&partition, &success(1, 0, sent), None, report))
        };
        let smaller = Entry { crc: 1, size: 70, ..sent };
        for (stored, invariant) in [(None, "S11"), (Some(smaller), "P4")] {
            assert!(violated(stored, sent, true, 10).is_empty());
            assert_eq!(violated(stored, sent, false, 10), [invariant], "the topic is not compacted");
            assert_eq!(violated(stored, sent, true, 0), [invariant], "above the high watermark");
            assert_eq!(violated(stored, Entry { crc: 2, ..sent }, true, 10), [invariant], "not committed");
        }
        assert_eq!(violated(Some(Entry { epoch: 1, ..smaller }), sent, true, 10), ["P4"], "replaced");
    }

    #[test]
    fn detects_offsets_acknowledged_out_of_order() {
        let mut partition = healthy();
        let sent = |base, sequence| Entry {
            producer_id: 3,
            producer_epoch: 0,
            sequence,
            ..entry(base, base + 4, 0)
        };
        replica_mut(&mut partition, LEADER).log.truncate(5);
        replica_mut(&mut partition, LEADER).log.push(sent(5, 0));
        partition.acked.push(Ack { entry: sent(15, -5 + 4), level: -1, by: LEADER });
        assert_eq!(violations(|report| check(&partition, &success(1, 5, sent(0, 0)), None, report)), ["P4"]);
    }

    #[test]
    fn detects_append_despite_not_enough_replicas() {
        let mut partition = healthy();
        let before = replica_mut(&mut partition, LEADER).view.clone();
        replica_mut(&mut partition, LEADER).view.log_end = 15;
        let result =
            ProduceResult { error: ErrorCode::NotEnoughReplicas, ..success(-1, -1, entry(10, 14, 0)) };
        assert_eq!(violations(|report| check(&partition, &result, Some(&before), report)), ["S11"]);
    }
}
