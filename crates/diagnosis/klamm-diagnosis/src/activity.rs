//! What the clients did with the partition of a finding. It has no keys, values or headers.

use std::io::Read;
use std::time::Duration;

use klamm_common::{EventId, NodeId, TopicPartition};
pub use klamm_history::Moment;
use klamm_sorted::DynSort as _;
use klamm_wire::StrBytes;
use klamm_world::recording::RecordingError;

pub use crate::consumers::Interference;
use crate::observer::Observer;
pub use crate::volume::{Consumption, PendingRecord, Production};
use crate::{Analysis, Finding};

/// The findings of a recording, and the operations of its clients.
#[derive(Debug)]
pub struct Activity {
    pub analysis: Analysis,
    observer: Observer,
}

/// An operation of a client.
#[derive(Debug, Clone)]
pub struct Operation {
    pub at: Moment,
    pub client: StrBytes,
    pub action: Action,
    /// The ids of the faults that affected its requests, in order.
    pub faults: Vec<u32>,
}

/// The kind of an operation. The consumer is whichever member of the group has the partition.
#[derive(Debug, Clone)]
pub enum Action {
    Send(SentRecord),
    /// The consumer starts on the partition.
    Resume,
    /// The consumer applies `auto.offset.reset`.
    Reset,
    /// The consumer receives records.
    Receive,
    Seek(i64),
    Commit {
        offset: i64,
        /// Whether the offset follows the last record that the consumer has received.
        is_position: bool,
        /// Whether the consumer commits, as opposed to an admin client.
        by_consumer: bool,
        is_accepted: bool,
    },
    /// The consumer loses the partition.
    End(Ending),
}

/// What a consumer or its group did, so that the consumer lost the partition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ending {
    /// It leaves its group.
    Leave,
    /// It disconnects, and its session has to expire first.
    Disconnect,
    /// It disconnects, and the next consumer has the same `group.instance.id`.
    Replace,
    /// It has no session, and is started again.
    Restart,
    /// It does not poll for `max.poll.interval.ms`.
    Stall,
    /// It sends nothing for `session.timeout.ms`.
    Freeze,
    /// It does not take part in a rebalance.
    MissRebalance,
    /// It keeps running, and is evicted because of a fault.
    Evicted,
    /// Another member joins the group.
    OtherMemberJoins,
    /// The group rebalances for another reason.
    Rebalance {
        /// Whether that reason may be a fault.
        may_be_injected: bool,
    },
}

/// A record, with all attempts to write it.
#[derive(Debug, Clone)]
pub struct SentRecord {
    pub acks: i16,
    pub is_idempotent: bool,
    /// Whether the client library retried.
    pub was_retried: bool,
    /// The time at which it was sent again as a new record.
    pub resent: Option<Moment>,
    pub acknowledged: Option<Moment>,
    /// The time after which the broker returned `REQUEST_TIMED_OUT`.
    pub broker_timeout: Option<Duration>,
    /// The time after which the client stopped waiting for a response.
    pub client_timeout: Option<Duration>,
    /// The broker that received it, if that may not have been the leader.
    pub stale_broker: Option<NodeId>,
    /// The size of its batch in bytes, if that was not written.
    pub unwritten_size: Option<i32>,
    /// The age of its timestamp.
    pub age: Duration,
    /// The offset of its first copy that is not lost.
    pub offset: Option<i64>,
    /// Whether it is the finding's first record.
    pub is_affected: bool,
}

impl Activity {
    /// Replays a recording, as [`analyze_since`](crate::analyze_since) does.
    ///
    /// # Errors
    ///
    /// See [`analyze`](crate::analyze).
    pub fn replay(recording: impl Read, since: EventId) -> Result<Self, RecordingError> {
        let mut observer = Observer::new(since);
        Ok(Self { analysis: crate::replay_with(recording, &mut observer)?, observer })
    }

    /// Returns the operations of all producers and of the finding's group, in order.
    pub fn operations(&self, finding: &Finding, partition: &TopicPartition) -> Vec<Operation> {
        let Observer { model, producers, consumers, .. } = &self.observer;
        let mut operations = producers.operations(model, finding, partition);
        operations.extend(consumers.operations(model, finding, partition));
        operations.dyn_sort_by_key(|operation| operation.at);
        operations
    }

    /// Returns what each group or standalone consumer has received from each partition.
    pub fn consumption(&self) -> Vec<Consumption> {
        let Observer { model, consumers, .. } = &self.observer;
        consumers.reads(model).iter().map(|read| Consumption::of(model, read)).collect()
    }

    /// Returns what each producer has written.
    pub fn production(&self) -> Vec<Production> {
        Production::of(&self.observer.model, self.observer.producers.attempts())
    }

    /// Returns what has kept the latest commit of a group's consumers from being its committed
    /// offset, unless that was their own doing.
    pub fn interference(&self, group: &StrBytes, partition: &TopicPartition) -> Option<Interference> {
        self.observer.consumers.interference(&self.observer.model, group, partition)
    }

    /// Returns `true` if the finding's group was seen to use `auto.offset.reset=latest`.
    pub fn resets_to_latest(&self, finding: &Finding, partition: &TopicPartition) -> bool {
        self.observer.consumers.resets_to_latest(&self.observer.model, finding, partition)
    }
}
