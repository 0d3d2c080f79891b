//! Selects the walks to record by their combined coverage.

use std::collections::BTreeSet;

use super::plan::Plan;
use crate::transcript::Transcript;

/// A walk that finished on both clusters without a difference.
pub(super) struct Candidate {
    pub(super) seed: u64,
    pub(super) responses: Transcript,
    coverage: BTreeSet<String>,
}

impl Candidate {
    /// Computes a walk's coverage: its requests, and the error codes of each step kind.
    pub(super) fn new(seed: u64, plan: &Plan, responses: Transcript) -> Self {
        let mut coverage: BTreeSet<String> = plan.steps.iter().flat_map(|(_, step)| step.traits()).collect();
        let mut kind = "";
        let text = responses.to_string();
        for line in text.lines() {
            if let Some(label) = line.strip_prefix("== ") {
                kind = label.split(' ').nth(1).unwrap_or_default();
            }
            for (at, _) in line.match_indices("error_code: ") {
                let error = line[at..].split([',', '}']).next().unwrap_or_default();
                coverage.insert(format!("{kind} {error}"));
            }
        }
        Self { seed, responses, coverage }
    }
}

/// Greedily selects up to `count` walks, each adding the most coverage.
pub(super) fn best(mut candidates: Vec<Candidate>, count: usize) -> Vec<Candidate> {
    let mut shown = BTreeSet::new();
    let mut best = Vec::new();
    while best.len() < count {
        let adds = |candidate: &Candidate| candidate.coverage.difference(&shown).count();
        let Some(at) = (0..candidates.len()).max_by_key(|at| (adds(&candidates[*at]), usize::MAX - at))
        else {
            break;
        };
        if adds(&candidates[at]) == 0 {
            break;
        }
        let next = candidates.swap_remove(at);
        shown.extend(next.coverage.iter().cloned());
        best.push(next);
    }
    best
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn walk_without_new_coverage_is_dropped() {
        let candidate = |seed, coverage: &[&str]| Candidate {
            seed,
            responses: Transcript::default(),
            coverage: coverage.iter().map(|show| (*show).to_owned()).collect(),
        };
        let all = vec![candidate(1, &["a"]), candidate(2, &["a", "b"]), candidate(3, &["c"])];
        let kept: Vec<_> = best(all, 20).iter().map(|candidate| candidate.seed).collect();
        assert_eq!(kept, [2, 3]);
    }
}
