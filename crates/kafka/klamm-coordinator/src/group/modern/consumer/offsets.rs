//! Validates offset commits and fetches for a consumer group (Kafka's
//! `ConsumerGroup.validateOffsetCommit`, `validateOffsetFetch`).

use klamm_common::Rejection;

use klamm_wire::{ErrorCode, KafkaVersion, StrBytes};

use super::group::ConsumerGroup;
use super::member::ConsumerMember;
use crate::group::offsets::commit::{CommittedPartition, MemberCommit};
use crate::group::rejections;

impl ConsumerGroup {
    /// Validates an offset commit. Since 4.3 a member may commit with an older epoch, for
    /// partitions that it already owned at that epoch (KIP-1251). Before 4.3 it must send its
    /// current epoch.
    pub(crate) fn validate_offset_commit<'a>(
        &self,
        commit: MemberCommit<'a, impl Iterator<Item = CommittedPartition<'a>>>,
        release: KafkaVersion,
    ) -> Result<(), Rejection> {
        let epoch = commit.epoch;
        // An admin client, or a consumer with manual assignment.
        if epoch < 0 && self.is_empty() {
            return Ok(());
        }
        let member = self.require_member(commit.member_id)?;
        if !member.is_classic()
            && let Some(version @ ..9) = commit.version
        {
            return Err(rejections::commit_version_too_old(self.id(), &member.id, version));
        }
        if epoch == member.epoch {
            return Ok(());
        }
        if epoch > member.epoch || release < KafkaVersion::V4_3 {
            return Err(self.stale_epoch(member, epoch));
        }
        for (topic, topic_id, partition) in commit.partitions {
            if member.assignment_epoch(&topic_id, partition).is_none_or(|assigned| epoch < assigned) {
                let epochs = (epoch, member.epoch);
                let rejection =
                    rejections::not_owned_in_epoch(self.id(), &member.id, epochs, (topic, partition));
                return Err(rejection.with_code(stale_epoch_error(member)));
            }
        }
        Ok(())
    }

    fn stale_epoch(&self, member: &ConsumerMember, epoch: i32) -> Rejection {
        rejections::stale_epoch(self.id(), &member.id, epoch, member.epoch)
            .with_code(stale_epoch_error(member))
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
        if epoch == member.epoch { Ok(()) } else { Err(self.stale_epoch(member, epoch)) }
    }
}

/// Returns the error for a member epoch mismatch.
const fn stale_epoch_error(member: &ConsumerMember) -> ErrorCode {
    if member.is_classic() { ErrorCode::IllegalGeneration } else { ErrorCode::StaleMemberEpoch }
}
