//! Explains which broker leads a partition, or why none does.

use klamm_broker::LeaderReasons;
use klamm_node::trace::phrases::List;
use klamm_node::{EventKind, NodeId, TopicPartition};

use super::{Inquiry, replicas_are};

impl Inquiry<'_> {
    pub(super) fn leader(&mut self, at: &TopicPartition) -> Option<()> {
        let status = self.world.partition(&at.topic, at.partition)?;
        let elected = self.last_of(EventKind::LeaderElected, at);
        match status.leader {
            Some(leader) => {
                self.say(format!(
                    "Broker {leader} is the leader of {at} in leader epoch {}.",
                    status.leader_epoch
                ));
                self.tell(elected);
                self.trouble(leader);
                self.fencing(leader);
            }
            None => {
                self.say_by(format!("{at} has no leader."), elected);
                self.nobody_can_lead(at);
            }
        }
        Some(())
    }

    /// Returns a partition's leader and the state that its decisions are based on.
    ///
    /// The inner `None` means that no leader is available. In that case, adds a sentence that
    /// starts with `prefix` and gives the reason.
    pub(super) fn led(&mut self, at: &TopicPartition, what: &str) -> Option<Option<(NodeId, LeaderReasons)>> {
        let Some(leader) = self.world.partition(&at.topic, at.partition)?.leader else {
            self.say_by(
                format!("{what}, because the partition has no leader."),
                self.last_of(EventKind::LeaderElected, at),
            );
            self.nobody_can_lead(at);
            return Some(None);
        };
        if !self.is_alive(leader) {
            self.say(format!("{what}, because the partition's leader (broker {leader}) is not responding."));
            self.trouble(leader);
            self.fencing(leader);
            return Some(None);
        }
        let clock = self.clock(leader);
        let facts = self.world.broker(leader).zip(clock);
        let facts = facts.and_then(|(broker, clock)| broker.leader_reasons(at, clock));
        if facts.is_none() {
            self.say(format!(
                "{what}, because broker {leader} does not know yet that it is the partition's leader."
            ));
            self.trouble(leader);
        }
        Some(facts.map(|facts| (leader, facts)))
    }

    /// Explains why none of a leaderless partition's replicas can be elected.
    fn nobody_can_lead(&mut self, at: &TopicPartition) {
        let Some(active) = self.world.active_controller() else {
            return self.say("There is no active controller to elect a leader.");
        };
        let candidates = self.world.controller(active);
        let candidates = candidates.and_then(|controller| controller.candidates(&at.topic, at.partition));
        let Some((candidates, unclean)) = candidates else { return };
        let ids = |fits: &dyn Fn(&klamm_controller::Candidate) -> bool| -> Vec<NodeId> {
            candidates.iter().filter(|one| fits(one)).map(|one| one.id).collect()
        };
        let complete = ids(&|one| one.has_all_committed_records);
        if complete.is_empty() {
            self.say("No replica is known to have all committed records.");
            let status = self.world.partition(&at.topic, at.partition);
            if let Some([last]) = status.as_ref().map(|status| &status.last_known_elr[..]) {
                self.say(format!(
                    "Broker {last} is the last known leader and will be elected as soon as it is \
                     back, even if it lost records."
                ));
                self.trouble(*last);
            }
        } else {
            self.say(format!("Only {} known to have all committed records.", replicas_are(&complete)));
            complete.iter().for_each(|id| self.trouble(*id));
        }
        let others = ids(&|one| one.is_acceptable_leader && !one.has_all_committed_records);
        if !others.is_empty() {
            let may = if unclean {
                "unclean.leader.election.enable is true, so the controller will elect one at its next \
                 periodic check"
            } else {
                "unclean.leader.election.enable is false"
            };
            self.say(format!(
                "{} up but may be missing records, and {may}.",
                capital(&replicas_are(&others))
            ));
        }
        if !complete.is_empty() {
            let back = match &complete[..] {
                [id] => format!("broker {id}"),
                ids => format!("one of brokers {}", List(ids)),
            };
            self.say(format!("The partition will have a leader again as soon as {back} is back."));
        }
    }
}

fn capital(text: &str) -> String {
    let mut text = text.to_owned();
    if let Some(first) = text.get_mut(..1) {
        first.make_ascii_uppercase();
    }
    text
}
