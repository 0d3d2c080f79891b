//! Validates offset commits and fetches for a consumer group (Kafka's
//! `ConsumerGroup.validateOffsetCommit`, `validateOffsetFetch`).

use klamm_common::Rejection;
use klamm_wire::messages::{OffsetCommitRequest, TxnOffsetCommitRequest};
use klamm_wire::{ErrorCode, KafkaVersion, StrBytes, Uuid};

use super::group::ConsumerGroup;
use super::member::ConsumerMember;
use crate::group::rejections;

impl ConsumerGroup {
    /// Validates an offset commit. Since 4.3 a member may commit with an older epoch, for
    /// partitions that it already owned at that epoch (KIP-1251). Before 4.3 it must send its
    /// current epoch.
    pub(crate) fn validate_offset_commit(
        &self,
        request: &OffsetCommitRequest,
        version: i16,
        release: KafkaVersion,
        metadata_fits: impl Fn(Option<&StrBytes>) -> bool,
    ) -> Result<(), Rejection> {
        let epoch = request.generation_id_or_member_epoch;
        // An admin client, or a consumer with manual assignment.
        if epoch < 0 && self.is_empty() {
            return Ok(());
        }
        let member = self.require_member(&request.member_id)?;
        if !member.is_classic() && version < 9 {
            return Err(rejections::commit_version_too_old(self.id(), &member.id, version));
        }
        if epoch == member.epoch {
            return Ok(());
        }
        if epoch > member.epoch || release < KafkaVersion::V4_3 {
            return Err(self.stale_epoch(member, epoch));
        }
        for topic in &request.topics {
            for partition in &topic.partitions {
                if metadata_fits(partition.committed_metadata.as_ref()) {
                    self.validate_partition(
                        member,
                        epoch,
                        (&topic.name, topic.topic_id),
                        partition.partition_index,
                    )?;
                }
            }
        }
        Ok(())
    }

    /// Like [`Self::validate_offset_commit`], for a transactional commit. The member id is
    /// optional, because older request versions have no such field.
    pub(crate) fn validate_txn_offset_commit(
        &self,
        request: &TxnOffsetCommitRequest,
        release: KafkaVersion,
        metadata_fits: impl Fn(Option<&StrBytes>) -> bool,
    ) -> Result<(), Rejection> {
        let epoch = request.generation_id_or_member_epoch;
        let has_no_member = request.member_id.is_empty() && request.group_instance_id.is_none();
        if (epoch < 0 && self.is_empty()) || (epoch == -1 && has_no_member) {
            return Ok(());
        }
        let member = self.require_member(&request.member_id)?;
        if epoch == member.epoch {
            return Ok(());
        }
        if epoch > member.epoch || release < KafkaVersion::V4_3 {
            return Err(self.stale_epoch(member, epoch));
        }
        for topic in &request.topics {
            for partition in &topic.partitions {
                if metadata_fits(partition.committed_metadata.as_ref()) {
                    self.validate_partition(
                        member,
                        epoch,
                        (&topic.name, topic.topic_id),
                        partition.partition_index,
                    )?;
                }
            }
        }
        Ok(())
    }

    fn validate_partition(
        &self,
        member: &ConsumerMember,
        epoch: i32,
        (name, topic): (&StrBytes, Uuid),
        partition: i32,
    ) -> Result<(), Rejection> {
        match member.assignment_epoch(&topic, partition) {
            Some(assigned) if epoch >= assigned => Ok(()),
            Some(_) | None => {
                let epochs = (epoch, member.epoch);
                let rejection =
                    rejections::not_owned_in_epoch(self.id(), &member.id, epochs, (name, partition));
                Err(rejection.with_code(stale_epoch_error(member)))
            }
        }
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
