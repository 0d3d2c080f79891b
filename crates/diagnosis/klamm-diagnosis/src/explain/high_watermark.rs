//! Explains what holds back a high watermark, since when, and what will release it.

use std::time::Duration;

use klamm_broker::{FollowerReasons, LeaderReasons};
use klamm_common::trace::phrases::{replicas, seconds};
use klamm_common::{EventKind, NodeId, TopicPartition};
use klamm_wire::ApiKey;

use super::fencing::Session;
use super::obstacles::{Impact, Obstacle};
use super::recovery::{Needs, Replicas};
use super::routes::Route;
use super::{Explainer, Fact, ago, replicas_are};

/// The lag from which a follower counts as blocking the high watermark.
pub(super) const MIN_BLOCKING_LAG: Duration = Duration::from_secs(1);

impl Explainer<'_> {
    pub(super) fn partition(&mut self, at: &TopicPartition) -> Option<()> {
        self.high_watermark_and_recovery(at)?;
        if self.serving_leader(at).is_some() {
            self.add_if_blocked(|draft| _ = draft.produce(at));
            self.add_if_blocked(|draft| _ = draft.consume(at, None, true));
        }
        Some(())
    }

    pub(super) fn high_watermark_and_recovery(&mut self, at: &TopicPartition) -> Option<()> {
        self.high_watermark(at)?;
        let is_leaderless = self.serving_leader(at).is_none();
        let replicas = if is_leaderless { Replicas::MinIsr } else { Replicas::MinIsrIfStalled };
        self.explain_recovery(at, Needs { replicas, clients: None });
        Some(())
    }

    pub(super) fn high_watermark(&mut self, at: &TopicPartition) -> Option<()> {
        let prefix = format!("The high watermark of {at} cannot advance");
        let Some((leader, facts)) = self.leader_state(at, &prefix)? else { return Some(()) };
        let LeaderReasons { high_watermark, log_end, .. } = facts;
        let moved = self.last_of(EventKind::HighWatermarkMoved, at);
        if high_watermark == log_end {
            self.add_with_event(
                format!(
                    "The high watermark of {at} is {high_watermark}, which equals the log end offset \
                     of its leader (broker {leader}): all records are committed."
                ),
                moved,
            );
        } else if facts.is_high_watermark_stalled {
            self.add_with_event(
                format!(
                    "The high watermark of {at} is stuck at {high_watermark}, because only {} in the \
                     ISR and min.insync.replicas is {}. Kafka 3.6 and earlier do not have this rule.",
                    replicas_are(&facts.isr),
                    facts.min_isr
                ),
                self.last_of(EventKind::IsrChanged, at),
            );
            self.state_fact(Fact::Blocked);
            self.explain_missing_replicas(at, leader, &facts);
        } else {
            self.explain_slowest_followers(at, leader, &facts);
        }
        Some(())
    }

    /// Explains which replicas of the maximal ISR are furthest behind.
    fn explain_slowest_followers(&mut self, at: &TopicPartition, leader: NodeId, facts: &LeaderReasons) {
        let LeaderReasons { high_watermark, log_end, .. } = *facts;
        let counts =
            |follower: &&FollowerReasons| follower.limits_high_watermark && follower.log_end < log_end;
        let behind = facts.followers.iter().filter(counts);
        let least = behind.clone().map(|follower| follower.log_end).min();
        let slowest: Vec<_> = behind.filter(|follower| Some(follower.log_end) == least).collect();
        let Some(first) = slowest.first() else {
            return self.add(format!(
                "The high watermark of {at} is {high_watermark}, and the leader (broker {leader}) is \
                 about to advance it to {log_end}."
            ));
        };
        let ids: Vec<_> = slowest.iter().map(|follower| follower.id).collect();
        let (which, has) = match &ids[..] {
            [id] if facts.isr.contains(id) => ("which is in the ISR", "has"),
            [_] => ("which is about to join the ISR", "has"),
            ids if ids.iter().all(|id| facts.isr.contains(id)) => ("which are in the ISR", "have"),
            _ => ("which are in the ISR or about to join it", "have"),
        };
        let logs =
            self.world.partition(&at.topic, at.partition).map(|status| status.logs).unwrap_or_default();
        let has_more = |id: &NodeId| logs.get(id).is_some_and(|log| log.log_end > first.log_end);
        let cause = if first.log_end < 0 {
            format!("the leader (broker {leader}) has not received a fetch from {}, {which}", replicas(&ids))
        } else if ids.iter().all(has_more) {
            format!(
                "{}, {which}, {has} offset {}, but the leader has not received a fetch that confirms it",
                replicas(&ids),
                first.log_end
            )
        } else {
            format!("{}, {which}, {has} not replicated offset {} yet", replicas(&ids), first.log_end)
        };
        let appended = self.last_of(EventKind::Appended, at);
        self.add_with_event(
            format!(
                "The high watermark of {at} is {high_watermark}, because {cause}. The log end offset of \
                 the leader (broker {leader}) is {log_end}."
            ),
            appended,
        );
        let is_blocking = |follower: &&FollowerReasons| {
            follower.behind_for >= Some(MIN_BLOCKING_LAG) || self.cannot_fetch(at, follower.id, leader)
        };
        if slowest.iter().any(is_blocking) {
            self.state_fact(Fact::Blocked);
        }
        let left = facts.isr.iter().filter(|id| !ids.contains(id)).count();
        let is_shrink_futile = left < facts.min_isr && facts.stops_below_min_isr;
        for follower in slowest {
            self.explain_lag(at, leader, follower);
            let removal = self.draft(|draft| draft.explain_removal(at, leader, facts, follower));
            // What keeps the leader from removing the follower then has no effect.
            if !is_shrink_futile || facts.proposed.is_some() || !self.adds_cause(&removal) {
                self.reasons.extend(removal);
            }
        }
        if is_shrink_futile {
            self.add(format!(
                "Even after the ISR shrinks, the high watermark will not advance, because the ISR \
                 will have fewer members than min.insync.replicas ({}).",
                facts.min_isr
            ));
        }
    }

    /// Explains how long a follower has been lagging, why, and when it will leave the ISR.
    pub(super) fn explain_lagging_follower(
        &mut self,
        at: &TopicPartition,
        leader: NodeId,
        facts: &LeaderReasons,
        follower: &FollowerReasons,
    ) {
        self.explain_lag(at, leader, follower);
        self.explain_removal(at, leader, facts, follower);
    }

    fn explain_lag(&mut self, at: &TopicPartition, leader: NodeId, follower: &FollowerReasons) {
        let id = follower.id;
        if let Some(behind) = follower.behind_for {
            self.add_fact(
                Fact::Lagging { replica: id, behind_for: behind },
                format!("Replica {id} was last caught up {}.", ago(behind)),
            );
        }
        self.explain_fetch_failure(at, id, leader);
        self.explain_fencing(id);
    }

    /// Explains when a leader will remove a lagging follower from the ISR, or why it cannot.
    fn explain_removal(
        &mut self,
        at: &TopicPartition,
        leader: NodeId,
        facts: &LeaderReasons,
        follower: &FollowerReasons,
    ) {
        let id = follower.id;
        if let Some(proposed) = &facts.proposed {
            return self.explain_proposal(at, leader, proposed);
        }
        let Some(leaves_at) = follower.leaves_at else { return };
        let left = self.world.time_until(leader, leaves_at);
        if left.is_zero() {
            return self.add(format!(
                "The leader (broker {leader}) has not run its check for lagging followers, which is due."
            ));
        }
        let may_catch_up =
            !self.cannot_fetch(at, id, leader) && follower.behind_for < Some(facts.max_lag / 3);
        if !self.can_change_isr(at, leader, facts, left) {
            let is_fenced_first =
                matches!(self.session(id), Session::ExpiresIn(fenced_in) if fenced_in <= left);
            if may_catch_up || is_fenced_first || self.learns_isr_from_metadata(at, leader) {
                return;
            }
            self.add(format!(
                "The leader (broker {leader}) needs the controller to remove a follower from the ISR."
            ));
            self.explain_controller_route(leader, ApiKey::AlterPartition, Some(at));
            self.explain_controller_route(leader, ApiKey::Fetch, None);
        } else if self.leads_for(at, leader) <= left {
            self.add(format!("Broker {leader} can lose the leadership, or fall behind with its checks, before replica {id} has lagged for replica.lag.time.max.ms."));
        } else if self.unfenced_for(id) > left && !self.is_stopping(id) && !self.is_being_removed(at, id) {
            self.add_fact(
                Fact::LeavesIsr { replica: id, after: left },
                format!(
                    "Unless replica {id} catches up, the leader will remove it from the ISR in {}, \
                 because it will have lagged for longer than replica.lag.time.max.ms ({}).",
                    seconds(left),
                    seconds(facts.max_lag)
                ),
            );
        }
        self.explain_fencing(leader);
    }

    /// Returns `true` if a leader's next proposal loses only its response, and still takes effect.
    fn learns_isr_from_metadata(&self, at: &TopicPartition, leader: NodeId) -> bool {
        let Some(to) = self.working_controller() else { return false };
        let obstacles =
            self.obstacles(Route { api: ApiKey::AlterPartition, from: leader, to, partition: Some(at) });
        // An earlier proposal without a response would still be in flight.
        let is_harmless = |obstacle: &Obstacle| {
            obstacle.impact == Impact::LosesResponses && !self.has_fired(obstacle.fault)
        };
        !obstacles.is_empty()
            && obstacles.iter().all(is_harmless)
            && self.reaches_controller(leader, ApiKey::Fetch, None)
    }

    /// Returns `true` if a reassignment removes a replica once it completes.
    fn is_being_removed(&self, at: &TopicPartition, id: NodeId) -> bool {
        self.world.last_known_partition(at).is_some_and(|status| status.removing_replicas.contains(&id))
    }

    /// Returns `true` if the controller would promptly accept an ISR that a leader proposes after
    /// `delay`.
    pub(super) fn can_change_isr(
        &self,
        at: &TopicPartition,
        leader: NodeId,
        facts: &LeaderReasons,
        delay: Duration,
    ) -> bool {
        if !self.reaches_controller(leader, ApiKey::AlterPartition, Some(at)) {
            return false;
        }
        if self.reaches_controller(leader, ApiKey::Fetch, None) {
            return true;
        }
        // Without new metadata, the leader's partition epoch must stay the current one.
        let is_current = self.world.last_known_partition(at).is_some_and(|status| {
            status.isr == facts.isr
                && status.logs.get(&leader).is_some_and(|log| log.leader_epoch == status.leader_epoch)
        });
        let is_fenced_first =
            |id: &NodeId| self.session(*id) != Session::Unchanged && self.session(*id).lasts_for() <= delay;
        is_current && !facts.isr.iter().any(is_fenced_first)
    }
}
