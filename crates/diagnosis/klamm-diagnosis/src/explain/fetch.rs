//! Explains why a follower does not replicate from its leader, or does so slowly.

use std::time::Duration;

use klamm_common::trace::phrases::seconds;
use klamm_common::{EventKind, NodeId, TopicPartition, TraceEvent};
use klamm_wire::ApiKey;

use super::routes::Route;
use super::{Explainer, Fact};

/// The time from which a growing lag is no fluctuation between two windows of a quota.
const MIN_TREND: Duration = Duration::from_secs(30);

const fn replica_fetch(at: &TopicPartition, follower: NodeId, leader: NodeId) -> Route<'_> {
    Route { api: ApiKey::Fetch, from: follower, to: leader, partition: Some(at) }
}

impl<'a> Explainer<'a> {
    /// Returns `true` if a follower is unavailable, or a fault has stopped its fetches.
    pub(super) fn cannot_fetch(&self, at: &TopicPartition, follower: NodeId, leader: NodeId) -> bool {
        !self.is_alive(follower)
            || !self.is_registered(follower)
            || self.world.is_replica_offline(follower, at)
            || self.is_stopped(replica_fetch(at, follower, leader))
    }

    /// Names what affects a follower's fetches now. Adds nothing if the follower is healthy.
    pub(super) fn explain_fetch_failure(&mut self, at: &TopicPartition, follower: NodeId, leader: NodeId) {
        self.explain_replica(at, follower);
        if !self.is_alive(follower) || self.world.is_replica_offline(follower, at) {
            return;
        }
        self.explain_route(replica_fetch(at, follower, leader));
        let Some(status) = self.world.last_known_partition(at) else { return };
        for broker in [follower, leader] {
            if status.logs.get(&broker).is_none_or(|log| log.leader_epoch < status.leader_epoch) {
                self.add(format!("Broker {broker} has not applied the latest metadata of {at}."));
                self.explain_controller_route(broker, ApiKey::Fetch, None);
            }
        }
        let Some(log) = status.logs.get(&follower).filter(|log| Some(log.log_end) != status.log_end()) else {
            return;
        };
        self.explain_corruption(at, leader, log.log_end);
        self.add_event(self.fetch_error(at, follower));
        // A follower knows only the committed records that it lacks.
        let lag = |end: Option<i64>| Some(end? - log.log_end).filter(|lag| *lag > 0);
        if let Some(lag) = lag(status.high_watermark()) {
            self.explain_throttle(at, follower, follower, lag);
        }
        if let Some(lag) = lag(status.log_end()).filter(|_| !status.isr.contains(&follower)) {
            self.explain_throttle(at, follower, leader, lag);
        }
    }

    /// Names the throttle of a broker, if it is delaying a replica that lacks `lag` records.
    fn explain_throttle(
        &mut self,
        at: &TopicPartition,
        replica: NodeId,
        broker: NodeId,
        lag: i64,
    ) -> Option<()> {
        let now = self.world.idle_clock(broker)?.now;
        let delay = self.world.broker(broker)?.throttle_delay(at, replica, now)?;
        let (role, span) = (if broker == replica { "follower" } else { "leader" }, now.since(delay.first));
        self.add_fact(
            Fact::ReplicaThrottled { replica: replica.0, broker: broker.0 },
            format!(
                "Replica {replica} is throttled: {role}.replication.throttled.rate is {} bytes per second on \
             broker {broker}, and has delayed its fetches of {at} for {}.",
                delay.rate,
                seconds(span)
            ),
        );
        let first_lag = delay.first_lag.filter(|first| lag > *first && span >= MIN_TREND)?;
        self.add(format!("In that time, its lag has grown from {first_lag} to {lag} records."));
        Some(())
    }

    /// Returns a follower's latest fetch error, unless its replica has changed since.
    fn fetch_error(&self, at: &TopicPartition, follower: NodeId) -> Option<&'a TraceEvent> {
        let is_of_replica =
            |event: &&TraceEvent| event.node == Some(follower) && event.kind.partition() == Some(at);
        let latest = self.history().find(is_of_replica)?;
        matches!(latest.kind.kind(), EventKind::FetchRefused | EventKind::FetchNotAppended).then_some(latest)
    }
}
