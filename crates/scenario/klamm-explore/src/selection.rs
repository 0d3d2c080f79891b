//! Chooses the faults to try for a run's requests, and ranks them.

use std::cmp::Reverse;

use klamm_server::plan::{
    ANY_PARTITION, Action, ActionSet, Api, Name, Point, RANKING, Sighting, Step, Traits,
};
use klamm_sorted::{DynSort as _, SortedMap, SortedSet};

use crate::ignored_clients::{IgnoredClients, REGISTRY_PREFIX};
use crate::own_clients::OwnClients;

/// The user's choice of faults and clients.
#[derive(Debug, Clone, Default)]
pub struct Selection {
    pub actions: ActionSet,
    /// The patterns for the clients that get no faults; see `ignored_clients.rs`.
    pub ignored_clients: Vec<String>,
    /// Whether klamm runs a service. If so, only its requests get faults.
    pub has_service: bool,
    /// The topics that klamm feeds to a service that has no test.
    pub inputs: Vec<String>,
    /// Whether a command feeds the service instead.
    pub has_feed_command: bool,
    /// The names of the dependencies that klamm starts.
    pub dependencies: Vec<String>,
    /// Whether the runner has scenarios to try.
    pub has_scenarios: bool,
    /// Whether to try equivalent points too.
    pub is_exhaustive: bool,
    /// Whether the runs are in virtual time, where a long fault uses the CPU instead of waiting.
    pub is_virtual: bool,
}

/// A step that is worth a run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Candidate {
    pub(crate) step: Step,
    /// Whether the step hits a client that looks like the test's own.
    pub(crate) is_own: bool,
    /// The number of runs that must pass.
    pub(crate) runs: usize,
    /// The number of equivalent steps that are tried before this one.
    round: usize,
    traits: Traits,
}

/// A key that is equal for the same fault in different tests: the same request, with the same names
/// and producer settings.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Equivalence {
    action: Action,
    api: Api,
    names: [String; 3],
    service: String,
    dependency: String,
    has_acks_all: bool,
    is_idempotent: bool,
    round: usize,
}

impl Candidate {
    pub(crate) fn equivalence(&self) -> Equivalence {
        Equivalence {
            action: self.step.action,
            api: self.step.point.api,
            names: self.step.point.names().map(|name| name.text.clone()),
            service: self.step.point.service.clone(),
            dependency: self.step.point.dependency.clone(),
            has_acks_all: self.traits.has_acks_all,
            is_idempotent: self.traits.is_idempotent,
            round: self.round,
        }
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
        !self.inputs.is_empty() || self.has_feed_command
    }

    /// Returns whether scenarios are the only faults.
    pub(crate) fn has_only_scenarios(&self) -> bool {
        self.has_scenarios && self.actions.is_empty()
    }

    /// Returns the selection for runs in virtual time. The main risk of a service that only
    /// produces is a send that finally fails, which takes a long fault.
    pub(crate) fn in_virtual_time(&self) -> Self {
        let mut selection = Self { is_virtual: true, ..self.clone() };
        if self.has_feed_command {
            selection.actions.add_long_defaults();
        }
        selection
    }

    /// Returns whether the test's producers and consumers are known without a guess.
    pub(crate) fn knows_own_clients(&self) -> bool {
        self.has_service || self.ignored_clients.iter().any(|pattern| !pattern.starts_with(REGISTRY_PREFIX))
    }

    /// Returns the requests that may get faults. `context` has the requests that show the clients'
    /// roles.
    pub(crate) fn included<'a>(&self, sightings: &'a [Sighting], context: &[Sighting]) -> Vec<&'a Sighting> {
        let ignored = IgnoredClients::new(&self.ignored_clients, context);
        let of_application =
            sightings.iter().filter(|sighting| sighting.traits.from_service || !self.has_service);
        of_application.filter(|sighting| !ignored.sent(&sighting.point)).collect()
    }

    /// Returns the steps to try, with the most promising first.
    pub fn steps(&self, sightings: &[Sighting]) -> Vec<Step> {
        let candidates = self.candidates(sightings, sightings, &OwnClients::default());
        candidates.into_iter().map(|candidate| candidate.step).collect()
    }

    /// Returns the steps to try, in order. Every kind of step comes once before any comes again,
    /// and those that hit the test's own clients come last.
    pub(crate) fn candidates(
        &self,
        sightings: &[Sighting],
        context: &[Sighting],
        own_clients: &OwnClients,
    ) -> Vec<Candidate> {
        let planner = Planner::new(self, sightings, self.included(sightings, context), own_clients);
        let mut candidates = Vec::new();
        for (action, api, limit) in RANKING {
            if !self.actions.contains(action) {
                continue;
            }
            // klamm feeds the same records in every run, so the middle point is typical.
            let limit = if self.is_service_alone() { 1 } else { limit };
            if api == Api::Start {
                candidates.extend(planner.at_start(action));
            } else if action.base() == Action::DependencyDown {
                for name in &self.dependencies {
                    for mut candidate in planner.at_requests(action, api, limit) {
                        candidate.step.point.dependency.clone_from(name);
                        candidates.push(candidate);
                    }
                }
            } else {
                candidates.extend(planner.at_requests(action, api, limit));
            }
        }
        candidates.dyn_sort_by_key(|candidate| {
            // Whether a rejected commit repeats work depends on its offset, so all come first.
            let Step { action, point } = &candidate.step;
            let is_early =
                *action == Action::Rebalance && point.api == Api::OffsetCommit && !self.is_exhaustive;
            let is_expensive = self.is_virtual && action.is_long();
            // No other short fault reveals an unchecked send.
            let can_wait = *action != Action::NonRetriableError;
            (candidate.is_own, if is_early { 0 } else { candidate.round }, is_expensive, can_wait)
        });
        candidates
    }
}

/// Chooses the points for each action among the requests of one run.
struct Planner<'a> {
    selection: &'a Selection,
    own_clients: &'a OwnClients,
    all: &'a [Sighting],
    /// The requests that may get faults, without the fetches that never return records. Those may
    /// or may not be sent before the test ends.
    targets: Vec<&'a Sighting>,
    /// The topics that are fetched, and whether only the test's own clients seem to do that.
    consumed: SortedMap<&'a Name, bool>,
}

/// Equivalent points, in the order of their requests.
struct PointClass<'a> {
    is_own: bool,
    sightings: Vec<&'a Sighting>,
}

impl<'a> Planner<'a> {
    fn new(
        selection: &'a Selection,
        all: &'a [Sighting],
        mut targets: Vec<&'a Sighting>,
        own_clients: &'a OwnClients,
    ) -> Self {
        let (mut consumed, mut last_positions) = (SortedMap::new(), SortedMap::new());
        for fetch in targets.iter().copied().filter(|sighting| sighting.point.api == Api::Fetch) {
            *consumed.entry(&fetch.point.topic).or_insert(true) &= own_clients.sent(fetch);
            last_positions.insert(fetch.point.stream(), fetch.point.position);
        }
        targets.retain(|Sighting { point, traits, .. }| {
            traits.has_records || last_positions.get(&point.stream()) != Some(&point.position)
        });
        Self { selection, own_clients, all, targets, consumed }
    }

    fn consumes(&self, service: &str) -> bool {
        self.targets.iter().any(|Sighting { point, .. }| point.api == Api::Fetch && point.service == service)
    }

    fn is_input(&self, topic: &Name) -> bool {
        !self.selection.is_service_alone() || self.selection.inputs.contains(&topic.text)
    }

    /// Returns the steps that inject an action before the service starts.
    fn at_start(&self, action: Action) -> Vec<Candidate> {
        let is_fed = action == Action::AbortedRecord;
        if !self.selection.has_service || (is_fed && self.selection.inputs.is_empty()) {
            return Vec::new();
        }
        let inputs = self.consumed.keys().filter(|topic| self.is_input(topic));
        let topics = if action.changes_topic() || is_fed {
            inputs.map(|topic| &*topic.text).collect()
        } else {
            vec![""]
        };
        let candidate = |topic| Candidate {
            step: Step { action, point: Point::start(topic) },
            is_own: false,
            runs: 1,
            round: 0,
            traits: Traits::default(),
        };
        topics.into_iter().map(candidate).collect()
    }

    /// Returns the steps that inject an action at up to `limit` points of each class.
    fn at_requests(&self, action: Action, api: Api, limit: usize) -> Vec<Candidate> {
        let is_exhaustive = self.selection.is_exhaustive;
        let mut classes = self.classes(action, api);
        if affects_everything(action) && !is_exhaustive {
            classes.dyn_sort_by_key(|class| (class.is_own, Reverse(class.sightings.len())));
            // A fault that acts on a service's processes is tried in each service.
            let mut services = SortedSet::new();
            classes.retain(|class| {
                services.insert(action.needs_service().then(|| &class.sightings[0].point.service))
            });
        }
        // All clients of a crashed broker race to recover, so the result varies between runs.
        let is_race = action == Action::Failover && api == Api::Produce && !self.consumed.is_empty();
        let mut candidates = Vec::new();
        for PointClass { is_own, sightings } in classes {
            // The first point also gets the runs for which the class has no points.
            let spare_runs = if is_race { limit.saturating_sub(sightings.len()) } else { 0 };
            let chosen = representatives(sightings, if is_exhaustive { usize::MAX } else { limit });
            for (round, sighting) in chosen.enumerate() {
                let mut point = sighting.point.clone();
                // Records without a key reach random partitions, and only a few precede the fault.
                if self.selection.has_feed_command && api == Api::Produce {
                    point.partition = ANY_PARTITION;
                }
                candidates.push(Candidate {
                    step: Step { action, point },
                    is_own,
                    runs: if round == 0 { 1 + spare_runs } else { 1 },
                    round,
                    traits: sighting.traits,
                });
            }
        }
        candidates
    }

    /// Groups the requests that an action applies to. A request counts once per class.
    fn classes(&self, action: Action, api: Api) -> Vec<PointClass<'a>> {
        // An inserted record affects the topic's consumers, whichever client writes next.
        let requests = if action.inserts() { self.all.iter().collect() } else { self.targets.clone() };
        let (mut classes, mut known) = (SortedMap::new(), SortedSet::new());
        for sighting in requests {
            if sighting.point.api != api || !self.applies(action, sighting) {
                continue;
            }
            let is_own = if action.inserts() {
                self.consumed[&sighting.point.topic]
            } else {
                self.own_clients.sent(sighting)
            };
            let class = classes
                .entry((sighting.point.class(), is_own))
                .or_insert(PointClass { is_own, sightings: Vec::new() });
            let is_new_request = class.sightings.last().is_none_or(|last| last.request != sighting.request);
            if is_new_request && known.insert(&sighting.point) {
                class.sightings.push(sighting);
            }
        }
        classes.into_values().collect()
    }

    fn applies(&self, action: Action, Sighting { point, traits, .. }: &Sighting) -> bool {
        match action.base() {
            _ if action.inserts() => self.consumed.contains_key(&point.topic),
            _ if action.needs_service() && !self.selection.has_service => false,
            Action::Failover | Action::MoveCoordinator | Action::BrokerOutage | Action::RollingRestart => {
                traits.is_replicated
            }
            // A service that consumes gets these at its fetches.
            Action::Restart | Action::SecondInstance if point.api == Api::Produce => {
                self.selection.has_feed_command && !self.consumes(&point.service)
            }
            Action::Rebalance | Action::SecondInstance | Action::CrashKeepMember => traits.is_member,
            Action::NotEnoughReplicas => traits.has_acks_all,
            Action::ExpireCredentials => traits.uses_sasl,
            _ => !action.changes_topic() || self.is_input(&point.topic),
        }
    }
}

/// Returns whether a fault affects all clients and topics, whichever request it starts at.
const fn affects_everything(action: Action) -> bool {
    action.is_lasting()
        && !action.changes_topic()
        && !matches!(action.base(), Action::NotEnoughReplicas | Action::CrashWhileWritesFail)
}

/// Returns up to `limit` points: the middle one, which has work before and after it, then the
/// first, the last and the others.
fn representatives(class: Vec<&Sighting>, limit: usize) -> impl Iterator<Item = &Sighting> {
    let (middle, last) = (class.len() / 2, class.len().saturating_sub(1));
    let mut indexed: Vec<_> = class.into_iter().enumerate().collect();
    indexed.dyn_sort_by_key(|(index, _)| (*index != middle, *index != 0, *index != last));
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
    fn rejected_send_comes_first_if_it_is_selected() {
        let actions = "default,non-retriable-error".parse().unwrap();
        let tokens = tokens(&Selection { actions, ..Selection::default() }, &seen(Api::Produce, "app", 0..3));
        assert_eq!(tokens[..2], ["non-retriable-error@Produce:app:t:0:1", "lose-response@Produce:app:t:0:1"]);
    }

    #[test]
    fn failover_with_a_consumer_gets_three_runs_however_few_points_it_has() {
        let runs = |writes: u8, reads: u8| -> Vec<usize> {
            let mut sightings =
                [seen(Api::Produce, "a", 0..writes), seen(Api::Fetch, "a", 0..reads)].concat();
            sightings.iter_mut().for_each(|it| it.traits.is_replicated = it.point.api == Api::Produce);
            let selection = Selection { actions: "failover".parse().unwrap(), ..Selection::default() };
            selection
                .candidates(&sightings, &[], &OwnClients::default())
                .iter()
                .map(|candidate| candidate.runs)
                .collect()
        };
        assert_eq!([runs(1, 1), runs(2, 1), runs(9, 1), runs(1, 0)], [&[3][..], &[2, 1], &[1, 1, 1], &[1]]);
    }

    #[test]
    fn each_service_and_each_dependency_gets_its_own_faults() {
        let of = |service: &str, api| {
            let mut sightings = seen(api, "app", 0..1);
            (sightings[0].point.service, sightings[0].traits.from_service) = (service.to_owned(), true);
            sightings[0].traits.has_records = true;
            sightings
        };
        let selection = Selection {
            actions: "restart,suspend,dependency-down".parse().unwrap(),
            has_service: true,
            has_feed_command: true,
            dependencies: vec!["db".to_owned(), "cache".to_owned()],
            ..Selection::default()
        };
        let sightings = [of("api", Api::Produce), of("a", Api::Fetch), of("b", Api::Fetch)].concat();
        let expected = [
            "dependency-down.db@a/Fetch:app:t:0:0",
            "dependency-down.cache@a/Fetch:app:t:0:0",
            "dependency-down.db@api/Produce:app:t:any:0",
            "dependency-down.cache@api/Produce:app:t:any:0",
            "suspend@a/Fetch:app:t:0:0",
            "suspend@b/Fetch:app:t:0:0",
            "restart@a/Fetch:app:t:0:0",
            "restart@b/Fetch:app:t:0:0",
            "restart@api/Produce:app:t:any:0",
        ];
        assert_eq!(tokens(&selection, &sightings), expected);
    }

    #[test]
    fn long_faults_are_defaults_only_for_a_feed_command() {
        let has_long = |faults: &str, has_feed_command| {
            let mut actions: ActionSet = faults.parse().unwrap();
            actions.extend_defaults(Action::is_lasting);
            Selection { actions, has_feed_command, ..Selection::default() }
                .in_virtual_time()
                .actions
                .has_long()
        };
        assert!(has_long("default", true));
        assert!(!has_long("default", false) && !has_long("brokers-down", true));
    }

    #[test]
    fn long_faults_come_last_only_in_virtual_time() {
        let mut sightings = seen(Api::Produce, "app", 0..1);
        sightings[0].traits.from_service = true;
        let actions = "long-brokers-down,lose-response".parse().unwrap();
        let selection =
            Selection { actions, has_service: true, has_feed_command: true, ..Selection::default() };
        assert!(tokens(&selection, &sightings)[0].starts_with("long-brokers-down"));
        assert!(tokens(&selection.in_virtual_time(), &sightings)[0].starts_with("lose-response"));
    }

    #[test]
    fn shards_agree_although_their_runs_have_different_offsets() {
        let shards = |offsets| -> Vec<u16> {
            let candidates = Selection::default().candidates(
                &seen(Api::Produce, "shop", offsets),
                &[],
                &OwnClients::default(),
            );
            candidates.iter().map(|candidate| candidate.shard("", 3)).collect()
        };
        assert_eq!(shards(0..9), shards(2..7));
        assert_eq!(SortedSet::from_iter(shards(0..9)), SortedSet::from([0, 1, 2]));
    }
}
