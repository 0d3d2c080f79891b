//! What a fault did to a service without failing the exploration. The summary lists all of it.

use klamm_server::plan::{Plan, describe_service};
use klamm_sorted::{DynSort as _, SortedMap};

use crate::discovery::Test;
use crate::run::Run;
use crate::runner::ServiceFailure;
use crate::summary::without_generated_parts;

/// The kinds of side effects, from the most serious.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum SideEffectKind {
    DeadLetters,
    Reordering,
    ChangedHeaders,
    /// The service exited by itself.
    Exit,
}

impl SideEffectKind {
    pub(crate) const ALL: [Self; 4] = [Self::DeadLetters, Self::Reordering, Self::ChangedHeaders, Self::Exit];

    /// Returns the name in JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::DeadLetters => "dead-letters",
            Self::Reordering => "reordering",
            Self::ChangedHeaders => "changed-headers",
            Self::Exit => "exit",
        }
    }

    /// Returns a plural noun phrase.
    pub(crate) const fn noun(self) -> &'static str {
        match self {
            Self::DeadLetters => "dead letters",
            Self::Reordering => "reordered records",
            Self::ChangedHeaders => "changed headers",
            Self::Exit => "service exits",
        }
    }

    /// Returns the option that turns this side effect into a failure, if there is one.
    pub(crate) const fn strict_option(self) -> Option<&'static str> {
        match self {
            Self::DeadLetters => Some("--guarantee exactly-once"),
            Self::Reordering => Some("--require-same order"),
            Self::ChangedHeaders => Some("--require-same headers"),
            Self::Exit => None,
        }
    }
}

/// Something that happened in a run, and is no failure by default.
#[derive(Debug, Clone)]
pub struct SideEffect {
    pub kind: SideEffectKind,
    /// What distinguishes it from others of its kind: the topic, or the service and its error.
    subject: String,
    /// The description. It never starts with a name, so it can be capitalized.
    pub(crate) clause: String,
}

impl SideEffect {
    pub(crate) fn new(kind: SideEffectKind, subject: &str, clause: String) -> Self {
        Self { kind, subject: subject.to_owned(), clause }
    }

    pub(crate) fn of_exit(ServiceFailure { name, predicate }: &ServiceFailure) -> Self {
        let error = predicate.split_once(": ").map_or("", |(_, error)| error);
        Self {
            kind: SideEffectKind::Exit,
            subject: format!("{name} {}", without_generated_parts(error)),
            clause: format!("{} {predicate}", describe_service(name)),
        }
    }

    /// Returns the description as a sentence.
    pub fn sentence(&self) -> String {
        let mut sentence = self.clause.clone();
        sentence[..1].make_ascii_uppercase();
        sentence
    }

    pub(crate) fn key(&self) -> (SideEffectKind, &str) {
        (self.kind, &self.subject)
    }
}

/// A side effect, and the faults that had one with the same kind and subject.
#[derive(Debug)]
pub struct SideEffectGroup<'a> {
    /// The side effect of the first fault.
    pub effect: &'a SideEffect,
    pub plans: Vec<&'a Plan>,
}

/// Returns the distinct side effects of a trial's runs, from the most serious.
pub(crate) fn of_runs(runs: &[Run]) -> Vec<SideEffect> {
    let mut effects = Vec::from_iter(runs.iter().flat_map(|run| &run.side_effects));
    effects.dyn_sort_by_key(|effect| effect.key());
    effects.dedup_by_key(|effect| effect.key());
    effects.into_iter().cloned().collect()
}

/// Groups the side effects of the trials with exit code 0. A failure's explanation has its own.
pub(crate) fn group(tests: &[Test]) -> Vec<SideEffectGroup<'_>> {
    let mut groups = SortedMap::new();
    for trial in tests.iter().flat_map(|test| &test.trials).filter(|trial| trial.verdict.exit_code() == 0) {
        for effect in &trial.side_effects {
            let group = groups.entry(effect.key()).or_insert(SideEffectGroup { effect, plans: Vec::new() });
            group.plans.push(&trial.plan);
        }
    }
    groups.into_values().collect()
}
