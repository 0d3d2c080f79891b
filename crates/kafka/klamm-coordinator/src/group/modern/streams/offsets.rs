//! Validates offset commits and fetches for a streams group (Kafka's
//! `StreamsGroup.validateOffsetCommit`, `validateOffsetFetch`).

use klamm_common::Rejection;
use klamm_wire::StrBytes;

use super::group::StreamsGroup;
use crate::group::offsets::commit::{CommittedPartition, MemberCommit};

use crate::group::rejections;

impl StreamsGroup {
    /// Validates an offset commit. A member may commit with an older epoch, for tasks that it
    /// already owned at that epoch.
    pub(crate) fn validate_offset_commit<'a>(
        &self,
        commit: MemberCommit<'a, impl Iterator<Item = CommittedPartition<'a>>>,
    ) -> Result<(), Rejection> {
        let epoch = commit.epoch;
        // An admin client, or a consumer with manual assignment.
        if epoch < 0 && self.is_empty() {
            return Ok(());
        }
        let member = self.require_member(commit.member_id)?;
        if let Some(version @ ..9) = commit.version {
            return Err(rejections::commit_version_too_old(self.id(), &member.id, version));
        }
        if epoch == member.epoch {
            return Ok(());
        }
        if epoch > member.epoch {
            return Err(rejections::stale_epoch(self.id(), &member.id, epoch, member.epoch));
        }
        for (topic, _, partition) in commit.partitions {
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
