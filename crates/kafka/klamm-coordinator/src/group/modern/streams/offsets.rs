//! Validates offset commits and fetches for a streams group (Kafka's
//! `StreamsGroup.validateOffsetCommit`, `validateOffsetFetch`).

use klamm_wire::messages::{OffsetCommitRequest, TxnOffsetCommitRequest};
use klamm_wire::{ErrorCode, StrBytes};

use super::group::StreamsGroup;
use super::member::StreamsMember;

impl StreamsGroup {
    /// Validates an offset commit. A member may commit with an older epoch, for tasks that it
    /// already owned at that epoch.
    pub(crate) fn validate_offset_commit(
        &self,
        request: &OffsetCommitRequest,
        version: i16,
        metadata_fits: impl Fn(Option<&StrBytes>) -> bool,
    ) -> Result<(), ErrorCode> {
        let epoch = request.generation_id_or_member_epoch;
        // An admin client, or a consumer with manual assignment.
        if epoch < 0 && self.is_empty() {
            return Ok(());
        }
        let member = self.member(&request.member_id).ok_or(ErrorCode::UnknownMemberId)?;
        if version < 9 {
            return Err(ErrorCode::UnsupportedVersion);
        }
        let committed = request.topics.iter().flat_map(|topic| {
            let partitions = topic.partitions.iter().filter(|p| metadata_fits(p.committed_metadata.as_ref()));
            partitions.map(|partition| (&topic.name.0, partition.partition_index))
        });
        self.validate_epoch(member, epoch, committed)
    }

    /// Like [`Self::validate_offset_commit`], for a transactional commit. The member id is
    /// optional, because older request versions have no such field.
    pub(crate) fn validate_txn_offset_commit(
        &self,
        request: &TxnOffsetCommitRequest,
        metadata_fits: impl Fn(Option<&StrBytes>) -> bool,
    ) -> Result<(), ErrorCode> {
        let epoch = request.generation_id_or_member_epoch;
        let has_no_member = request.member_id.is_empty() && request.group_instance_id.is_none();
        if (epoch < 0 && self.is_empty()) || (epoch == -1 && has_no_member) {
            return Ok(());
        }
        let member = self.member(&request.member_id).ok_or(ErrorCode::UnknownMemberId)?;
        let committed = request.topics.iter().flat_map(|topic| {
            let partitions = topic.partitions.iter().filter(|p| metadata_fits(p.committed_metadata.as_ref()));
            partitions.map(|partition| (&topic.name.0, partition.partition_index))
        });
        self.validate_epoch(member, epoch, committed)
    }

    fn validate_epoch<'t>(
        &self,
        member: &StreamsMember,
        epoch: i32,
        committed: impl Iterator<Item = (&'t StrBytes, i32)>,
    ) -> Result<(), ErrorCode> {
        if epoch == member.epoch {
            return Ok(());
        }
        if epoch > member.epoch {
            return Err(ErrorCode::StaleMemberEpoch);
        }
        for (topic, partition) in committed {
            let subtopology =
                self.topology.as_ref().and_then(|topology| topology.subtopology_for_topic(topic));
            let assigned = subtopology
                .and_then(|subtopology| member.assignment_epoch(&(subtopology.clone(), partition)));
            if assigned.is_none_or(|assigned| epoch < assigned) {
                return Err(ErrorCode::StaleMemberEpoch);
            }
        }
        Ok(())
    }

    /// Validates an offset fetch. A request without a member id comes from an admin client.
    pub(crate) fn validate_offset_fetch(
        &self,
        member: Option<&StrBytes>,
        epoch: i32,
    ) -> Result<(), ErrorCode> {
        let Some(id) = member else {
            return if epoch < 0 { Ok(()) } else { Err(ErrorCode::UnknownMemberId) };
        };
        let member = self.member(id).ok_or(ErrorCode::UnknownMemberId)?;
        if epoch == member.epoch { Ok(()) } else { Err(ErrorCode::StaleMemberEpoch) }
    }
}
