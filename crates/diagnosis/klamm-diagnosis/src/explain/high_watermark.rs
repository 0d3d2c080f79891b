//! Explains what holds back a high watermark, and since when.

use std::time::Duration;

use klamm_broker::{FollowerReasons, LeaderReasons};
use klamm_common::trace::phrases::{replicas, seconds};
use klamm_common::{EventKind, NodeId, TopicPartition};

use super::{Explainer, Fact, ago, as_ms, replicas_are};

/// The lag from which a follower counts as blocking the high watermark.
pub(super) const MIN_BLOCKING_LAG: Duration = Duration::from_secs(1);

impl Explainer<'_> {
    pub(super) fn partition(&mut self, at: &TopicPartition) -> Option<()> {
        self.high_watermark(at)?;
        if self.serving_leader(at).is_some() {
            self.add_if_blocked(|draft| _ = draft.produce(at));
            self.add_if_blocked(|draft| _ = draft.consume(at, None, true));
        }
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
            self.add_block(
                format!(
                    "The high watermark of {at} is stuck at {high_watermark}, because only {} in the \
                     ISR and min.insync.replicas is {}. Kafka 3.6 and earlier do not have this rule.",
                    replicas_are(&facts.isr),
                    facts.min_isr
                ),
                self.last_of(EventKind::IsrChanged, at),
            );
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
        let remaining = facts.isr.iter().filter(|id| !ids.contains(id)).count();
        for follower in slowest {
            self.explain_lagging_follower(at, leader, facts, follower);
        }
        if self.has_trouble() && remaining < facts.min_isr && facts.stops_below_min_isr {
            self.add(format!(
                "The rest of the ISR has fewer members than min.insync.replicas ({}), which the high \
                 watermark also needs to advance.",
                facts.min_isr
            ));
        }
    }

    /// Explains how long a follower has been lagging and why, and states the leader's timer for it.
    /// Adds nothing for a follower that is only a round trip behind.
    pub(super) fn explain_lagging_follower(
        &mut self,
        at: &TopicPartition,
        leader: NodeId,
        facts: &LeaderReasons,
        follower: &FollowerReasons,
    ) {
        let id = follower.id;
        let obstacles = self.draft(|draft| draft.explain_fetch_failure(at, id, leader));
        if obstacles.is_empty() && follower.behind_for < Some(MIN_BLOCKING_LAG) && facts.proposed.is_none() {
            return;
        }
        if let Some(behind) = follower.behind_for {
            self.add_fact(
                Fact::Lagging { replica: id.0, for_ms: as_ms(behind) },
                format!("Replica {id} was last caught up {}.", ago(behind)),
            );
        }
        self.reasons.extend(obstacles);
        self.explain_session(id);
        if let Some(proposed) = &facts.proposed {
            return self.explain_proposal(at, leader, proposed);
        }
        let Some(leaves_at) = follower.leaves_at else { return };
        let after = self.world.time_until(leader, leaves_at);
        let is_fenced_first = self.facts().any(
            |fact| matches!(fact, Fact::Fenced { broker, in_ms } if *broker == id.0 && *in_ms <= as_ms(after)),
        );
        if !is_fenced_first {
            self.add_fact(
                Fact::LeavesIsr { replica: id.0, in_ms: as_ms(after) },
                format!(
                    "Unless replica {id} catches up, it exceeds replica.lag.time.max.ms ({}) at the leader's \
                     check in {}. That check proposes an ISR without such a follower.",
                    seconds(facts.max_lag),
                    seconds(after)
                ),
            );
        }
        self.explain_session(leader);
        self.explain_quorum();
    }
}
