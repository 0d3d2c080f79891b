//! L1 to L5, L7, and L9 to L12: the cluster recovers within a bounded time after the faults have
//! healed.

use klamm_common::NodeId;
use klamm_metadata::NO_LEADER;
use klamm_sorted::SortedMap;

use crate::invariant::exemption::Exemption;
use crate::invariant::model::{Partition, Replica};
use crate::invariant::report::{Invariant, Report, When};

const fn invariant(id: &'static str, name: &'static str, statement: &'static str) -> Invariant {
    Invariant { id, name, statement, when: When::Healed }
}

pub(crate) const L1: Invariant =
    invariant("L1", "LeaderElected", "every partition with a live candidate gets a leader");
pub(crate) const L2: Invariant = invariant("L2", "IsrComplete", "every live replica joins the ISR");
pub(crate) const L3: Invariant =
    invariant("L3", "LogsConverge", "all replicas converge to the same log end offset and high watermark");
pub(crate) const L4: Invariant =
    invariant("L4", "MetadataConverges", "every broker starts and catches up with the controller's metadata");
pub(crate) const L5: Invariant = invariant(
    "L5",
    "ProducesComplete",
    "every record that a producer sends is acknowledged or fails within the delivery timeout",
);
pub(crate) const L7: Invariant = invariant(
    "L7",
    "OffsetsConverge",
    "an idle leader's last stable offset reaches its high watermark, so no transaction stays open",
);
pub(crate) const L9: Invariant =
    invariant("L9", "ReassignmentsComplete", "a reassignment to live brokers completes");
pub(crate) const L10: Invariant =
    invariant("L10", "HighWatermarkCovers", "the high watermark reaches the leader's log end offset");
pub(crate) const L11: Invariant = invariant(
    "L11",
    "NoStarvation",
    "the cluster makes progress: nodes do not livelock, and there is always a pending event",
);
pub(crate) const L12: Invariant = invariant(
    "L12",
    "QuorumLeaderElected",
    "the metadata quorum elects a leader while a majority of its voters is connected",
);

/// Returns `true` if a controller has removed itself from a quorum of two, and the other voter does
/// not have that record. `voter_sets` has each controller's latest voter set.
///
/// The removed controller is an observer and does not start elections
/// (`KafkaRaftClient.pollUnattached`). The other one needs its vote, but has the shorter log.
pub(crate) fn has_unreplicated_self_removal(voter_sets: &SortedMap<NodeId, &[NodeId]>) -> bool {
    voter_sets.iter().any(|(removed, voters)| {
        let [other] = voters else { return false };
        let has_both = |old: &&[NodeId]| old.len() == 2 && old.contains(removed) && old.contains(other);
        other != removed && voter_sets.get(other).is_some_and(has_both)
    })
}

/// Checks a partition's liveness. `stays_open` is the reason why one of its transactions may never
/// end, if any.
pub(crate) fn check(partition: &Partition, stays_open: Option<Exemption>, report: &mut Report) {
    let Some(registration) = &partition.registration else { return };
    let live = |id| partition.replicas.get(id).is_some_and(|replica| replica.running);
    let candidate = registration.isr.iter().chain(&registration.elr).any(live);
    if registration.leader == NO_LEADER {
        if candidate {
            let detail = format!("no leader, with ISR {:?} and ELR {:?}", registration.isr, registration.elr);
            report.violation(L1, &partition.name, detail);
        } else {
            report.exempt(Exemption::NoLeaderCandidate, &partition.name);
        }
        return;
    }
    let mut stuck = Vec::new();
    for id in &registration.replicas {
        if live(id)
            && let Some(exemption) = cannot_catch_up(partition, *id)
        {
            report.exempt(exemption, &partition.name);
            stuck.push(*id);
        }
    }
    if let Some(out) = registration
        .replicas
        .iter()
        .find(|id| live(id) && !registration.isr.contains(id) && !stuck.contains(id))
    {
        report.violation(
            L2,
            &partition.name,
            format!("broker {out} is running but is not in the ISR {:?}", registration.isr),
        );
    }
    let unfinished = !registration.adding_replicas.is_empty() || !registration.removing_replicas.is_empty();
    if registration.adding_replicas.iter().any(|id| registration.removing_replicas.contains(id)) {
        report.exempt(Exemption::StuckReassignment, &partition.name);
    } else if unfinished && stuck.is_empty() {
        let detail = format!(
            "the reassignment is still adding {:?} and removing {:?}",
            registration.adding_replicas, registration.removing_replicas
        );
        report.violation(L9, &partition.name, detail);
    }
    let Some((leader_id, leader)) = partition.current_leader() else {
        report.violation(
            L1,
            &partition.name,
            format!("broker {} was elected but is not acting as leader", registration.leader),
        );
        return;
    };
    let view = &leader.view;
    check_high_watermark(partition, (leader_id, leader), report);
    if view.last_stable != view.high_watermark {
        let detail = format!(
            "leader {leader_id} has last stable offset {} but high watermark {}",
            view.last_stable, view.high_watermark
        );
        report.check_unless(stays_open, |report| report.violation(L7, &partition.name, detail));
    }
    check_followers(partition, (leader_id, leader), |id, _| registration.replicas.contains(&id), report);
}

/// Checks the part of a partition's liveness that needs no controller. A leader that is still
/// running replicates its log to the followers that know its epoch, and commits it if those include
/// its entire ISR.
pub(crate) fn check_without_controller(partition: &Partition, report: &mut Report) {
    let Some((leader_id, leader)) = partition.current_leader() else { return };
    let view = &leader.view;
    let follows = |id: NodeId, replica: &Replica| {
        view.replicas.contains(&id) && replica.view.leader_epoch == view.leader_epoch
    };
    let is_fetching = |id: &NodeId| {
        partition.replicas.get(id).is_some_and(|replica| replica.running && follows(*id, replica))
            && cannot_catch_up(partition, *id).is_none()
    };
    let mut maximal_isr = view.leading.iter().flat_map(|leading| &leading.maximal_isr);
    if view.isr.len() >= view.effective_min_isr && maximal_isr.all(is_fetching) {
        check_high_watermark(partition, (leader_id, leader), report);
        check_followers(partition, (leader_id, leader), follows, report);
    }
}

/// Checks that the leader has committed its entire log.
fn check_high_watermark(partition: &Partition, (leader_id, leader): (NodeId, &Replica), report: &mut Report) {
    let view = &leader.view;
    if view.high_watermark != view.log_end {
        let detail = format!(
            "leader {leader_id} has log end offset {} but high watermark {}",
            view.log_end, view.high_watermark
        );
        report.violation(L10, &partition.name, detail);
    }
}

/// Checks that the running replicas which satisfy `follows` have the leader's offsets.
fn check_followers(
    partition: &Partition,
    (leader_id, leader): (NodeId, &Replica),
    follows: impl Fn(NodeId, &Replica) -> bool,
    report: &mut Report,
) {
    let view = &leader.view;
    for (id, replica) in partition
        .replicas
        .iter()
        .filter(|(id, r)| r.running && follows(**id, r) && cannot_catch_up(partition, **id).is_none())
    {
        let offsets = (replica.view.log_end, replica.view.high_watermark);
        if offsets != (view.log_end, view.high_watermark) {
            let detail = format!(
                "broker {id} has log end offset {} and high watermark {}, but leader {leader_id} has \
                 {} and {}",
                offsets.0, offsets.1, view.log_end, view.high_watermark
            );
            report.violation(L3, &partition.name, detail);
        }
    }
}

/// Returns the reason why Kafka may never let a follower catch up, if any.
fn cannot_catch_up(partition: &Partition, node: NodeId) -> Option<Exemption> {
    let (_, leader) = partition.current_leader()?;
    let follower = partition.replicas.get(&node)?;
    if ends_inside_a_batch(follower, leader) {
        Some(Exemption::TruncationIntoBatch)
    } else if must_pass_forgotten_epoch(follower, leader) {
        Some(Exemption::RestoredRecords)
    } else {
        None
    }
}

/// Returns `true` if a follower has yet to fetch a batch that has an older epoch than the one
/// before it. The leader removed the newer epoch from its cache when it appended that batch
/// (`LeaderEpochFileCache.maybeTruncateNonMonotonicEntries`), so it makes a follower whose log ends
/// in that epoch truncate (`Partition.readRecords`).
fn must_pass_forgotten_epoch(follower: &Replica, leader: &Replica) -> bool {
    let mut neighbors = leader.log.entries().windows(2);
    neighbors.any(|pair| pair[1].epoch < pair[0].epoch && pair[1].base >= follower.view.log_end)
}

/// Returns `true` if a follower is stuck inside one of its leader's batches. It fetches an offset
/// inside the batch and keeps receiving the whole batch, which it cannot append
/// (`UnexpectedAppendOffsetException`).
///
/// This happens when the follower was truncated to the middle of a batch, at an offset where
/// records had been deleted or an epoch had started (`LocalLog.truncateTo`). Kafka recovers only a
/// follower whose log is empty (`Partition.appendRecordsToFollowerOrFutureReplica`).
fn ends_inside_a_batch(follower: &Replica, leader: &Replica) -> bool {
    let view = &follower.view;
    let batch = leader.log.at(view.log_end);
    view.log_end > view.log_start && batch.is_some_and(|batch| batch.base < view.log_end)
}

/// Checks that a broker has applied all committed metadata.
pub(crate) fn metadata(node: NodeId, applied: i64, committed: i64, report: &mut Report) {
    if applied < committed {
        report.violation(
            L4,
            &format!("broker {node}"),
            format!("it applied metadata up to offset {applied}, but the log is committed up to {committed}"),
        );
    }
}

/// Reports a broker that is down although all nodes were started.
pub(crate) fn down(node: NodeId, report: &mut Report) {
    report.violation(L4, &format!("broker {node}"), "it did not start".to_owned());
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{
        FOLLOWER, LEADER, OTHER, healthy, log, registration, replica_mut, violations,
    };

    #[test]
    fn detects_failure_to_recover() {
        type Case = (fn(&mut Partition), &'static [&'static str]);
        let breaks: [Case; 7] = [
            (|_| {}, &[]),
            (|p| registration(p).leader = NO_LEADER, &["L1"]),
            (|p| registration(p).isr.retain(|id| *id != OTHER), &["L2"]),
            (|p| replica_mut(p, FOLLOWER).view.log_end = 5, &["L3"]),
            (|p| registration(p).adding_replicas.push(OTHER), &["L9"]),
            (|p| replica_mut(p, LEADER).view.log_end = 11, &["L10", "L3"]),
            (|p| replica_mut(p, LEADER).view.last_stable = 9, &["L7"]),
        ];
        for (break_it, expected) in breaks {
            let mut partition = healthy();
            break_it(&mut partition);
            let run_check = |lost| {
                let mut ids = violations(|report| check(&partition, lost, report));
                ids.dedup();
                ids
            };
            assert_eq!(run_check(None), expected);
            assert_eq!(
                run_check(Some(Exemption::TransactionsAfterLoss)),
                if expected == ["L7"] { &[] } else { expected },
                "the transaction's outcome was lost"
            );
        }
        let mut stuck = healthy();
        replica_mut(&mut stuck, OTHER).view.log_end = 7;
        registration(&mut stuck).isr.retain(|id| *id != OTHER);
        assert!(
            violations(|report| check(&stuck, None, report)).is_empty(),
            "Kafka does not recover this follower either"
        );
        let mut dead = healthy();
        replica_mut(&mut dead, OTHER).running = false;
        registration(&mut dead).isr.retain(|id| *id != OTHER);
        assert!(
            violations(|report| check(&dead, None, report)).is_empty(),
            "a stopped replica need not be in the ISR"
        );
        assert_eq!(violations(|report| metadata(LEADER, 4, 5, report)), ["L4"]);
        assert_eq!(violations(|report| down(LEADER, report)), ["L4"]);
    }

    #[test]
    fn follower_may_stay_behind_only_before_an_older_epoch_in_the_leaders_log() {
        for (epochs, log_end, expected) in
            [([2, 0], 0, vec![]), ([2, 0], 10, vec!["L2"]), ([0, 2], 0, vec!["L2", "L3"])]
        {
            let mut partition = healthy();
            replica_mut(&mut partition, LEADER).log = log(&[(0, 4, epochs[0]), (5, 9, epochs[1])]);
            replica_mut(&mut partition, OTHER).view.log_end = log_end;
            registration(&mut partition).isr.retain(|id| *id != OTHER);
            assert_eq!(violations(|report| check(&partition, None, report)), expected);
        }
    }

    #[test]
    fn replication_is_checked_without_a_controller_unless_it_needs_one() {
        type Case = (fn(&mut Partition), &'static [&'static str]);
        let cases: [Case; 5] = [
            (|_| {}, &["L10", "L3"]),
            (|p| replica_mut(p, OTHER).running = false, &[]),
            (|p| replica_mut(p, OTHER).view.leader_epoch = -1, &[]),
            (|p| replica_mut(p, LEADER).view.isr.truncate(1), &[]),
            (|p| replica_mut(p, LEADER).running = false, &[]),
        ];
        for (change, expected) in cases {
            let mut partition = healthy();
            replica_mut(&mut partition, LEADER).view.log_end = 11;
            change(&mut partition);
            assert_eq!(violations(|report| check_without_controller(&partition, report)), expected);
        }
    }

    #[test]
    fn only_unreplicated_self_removal_from_two_voters_excuses_quorum() {
        let [a, b, c] = [100, 101, 102].map(NodeId);
        let excused =
            |of_a: &[NodeId], of_b: &[NodeId]| has_unreplicated_self_removal(&[(a, of_a), (b, of_b)].into());
        assert!(excused(&[b], &[a, b]));
        assert!(!excused(&[b], &[b]), "the other voter has the record");
        assert!(!excused(&[a], &[a, b]), "the leader removed the other voter");
        assert!(!excused(&[b, c], &[a, b, c]), "the other two voters are a majority");
    }
}
