//! Work that is deferred until an operation's records are committed (Kafka's `DeferredEvent`).
//! [`complete`](super::complete) runs it.

use bytes::Bytes;
use klamm_common::{Rejection, ReplyTo};
use klamm_sorted::SortedMap;
use klamm_wire::StrBytes;
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::messages::delete_groups_response::DeletableGroupResult;
use klamm_wire::messages::offset_commit_response::OffsetCommitResponseTopic;
use klamm_wire::messages::offset_fetch_response::OffsetFetchResponseGroup;
use klamm_wire::messages::{
    ConsumerGroupHeartbeatResponse, JoinGroupResponse, LeaveGroupResponse, OffsetDeleteResponse,
    ShareGroupHeartbeatResponse, StreamsGroupHeartbeatResponse, SyncGroupResponse, TxnOffsetCommitResponse,
};

use super::aggregate::ResponseId;
use super::classic::member::{ParkedRequest, Protocol};
use super::modern::share::delete_offsets_response::PendingDeleteOffsets;
use super::modern::share::pending::{PersisterCallback, PersisterRequests};
use crate::marker::{MarkerOutcome, MarkersId};

/// An action to run once the preceding writes are committed or have failed.
#[derive(Debug, Clone)]
pub(crate) enum DeferredEvent {
    /// No follow-up action.
    Noop,
    /// A JoinGroup created the group. It is removed again if its record cannot be appended.
    NewGroup { group: StrBytes },
    /// The leader's assignment: the group becomes stable and each member receives its own
    /// assignment.
    Sync {
        group: StrBytes,
        /// The generation of the assignment.
        generation: i32,
        /// Assignments by member id.
        assignments: SortedMap<StrBytes, Bytes>,
    },
    /// A static member rejoined with a new member id while the group was stable.
    StaticJoin(Box<StaticJoin>),
    /// A Heartbeat response.
    Heartbeat {
        to: ReplyTo,
        /// `REBALANCE_IN_PROGRESS`, if the member must rejoin.
        rebalancing: Option<Rejection>,
    },
    /// A LeaveGroup response.
    Leave { requester: ParkedRequest, response: LeaveGroupResponse },
    /// A ConsumerGroupHeartbeat response.
    ConsumerHeartbeat { to: ReplyTo, response: Box<ConsumerGroupHeartbeatResponse> },
    /// A ShareGroupHeartbeat response.
    ShareHeartbeat {
        to: ReplyTo,
        response: Box<ShareGroupHeartbeatResponse>,
        group: StrBytes,
        /// The share-partitions to initialize at the share coordinator.
        initialize: Option<PersisterRequests>,
    },
    /// A StreamsGroupHeartbeat response.
    StreamsHeartbeat {
        to: ReplyTo,
        response: Box<StreamsGroupHeartbeatResponse>,
        group: StrBytes,
        /// The internal topics that must be created.
        missing_topics: Vec<CreatableTopic>,
    },
    /// Requests to send to the share coordinator once a change to a share group is committed.
    PersisterCall {
        /// The operation to resume with the results.
        callback: PersisterCallback,
        /// One request per share-partition.
        requests: PersisterRequests,
    },
    /// A DeleteShareGroupOffsets response.
    ShareOffsetsDeleted(PendingDeleteOffsets),
    /// A classic member's JoinGroup to a consumer group.
    MemberJoin(Box<MemberJoin>),
    /// A classic member's SyncGroup to a consumer group.
    MemberSync {
        group: StrBytes,
        member: StrBytes,
        requester: ParkedRequest,
        response: Box<SyncGroupResponse>,
    },
    /// An OffsetCommit response.
    Commit {
        to: ReplyTo,
        /// Topics that the broker rejected before they reached the coordinator.
        rejected: Vec<OffsetCommitResponseTopic>,
        /// The coordinator's results.
        topics: Vec<OffsetCommitResponseTopic>,
    },
    /// A TxnOffsetCommit response.
    TxnCommit { to: ReplyTo, version: i16, response: TxnOffsetCommitResponse },
    /// A transaction marker.
    Marker {
        /// The WriteTxnMarkers request that carried the marker.
        id: MarkersId,
        to: ReplyTo,
        /// The producer and partition. The error is set on completion.
        outcome: MarkerOutcome,
    },
    /// An OffsetDelete response.
    OffsetDelete { to: ReplyTo, response: OffsetDeleteResponse },
    /// One group's entry in an OffsetFetch response.
    Fetch {
        response_id: ResponseId,
        /// The index of the entry in the response.
        slot: usize,
        version: i16,
        group: OffsetFetchResponseGroup,
    },
    /// Some of the entries in a DeleteGroups response.
    Delete {
        response_id: ResponseId,
        /// The entries, each with its index in the response.
        results: Vec<(usize, DeletableGroupResult)>,
    },
}

/// The state needed to respond to a static member's rejoin, or to revert it.
#[derive(Debug, Clone)]
pub(crate) struct StaticJoin {
    pub(crate) group: StrBytes,
    pub(crate) instance_id: StrBytes,
    /// The previous member id.
    pub(crate) old_id: StrBytes,
    /// The new member id.
    pub(crate) new_id: StrBytes,
    pub(crate) old_protocols: Vec<Protocol>,
    pub(crate) old_rebalance_timeout_ms: i32,
    pub(crate) old_session_timeout_ms: i32,
    pub(crate) old_leader: Option<StrBytes>,
}

/// The state needed to complete a classic member's JoinGroup to a consumer group.
#[derive(Debug, Clone)]
pub(crate) struct MemberJoin {
    pub(crate) group: StrBytes,
    pub(crate) requester: ParkedRequest,
    pub(crate) response: JoinGroupResponse,
    /// The member's session timeout, in milliseconds.
    pub(crate) session_timeout_ms: i32,
    /// The member's rebalance timeout, in milliseconds.
    pub(crate) rebalance_timeout_ms: i32,
    /// Whether the join downgraded the group to a classic group.
    pub(crate) downgraded: bool,
}
