//! A share group (Kafka's `ShareGroup`).

use klamm_common::Rejection;
use klamm_common::state::GroupState;
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;

use super::super::base::ModernGroup;
use super::super::subscriptions::{Change, Subscriptions};
use super::member::{ShareMember, StateMetadata};
use super::records::ShareRecord;
use crate::group::records::Record;
use crate::group::rejections;

#[derive(Debug, Clone, PartialEq)]
pub(crate) struct ShareGroup {
    pub(crate) base: ModernGroup,
    members: SortedMap<StrBytes, ShareMember>,
    /// The initialization state of the group's share-partitions.
    pub(crate) state: StateMetadata,
}

impl ShareGroup {
    /// Creates a group that has not been persisted yet.
    pub(crate) fn new(id: StrBytes, initial_epoch: i32) -> Self {
        Self {
            base: ModernGroup::new(id, initial_epoch),
            members: SortedMap::new(),
            state: StateMetadata::default(),
        }
    }

    pub(crate) const fn id(&self) -> &StrBytes {
        &self.base.id
    }

    /// Returns the group's state.
    pub(crate) fn state(&self) -> GroupState {
        if self.members.is_empty() { GroupState::Empty } else { GroupState::Stable }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.members.is_empty()
    }

    /// Returns the members, ordered by id.
    pub(crate) fn members(&self) -> impl ExactSizeIterator<Item = &ShareMember> {
        self.members.values()
    }

    pub(crate) fn member(&self, id: &StrBytes) -> Option<&ShareMember> {
        self.members.get(id)
    }

    /// Returns a member, or `UNKNOWN_MEMBER_ID` with Kafka's message.
    pub(crate) fn require_member(&self, id: &StrBytes) -> Result<&ShareMember, Rejection> {
        self.member(id).ok_or_else(|| {
            let text = format!("Member {id} is not a member of group {}.", self.id());
            rejections::unknown_member(self.id(), id).with_message(text)
        })
    }

    /// Returns `NON_EMPTY_GROUP` with Kafka's message.
    pub(super) fn not_empty(&self) -> Rejection {
        rejections::non_empty_group(self.id(), self.members.len()).with_message("The group is not empty.")
    }

    /// Whether any member is subscribed to a topic.
    pub(crate) fn is_subscribed_to(&self, topic: &StrBytes) -> bool {
        self.base.subscriptions.contains(topic)
    }

    /// Wraps a record with this group's id.
    pub(crate) fn record(&self, record: ShareRecord) -> Record {
        Record::Share { group: self.id().clone(), record }
    }

    /// Returns the group's subscriptions as they would be after adding, updating or removing one
    /// member.
    pub(crate) fn subscriptions_with(
        &self,
        old: Option<&ShareMember>,
        new: Option<&ShareMember>,
    ) -> Subscriptions {
        let mut subscriptions = self.base.subscriptions.clone();
        for (member, change) in [(old, Change::Remove), (new, Change::Add)] {
            if let Some(member) = member {
                subscriptions.update_by_name(&member.topics, change);
            }
        }
        subscriptions
    }

    /// Returns the tombstones that delete the group.
    pub(crate) fn tombstones(&self) -> Vec<Record> {
        let ids = || self.members.keys().cloned();
        let mut records = Vec::new();
        records.extend(ids().map(|id| ShareRecord::Current(id, None)));
        records.extend(ids().map(|id| ShareRecord::TargetMember(id, None)));
        records.push(ShareRecord::Target(None));
        records.extend(ids().map(|id| ShareRecord::Member(id, None)));
        records.push(ShareRecord::State(None));
        records.push(ShareRecord::Epoch(None));
        records.into_iter().map(|record| self.record(record)).collect()
    }

    /// Adds or replaces a member.
    pub(super) fn update_member(&mut self, member: ShareMember) {
        self.remove_member(&member.id.clone());
        self.base.subscriptions.update_by_name(&member.topics, Change::Add);
        self.members.insert(member.id.clone(), member);
    }

    pub(super) fn remove_member(&mut self, id: &StrBytes) {
        if let Some(old) = self.members.remove(id) {
            self.base.subscriptions.update_by_name(&old.topics, Change::Remove);
        }
    }
}
