//! Explains why a group is rebalancing or stalled.

use klamm_broker::{GroupMemberInspection, GroupReasons};
use klamm_common::trace::phrases::{List, seconds};
use klamm_common::{EventKind, GroupEvent, NodeId, Timestamp, TopicPartition, TraceEvent, TraceKind};
use klamm_wire::StrBytes;

use super::Explainer;

const OFFSETS: &str = "__consumer_offsets";

impl<'a> Explainer<'a> {
    pub(super) fn group(&mut self, id: &StrBytes) -> Option<()> {
        let partitions = *self.world.topics().get(OFFSETS.as_bytes())?;
        let offsets_partition =
            TopicPartition::new(OFFSETS, klamm_broker::partition_for_group(id, partitions));
        let status = self.world.groups().remove(id);
        let leader = self.world.partition(OFFSETS, offsets_partition.partition)?.leader;
        let coordinator = leader.filter(|leader| self.is_alive(*leader));
        let Some(coordinator) = coordinator else {
            status?;
            self.leader_state(&offsets_partition, &format!("Group {id} is stalled without a coordinator"))?;
            return Some(());
        };
        let reasons = self.world.broker(coordinator);
        let reasons = reasons.and_then(|broker| broker.group_reasons(offsets_partition.partition, id));
        let Some(reasons) = reasons else {
            self.add(format!(
                "Group {id} is stalled because its coordinator (broker {coordinator}) is still \
                 loading {offsets_partition}."
            ));
            return Some(());
        };
        status?;
        self.state_of_group(id, coordinator, &reasons);
        Some(())
    }

    fn state_of_group(&mut self, id: &StrBytes, coordinator: NodeId, reasons: &GroupReasons) {
        let members = &reasons.group.members;
        match reasons.group.state {
            "PreparingRebalance" => {
                self.add(format!("Group {id} is rebalancing and waiting for its members to join."));
                self.add_event(self.last_state(id, "PreparingRebalance"));
                let silent = missing_members(members, "JoinGroup");
                if silent.is_empty() {
                    self.add(
                        "All known members have joined, but a new group waits for more to arrive \
                         (group.initial.rebalance.delay.ms).",
                    );
                }
                self.wait_for(coordinator, &silent, "JoinGroup", reasons.join_deadline);
                for id in silent {
                    let Some(ends) = reasons.session_deadlines.get(id) else { continue };
                    let left = seconds(self.until(coordinator, *ends));
                    self.add(format!("Member {id} will be removed in {left} unless it sends a heartbeat."));
                }
            }
            "CompletingRebalance" => {
                self.add(format!(
                    "Group {id} is rebalancing: its members have joined, and it is waiting for the \
                     assignment."
                ));
                let silent = missing_members(members, "SyncGroup");
                self.wait_for(coordinator, &silent, "SyncGroup", reasons.sync_deadline);
            }
            "Assigning" | "Reconciling" => {
                self.add(format!(
                    "Group {id} is rebalancing: not all members have reached their target assignment."
                ));
                self.add_event(self.last_bump(id));
                members.iter().filter(|member| !member.is_reconciled).for_each(|member| {
                    self.member(coordinator, reasons, member);
                });
            }
            "Empty" => {
                self.add(format!("Group {id} has no members."));
                self.add_event(self.last_removed(id));
            }
            state => {
                self.add(format!("Group {id} is not rebalancing: its state is {state}."));
                self.add_event(self.last_state(id, state));
            }
        }
    }

    /// Lists the members that have not sent the request that the group is waiting for, and the
    /// remaining wait time.
    fn wait_for(
        &mut self,
        coordinator: NodeId,
        missing_members: &[&StrBytes],
        api: &str,
        until: Option<Timestamp>,
    ) {
        if !missing_members.is_empty() {
            let (noun, verb) =
                if missing_members.len() == 1 { ("Member", "has") } else { ("Members", "have") };
            self.add(format!("{noun} {} {verb} not sent {api} yet.", List(missing_members)));
        }
        if let Some(until) = until {
            let left = seconds(self.until(coordinator, until));
            self.add(format!("The group will wait at most another {left}."));
        }
    }

    /// Explains what a member of a consumer group (KIP-848) must do or is waiting for.
    fn member(&mut self, coordinator: NodeId, reasons: &GroupReasons, member: &GroupMemberInspection) {
        let id = &member.id;
        if !member.revoking.is_empty() {
            let revoking = self.named(member.revoking.keys());
            let left =
                reasons.revocation_deadlines.get(id).map(|until| seconds(self.until(coordinator, *until)));
            let left = left.map_or_else(String::new, |left| format!(" It has {left} left to do so."));
            return self.add(format!("Member {id} must first revoke {}.{left}", List(&revoking)));
        }
        let others = reasons.group.members.iter().filter(|other| other.id != *id);
        let owned_by_others: Vec<_> =
            others.flat_map(|other| other.assigned.keys().chain(other.revoking.keys())).collect();
        let missing: Vec<_> = member.target.iter().filter(|at| !member.assigned.contains_key(at)).collect();
        let waits: Vec<_> = missing.into_iter().filter(|at| owned_by_others.contains(at)).collect();
        if waits.is_empty() {
            self.add(format!("Member {id} will receive its assignment with its next heartbeat."));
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

    fn last_state(&self, id: &StrBytes, state: &str) -> Option<&'a TraceEvent> {
        self.last(EventKind::GroupState, |event| {
            matches!(&event.kind, TraceKind::Group(GroupEvent::GroupState { group, to, .. }) if group == id && *to == state)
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
