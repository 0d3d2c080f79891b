//! Decides after which steps a report explains the partitions and the clients that are blocked.

use std::time::Duration;

use klamm_common::TopicPartition;
use klamm_diagnosis::explain::{Explanation, Fact, Scope};
use klamm_diagnosis::summary::NO_ACTIVE_CONTROLLER;
use klamm_sorted::SortedMap;
use klamm_wire::ErrorCode;

use super::Runner;
use super::symptoms::Symptom;
use crate::backend::Backend;
use crate::report::Failure;
use crate::step::Step;

/// The duration from which a step has given the cluster time to recover.
const MIN_WAIT: Duration = Duration::from_secs(5);
/// The number of partitions that are explained, and the number of symptoms. Each explanation
/// searches the trace.
const MAX_EXPLAINED: usize = 3;

/// The scope for finding out whether there is anything new to explain.
pub(super) const CURRENT_STATE: Scope<'static> = Scope { client_id: None, omits_history: true };

/// The explanations of blocked partitions and clients.
#[derive(Debug, Clone, Default)]
pub(super) struct BlockedPartitions {
    /// The state in which each partition, group or transactional id was last explained.
    explained: SortedMap<String, Explained>,
    /// Whether the cluster had no active controller at the last check.
    lacked_controller: bool,
    /// The partition of each producer's latest `send` or `load`.
    pub(super) targets: SortedMap<String, TopicPartition>,
    pending: Vec<String>,
}

/// What must change for an explanation to be repeated.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Explained {
    partition_epoch: Option<i32>,
    causes: Vec<Fact>,
}

impl BlockedPartitions {
    /// Takes the explanations since the last call.
    pub(super) fn take(&mut self) -> Vec<String> {
        std::mem::take(&mut self.pending)
    }

    fn add(&mut self, explanation: Option<Explanation>) {
        let Some(explanation) = explanation else { return };
        self.pending.push(explanation.to_string());
    }
}

pub(super) fn causes_of(explanation: &Explanation) -> Vec<Fact> {
    explanation.facts().filter(|fact| fact.is_cause()).cloned().collect()
}

/// Returns `true` if a step expects its client to get an error.
fn expects_error(step: &Step) -> bool {
    let error = match step {
        Step::Send { wait: Some(wait), .. } | Step::Await { wait, .. } => &wait.error,
        Step::Consume(consume) => &consume.error,
        Step::Member { error, .. } => error,
        Step::Transaction(transaction) => &transaction.error,
        _ => return false,
    };
    error != ErrorCode::None.name()
}

impl<T: Backend> Runner<T> {
    /// Explains what is blocked after a wait, an expectation or an error. An explanation is
    /// repeated only after a change of its partition or its causes, a fault or an admin request.
    pub(super) fn find_blocked(&mut self, step: &Step, took: Duration, failures: &[Failure]) {
        match step {
            Step::Send { send, .. } => {
                drop(self.blocked.targets.insert(send.client.clone(), send.to.clone()))
            }
            Step::Load { client, load } => drop(self.blocked.targets.insert(client.clone(), load.to.clone())),
            _ => {}
        }
        let has_failed = !failures.is_empty();
        if has_failed || matches!(step, Step::Inject(_) | Step::Heal(_) | Step::Admin { .. }) {
            self.blocked.explained.clear();
        }
        let has_error = has_failed || expects_error(step);
        let is_due = has_error || matches!(step, Step::Expect { .. }) || took >= MIN_WAIT;
        if !is_due || failures.iter().any(|failure| failure.explanation.is_some() || failure.is_inapplicable)
        {
            return;
        }
        let lacks_controller =
            self.backend.with_world(|world| world.active_controller().is_none()) == Some(true);
        if lacks_controller && (has_failed || !self.blocked.lacked_controller) {
            self.blocked.pending.push(NO_ACTIVE_CONTROLLER.to_owned());
        }
        self.blocked.lacked_controller = lacks_controller;
        let before = std::mem::take(&mut self.blocked.explained);
        self.explain_partitions(&before);
        let own = self.symptoms_of_step(step);
        let has_client = !own.is_empty();
        let mut symptoms = own;
        symptoms.extend(self.background_symptoms());
        let is_named = self.explain_symptoms(&symptoms, &before);
        if has_error && has_client && !is_named {
            // A request that has timed out was sent up to one request timeout before the step.
            let window = took + self.request_timeout_of(step);
            self.blocked.add(
                self.backend
                    .with_world(|world| klamm_diagnosis::explain::recent_client_faults(world, window))
                    .flatten(),
            );
        }
    }

    fn explain_partitions(&mut self, before: &SortedMap<String, Explained>) {
        for at in self.partitions() {
            let Some(explanation) = self
                .backend
                .with_world(|world| klamm_diagnosis::explain::blockers_within(world, &at, CURRENT_STATE))
                .flatten()
            else {
                continue;
            };
            let partition_epoch =
                self.backend.partition(&at.topic, at.partition).map(|status| status.partition_epoch);
            let explained = Explained { partition_epoch, causes: causes_of(&explanation) };
            if before.get(&at.to_string()) != Some(&explained) {
                self.blocked.add(
                    self.backend.with_world(|world| klamm_diagnosis::explain::blockers(world, &at)).flatten(),
                );
            }
            self.blocked.explained.insert(at.to_string(), explained);
            if self.blocked.explained.len() == MAX_EXPLAINED {
                return;
            }
        }
    }

    /// Explains the symptoms that the partitions' explanations do not account for. Returns `true`
    /// if any symptom has a block or a cause.
    fn explain_symptoms(&mut self, symptoms: &[Symptom], before: &SortedMap<String, Explained>) -> bool {
        let mut is_named = false;
        let mut remaining = MAX_EXPLAINED;
        for symptom in symptoms {
            let subject = format!("{:?}", symptom.question);
            if remaining == 0 || self.blocked.explained.contains_key(&subject) {
                continue;
            }
            let explanation = self.backend.with_world(|world| symptom.explain(world, true)).flatten();
            let Some(explanation) = explanation.filter(|it| it.facts().any(Fact::is_trouble)) else {
                continue;
            };
            is_named = true;
            let explained = Explained { partition_epoch: None, causes: causes_of(&explanation) };
            let of_partition = symptom.partition().and_then(|at| self.blocked.explained.get(&at.to_string()));
            if of_partition
                .is_some_and(|known| explained.causes.iter().all(|cause| known.causes.contains(cause)))
            {
                continue;
            }
            // Partitions with the same causes need no further explanation.
            let is_repeated = !explained.causes.is_empty()
                && symptom.partition().is_some()
                && self.blocked.explained.values().any(|known| known.causes == explained.causes);
            if !is_repeated && before.get(&subject) != Some(&explained) {
                self.blocked.add(self.backend.with_world(|world| symptom.explain(world, false)).flatten());
            }
            self.blocked.explained.insert(subject, explained);
            remaining -= 1;
        }
        is_named
    }

    /// Explains what blocks a partition, if anything does.
    pub(super) fn blockers(&self, partition: &TopicPartition) -> Option<String> {
        Some(
            self.backend
                .with_world(|world| klamm_diagnosis::explain::blockers(world, partition))??
                .to_string(),
        )
    }
}
