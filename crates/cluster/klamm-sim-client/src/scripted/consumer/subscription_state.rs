//! The state of one assigned partition: its position, and whether that position is validated
//! (`SubscriptionState.TopicPartitionState`).

use std::collections::VecDeque;

use klamm_common::{NodeId, Timestamp};

use crate::scripted::metadata::KnownLeader;
use crate::scripted::op::ConsumedRecord;

/// The next offset to read, with the epochs needed to validate it (`FetchPosition`).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Position {
    pub(super) offset: i64,
    /// The leader epoch of the previous record, if known.
    pub(super) epoch: Option<i32>,
    /// The leader that the position was last validated against.
    pub(super) leader: Option<KnownLeader>,
}

/// The fetch state of a partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum FetchState {
    /// There is no position yet.
    Initializing,
    /// Waiting for the earliest or latest offset (a ListOffsets timestamp).
    AwaitReset(i64),
    /// Waiting for a new leader to confirm that the position is still in its log (KIP-320).
    AwaitValidation,
    /// Ready to fetch.
    Fetching,
}

#[derive(Debug, Clone)]
pub(super) struct TopicPartitionState {
    pub(super) state: FetchState,
    pub(super) position: Option<Position>,
    /// The buffered records, and the position after them.
    pub(super) fetched: VecDeque<ConsumedRecord>,
    pub(super) position_after_fetched: Option<Position>,
    /// The broker that `fetched` came from, and the end offset visible in that response.
    pub(super) fetched_from: (NodeId, i64),
    /// No request is sent for this partition before this time.
    pub(super) retry_at: Timestamp,
    /// Whether a request for this partition is in flight.
    pub(super) in_flight: bool,
    /// The preferred read replica and its expiry time (KIP-392).
    pub(super) preferred: Option<(NodeId, Timestamp)>,
}

impl TopicPartitionState {
    pub(super) const fn new() -> Self {
        Self {
            state: FetchState::Initializing,
            position: None,
            fetched: VecDeque::new(),
            position_after_fetched: None,
            fetched_from: (NodeId(-1), -1),
            retry_at: Timestamp::ZERO,
            in_flight: false,
            preferred: None,
        }
    }

    /// Returns whether a fetch has returned something that no poll has collected yet.
    pub(super) fn is_buffered(&self) -> bool {
        !self.fetched.is_empty() || self.position_after_fetched.is_some()
    }

    /// Sets the position and discards the buffered records.
    pub(super) fn seek(&mut self, position: Position, state: FetchState) {
        self.position = Some(position);
        self.state = state;
        self.fetched.clear();
        self.position_after_fetched = None;
        self.in_flight = false;
        self.retry_at = Timestamp::ZERO;
    }

    /// Requests a reset to the earliest or latest offset.
    pub(super) fn reset(&mut self, timestamp: i64) {
        self.state = FetchState::AwaitReset(timestamp);
        self.fetched.clear();
        self.position_after_fetched = None;
        self.in_flight = false;
        self.retry_at = Timestamp::ZERO;
    }

    /// Requires validation of the position if the leader in the metadata differs from the one that
    /// it was validated against (`maybeValidatePosition`).
    pub(super) fn maybe_validate_position(&mut self, leader: KnownLeader) {
        if !matches!(self.state, FetchState::Fetching | FetchState::AwaitValidation)
            || leader.leader.is_none()
        {
            return;
        }
        let Some(position) = &mut self.position else { return };
        if position.leader == Some(leader) {
            return;
        }
        position.leader = Some(leader);
        self.preferred = None;
        self.in_flight = false;
        self.retry_at = Timestamp::ZERO;
        self.state = if position.epoch.is_some() && leader.epoch >= 0 {
            FetchState::AwaitValidation
        } else {
            FetchState::Fetching
        };
    }
}
