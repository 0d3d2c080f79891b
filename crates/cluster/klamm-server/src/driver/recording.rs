//! Records the world's inputs, without their secrets, to a file, in memory and for a mirror.

use std::sync::Arc;

use klamm_common::{Timestamp, TraceEvent};
use klamm_world::recording::mask_input;
use klamm_world::{Command, Input, Output};

use super::{Driver, State};
use crate::recording::recorder::NoRecording;
use crate::recording::trace::TraceStream;

/// An input that is written only after the world has handled it, because a replay must first have
/// the outcomes of the SASL tokens that the brokers evaluate meanwhile.
pub(super) struct HeldInput {
    /// The world's time before the input.
    previous: Timestamp,
    now: Timestamp,
    input: Input,
}

impl State {
    /// Records an input before the world handles it.
    pub(super) fn record_input(&mut self, now: Timestamp, input: &Input) {
        if self.recorder.is_none() && self.memory_recorder.is_err() && self.publisher.is_none() {
            return;
        }
        if let Ok(memory_recorder) = &mut self.memory_recorder {
            memory_recorder.request_counts.input(input);
        }
        if !self.records_sasl && starts_sasl(input) {
            self.records_sasl = true;
            self.world.take_sasl_outcomes();
        }
        let masked = mask_input(&self.world, input);
        if self.records_sasl {
            let input = masked.unwrap_or_else(|| input.clone());
            self.held_input = Some(Box::new(HeldInput { previous: self.world.now(), now, input }));
        } else {
            self.write_input(now, masked.as_ref().unwrap_or(input));
        }
    }

    /// Writes the held input, if there is one, after the outcomes that it has led to.
    pub(super) fn write_held_input(&mut self) {
        if !self.records_sasl {
            return;
        }
        let outcomes = self.world.take_sasl_outcomes();
        let Some(held) = self.held_input.take() else { return };
        for outcome in outcomes {
            self.write_input(held.previous, &Input::SaslOutcome(Box::new(outcome)));
        }
        self.write_input(held.now, &held.input);
    }

    fn write_input(&mut self, now: Timestamp, input: &Input) {
        if let Some(recorder) = &mut self.recorder {
            recorder.input(now, input);
        }
        if let Ok(memory_recorder) = &mut self.memory_recorder {
            memory_recorder.input(now, input);
        }
        if let Some(publisher) = &mut self.publisher {
            publisher.input(now, input);
        }
    }

    /// Updates the recorders after the world has handled an input.
    pub(super) fn record_handled(&mut self, outputs: &[Output]) {
        self.write_held_input();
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

/// Returns whether an input adds a connection or a simulated client that must authenticate.
fn starts_sasl(input: &Input) -> bool {
    match input {
        Input::Connect { login, .. } => login.is_some(),
        Input::Command(Command::AddClient(spec)) => {
            spec.settings().is_some_and(|settings| settings.login.is_some())
        }
        _ => false,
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
        self.inspect("recording", |state| {
            // The world may have panicked while it handled that input.
            state.write_held_input();
            match &mut state.memory_recorder {
                Ok(memory_recorder) => memory_recorder.snapshot(&state.world),
                Err(reason) => Err(*reason),
            }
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
