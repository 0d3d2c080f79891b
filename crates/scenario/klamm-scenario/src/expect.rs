//! The expectations that a scenario can check.

use std::time::Duration;

use klamm_common::state::{GroupState, QuorumState};
use klamm_common::{NodeId, TopicPartition};

use crate::event_pattern::EventPattern;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Expectation {
    Partition {
        partition: TopicPartition,
        facts: Vec<PartitionFact>,
    },
    Replica {
        partition: TopicPartition,
        broker: NodeId,
        facts: Vec<ReplicaFact>,
    },
    Log {
        partition: TopicPartition,
        broker: NodeId,
        from: Option<i64>,
        records: Vec<RecordPattern>,
    },
    SameLogs {
        partition: TopicPartition,
        brokers: Vec<NodeId>,
    },
    Result {
        client: String,
        records: Vec<String>,
        error: Option<String>,
        offset: Option<i64>,
        throttle: Option<Duration>,
    },
    Consumed {
        client: String,
        partition: TopicPartition,
        records: Vec<String>,
        error: Option<String>,
    },
    Fate {
        fate: Fate,
        partition: TopicPartition,
        /// If this is empty, any record will do.
        records: Vec<String>,
    },
    Acquired {
        client: String,
        partition: TopicPartition,
        records: Vec<String>,
        deliveries: Option<i16>,
    },
    Load {
        client: String,
        at_least: Option<i64>,
        failed: Option<i64>,
        lost: Option<i64>,
    },
    Broker {
        broker: NodeId,
        facts: Vec<BrokerFact>,
    },
    /// The number of non-internal partitions that a broker leads.
    Leads {
        broker: NodeId,
        count: i64,
    },
    Controller {
        controller: NodeId,
        facts: Vec<ControllerFact>,
    },
    Topic {
        topic: String,
        exists: Option<bool>,
        partitions: Option<i32>,
    },
    /// The minimum number of a topic's committed records.
    Records {
        topic: String,
        at_least: usize,
    },
    Group {
        group: String,
        facts: Vec<GroupFact>,
    },
    Committed {
        group: String,
        partition: TopicPartition,
        offset: Option<i64>,
    },
    Position {
        client: String,
        partition: TopicPartition,
        offset: i64,
    },
    Member {
        client: String,
        facts: Vec<MemberFact>,
    },
    Disconnected {
        client: String,
        times: i64,
    },
    Fired {
        fault: String,
        times: Option<i64>,
    },
    Happened {
        event: EventPattern,
        times: Option<i64>,
    },
    HappenedBefore {
        first: EventPattern,
        second: EventPattern,
    },
    Never {
        event: EventPattern,
    },
}

/// A property of a partition, according to the controller.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum PartitionFact {
    Leader(Option<NodeId>),
    LeaderEpoch(i64),
    PartitionEpoch(i64),
    Isr(Vec<NodeId>),
    Elr(Vec<NodeId>),
    LastKnownLeader(Option<NodeId>),
    Replicas(Vec<NodeId>),
    Adding(Vec<NodeId>),
    Removing(Vec<NodeId>),
    Recovering(bool),
    LogEnd(i64),
    HighWatermark(i64),
    LastStableOffset(i64),
}

/// A property of a replica, according to its broker.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ReplicaFact {
    LogStart(i64),
    LogEnd(i64),
    HighWatermark(i64),
    LastStableOffset(i64),
    LeaderEpoch(i64),
    Epochs(Vec<(i32, i64)>),
    Hosted(bool),
}

/// A property of a broker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum BrokerFact {
    Up(bool),
    Fenced(bool),
    Registered(bool),
    ShuttingDown(bool),
}

/// A property of a controller or of the quorum, according to that controller.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum ControllerFact {
    Up(bool),
    Active(bool),
    State(QuorumState),
    Epoch(i64),
    Leader(Option<NodeId>),
    LogEnd(i64),
    HighWatermark(i64),
}

/// A property of a group.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum GroupFact {
    State(GroupState),
    Generation(i64),
    Members(i64),
    Coordinator(NodeId),
    CaughtUp(bool),
}

/// A property of a group member.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum MemberFact {
    Generation(i64),
    Leads(bool),
    Coordinator(Option<NodeId>),
    Assigned(Vec<TopicPartition>),
}

/// An expected record in a log: its value, and optionally the leader epoch of its batch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RecordPattern {
    pub(crate) value: String,
    pub(crate) epoch: Option<i32>,
}

/// A violation of exactly-once delivery that a record can suffer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Fate {
    Lost,
    Duplicated,
    Skipped { group: String },
    Redelivered { group: String },
}
