//! S19: a fenced or diverging fetch has no effect.

use klamm_broker::ReplicaView;
use klamm_common::NodeId;

use crate::invariant::model::Partition;
use crate::invariant::report::{Invariant, Report, When};

pub(crate) const S19: Invariant = Invariant {
    id: "S19",
    name: "Fencing",
    statement: "a follower fetch that has a different leader epoch or diverges from the leader's log does \
         not change the leader's state for that follower",
    when: When::Event,
};

/// One partition's part of a follower's Fetch request.
#[derive(Debug, Clone, Copy)]
pub(crate) struct FollowerFetch {
    pub(crate) follower: NodeId,
    pub(crate) leader_epoch: i32,
    pub(crate) offset: i64,
    pub(crate) last_fetched_epoch: i32,
}

/// Returns `true` if a follower's log diverges from the leader's before the fetch offset, as
/// determined by `Partition.readRecords`.
fn diverges(leader: &ReplicaView, fetch: FollowerFetch) -> bool {
    let epoch = fetch.last_fetched_epoch;
    let above = leader.epochs.iter().position(|entry| entry.epoch > epoch);
    let known = leader.epochs.iter().rfind(|entry| entry.epoch <= epoch);
    let end = above.map_or(leader.log_end, |at| leader.epochs[at].start_offset);
    // A leader whose log starts with a later epoch cannot know where an earlier one ended.
    known.is_some_and(|known| known.epoch < epoch) || end < fetch.offset
}

/// Checks a follower fetch that `node` handled in this event.
pub(crate) fn check(
    partition: &Partition,
    node: NodeId,
    fetch: FollowerFetch,
    before: Option<&ReplicaView>,
    report: &mut Report,
) {
    let (Some(replica), Some(before)) = (partition.replicas.get(&node), before) else { return };
    let known = |view: &ReplicaView| {
        let leading = view.leading.as_ref()?;
        leading.followers.iter().find(|follower| follower.id == fetch.follower).copied()
    };
    if known(&replica.view) == known(before) || replica.view.leader_epoch != before.leader_epoch {
        return;
    }
    let fenced = fetch.leader_epoch >= 0 && fetch.leader_epoch != before.leader_epoch;
    let diverges = fetch.last_fetched_epoch >= 0 && diverges(before, fetch);
    if fenced || diverges {
        let detail = format!(
            "follower {} fetched offset {} with leader epoch {} and last fetched epoch {}, and leader \
             {node} updated its state in epoch {}",
            fetch.follower, fetch.offset, fetch.leader_epoch, fetch.last_fetched_epoch, before.leader_epoch
        );
        report.violation_unless(partition.loss_cause(), S19, &partition.name, detail);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::invariant::fixture::{FOLLOWER, LEADER, healthy, replica_mut, violations};

    #[test]
    fn detects_state_update_from_fenced_or_diverging_fetch() {
        let mut partition = healthy();
        let before = replica_mut(&mut partition, LEADER).view.clone();
        let fetch = FollowerFetch { follower: FOLLOWER, leader_epoch: 0, offset: 10, last_fetched_epoch: 0 };
        let old = FollowerFetch { leader_epoch: -1, last_fetched_epoch: 3, ..fetch };
        let other = FollowerFetch { leader_epoch: 1, ..fetch };
        for (request, counted) in [(fetch, 0), (old, 1), (other, 1)] {
            assert!(
                violations(|report| check(&partition, LEADER, request, Some(&before), report)).is_empty(),
                "the leader's state is unchanged"
            );
            let mut changed = partition.clone();
            replica_mut(&mut changed, LEADER).view.leading.as_mut().unwrap().followers[0].log_end = 9;
            let ids = violations(|report| check(&changed, LEADER, request, Some(&before), report));
            assert_eq!(ids.len(), counted, "{request:?}");
        }
    }
}
