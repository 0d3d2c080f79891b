//! Reconciles a member with its target assignment, one step at a time (Kafka's
//! `CurrentAssignmentBuilder`).
//!
//! The member first revokes the partitions that are not in its target, at its old epoch
//! (`UNREVOKED_PARTITIONS`). It then moves to the target epoch and receives the partitions that
//! have no owner. It waits for those that other members have not yet released
//! (`UNRELEASED_PARTITIONS`).

use klamm_common::Rejection;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ErrorCode, Uuid};

use super::super::Partitions;
use super::member::{Assigned, ConsumerMember, MemberState};

/// The inputs of a reconciliation step.
pub(crate) struct Reconciliation<'a> {
    /// The target assignment epoch.
    pub(crate) target_epoch: i32,
    /// The member's target assignment.
    pub(crate) target: &'a Partitions,
    /// The ids of the member's subscribed topics.
    pub(crate) subscribed: &'a SortedSet<Uuid>,
    /// Whether this request changed the member's subscription.
    pub(crate) subscription_changed: bool,
    /// The partitions that the member reports as owned; `None` if the request omits them.
    pub(crate) owned: Option<&'a Partitions>,
    /// Whether any member owns a partition.
    pub(crate) is_owned: &'a dyn Fn(&Uuid, i32) -> bool,
}

impl Reconciliation<'_> {
    /// Returns the member after one step, or unchanged if it cannot make progress.
    pub(crate) fn apply(&self, member: &ConsumerMember) -> Result<ConsumerMember, Rejection> {
        match member.state {
            MemberState::Stable if member.epoch != self.target_epoch => {
                Ok(self.compute_next_assignment(member, member.epoch))
            }
            MemberState::Stable if self.subscription_changed => Ok(self.drop_unsubscribed(member)),
            MemberState::Stable => Ok(member.clone()),
            // Partitions count as revoked once a heartbeat reports the owned partitions without
            // them.
            MemberState::UnrevokedPartitions if self.still_owns(&member.revoking) => {
                Ok(if self.subscription_changed { self.drop_unsubscribed(member) } else { member.clone() })
            }
            MemberState::UnrevokedPartitions | MemberState::UnreleasedPartitions => {
                Ok(self.compute_next_assignment(member, member.epoch))
            }
            MemberState::Unknown if self.owned.is_none_or(|owned| !owned.is_empty()) => {
                Err(Rejection::from_message(
                    ErrorCode::FencedMemberEpoch,
                    "The consumer group member is in a unknown state. The member must abandon all its partitions and \
                 rejoin.",
                ))
            }
            MemberState::Unknown => Ok(self.compute_next_assignment(member, self.target_epoch)),
        }
    }

    fn still_owns(&self, revoking: &Assigned) -> bool {
        let Some(owned) = self.owned else { return true };
        owned.iter().any(|(topic, partitions)| {
            revoking.get(topic).is_some_and(|revoking| partitions.iter().any(|p| revoking.contains_key(p)))
        })
    }

    /// Revokes the topics that the member no longer subscribes to, regardless of the target
    /// assignment.
    fn drop_unsubscribed(&self, member: &ConsumerMember) -> ConsumerMember {
        let (assigned, dropped): (Assigned, Assigned) = member
            .assigned
            .iter()
            .map(|(topic, partitions)| (*topic, partitions.clone()))
            .partition(|(topic, _)| self.subscribed.contains(topic));
        if dropped.is_empty() {
            return member.clone();
        }
        let mut revoking = member.revoking.clone();
        for (topic, partitions) in dropped {
            revoking.entry(topic).or_default().extend(partitions);
        }
        let mut updated = member.clone();
        updated.update_epoch(member.epoch);
        updated.assigned = assigned;
        if self.still_owns(&revoking) {
            updated.state = MemberState::UnrevokedPartitions;
            updated.revoking = revoking;
        }
        updated
    }

    /// Computes the member's next state towards the target assignment, starting from `epoch`.
    fn compute_next_assignment(&self, member: &ConsumerMember, epoch: i32) -> ConsumerMember {
        let mut assigned = Assigned::new();
        let mut revoking = Assigned::new();
        let mut pending: SortedMap<Uuid, SortedSet<i32>> = SortedMap::new();
        let mut unreleased = false;
        let topics: SortedSet<Uuid> = self.target.keys().chain(member.assigned.keys()).copied().collect();
        let (no_partitions, none_assigned) = (SortedSet::new(), SortedMap::new());
        for topic in topics {
            // Treat a topic that is no longer subscribed to as absent from the target.
            let target = match self.subscribed.contains(&topic) {
                true => self.target.get(&topic).unwrap_or(&no_partitions),
                false => &no_partitions,
            };
            let current = member.assigned.get(&topic).unwrap_or(&none_assigned);
            let (retained, revoked): (SortedMap<i32, i32>, SortedMap<i32, i32>) =
                current.iter().map(|(p, epoch)| (*p, *epoch)).partition(|(p, _)| target.contains(p));
            let own_revoking = member.revoking.get(&topic);
            let (free, taken): (SortedSet<i32>, SortedSet<i32>) =
                target.iter().copied().filter(|p| !retained.contains_key(p)).partition(|p| {
                    // A partition that this member is revoking has no other owner.
                    !(self.is_owned)(&topic, *p) || own_revoking.is_some_and(|own| own.contains_key(p))
                });
            unreleased |= !taken.is_empty();
            for (destination, partitions) in [(&mut assigned, retained), (&mut revoking, revoked)] {
                if !partitions.is_empty() {
                    destination.insert(topic, partitions);
                }
            }
            if !free.is_empty() {
                pending.insert(topic, free);
            }
        }
        let mut updated = member.clone();
        if !revoking.is_empty() && self.still_owns(&revoking) {
            updated.state = MemberState::UnrevokedPartitions;
            updated.update_epoch(epoch);
            updated.assigned = assigned;
            updated.revoking = revoking;
            return updated;
        }
        for (topic, partitions) in pending {
            let epochs = partitions.into_iter().map(|p| (p, self.target_epoch));
            assigned.entry(topic).or_default().extend(epochs);
        }
        updated.state = if unreleased { MemberState::UnreleasedPartitions } else { MemberState::Stable };
        updated.update_epoch(self.target_epoch);
        updated.assigned = assigned;
        updated.revoking = Assigned::new();
        updated
    }
}
