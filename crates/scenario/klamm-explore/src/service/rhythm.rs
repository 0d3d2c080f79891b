//! Times the records of a steady flow, so that some are in progress when a stage commits.
//!
//! A dozen records cannot keep a service busy for a commit interval of 30 seconds. They are
//! therefore concentrated before the expected commits.

use klamm_sorted::DynSort as _;

use super::Timeline;

/// The time by which a commit can miss its expected time on an idle machine.
const JITTER_MS: u64 = 30;
/// The time between the records beyond [`Rhythm::RECORDS`]. It is half of the shortest interval
/// that klamm aims for.
const DENSE_SPACING_MS: u64 = 50;

/// How a stage has handled two single records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rhythm {
    /// The time between two commits, if a record arrives right after the first.
    pub interval_ms: u64,
    /// The time that a record needs to reach the stage's topic.
    transit_ms: u64,
    /// The time from there to its output.
    latency_ms: u64,
}

impl Rhythm {
    /// The number of records for measuring and for the first cycle.
    pub(crate) const MIN_RECORDS: usize = 6;
    /// The same for all cycles.
    pub(crate) const RECORDS: usize = 12;
    /// The number with which each cycle has an uninterrupted flow for longer than a second, which
    /// is the usual timeout of a poll. It is no common batch size, because a timed backlog holds
    /// back its last records, and would then no longer fill the batch.
    pub(crate) const DENSE_RECORDS: usize = 120;

    /// Measures a stage from the times at which two records were fed and committed.
    pub fn measure(timeline: &Timeline<'_>, fed_ms: [u64; 2], commits_ms: [u64; 2]) -> Self {
        let interval_ms = commits_ms[1].saturating_sub(commits_ms[0]);
        let mut rhythm = Self { interval_ms, transit_ms: interval_ms, latency_ms: interval_ms };
        // The minimum excludes a slow record, and the time that the clients need to connect.
        for fed_ms in fed_ms {
            let arrived_ms = timeline.arrival_after(fed_ms).unwrap_or(fed_ms);
            rhythm.transit_ms = rhythm.transit_ms.min(arrived_ms - fed_ms);
            if let Some(written_ms) = timeline.write_after(arrived_ms) {
                rhythm.latency_ms = rhythm.latency_ms.min(written_ms - arrived_ms);
            }
        }
        rhythm
    }

    /// Returns, for each of the next commits, the times at which to feed a record. They are
    /// relative to the previous commit. Three of the `records` have been fed.
    pub fn cycles(&self, records: usize) -> [Vec<u64>; 3] {
        let (commit_ms, latency_ms) = (self.interval_ms - self.transit_ms, self.latency_ms);
        let near_ms = JITTER_MS.min(latency_ms / 4);
        // The cycles differ in size, so that a buffer is not full in all of them. A long lead suits
        // a consumer that polls rarely, and a short one a buffer with a periodic timer.
        let leads: [&[u64]; 3] =
            [&[latency_ms / 2, near_ms], &[near_ms * 2], &[latency_ms * 7 / 8, latency_ms / 4, near_ms / 2]];
        let dense_records = (records.saturating_sub(Self::RECORDS) / leads.len()) as u64;
        leads.map(|leads| {
            let mut times = Vec::from_iter(leads.iter().map(|lead_ms| commit_ms.saturating_sub(*lead_ms)));
            // This record wakes a service that checks its timer after each poll. Otherwise it opens
            // the next batch.
            times.push(commit_ms + JITTER_MS);
            let dense_start_ms = commit_ms.saturating_sub(dense_records * DENSE_SPACING_MS);
            times.extend((0..dense_records).map(|index| dense_start_ms + index * DENSE_SPACING_MS));
            times.dyn_sort();
            times
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_commit_meets_a_record_in_progress_at_any_interval() {
        for interval_ms in [100, 700, 5_000, 30_000] {
            for latency_ms in [100, 2_000, 30_000].map(|latency_ms| interval_ms.min(latency_ms)) {
                let transit_ms = interval_ms / 10;
                let cycles = Rhythm { interval_ms, transit_ms, latency_ms }.cycles(Rhythm::RECORDS);
                assert_eq!(3 + cycles.concat().len(), Rhythm::RECORDS);
                for cycle in cycles {
                    let mut arrivals = cycle.iter().map(|fed_ms| fed_ms + transit_ms);
                    assert!(
                        arrivals.any(|at_ms| at_ms < interval_ms && at_ms + latency_ms > interval_ms),
                        "{cycle:?}"
                    );
                }
            }
        }
    }
}
