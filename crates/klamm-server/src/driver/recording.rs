//! Records the world's inputs, to a file and in memory.

use std::sync::Arc;

use klamm_common::{Timestamp, TraceEvent};
use klamm_world::{DriverInput, Input, Output};

use super::{Driver, State};
use crate::recording::recorder::NoRecording;
use crate::recording::trace::TraceStream;

impl State {
    /// Records an input before the world handles it.
    pub(super) fn record_input(&mut self, now: Timestamp, input: &DriverInput) {
        if let Some(recorder) = &mut self.recorder {
            recorder.input(now, input);
        }
        if let Ok(memory_recorder) = &mut self.memory_recorder {
            memory_recorder.input(now, input);
        }
    }

    /// Updates the recorders after the world has handled an input.
    pub(super) fn record_handled(&mut self, outputs: &[Output]) {
        if let Some(recorder) = &mut self.recorder {
            recorder.handled(&self.world);
        }
        if let Ok(memory_recorder) = &mut self.memory_recorder
            && let Err(reason) = memory_recorder.handled(&self.world, outputs)
        {
            self.memory_recorder = Err(reason);
            // Fall back to collecting trace events from now on, unless the world already buffers
            // them.
            if self.world.settings().trace_capacity == 0 {
                self.fallback_trace = Some(TraceStream::new(self.subscribe_trace()));
            }
        }
    }
}

impl Driver {
    /// Finishes the file recording, if there is one, with the current state.
    pub(crate) fn end_recording(&self) {
        let finish = self.with("recording", |state| {
            state.input(Input::Tick);
            state.recorder.take().map(|recorder| recorder.finish(&state.world))
        });
        if let Some(Err(error)) = finish.map(|finish| finish()) {
            tracing::error!(%error, "the recording is incomplete");
        }
    }

    /// Returns the in-memory recording up to the latest input. It applies no input, so it also
    /// works for a dead cluster.
    pub(crate) fn recording(&self) -> Result<Vec<u8>, NoRecording> {
        self.inspect("recording", |state| match &mut state.memory_recorder {
            Ok(memory_recorder) => memory_recorder.snapshot(&state.world),
            Err(reason) => Err(*reason),
        })
    }

    /// Returns the available trace events: the latest since the in-memory recording was abandoned,
    /// or else the world's buffer.
    pub(crate) fn known_events(&self) -> Vec<TraceEvent> {
        self.inspect("events", |state| match &mut state.fallback_trace {
            Some(fallback) => std::iter::from_fn(|| fallback.try_next()).map(Arc::unwrap_or_clone).collect(),
            None => state.world.trace().events().cloned().collect(),
        })
    }
}
