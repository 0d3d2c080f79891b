//! Collects the summary at the end of a run.

use klamm_common::TopicPartition;
use klamm_diagnosis::explain::{Explain as _, Explanation, Fact, Outage, Question, blockers};
use klamm_sorted::{SortedMap, SortedSet};

use super::blocked::{CURRENT_STATE, causes_of};
use super::producer::Producer;
use super::symptoms::Symptom;
use super::{Experiments, Runner};
use crate::backend::Backend;
use crate::report::{BlockedAlike, Stall, Summary};

/// The number of partitions that [`Summary::blocked`] has.
const MAX_BLOCKED: usize = 3;
/// The number of outages that are explained. Each explanation searches the trace.
const MAX_EXPLAINED: usize = 20;
/// The number of a group's members that are explained one by one. Each explanation covers the
/// group.
const MAX_MEMBERS: usize = 20;
/// The number of entries that get an experiment.
const MAX_EXPERIMENTS: usize = 3;
/// The number of a client's questions that are tried for an experiment.
const MAX_QUESTIONS: usize = 8;

/// The state of a summary that is being written.
struct Draft {
    experiments_left: usize,
    /// The facts that its entries state.
    facts: Vec<Fact>,
}

/// The partitions that are blocked alike, with what makes them so.
struct Entry {
    outage: Option<Outage>,
    causes: Vec<Fact>,
    partitions: Vec<TopicPartition>,
}

impl<T: Backend> Runner<T> {
    pub(super) fn summary(&self, has_passed: bool) -> Summary {
        let has_experiments = match self.experiments {
            Experiments::Never => false,
            Experiments::OnFailure => !has_passed,
            Experiments::Always => true,
        };
        let mut draft =
            Draft { experiments_left: if has_experiments { MAX_EXPERIMENTS } else { 0 }, facts: Vec::new() };
        let mut summary = Summary {
            records: self.acknowledged.affected(),
            skipped: self.skipped_records(),
            log_differences: self.tracked.log_differences(),
            leaders: self.leader_balance(),
            lacks_controller: self.backend.with_world(|world| world.active_controller().is_none())
                == Some(true),
            ..Summary::default()
        };
        if let Some(balance) = summary.leaders.as_mut().filter(|balance| balance.is_unbalanced()) {
            balance.explanation = self.explain_balance();
        }
        for producer in self.producers.all().into_values() {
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
            let first = partitions.first().filter(|_| index < MAX_EXPLAINED);
            let explanation = first.and_then(|at| self.explain_outage(at, &mut draft));
            summary.outages.push(BlockedAlike { outage, partitions, explanation });
            known_causes.extend(causes.into_iter().filter(has_identity));
        }
        self.add_stalled_groups(&mut summary, &mut draft);
        self.add_stalled_clients(&mut summary, &known_causes, &mut draft);
        summary.rejected = self.final_rejections(&draft.facts);
        summary
    }

    fn explain_outage(&self, at: &TopicPartition, draft: &mut Draft) -> Option<String> {
        let explanation = self.backend.with_world(|world| blockers(world, at))??;
        let questions = [Question::Produce(at.clone()), Question::Isr(at.clone(), None)];
        Some(self.entry_text(explanation, &questions, None, draft))
    }

    /// Returns an explanation, followed by the first experiment on `questions` that has a result.
    fn entry_text(
        &self,
        mut explanation: Explanation,
        questions: &[Question],
        client_id: Option<&str>,
        draft: &mut Draft,
    ) -> String {
        draft.facts.extend(explanation.facts().cloned());
        if draft.experiments_left > 0 {
            let mut results = questions.iter().map(|question| self.experiment(question, client_id));
            if let Some(reasons) = results.find(|reasons| !reasons.is_empty()) {
                explanation.reasons.extend(reasons);
                draft.experiments_left -= 1;
            }
        }
        explanation.to_string()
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

    fn add_stalled_groups(&self, summary: &mut Summary, draft: &mut Draft) {
        let share_groups = self.share.values().map(|member| &member.group);
        for group in SortedSet::from_iter(self.members.of_group.keys().chain(share_groups)) {
            let question = Question::Group(group.clone().into());
            if let Some(explanation) =
                self.backend.with_world(|world| world.why(&question)).flatten().filter(is_held_up)
            {
                let text = self.entry_text(explanation, &[question], None, draft);
                summary.blocked_groups.insert(group.clone(), text);
            }
        }
    }

    /// Adds the clients that are held up or idle, unless a group's entry or the partitions'
    /// `known_causes` account for them.
    fn add_stalled_clients(&self, summary: &mut Summary, known_causes: &[Fact], draft: &mut Draft) {
        let mut stalled: Vec<(&String, Explanation)> = Vec::new();
        for (name, producer) in self.producers.all() {
            stalled.extend(self.explain_producer(name, producer).map(|explanation| (name, explanation)));
        }
        let mut explained: SortedMap<&str, usize> = SortedMap::new();
        for (name, group) in self.members.running() {
            if let Some(count) = group.map(|group| explained.entry(group).or_default()) {
                *count += 1;
                if *count > MAX_MEMBERS {
                    continue;
                }
            }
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
                let text = self.entry_text(explanation, &self.questions_of_client(name), Some(name), draft);
                summary.stalled_clients.insert(name.clone(), text);
            }
        }
    }

    /// Returns the questions about what a client is trying to do.
    fn questions_of_client(&self, name: &str) -> Vec<Question> {
        let symptoms = match self.producers.get(name) {
            Some(producer) => self.producer_symptoms(name, &Vec::from_iter(producer.pending_partitions())),
            None => self.member_symptoms(name),
        };
        symptoms.into_iter().map(|symptom| symptom.question).take(MAX_QUESTIONS).collect()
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
    matches!(cause, Fact::Fault { .. } | Fact::NodeDown { .. })
}

fn is_held_up(explanation: &Explanation) -> bool {
    explanation.facts().any(|fact| *fact == Fact::Blocked || fact.is_stall())
}
