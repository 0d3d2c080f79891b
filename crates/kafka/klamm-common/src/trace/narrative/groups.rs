//! Describes group events.

use super::super::GroupEvent;
use super::phrases::{List, count};
use crate::state::GroupState;
use crate::trace::cause::RemovalCause;

/// `broker` is the coordinator.
pub(super) fn clause(broker: &str, event: &GroupEvent) -> String {
    match event {
        GroupEvent::GroupState { group, to, cause, .. } => {
            let became = match GroupState::from_name(to) {
                Some(GroupState::PreparingRebalance) => {
                    "started a rebalance and is waiting for its members to rejoin"
                }
                Some(GroupState::CompletingRebalance) => {
                    "completed the join phase and is waiting for the group leader's assignment"
                }
                Some(GroupState::Assigning) => "needs a new target assignment",
                Some(GroupState::Reconciling) => {
                    "has a new target assignment, and its members are reconciling"
                }
                Some(GroupState::Stable) => "completed its rebalance",
                Some(GroupState::Empty) => "became empty",
                Some(GroupState::NotReady) => "is not ready",
                Some(GroupState::Dead) => "was removed",
                None => "changed state",
            };
            format!("group {group} {became} ({to}): {cause}")
        }
        GroupEvent::MemberJoined { group, member } => format!("member {member} joined group {group}"),
        GroupEvent::MemberReplaced { group, instance, from, to } => format!(
            "static member {instance} of group {group} rejoined as {to}, and its old member id {from} \
             is fenced"
        ),
        GroupEvent::MemberRemoved { group, member, cause } => {
            let why = match *cause {
                RemovalCause::SessionExpired | RemovalCause::ShareSessionExpired => {
                    ", because it sent no heartbeat within its session timeout".to_owned()
                }
                RemovalCause::JoinTimeout => {
                    ", because it did not rejoin within the rebalance timeout".to_owned()
                }
                _ => format!(": {cause}"),
            };
            format!("{broker} removed member {member} from group {group}{why}")
        }
        GroupEvent::GroupEpochBumped { group, epoch, cause } => {
            format!("group {group} moved to epoch {epoch} and needs a new target assignment: {cause}")
        }
        GroupEvent::TargetAssignmentComputed { group, epoch } => {
            format!("{broker} computed the target assignment of group {group} for epoch {epoch}")
        }
        GroupEvent::MemberReconciled { group, member, epoch, assigned, revoking, .. } => {
            let has =
                if assigned.is_empty() { "no partitions".to_owned() } else { List(assigned).to_string() };
            let gives_up = match &revoking[..] {
                [] => String::new(),
                revoking => format!(", and must revoke {}", List(revoking)),
            };
            format!("member {member} of group {group} was assigned {has} in epoch {epoch}{gives_up}")
        }
        GroupEvent::TasksReconciled { group, member, epoch, active, standby, revoking, .. } => {
            let has = if active.is_empty() {
                "no active tasks".to_owned()
            } else {
                format!("active tasks {}", List(active))
            };
            let part = |what: &str, tasks: &[String]| match tasks {
                [] => String::new(),
                tasks => format!(", {what} {}", List(tasks)),
            };
            format!(
                "member {member} of group {group} was assigned {has} in epoch {epoch}{}{}",
                part("has standby tasks", standby),
                part("must revoke", revoking)
            )
        }
        GroupEvent::GroupConverted { group, from, to, .. } => {
            format!("group {group} migrated from the {from} protocol to the {to} protocol")
        }
        GroupEvent::GroupsLoaded { partition, groups, offsets, .. } => format!(
            "{broker} became the group coordinator for {partition} and loaded {} and {}",
            count(*groups, "group"),
            count(*offsets, "committed offset")
        ),
        GroupEvent::RequestForgotten { group, member, api, cause } => {
            format!("member {member} of group {group} will get no response to its {api} request: {cause}")
        }
    }
}
