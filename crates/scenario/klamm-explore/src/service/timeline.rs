//! The times at which a stage fetched, wrote and committed in a run without faults.
//!
//! Progress is measured as a share of the run's total: a commit of half of the input is ahead until
//! half of each output exists. That needs no relation between inputs and outputs. It is a guess,
//! which only chooses the points for faults.

use std::cmp::Reverse;

use klamm_server::plan::{Api, Point, Sighting, Stage};
use klamm_sorted::{DynSort as _, SortedMap};

use super::{Expectation, OBSERVED, ServiceState};

/// The shortest time between two events that is a wait of the service, and not of the machine.
const MIN_PAUSE_MS: u64 = 50;

/// The requests and the output of one stage. Times are in milliseconds since the Unix epoch.
#[derive(Debug)]
pub struct Timeline<'a> {
    sightings: &'a [Sighting],
    stage: &'a Stage,
    /// The time of each record, for each output.
    outputs: SortedMap<&'a str, Vec<u64>>,
}

/// A request that reaches further offsets.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Advance<'a> {
    pub(crate) sighting: &'a Sighting,
    /// The time until the output had caught up with these offsets.
    pub(crate) lead_ms: u64,
    /// The sum of the offsets that the stage has reached in each partition.
    offsets: u64,
}

/// A time between two records of the output, in which the stage did not commit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Pause {
    pub(crate) start_ms: u64,
    pub(crate) length_ms: u64,
    /// The time of the next commit.
    pub(crate) commit_ms: u64,
}

impl<'a> Timeline<'a> {
    /// Creates the timeline of a run, which may be in progress.
    pub fn new(
        sightings: &'a [Sighting],
        state: &ServiceState,
        stage: &'a Stage,
        expectation: &Expectation,
    ) -> Self {
        let mut timeline = Self { sightings, stage, outputs: SortedMap::new() };
        for Sighting { point, last, at_ms, .. } in timeline.writes() {
            if !expectation.comparison.ignores_topic(&point.topic.text) {
                let times = timeline.outputs.entry(&point.topic.text).or_default();
                times.extend((point.position..=*last).map(|_| *at_ms));
            }
        }
        let has_later_service = sightings.iter().any(|Sighting { point, .. }| {
            point.api == Api::Fetch
                && point.service != stage.service
                && timeline.outputs.contains_key(&*point.topic.text)
        });
        if !has_later_service {
            timeline.outputs.insert(OBSERVED, state.observed_ms.clone());
        }
        timeline
    }

    /// Returns the time of the first commit after `since_ms`.
    pub fn commit_after(&self, since_ms: u64) -> Option<u64> {
        self.commits().iter().map(|commit| commit.sighting.at_ms).find(|at_ms| *at_ms > since_ms)
    }

    /// Returns the first time from `since_ms` on at which an earlier stage wrote to the topic.
    pub(super) fn arrival_after(&self, since_ms: u64) -> Option<u64> {
        let arrival = self.sightings.iter().find(|Sighting { point, at_ms, .. }| {
            point.api == Api::Produce && point.topic.text == self.stage.topic && *at_ms >= since_ms
        });
        arrival.map(|sighting| sighting.at_ms)
    }

    /// Returns the first time after `since_ms` by which each output that grew had another record.
    pub(super) fn write_after(&self, since_ms: u64) -> Option<u64> {
        self.outputs.values().filter_map(|times| times.iter().copied().find(|at_ms| *at_ms > since_ms)).max()
    }

    /// Returns the service's Produce requests for other topics than the stage's.
    pub(crate) fn writes(&self) -> Vec<&'a Sighting> {
        let is_write = |Sighting { point, .. }: &&Sighting| {
            point.api == Api::Produce
                && point.service == self.stage.service
                && point.topic.text != self.stage.topic
        };
        self.sightings.iter().filter(is_write).collect()
    }

    /// Returns the requests with which commits take effect, in order.
    pub(crate) fn commits(&self) -> Vec<Advance<'a>> {
        let mut commits = self.advances(Api::OffsetCommit);
        for pending in self.advances(Api::TxnOffsetCommit) {
            let end = self.sightings.iter().find(|Sighting { point, request, .. }| {
                let is_same_client = point.service == self.stage.service
                    && point.client.text == pending.sighting.point.client.text;
                point.api == Api::EndTxn && *request > pending.sighting.request && is_same_client
            });
            if let Some(sighting) = end {
                let lead_ms = (pending.sighting.at_ms + pending.lead_ms).saturating_sub(sighting.at_ms);
                commits.push(Advance { sighting, lead_ms, ..pending });
            }
        }
        commits.dyn_sort_by_key(|commit| commit.sighting.request);
        commits
    }

    /// Returns the stage's requests of one API that have passed a record, in order.
    pub(crate) fn advances(&self, api: Api) -> Vec<Advance<'a>> {
        let (mut positions, mut advances) = (SortedMap::<Point, u64>::new(), Vec::<Advance<'a>>::new());
        for sighting @ Sighting { point, .. } in self.sightings {
            if point.api != api || point.position <= 0 || Stage::of(point) != *self.stage {
                continue;
            }
            positions.insert(point.stream(), point.position.unsigned_abs());
            let offsets = positions.values().sum();
            match advances.last_mut().filter(|last| last.sighting.request == sighting.request) {
                Some(last) => last.offsets = offsets,
                None => advances.push(Advance { sighting, lead_ms: 0, offsets }),
            }
        }
        let total: u64 = positions.values().sum();
        for advance in &mut advances {
            for times in self.outputs.values() {
                let due = usize::try_from(advance.offsets * times.len() as u64 / total).unwrap_or(0);
                let caught_up_ms = due.checked_sub(1).and_then(|index| times.get(index)).unwrap_or(&0);
                advance.lead_ms = advance.lead_ms.max(caught_up_ms.saturating_sub(advance.sighting.at_ms));
            }
        }
        advances
    }

    /// Returns whether some commit followed no write directly, so that a timer must have caused it.
    pub(crate) fn has_commit_timer(&self) -> bool {
        let is_near_write = |commit_ms: u64| {
            self.outputs.values().flatten().any(|at_ms| at_ms.abs_diff(commit_ms) < MIN_PAUSE_MS)
        };
        self.commits().iter().any(|commit| !is_near_write(commit.sighting.at_ms))
    }

    /// Returns whether a commit was so far ahead of the output that a kill can come between them.
    pub(crate) fn has_clear_lead(&self) -> bool {
        self.commits().iter().any(|commit| commit.lead_ms >= MIN_PAUSE_MS)
    }

    /// Returns the pauses, with the longest first. Under a backlog, each is the wait for a slow
    /// record or for a flush.
    pub(crate) fn pauses(&self) -> Vec<Pause> {
        let mut times = Vec::from_iter(self.outputs.values().flatten().copied());
        times.dyn_sort();
        let mut pauses = Vec::new();
        for pair in times.windows(2).filter(|pair| pair[1] - pair[0] >= MIN_PAUSE_MS) {
            if let Some(commit_ms) = self.commit_after(pair[0]).filter(|commit_ms| *commit_ms >= pair[1]) {
                pauses.push(Pause { start_ms: pair[0], length_ms: pair[1] - pair[0], commit_ms });
            }
        }
        pauses.dyn_sort_by_key(|pause| Reverse(pause.length_ms));
        pauses
    }
}
