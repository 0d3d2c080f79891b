//! Explains why a write that needs the whole ISR is waiting or being rejected.

use klamm_broker::LeaderReasons;
use klamm_common::trace::phrases::{replicas, seconds};
use klamm_common::{EventKind, NodeId, TopicPartition};
use klamm_wire::{ApiKey, ErrorCode};

use super::clients::ClientRequests;
use super::{Explainer, Fact, as_ms, replicas_are};

impl Explainer<'_> {
    pub(super) fn produce(&mut self, at: &TopicPartition) -> Option<()> {
        let requests = ClientRequests::for_partition(&[ApiKey::Produce], at);
        let prefix = format!("Producers cannot write to {at}");
        if let Some((leader, facts)) = self.leader_state(at, &prefix)? {
            self.explain_client_route(leader, "its leader", requests, &prefix);
            self.explain_write(at, leader, &facts)?;
            self.explain_client_delays(leader, "its leader", requests);
            if !self.has_trouble() && facts.high_watermark == facts.log_end {
                let have = if facts.isr.len() == 1 { "has" } else { "have" };
                self.add(format!(
                    "A Produce request to {at} with acks=all is acknowledged once the whole ISR has its \
                     records, that is, as soon as {} {have} them.",
                    replicas(&facts.isr)
                ));
            }
        }
        self.explain_detours(at)
    }

    /// Explains why clients may not find a partition's working leader.
    pub(super) fn explain_detours(&mut self, at: &TopicPartition) -> Option<()> {
        self.explain_stale_leaders(at, &self.world.last_known_partition(at)?);
        if let Some(leader) = self.serving_leader(at).filter(|_| !self.states(&Fact::Blocked)) {
            self.explain_stale_metadata(at, leader);
        }
        Some(())
    }

    /// Explains why a leader rejects or delays a Produce request. Adds nothing if it does neither.
    pub(super) fn explain_write(
        &mut self,
        at: &TopicPartition,
        leader: NodeId,
        facts: &LeaderReasons,
    ) -> Option<()> {
        if let Some(error) = facts.produce_error {
            let cause = match error {
                ErrorCode::NotEnoughReplicas => format!(
                    "only {} in the ISR and min.insync.replicas is {}",
                    replicas_are(&facts.isr),
                    facts.min_isr
                ),
                _ => format!("broker {leader} is not the leader"),
            };
            self.add_block(
                format!(
                    "Produce requests to {at} with acks=all are rejected with {}, because {cause}.",
                    error.name()
                ),
                self.last_of(EventKind::IsrChanged, at),
            );
            self.explain_missing_replicas(at, leader, facts);
        }
        if let Some((count, first)) = facts.waiting {
            let (produces, each) = if count == 1 {
                ("Produce request is waiting", "it")
            } else {
                ("Produce requests are waiting", "the first")
            };
            let after = self.world.time_until(leader, first);
            self.add_fact(
                Fact::ProduceTimesOut { in_ms: as_ms(after) },
                format!(
                    "{count} {produces} for the high watermark of {at} to pass the written records. If it does \
                     not, {each} times out with REQUEST_TIMED_OUT in {}.",
                    seconds(after)
                ),
            );
        }
        if facts.produce_error.is_some() {
            return Some(());
        }
        if facts.high_watermark < facts.log_end {
            self.high_watermark(at)?;
        }
        if !self.states(&Fact::Blocked) {
            self.explain_next_write(at, leader, facts, &format!("A new write to {at} with acks=all"));
        }
        Some(())
    }

    /// Names the members of the ISR that would delay a write, which is called `write`.
    pub(super) fn explain_next_write(
        &mut self,
        at: &TopicPartition,
        leader: NodeId,
        facts: &LeaderReasons,
        write: &str,
    ) {
        for follower in &facts.followers {
            let id = follower.id;
            let role = match facts.isr.contains(&id) {
                true => "is in the ISR",
                false if follower.limits_high_watermark => "is about to join the ISR",
                false => continue,
            };
            let obstacles = self.draft(|draft| draft.explain_fetch_failure(at, id, leader));
            if self.cannot_fetch(at, id, leader) {
                self.add_block(format!("{write} must wait, because replica {id}, which {role}, cannot fetch from broker {leader}."), None);
            } else if self.adds_cause(&obstacles) {
                self.add(format!(
                    "{write} waits for the fetches of replica {id}, which have been delayed or have failed."
                ));
            } else {
                continue;
            }
            self.reasons.extend(obstacles);
            self.explain_session(id);
        }
    }
}
