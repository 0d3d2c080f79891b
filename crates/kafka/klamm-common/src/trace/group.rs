//! Trace events of groups.

use std::fmt;

use klamm_wire::StrBytes;

use super::TraceKind;
use super::cause::RemovalCause;
use crate::ids::TopicPartition;

/// An event of the group coordinator.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum GroupEvent {
    /// A group changed state.
    GroupState {
        /// The group.
        group: StrBytes,
        /// The previous state.
        from: &'static str,
        /// The new state.
        to: &'static str,
        /// The group's generation.
        generation: i32,
        /// The reason.
        cause: &'static str,
    },
    /// A member joined a group.
    MemberJoined {
        /// The group.
        group: StrBytes,
        /// The member.
        member: StrBytes,
    },
    /// A static member rejoined with a new member id, and the old id is fenced (KIP-345).
    MemberReplaced {
        /// The group.
        group: StrBytes,
        /// The `group.instance.id`.
        instance: StrBytes,
        /// The old member id.
        from: StrBytes,
        /// The new member id.
        to: StrBytes,
    },
    /// A member was removed from a group.
    MemberRemoved {
        /// The group.
        group: StrBytes,
        /// The member.
        member: StrBytes,
        /// The reason.
        cause: RemovalCause,
    },
    /// The epoch of a group that uses the consumer protocol was bumped, so its target assignment
    /// must be recomputed.
    GroupEpochBumped {
        /// The group.
        group: StrBytes,
        /// The new group epoch.
        epoch: i32,
        /// The reason.
        cause: &'static str,
    },
    /// The coordinator computed a group's target assignment.
    TargetAssignmentComputed {
        /// The group.
        group: StrBytes,
        /// The assignment epoch.
        epoch: i32,
    },
    /// A member of a consumer group made a reconciliation step towards its target assignment.
    MemberReconciled {
        /// The group.
        group: StrBytes,
        /// The member.
        member: StrBytes,
        /// The member epoch.
        epoch: i32,
        /// The member's state, by Kafka's name.
        state: &'static str,
        /// The assigned partitions.
        assigned: Vec<TopicPartition>,
        /// The partitions pending revocation.
        revoking: Vec<TopicPartition>,
    },
    /// A member of a streams group made a reconciliation step towards its target assignment.
    TasksReconciled {
        /// The group.
        group: StrBytes,
        /// The member.
        member: StrBytes,
        /// The member epoch.
        epoch: i32,
        /// The member's state, by Kafka's name.
        state: &'static str,
        /// The active tasks, in the format of Kafka Streams, such as `0_1`.
        active: Vec<String>,
        /// The standby tasks.
        standby: Vec<String>,
        /// The active and standby tasks pending revocation.
        revoking: Vec<String>,
    },
    /// A non-empty group migrated to another protocol.
    GroupConverted {
        /// The group.
        group: StrBytes,
        /// The previous group type.
        from: &'static str,
        /// The new group type.
        to: &'static str,
        /// The generation that became the group epoch, or vice versa.
        epoch: i32,
    },
    /// A coordinator loaded its partition of `__consumer_offsets`.
    GroupsLoaded {
        /// The partition.
        partition: TopicPartition,
        /// The leader epoch of the partition.
        epoch: i32,
        /// The number of groups loaded.
        groups: usize,
        /// The number of committed offsets loaded.
        offsets: usize,
    },
    /// A member's pending request was dropped without a response, as in Kafka. The client waits
    /// until its own timeout.
    RequestForgotten {
        /// The group.
        group: StrBytes,
        /// The member.
        member: StrBytes,
        /// `JoinGroup` or `SyncGroup`.
        api: &'static str,
        /// The reason.
        cause: &'static str,
    },
}

impl GroupEvent {
    /// Returns the partition that the event refers to, if any.
    pub const fn partition(&self) -> Option<&TopicPartition> {
        match self {
            Self::GroupsLoaded { partition, .. } => Some(partition),
            _ => None,
        }
    }
}

impl From<GroupEvent> for TraceKind {
    fn from(event: GroupEvent) -> Self {
        Self::Group(event)
    }
}

impl fmt::Display for GroupEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::GroupState { group, from, to, generation, cause } => {
                write!(f, "group {group} {from} -> {to} generation {generation}: {cause}")
            }
            Self::MemberJoined { group, member } => write!(f, "group {group} member {member} joined"),
            Self::MemberReplaced { group, instance, from, to } => {
                write!(f, "group {group} static member {instance} is {to}, no longer {from}")
            }
            Self::MemberRemoved { group, member, cause } => {
                write!(f, "group {group} member {member} removed: {cause}")
            }
            Self::GroupEpochBumped { group, epoch, cause } => {
                write!(f, "group {group} epoch {epoch}: {cause}")
            }
            Self::TargetAssignmentComputed { group, epoch } => {
                write!(f, "group {group} target of epoch {epoch} computed")
            }
            Self::MemberReconciled { group, member, epoch, state, assigned, revoking } => {
                write!(f, "group {group} member {member} epoch {epoch} {state}: has [")?;
                list(f, assigned)?;
                f.write_str("]")?;
                if !revoking.is_empty() {
                    f.write_str(", gives up [")?;
                    list(f, revoking)?;
                    f.write_str("]")?;
                }
                Ok(())
            }
            Self::TasksReconciled { group, member, epoch, state, active, standby, revoking } => {
                write!(
                    f,
                    "group {group} member {member} epoch {epoch} {state}: runs [{}]",
                    active.join(", ")
                )?;
                for (what, tasks) in [("copies", standby), ("gives up", revoking)] {
                    if !tasks.is_empty() {
                        write!(f, ", {what} [{}]", tasks.join(", "))?;
                    }
                }
                Ok(())
            }
            Self::GroupConverted { group, from, to, epoch } => {
                write!(f, "group {group} is a {to} group, no longer a {from} one, epoch {epoch}")
            }
            Self::GroupsLoaded { partition, epoch, groups, offsets } => {
                write!(f, "{partition} loaded in epoch {epoch}: {groups} groups, {offsets} offsets")
            }
            Self::RequestForgotten { group, member, api, cause } => {
                write!(f, "group {group} member {member} gets no response to its {api}: {cause}")
            }
        }
    }
}

fn list(f: &mut fmt::Formatter<'_>, partitions: &[TopicPartition]) -> fmt::Result {
    for (index, partition) in partitions.iter().enumerate() {
        let comma = if index == 0 { "" } else { ", " };
        write!(f, "{comma}{partition}")?;
    }
    Ok(())
}
