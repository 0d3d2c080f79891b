//! Records the world's inputs, to a file and in memory.

use std::sync::Arc;

use klamm_node::{Timestamp, TraceEvent};
use klamm_world::Input;

use super::{Driver, State};
use crate::recorder::NotKept;
use crate::trace::TraceStream;

impl State {
    /// Records an input before the world handles it.
    pub(super) fn write_down(&mut self, now: Timestamp, input: &Input) {
        if let Some(recorder) = &mut self.recorder {
            recorder.input(now, input);
        }
        if let Ok(kept) = &mut self.kept {
            kept.input(now, input);
        }
    }

    /// Updates the recorders after the world has handled an input.
    pub(super) fn wrote_down(&mut self) {
        if let Some(recorder) = &mut self.recorder {
            recorder.handled(&self.world);
        }
        if let Ok(kept) = &mut self.kept
            && let Err(why) = kept.handled(&self.world)
        {
            self.kept = Err(why);
            // Fall back to collecting trace events from now on, unless the world already buffers
            // them.
            if self.world.settings().trace_capacity == 0 {
                self.since = Some(TraceStream::new(self.listen()));
            }
        }
    }
}

impl Driver {
    /// Finishes the file recording, if there is one, with the current state.
    pub(crate) fn end_recording(&self) {
        let finish = self.with("recording", |state| {
            state.input(Input::Tick);
            state.recorder.take().map(|recorder| recorder.end(&state.world))
        });
        if let Some(Err(error)) = finish.map(|finish| finish()) {
            tracing::error!(%error, "the recording is incomplete");
        }
    }

    /// Returns the in-memory recording up to the latest input. It applies no input, so it also
    /// works for a dead cluster.
    pub(crate) fn recording(&self) -> Result<Vec<u8>, NotKept> {
        self.look("recording", |state| match &mut state.kept {
            Ok(kept) => kept.until_now(&state.world),
            Err(why) => Err(*why),
        })
    }

    /// Returns the available trace events: the latest since the in-memory recording was abandoned,
    /// or else the world's buffer.
    pub(crate) fn known_events(&self) -> Vec<TraceEvent> {
        self.look("events", |state| match &mut state.since {
            Some(since) => std::iter::from_fn(|| since.try_next()).map(Arc::unwrap_or_clone).collect(),
            None => state.world.trace().events().cloned().collect(),
        })
    }
}
