//! The periods that members have spent in their groups, in a complete history.

use std::time::Duration;

use klamm_broker::subscription_topics;
use klamm_common::state::{GroupState, GroupType};
use klamm_common::trace::cause::RemovalCause;
use klamm_common::{ConnectionId, GroupEvent, TopicPartition, TraceEvent, TraceKind};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::api::api_of;
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Request, Response, StrBytes};

use crate::{
    Cluster, FaultRef, History, MemberKey, Moment, Outcome, Sent, is_coordinator_error, is_poll_timeout,
};

/// A member's time in its group, from its first request to join until it is removed.
#[derive(Debug, Clone, PartialEq)]
pub struct Membership {
    pub client: StrBytes,
    /// It is empty until the coordinator has generated it.
    pub id: StrBytes,
    /// The latest connection on which it has extended its session.
    pub connection: ConnectionId,
    pub settings: JoinSettings,
    pub topics: SortedSet<StrBytes>,
    /// The first request to join.
    pub joined: Moment,
    /// The latest successful response to such a request.
    pub admitted: Option<Moment>,
    /// The failed requests to join since the last one that succeeded.
    pub failed_joins: Option<FailedJoins>,
    /// Each assignment, with the time at which the member received it.
    pub assignments: Vec<(Moment, Vec<TopicPartition>)>,
    /// The latest request that extends the session.
    pub last_heartbeat: Moment,
    pub heartbeat_outcome: Outcome,
    pub left: Option<Moment>,
    pub leave_reason: Option<LeaveReason>,
    pub removed: Option<Moment>,
}

/// What a request to join shows about its sender.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct JoinSettings {
    pub protocol: GroupType,
    /// Whether it subscribes to topics, unlike a worker of Kafka Connect, for example.
    pub is_consumer: bool,
    /// Whether it leaves its group when it is closed. Static members and Kafka Streams clients let
    /// their sessions expire instead.
    pub leaves: bool,
    pub rebalance_timeout: Duration,
    /// Whether it has sent that timeout. JoinGroup version 0 has only the session timeout.
    pub has_rebalance_timeout: bool,
}

/// The reason that a member has sent when it left (KIP-800).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LeaveReason {
    PollTimeout,
    Other,
}

/// The latest of a member's failed requests to join.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FailedJoins {
    pub api: &'static str,
    /// The error, or `None` if there was no response.
    pub error: Option<ErrorCode>,
    pub fault: Option<FaultRef>,
    pub count: usize,
    /// The group's partition of `__consumer_offsets`, if its ISR was below the minimum.
    pub below_min_isr: Option<TopicPartition>,
}

/// A member that its coordinator has just removed.
#[derive(Debug)]
pub struct RemovedMember {
    pub group: StrBytes,
    pub member: Membership,
    pub cause: RemovalCause,
}

/// The history of a group that a client has tried to join.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Group {
    /// All memberships, in the order in which they started.
    all: Vec<Membership>,
    /// The indexes of those that have not been removed, by member id, oldest first.
    by_id: SortedMap<StrBytes, Vec<usize>>,
    /// The index of the latest one that has been removed, by member id.
    removed: SortedMap<StrBytes, usize>,
    /// The index of the latest one that has started on each connection.
    by_connection: SortedMap<ConnectionId, usize>,
    /// The moments at which rebalances have started since the first member was admitted.
    rebalances: Vec<Moment>,
    /// The request with which a new member was last admitted.
    pub last_arrival: Option<Moment>,
    /// The fault that started the latest rebalance.
    pub rebalance_fault: Option<FaultRef>,
    /// The latest change of the group's state or epoch.
    pub rebalanced: Moment,
    /// The removal of the last member, if none has been admitted since.
    pub emptied: Option<Moment>,
}

impl Membership {
    /// Returns the moment at which the client closed its connection to the coordinator.
    pub fn disconnected(&self, history: &History) -> Option<Moment> {
        history.closed_by_client(self.connection)
    }

    /// Returns the moment at which the member stopped, or the current one.
    pub fn end(&self, history: &History) -> Moment {
        let ends = [self.left, self.removed, self.disconnected(history)];
        ends.into_iter().flatten().min().unwrap_or(history.now)
    }

    /// Returns the assignment at a moment, and when it was received.
    pub fn assignment_at(&self, moment: Moment) -> Option<&(Moment, Vec<TopicPartition>)> {
        self.assignments.iter().rfind(|(at, _)| *at <= moment)
    }

    /// Returns whether the member's latest assignment at a moment has a partition.
    pub fn has_at(&self, partition: &TopicPartition, moment: Moment) -> bool {
        self.assignment_at(moment).is_some_and(|(_, partitions)| partitions.contains(partition))
    }

    pub fn was_assigned(&self, partition: &TopicPartition) -> bool {
        self.assignments.iter().any(|(_, partitions)| partitions.contains(partition))
    }

    /// Returns whether its latest heartbeat has no response, or did not reach the coordinator.
    pub const fn has_failed_heartbeat(&self) -> bool {
        match self.heartbeat_outcome {
            Outcome::NoResponse => true,
            Outcome::Succeeded => false,
            Outcome::Failed(error) => is_coordinator_error(error),
        }
    }

    fn on_failed_join(
        &mut self,
        sent: &Sent,
        error: Option<ErrorCode>,
        below_min_isr: Option<TopicPartition>,
    ) {
        let earlier = self.failed_joins.take().filter(|failed| failed.error == error);
        self.failed_joins = Some(FailedJoins {
            api: api_of(&sent.request).name,
            error,
            fault: sent.fault,
            count: earlier.map_or(0, |failed| failed.count) + 1,
            below_min_isr,
        });
    }
}

impl JoinSettings {
    /// Returns the settings of a request to join, or `None` for any other request.
    fn of(request: &Request) -> Option<Self> {
        let new = |protocol: GroupType, leaves: bool, timeout_ms: i32| Self {
            protocol,
            is_consumer: protocol == GroupType::Consumer,
            leaves,
            rebalance_timeout: Duration::from_millis(timeout_ms.unsigned_abs().into()),
            has_rebalance_timeout: timeout_ms >= 0,
        };
        match request {
            Request::JoinGroup(join) => {
                let is_streams = join.protocols.iter().any(|protocol| &*protocol.name == "stream");
                let leaves = join.group_instance_id.is_none() && !is_streams;
                let has_rebalance_timeout = join.rebalance_timeout_ms >= 0;
                let timeout_ms =
                    if has_rebalance_timeout { join.rebalance_timeout_ms } else { join.session_timeout_ms };
                let is_consumer = &*join.protocol_type == "consumer";
                Some(Self {
                    is_consumer,
                    has_rebalance_timeout,
                    ..new(GroupType::Classic, leaves, timeout_ms)
                })
            }
            Request::ConsumerGroupHeartbeat(join) if join.member_epoch == 0 => {
                Some(new(GroupType::Consumer, join.instance_id.is_none(), join.rebalance_timeout_ms))
            }
            Request::StreamsGroupHeartbeat(join) if join.member_epoch == 0 => {
                Some(new(GroupType::Streams, false, join.rebalance_timeout_ms))
            }
            _ => None,
        }
    }
}

impl Group {
    /// Iterates over the memberships of consumers, in the order in which they started.
    pub fn consumers(&self) -> impl DoubleEndedIterator<Item = &Membership> + Clone {
        self.all.iter().filter(|membership| membership.settings.is_consumer)
    }

    /// Iterates over the members that have been admitted, and not removed.
    pub fn current(&self) -> impl Iterator<Item = &Membership> {
        let present = self.by_id.values().flatten().map(|index| &self.all[*index]);
        present.filter(|membership| membership.admitted.is_some())
    }

    pub fn first_rebalance_since(&self, since: Moment) -> Option<Moment> {
        self.rebalances.get(self.rebalances.partition_point(|at| *at <= since)).copied()
    }

    /// Returns the index of the membership that has an id, or is waiting for one on a connection.
    fn find(&self, id: &StrBytes, connection: ConnectionId) -> Option<usize> {
        if !id.is_empty() {
            return self.by_id.get(id)?.last().copied();
        }
        let index = *self.by_connection.get(&connection)?;
        let Membership { admitted, removed, .. } = self.all[index];
        (admitted.is_none() && removed.is_none()).then_some(index)
    }

    /// Returns the index of the membership that a request to join starts or continues.
    fn join(&mut self, sent: &Sent, id: &StrBytes, settings: JoinSettings) -> usize {
        if let Some(index) = self.find(id, sent.connection).filter(|index| self.all[*index].left.is_none()) {
            self.all[index].settings = settings;
            return index;
        }
        let index = self.all.len();
        self.all.push(Membership {
            client: sent.client.clone(),
            id: StrBytes::default(),
            connection: sent.connection,
            settings,
            topics: subscribed_topics(&sent.request).unwrap_or_default(),
            joined: sent.at,
            admitted: None,
            failed_joins: None,
            assignments: Vec::new(),
            last_heartbeat: sent.at,
            heartbeat_outcome: Outcome::NoResponse,
            left: None,
            leave_reason: None,
            removed: None,
        });
        self.by_connection.insert(sent.connection, index);
        self.set_id(index, id);
        index
    }

    fn set_id(&mut self, index: usize, id: &StrBytes) {
        if !id.is_empty() && self.all[index].id != *id {
            self.by_id.remove(&std::mem::replace(&mut self.all[index].id, id.clone()));
            self.by_id.entry(id.clone()).or_default().push(index);
        }
    }

    /// Records a successful join. It ends the earlier memberships with the same id.
    fn admit(&mut self, index: usize, sent: &Sent, now: Moment) {
        let membership = &mut self.all[index];
        if membership.admitted.replace(now).is_none() {
            self.last_arrival = Some(sent.at);
        }
        membership.last_heartbeat = now;
        self.emptied = None;
        for other in self.by_id.insert(membership.id.clone(), vec![index]).into_iter().flatten() {
            if other != index {
                self.all[other].removed = Some(now);
            }
        }
    }

    /// Ends the oldest membership with an id, and returns its index.
    fn remove(&mut self, id: &StrBytes, now: Moment) -> Option<usize> {
        let indexes = self.by_id.get_mut(id)?;
        let index = indexes.remove(0);
        if indexes.is_empty() {
            self.by_id.remove(id);
        }
        self.all[index].removed = Some(now);
        self.removed.insert(id.clone(), index);
        Some(index)
    }

    /// Continues the membership of a removed member whose later request has succeeded. A new
    /// coordinator has loaded the group without the removal.
    fn restore(&mut self, id: &StrBytes, sent: &Sent) {
        let Some(&index) = self.removed.get(id).filter(|_| !self.by_id.contains_key(id)) else { return };
        let membership = &mut self.all[index];
        if membership.left.is_none() && membership.removed.take_if(|removed| *removed < sent.at).is_some() {
            (membership.connection, membership.last_heartbeat) = (sent.connection, sent.at);
            self.by_id.insert(id.clone(), vec![index]);
            self.emptied = None;
        }
    }
}

/// Returns the topics to which a request subscribes, if it has a subscription.
fn subscribed_topics(request: &Request) -> Option<SortedSet<StrBytes>> {
    match request {
        Request::JoinGroup(join) => {
            let topics = subscription_topics(&mut join.protocols.first()?.metadata.clone())?;
            Some(SortedSet::from_iter(topics))
        }
        Request::ConsumerGroupHeartbeat(heartbeat) => {
            let topics = heartbeat.subscribed_topic_names.as_ref().filter(|topics| !topics.is_empty())?;
            Some(topics.iter().map(|topic| topic.0.clone()).collect())
        }
        _ => None,
    }
}

/// The result of a member's request, according to its response.
struct MemberResponse<'a> {
    outcome: Outcome,
    member_id: Option<&'a StrBytes>,
    has_assignment: bool,
}

impl<'a> MemberResponse<'a> {
    fn of(response: &'a Response) -> Option<Self> {
        let Response::Other(response) = response else { return None };
        let (code, member_id, has_assignment) = match &**response {
            ResponseKind::JoinGroup(join) => (join.error_code, Some(&join.member_id), false),
            ResponseKind::SyncGroup(sync) => (sync.error_code, None, sync.error_code == 0),
            ResponseKind::Heartbeat(heartbeat) => (heartbeat.error_code, None, false),
            ResponseKind::ConsumerGroupHeartbeat(heartbeat) => {
                (heartbeat.error_code, heartbeat.member_id.as_ref(), heartbeat.assignment.is_some())
            }
            ResponseKind::StreamsGroupHeartbeat(heartbeat) => (heartbeat.error_code, None, false),
            _ => return None,
        };
        Some(Self { outcome: Outcome::of(code), member_id, has_assignment })
    }
}

const fn extends_session(request: &Request) -> bool {
    !matches!(request, Request::SyncGroup(_) | Request::OffsetCommit(_))
}

impl History {
    /// Returns a group that a client has tried to join, in a complete history.
    pub fn group(&self, id: &StrBytes) -> Option<&Group> {
        self.groups.get(id)
    }

    /// Iterates over the groups that clients have tried to join, in a complete history.
    pub fn groups(&self) -> impl Iterator<Item = (&StrBytes, &Group)> {
        self.groups.iter()
    }

    /// Records a trace event in a complete history. `fault` is the nearest one among its causes.
    /// Returns the admitted member that the event removes.
    pub fn follow_trace(&mut self, event: &TraceEvent, fault: Option<FaultRef>) -> Option<RemovedMember> {
        self.now.event = event.id.0;
        self.advance(event.at);
        let TraceKind::Group(event) = &event.kind else { return None };
        let (id, member, cause) = match event {
            GroupEvent::GroupState { group, to, .. } => {
                let is_start = GroupState::from_name(to) == Some(GroupState::PreparingRebalance);
                self.on_rebalance(group, is_start, fault);
                return None;
            }
            GroupEvent::GroupEpochBumped { group, .. } => {
                self.on_rebalance(group, true, fault);
                return None;
            }
            GroupEvent::MemberReplaced { group, from, .. } => (group, from, RemovalCause::Other("replaced")),
            GroupEvent::MemberRemoved { group, member, cause } => (group, member, *cause),
            _ => return None,
        };
        let group = self.groups.get_mut(id)?;
        let index = group.remove(member, self.now);
        if matches!(event, GroupEvent::MemberRemoved { .. }) && group.current().next().is_none() {
            group.emptied.get_or_insert(self.now);
        }
        let removed = &group.all[index?];
        removed.admitted.map(|_| RemovedMember { group: id.clone(), member: removed.clone(), cause })
    }

    fn on_rebalance(&mut self, id: &StrBytes, is_start: bool, fault: Option<FaultRef>) {
        let Some(group) = self.groups.get_mut(id).filter(|group| group.last_arrival.is_some()) else {
            return;
        };
        group.rebalanced = self.now;
        if is_start {
            group.rebalance_fault = fault;
            group.rebalances.push(self.now);
        }
    }

    /// Returns the group and the index of the membership that has sent a request.
    fn sender_of(&mut self, sent: &Sent, may_start: bool) -> Option<(&mut Group, usize)> {
        let key = MemberKey::of(&sent.request)?;
        if let Some(settings) = JoinSettings::of(&sent.request).filter(|_| may_start) {
            let group = self.groups.entry(key.group).or_default();
            let index = group.join(sent, &key.id, settings);
            return Some((group, index));
        }
        let group = self.groups.get_mut(&key.group)?;
        let index = group.find(&key.id, sent.connection)?;
        Some((group, index))
    }

    pub(crate) fn start_membership_request(&mut self, sent: &Sent) {
        if let Request::LeaveGroup(leave) = &sent.request
            && let Some(group) = self.groups.get_mut(&leave.group_id.0)
        {
            let leaving = leave.members.iter().map(|member| (&member.member_id, member.reason.as_deref()));
            for (id, reason) in leaving.chain([(&leave.member_id, None)]).filter(|(id, _)| !id.is_empty()) {
                let Some(index) = group.find(id, sent.connection) else { continue };
                group.all[index].left.get_or_insert(sent.at);
                if let Some(reason) = reason.filter(|reason| !reason.is_empty()) {
                    let reason =
                        if is_poll_timeout(reason) { LeaveReason::PollTimeout } else { LeaveReason::Other };
                    group.all[index].leave_reason = Some(reason);
                }
            }
        }
        let Some((group, index)) = self.sender_of(sent, true).filter(|_| extends_session(&sent.request))
        else {
            return;
        };
        let membership = &mut group.all[index];
        membership.connection = sent.connection;
        (membership.last_heartbeat, membership.heartbeat_outcome) = (sent.at, Outcome::NoResponse);
        if let Some(topics) = subscribed_topics(&sent.request) {
            membership.topics = topics;
        }
        if matches!(&sent.request, Request::ConsumerGroupHeartbeat(heartbeat) if heartbeat.member_epoch < 0) {
            membership.left.get_or_insert(sent.at);
        }
    }

    pub(crate) fn end_membership_request(
        &mut self,
        cluster: &dyn Cluster,
        sent: &Sent,
        response: Option<&Response>,
    ) {
        let Some(mut key) = MemberKey::of(&sent.request) else { return };
        let (now, response) = (self.now, response.and_then(MemberResponse::of));
        let outcome = response.as_ref().map_or(Outcome::NoResponse, |response| response.outcome);
        let is_admitted = outcome == Outcome::Succeeded && JoinSettings::of(&sent.request).is_some();
        if let Some(id) =
            response.as_ref().and_then(|response| response.member_id).filter(|id| !id.is_empty())
        {
            key.id = id.clone();
        }
        let assignment = response.filter(|response| response.has_assignment).map(|_| {
            self.members.get(&key).into_iter().flat_map(|member| member.assignment()).cloned().collect()
        });
        if let Some(group) = self.groups.get_mut(&key.group)
            && outcome == Outcome::Succeeded
            && matches!(sent.request, Request::Heartbeat(_) | Request::ConsumerGroupHeartbeat(_))
        {
            group.restore(&key.id, sent);
        }
        // The coordinator can remove a member and admit it again for one request.
        let Some((group, index)) = self.sender_of(sent, is_admitted) else { return };
        group.set_id(index, &key.id);
        if is_admitted {
            group.admit(index, sent, now);
        }
        let membership = &mut group.all[index];
        if extends_session(&sent.request) && outcome != Outcome::NoResponse {
            membership.heartbeat_outcome = outcome;
        }
        let may_assign = matches!(
            sent.request,
            Request::JoinGroup(_) | Request::SyncGroup(_) | Request::ConsumerGroupHeartbeat(_)
        );
        if !may_assign || membership.left.is_some() {
            return;
        }
        match outcome {
            Outcome::Succeeded => {
                let api = api_of(&sent.request).name;
                membership.failed_joins.take_if(|failed| assignment.is_some() || failed.api == api);
            }
            // These are steps of a normal join, or the consumer has stopped waiting.
            Outcome::Failed(ErrorCode::MemberIdRequired | ErrorCode::RebalanceInProgress)
            | Outcome::NoResponse
                if sent.fault.is_none() => {}
            Outcome::NoResponse => membership.on_failed_join(sent, None, None),
            Outcome::Failed(error) => {
                membership.on_failed_join(
                    sent,
                    Some(error),
                    cluster.offsets_partition_below_min_isr(&key.group),
                );
            }
        }
        membership.assignments.extend(assignment.map(|partitions| (now, partitions)));
    }
}
