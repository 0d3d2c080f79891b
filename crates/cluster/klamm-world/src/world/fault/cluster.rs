//! Applies cluster faults.

use klamm_common::{NodeId, TopicPartition};
use klamm_controller::{Controller, ForcedChangeError};
use klamm_wire::{ApiKey, StrBytes};

use super::check::list_known;
use crate::fault::armed::ExtraFilter;
use crate::fault::{ClusterFault, FaultError, FaultId, RequestAction, RequestMatch};
use crate::input::Output;
use crate::node::Node;
use crate::status::GroupStatus;
use crate::world::World;

/// The topic that stores groups (`Topic.GROUP_METADATA_TOPIC_NAME`).
pub(super) const GROUP_METADATA_TOPIC: &str = "__consumer_offsets";

impl World {
    /// Returns the active controller with the highest epoch among those that can step.
    fn responsive_controller(&self) -> Option<(usize, &Controller)> {
        let now = self.now();
        let controllers = self.slots.iter().enumerate().filter_map(|(slot, entry)| match &entry.node {
            Some(Node::Controller(controller)) if entry.inbox.can_step(now) => Some((slot, &**controller)),
            _ => None,
        });
        controllers
            .filter(|(_, controller)| controller.is_active_and_writable())
            .max_by_key(|(_, c)| c.epoch())
    }

    pub(crate) fn check_controller(&self, action: &'static str) -> Result<&Controller, FaultError> {
        self.responsive_controller().map(|(_, controller)| controller).ok_or(FaultError::NoController(action))
    }

    pub(crate) fn check_cluster_fault(&self, fault: &ClusterFault) -> Result<(), FaultError> {
        let unfit = |partition: &TopicPartition, unfit: ForcedChangeError| FaultError::Ineligible {
            node: unfit.broker,
            partition: partition.clone(),
            why: unfit.reason,
        };
        match fault {
            ClusterFault::MoveLeader { partition, to } => {
                self.check_node(*to)?;
                self.check_partition(partition)?;
                let controller = self.check_controller("moved")?;
                controller.can_move_leader(partition, *to).map_err(|reason| unfit(partition, reason))
            }
            ClusterFault::MoveCoordinator { group, to } => {
                self.check_node(*to)?;
                let partition = self.partition_of_group(group)?;
                let controller = self.check_controller("moved")?;
                controller.can_move_leader(&partition, *to).map_err(|reason| unfit(&partition, reason))
            }
            ClusterFault::HoldIsr { partition } => self.check_partition(partition),
            ClusterFault::AddController { node } => self.check_new_controller(*node),
            ClusterFault::Log { partition, work } => self.check_log_work(partition, *work),
            ClusterFault::SetIsr { partition, isr } => {
                isr.iter().try_for_each(|node| self.check_node(*node))?;
                self.check_partition(partition)?;
                if isr.is_empty() {
                    return Err(FaultError::Invalid("the ISR must have at least one member".to_owned()));
                }
                let controller = self.check_controller("changed")?;
                controller.can_set_isr(partition, isr).map_err(|reason| unfit(partition, reason))
            }
            ClusterFault::ForceRebalance { group } => {
                let view = self.check_group(group)?.group;
                if view.members.is_empty() {
                    let reason = format!("group {group} has no members, so it cannot be rebalanced");
                    return Err(FaultError::Invalid(reason));
                }
                Ok(())
            }
            ClusterFault::ExpireMember { group, member } => self.member(group, member).map(|_| ()),
        }
    }

    pub fn check_group(&self, group: &StrBytes) -> Result<GroupStatus, FaultError> {
        self.group(group).ok_or_else(|| FaultError::NoGroup {
            group: group.clone(),
            known: list_known("groups", self.groups().keys()),
        })
    }

    /// Resolves a member id or `client.id` to a member id.
    fn member(&self, group: &StrBytes, member: &StrBytes) -> Result<StrBytes, FaultError> {
        let members = self.check_group(group)?.group.members;
        let found = members.iter().find(|(id, client)| *id == member || *client == member);
        found.map(|(id, _)| id.clone()).ok_or_else(|| FaultError::NoMember {
            group: group.clone(),
            member: member.clone(),
            known: list_known("members", members.keys()),
        })
    }

    /// Returns whether a partition's ISR is too small for writes, or `None` without a running
    /// leader.
    pub fn is_below_min_isr(&self, partition: &TopicPartition) -> Option<bool> {
        let leader = self.last_known_partition(partition)?.leader?;
        let clock = self.slots[self.slot(leader)?].idle_clock(self.now());
        let state = self.broker(leader)?.leader_reasons(partition, clock)?;
        Some(state.isr.len() < state.min_isr)
    }

    /// Returns whether a group has a member with this id and without a `group.instance.id`.
    pub fn has_dynamic_member(&self, group: &StrBytes, member: &StrBytes) -> bool {
        let (Some(status), Ok(stored_in)) = (self.group(group), self.partition_of_group(group)) else {
            return false;
        };
        let instance = || {
            let Some(Node::Broker(broker)) = &self.slots[self.slot(status.coordinator)?].node else {
                return None;
            };
            broker.inspect_group(stored_in.partition, group)?.member(member)?.instance.clone()
        };
        status.group.members.contains_key(member) && instance().is_none()
    }

    /// Ends the session of a member that has disconnected, unless its coordinator is paused.
    pub(crate) fn expire_disconnected_member(
        &mut self,
        group: &StrBytes,
        member: &StrBytes,
        out: &mut Vec<Output>,
    ) {
        let Some(GroupStatus { coordinator, .. }) = self.group(group) else { return };
        let can_step =
            self.slot(coordinator).is_some_and(|slot| !self.slots[slot].inbox.is_blocked(self.now()));
        if can_step && self.has_dynamic_member(group, member) {
            self.step_broker(coordinator, out, |broker, ctx| {
                broker.expire_disconnected_member(ctx, group, member)
            });
        }
    }

    /// Returns the `__consumer_offsets` partition that stores a group.
    pub fn partition_of_group(&self, group: &StrBytes) -> Result<TopicPartition, FaultError> {
        let topic = StrBytes::from_static_str(GROUP_METADATA_TOPIC);
        self.check_partition(&TopicPartition::new(topic.clone(), 0))?;
        let count = self.topics().get(&topic).copied().unwrap_or(1);
        Ok(TopicPartition::new(topic, klamm_broker::partition_for_group(group, count)))
    }

    pub(crate) fn arm_cluster(&mut self, id: FaultId, fault: ClusterFault, out: &mut Vec<Output>) {
        if let ClusterFault::HoldIsr { partition } = &fault {
            let proposals = RequestMatch::api(ApiKey::AlterPartition).topic_partition(partition);
            self.arm_request(id, proposals, ExtraFilter::All, RequestAction::Hold);
            return;
        }
        if let ClusterFault::Log { partition, work } = &fault {
            return self.force_log_work(id, partition, *work, out);
        }
        self.faults.registry.disarm(id);
        self.fired(id, None, || fault.to_string());
        match fault {
            ClusterFault::HoldIsr { .. } | ClusterFault::Log { .. } => {}
            ClusterFault::AddController { node } => self.add_controller(node, out),
            ClusterFault::MoveLeader { partition, to } => self.move_leader(&partition, to, out),
            ClusterFault::MoveCoordinator { group, to } => {
                if let Ok(partition) = self.partition_of_group(&group) {
                    self.move_leader(&partition, to, out);
                }
            }
            ClusterFault::SetIsr { partition, isr } => {
                self.step_controller(out, |controller, ctx| controller.set_isr(ctx, &partition, &isr));
            }
            ClusterFault::ForceRebalance { group } => {
                self.step_coordinator(&group, out, |broker, ctx| broker.force_rebalance(ctx, &group));
            }
            ClusterFault::ExpireMember { group, member } => {
                if let Ok(member) = self.member(&group, &member) {
                    self.step_coordinator(&group, out, |broker, ctx| {
                        broker.expire_member(ctx, &group, &member)
                    });
                }
            }
        }
    }

    fn move_leader(&mut self, partition: &TopicPartition, to: NodeId, out: &mut Vec<Output>) {
        self.step_controller(out, |controller, ctx| controller.move_leader(ctx, partition, to));
    }

    pub(crate) fn expire_session(&mut self, broker: NodeId, out: &mut Vec<Output>) {
        self.step_controller(out, |controller, ctx| controller.expire_session(ctx, broker));
    }

    fn step_controller(
        &mut self,
        out: &mut Vec<Output>,
        step: impl FnOnce(&mut Controller, &mut klamm_common::Ctx<'_>),
    ) {
        let Some(slot) = self.responsive_controller().map(|(slot, _)| slot) else { return };
        self.run_step(slot, out, |node, ctx| {
            if let Node::Controller(controller) = node {
                step(controller, ctx);
            }
        });
    }

    fn step_coordinator(
        &mut self,
        group: &StrBytes,
        out: &mut Vec<Output>,
        step: impl FnOnce(&mut klamm_broker::Broker, &mut klamm_common::Ctx<'_>),
    ) {
        if let Some(coordinator) = self.groups().get(group).map(|status| status.coordinator) {
            self.step_broker(coordinator, out, step);
        }
    }

    /// Runs a fault's step on a broker. Its writes are replicated by messages, which arrive after
    /// the rest of the fault and after the request that triggered it.
    pub(super) fn step_broker(
        &mut self,
        broker: NodeId,
        out: &mut Vec<Output>,
        step: impl FnOnce(&mut klamm_broker::Broker, &mut klamm_common::Ctx<'_>),
    ) {
        let Some(slot) = self.slot(broker) else { return };
        let was_suspended = self.fast_path.is_suspended;
        self.fast_path.is_suspended = !self.faults.acts_as_in_0_4;
        self.run_step(slot, out, |node, ctx| {
            if let Node::Broker(broker) = node {
                step(broker, ctx);
            }
        });
        self.fast_path.is_suspended = was_suspended;
    }
}
