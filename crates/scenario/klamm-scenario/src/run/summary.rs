//! Collects the summary at the end of a run.

use klamm_common::TopicPartition;
use klamm_diagnosis::explain::{Explain as _, Explanation, Fact, Outage, Question};
use klamm_sorted::SortedSet;

use super::Runner;
use super::blocked::{CURRENT_STATE, causes_of};
use super::producer::Producer;
use super::symptoms::Symptom;
use crate::backend::Backend;
use crate::report::{BlockedAlike, Stall, Summary};

/// The number of partitions that [`Summary::blocked`] has.
const MAX_BLOCKED: usize = 3;
/// The number of outages that are explained. Each explanation searches the trace.
const MAX_EXPLAINED: usize = 20;

/// The partitions that are blocked alike, with what makes them so.
struct Entry {
    outage: Option<Outage>,
    causes: Vec<Fact>,
    partitions: Vec<TopicPartition>,
}

impl<T: Backend> Runner<T> {
    pub(super) fn summary(&self) -> Summary {
        let mut summary = Summary {
            records: self.acknowledged.affected(),
            log_differences: self.tracked.log_differences(),
            leaders: self.leader_balance(),
            lacks_controller: self.backend.with_world(|world| world.active_controller().is_none())
                == Some(true),
            ..Summary::default()
        };
        if let Some(balance) = summary.leaders.as_mut().filter(|balance| balance.is_unbalanced()) {
            balance.explanation = self.explain_balance();
        }
        for producer in self.producers.values() {
            summary.loads.extend(producer.load_summary(self.started_at, self.backend.now()));
        }
        let entries = self.blocked_partitions();
        let blocked = SortedSet::from_iter(entries.iter().flat_map(|entry| &entry.partitions));
        summary.has_more_blocked = blocked.len() > MAX_BLOCKED;
        for partition in blocked.into_iter().take(MAX_BLOCKED) {
            summary.blocked.extend(self.blockers(partition).map(|text| (partition.clone(), text)));
        }
        let mut known_causes: Vec<Fact> = Vec::new();
        for (index, Entry { outage, causes, partitions }) in entries.into_iter().enumerate() {
            let explanation =
                partitions.first().filter(|_| index < MAX_EXPLAINED).and_then(|at| self.blockers(at));
            summary.outages.push(BlockedAlike { outage, partitions, explanation });
            known_causes.extend(causes.into_iter().filter(has_identity));
        }
        self.add_stalled_groups(&mut summary);
        self.add_stalled_clients(&mut summary, &known_causes);
        summary
    }

    fn blocked_partitions(&self) -> Vec<Entry> {
        let mut entries: Vec<Entry> = Vec::new();
        for at in self.partitions() {
            let found = self.backend.with_world(|world| {
                Some((
                    klamm_diagnosis::explain::blockers_within(world, &at, CURRENT_STATE)?,
                    klamm_diagnosis::explain::outage(world, &at),
                ))
            });
            let Some((explanation, outage)) = found.flatten() else { continue };
            let causes = causes_of(&explanation);
            let is_comparable = causes.iter().any(has_identity);
            let is_alike = |entry: &&mut Entry| {
                let is_same =
                    entry.causes.len() == causes.len() && causes.iter().all(|it| entry.causes.contains(it));
                is_comparable && entry.outage == outage && is_same
            };
            match entries.iter_mut().find(is_alike) {
                Some(entry) => entry.partitions.push(at),
                None => entries.push(Entry { outage, causes, partitions: vec![at] }),
            }
        }
        entries.sort_by_key(|entry| (entry.outage.is_none(), entry.outage));
        entries
    }

    fn add_stalled_groups(&self, summary: &mut Summary) {
        let share_groups = self.share.values().map(|member| &member.group);
        for group in SortedSet::from_iter(self.members.of_group.keys().chain(share_groups)) {
            let question = Question::Group(group.clone().into());
            if let Some(explanation) =
                self.backend.with_world(|world| world.why(&question)).flatten().filter(is_held_up)
            {
                summary.blocked_groups.insert(group.clone(), explanation.to_string());
            }
        }
    }

    /// Adds the clients that are held up or idle, unless a group's entry or the partitions'
    /// `known_causes` account for them.
    fn add_stalled_clients(&self, summary: &mut Summary, known_causes: &[Fact]) {
        let mut stalled: Vec<(&String, Explanation)> = Vec::new();
        for (name, producer) in &self.producers {
            stalled.extend(self.explain_producer(name, producer).map(|explanation| (name, explanation)));
        }
        for (name, group) in self.members.running() {
            let Some(explanation) = self.explain_client(name) else { continue };
            let is_idle = |fact: &Fact| matches!(fact, Fact::Unassigned { .. } | Fact::StartedAtEnd { .. });
            if explanation.facts().any(is_idle) {
                summary.idle_consumers.insert(name.clone(), explanation.to_string());
            } else if is_held_up(&explanation)
                && group.is_none_or(|id| !summary.blocked_groups.contains_key(id))
            {
                stalled.push((name, explanation));
            }
        }
        for (name, explanation) in stalled {
            let causes = causes_of(&explanation);
            if causes.is_empty() || !causes.iter().all(|cause| known_causes.contains(cause)) {
                summary.stalled_clients.insert(name.clone(), explanation.to_string());
            }
        }
    }

    pub(super) fn explain_client(&self, name: &str) -> Option<Explanation> {
        self.backend.with_world(|world| world.why(&Question::Client(name.to_owned().into())))?
    }

    /// Explains a producer that has records to send, or whose last attempt has failed or is late.
    fn explain_producer(&self, name: &str, producer: &Producer) -> Option<Explanation> {
        let own = self.explain_client(name);
        let partitions = Vec::from_iter(producer.pending_partitions());
        if partitions.is_empty() && producer.load_end().is_none() {
            return own.filter(|explanation| explanation.facts().any(Fact::is_stall));
        }
        let is_late =
            producer.oldest_pending().is_some_and(|at| self.backend.now().since(at) >= Stall::MIN_DURATION);
        let is_relevant = |explanation: &Explanation| {
            is_held_up(explanation) || (is_late && explanation.facts().any(Fact::is_cause))
        };
        let explain = |symptom: Symptom| self.backend.with_world(|world| symptom.explain(world, false))?;
        own.into_iter()
            .chain(self.producer_symptoms(name, &partitions).into_iter().filter_map(explain))
            .find(is_relevant)
    }
}

/// Returns `true` if equal facts are the same cause. Two permanent blocks can be unrelated.
const fn has_identity(cause: &Fact) -> bool {
    matches!(cause, Fact::Fault(_) | Fact::NodeDown(_))
}

fn is_held_up(explanation: &Explanation) -> bool {
    explanation.facts().any(|fact| *fact == Fact::Blocked || fact.is_stall())
}
