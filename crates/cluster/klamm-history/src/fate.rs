//! Whether a record that a leader appended is still in its partition.

use klamm_common::{NodeId, TopicPartition};
use klamm_log::EpochEntry;

use crate::Nodes;

/// What a leader's log shows about a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Presence {
    Present,
    Missing,
    /// The log is no evidence, for example because retention has deleted the offset.
    Unknown,
}

/// What has become of a record. `E` is what its reader keeps about a loss.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fate<E> {
    Kept,
    Lost(E),
}

impl<E: Copy> Fate<E> {
    /// Returns the fate of a new record. A deposed leader accepts records until it receives the new
    /// metadata, and they are lost from the start.
    pub const fn of_append(is_deposed: bool, loss: E) -> Self {
        if is_deposed { Self::Lost(loss) } else { Self::Kept }
    }

    pub const fn loss(self) -> Option<E> {
        match self {
            Self::Kept => None,
            Self::Lost(loss) => Some(loss),
        }
    }

    pub const fn is_lost(self) -> bool {
        matches!(self, Self::Lost(_))
    }

    /// Applies what a leader's log shows, and returns whether the fate has changed.
    pub const fn update(&mut self, presence: Presence, loss: E) -> bool {
        *self = match (*self, presence) {
            (Self::Kept, Presence::Missing) => Self::Lost(loss),
            // An unclean election can restore records that an earlier leader did not have.
            (Self::Lost(_), Presence::Present) => Self::Kept,
            _ => return false,
        };
        true
    }
}

/// The log of a broker at the time of its election.
#[derive(Debug)]
pub struct ElectedLog {
    end: i64,
    epochs: Vec<EpochEntry>,
}

impl ElectedLog {
    /// Reads the log of a new leader whose epoch starts at `end`, unless it has stopped since.
    pub fn read(nodes: &dyn Nodes, leader: NodeId, at: &TopicPartition, end: i64) -> Option<Self> {
        let log = nodes.broker(leader)?.stored_log_from(&at.topic, at.partition, i64::MAX)?;
        Some(Self { end, epochs: log.epochs })
    }

    /// Returns whether the log has the record that was appended at an offset in a leader epoch.
    pub fn presence(&self, offset: i64, leader_epoch: i32) -> Presence {
        match self.epochs.iter().rfind(|entry| entry.start_offset <= offset) {
            _ if offset >= self.end => Presence::Missing,
            Some(entry) if entry.epoch == leader_epoch => Presence::Present,
            Some(_) => Presence::Missing,
            None => Presence::Unknown,
        }
    }
}
