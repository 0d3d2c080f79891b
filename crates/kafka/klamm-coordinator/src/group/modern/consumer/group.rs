//! The members of a consumer group and the state derived from them (Kafka's `ConsumerGroup`). Has
//! no access to logs, timers or the clock.

use klamm_common::Rejection;
use klamm_common::state::GroupState;
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{StrBytes, Uuid};

use super::super::base::ModernGroup;
use super::super::subscriptions::{Change, Subscriptions};
use super::member::{Assigned, ConsumerMember, MemberState};
use super::records::ResolvedRegex;
use crate::group::classic::group::CONSUMER_PROTOCOL;
use crate::group::rejections;

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct ConsumerGroup {
    pub(crate) base: ModernGroup,
    members: SortedMap<StrBytes, ConsumerMember>,
    /// Member ids by group instance id.
    static_members: SortedMap<StrBytes, StrBytes>,
    /// The epoch of each partition's owner.
    partition_epochs: SortedMap<Uuid, SortedMap<i32, i32>>,
    /// The number of members subscribed to each regular expression.
    regexes: SortedMap<StrBytes, usize>,
    /// The topics that each regular expression matches.
    pub(crate) resolved: SortedMap<StrBytes, ResolvedRegex>,
    /// The number of members that prefer each assignor.
    assignors: SortedMap<StrBytes, usize>,
    /// The number of classic members that support each protocol.
    classic_protocols: SortedMap<StrBytes, usize>,
    classic_members: usize,
    /// Whether a partition metadata record from before 4.1 still needs a tombstone.
    pub(crate) has_partition_metadata: bool,
}

impl ConsumerGroup {
    /// Creates a group that has not been persisted yet.
    pub(crate) fn new(id: StrBytes, initial_epoch: i32) -> Self {
        Self {
            base: ModernGroup::new(id, initial_epoch),
            members: SortedMap::new(),
            static_members: SortedMap::new(),
            partition_epochs: SortedMap::new(),
            regexes: SortedMap::new(),
            resolved: SortedMap::new(),
            assignors: SortedMap::new(),
            classic_protocols: SortedMap::new(),
            classic_members: 0,
            has_partition_metadata: false,
        }
    }

    pub(crate) const fn id(&self) -> &StrBytes {
        &self.base.id
    }

    /// Returns the group state, derived from the epochs and members.
    pub(crate) fn state(&self) -> GroupState {
        if self.members.is_empty() {
            GroupState::Empty
        } else if self.base.epoch > self.base.target.epoch {
            GroupState::Assigning
        } else if self.members.values().all(|m| m.is_reconciled_to(self.base.target.epoch)) {
            GroupState::Stable
        } else {
            GroupState::Reconciling
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    /// Returns the members, ordered by id.
    pub(crate) fn members(&self) -> impl ExactSizeIterator<Item = &ConsumerMember> {
        self.members.values()
    }

    pub(crate) fn member(&self, id: &StrBytes) -> Option<&ConsumerMember> {
        self.members.get(id)
    }

    /// Returns a member, or `UNKNOWN_MEMBER_ID` with Kafka's message.
    pub(crate) fn require_member(&self, id: &StrBytes) -> Result<&ConsumerMember, Rejection> {
        self.member(id).ok_or_else(|| {
            let text = format!("Member {id} is not a member of group {}.", self.id());
            rejections::unknown_member(self.id(), id).with_message(text)
        })
    }

    /// Returns the static member with a request's instance id, if it has the request's member id.
    pub(crate) fn require_static(
        &self,
        id: &StrBytes,
        instance_id: &StrBytes,
    ) -> Result<&ConsumerMember, Rejection> {
        let owner = self.static_member(instance_id).map(|owner| (&owner.id, owner));
        rejections::require_instance_owner(self.id(), id, instance_id, owner)
    }

    /// Returns the member with a group instance id.
    pub(crate) fn static_member(&self, instance_id: &StrBytes) -> Option<&ConsumerMember> {
        self.members.get(self.static_members.get(instance_id)?)
    }

    /// Returns the epoch of a partition's owner, or `None` if the partition has no owner.
    pub(crate) fn partition_epoch(&self, topic: &Uuid, partition: i32) -> Option<i32> {
        self.partition_epochs.get(topic)?.get(&partition).copied()
    }

    /// Returns the number of members subscribed to a regular expression.
    pub(crate) fn subscribers_of(&self, regex: &StrBytes) -> usize {
        self.regexes.get(regex).copied().unwrap_or(0)
    }

    /// Returns the subscriber count of each regular expression.
    pub(crate) const fn regexes(&self) -> &SortedMap<StrBytes, usize> {
        &self.regexes
    }

    /// Whether any member is subscribed to a topic.
    pub(crate) fn is_subscribed_to(&self, topic: &StrBytes) -> bool {
        self.base.subscriptions.contains(topic)
    }

    /// Returns the number of members that use the classic protocol.
    pub(crate) const fn classic_members(&self) -> usize {
        self.classic_members
    }

    /// Checks that a classic member with these protocols is compatible with the current members
    /// (`supportsClassicProtocols`).
    pub(crate) fn validate_classic_protocols(
        &self,
        protocol_type: &str,
        names: &[&StrBytes],
    ) -> Result<(), Rejection> {
        if protocol_type != CONSUMER_PROTOCOL {
            return Err(rejections::other_protocol(
                self.id(),
                "protocol type",
                protocol_type,
                CONSUMER_PROTOCOL,
            ));
        }
        let is_common = |name: &&StrBytes| {
            self.classic_protocols.get(*name).copied().unwrap_or(0) == self.classic_members
        };
        if names.iter().any(is_common) {
            return Ok(());
        }
        let common: Vec<&StrBytes> = self.classic_protocols.keys().filter(is_common).collect();
        Err(rejections::no_common_assignor(self.id(), names, &common))
    }

    /// Adds or replaces a member.
    pub(crate) fn update_member(&mut self, member: ConsumerMember) {
        if let Some(old) = self.members.remove(&member.id) {
            self.update_counts(&old, Change::Remove);
        }
        self.update_counts(&member, Change::Add);
        self.members.insert(member.id.clone(), member);
    }

    pub(crate) fn remove_member(&mut self, id: &StrBytes) {
        if let Some(old) = self.members.remove(id) {
            self.update_counts(&old, Change::Remove);
        }
    }

    fn update_counts(&mut self, member: &ConsumerMember, change: Change) {
        self.base.subscriptions.update_by_name(&member.topics, change);
        if let Some(regex) = member.regex() {
            count(&mut self.regexes, regex, change);
        }
        if let Some(assignor) = &member.assignor {
            count(&mut self.assignors, assignor, change);
        }
        if let Some(classic) = &member.classic {
            for protocol in &classic.protocols {
                count(&mut self.classic_protocols, &protocol.name, change);
            }
        }
        match change {
            Change::Add => {
                self.classic_members += usize::from(member.is_classic());
                if let Some(instance) = &member.instance_id {
                    self.static_members.insert(instance.clone(), member.id.clone());
                }
                for assigned in [&member.assigned, &member.revoking] {
                    self.add_partition_epochs(assigned, member.epoch);
                }
            }
            Change::Remove => {
                self.classic_members -= usize::from(member.is_classic());
                if let Some(instance) = &member.instance_id
                    && self.static_members.get(instance) == Some(&member.id)
                {
                    self.static_members.remove(instance);
                }
                for assigned in [&member.assigned, &member.revoking] {
                    self.remove_partition_epochs(assigned, member.epoch);
                }
            }
        }
    }

    /// Records `epoch` as the owner epoch of the partitions. The highest epoch wins, because after
    /// log compaction a previous owner's record may be replayed later.
    fn add_partition_epochs(&mut self, assigned: &Assigned, epoch: i32) {
        for (topic, partitions) in assigned {
            let owners = self.partition_epochs.entry(*topic).or_default();
            for partition in partitions.keys() {
                let owner = owners.entry(*partition).or_insert(epoch);
                *owner = (*owner).max(epoch);
            }
        }
    }

    fn remove_partition_epochs(&mut self, assigned: &Assigned, epoch: i32) {
        for (topic, partitions) in assigned {
            let Some(owners) = self.partition_epochs.get_mut(topic) else { continue };
            for partition in partitions.keys() {
                if owners.get(partition) == Some(&epoch) {
                    owners.remove(partition);
                }
            }
            if owners.is_empty() {
                self.partition_epochs.remove(topic);
            }
        }
    }

    /// Sets the topics that a regular expression matches; `None` removes the entry.
    pub(crate) fn update_resolved_regex(&mut self, regex: StrBytes, resolved: Option<ResolvedRegex>) {
        if let Some(old) = self.resolved.remove(&regex) {
            self.base.subscriptions.update_by_regex(&old.topics, Change::Remove);
        }
        if let Some(new) = resolved {
            self.base.subscriptions.update_by_regex(&new.topics, Change::Add);
            self.resolved.insert(regex, new);
        }
    }

    /// Returns the group's subscriptions as they would be after adding, updating or removing one
    /// member.
    pub(crate) fn subscriptions_with(
        &self,
        old: Option<&ConsumerMember>,
        new: Option<&ConsumerMember>,
    ) -> UpdatedSubscriptions {
        let mut changed = UpdatedSubscriptions {
            subscriptions: self.base.subscriptions.clone(),
            regexes: self.regexes.clone(),
            assignors: self.assignors.clone(),
        };
        for (member, change) in [(old, Change::Remove), (new, Change::Add)] {
            let Some(member) = member else { continue };
            changed.subscriptions.update_by_name(&member.topics, change);
            if let Some(regex) = member.regex() {
                count(&mut changed.regexes, regex, change);
            }
            if let Some(assignor) = &member.assignor {
                count(&mut changed.assignors, assignor, change);
            }
        }
        if let Some(regex) = old.and_then(ConsumerMember::regex)
            && !changed.regexes.contains_key(regex)
            && let Some(resolved) = self.resolved.get(regex)
        {
            changed.subscriptions.update_by_regex(&resolved.topics, Change::Remove);
        }
        changed
    }

    /// Returns the assignor that most members prefer.
    pub(crate) fn preferred_assignor(&self) -> Option<&StrBytes> {
        most_common(&self.assignors)
    }

    /// Returns all topics that a member subscribes to, by name or through a resolved regular
    /// expression.
    pub(crate) fn subscribed_topics_of(&self, member: &ConsumerMember) -> SortedSet<StrBytes> {
        let mut topics = member.topics.clone();
        if let Some(resolved) = member.regex().and_then(|regex| self.resolved.get(regex)) {
            topics.extend(resolved.topics.iter().cloned());
        }
        topics
    }

    /// Whether a partition in the member's target assignment is still owned by another member
    /// (`waitingOnUnreleasedPartition`).
    pub(crate) fn waiting_on_unreleased_partition(&self, member: &ConsumerMember) -> bool {
        if member.state != MemberState::UnreleasedPartitions {
            return false;
        }
        let target = self.base.target.for_member(&member.id);
        target.iter().any(|(topic, partitions)| {
            let assigned = member.assigned.get(topic);
            partitions.iter().any(|p| {
                assigned.is_none_or(|assigned| !assigned.contains_key(p))
                    && self.partition_epoch(topic, *p).is_some()
            })
        })
    }
}

/// A group's subscriptions and assignor preferences after a change to one member.
#[derive(Debug, Clone)]
pub(crate) struct UpdatedSubscriptions {
    pub(crate) subscriptions: Subscriptions,
    /// The subscriber count of each regular expression.
    pub(crate) regexes: SortedMap<StrBytes, usize>,
    assignors: SortedMap<StrBytes, usize>,
}

impl UpdatedSubscriptions {
    /// Whether all `members` members have the same subscription (`ConsumerGroup.subscriptionType`).
    pub(crate) fn is_homogeneous(&self, members: usize) -> bool {
        match self.regexes.values().next() {
            None => self.subscriptions.all_subscribed_by_name(members),
            Some(count) => *count == members && self.subscriptions.all_subscribed_by_one_regex(),
        }
    }

    /// Returns the assignor that most members prefer.
    pub(crate) fn preferred_assignor(&self) -> Option<&StrBytes> {
        most_common(&self.assignors)
    }
}

/// Returns the name with the highest count. Ties go to the first by name, whereas Kafka uses hash
/// map order.
fn most_common(counts: &SortedMap<StrBytes, usize>) -> Option<&StrBytes> {
    let highest = counts.values().max()?;
    counts.iter().find(|(_, count)| *count == highest).map(|(name, _)| name)
}

fn count(counts: &mut SortedMap<StrBytes, usize>, key: &StrBytes, change: Change) {
    match change {
        Change::Add => *counts.entry(key.clone()).or_default() += 1,
        Change::Remove => {
            if let Some(number) = counts.get_mut(key) {
                *number = number.saturating_sub(1);
                if *number == 0 {
                    counts.remove(key);
                }
            }
        }
    }
}
