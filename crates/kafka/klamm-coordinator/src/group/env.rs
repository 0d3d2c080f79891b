//! The environment of a shard operation, with helpers for timers and group configuration.

use std::time::Duration;

use klamm_common::config::Key;
use klamm_common::config::group_resource::{
    CONSUMER_ASSIGNMENT_INTERVAL_MS, CONSUMER_HEARTBEAT_INTERVAL_MS, CONSUMER_SESSION_TIMEOUT_MS,
};
use klamm_common::{Ctx, Timestamp};
use klamm_wire::StrBytes;

use super::aggregate::ResponseAggregator;
use super::config::GroupConfig;
use super::deferred::DeferredEvent;
use super::timer::GroupTimer;
use crate::host::Host;
use crate::runtime::StateLog;

/// The resources that a shard operation can use.
pub(crate) struct Env<'e, 'c> {
    pub(crate) host: &'e mut dyn Host,
    /// The context of the current step.
    pub(crate) ctx: &'e mut Ctx<'c>,
    pub(crate) config: &'e GroupConfig,
    /// Responses that span several groups.
    pub(crate) aggregator: &'e mut ResponseAggregator,
    /// The shard's log.
    pub(crate) log: &'e mut StateLog<DeferredEvent>,
}

impl Env<'_, '_> {
    /// Returns the wall-clock time in milliseconds.
    pub(crate) const fn wall_ms(&self) -> i64 {
        self.ctx.wall.millis()
    }

    /// Sets a timer unless it is already set.
    pub(crate) fn set_timer_if_absent(&mut self, timer: GroupTimer, after_ms: i32) {
        if !self.host.has_timer(&timer.clone().into()) {
            self.set_timer(timer, after_ms);
        }
    }

    /// Returns a consumer group's session timeout, in milliseconds.
    pub(crate) fn consumer_session_timeout_ms(&self, group: &StrBytes) -> i32 {
        self.group_config_or(group, CONSUMER_SESSION_TIMEOUT_MS, self.config.consumer.session_timeout_ms)
    }

    /// Returns a consumer group's heartbeat interval, in milliseconds.
    pub(crate) fn consumer_heartbeat_interval_ms(&self, group: &StrBytes) -> i32 {
        self.group_config_or(
            group,
            CONSUMER_HEARTBEAT_INTERVAL_MS,
            self.config.consumer.heartbeat_interval_ms,
        )
    }

    /// Returns the minimum interval between a consumer group's target assignments, in milliseconds.
    pub(crate) fn consumer_assignment_interval_ms(&self, group: &StrBytes) -> i32 {
        self.group_config_or(
            group,
            CONSUMER_ASSIGNMENT_INTERVAL_MS,
            self.config.consumer.assignment_interval_ms,
        )
    }

    /// Returns a group's override of an integer setting, or `default` if it has none.
    pub(crate) fn group_config_or(&self, group: &StrBytes, key: Key<i32>, default: i32) -> i32 {
        let overridden = self.host.group_override(group, key.name());
        overridden.and_then(|value| value.trim().parse().ok()).unwrap_or(default)
    }

    /// Sets a timer to fire in `after_ms` milliseconds. A negative delay counts as 0.
    pub(crate) fn set_timer(&mut self, timer: GroupTimer, after_ms: i32) {
        let at = self.ctx.now + Duration::from_millis(u64::try_from(after_ms).unwrap_or(0));
        self.set_timer_at(timer, at);
    }

    /// Sets or reschedules a timer.
    pub(crate) fn set_timer_at(&mut self, timer: GroupTimer, at: Timestamp) {
        self.host.set_timer(timer.into(), at);
    }

    pub(crate) fn cancel_timer(&mut self, timer: GroupTimer) {
        self.host.cancel_timer(&timer.into());
    }
}
