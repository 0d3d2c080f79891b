//! The members that each group has had, and its rebalances, in a complete history.

use klamm_broker::subscription_topics;
use klamm_common::state::GroupState;
use klamm_common::trace::cause::RemovalCause;
use klamm_common::{ConnectionId, GroupEvent, TraceEvent, TraceKind};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::messages::ResponseKind;
use klamm_wire::{Request, Response, StrBytes};

use crate::member_table::{MemberNumber, MemberTable};
use crate::members::is_join;
use crate::{FaultRef, History, Member, MemberKey, Moment, Outcome, Sent};

/// A member that its coordinator has just removed.
#[derive(Debug)]
pub struct RemovedMember {
    pub group: StrBytes,
    pub member: Member,
    pub cause: RemovalCause,
}

/// The history of a group that a client has tried to join.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Group {
    /// The members that have tried to join, in the order of their first attempts.
    all: Vec<MemberNumber>,
    /// Those that have not been removed, by member id, oldest first.
    by_id: SortedMap<StrBytes, Vec<MemberNumber>>,
    /// The latest one that has started on each connection.
    by_connection: SortedMap<ConnectionId, MemberNumber>,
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

impl Group {
    /// Iterates over the members that are consumers, in the order in which they tried to join.
    pub fn consumers<'a>(
        &'a self,
        history: &'a History,
    ) -> impl DoubleEndedIterator<Item = &'a Member> + Clone {
        self.all.iter().map(|number| &history.members[*number]).filter(|member| member.is_consumer)
    }

    /// Iterates over the members that have been admitted, and not removed.
    pub fn current<'a>(&'a self, history: &'a History) -> impl Iterator<Item = &'a Member> {
        let present = self.by_id.values().flatten().map(|number| &history.members[*number]);
        present.filter(|member| member.admitted.is_some())
    }

    pub fn first_rebalance_since(&self, since: Moment) -> Option<Moment> {
        self.rebalances.get(self.rebalances.partition_point(|at| *at <= since)).copied()
    }

    /// Returns the member that has an id, or is waiting for one on a connection.
    fn find(&self, members: &MemberTable, id: &StrBytes, connection: ConnectionId) -> Option<MemberNumber> {
        if !id.is_empty() {
            return self.by_id.get(id)?.last().copied();
        }
        let number = *self.by_connection.get(&connection)?;
        let Member { admitted, removed, .. } = members[number];
        (admitted.is_none() && removed.is_none()).then_some(number)
    }

    /// Records a successful join. It ends the earlier members with the same id.
    fn admit(&mut self, members: &mut MemberTable, number: MemberNumber, sent: &Sent, now: Moment) {
        let member = &mut members[number];
        if member.admitted.replace(now).is_none() {
            self.last_arrival = Some(sent.at);
        }
        member.last_heartbeat = now;
        self.emptied = None;
        for other in self.by_id.insert(member.id.clone(), vec![number]).into_iter().flatten() {
            if other != number {
                members[other].removed = Some(now);
            }
        }
    }

    /// Takes the oldest member with an id out of the group.
    fn remove(&mut self, id: &StrBytes) -> Option<MemberNumber> {
        let numbers = self.by_id.get_mut(id)?;
        let number = numbers.remove(0);
        if numbers.is_empty() {
            self.by_id.remove(id);
        }
        Some(number)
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
        let number = self.groups.get_mut(id)?.remove(member);
        if let Some(number) = number {
            self.members[number].removed = Some(self.now);
        }
        if matches!(event, GroupEvent::MemberRemoved { .. }) && self.group(id)?.current(self).next().is_none()
        {
            self.groups.get_mut(id)?.emptied.get_or_insert(self.now);
        }
        let removed = &self.members[number?];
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

    /// Returns the member of a group that has sent a request.
    fn sender_of(&self, key: &MemberKey, connection: ConnectionId) -> Option<MemberNumber> {
        self.groups.get(&key.group)?.find(&self.members, &key.id, connection)
    }

    /// Returns the member that a request to join starts or continues.
    fn join(&mut self, key: &MemberKey, sent: &Sent) -> Option<MemberNumber> {
        let present = self.sender_of(key, sent.connection);
        if let Some(number) = present.filter(|number| self.members[*number].left.is_none()) {
            return Some(number);
        }
        self.renew_member(key, sent.at);
        let number = match self.members.number(key) {
            Some(number) => number,
            None => {
                let connection = self.connections.get(&sent.connection)?;
                self.members.add(&key.group, Member::new(&key.id, sent.connection, connection, sent.at))
            }
        };
        let member = &mut self.members[number];
        member.on_request(&sent.request, sent.at);
        member.joined = sent.at;
        member.topics = subscribed_topics(&sent.request).unwrap_or_default();
        let group = self.groups.entry(key.group.clone()).or_default();
        group.all.push(number);
        group.by_connection.insert(sent.connection, number);
        if !key.id.is_empty() {
            group.by_id.entry(key.id.clone()).or_default().push(number);
        }
        Some(number)
    }

    /// Gives the member that has joined without an id on a connection the id that its coordinator
    /// has generated.
    pub(crate) fn name_member(&mut self, key: &MemberKey, connection: ConnectionId) -> Option<()> {
        let group = self.groups.get_mut(&key.group)?;
        let number = group.find(&self.members, &StrBytes::default(), connection)?;
        let member = &mut self.members[number];
        if member.id == key.id {
            return None;
        }
        // A former id keeps its partitions, until the new one has an assignment.
        let former = (!member.id.is_empty()).then(|| member.clone());
        group.by_id.remove(&member.id);
        group.by_id.entry(key.id.clone()).or_default().push(number);
        member.id = key.id.clone();
        member.assigned = None;
        member.partitions.clear();
        self.members.make_latest(&key.group, number);
        self.members.add(&key.group, former?);
        Some(())
    }

    /// Returns a removed member to its group, because its later request has succeeded. A new
    /// coordinator has loaded the group without the removal.
    fn restore(&mut self, key: &MemberKey, sent: &Sent) -> Option<()> {
        let group = self.groups.get_mut(&key.group).filter(|group| !group.by_id.contains_key(&key.id))?;
        let number = self.members.number(key)?;
        let member = &mut self.members[number];
        if member.left.is_none() && member.removed.take_if(|removed| *removed < sent.at).is_some() {
            member.heartbeat_connection = sent.connection;
            member.last_heartbeat = sent.at;
            group.by_id.insert(key.id.clone(), vec![number]);
            group.emptied = None;
        }
        Some(())
    }

    pub(crate) fn start_member_request(&mut self, sent: &Sent) -> Option<()> {
        let key = MemberKey::of(&sent.request).filter(|_| extends_session(&sent.request))?;
        let number = match is_join(&sent.request) {
            true => self.join(&key, sent)?,
            false => self.sender_of(&key, sent.connection)?,
        };
        let member = &mut self.members[number];
        member.heartbeat_connection = sent.connection;
        member.last_heartbeat = sent.at;
        member.heartbeat_outcome = Outcome::NoResponse;
        if let Some(topics) = subscribed_topics(&sent.request) {
            member.topics = topics;
        }
        Some(())
    }

    pub(crate) fn end_member_request(&mut self, sent: &Sent, response: Option<&Response>) {
        let Some(mut key) = MemberKey::of(&sent.request) else { return };
        let (now, response) = (self.now, response.and_then(MemberResponse::of));
        let outcome = response.as_ref().map_or(Outcome::NoResponse, |response| response.outcome);
        let is_admitted = outcome == Outcome::Succeeded && is_join(&sent.request);
        let generated_id = response.as_ref().and_then(|response| response.member_id);
        if let Some(id) = generated_id.filter(|id| key.id.is_empty() && !id.is_empty()) {
            key.id = id.clone();
            self.name_member(&key, sent.connection);
        }
        let is_heartbeat = matches!(sent.request, Request::Heartbeat(_) | Request::ConsumerGroupHeartbeat(_));
        if is_heartbeat && outcome == Outcome::Succeeded {
            self.restore(&key, sent);
        }
        // The coordinator can remove a member and admit it again for one request.
        let number = if is_admitted { self.join(&key, sent) } else { self.sender_of(&key, sent.connection) };
        let (Some(number), Some(group)) = (number, self.groups.get_mut(&key.group)) else { return };
        if is_admitted {
            group.admit(&mut self.members, number, sent, now);
        }
        let member = &mut self.members[number];
        let has_assignment = response.is_some_and(|response| response.has_assignment);
        if extends_session(&sent.request) && outcome != Outcome::NoResponse {
            member.heartbeat_outcome = outcome;
        }
        if has_assignment && member.left.is_none() {
            let partitions = member.assignment().cloned().collect();
            member.assignments.push((now, partitions));
        }
    }
}
