//! Applies records to a streams group (the streams overloads of Kafka's
//! `GroupMetadataManager.replay`).

use klamm_wire::StrBytes;

use super::super::LEAVE_GROUP_MEMBER_EPOCH;
use super::group::StreamsGroup;
use super::member::{StreamsMember, StreamsMemberState};
use super::records::{CurrentTasks, StreamsRecord};
use super::tasks::AssignedTasks;
use super::topology::StreamsTopology;
use crate::group::groups::{Group, Groups};

impl Groups {
    /// Returns a streams group, or `None` if the group is missing or has another type.
    pub(crate) fn streams(&self, id: &StrBytes) -> Option<&StreamsGroup> {
        match self.group(id) {
            Some(Group::Streams(group)) => Some(group),
            _ => None,
        }
    }

    pub(crate) fn streams_mut(&mut self, id: &StrBytes) -> Option<&mut StreamsGroup> {
        match self.group_mut(id) {
            Some(Group::Streams(group)) => Some(group),
            _ => None,
        }
    }

    /// Replays a record. A tombstone for something that does not exist has no effect. A record for
    /// a group of another type is ignored, unless that group only stores offsets.
    pub(crate) fn replay_streams(&mut self, id: &StrBytes, record: StreamsRecord) {
        if record == StreamsRecord::Epoch(None) {
            if self.streams(id).is_some() {
                self.remove(id);
            }
            return;
        }
        let holds_offsets_only = match self.group(id) {
            None => true,
            Some(Group::Classic(group)) => group.is_simple(),
            Some(_) => false,
        };
        if record.has_value() && holds_offsets_only {
            self.insert(Group::Streams(Box::new(StreamsGroup::new(id.clone(), self.initial_epoch))));
        }
        if let Some(group) = self.streams_mut(id) {
            group.replay(record);
        }
    }
}

impl StreamsGroup {
    fn replay(&mut self, record: StreamsRecord) {
        let member_or_new = |group: &Self, id: &StrBytes| {
            group.member(id).cloned().unwrap_or_else(|| StreamsMember::new(id.clone()))
        };
        match record {
            StreamsRecord::Epoch(value) => {
                if let Some(value) = value {
                    self.metadata = value;
                }
            }
            StreamsRecord::Topology(value) => self.topology = value.map(StreamsTopology::new),
            StreamsRecord::Member(id, Some(metadata)) => {
                let member = member_or_new(self, &id);
                self.update_member(StreamsMember {
                    epoch: member.epoch,
                    previous_epoch: member.previous_epoch,
                    state: member.state,
                    assigned: member.assigned,
                    revoking: member.revoking,
                    ..*metadata
                });
            }
            StreamsRecord::Member(id, None) => self.remove_member(&id),
            StreamsRecord::Target(value) => self.target = value.unwrap_or((-1, 0)),
            StreamsRecord::TargetMember(id, Some(target)) => {
                self.targets.insert(id, target);
            }
            StreamsRecord::TargetMember(id, None) => {
                self.targets.remove(&id);
            }
            StreamsRecord::Current(id, Some(current)) => {
                let CurrentTasks { epoch, previous_epoch, state, assigned, revoking } = *current;
                let member = member_or_new(self, &id);
                self.update_member(StreamsMember {
                    epoch,
                    previous_epoch,
                    state,
                    assigned,
                    revoking,
                    ..member
                });
            }
            StreamsRecord::Current(id, None) => {
                if let Some(member) = self.member(&id).cloned() {
                    self.update_member(StreamsMember {
                        epoch: LEAVE_GROUP_MEMBER_EPOCH,
                        previous_epoch: LEAVE_GROUP_MEMBER_EPOCH,
                        state: StreamsMemberState::Stable,
                        assigned: AssignedTasks::default(),
                        revoking: AssignedTasks::default(),
                        ..member
                    });
                }
            }
        }
    }
}
