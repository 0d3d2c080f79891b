//! S9 and S10: a leader's high watermark never decreases, and advances only when replication allows
//! it.

use klamm_broker::ReplicaView;
use klamm_common::NodeId;

use crate::invariant::model::Partition;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const S9: Invariant = Invariant {
    id: "S9",
    name: "HighWatermarkMonotone",
    statement: "a leader's high watermark never decreases within its epoch, and the latest offset returned \
         by ListOffsets never decreases from one leader epoch to the next",
    when: When::Event,
};

pub(crate) const S10: Invariant = Invariant {
    id: "S10",
    name: "HighWatermarkJustified",
    statement: "a leader advances its high watermark only to an offset that every member of the maximal ISR \
         has fetched, and only while the committed ISR has at least min.insync.replicas members",
    when: When::Event,
};

pub(crate) fn check(partition: &Partition, node: NodeId, before: Option<&ReplicaView>, report: &mut Report) {
    let (Some(replica), Some(before)) = (partition.replicas.get(&node).filter(|r| r.running), before) else {
        return;
    };
    let view = &replica.view;
    let Some(leading) = &view.leading else { return };
    if before.leading.is_none() || before.leader_epoch != view.leader_epoch {
        return;
    }
    let (from, to) = (before.high_watermark, view.high_watermark);
    if to < from {
        report.violation(
            S9,
            &partition.name,
            format!(
                "leader {node} moved the high watermark back from {from} to {to} in epoch {}",
                view.leader_epoch
            ),
        );
    }
    // Deleting records can raise the high watermark to the new log start offset.
    if to <= from || to == view.log_start {
        return;
    }
    if view.isr.len() < view.effective_min_isr && before.isr.len() < before.effective_min_isr {
        let detail = format!(
            "leader {node} advanced the high watermark from {from} to {to} with ISR {:?} and \
             min.insync.replicas={}",
            view.isr, view.effective_min_isr
        );
        report.violation(S10, &partition.name, detail);
    }
    let lagging = leading.followers.iter().find(|f| leading.maximal_isr.contains(&f.id) && f.log_end < to);
    if let Some(follower) = lagging {
        let detail = format!(
            "leader {node} advanced the high watermark from {from} to {to}, but follower {} has log \
             end offset {}",
            follower.id, follower.log_end
        );
        report.violation(S10, &partition.name, detail);
    }
}

/// Checks the latest offset that a broker returned to a client in a leader epoch. No broker may
/// have returned a larger one in this or an earlier epoch (KIP-207). A stale leader may return a
/// smaller offset than its successors did.
pub(crate) fn latest_offset(
    partition: &mut Partition,
    node: NodeId,
    epoch: i32,
    end: i64,
    report: &mut Report,
) {
    if epoch < partition.last_loss_epoch {
        return;
    }
    let before =
        partition.reported_latest_offsets.range(..=epoch).max_by_key(|(_, latest_offset)| **latest_offset);
    if let Some((earlier, latest_offset)) = before.filter(|(_, latest_offset)| **latest_offset > end) {
        let detail = format!(
            "broker {node} returned latest offset {end} in leader epoch {epoch}, but {latest_offset} was \
             returned in epoch {earlier}"
        );
        report.violation_unless(partition.loss_cause(), S9, &partition.name, detail);
    }
    // Records that only a deposed leader has are lost if that leader loses power.
    let durable = end.min(partition.committed_end);
    let known = partition.reported_latest_offsets.entry(epoch).or_insert(durable);
    *known = durable.max(*known);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{LEADER, healthy, replica_mut, violations};

    #[test]
    fn detects_decreasing_high_watermark() {
        let mut partition = healthy();
        let before = replica_mut(&mut partition, LEADER).view.clone();
        replica_mut(&mut partition, LEADER).view.high_watermark = 9;
        assert_eq!(violations(|report| check(&partition, LEADER, Some(&before), report)), ["S9"]);
    }

    #[test]
    fn detects_decreasing_latest_offset() {
        let mut partition = healthy();
        partition.committed_end = 12;
        let mut list_offsets =
            |epoch, end| violations(|report| latest_offset(&mut partition, LEADER, epoch, end, report));
        assert!(
            list_offsets(0, 8).is_empty() && list_offsets(0, 10).is_empty() && list_offsets(2, 10).is_empty()
        );
        assert!(
            list_offsets(1, 10).is_empty() && list_offsets(2, 12).is_empty(),
            "epoch 1 belongs to a stale leader"
        );
        assert!(
            list_offsets(1, 11).is_empty(),
            "a client that has seen epoch 2 knows that this result is older"
        );
        assert_eq!(list_offsets(0, 9), ["S9"]);
        assert_eq!(list_offsets(3, 11), ["S9"]);
        partition.last_loss_epoch = 4;
        partition.reported_latest_offsets.clear();
        let mut list_offsets =
            |epoch, end| violations(|report| latest_offset(&mut partition, LEADER, epoch, end, report));
        assert!(
            list_offsets(3, 12).is_empty() && list_offsets(4, 6).is_empty(),
            "a stale leader may report offsets that were lost"
        );
    }

    #[test]
    fn offset_known_only_to_deposed_leader_may_be_lost() {
        let mut partition = healthy();
        let mut list_offsets =
            |epoch, end| violations(|report| latest_offset(&mut partition, LEADER, epoch, end, report));
        assert!(list_offsets(1, 15).is_empty(), "only offsets below 10 are committed");
        assert!(list_offsets(3, 10).is_empty());
        assert_eq!(list_offsets(4, 9), ["S9"]);
    }

    #[test]
    fn detects_unjustified_high_watermark_advance() {
        let mut partition = healthy();
        let before = replica_mut(&mut partition, LEADER).view.clone();
        let view = &mut replica_mut(&mut partition, LEADER).view;
        (view.high_watermark, view.log_end) = (12, 12);
        assert_eq!(
            violations(|report| check(&partition, LEADER, Some(&before), report)),
            ["S10"],
            "the followers are at 10"
        );
        let mut before = before;
        before.high_watermark = 8;
        let view = &mut replica_mut(&mut partition, LEADER).view;
        view.high_watermark = 10;
        assert!(violations(|report| check(&partition, LEADER, Some(&before), report)).is_empty());
        view_of(&mut partition).isr.truncate(1);
        before.isr.truncate(1);
        assert_eq!(
            violations(|report| check(&partition, LEADER, Some(&before), report)),
            ["S10"],
            "below min.insync.replicas"
        );
    }

    fn view_of(partition: &mut Partition) -> &mut ReplicaView {
        &mut replica_mut(partition, LEADER).view
    }
}
