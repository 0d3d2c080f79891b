//! Explains why a group is rebalancing or stalled.

use klamm_broker::{GroupMemberInspection, GroupReasons};
use klamm_node::trace::phrases::{List, seconds};
use klamm_node::{EventKind, GroupEvent, NodeId, Timestamp, TopicPartition, TraceEvent, TraceKind};
use klamm_wire::StrBytes;

use super::Inquiry;

const OFFSETS: &str = "__consumer_offsets";

impl<'a> Inquiry<'a> {
    pub(super) fn group(&mut self, id: &StrBytes) -> Option<()> {
        let partitions = *self.world.topics().get(OFFSETS.as_bytes())?;
        let kept_in = TopicPartition::new(OFFSETS, klamm_broker::partition_for_group(id, partitions));
        let status = self.world.groups().remove(id);
        let leader = self.world.partition(OFFSETS, kept_in.partition)?.leader;
        let coordinator = leader.filter(|leader| self.is_alive(*leader));
        let Some(coordinator) = coordinator else {
            status?;
            self.led(&kept_in, &format!("Group {id} is stalled without a coordinator"))?;
            return Some(());
        };
        let reasons = self.world.broker(coordinator);
        let reasons = reasons.and_then(|broker| broker.group_reasons(kept_in.partition, id));
        let Some(reasons) = reasons else {
            self.say(format!(
                "Group {id} is stalled because its coordinator (broker {coordinator}) is still \
                 loading {kept_in}."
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
                self.say(format!("Group {id} is rebalancing and waiting for its members to join."));
                self.tell(self.last_state(id, "PreparingRebalance"));
                let silent = silent(members, "JoinGroup");
                if silent.is_empty() {
                    self.say(
                        "All known members have joined, but a new group waits for more to arrive \
                         (group.initial.rebalance.delay.ms).",
                    );
                }
                self.wait_for(coordinator, &silent, "JoinGroup", reasons.join_deadline);
                for id in silent {
                    let Some(ends) = reasons.session_deadlines.get(id) else { continue };
                    let left = seconds(self.until(coordinator, *ends));
                    self.say(format!("Member {id} will be removed in {left} unless it sends a heartbeat."));
                }
            }
            "CompletingRebalance" => {
                self.say(format!(
                    "Group {id} is rebalancing: its members have joined, and it is waiting for the \
                     assignment."
                ));
                let silent = silent(members, "SyncGroup");
                self.wait_for(coordinator, &silent, "SyncGroup", reasons.sync_deadline);
            }
            "Assigning" | "Reconciling" => {
                self.say(format!(
                    "Group {id} is rebalancing: not all members have reached their target assignment."
                ));
                self.tell(self.last_bump(id));
                members.iter().filter(|member| !member.is_reconciled).for_each(|member| {
                    self.member(coordinator, reasons, member);
                });
            }
            "Empty" => {
                self.say(format!("Group {id} has no members."));
                self.tell(self.last_removed(id));
            }
            state => {
                self.say(format!("Group {id} is not rebalancing: its state is {state}."));
                self.tell(self.last_state(id, state));
            }
        }
    }

    /// Lists the members that have not sent the request that the group is waiting for, and the
    /// remaining wait time.
    fn wait_for(&mut self, coordinator: NodeId, silent: &[&StrBytes], api: &str, until: Option<Timestamp>) {
        if !silent.is_empty() {
            let (have, verb) = if silent.len() == 1 { ("Member", "has") } else { ("Members", "have") };
            self.say(format!("{have} {} {verb} not sent {api} yet.", List(silent)));
        }
        if let Some(until) = until {
            let left = seconds(self.until(coordinator, until));
            self.say(format!("The group will wait at most another {left}."));
        }
    }

    /// Explains what a member of a consumer group (KIP-848) must do or is waiting for.
    fn member(&mut self, coordinator: NodeId, reasons: &GroupReasons, member: &GroupMemberInspection) {
        let id = &member.id;
        if !member.revoking.is_empty() {
            let revoking = self.named(member.revoking.keys());
            let left = reasons.revocation_deadlines.get(id).map(|until| seconds(self.until(coordinator, *until)));
            let left = left.map_or_else(String::new, |left| format!(" It has {left} left to do so."));
            return self.say(format!("Member {id} must first revoke {}.{left}", List(&revoking)));
        }
        let others = reasons.group.members.iter().filter(|other| other.id != *id);
        let held: Vec<_> =
            others.flat_map(|other| other.assigned.keys().chain(other.revoking.keys())).collect();
        let missing: Vec<_> = member.target.iter().filter(|at| !member.assigned.contains_key(at)).collect();
        let waits: Vec<_> = missing.into_iter().filter(|at| held.contains(at)).collect();
        if waits.is_empty() {
            self.say(format!("Member {id} will receive its assignment with its next heartbeat."));
        } else {
            let waits = self.named(waits.into_iter());
            self.say(format!(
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
fn silent<'b>(members: &'b [GroupMemberInspection], api: &str) -> Vec<&'b StrBytes> {
    members.iter().filter(|member| member.parked_api != Some(api)).map(|member| &member.id).collect()
}
