//! Groups failures that probably have the same cause.

use crate::plan::Step;
use crate::search::Trial;

#[derive(PartialEq)]
enum Cause<K> {
    Diagnosed(K),
    Faults(Vec<Step>),
}

/// Groups trials with the same diagnosis. Trials without one are grouped if their faults differ
/// only in partition and position. The order of the trials is kept.
pub fn group_by_cause<'a, T, K: PartialEq>(
    trials: impl IntoIterator<Item = &'a Trial<T>>,
    diagnose: impl Fn(&'a T) -> Option<K>,
) -> Vec<Vec<&'a Trial<T>>> {
    let mut groups: Vec<(Cause<K>, Vec<&Trial<T>>)> = Vec::new();
    for trial in trials {
        let faults = || Cause::Faults(trial.plan.0.iter().map(Step::class).collect());
        let cause = diagnose(&trial.run.detail).map_or_else(faults, Cause::Diagnosed);
        match groups.iter_mut().find(|(known, _)| *known == cause) {
            Some((_, group)) => group.push(trial),
            None => groups.push((cause, vec![trial])),
        }
    }
    groups.into_iter().map(|(_, group)| group).collect()
}
