//! The trace events that wait for the next timeline entry.

use std::collections::VecDeque;
use std::sync::Arc;

use klamm_common::TraceEvent;
use klamm_sorted::DynSort as _;

/// Maximum number of trace events per entry.
const MAX_EVENTS: usize = 200;

/// The latest events. Routine ones, such as appends, never displace notable ones or their causes.
#[derive(Debug, Default)]
pub(super) struct PendingEvents {
    notable: VecDeque<Arc<TraceEvent>>,
    routine: VecDeque<Arc<TraceEvent>>,
    dropped: usize,
}

impl PendingEvents {
    pub(super) fn push(&mut self, event: Arc<TraceEvent>, is_notable: bool) {
        if is_notable {
            let mut cause = event.cause;
            while let Some(index) = self.routine.iter().rposition(|earlier| Some(earlier.id) == cause) {
                cause = self.routine[index].cause;
                self.notable.extend(self.routine.remove(index));
            }
            self.notable.push_back(event);
        } else {
            self.routine.push_back(event);
        }
        if self.notable.len() + self.routine.len() > MAX_EVENTS {
            self.routine.pop_front().or_else(|| self.notable.pop_front());
            self.dropped += 1;
        }
    }

    /// Returns the events in their order, and the number of those that were dropped.
    pub(super) fn take(&mut self) -> (Vec<TraceEvent>, usize) {
        let Self { notable, routine, dropped } = std::mem::take(self);
        let mut events = Vec::from_iter(notable.iter().chain(&routine).map(|event| TraceEvent::clone(event)));
        events.dyn_sort_by_key(|event| event.id);
        (events, dropped)
    }
}
