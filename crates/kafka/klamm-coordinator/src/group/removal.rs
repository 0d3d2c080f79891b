//! The reasons for which the coordinator removes a member from its group.

use klamm_common::config::Key;
use klamm_common::config::group_resource::{
    CONSUMER_SESSION_TIMEOUT_MS, SHARE_SESSION_TIMEOUT_MS, STREAMS_SESSION_TIMEOUT_MS,
};
use klamm_common::config::{group, share, streams};
use klamm_common::trace::cause::RemovalCause;
use klamm_common::{Ctx, Removed};
use klamm_wire::StrBytes;

use super::config::NEW_MEMBER_JOIN_TIMEOUT_MS;
use super::env::Env;
use super::groups::Group;
use super::shard::Shard;
use super::write::WriteOutcome;
use crate::owned::to_owned_str;
use crate::reason::duration;

/// The timeouts of a member.
struct Timeouts {
    session_ms: i32,
    /// The name of the setting for `session_ms`.
    session_setting: &'static str,
    rebalance_ms: i32,
    /// Whether the member is waiting for its first JoinGroup response.
    is_new: bool,
}

/// Reports that a member was removed.
pub(crate) fn report(ctx: &mut Ctx<'_>, group: &StrBytes, member: &StrBytes, reason: impl Into<String>) {
    ctx.report_removal(Removed::Member { group: to_owned_str(group), member: to_owned_str(member) }, reason);
}

/// Reports that the member `new_id` has replaced the static member `old_id`.
pub(crate) fn report_replaced(ctx: &mut Ctx<'_>, group: &StrBytes, old_id: &StrBytes, new_id: &StrBytes) {
    if old_id != new_id {
        report(ctx, group, old_id, format!("member {new_id} joined with the same group.instance.id"));
    }
}

/// Returns the reason for removing a member that did not take a step of a rebalance in time.
#[cold]
pub(crate) fn missed_rebalance(step: &str, timeout_ms: i32) -> String {
    let timeout = duration(timeout_ms);
    format!("it did not {step} within the rebalance timeout of {timeout} (a consumer's max.poll.interval.ms)")
}

impl WriteOutcome {
    /// Reports that the member `new_id` has replaced a static member, unless the write has failed.
    pub(crate) fn report_replaced(
        &self,
        ctx: &mut Ctx<'_>,
        group: &StrBytes,
        old_id: Option<&StrBytes>,
        new_id: &StrBytes,
    ) {
        if let (Self::Appended, Some(old_id)) = (self, old_id) {
            report_replaced(ctx, group, old_id, new_id);
        }
    }
}

impl Shard {
    /// Returns the id of the member of a consumer or streams group that has this instance id.
    pub(crate) fn static_member_id(
        &self,
        group: &StrBytes,
        instance_id: Option<&StrBytes>,
    ) -> Option<StrBytes> {
        let instance_id = instance_id?;
        match self.groups.group(group)? {
            Group::Consumer(group) => Some(group.static_member(instance_id)?.id.clone()),
            Group::Streams(group) => Some(group.static_member(instance_id)?.id.clone()),
            Group::Classic(_) | Group::Share(_) => None,
        }
    }

    /// Returns the reason for removing a member, or `None` if its group does not have it.
    #[cold]
    pub(crate) fn removal_reason(
        &self,
        env: &Env<'_, '_>,
        group: &StrBytes,
        member: &StrBytes,
        cause: RemovalCause,
    ) -> Option<String> {
        let timeouts = self.timeouts(env, group, member)?;
        let session = duration(timeouts.session_ms);
        let missed = |step| missed_rebalance(step, timeouts.rebalance_ms);
        Some(match cause {
            RemovalCause::Left => "it left the group".to_owned(),
            RemovalCause::SessionExpired if timeouts.is_new => format!(
                "it waited {} for its first JoinGroup response, which is Kafka's fixed limit for a new \
                 member",
                duration(NEW_MEMBER_JOIN_TIMEOUT_MS)
            ),
            RemovalCause::SessionExpired | RemovalCause::ShareSessionExpired => {
                format!("it sent no heartbeat for {session} ({})", timeouts.session_setting)
            }
            RemovalCause::SessionExpiredByFault => "an injected fault expired its session".to_owned(),
            RemovalCause::DisconnectedInFastMode => {
                format!("it disconnected, and fast mode does not wait for its session timeout of {session}")
            }
            RemovalCause::JoinTimeout => missed("join again"),
            RemovalCause::SyncTimeout => missed("send SyncGroup"),
            RemovalCause::PartitionRevocationTimeout => missed("revoke its partitions"),
            RemovalCause::TaskRevocationTimeout => missed("revoke its tasks"),
            // A classic group gives its own reasons for the first three.
            RemovalCause::LeftBeforeJoining
            | RemovalCause::RemovedByInstanceId
            | RemovalCause::PendingIdExpired
            | RemovalCause::Other(_) => cause.as_str().to_owned(),
        })
    }

    fn timeouts(&self, env: &Env<'_, '_>, id: &StrBytes, member: &StrBytes) -> Option<Timeouts> {
        let of_client = |session_ms, rebalance_ms| Timeouts {
            session_ms,
            session_setting: "session.timeout.ms",
            rebalance_ms,
            is_new: false,
        };
        let of_group = |group_key: Key<i32>, broker_key: Key<i32>, default_ms, rebalance_ms| {
            let is_overridden = env.host.group_override(id, group_key.name()).is_some();
            Timeouts {
                session_ms: env.group_config_or(id, group_key, default_ms),
                session_setting: if is_overridden { group_key.name() } else { broker_key.name() },
                rebalance_ms,
                is_new: false,
            }
        };
        Some(match self.groups.group(id)? {
            Group::Classic(classic) => {
                let member = classic.member(member)?;
                let timeouts = of_client(member.session_timeout_ms, member.rebalance_timeout_ms);
                Timeouts { is_new: member.is_new, ..timeouts }
            }
            Group::Consumer(consumer) => {
                let member = consumer.member(member)?;
                match &member.classic {
                    Some(classic) => of_client(classic.session_timeout_ms, member.rebalance_timeout_ms),
                    None => of_group(
                        CONSUMER_SESSION_TIMEOUT_MS,
                        group::GROUP_CONSUMER_SESSION_TIMEOUT_MS,
                        env.config.consumer.session_timeout_ms,
                        member.rebalance_timeout_ms,
                    ),
                }
            }
            Group::Streams(streams) => of_group(
                STREAMS_SESSION_TIMEOUT_MS,
                streams::GROUP_STREAMS_SESSION_TIMEOUT_MS,
                env.config.streams.session_timeout_ms,
                streams.member(member)?.rebalance_timeout_ms,
            ),
            Group::Share(share) => {
                share.member(member)?;
                // A member of a share group has nothing to revoke, and so no rebalance timeout.
                let default_ms = env.config.share.session_timeout_ms;
                of_group(SHARE_SESSION_TIMEOUT_MS, share::GROUP_SHARE_SESSION_TIMEOUT_MS, default_ms, 0)
            }
        })
    }
}
