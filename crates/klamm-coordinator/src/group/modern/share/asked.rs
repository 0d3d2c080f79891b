//! Group operations that are waiting for the share coordinator.
//!
//! The broker holds these while its requests are in flight and returns them with the results, which
//! are handled elsewhere.

use klamm_node::Ctx;
use klamm_wire::messages::GroupId;
use klamm_wire::messages::delete_groups_response::DeletableGroupResult;
use klamm_wire::messages::describe_share_group_offsets_response::{
    DescribeShareGroupOffsetsResponseGroup as GroupOffsets,
    DescribeShareGroupOffsetsResponseTopic as TopicOffsets,
};
use klamm_wire::{ErrorCode, StrBytes};

use super::alteration::OffsetsAlteration;
use super::deletion::OffsetsDeletion;
use crate::group::gather::{GatherId, Gathers};
use crate::share_coordinator::ask::{Answer, Ask};
use crate::share_coordinator::key::SharePartitionKey;

/// Requests to the share coordinator, one per share-partition.
pub type Asks = Vec<(SharePartitionKey, Ask)>;
/// The share coordinator's results, one per share-partition.
pub type Answers = Vec<(SharePartitionKey, Answer)>;

/// An opaque handle for the operation to resume. The broker returns it with the share coordinator's
/// results.
#[derive(Debug, Clone)]
pub struct ShareAsked(pub(crate) AskedFor);

/// The operation behind a [`PersisterCallback`].
#[derive(Debug, Clone)]
pub(crate) enum AskedFor {
    /// Initializes the state of a group's subscribed partitions.
    Initialize(StrBytes),
    /// Deletes the state of a group that is being deleted.
    Delete(ShareDeletion),
    /// Reads a group's start offsets.
    Offsets(OffsetsAsked),
    /// Resets a group's start offsets.
    Alter(OffsetsAlteration),
    /// Deletes a group's state for some topics.
    DeleteOffsets(OffsetsDeletion),
}

impl AskedFor {
    /// Returns the group id.
    pub(crate) const fn group(&self) -> &StrBytes {
        match self {
            Self::Initialize(group) => group,
            Self::Delete(deletion) => &deletion.group,
            Self::Offsets(asked) => &asked.group,
            Self::Alter(alteration) => &alteration.group,
            Self::DeleteOffsets(deletion) => &deletion.group,
        }
    }

    /// Fails the client's request, because the share coordinator was not called or this broker can
    /// no longer handle its results.
    pub(crate) fn refused(self, gathers: &mut Gathers, ctx: &mut Ctx<'_>, error: ErrorCode) {
        match self {
            // The next heartbeat of a member retries.
            Self::Initialize(_) => {}
            Self::Delete(deletion) => {
                let (gather, slot, result) = deletion.refused(error);
                gathers.deleted(ctx, gather, slot, result);
            }
            Self::Offsets(asked) => {
                let (gather, slot) = (asked.gather, asked.slot);
                gathers.share_offsets_described(ctx, gather, slot, asked.refused(error));
            }
            Self::Alter(alteration) => alteration.refused(ctx, error),
            Self::DeleteOffsets(deletion) => deletion.refused(ctx, error),
        }
    }
}

/// A share group's pending entry in a DeleteGroups response.
#[derive(Debug, Clone)]
pub(crate) struct ShareDeletion {
    pub(crate) group: StrBytes,
    pub(super) gather: GatherId,
    /// The index of the entry in the response.
    pub(super) slot: usize,
}

impl ShareDeletion {
    /// Returns the entry for a group that could not be deleted.
    pub(crate) fn refused(self, error: ErrorCode) -> (GatherId, usize, DeletableGroupResult) {
        let result = DeletableGroupResult::default()
            .with_group_id(GroupId::from(self.group))
            .with_error_code(error.code());
        (self.gather, self.slot, result)
    }
}

/// A group's pending entry in a DescribeShareGroupOffsets response.
#[derive(Debug, Clone)]
pub struct OffsetsAsked {
    pub(crate) group: StrBytes,
    pub(crate) gather: GatherId,
    /// The index of the entry in the response.
    pub(crate) slot: usize,
    /// The results for topics that do not exist.
    pub(crate) unknown: Vec<TopicOffsets>,
}

impl OffsetsAsked {
    /// Returns the entry for a group whose offsets could not be read.
    pub(crate) fn refused(self, error: ErrorCode) -> GroupOffsets {
        GroupOffsets::default().with_group_id(GroupId::from(self.group)).with_error_code(error.code())
    }
}
