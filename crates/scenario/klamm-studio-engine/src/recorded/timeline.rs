//! Limits a timeline to a readable length by merging old entries.

use klamm_scenario::report::TimelineEntry;

/// Maximum number of entries.
const MAX_ENTRIES: usize = 400;
/// The number of latest entries that are never merged, because they show the failure.
const UNMERGED_ENTRIES: usize = 150;
/// Maximum number of lines and of trace events in a merged entry.
const MAX_LINES: usize = 20;
const MAX_EVENTS: usize = 200;

/// The timeline entries, each with the instant count at which it was created.
#[derive(Default)]
pub(super) struct BoundedTimeline(Vec<(TimelineEntry, u64)>);

impl BoundedTimeline {
    pub(super) fn push(&mut self, entry: TimelineEntry, instants: u64) {
        self.0.push((entry, instants));
        if self.0.len() > MAX_ENTRIES {
            self.merge_closest();
        }
    }

    /// Merges the two older entries that are closest in time.
    fn merge_closest(&mut self) {
        let older = &self.0[..self.0.len() - UNMERGED_ENTRIES];
        let gaps = older.windows(2).enumerate().map(|(at, pair)| (pair[1].0.at - pair[0].0.at, at));
        // Never merge the first entry, which is the initial state.
        let Some((_, at)) = gaps.skip(1).min() else { return };
        let (first, _) = self.0.remove(at);
        merge_into(first, &mut self.0[at].0);
    }

    pub(super) fn finish(self) -> (Vec<TimelineEntry>, Vec<u64>) {
        self.0.into_iter().unzip()
    }
}

/// Merges an entry into the one after it.
fn merge_into(first: TimelineEntry, entry: &mut TimelineEntry) {
    let mut lines = first.client_results;
    lines.insert(0, first.text.into());
    lines.append(&mut entry.client_results);
    if keep_last(&mut lines, MAX_LINES) > 0 {
        lines.insert(0, "earlier lines omitted".to_owned().into());
    }
    entry.client_results = lines;
    let mut trace = first.trace;
    trace.append(&mut entry.trace);
    keep_last(&mut trace, MAX_EVENTS);
    entry.trace = trace;
}

/// Keeps the last `max` items and returns the number removed.
fn keep_last<T>(all: &mut Vec<T>, max: usize) -> usize {
    let older = all.len().saturating_sub(max);
    all.drain(..older);
    older
}
