//! The groups and offsets of one partition of `__consumer_offsets`, built from its records (Kafka's
//! `GroupCoordinatorShard`).
//!
//! The request handlers of a shard are in the sibling modules. Each takes an
//! [`Env`](super::env::Env), which gives it access to the log and the broker.

use klamm_wire::StrBytes;

use super::classic::group::ClassicGroup;
use super::config::GroupConfig;
use super::groups::{Group, Groups};
use super::offsets::pending::PendingOffsets;
use super::offsets::store::Offsets;
use super::records::Record;

/// The groups and offsets of one partition.
#[derive(Debug, Clone)]
pub(crate) struct Shard {
    /// The partition index, which is part of every timer key.
    pub(super) partition: i32,
    pub(super) groups: Groups,
    pub(super) offsets: Offsets,
    /// The offsets committed in open transactions.
    pub(super) pending: PendingOffsets,
}

impl Shard {
    /// Creates an empty shard.
    pub(crate) fn new(config: &GroupConfig, partition: i32) -> Self {
        Self {
            partition,
            groups: Groups::new(config.initial_group_epoch()),
            offsets: Offsets::default(),
            pending: PendingOffsets::default(),
        }
    }

    /// Creates a simple classic group if an offset is committed for an unknown group, as consumers
    /// with manual assignment do.
    pub(crate) fn ensure_group_exists(&mut self, group: &StrBytes, at_ms: i64) {
        if !self.groups.contains(group) {
            self.groups.insert(Group::Classic(Box::new(ClassicGroup::new(group.clone(), at_ms))));
        }
    }

    /// Applies a record to the shard's state.
    pub(crate) fn replay(&mut self, offset: i64, record: Record) {
        match record {
            Record::Offset { group, topic, partition, value } => {
                match &value {
                    Some(value) => self.ensure_group_exists(&group, value.commit_timestamp),
                    None => self.pending.remove(&group, &topic, partition),
                }
                self.offsets.apply(offset, &group, &topic, partition, value);
            }
            Record::Group { group, value: Some(value) } => {
                self.groups.insert(Group::Classic(Box::new(value.into_group(group))));
            }
            Record::Group { group, value: None } => {
                if self.groups.classic(&group).is_some() {
                    self.groups.remove(&group);
                }
            }
            Record::Consumer { group, record } => self.groups.replay_consumer(&group, record),
            Record::Share { group, record } => self.groups.replay_share(&group, record),
            Record::Streams { group, record } => self.groups.replay_streams(&group, record),
        }
    }
}
