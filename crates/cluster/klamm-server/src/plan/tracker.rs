//! Recognizes the points of a plan among a cluster's requests.

use std::cmp::Reverse;
use std::collections::VecDeque;

use klamm_sorted::{SortedMap, SortedSet};

use crate::plan::action::Action;
use crate::plan::journal::{Entry, Sighting};
use crate::plan::names::Name;
use crate::plan::point::{ANY_PARTITION, Api, Point};
use crate::plan::token::{Plan, Step};

/// The maximum number of sightings for one client, API and partition, which bounds a journal.
const MAX_SIGHTINGS: u32 = 1_000;
/// The minimum time between two [`Entry::Active`], in milliseconds.
const ACTIVITY_INTERVAL_MS: u64 = 5;

/// Names, with the order of their first appearance.
#[derive(Debug, Default)]
struct Appearances(SortedMap<String, u32>);

impl Appearances {
    fn order(&mut self, text: &str) -> u32 {
        let next = u32::try_from(self.0.len() + 1).unwrap_or(u32::MAX);
        self.0.get(text).copied().unwrap_or_else(|| *self.0.entry(text.to_owned()).or_insert(next))
    }

    /// Returns whether `actual` is the name that a token means. The order decides only while the
    /// token's text has not appeared. Clients race, so a name with more of its words outranks it.
    fn identifies(&self, wanted: &Name, actual: &Name) -> bool {
        let Some(order) = wanted.order else { return wanted.denotes(&actual.text) };
        if self.0.contains_key(&wanted.text) || self.0.len() < order as usize {
            return wanted.text == actual.text;
        }
        let words = |text| str::split(text, |c: char| !c.is_alphanumeric());
        let best = self.0.iter().max_by_key(|(text, position)| {
            let shared = words(text).zip(words(&wanted.text)).filter(|(word, other)| word == other).count();
            (shared, Reverse(position.abs_diff(order)))
        });
        best.is_some_and(|(text, _)| *text == actual.text)
    }
}

/// The progress of one cluster through a plan.
#[derive(Debug, Default)]
pub struct Tracker {
    pending: VecDeque<Step>,
    has_service: bool,
    /// For each stream of the service or of the test, the furthest position since the last step
    /// fired, and the number of sightings.
    streams: SortedMap<(Point, bool), (i64, u32)>,
    /// The earliest time for the next [`Entry::Active`].
    next_activity_ms: u64,
    topics: Appearances,
    groups: Appearances,
    /// The clients that have sent each kind of request for each group and topic.
    roles: SortedMap<(Api, String, String), Appearances>,
    /// The ids of all clients that have sent any request.
    clients: SortedSet<String>,
}

impl Tracker {
    /// Creates a tracker. If there is a service, only its requests get faults.
    pub fn new(plan: Plan, has_service: bool) -> Self {
        Self { pending: plan.0.into(), has_service, ..Self::default() }
    }

    /// Adds steps to the end of the plan.
    pub fn extend(&mut self, plan: Plan) {
        self.pending.extend(plan.0);
    }

    /// Returns the steps that have not fired.
    pub fn pending(&self) -> Plan {
        Plan(self.pending.iter().cloned().collect())
    }

    /// Returns the step that is armed.
    pub fn next(&self) -> Option<&Step> {
        self.pending.front()
    }

    /// Notes a request's client, and the topics that it creates or looks up. A test does that in
    /// program order, whereas its clients then race to send their first records.
    pub fn mention(&mut self, client: &str, topics: &[&str]) {
        if !self.clients.contains(client) {
            self.clients.insert(client.to_owned());
        }
        for topic in topics {
            self.topics.order(topic);
        }
    }

    /// Sets the order of each name in a request's point.
    pub fn number(&mut self, point: &mut Point) {
        let role = (point.api, point.group.text.clone(), point.topic.text.clone());
        point.client.order = Some(self.roles.entry(role).or_default().order(&point.client.text));
        point.group.order = point.api.has_group().then(|| self.groups.order(&point.group.text));
        point.topic.order = point.api.has_topic().then(|| self.topics.order(&point.topic.text));
    }

    /// Returns the journal entry for a sighting. One whose position has been reached before still
    /// shows that a test has traffic: it may have created its topic again.
    pub fn observe(&mut self, sighting: &Sighting) -> Option<Entry> {
        if sighting.point.api == Api::Metadata {
            // Each has its own connection, which a later test may have opened.
            return Some(Entry::Seen(sighting.clone()));
        }
        let key = (sighting.point.stream(), sighting.traits.from_service);
        let (furthest, count) = self.streams.entry(key).or_insert((i64::MIN, 0));
        if sighting.point.position <= *furthest || *count == MAX_SIGHTINGS {
            if !sighting.has_records() || sighting.at_ms < self.next_activity_ms {
                return None;
            }
            self.next_activity_ms = sighting.at_ms + ACTIVITY_INTERVAL_MS;
            return Some(Entry::Active(sighting.at_ms));
        }
        (*furthest, *count) = (sighting.point.position, *count + 1);
        Some(Entry::Seen(sighting.clone()))
    }

    /// Returns the action to inject at a request, whose names must have their order.
    pub fn due(&self, sighting: &Sighting) -> Option<Action> {
        let (Step { action, point }, request) = (self.pending.front()?, &sighting.point);
        // A pause can replace an inserted record, whose point may be the test's.
        let is_for_any_client =
            action.inserts() || (matches!(action, Action::Delay { .. }) && point.api == Api::Produce);
        let is_due = (!self.has_service || sighting.traits.from_service || is_for_any_client)
            && point.api == request.api
            && (point.service.is_empty() || point.service == request.service)
            && [ANY_PARTITION, request.partition].contains(&point.partition)
            && sighting.last >= point.position
            && self.topics.identifies(&point.topic, &request.topic)
            && self.groups.identifies(&point.group, &request.group)
            && self.is_client_of(point, request);
        is_due.then_some(*action)
    }

    fn is_client_of(&self, point: &Point, request: &Point) -> bool {
        // A group has one owner for a partition, and a record has one producer.
        let has_same_role = match point.client.order {
            Some(_) => point.client.order == request.client.order,
            None if point.api == Api::Produce => request.position <= point.position,
            None => point.api.has_unique_positions(),
        };
        point.client.denotes(&request.client.text)
            || (has_same_role && !self.clients.iter().any(|client| point.client.denotes(client)))
    }

    /// Arms the next step after `action` has fired at a request, and returns the journal entry.
    pub fn fired(&mut self, action: Action, sighting: &Sighting) -> Entry {
        let mut point = sighting.point.clone();
        if let Some(step) = self.pending.pop_front() {
            (point.dependency, point.traffic) = (step.point.dependency, step.point.traffic);
        }
        // A retry of an earlier request is a new point for a further fault.
        self.streams.clear();
        Entry::Fired(Step { action, point }, sighting.at_ms)
    }

    /// Returns the journal entry for the end of a lasting fault.
    pub fn ended(&mut self, at_ms: u64) -> Entry {
        self.streams.clear();
        Entry::Ended(at_ms)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the index of the first request that a token hits. A request is written as a point.
    fn hit(token: &str, requests: &[&str]) -> Option<usize> {
        hit_with(&format!("lose-response@{token}"), requests)
    }

    fn hit_with(token: &str, requests: &[&str]) -> Option<usize> {
        let mut tracker = Tracker::new(token.parse().unwrap(), false);
        requests.iter().position(|request| {
            let mut point = Point::parse(request).unwrap();
            tracker.mention(&point.client.text, &[]);
            tracker.number(&mut point);
            tracker.due(&Sighting::new(point, 0)).is_some()
        })
    }

    #[test]
    fn names_that_differ_in_a_number_are_different_points() {
        let requests = ["Produce:a:orders-2024:0:0", "Produce:a:orders-2025:0:0"];
        assert_eq!(hit("Produce:a/1:orders-2025/2:0:0", &requests), Some(1));
        assert_eq!(hit("Produce:a:orders-2025:0:0", &requests), Some(1));
    }

    #[test]
    fn generated_names_are_identified_by_their_order() {
        let requests = ["OffsetCommit:c-7:g-xk:t:0:1", "OffsetCommit:c-8:g-pq:t:0:1"];
        assert_eq!(hit("OffsetCommit:c-2/1:g-ab/2:t/1:0:1", &requests), Some(1));
        assert_eq!(hit("OffsetCommit:c-2:g-ab:t:0:1", &requests), None);
    }

    #[test]
    fn similar_name_outranks_the_order() {
        let requests = ["JoinGroup:c:app-11:0", "JoinGroup:c:test:0", "JoinGroup:c:app-11:0"];
        assert_eq!(hit_with("move-coordinator@JoinGroup:c/1:app-304/2:0", &requests), Some(2));
    }

    #[test]
    fn name_that_has_appeared_outranks_the_order() {
        let requests = ["Fetch:app:other:0:0", "Fetch:test:t:0:0", "Fetch:app:t:0:0"];
        assert_eq!(hit("Fetch:app/1:t:0:0", &requests), Some(2));
    }

    #[test]
    fn released_token_matches_generated_parts() {
        assert_eq!(hit("Fetch:shop-ID:t:0:0", &["Fetch:test:t:0:0", "Fetch:shop-4711:t:0:0"]), Some(1));
    }

    #[test]
    fn offset_identifies_a_producer_or_a_member_with_another_id() {
        assert_eq!(hit("Produce:ci:t:0:1", &["Produce:test:t:0:0", "Produce:laptop:t:0:1"]), Some(1));
        assert_eq!(hit("Produce:ci:t:0:1", &["Produce:test:t:0:2"]), None);
        assert_eq!(hit("OffsetCommit:consumer-g-1:g:t:0:2", &["OffsetCommit:consumer-g-2:g:t:0:2"]), Some(0));
    }

    #[test]
    fn test_client_with_the_id_of_the_service_gets_no_fault() {
        let tracker = Tracker::new("crash-after@Produce:rdkafka:t:0:0".parse().unwrap(), true);
        let mut sighting = Sighting::new(Point::parse("Produce:rdkafka:t:0:0").unwrap(), 0);
        assert_eq!(tracker.due(&sighting), None);
        sighting.traits.from_service = true;
        assert_eq!(tracker.due(&sighting), Some(Action::CrashAfter));
    }

    #[test]
    fn retry_is_a_new_point_only_after_a_fault() {
        let mut tracker = Tracker::default();
        let sighting = Sighting::new(Point::parse("Produce:shop:t:0:0").unwrap(), 0);
        let seen = Some(Entry::Seen(sighting.clone()));
        assert_eq!(
            [(); 3].map(|()| tracker.observe(&sighting)),
            [seen.clone(), Some(Entry::Active(0)), None]
        );
        tracker.fired(Action::RetriableError, &sighting);
        assert_eq!(tracker.observe(&sighting), seen);
    }
}
