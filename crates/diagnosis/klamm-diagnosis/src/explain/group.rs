//! Explains why a group is rebalancing or stalled.

use std::time::Duration;

use klamm_broker::{GROUP_METADATA_TOPIC, GroupLookup, GroupMemberInspection, GroupReasons};
use klamm_common::state::GroupState;
use klamm_common::trace::phrases::{List, seconds};
use klamm_common::{EventKind, GroupEvent, NodeId, TopicPartition, TraceEvent, TraceKind};
use klamm_history::MemberKey;
use klamm_wire::{ApiKey, StrBytes};

use super::clients::ClientRequests;
use super::coordinator::{Coordinated, Coordinator};
use super::requests::MIN_STALL;
use super::{Explainer, Fact, as_ms};

/// The requests that the members of a group send to its coordinator.
const GROUP_APIS: [ApiKey; 8] = [
    ApiKey::JoinGroup,
    ApiKey::SyncGroup,
    ApiKey::Heartbeat,
    ApiKey::ConsumerGroupHeartbeat,
    ApiKey::ShareGroupHeartbeat,
    ApiKey::StreamsGroupHeartbeat,
    ApiKey::OffsetFetch,
    ApiKey::OffsetCommit,
];
/// The number of unreadable partitions that are explained.
const MAX_PARTITIONS: usize = 2;

impl<'a> Explainer<'a> {
    pub(super) fn group(&mut self, id: &StrBytes) -> Option<()> {
        if self.explain_group_activity(id) == Some(GroupState::Stable) && !self.has_trouble() {
            let stable = self.draft(|draft| draft.explain_settled_state(id, GroupState::Stable));
            self.reasons.splice(..0, stable);
        }
        (!self.reasons.is_empty()).then_some(())
    }

    /// Explains everything about a group except that it is stable, and returns its state.
    pub(super) fn explain_group_activity(&mut self, id: &StrBytes) -> Option<GroupState> {
        let subject = format!("Group {id}");
        let lookup = self.world.look_up_group(id);
        let requests = ClientRequests {
            apis: &GROUP_APIS,
            discovery: &[ApiKey::FindCoordinator, ApiKey::Metadata],
            partition: None,
            group: Some(id),
            transactional_id: None,
        };
        let writes = "commit offsets or complete a rebalance";
        let of = Coordinated {
            topic: GROUP_METADATA_TOPIC,
            id,
            subject: &subject,
            writes,
            clients: Some(requests),
        };
        let mut state = None;
        if let Some(coordinator) = self.explain_coordinator(of) {
            let Coordinator { broker, partition } = &coordinator;
            let reasons = self.world.broker(*broker)?.group_reasons(partition.partition, id);
            state = reasons.as_ref().and_then(|reasons| reasons.group.state);
            let mut members = Vec::new();
            match (reasons, lookup) {
                (None, _) => self.add_block(format!("{subject} is stalled because its coordinator (broker {broker}) is still loading {partition}."), None),
                (Some(reasons), GroupLookup::Found(details)) => {
                    let has_working_coordinator = !self.states(&Fact::Blocked);
                    let rejected = self.explain_rejected_joins(id);
                    self.state_of_group(id, &coordinator, &reasons, &rejected);
                    if has_working_coordinator {
                        self.explain_subscription(&subject, details.subscribed_topics.iter());
                    }
                    if !self.states(&Fact::Blocked) {
                        members = self.draft(|draft| {
                            draft.explain_members(id, &coordinator, &reasons, &details);
                            draft.explain_unowned_partition(id, &details);
                        });
                    }
                    members.extend(self.draft(|draft| _ = draft.explain_evictions(id, &details)));
                }
                (Some(_), _) => drop(self.explain_rejected_joins(id)),
            }
            self.explain_client_delays(*broker, "its coordinator", requests);
            // The conclusion comes first.
            let is_stalled = members.iter().any(|reason| reason.fact.as_ref().is_some_and(Fact::is_trouble));
            let position = if is_stalled && !self.has_trouble() { 0 } else { self.reasons.len() };
            self.reasons.splice(position..position, members);
        }
        state
    }

    /// Explains the first subscribed partitions that the members cannot fetch from.
    fn explain_subscription<'b>(&mut self, subject: &str, topics: impl Iterator<Item = &'b StrBytes>) {
        let Some(image) = self.world.last_known_metadata() else { return };
        let mut explained = 0;
        for name in topics {
            let Some(topic) = image.topics.by_name(name) else {
                self.add(format!("{subject} subscribes to topic {name}, which does not exist."));
                continue;
            };
            for (index, _) in topic.iter() {
                let at = TopicPartition::new(name.clone(), index);
                let reasons = self.draft(|draft| {
                    draft.explain_fetch_block(&at, &format!("{subject} cannot read {at}"));
                });
                if !reasons.is_empty() {
                    self.reasons.extend(reasons);
                    explained += 1;
                }
                if explained == MAX_PARTITIONS {
                    return;
                }
            }
        }
    }

    /// Explains a state other than `Stable`. The `rejected` clients have been explained already.
    fn state_of_group(
        &mut self,
        id: &StrBytes,
        coordinator: &Coordinator,
        reasons: &GroupReasons,
        rejected: &[StrBytes],
    ) {
        let members = &reasons.group.members;
        let coordinator = coordinator.broker;
        // A group that only has offsets is empty.
        match reasons.group.state.unwrap_or(GroupState::Empty) {
            GroupState::PreparingRebalance => {
                let silent = missing_members(members, "JoinGroup");
                let history = self.world.history();
                let history_of =
                    |member: &StrBytes| history.member(&MemberKey { group: id.clone(), id: member.clone() });
                let is_rejected = |id: &&StrBytes| {
                    history_of(id).is_some_and(|it| rejected.contains(&it.identity.client_id))
                };
                if !rejected.is_empty() && silent.iter().all(is_rejected) {
                    return;
                }
                self.add(format!("Group {id} is rebalancing and waiting for its members to join."));
                if !silent.is_empty() {
                    self.state_fact(Fact::Blocked);
                }
                let started = self.last_state(id, GroupState::PreparingRebalance);
                self.add_event(started);
                if silent.is_empty() {
                    self.add("All known members have joined, but a new group waits for more to arrive (group.initial.rebalance.delay.ms).");
                    if started.is_some_and(|event| self.world.now().since(event.at) >= MIN_STALL) {
                        self.state_fact(Fact::Blocked);
                    }
                    return;
                }
                let left = reasons.join_deadline.map(|deadline| self.world.time_until(coordinator, deadline));
                self.wait_for(&silent, "JoinGroup", left);
                self.add("A member that keeps sending heartbeats joins at its next poll, and the group waits for the longest max.poll.interval.ms of its members.");
                for id in silent {
                    let Some(ends) = reasons.session_deadlines.get(id) else { continue };
                    let after = self.world.time_until(coordinator, *ends);
                    let timeout_ms = reasons.group.member(id).map_or(0, |member| member.session_timeout_ms);
                    let timeout = Duration::from_millis(timeout_ms.unsigned_abs().into());
                    // Clients send a heartbeat after at most a third of their session timeout.
                    let has_missed_heartbeat = timeout.saturating_sub(after) > timeout / 3;
                    let is_gone = history_of(id).is_some_and(|member| member.disconnected.is_some());
                    if (has_missed_heartbeat || is_gone) && left.is_none_or(|left| after < left) {
                        self.add_fact(
                            Fact::MemberRemoved { member: id.to_string(), in_ms: as_ms(after) },
                            format!("The session of member {id} expires in {}, unless it sends a heartbeat (session.timeout.ms is {}).", seconds(after), seconds(timeout)),
                        );
                    }
                }
            }
            GroupState::CompletingRebalance => {
                self.add(format!("Group {id} is rebalancing: its members have joined, and it is waiting for the assignment."));
                let silent = missing_members(members, "SyncGroup");
                let left = reasons.sync_deadline.map(|deadline| self.world.time_until(coordinator, deadline));
                self.wait_for(&silent, "SyncGroup", left.filter(|_| !silent.is_empty()));
            }
            GroupState::Assigning | GroupState::Reconciling => {
                self.add(format!(
                    "Group {id} is rebalancing: not all members have reached their target assignment."
                ));
                self.add_event(self.last_bump(id));
                members.iter().filter(|member| !member.is_reconciled).for_each(|member| {
                    self.member(coordinator, reasons, member);
                });
            }
            GroupState::Empty => {
                self.add(format!("Group {id} has no members."));
                self.add_event(self.last_removed(id));
            }
            state @ (GroupState::Dead | GroupState::NotReady) => self.explain_settled_state(id, state),
            GroupState::Stable => {}
        }
    }

    fn explain_settled_state(&mut self, id: &StrBytes, state: GroupState) {
        self.add(format!("Group {id} is not rebalancing: its state is {state}."));
        self.add_event(self.last_state(id, state));
    }

    /// Lists the members that have not sent the request that the group is waiting for, and the
    /// remaining wait time.
    fn wait_for(&mut self, missing_members: &[&StrBytes], api: &str, left: Option<Duration>) {
        if !missing_members.is_empty() {
            let (noun, verb) =
                if missing_members.len() == 1 { ("Member", "has") } else { ("Members", "have") };
            self.add(format!("{noun} {} {verb} not sent {api} yet.", List(missing_members)));
        }
        if let Some(within) = left {
            self.add_fact(
                Fact::RebalanceProceeds { in_ms: as_ms(within) },
                format!("The group waits at most another {}.", seconds(within)),
            );
        }
    }

    /// Explains what a member of a consumer group (KIP-848) must do or is waiting for.
    fn member(&mut self, coordinator: NodeId, reasons: &GroupReasons, member: &GroupMemberInspection) {
        let id = &member.id;
        if !member.revoking.is_empty() {
            let revoking = self.named(member.revoking.keys());
            let left =
                reasons.revocation_deadlines.get(id).map(|until| self.world.time_until(coordinator, *until));
            let limit =
                left.map_or_else(String::new, |left| format!(" It has {} left to do so.", seconds(left)));
            self.add(format!("Member {id} must first revoke {}.{limit}", List(&revoking)));
            let timeout = Duration::from_millis(member.rebalance_timeout_ms.unsigned_abs().into());
            if left.is_some_and(|left| timeout.saturating_sub(left) >= MIN_STALL) {
                self.state_fact(Fact::RevocationOverdue { member: id.to_string() });
            }
            return;
        }
        let others = reasons.group.members.iter().filter(|other| other.id != *id);
        let owned_by_others: Vec<_> =
            others.flat_map(|other| other.assigned.keys().chain(other.revoking.keys())).collect();
        let missing: Vec<_> = member.target.iter().filter(|at| !member.assigned.contains_key(at)).collect();
        let waits: Vec<_> = missing.into_iter().filter(|at| owned_by_others.contains(at)).collect();
        if waits.is_empty() {
            self.add(format!("Member {id} has not sent the heartbeat that gets its new assignment yet."));
        } else {
            let waits = self.named(waits.into_iter());
            self.add(format!(
                "Member {id} is waiting for {}, which another member still owns.",
                List(&waits)
            ));
        }
    }

    fn named<'b>(
        &self,
        partitions: impl Iterator<Item = &'b (klamm_wire::Uuid, i32)>,
    ) -> Vec<TopicPartition> {
        let topics = self.world.metadata().map(|image| &image.topics);
        let name = |(topic, partition): &(klamm_wire::Uuid, i32)| {
            Some(TopicPartition::new(topics?.by_id(*topic)?.name.clone(), *partition))
        };
        partitions.filter_map(name).collect()
    }

    fn last_state(&self, id: &StrBytes, state: GroupState) -> Option<&'a TraceEvent> {
        self.last(EventKind::GroupState, |event| {
            let TraceKind::Group(GroupEvent::GroupState { group, to, .. }) = &event.kind else {
                return false;
            };
            group == id && GroupState::from_name(to) == Some(state)
        })
    }

    fn last_bump(&self, id: &StrBytes) -> Option<&'a TraceEvent> {
        self.last(EventKind::GroupEpochBumped, |event| {
            matches!(&event.kind, TraceKind::Group(GroupEvent::GroupEpochBumped { group, .. }) if group == id)
        })
    }

    fn last_removed(&self, id: &StrBytes) -> Option<&'a TraceEvent> {
        self.last(EventKind::MemberRemoved, |event| {
            matches!(&event.kind, TraceKind::Group(GroupEvent::MemberRemoved { group, .. }) if group == id)
        })
    }
}

/// Returns the members that have no `api` request pending.
fn missing_members<'b>(members: &'b [GroupMemberInspection], api: &str) -> Vec<&'b StrBytes> {
    members.iter().filter(|member| member.parked_api != Some(api)).map(|member| &member.id).collect()
}
