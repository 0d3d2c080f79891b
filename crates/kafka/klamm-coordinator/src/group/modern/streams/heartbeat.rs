//! StreamsGroupHeartbeat.

use klamm_common::config::group_resource::STREAMS_HEARTBEAT_INTERVAL_MS;
use klamm_common::{Ctx, GroupEvent, Rejection, ReplyTo, RequestContext};
use klamm_wire::StrBytes;
use klamm_wire::messages::create_topics_request::CreatableTopic;
use klamm_wire::messages::streams_group_heartbeat_response::TaskIds;
use klamm_wire::messages::{ResponseKind, StreamsGroupHeartbeatRequest, StreamsGroupHeartbeatResponse};

use super::heartbeat_request::StreamsHeartbeat;
use super::member::{StreamsMember, StreamsMemberState};
use super::plan::{HeartbeatPlan, RACK_AWARE_TAGS};
use super::status::{MISSING_INTERNAL_TOPICS, status};
use super::target::NUM_STANDBY_REPLICAS;
use super::tasks::{Task, by_subtopology};
use crate::group::deferred::DeferredEvent;
use crate::group::env::Env;
use crate::group::shard::Shard;
use crate::group::write::WriteOutcome;

impl Shard {
    /// Handles a StreamsGroupHeartbeat.
    pub(crate) fn streams_heartbeat(
        &mut self,
        env: &mut Env<'_, '_>,
        rc: &RequestContext,
        request: StreamsGroupHeartbeatRequest,
    ) {
        let result = StreamsHeartbeat::new(rc, request).and_then(|heartbeat| match heartbeat.is_leaving() {
            true => self.streams_leave(env, &heartbeat),
            false => self.apply_streams_heartbeat(env, &heartbeat),
        });
        if let Err(rejection) = result {
            reply_error(env.ctx, rc.reply_to, &rejection);
        }
    }

    fn apply_streams_heartbeat(
        &mut self,
        env: &mut Env<'_, '_>,
        heartbeat: &StreamsHeartbeat,
    ) -> Result<(), Rejection> {
        let plan = self.plan_streams_heartbeat(env, heartbeat)?;
        let mut response = response(env, heartbeat, &plan);
        let HeartbeatPlan { records, member, reconciled, transient, mut missing_topics, cause, .. } = plan;
        let unauthorized = missing_topics.iter().map(|topic| topic.name.as_str());
        let unauthorized: Vec<&str> =
            unauthorized.filter(|topic| !env.host.can_create_topic(topic)).collect();
        if !unauthorized.is_empty() {
            report_unauthorized_topics(&mut response, &unauthorized);
            missing_topics.clear();
        }
        let group = self.groups.streams(&heartbeat.group);
        if group.is_none_or(|group| group.member(&member.id).is_none()) && env.ctx.tracing() {
            env.ctx.trace(GroupEvent::MemberJoined {
                group: heartbeat.group.clone(),
                member: member.id.clone(),
            });
        }
        let delay_ms = env.streams_initial_delay_ms(&heartbeat.group);
        if group.is_none_or(|group| group.is_empty()) && delay_ms > 0 {
            env.set_timer_if_absent(self.initial_rebalance_timer(&heartbeat.group), delay_ms);
        }
        self.set_streams_session(env, &heartbeat.group, &member.id);
        if reconciled {
            self.update_revocation_timer(env, &heartbeat.group, &member);
        }
        let deferred = DeferredEvent::StreamsHeartbeat {
            to: heartbeat.to,
            response: Box::new(response),
            group: heartbeat.group.clone(),
            missing_topics,
        };
        let replaced = self.static_member_id(&heartbeat.group, heartbeat.instance_id.as_ref());
        let write_outcome = self.write_modern(env, &heartbeat.group, records, deferred, cause);
        write_outcome.report_replaced(env.ctx, &heartbeat.group, replaced.as_ref(), &member.id);
        if let (Some(transient), Some(group)) = (transient, self.groups.streams_mut(&heartbeat.group))
            && !matches!(write_outcome, WriteOutcome::Failed(_))
        {
            group.transient = transient;
        }
        Ok(())
    }

    /// Sets the rebalance timer if the member has tasks to revoke, and cancels it otherwise.
    fn update_revocation_timer(&self, env: &mut Env<'_, '_>, group: &StrBytes, member: &StreamsMember) {
        let timer = self.rebalance_timer(group, &member.id);
        match member.state {
            StreamsMemberState::UnrevokedTasks => env.set_timer(timer, member.rebalance_timeout_ms),
            _ => env.cancel_timer(timer),
        }
    }

    /// Starts the member timers of a group that was just loaded.
    pub(crate) fn schedule_streams_sessions(&self, env: &mut Env<'_, '_>, id: &StrBytes) {
        let Some(group) = self.groups.streams(id) else { return };
        for member in group.members() {
            self.set_streams_session(env, id, &member.id);
            if member.state == StreamsMemberState::UnrevokedTasks {
                self.update_revocation_timer(env, id, member);
            }
        }
    }

    /// Completes a heartbeat once its records are committed. Requests the creation of missing
    /// internal topics, and adds any errors from the last attempt to the response.
    pub(crate) fn complete_streams_heartbeat(
        env: &mut Env<'_, '_>,
        to: ReplyTo,
        mut response: StreamsGroupHeartbeatResponse,
        group: &StrBytes,
        missing_topics: Vec<CreatableTopic>,
    ) {
        if !missing_topics.is_empty() {
            // A creation error is reported for two heartbeat intervals.
            let interval_ms = env.streams_heartbeat_interval_ms(group);
            let failed =
                env.host.create_streams_topics(env.ctx, missing_topics, interval_ms.saturating_mul(2));
            let mut statuses = response.status.iter_mut().flatten();
            if let Some(status) = statuses.find(|status| status.status_code == MISSING_INTERNAL_TOPICS)
                && !failed.is_empty()
            {
                let shown: Vec<String> =
                    failed.iter().take(3).map(|(topic, error)| format!("{topic} ({error})")).collect();
                let more = failed.len() - shown.len();
                let more = if more > 0 { format!(" and {more} more") } else { String::new() };
                let text = format!("{}; Creation failed: {}{more}.", status.status_detail, shown.join(", "));
                status.status_detail = StrBytes::from_string(text);
            }
        }
        env.ctx.reply(to, ResponseKind::StreamsGroupHeartbeat(response));
    }
}

impl Env<'_, '_> {
    /// Returns a streams group's heartbeat interval, in milliseconds.
    pub(super) fn streams_heartbeat_interval_ms(&self, group: &StrBytes) -> i32 {
        self.group_config_or(group, STREAMS_HEARTBEAT_INTERVAL_MS, self.config.streams.heartbeat_interval_ms)
    }

    /// Returns the time that a streams group's first target assignment waits for more members, in
    /// milliseconds.
    pub(super) fn streams_initial_delay_ms(&self, group: &StrBytes) -> i32 {
        use klamm_common::config::group_resource::STREAMS_INITIAL_REBALANCE_DELAY_MS;
        self.group_config_or(group, STREAMS_INITIAL_REBALANCE_DELAY_MS, self.config.streams.initial_delay_ms)
    }

    /// Returns the settings that affect a streams group's assignment.
    pub(super) fn streams_assignment_configs(
        &self,
        group: &StrBytes,
    ) -> klamm_sorted::SortedMap<StrBytes, StrBytes> {
        use klamm_common::config::group_resource::{
            STREAMS_NUM_STANDBY_REPLICAS, STREAMS_RACK_AWARE_ASSIGNMENT_TAGS,
        };
        let streams = &self.config.streams;
        let replicas =
            self.group_config_or(group, STREAMS_NUM_STANDBY_REPLICAS, streams.num_standby_replicas);
        let mut configs = klamm_sorted::SortedMap::from([(
            StrBytes::from_static_str(NUM_STANDBY_REPLICAS),
            StrBytes::from_string(replicas.to_string()),
        )]);
        let overridden = self.host.group_override(group, STREAMS_RACK_AWARE_ASSIGNMENT_TAGS.name());
        let tags: Vec<String> = match overridden {
            Some(overridden) => {
                overridden.split(',').map(|tag| tag.trim().to_owned()).filter(|t| !t.is_empty()).collect()
            }
            None => streams.rack_aware_tags.clone(),
        };
        if !tags.is_empty() {
            configs.insert(StrBytes::from_static_str(RACK_AWARE_TAGS), StrBytes::from_string(tags.join(",")));
        }
        configs
    }
}

fn response(
    env: &Env<'_, '_>,
    heartbeat: &StreamsHeartbeat,
    plan: &HeartbeatPlan,
) -> StreamsGroupHeartbeatResponse {
    use klamm_common::config::group_resource::{
        STREAMS_ACCEPTABLE_RECOVERY_LAG, STREAMS_TASK_OFFSET_INTERVAL_MS,
    };
    let streams = &env.config.streams;
    let lag = env.host.group_override(&heartbeat.group, STREAMS_ACCEPTABLE_RECOVERY_LAG.name());
    let lag = lag.and_then(|lag| lag.trim().parse().ok()).unwrap_or(streams.acceptable_recovery_lag);
    let member = &plan.member;
    let response = StreamsGroupHeartbeatResponse::default()
        .with_member_id(member.id.clone())
        .with_member_epoch(member.epoch)
        .with_heartbeat_interval_ms(env.streams_heartbeat_interval_ms(&heartbeat.group))
        .with_task_offset_interval_ms(env.group_config_or(
            &heartbeat.group,
            STREAMS_TASK_OFFSET_INTERVAL_MS,
            streams.task_offset_interval_ms,
        ))
        .with_acceptable_recovery_lag(lag)
        .with_status(Some(plan.statuses.clone()))
        .with_endpoint_information_epoch(plan.endpoints.0)
        .with_partitions_by_user_endpoint(plan.endpoints.1.clone());
    if !heartbeat.is_joining() && plan.before.assigned == member.assigned {
        return response;
    }
    response
        .with_active_tasks(Some(task_ids(member.assigned.active.keys())))
        .with_standby_tasks(Some(task_ids(&member.assigned.standby)))
        .with_warmup_tasks(Some(Vec::new()))
}

/// Adds a status for the topics that the client is not authorized to create. In that case no topic
/// is created.
fn report_unauthorized_topics(response: &mut StreamsGroupHeartbeatResponse, topics: &[&str]) {
    let text = format!("Unauthorized to CREATE on topics {}.", topics.join(", "));
    let statuses = response.status.get_or_insert_default();
    match statuses.iter_mut().find(|status| status.status_code == MISSING_INTERNAL_TOPICS) {
        Some(status) => {
            status.status_detail = StrBytes::from_string(format!("{}; {text}", status.status_detail));
        }
        None => statuses.push(status(MISSING_INTERNAL_TOPICS, text)),
    }
}

fn task_ids<'t>(tasks: impl IntoIterator<Item = &'t Task>) -> Vec<TaskIds> {
    let ids = by_subtopology(tasks)
        .map(|(id, partitions)| TaskIds::default().with_subtopology_id(id).with_partitions(partitions));
    ids.collect()
}

/// Sends an error response to a heartbeat.
pub(crate) fn reply_error(ctx: &mut Ctx<'_>, to: ReplyTo, rejection: &Rejection) {
    let response = StreamsGroupHeartbeatResponse::default()
        .with_error_code(ctx.reject(to, rejection).code())
        .with_error_message(rejection.message());
    ctx.reply(to, ResponseKind::StreamsGroupHeartbeat(response));
}
