//! Validates offset commits and fetches for a streams group (Kafka's
//! `StreamsGroup.validateOffsetCommit`, `validateOffsetFetch`).

use klamm_common::Rejection;
use klamm_wire::StrBytes;
use klamm_wire::messages::{OffsetCommitRequest, TxnOffsetCommitRequest};

use super::group::StreamsGroup;
use super::member::StreamsMember;
use crate::group::rejections;

impl StreamsGroup {
    /// Validates an offset commit. A member may commit with an older epoch, for tasks that it
    /// already owned at that epoch.
    pub(crate) fn validate_offset_commit(
        &self,
        request: &OffsetCommitRequest,
        version: i16,
        metadata_fits: impl Fn(Option<&StrBytes>) -> bool,
    ) -> Result<(), Rejection> {
        let epoch = request.generation_id_or_member_epoch;
        // An admin client, or a consumer with manual assignment.
        if epoch < 0 && self.is_empty() {
            return Ok(());
        }
        let member = self.require_member(&request.member_id)?;
        if version < 9 {
            return Err(rejections::commit_version_too_old(self.id(), &member.id, version));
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
    ) -> Result<(), Rejection> {
        let epoch = request.generation_id_or_member_epoch;
        let has_no_member = request.member_id.is_empty() && request.group_instance_id.is_none();
        if (epoch < 0 && self.is_empty()) || (epoch == -1 && has_no_member) {
            return Ok(());
        }
        let member = self.require_member(&request.member_id)?;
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
    ) -> Result<(), Rejection> {
        if epoch == member.epoch {
            return Ok(());
        }
        if epoch > member.epoch {
            return Err(rejections::stale_epoch(self.id(), &member.id, epoch, member.epoch));
        }
        for (topic, partition) in committed {
            let subtopology =
                self.topology.as_ref().and_then(|topology| topology.subtopology_for_topic(topic));
            let assigned = subtopology
                .and_then(|subtopology| member.assignment_epoch(&(subtopology.clone(), partition)));
            if assigned.is_none_or(|assigned| epoch < assigned) {
                let epochs = (epoch, member.epoch);
                return Err(rejections::not_owned_in_epoch(
                    self.id(),
                    &member.id,
                    epochs,
                    (topic, partition),
                ));
            }
        }
        Ok(())
    }

    /// Validates an offset fetch. A request without a member id comes from an admin client.
    pub(crate) fn validate_offset_fetch(
        &self,
        member: Option<&StrBytes>,
        epoch: i32,
    ) -> Result<(), Rejection> {
        let Some(id) = member else {
            return if epoch < 0 {
                Ok(())
            } else {
                Err(rejections::unknown_member(self.id(), &StrBytes::default()))
            };
        };
        let member = self.require_member(id)?;
        if epoch == member.epoch {
            Ok(())
        } else {
            Err(rejections::stale_epoch(self.id(), &member.id, epoch, member.epoch))
        }
    }
}
