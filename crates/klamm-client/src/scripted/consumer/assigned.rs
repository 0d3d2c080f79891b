//! The state of one assigned partition: its position, and whether that position is validated
//! (`SubscriptionState.TopicPartitionState`).

use std::collections::VecDeque;

use klamm_node::{NodeId, Timestamp};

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
pub(super) enum State {
    /// There is no position yet.
    Unset,
    /// Waiting for the earliest or latest offset (a ListOffsets timestamp).
    AwaitReset(i64),
    /// Waiting for a new leader to confirm that the position is still in its log (KIP-320).
    AwaitValidation,
    /// Ready to fetch.
    Fetching,
}

#[derive(Debug, Clone)]
pub(super) struct Assigned {
    pub(super) state: State,
    pub(super) position: Option<Position>,
    /// The buffered records, and the position after them.
    pub(super) fetched: VecDeque<ConsumedRecord>,
    pub(super) behind_fetched: Option<Position>,
    /// The broker that `fetched` came from, and the end offset visible in that response.
    pub(super) fetched_from: (NodeId, i64),
    /// No request is sent for this partition before this time.
    pub(super) retry_at: Timestamp,
    /// Whether a request for this partition is in flight.
    pub(super) asked: bool,
    /// The preferred read replica and its expiry time (KIP-392).
    pub(super) preferred: Option<(NodeId, Timestamp)>,
}

impl Assigned {
    pub(super) const fn new() -> Self {
        Self {
            state: State::Unset,
            position: None,
            fetched: VecDeque::new(),
            behind_fetched: None,
            fetched_from: (NodeId(-1), -1),
            retry_at: Timestamp::ZERO,
            asked: false,
            preferred: None,
        }
    }

    /// Sets the position and discards the buffered records.
    pub(super) fn seek(&mut self, position: Position, state: State) {
        self.position = Some(position);
        self.state = state;
        self.fetched.clear();
        self.behind_fetched = None;
        self.asked = false;
        self.retry_at = Timestamp::ZERO;
    }

    /// Requests a reset to the earliest or latest offset.
    pub(super) fn reset(&mut self, timestamp: i64) {
        self.state = State::AwaitReset(timestamp);
        self.fetched.clear();
        self.behind_fetched = None;
        self.asked = false;
        self.retry_at = Timestamp::ZERO;
    }

    /// Requires validation of the position if the leader in the metadata differs from the one that
    /// it was validated against (`maybeValidatePosition`).
    pub(super) fn saw_leader(&mut self, leader: KnownLeader) {
        if !matches!(self.state, State::Fetching | State::AwaitValidation) || leader.leader.is_none() {
            return;
        }
        let Some(position) = &mut self.position else { return };
        if position.leader == Some(leader) {
            return;
        }
        position.leader = Some(leader);
        self.preferred = None;
        self.asked = false;
        self.retry_at = Timestamp::ZERO;
        self.state = if position.epoch.is_some() && leader.epoch >= 0 {
            State::AwaitValidation
        } else {
            State::Fetching
        };
    }
}
