//! Attributes the requests of a run of everything to its tests, by their times, and finds those
//! that no test sends when it runs alone.

use klamm_server::plan::{Api, Journal, Point};
use klamm_sorted::SortedSet;

use crate::discovery::Test;
use crate::runner::TestCase;

/// A request of the run of everything.
#[derive(Debug)]
pub(crate) struct Request {
    /// `None` if an earlier request had the same point.
    pub(crate) point: Option<Point>,
    pub(crate) has_records: bool,
    /// The indexes of the tests that may have sent it.
    pub(crate) senders: Vec<usize>,
}

/// The requests of a run of everything, and its tests.
#[derive(Debug)]
pub(crate) struct Attribution<'a> {
    cases: &'a [TestCase],
    /// The first ones are the journal's sightings, in the same order.
    pub(crate) requests: Vec<Request>,
}

impl<'a> Attribution<'a> {
    pub(crate) fn new(cases: &'a [TestCase], journal: &Journal) -> Self {
        let mut requests = Vec::new();
        for sighting in journal.points() {
            let (point, has_records) = (Some(sighting.point.clone()), sighting.has_records());
            requests.push(Request { point, has_records, senders: senders(cases, sighting.at_ms) });
        }
        for at_ms in &journal.activity {
            requests.push(Request { point: None, has_records: true, senders: senders(cases, *at_ms) });
        }
        Self { cases, requests }
    }

    /// Returns the indexes of the tests to run alone.
    ///
    /// A Go test contains its subtests. If it writes or reads records itself, it replaces them.
    /// Otherwise they replace it, because each of their runs includes it.
    pub(crate) fn candidates(&self) -> Vec<usize> {
        let (mut with_traffic, mut with_records) = (SortedSet::<usize>::new(), SortedSet::<usize>::new());
        for request in &self.requests {
            with_traffic.extend(&request.senders);
            if request.has_records {
                with_records.extend(&request.senders);
            }
        }
        let mut candidates = Vec::new();
        for index in with_traffic.iter().copied() {
            let has_subtest = with_traffic.iter().any(|other| contains(self.cases, index, *other));
            let is_in_candidate = with_records.iter().any(|other| contains(self.cases, *other, index));
            let is_replaced = is_in_candidate || (has_subtest && !with_records.contains(&index));
            if !is_replaced && !self.cases[index].is_skipped {
                candidates.push(index);
            }
        }
        candidates
    }

    /// Returns the ids of the tests that wrote or read records, and then skipped themselves.
    pub(crate) fn skipped_with_records(&self) -> SortedSet<&'a str> {
        let senders =
            self.requests.iter().filter(|request| request.has_records).flat_map(|request| &request.senders);
        let cases = senders.map(|index| &self.cases[*index]);
        cases.filter(|case| case.is_skipped).map(|case| case.id.as_str()).collect()
    }

    /// Returns whether a test or a group may have sent a request.
    pub(crate) fn is_from(&self, request: &Request, id: &str) -> bool {
        let mut senders = request.senders.iter().map(|index| &self.cases[*index]);
        senders.any(|case| case.id == id || case.parents.iter().any(|parent| parent == id))
    }

    /// Returns the indexes of the requests that none of these tests sends when it runs alone.
    pub(crate) fn uncovered(&self, tests: &[Test]) -> Vec<usize> {
        let points = self.requests.iter().filter_map(|request| request.point.as_ref());
        let first_topics: SortedSet<&str> = points.map(|point| point.topic.text.as_str()).collect();
        let repertoires: Vec<_> = tests.iter().map(|test| Repertoire::of(test, &first_topics)).collect();
        let mut uncovered = Vec::new();
        for (index, request) in self.requests.iter().enumerate() {
            let is_sender = |repertoire: &&Repertoire<'_>| {
                request.senders.is_empty() || self.is_from(request, repertoire.id)
            };
            let senders: Vec<_> = repertoires.iter().filter(is_sender).collect();
            let is_sent = request.point.as_ref().is_none_or(|point| {
                // A client that an earlier test has left open may have sent it.
                repertoires.iter().any(|repertoire| repertoire.has(point))
                    || senders.iter().any(|sender| sender.with_generated_topic.contains(&point.api))
            });
            if senders.is_empty() || !is_sent {
                uncovered.push(index);
            }
        }
        uncovered
    }
}

/// The kinds of requests that a test sends when it runs alone.
struct Repertoire<'a> {
    id: &'a str,
    topics: SortedSet<(Api, &'a str)>,
    /// The APIs that it uses with a topic that the run of everything did not have.
    with_generated_topic: SortedSet<Api>,
}

impl<'a> Repertoire<'a> {
    fn of(test: &'a Test, first_topics: &SortedSet<&str>) -> Self {
        let id = test.id.as_deref().unwrap_or_default();
        let mut repertoire = Self { id, topics: SortedSet::new(), with_generated_topic: SortedSet::new() };
        for sighting in test.reference.journal.points() {
            let (api, topic) = (sighting.point.api, sighting.point.topic.text.as_str());
            repertoire.topics.insert((api, topic));
            if !first_topics.contains(topic) {
                repertoire.with_generated_topic.insert(api);
            }
        }
        repertoire
    }

    fn has(&self, point: &Point) -> bool {
        self.topics.contains(&(point.api, point.topic.text.as_str()))
    }
}

/// Returns whether one test is a subtest of another.
fn contains(cases: &[TestCase], outer: usize, inner: usize) -> bool {
    cases[inner].parents.contains(&cases[outer].id)
}

/// Returns the indexes of the tests that may have sent a request: the innermost ones that were
/// running, or else the next one, whose class may have been setting up.
fn senders(cases: &[TestCase], at_ms: u64) -> Vec<usize> {
    let is_running = |index: &usize| (cases[*index].started_ms..=cases[*index].ended_ms).contains(&at_ms);
    let (skipped, running): (Vec<_>, Vec<_>) =
        (0..cases.len()).filter(is_running).partition(|index| cases[*index].is_skipped);
    if !running.is_empty() {
        let is_innermost = |index: &usize| !running.iter().any(|other| contains(cases, *index, *other));
        return running.iter().copied().filter(is_innermost).collect();
    }
    if !skipped.is_empty() {
        return skipped;
    }
    let later =
        (0..cases.len()).filter(|index| cases[*index].started_ms > at_ms && !cases[*index].is_skipped);
    Vec::from_iter(later.min_by_key(|index| cases[*index].started_ms))
}
