//! Chooses the faults to try for a run's requests, and ranks them.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use klamm_points::{Action, ActionSet, Api, Name, Point, RANKING, Sighting, Step, Traits, matches_glob};

/// The user's choice of faults and clients.
#[derive(Debug, Clone, Default)]
pub struct Selection {
    pub actions: ActionSet,
    /// Glob patterns for the `client.id`s that get no faults.
    pub ignored_clients: Vec<String>,
    /// Whether klamm runs a service. If so, only its requests get faults.
    pub has_service: bool,
    /// The topics that klamm feeds to a service that has no test.
    pub inputs: Vec<String>,
    /// Whether to try equivalent points too.
    pub is_exhaustive: bool,
}

/// A step that is worth a run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Candidate {
    pub(crate) step: Step,
    /// Whether the step hits one of the test's own clients.
    pub(crate) is_own: bool,
    /// The number of runs that must pass.
    pub(crate) runs: usize,
    /// The number of equivalent steps that are tried before this one.
    round: usize,
    traits: Traits,
}

/// A key that is equal for the same fault in different tests: the same request, with the same names
/// and producer settings.
pub(crate) type Equivalence = (Action, Api, [String; 3], [bool; 2], usize);

impl Candidate {
    pub(crate) fn equivalence(&self) -> Equivalence {
        let Self { step: Step { action, point }, traits, round, .. } = self;
        (
            *action,
            point.api,
            point.names().map(|name| name.text.clone()),
            [traits.has_acks_all, traits.is_idempotent],
            *round,
        )
    }

    /// Returns the shard of `count` that tries this step in a test, from 0. Each shard has its own
    /// run without faults, so the result does not depend on names, offsets or other candidates.
    pub(crate) fn shard(&self, test: &str, count: u16) -> u16 {
        // FNV-1a, which is the same on every platform and in every release.
        let mix = |hash: u32, byte: u8| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193);
        let key = format!("{}@{:?}:{test}", self.step.action, self.step.point.api);
        let hash = key.bytes().fold(0x811c_9dc5, mix) >> 16;
        u16::try_from((hash as usize + self.round) % usize::from(count.max(1))).unwrap_or(0)
    }
}

impl Selection {
    /// Returns whether klamm is the test of the service.
    pub const fn is_service_alone(&self) -> bool {
        !self.inputs.is_empty()
    }

    /// Returns whether `--ignore-client` excludes a client.
    pub(crate) fn ignores(&self, client: &str) -> bool {
        self.ignored_clients.iter().any(|pattern| matches_glob(pattern, client))
    }

    /// Returns whether a request may get faults.
    pub(crate) fn includes(&self, sighting: &Sighting) -> bool {
        (!self.has_service || sighting.traits.from_service) && !self.ignores(&sighting.point.client.text)
    }

    /// Returns the steps to try, with the most promising first.
    pub fn steps(&self, sightings: &[Sighting]) -> Vec<Step> {
        self.candidates(sightings, |_| false).into_iter().map(|candidate| candidate.step).collect()
    }

    /// Returns the steps to try, in order. Every kind of step comes once before any comes again,
    /// and those that hit the test's own clients come last.
    pub(crate) fn candidates(
        &self,
        sightings: &[Sighting],
        is_own: impl Fn(&Sighting) -> bool,
    ) -> Vec<Candidate> {
        let fetches =
            || sightings.iter().filter(|fetch| fetch.point.api == Api::Fetch && self.includes(fetch));
        let consumed: BTreeSet<_> =
            fetches().filter(|fetch| !is_own(fetch)).map(|fetch| &fetch.point.topic).collect();
        let last_fetches: BTreeMap<_, _> =
            fetches().map(|fetch| (fetch.point.stream(), fetch.point.position)).collect();
        // A fetch that never returns records may or may not be sent before the test ends.
        let is_idle = |Sighting { point, traits, .. }: &Sighting| {
            !traits.has_records && last_fetches.get(&point.stream()) == Some(&point.position)
        };
        let is_input = |topic: &Name| !self.is_service_alone() || self.inputs.contains(&topic.text);
        let mut candidates = Vec::new();
        for (action, api, limit) in RANKING.into_iter().filter(|entry| self.actions.contains(entry.0)) {
            if api == Api::Start {
                let topics = consumed.iter().filter(|topic| is_input(topic)).map(|topic| &*topic.text);
                let topics = if action.changes_topic() { topics.collect() } else { vec![""] };
                candidates.extend(topics.into_iter().filter(|_| self.has_service).map(|topic| Candidate {
                    step: Step { action, point: Point::start(topic) },
                    is_own: false,
                    runs: 1,
                    round: 0,
                    traits: Traits::default(),
                }));
                continue;
            }
            // klamm feeds the same records in every run, so the middle point is typical.
            let limit = if self.is_service_alone() { 1 } else { limit };
            let applies = |sighting: &&Sighting| match action {
                _ if sighting.point.api != api => false,
                _ if action.inserts() => consumed.contains(&sighting.point.topic),
                _ if !self.includes(sighting) || is_idle(sighting) => false,
                _ if action.needs_service() && !self.has_service => false,
                Action::Failover
                | Action::MoveCoordinator
                | Action::BrokerOutage
                | Action::RollingRestart => sighting.traits.is_replicated,
                Action::Rebalance | Action::SecondInstance | Action::CrashKeepMember => {
                    sighting.traits.is_member
                }
                Action::NotEnoughReplicas => sighting.traits.has_acks_all,
                Action::ExpireCredentials => sighting.traits.uses_sasl,
                _ => !action.changes_topic() || is_input(&sighting.point.topic),
            };
            let is_own = |sighting: &Sighting| is_own(sighting) && !action.inserts();
            let mut classes = Vec::from_iter(classes(sightings.iter().filter(applies), is_own));
            if affects_everything(action) && !self.is_exhaustive {
                classes.retain(|((_, is_own), _)| !is_own);
                classes.sort_by_key(|(_, class)| Reverse(class.len()));
                classes.truncate(1);
            }
            for ((_, is_own), class) in classes {
                // All clients of a crashed broker race to recover, so the result varies between
                // runs. The first point also gets the runs for which the class has no points.
                let is_race = (action, api) == (Action::Failover, Api::Produce) && !consumed.is_empty();
                let spare_runs = if is_race && !is_own { limit.saturating_sub(class.len()) } else { 0 };
                // One run shows whether the test's own client survives a fault.
                let limit = if self.is_exhaustive {
                    usize::MAX
                } else if is_own {
                    1
                } else {
                    limit
                };
                candidates.extend(representatives(class, limit).enumerate().map(|(round, sighting)| {
                    Candidate {
                        step: Step { action, point: sighting.point.clone() },
                        is_own,
                        runs: if round == 0 { 1 + spare_runs } else { 1 },
                        round,
                        traits: sighting.traits,
                    }
                }));
            }
        }
        // Whether a rejected commit repeats work depends on its offset, so all of them come first.
        let is_rejected_commit =
            |step: &Step| (step.action, step.point.api) == (Action::Rebalance, Api::OffsetCommit);
        candidates.sort_by_key(|candidate| {
            let is_early = is_rejected_commit(&candidate.step) && !self.is_exhaustive;
            (candidate.is_own, if is_early { 0 } else { candidate.round })
        });
        candidates
    }
}

/// Returns whether a fault affects all clients and topics, whichever request it starts at.
const fn affects_everything(action: Action) -> bool {
    action.is_lasting()
        && !action.changes_topic()
        && !matches!(action, Action::NotEnoughReplicas | Action::CrashWhileWritesFail)
}

/// Groups equivalent points, in the order of their requests. A request counts once per class.
fn classes<'a>(
    sightings: impl Iterator<Item = &'a Sighting>,
    is_own: impl Fn(&Sighting) -> bool,
) -> BTreeMap<(Point, bool), Vec<&'a Sighting>> {
    let (mut classes, mut known) = (BTreeMap::<_, Vec<&Sighting>>::new(), BTreeSet::new());
    for sighting in sightings {
        let class = classes.entry((sighting.point.class(), is_own(sighting))).or_default();
        if class.last().is_none_or(|last| last.request != sighting.request) && known.insert(&sighting.point) {
            class.push(sighting);
        }
    }
    classes
}

/// Returns up to `limit` points: the middle one, which has work before and after it, then the
/// first, the last and the others.
fn representatives(class: Vec<&Sighting>, limit: usize) -> impl Iterator<Item = &Sighting> {
    let (middle, last) = (class.len() / 2, class.len().saturating_sub(1));
    let mut indexed: Vec<_> = class.into_iter().enumerate().collect();
    indexed.sort_by_key(|(index, _)| (*index != middle, *index != 0, *index != last));
    indexed.into_iter().take(limit).map(|(_, sighting)| sighting)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn seen(api: Api, client: &str, offsets: std::ops::Range<u8>) -> Vec<Sighting> {
        let point = |offset: u8| Point::new(api, client, offset.into()).in_partition("t", 0);
        offsets.map(|offset| Sighting::new(point(offset), offset.into())).collect()
    }

    fn tokens(selection: &Selection, sightings: &[Sighting]) -> Vec<String> {
        selection.steps(sightings).iter().map(Step::to_string).collect()
    }

    #[test]
    fn equivalent_points_are_skipped_and_each_kind_comes_first() {
        let sightings = seen(Api::Produce, "shop", 0..9);
        let expected = [
            "lose-response@Produce:shop:t:0:4",
            "retriable-error@Produce:shop:t:0:4",
            "lose-response@Produce:shop:t:0:0",
            "retriable-error@Produce:shop:t:0:0",
            "lose-response@Produce:shop:t:0:8",
        ];
        assert_eq!(tokens(&Selection::default(), &sightings), expected);
        assert_eq!(tokens(&Selection { is_exhaustive: true, ..Selection::default() }, &sightings).len(), 18);
    }

    #[test]
    fn records_are_inserted_only_for_consumers_that_are_not_ignored() {
        let sightings = [seen(Api::Produce, "test-1", 0..1), seen(Api::Fetch, "app", 0..1)].concat();
        let ignoring = |pattern: &str| Selection {
            actions: "tombstone,lose-response".parse().unwrap(),
            ignored_clients: vec![pattern.to_owned()],
            ..Selection::default()
        };
        assert_eq!(tokens(&ignoring("test*"), &sightings), ["tombstone@Produce:test-1:t:0:0"]);
        assert_eq!(tokens(&ignoring("app"), &sightings), ["lose-response@Produce:test-1:t:0:0"]);
    }

    #[test]
    fn every_rejected_commit_comes_before_other_faults() {
        let mut commits = seen(Api::OffsetCommit, "app", 1..4);
        commits.iter_mut().for_each(|commit| commit.traits.is_member = true);
        let tokens = tokens(&Selection::default(), &[seen(Api::Produce, "app", 0..3), commits].concat());
        assert!(tokens[..3].iter().all(|token| token.starts_with("rebalance@OffsetCommit")), "{tokens:?}");
    }

    #[test]
    fn failover_with_a_consumer_gets_three_runs_however_few_points_it_has() {
        let runs = |writes: u8, reads: u8| -> Vec<usize> {
            let mut sightings =
                [seen(Api::Produce, "a", 0..writes), seen(Api::Fetch, "a", 0..reads)].concat();
            sightings.iter_mut().for_each(|it| it.traits.is_replicated = it.point.api == Api::Produce);
            let selection = Selection { actions: "failover".parse().unwrap(), ..Selection::default() };
            selection.candidates(&sightings, |_| false).iter().map(|candidate| candidate.runs).collect()
        };
        assert_eq!([runs(1, 1), runs(2, 1), runs(9, 1), runs(1, 0)], [&[3][..], &[2, 1], &[1, 1, 1], &[1]]);
    }

    #[test]
    fn shards_agree_although_their_runs_have_different_offsets() {
        let shards = |offsets| -> Vec<u16> {
            let candidates = Selection::default().candidates(&seen(Api::Produce, "shop", offsets), |_| false);
            candidates.iter().map(|candidate| candidate.shard("", 3)).collect()
        };
        assert_eq!(shards(0..9), shards(2..7));
        assert_eq!(BTreeSet::from_iter(shards(0..9)), BTreeSet::from([0, 1, 2]));
    }
}
