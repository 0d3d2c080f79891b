//! Tracks the consumers of each group from their first attempt to join: what they subscribed to,
//! what they were assigned, and when they stopped.

use std::time::Duration;

use klamm_common::{ConnectionId, GroupEvent, TopicPartition};
use klamm_sorted::{SortedMap, SortedSet};
use klamm_wire::api::api_of;
use klamm_wire::messages::ResponseKind;
use klamm_wire::{ErrorCode, Request, Response, StrBytes};
use klamm_world::clients::MemberKey;
use klamm_world::{GroupLookup, World};

use crate::connections::Sent;
use crate::faults::FaultRef;
use crate::observer::{Model, Moment, error_of};

/// A consumer, from its first request to join until it leaves or is removed.
#[derive(Debug)]
pub(super) struct Member {
    pub(super) client: StrBytes,
    id: StrBytes,
    /// The latest connection to the coordinator.
    pub(super) connection: ConnectionId,
    pub(super) topics: SortedSet<StrBytes>,
    /// The rebalance timeout, which is `max.poll.interval.ms`.
    pub(super) poll_interval: Duration,
    pub(super) joined: Moment,
    /// Each assignment, with the time at which the member received it.
    pub(super) assignments: Vec<(Moment, Vec<TopicPartition>)>,
    pub(super) left: Option<Moment>,
    /// Whether it sent a reason when it left (KIP-800).
    pub(super) has_leave_reason: bool,
    pub(super) removed: Option<Moment>,
    /// The failed requests to join since the last one that succeeded.
    pub(super) failed_joins: Option<FailedJoins>,
}

/// The latest of a member's failed requests to join.
#[derive(Debug)]
pub(super) struct FailedJoins {
    pub(super) api: &'static str,
    /// The error, or `None` if there was no response.
    pub(super) error: Option<ErrorCode>,
    pub(super) fault: Option<FaultRef>,
    pub(super) count: usize,
    /// The group's partition of `__consumer_offsets`, if its ISR was below the minimum.
    pub(super) below_min_isr: Option<TopicPartition>,
}

impl Member {
    pub(super) fn disconnected(&self, model: &Model) -> Option<Moment> {
        model.connections.closed_by_client(self.connection)
    }

    /// Returns the time at which the consumer stopped, or the current time.
    pub(super) fn end(&self, model: &Model) -> Moment {
        [self.left, self.removed, self.disconnected(model)].into_iter().flatten().min().unwrap_or(model.now)
    }

    /// Returns the assignment at a time, and when it was received.
    pub(super) fn assignment_at(&self, time: Moment) -> Option<&(Moment, Vec<TopicPartition>)> {
        self.assignments.iter().rfind(|(at, _)| *at <= time)
    }

    fn on_failed_join(
        &mut self,
        sent: &Sent,
        error: Option<ErrorCode>,
        below_min_isr: Option<TopicPartition>,
    ) {
        let earlier = self
            .failed_joins
            .as_ref()
            .filter(|failed| failed.error == error)
            .map_or(0, |failed| failed.count);
        self.failed_joins = Some(FailedJoins {
            api: api_of(&sent.request).name,
            error,
            fault: sent.fault,
            count: earlier + 1,
            below_min_isr,
        });
    }

    /// Returns `true` if the member's latest assignment at a time has a partition.
    pub(super) fn has_at(&self, partition: &TopicPartition, time: Moment) -> bool {
        self.assignment_at(time).is_some_and(|(_, partitions)| partitions.contains(partition))
    }

    pub(super) fn was_assigned(&self, partition: &TopicPartition) -> bool {
        self.assignments.iter().any(|(_, partitions)| partitions.contains(partition))
    }
}

/// The members that each group has had, in the order in which they joined.
#[derive(Debug, Default)]
pub(super) struct Groups(pub(super) SortedMap<StrBytes, Vec<Member>>);

/// Returns the topics of a `ConsumerProtocolSubscription`, which come first in every version.
fn subscribed_topics(subscription: &[u8]) -> Option<SortedSet<StrBytes>> {
    let (count, mut rest) = subscription.get(2..)?.split_first_chunk()?;
    let mut next = || {
        let (length, after) = rest.split_first_chunk()?;
        let (name, after) = after.split_at_checked(u16::from_be_bytes(*length).into())?;
        rest = after;
        Some(StrBytes::from(str::from_utf8(name).ok()?.to_owned()))
    };
    (0..u32::from_be_bytes(*count)).map(|_| next()).collect()
}

impl Groups {
    /// Returns the member that has this id, or that joins without one on this connection.
    fn find(
        &mut self,
        group: &StrBytes,
        id: &StrBytes,
        connection: Option<ConnectionId>,
    ) -> Option<&mut Member> {
        self.0.get_mut(group)?.iter_mut().rfind(|member| {
            let is_same =
                if id.is_empty() { Some(member.connection) == connection } else { member.id == *id };
            is_same && member.left.is_none() && member.removed.is_none()
        })
    }

    fn join(&mut self, sent: &Sent, group: &StrBytes, id: &StrBytes, timeout_ms: i32) -> Option<&mut Member> {
        if self.find(group, id, Some(sent.connection)).is_none() {
            self.0.entry(group.clone()).or_default().push(Member {
                client: sent.client.clone(),
                id: id.clone(),
                connection: sent.connection,
                topics: SortedSet::new(),
                poll_interval: u64::try_from(timeout_ms).map_or(Duration::MAX, Duration::from_millis),
                joined: sent.at,
                assignments: Vec::new(),
                left: None,
                has_leave_reason: false,
                removed: None,
                failed_joins: None,
            });
        }
        self.find(group, id, Some(sent.connection))
    }

    pub(super) fn on_request(&mut self, sent: &Sent) {
        let member = match &sent.request {
            Request::JoinGroup(request) if &*request.protocol_type == "consumer" => {
                let topics = request.protocols.first().and_then(|it| subscribed_topics(&it.metadata));
                let mut member =
                    self.join(sent, &request.group_id, &request.member_id, request.rebalance_timeout_ms);
                if let Some(member) = &mut member {
                    member.topics = topics.unwrap_or_default();
                }
                member
            }
            Request::ConsumerGroupHeartbeat(request) => {
                let mut member = match request.member_epoch {
                    0 => self.join(sent, &request.group_id, &request.member_id, request.rebalance_timeout_ms),
                    _ => self.find(&request.group_id, &request.member_id, None),
                };
                if let Some(member) = &mut member {
                    member.left = (request.member_epoch < 0).then_some(sent.at);
                    if let Some(topics) = request.subscribed_topic_names.as_ref().filter(|it| !it.is_empty())
                    {
                        member.topics = topics.iter().map(|topic| topic.0.clone()).collect();
                    }
                }
                member
            }
            Request::Heartbeat(request) => self.find(&request.group_id, &request.member_id, None),
            Request::LeaveGroup(request) => {
                for id in request.members.iter().map(|member| &member.member_id).chain([&request.member_id]) {
                    if let Some(member) = self.find(&request.group_id, id, None) {
                        member.left = Some(sent.at);
                        let mut reasons =
                            request.members.iter().filter_map(|leaving| leaving.reason.as_ref());
                        member.has_leave_reason = reasons.any(|reason| !reason.is_empty());
                    }
                }
                None
            }
            _ => None,
        };
        if let Some(member) = member {
            member.connection = sent.connection;
        }
    }

    /// Returns the member that sent a request to join, or to receive its assignment.
    fn joining(&mut self, sent: &Sent) -> Option<&mut Member> {
        let may_assign = matches!(
            sent.request,
            Request::JoinGroup(_) | Request::SyncGroup(_) | Request::ConsumerGroupHeartbeat(_)
        );
        let key = MemberKey::of(&sent.request).filter(|_| may_assign)?;
        self.find(&key.group, &key.id, Some(sent.connection))
    }

    pub(super) fn on_no_response(&mut self, sent: &Sent) {
        // Otherwise, the consumer has stopped waiting.
        if let Some(member) = self.joining(sent).filter(|_| sent.fault.is_some()) {
            member.on_failed_join(sent, None, None);
        }
    }

    pub(super) fn on_response(&mut self, model: &Model, world: &World, sent: &Sent, response: &Response) {
        let Response::Other(response) = response else { return };
        let (group, code, new_id, is_assigned) = match (&sent.request, &**response) {
            (Request::JoinGroup(request), ResponseKind::JoinGroup(response)) => {
                (&request.group_id.0, response.error_code, Some(&response.member_id), false)
            }
            (Request::SyncGroup(request), ResponseKind::SyncGroup(response)) => {
                (&request.group_id.0, response.error_code, None, response.error_code == 0)
            }
            (Request::ConsumerGroupHeartbeat(request), ResponseKind::ConsumerGroupHeartbeat(response)) => (
                &request.group_id.0,
                response.error_code,
                response.member_id.as_ref(),
                response.assignment.is_some(),
            ),
            _ => return,
        };
        let Some(member) = self.joining(sent) else { return };
        if let Some(id) = new_id.filter(|id| !id.is_empty()) {
            member.id = id.clone();
        }
        match error_of(code) {
            None => drop(
                member.failed_joins.take_if(|failed| is_assigned || failed.api == api_of(&sent.request).name),
            ),
            // These are steps of a normal join.
            Some(ErrorCode::MemberIdRequired | ErrorCode::RebalanceInProgress) if sent.fault.is_none() => {}
            error => member.on_failed_join(sent, error, world.offsets_partition_below_min_isr(group)),
        }
        if is_assigned {
            let assigned = match world.look_up_group(group) {
                GroupLookup::Found(mut found) => found.view.assigned.remove(&member.id),
                GroupLookup::NotFound | GroupLookup::NoCoordinator => None,
            };
            member.assignments.push((model.now, assigned.unwrap_or_default()));
        }
    }

    pub(super) fn on_event(&mut self, model: &Model, event: &GroupEvent) {
        if let GroupEvent::MemberRemoved { group, member, .. }
        | GroupEvent::MemberReplaced { group, from: member, .. } = event
            && let Some(member) = self.find(group, member, None)
        {
            member.removed = Some(model.now);
        }
    }

    /// Returns the member of a group that has last joined with a `client.id`.
    pub(super) fn latest(&self, group: &StrBytes, client: &StrBytes) -> Option<&Member> {
        self.0.get(group)?.iter().rfind(|member| member.client == *client)
    }

    /// Iterates over all members, with their groups.
    pub(super) fn members(&self) -> impl Iterator<Item = (&StrBytes, &Member)> {
        self.0.iter().flat_map(|(group, members)| members.iter().map(move |member| (group, member)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn subscription_is_read_unless_it_is_truncated() {
        let subscription = b"\0\x03\0\0\0\x02\0\x01a\0\x02bc\xff\xff\xff\xff";
        assert_eq!(subscribed_topics(subscription), Some(SortedSet::from(["a".into(), "bc".into()])));
        assert_eq!(subscribed_topics(&subscription[..12]), None);
        assert_eq!(subscribed_topics(b"\0\0\xff\xff\xff\xff"), None);
    }
}
