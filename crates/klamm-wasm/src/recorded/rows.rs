//! Limits a timeline to a readable length by merging old entries.

use klamm_scenario::report::TimelineEntry;

/// Maximum number of entries.
const MOST: usize = 400;
/// The number of latest entries that are never merged, because they show the failure.
const LAST: usize = 150;
/// Maximum number of lines and of trace events in a merged entry.
const LINES: usize = 20;
const EVENTS: usize = 200;

/// The timeline entries, each with the instant count at which it was created.
#[derive(Default)]
pub(super) struct Rows(Vec<(TimelineEntry, u64)>);

impl Rows {
    pub(super) fn push(&mut self, row: TimelineEntry, moments: u64) {
        self.0.push((row, moments));
        if self.0.len() > MOST {
            self.thin();
        }
    }

    /// Merges the two older entries that are closest in time.
    fn thin(&mut self) {
        let older = &self.0[..self.0.len() - LAST];
        let gaps = older.windows(2).enumerate().map(|(at, pair)| (pair[1].0.at - pair[0].0.at, at));
        // Never merge the first entry, which is the initial state.
        let Some((_, at)) = gaps.skip(1).min() else { return };
        let (first, _) = self.0.remove(at);
        join(first, &mut self.0[at].0);
    }

    pub(super) fn finish(self) -> (Vec<TimelineEntry>, Vec<u64>) {
        self.0.into_iter().unzip()
    }
}

/// Merges an entry into the one after it.
fn join(first: TimelineEntry, row: &mut TimelineEntry) {
    let mut told = first.client_results;
    told.insert(0, first.text);
    told.append(&mut row.client_results);
    if newest(&mut told, LINES) > 0 {
        told.insert(0, "earlier lines omitted".to_owned());
    }
    row.client_results = told;
    let mut trace = first.trace;
    trace.append(&mut row.trace);
    newest(&mut trace, EVENTS);
    row.trace = trace;
}

/// Keeps the last `max` items and returns the number removed.
fn newest<T>(all: &mut Vec<T>, most: usize) -> usize {
    let older = all.len().saturating_sub(most);
    all.drain(..older);
    older
}
