//! Group operations that are waiting for the share coordinator.
//!
//! The broker holds these while its requests are in flight and returns them with the results, which
//! are handled elsewhere.

use klamm_common::{Ctx, Rejection};
use klamm_wire::messages::GroupId;
use klamm_wire::messages::delete_groups_response::DeletableGroupResult;
use klamm_wire::messages::describe_share_group_offsets_response::{
    DescribeShareGroupOffsetsResponseGroup as GroupOffsets,
    DescribeShareGroupOffsetsResponseTopic as TopicOffsets,
};
use klamm_wire::{ErrorCode, StrBytes};

use super::alter_offsets_response::PendingAlterOffsets;
use super::delete_offsets_response::PendingDeleteOffsets;
use crate::group::aggregate::{ResponseAggregator, ResponseId};
use crate::share_coordinator::key::SharePartitionKey;
use crate::share_coordinator::request::{ShareStateRequest, ShareStateResult};

/// Requests to the share coordinator, one per share-partition.
pub type PersisterRequests = Vec<(SharePartitionKey, ShareStateRequest)>;
/// The share coordinator's results, one per share-partition.
pub type PersisterResults = Vec<(SharePartitionKey, ShareStateResult)>;

/// An opaque handle for the operation to resume. The broker returns it with the share coordinator's
/// results.
#[derive(Debug, Clone)]
pub struct PersisterCallback(pub(crate) PersisterOperation);

/// The operation behind a [`PersisterCallback`].
#[derive(Debug, Clone)]
pub(crate) enum PersisterOperation {
    /// Initializes the state of a group's subscribed partitions.
    Initialize(StrBytes),
    /// Deletes the state of a group that is being deleted.
    Delete(PendingGroupDeletion),
    /// Reads a group's start offsets.
    DescribeOffsets(PendingDescribeOffsets),
    /// Resets a group's start offsets.
    AlterOffsets(PendingAlterOffsets),
    /// Deletes a group's state for some topics.
    DeleteOffsets(PendingDeleteOffsets),
}

impl PersisterOperation {
    /// Returns the group id.
    pub(crate) const fn group(&self) -> &StrBytes {
        match self {
            Self::Initialize(group) => group,
            Self::Delete(deletion) => &deletion.group,
            Self::DescribeOffsets(pending) => &pending.group,
            Self::AlterOffsets(alteration) => &alteration.group,
            Self::DeleteOffsets(deletion) => &deletion.group,
        }
    }

    /// Fails the client's request, because the share coordinator was not called or this broker can
    /// no longer handle its results.
    pub(crate) fn fail(self, aggregator: &mut ResponseAggregator, ctx: &mut Ctx<'_>, error: &Rejection) {
        match self {
            // The next heartbeat of a member retries.
            Self::Initialize(_) => {}
            Self::Delete(deletion) => deletion.fail(aggregator, ctx, error),
            Self::DescribeOffsets(pending) => {
                let (response_id, slot) = (pending.response_id, pending.slot);
                let error = aggregator.reject(ctx, response_id, error);
                aggregator.set_share_offsets_result(ctx, response_id, slot, pending.error_result(error));
            }
            Self::AlterOffsets(alteration) => alteration.fail(ctx, error),
            Self::DeleteOffsets(deletion) => deletion.failed(ctx, error),
        }
    }
}

/// A share group's pending entry in a DeleteGroups response.
#[derive(Debug, Clone)]
pub(crate) struct PendingGroupDeletion {
    pub(crate) group: StrBytes,
    pub(super) response_id: ResponseId,
    /// The index of the entry in the response.
    pub(super) slot: usize,
}

impl PendingGroupDeletion {
    /// Sets the entry of a group that could not be deleted.
    pub(crate) fn fail(self, aggregator: &mut ResponseAggregator, ctx: &mut Ctx<'_>, rejection: &Rejection) {
        let result = DeletableGroupResult::default()
            .with_group_id(GroupId::from(self.group))
            .with_error_code(aggregator.reject(ctx, self.response_id, rejection).code());
        aggregator.set_delete_result(ctx, self.response_id, self.slot, result);
    }
}

/// A group's pending entry in a DescribeShareGroupOffsets response.
#[derive(Debug, Clone)]
pub struct PendingDescribeOffsets {
    pub(crate) group: StrBytes,
    pub(crate) response_id: ResponseId,
    /// The index of the entry in the response.
    pub(crate) slot: usize,
    /// The results for topics that do not exist.
    pub(crate) unknown: Vec<TopicOffsets>,
}

impl PendingDescribeOffsets {
    /// Returns the entry for a group whose offsets could not be read.
    pub(crate) fn error_result(self, error: ErrorCode) -> GroupOffsets {
        GroupOffsets::default().with_group_id(GroupId::from(self.group)).with_error_code(error.code())
    }
}

/// Returns the error message of a rejection, or Kafka's default for its code if it has none.
pub(super) fn message_or_default(rejection: &Rejection) -> Option<StrBytes> {
    rejection.message().or_else(|| rejection.code.message().map(StrBytes::from_static_str))
}
