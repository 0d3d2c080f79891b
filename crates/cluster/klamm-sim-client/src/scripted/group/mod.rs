//! Group membership, following the rules of the Java client. In the [`classic`] protocol the group
//! leader computes the assignment; in the [`modern`] one the coordinator does (KIP-848).
//!
//! A member joins during a poll. Between polls it sends heartbeats until `max.poll.interval.ms`
//! expires. It never commits automatically (`enable.auto.commit=false`).

mod classic;
mod coordinator;
mod modern;
mod offsets;

use klamm_common::{NodeId, Timestamp};
use klamm_wire::messages::GroupId;
use klamm_wire::{ErrorCode, StrBytes};

pub use self::classic::Assignor;
pub(super) use self::classic::ClassicMember;
use self::coordinator::Coordinator;
pub(super) use self::modern::ModernMember;
pub(super) use self::offsets::{OffsetsProgress, PendingCommit, PendingOffsetFetch};
use super::base::ClientBase;
use super::error::ClientError;
use super::settings::{GroupProtocol, GroupSettings};
use crate::ctx::{ClientCtx, ClientResponse};

/// The state of a group member.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MemberState {
    /// Not in the group.
    Unjoined,
    /// Classic protocol: waiting for the JoinGroup response.
    PreparingRebalance,
    /// Classic protocol: waiting for the SyncGroup response.
    CompletingRebalance,
    /// Consumer protocol: joining, or about to join.
    Joining,
    /// Consumer protocol: received a new target assignment and has not applied it yet.
    Reconciling,
    /// Consumer protocol: applied a new assignment and is about to acknowledge it.
    Acknowledging,
    /// The member owns its assignment.
    Stable,
    /// Consumer protocol: left the group because `max.poll.interval.ms` expired, and rejoins at the
    /// next poll.
    Stale,
}

/// A member's own view of its group membership.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberStatus {
    /// The member's state.
    pub state: MemberState,
    /// The member id, or empty if there is none. The coordinator generates it in the classic
    /// protocol, and the member in the consumer protocol.
    pub member_id: StrBytes,
    /// The generation or member epoch, or -1.
    pub generation: i32,
    /// Whether the member is the group leader. Always `false` in the consumer protocol.
    pub leads: bool,
    /// The group coordinator, as far as the member knows.
    pub coordinator: Option<NodeId>,
}

/// The member fields of an OffsetCommit request.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct CommitIdentity {
    /// The generation or member epoch, or -1 for a non-member.
    generation: i32,
    member_id: StrBytes,
    instance: Option<StrBytes>,
}

/// The partitions that a member gives up before it joins.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum JoinPrepare {
    /// All partitions are lost: the member is out of the group, so others may already own them.
    LoseAll,
    /// Revoke all partitions.
    RevokeAll,
    /// Revoke only the partitions of topics that are no longer subscribed.
    KeepSubscribed,
}

fn group_id(settings: &GroupSettings) -> GroupId {
    GroupId(settings.group_id.clone())
}

/// A member that uses either group protocol.
#[derive(Debug, Clone)]
pub(super) enum Member {
    Classic(ClassicMember),
    Modern(ModernMember),
}

/// Evaluates an expression on the member, regardless of its protocol.
macro_rules! either {
    ($self:expr, $member:ident => $what:expr) => {
        match $self {
            Member::Classic($member) => $what,
            Member::Modern($member) => $what,
        }
    };
}

impl Member {
    pub(super) fn new(settings: GroupSettings) -> Self {
        match settings.protocol {
            GroupProtocol::Classic => Self::Classic(ClassicMember::new(settings)),
            GroupProtocol::Consumer => Self::Modern(ModernMember::new(settings)),
        }
    }

    pub(super) fn status(&self) -> MemberStatus {
        either!(self, member => member.status())
    }

    /// Returns the generation or member epoch, or -1.
    pub(super) const fn generation(&self) -> i32 {
        either!(self, member => member.generation())
    }

    /// Returns `true` if the member is in the group or wants to join it.
    pub(super) const fn is_subscribed(&self) -> bool {
        either!(self, member => member.is_subscribed())
    }

    /// Returns the fatal error, if any.
    pub(super) const fn failure(&self) -> Option<&ClientError> {
        either!(self, member => member.failure())
    }

    /// Returns the subscribed topics.
    pub(super) fn topics(&self) -> &[StrBytes] {
        either!(self, member => member.topics())
    }

    /// Replaces the subscription.
    pub(super) fn subscribe(&mut self, base: &mut ClientBase, topics: Vec<StrBytes>) {
        for topic in &topics {
            base.metadata.add_topic(topic);
        }
        either!(self, member => member.subscribe(topics));
    }

    /// Leaves the group and clears the subscription.
    pub(super) fn unsubscribe(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        either!(self, member => member.unsubscribe(ctx, base));
    }

    /// Resets the poll timer.
    pub(super) fn reset_poll_timer(&mut self, now: Timestamp) {
        either!(self, member => member.reset_poll_timer(now));
    }

    /// Runs the background work between polls, such as heartbeats.
    pub(super) fn poll(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        either!(self, member => member.poll(ctx, base));
    }

    pub(super) fn find_coordinator(&mut self, ctx: &mut ClientCtx<'_>, base: &mut ClientBase) {
        either!(self, member => member.find_coordinator(ctx, base));
    }

    /// Handles a response to one of the member's requests. Returns `false` for any other response.
    pub(super) fn on_response(
        &mut self,
        ctx: &mut ClientCtx<'_>,
        base: &mut ClientBase,
        correlation_id: i32,
        response: &ClientResponse,
    ) -> bool {
        either!(self, member => member.on_response(ctx, base, correlation_id, response))
    }

    pub(super) fn next_deadlines(&self) -> Box<dyn Iterator<Item = Timestamp> + '_> {
        either!(self, member => Box::new(member.next_deadlines()))
    }

    fn settings(&self) -> &GroupSettings {
        either!(self, member => member.settings())
    }

    fn coordinator(&mut self) -> &mut Coordinator {
        either!(self, member => &mut member.coordinator)
    }

    /// Returns the error that prevents a commit now, if any.
    fn commit_precondition_error(&self) -> Option<ClientError> {
        match self {
            Self::Classic(member) => member.commit_precondition_error(),
            // The coordinator decides (`CommitRequestManager`).
            Self::Modern(_) => None,
        }
    }

    /// Returns the member fields to commit with.
    fn identity(&self) -> CommitIdentity {
        either!(self, member => member.identity())
    }

    /// Handles a non-retriable error for a commit that was sent as `sent`.
    fn on_commit_error(&mut self, error: ErrorCode, sent: &CommitIdentity) -> ClientError {
        match self {
            Self::Classic(member) => member.on_commit_error(error, sent),
            Self::Modern(member) => member.on_commit_error(error),
        }
    }
}
