//! Applies records to a share group (the share group overloads of Kafka's
//! `GroupMetadataManager.replay`).

use klamm_wire::StrBytes;

use super::super::Partitions;
use super::group::ShareGroup;
use super::member::ShareMember;
use super::records::{CurrentAssignment, ShareRecord};
use crate::group::groups::{Group, Groups};

impl Groups {
    /// Returns a share group, or `None` if the group is missing or has another type.
    pub(crate) fn share(&self, id: &StrBytes) -> Option<&ShareGroup> {
        match self.group(id) {
            Some(Group::Share(group)) => Some(group),
            _ => None,
        }
    }

    pub(crate) fn share_mut(&mut self, id: &StrBytes) -> Option<&mut ShareGroup> {
        match self.group_mut(id) {
            Some(Group::Share(group)) => Some(group),
            _ => None,
        }
    }

    /// Returns all share groups.
    pub(crate) fn share_groups(&self) -> impl Iterator<Item = &ShareGroup> {
        self.iter().filter_map(|(_, group)| match group {
            Group::Share(group) => Some(&**group),
            _ => None,
        })
    }

    /// Replays a record. A tombstone for something that does not exist has no effect. A record for
    /// a group of another type is ignored.
    pub(crate) fn replay_share(&mut self, id: &StrBytes, record: ShareRecord) {
        if record == ShareRecord::Epoch(None) {
            if self.share(id).is_some() {
                self.remove(id);
            }
            return;
        }
        if record.has_value() && !self.contains(id) {
            self.insert(Group::Share(Box::new(ShareGroup::new(id.clone(), self.initial_epoch))));
        }
        if let Some(group) = self.share_mut(id) {
            group.replay(record);
        }
    }
}

impl ShareGroup {
    fn replay(&mut self, record: ShareRecord) {
        let member_or_new = |group: &Self, id: &StrBytes| {
            group.member(id).cloned().unwrap_or_else(|| ShareMember::new(id.clone()))
        };
        match record {
            ShareRecord::Epoch(value) => {
                if let Some((epoch, hash)) = value {
                    self.base.epoch = epoch;
                    self.base.metadata_hash = hash;
                }
            }
            ShareRecord::Member(id, Some(metadata)) => {
                let member = member_or_new(self, &id);
                let (epoch, previous_epoch, assigned) =
                    (member.epoch, member.previous_epoch, member.assigned);
                self.update_member(ShareMember { epoch, previous_epoch, assigned, ..*metadata });
            }
            ShareRecord::Member(id, None) => self.remove_member(&id),
            ShareRecord::Target(value) => {
                let (epoch, timestamp_ms) = value.unwrap_or((-1, 0));
                self.base.target.epoch = epoch;
                self.base.target.timestamp_ms = timestamp_ms;
            }
            ShareRecord::TargetMember(id, target) => self.base.target.set(id, target),
            ShareRecord::Current(id, Some(current)) => {
                let CurrentAssignment { epoch, previous_epoch, assigned } = current;
                let member = member_or_new(self, &id);
                self.update_member(ShareMember { epoch, previous_epoch, assigned, ..member });
            }
            ShareRecord::Current(id, None) => {
                if let Some(member) = self.member(&id).cloned() {
                    let assigned = Partitions::new();
                    self.update_member(ShareMember { epoch: -1, previous_epoch: -1, assigned, ..member });
                }
            }
            ShareRecord::State(value) => self.state = value.unwrap_or_default(),
        }
    }
}
