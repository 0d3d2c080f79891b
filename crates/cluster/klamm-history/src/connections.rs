//! A client's connection, and its latest requests.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use klamm_common::{NodeId, Timestamp};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::{ApiKey, Request, StrBytes};

use crate::commits::Commits;
use crate::event::ClientRequest;
use crate::reasons::PendingRejections;
use crate::requests::Sent;
use crate::setbacks::{Setback, Setbacks, Wait};
use crate::writes::Writes;
use crate::{Host, Identity, MemberKey, Moment, PartitionId, Sequence, copy};

/// The maximum number of requests queued on one connection. The driver stops reading long before
/// this limit. If it does not, the connection is closed.
pub const MAX_QUEUED: usize = 4096;

/// The number of finished requests that a connection keeps. A closed one keeps as many pending
/// ones.
const REQUESTS_KEPT: usize = 16;

/// `FindCoordinatorRequest.CoordinatorType.TRANSACTION`.
const TRANSACTION_KEY_TYPE: i8 = 1;

/// The side that closed a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ClosedBy {
    Client,
    Broker,
}

/// The end of a connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Close {
    pub by: ClosedBy,
    pub at: Moment,
    /// Whether a request had no response, so that the client may have given up on it.
    pub had_pending_request: bool,
}

/// The use that a consumer makes of a connection, from the least to the most specific.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ConsumerUse {
    /// Requests that clients without a group send too.
    Broker,
    /// The requests of a classic or consumer group.
    Coordinator,
}

impl ConsumerUse {
    /// Returns the use that a request shows, or `None` if producers send it too.
    pub const fn of(api: ApiKey) -> Option<Self> {
        match api {
            ApiKey::Fetch | ApiKey::FindCoordinator => Some(Self::Broker),
            ApiKey::JoinGroup
            | ApiKey::SyncGroup
            | ApiKey::Heartbeat
            | ApiKey::ConsumerGroupHeartbeat
            | ApiKey::LeaveGroup
            | ApiKey::OffsetCommit
            | ApiKey::OffsetFetch => Some(Self::Coordinator),
            _ => None,
        }
    }
}

/// A request that expects a response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SentRequest {
    pub api: ApiKey,
    pub correlation_id: i32,
    pub sent: Moment,
    /// The time for which its client expects the broker to delay it. It is [`Duration::MAX`] for a
    /// request that waits for the other members of a group.
    pub max_wait: Duration,
    /// Whether it was sent while a request with a `max_wait` was pending.
    pub is_behind_wait: bool,
    /// The time at which its response reached the client.
    pub responded: Option<Timestamp>,
}

/// A request that has just got its response.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Finished {
    pub(crate) api: ApiKey,
    pub(crate) sent: Sequence,
}

/// A client's connection to a broker.
#[derive(Debug, Clone, PartialEq)]
pub struct Connection {
    pub broker: NodeId,
    /// The `client.id` is that of the latest request.
    pub identity: Identity,
    pub closed: Option<Close>,
    /// The time of its first request.
    pub first_request: Option<Timestamp>,
    pub consumer_use: Option<ConsumerUse>,
    /// Whether it has had a Fetch or ShareFetch request.
    pub has_fetched: bool,
    /// Whether its latest Fetch request has the isolation level `read_committed`.
    pub reads_committed: bool,
    /// Whether it has had a member's request, even one that still lacked its member id.
    pub has_member: bool,
    /// The latest request of each member that has used it.
    pub members: SortedMap<MemberKey, Moment>,
    /// The reason for the latest request that its broker did not complete immediately.
    pub wait: Option<Wait>,
    /// The latest transactional id that its requests have named.
    pub transactional_id: Option<StrBytes>,
    /// The version of its latest ApiVersions request.
    pub handshake_version: Option<i16>,
    /// The requests that have not ended, and the end of the latest fetch, in a complete history.
    pub(crate) in_flight: VecDeque<Arc<Sent>>,
    pub(crate) fetch_ended: Moment,
    /// The latest requests, oldest first.
    latest: VecDeque<SentRequest>,
    /// The number of them that are no longer pending.
    finished: usize,
    pub(crate) writes: Writes,
    pub(crate) commits: Commits,
    pub(crate) setbacks: Setbacks,
    pub(crate) rejections: PendingRejections,
    /// The latest request with a `max_wait`.
    last_wait: Sequence,
    /// Whether its client keeps the positions of the partitions that an eager rebalance returns to
    /// it. kafka-python does, and so sends no OffsetFetch for them.
    pub(crate) keeps_positions: bool,
    /// The session timeout of its latest JoinGroup request, which can precede the member id.
    pub(crate) session_timeout: Option<Duration>,
    /// The groups that its requests have named. More than two would add no evidence.
    pub(crate) groups: SortedSet<StrBytes>,
    /// The senders of the pending requests whose responses may have an assignment.
    pub(crate) awaited_assignments: SortedMap<Sequence, MemberKey>,
    /// The partitions of its fetch session (KIP-227).
    pub(crate) session: SortedSet<PartitionId>,
}

impl Connection {
    pub(crate) fn new(broker: NodeId, host: Host) -> Self {
        Self {
            broker,
            identity: Identity { client_id: StrBytes::default(), host },
            closed: None,
            first_request: None,
            consumer_use: None,
            has_fetched: false,
            reads_committed: false,
            has_member: false,
            members: SortedMap::new(),
            wait: None,
            transactional_id: None,
            handshake_version: None,
            in_flight: VecDeque::new(),
            fetch_ended: Moment::default(),
            latest: VecDeque::new(),
            finished: 0,
            writes: Writes::default(),
            commits: Commits::default(),
            setbacks: Setbacks::default(),
            rejections: PendingRejections::default(),
            last_wait: 0,
            keeps_positions: false,
            session_timeout: None,
            groups: SortedSet::new(),
            awaited_assignments: SortedMap::new(),
            session: SortedSet::new(),
        }
    }

    #[inline]
    pub(crate) fn on_request(&mut self, request: &ClientRequest, now: Moment) {
        self.first_request.get_or_insert(now.time);
        self.consumer_use = self.consumer_use.max(ConsumerUse::of(request.api_key));

        let millis = |wait_ms: i32| Duration::from_millis(u64::try_from(wait_ms).unwrap_or(0));
        let mut max_wait = Duration::ZERO;
        match &request.request {
            Request::Produce(produce) if produce.acks == 0 => return,
            Request::JoinGroup(_) | Request::SyncGroup(_) => max_wait = Duration::MAX,
            Request::Fetch(fetch) => {
                (self.has_fetched, max_wait) = (true, millis(fetch.max_wait_ms));
                self.reads_committed = fetch.isolation_level != 0;
            }
            Request::ShareFetch(fetch) => (self.has_fetched, max_wait) = (true, millis(fetch.max_wait_ms)),
            Request::FindCoordinator(find) if find.key_type == TRANSACTION_KEY_TYPE => {
                self.set_transactional_id(find.coordinator_keys.first().unwrap_or(&find.key));
            }
            Request::InitProducerId(init) => {
                init.transactional_id.iter().for_each(|id| self.set_transactional_id(id));
            }
            Request::EndTxn(end) => self.set_transactional_id(&end.transactional_id),
            Request::ApiVersions(versions) => {
                self.handshake_version = Some(request.api_version);
                self.keeps_positions = &*versions.client_software_name == "kafka-python";
            }
            _ => {}
        }
        let is_behind_wait =
            self.latest.get(self.finished).is_some_and(|oldest| oldest.sent.sequence <= self.last_wait);
        if !max_wait.is_zero() {
            self.last_wait = now.sequence;
        }
        // A fault may have dropped every response.
        if self.latest.len() == MAX_QUEUED + REQUESTS_KEPT {
            self.drop_oldest_request();
        }
        self.latest.push_back(SentRequest {
            api: request.api_key,
            correlation_id: request.correlation_id,
            sent: now,
            max_wait,
            is_behind_wait,
            responded: None,
        });
    }

    fn set_transactional_id(&mut self, id: &StrBytes) {
        if self.transactional_id.as_ref() != Some(id) {
            self.transactional_id = Some(copy(id));
        }
    }

    /// Iterates over the requests that may still get a response, oldest first.
    pub fn pending(&self) -> impl Iterator<Item = &SentRequest> {
        self.latest.range(self.finished..)
    }

    /// Iterates over the latest requests that are no longer pending, oldest first.
    pub fn finished(&self) -> impl DoubleEndedIterator<Item = &SentRequest> {
        self.latest.range(..self.finished)
    }

    /// Returns the reasons for which its latest requests were delayed or rejected, oldest first.
    pub fn setbacks(&self) -> &[Setback] {
        &self.setbacks.0
    }

    /// Returns whether a consumer of a group may be using it.
    pub fn may_serve(&self, group: &StrBytes) -> bool {
        let is_of_consumer = self.consumer_use.is_some() || self.has_fetched || self.has_member;
        is_of_consumer && self.only_group().is_none_or(|own| own == group)
    }

    /// Returns the group that its requests have named, unless they have named several.
    pub fn only_group(&self) -> Option<&StrBytes> {
        self.groups.iter().next().filter(|_| self.groups.len() == 1)
    }

    /// Finishes a request, and the earlier ones, whose responses a fault has dropped.
    #[inline]
    pub(crate) fn finish(&mut self, correlation_id: i32, at: Timestamp) -> Option<Finished> {
        let mut index = self.finished;
        while self.latest.get(index)?.correlation_id != correlation_id {
            index += 1;
        }
        let request = &mut self.latest[index];
        request.responded = Some(at);
        let finished = Finished { api: request.api, sent: request.sent.sequence };
        self.finished = index + 1;
        while self.finished > REQUESTS_KEPT {
            self.drop_oldest_request();
        }
        Some(finished)
    }

    #[inline]
    fn drop_oldest_request(&mut self) {
        self.finished = self.finished.saturating_sub(1);
        if let Some(SentRequest { responded: None, sent, .. }) = self.latest.pop_front() {
            self.awaited_assignments.remove(&sent.sequence);
        }
    }

    pub(crate) fn close(&mut self, close: Close) {
        self.closed = Some(close);
        self.latest.truncate(self.finished + REQUESTS_KEPT);
        self.latest.shrink_to_fit();
        self.awaited_assignments.clear();
        self.session.clear();
        self.rejections = PendingRejections::default();
    }

    /// Iterates over the first groups that its requests have named.
    pub fn groups(&self) -> impl Iterator<Item = &StrBytes> {
        self.groups.iter()
    }

    pub(crate) fn add_group(&mut self, group: &StrBytes) {
        if !group.is_empty() && self.groups.len() < 2 && !self.groups.contains(group) {
            self.groups.insert(copy(group));
        }
    }
}
