//! The deletions and downgrades of groups, as `__consumer_offsets` records them.
//!
//! Requests do not show all of these: a timer or a stale coordinator can cause one, and a
//! truncation can undo it.

use bytes::Bytes;
use klamm_wire::internal::Schema as _;
use klamm_wire::internal::offsets::{ConsumerGroupMemberMetadataValue, GroupMetadataValue, GroupRecordKey};
use klamm_wire::record::inspect::DECOMPRESSED_LIMIT;
use klamm_wire::{RecordBatch, StrBytes};

use super::{Entry, LogModel};

/// A change that removes a group's metadata record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum GroupChange {
    /// An empty group was deleted, usually so that one of the other protocol can replace it.
    Deleted,
    /// A consumer group became a classic group with the same members.
    Downgraded { generation: i32 },
}

impl GroupChange {
    /// Returns the group that a batch of `__consumer_offsets` deletes or downgrades, if any.
    pub(crate) fn read(batch: &RecordBatch) -> Option<(StrBytes, Self)> {
        let mut removed = None;
        for record in batch.records(DECOMPRESSED_LIMIT).ok()?.iter().flatten() {
            if removed.is_none() && record.value.is_some() {
                continue;
            }
            let key = GroupRecordKey::decode(&Bytes::copy_from_slice(record.key?)).ok()?;
            match (key, record.value.map(Bytes::copy_from_slice)) {
                (GroupRecordKey::GroupMetadata(key), None) => removed = Some(key.group),
                (GroupRecordKey::ConsumerGroupMetadata(key), None) => removed = Some(key.group_id),
                (GroupRecordKey::GroupMetadata(key), Some(value)) => {
                    let generation = GroupMetadataValue::from_versioned_bytes(&value).ok()?.0.generation;
                    return Some((key.group, Self::Downgraded { generation }));
                }
                (GroupRecordKey::ConsumerGroupMemberMetadata(_), Some(value)) => {
                    let (member, _) = ConsumerGroupMemberMetadataValue::from_versioned_bytes(&value).ok()?;
                    // An upgrade keeps the classic members, and continues from their generation.
                    if member.classic_member_metadata.is_some() {
                        return None;
                    }
                }
                _ => {}
            }
        }
        removed.map(|group| (group, Self::Deleted))
    }
}

/// One of the groups that had the same id. It is 0 until the first deletion.
pub(crate) type Incarnation = usize;

/// The batches that deleted a group, from the logs of all replicas.
#[derive(Debug, Clone, Default)]
pub(crate) struct GroupDeletions(Vec<(StrBytes, Entry)>);

impl GroupDeletions {
    pub(crate) fn push(&mut self, group: StrBytes, batch: Entry) {
        self.0.push((group, batch));
    }

    /// Returns the incarnation of a group at the coordinator that has `log`.
    pub(crate) fn incarnation(&self, group: &StrBytes, log: &LogModel) -> Incarnation {
        let last = self.0.iter().rposition(|(id, batch)| id == group && log.at(batch.base) == Some(batch));
        last.map_or(0, |index| index + 1)
    }
}
