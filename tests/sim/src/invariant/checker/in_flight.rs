//! In-flight requests, with the state that the checker needs when their responses are sent.

use klamm_common::{NodeId, ReplyTo, TopicPartition};
use klamm_sorted::SortedMap;
use klamm_wire::messages::{OffsetFetchRequest, ResponseKind};
use klamm_wire::{Request, StrBytes};
use rustc_hash::FxHashMap;

use super::transactions::Transactions;
use crate::invariant::exemption::Exemption;
use crate::invariant::model::{Entry, Incarnation};
use crate::invariant::report::Report;
use crate::invariant::rules::g01_groups::Member;
use crate::invariant::rules::s19_fencing::FollowerFetch;
use crate::invariant::rules::t09_offsets;

/// The requests that have no response yet.
#[derive(Debug, Clone, Default)]
pub(super) struct InFlightRequests {
    /// A hash map, because it is accessed for every request and response and never iterated in
    /// order.
    pub(super) requests: FxHashMap<(NodeId, ReplyTo), InFlightRequest>,
    /// The metadata offset of each broker's last heartbeat.
    pub(super) heartbeat_offset: SortedMap<NodeId, i64>,
    /// The requests that arrived in this step.
    pub(super) new: Vec<(NodeId, ReplyTo)>,
    pub(super) fetched: Vec<(usize, NodeId, FollowerFetch)>,
}

/// An in-flight request. Keep this type small, because there is one per request.
#[derive(Debug, Clone)]
pub(super) enum InFlightRequest {
    Produce {
        acks: i16,
        batches: Vec<(usize, Entry)>,
    },
    /// A client's Fetch. `committed` is set for `read_committed`.
    Fetch {
        committed: bool,
    },
    DeleteRecords,
    /// A client's ListOffsets request for the latest offsets.
    LatestOffsets,
    /// A broker's request to the controller. `newer` is the epoch of a later incarnation of the
    /// broker, if one existed when the request arrived.
    Broker {
        id: NodeId,
        newer: Option<i64>,
        epoch: i64,
        api_name: &'static str,
    },
    /// A group member's offset commit.
    Commit(Box<InFlightCommit>),
    /// `coordinator` is the leader epoch of the group's `__consumer_offsets` partition on the
    /// broker that received the request.
    Join {
        /// Whether the member joined a consumer group, in which each member has its own epoch.
        is_consumer_group: bool,
        coordinator: i32,
        member: Box<Member>,
    },
    Sync {
        coordinator: i32,
        generation: i32,
        member: Box<Member>,
    },
    /// A consumer group member's heartbeat.
    Heartbeat {
        coordinator: i32,
        group: StrBytes,
        incarnation: Incarnation,
    },
    /// `current` is set if the request reached the current coordinator.
    Transaction {
        request: Box<InFlightTransactionRequest>,
        current: bool,
    },
    /// A Raft request between controllers. The writes that it causes are unrelated to its response.
    Raft,
    Other,
}

impl InFlightRequests {
    /// Discards the requests of a node whose process has exited.
    pub(super) fn remove_node(&mut self, node: NodeId) {
        self.requests.retain(|(of, _), _| *of != node);
    }

    /// Returns the metadata offset of a broker's last heartbeat.
    pub(super) fn heartbeat_offset(&self, broker: NodeId) -> Option<i64> {
        self.heartbeat_offset.get(&broker).copied()
    }
}

/// An in-flight offset commit.
#[derive(Debug, Clone)]
pub(super) struct InFlightCommit {
    pub(super) group: StrBytes,
    pub(super) order: (i32, u64),
    pub(super) offsets: SortedMap<TopicPartition, i64>,
    /// The violation to report if the commit is accepted.
    pub(super) violation_if_accepted: Option<String>,
}

/// An in-flight request that concerns transactions.
#[derive(Debug, Clone)]
pub(super) enum InFlightTransactionRequest {
    /// InitProducerId, which bumps the producer epoch.
    Init,
    /// A producer's AddPartitionsToTxn, which only `transaction.version` 0 and 1 use.
    AddPartitions { id: StrBytes },
    /// EndTxn.
    End { id: StrBytes, commit: bool },
    /// OffsetFetch for a single group.
    Offsets(t09_offsets::PendingOffsetFetch),
}

impl InFlightTransactionRequest {
    /// Classifies a request. Returns `None` if it does not concern transactions.
    pub(super) fn of(request: &Request, transactions: &Transactions) -> Option<Self> {
        match request {
            Request::InitProducerId(request) if request.transactional_id.is_some() => Some(Self::Init),
            Request::AddPartitionsToTxn(request) if request.transactions.is_empty() => {
                Some(Self::AddPartitions { id: request.v3_and_below_transactional_id.0.clone() })
            }
            Request::EndTxn(request) => {
                Some(Self::End { id: request.transactional_id.0.clone(), commit: request.committed })
            }
            Request::OffsetFetch(request) => {
                let group = single_group(request)?;
                Some(Self::Offsets(transactions.offsets.on_offset_fetch(&group, request.require_stable)))
            }
            _ => None,
        }
    }

    /// Returns the key that determines the coordinator, and whether it is a transactional id rather
    /// than a group id.
    pub(super) fn key(&self) -> Option<(&StrBytes, bool)> {
        match self {
            Self::Init => None,
            Self::AddPartitions { id } | Self::End { id, .. } => Some((id, true)),
            Self::Offsets(request) => Some((&request.group, false)),
        }
    }

    /// Checks the response. `current` is set if the coordinator was not stale, and `immediate` if
    /// it responded without waiting for a write.
    pub(super) fn on_response(
        self,
        response: &ResponseKind,
        current: bool,
        immediate: bool,
        transactions: &mut Transactions,
        report: &mut Report,
    ) {
        match (self, response) {
            (Self::Init, ResponseKind::InitProducerId(response)) if response.error_code == 0 => {
                let fence = transactions.fences.entry(response.producer_id.0).or_default();
                *fence = (*fence).max(response.producer_epoch);
            }
            (Self::AddPartitions { id }, ResponseKind::AddPartitionsToTxn(response))
                if immediate && !current =>
            {
                let topics = response.results_by_topic_v3_and_below.iter();
                let mut results = topics.flat_map(|topic| &topic.results_by_partition);
                if results.all(|result| result.partition_error_code == 0) {
                    transactions.exemptions.added_by_stale.insert(id);
                }
            }
            (Self::End { id, commit }, ResponseKind::EndTxn(response)) if response.error_code == 0 => {
                transactions.exemptions.added_by_stale.remove(&id);
                // A coordinator confirms a completion that it loaded, even if it is not committed.
                let is_loaded = immediate && transactions.states.has_appended_completion(&id, commit);
                if current && !transactions.exemptions.lost_logs.contains(&id) {
                    let exemption = is_loaded.then_some(Exemption::UncommittedCompletion);
                    report.check_unless(exemption, |report| {
                        transactions.states.on_end_txn(&id, commit, report)
                    });
                }
            }
            (Self::Offsets(request), ResponseKind::OffsetFetch(response)) if current => {
                let groups = response.groups.iter().filter(|group| group.error_code == 0);
                for topic in groups.flat_map(|group| &group.topics) {
                    for partition_response in topic
                        .partitions
                        .iter()
                        .filter(|partition_response| partition_response.error_code == 0)
                    {
                        let partition =
                            TopicPartition::new(topic.name.0.clone(), partition_response.partition_index);
                        transactions.offsets.check_fetched(
                            &request,
                            &partition,
                            partition_response.committed_offset,
                            report,
                        );
                    }
                }
            }
            _ => {}
        }
    }
}

/// Returns the group of an OffsetFetch request for a single group, with topics given by name.
fn single_group(request: &OffsetFetchRequest) -> Option<StrBytes> {
    match &request.groups[..] {
        [group] => Some(group.group_id.0.clone()),
        _ => None,
    }
}
