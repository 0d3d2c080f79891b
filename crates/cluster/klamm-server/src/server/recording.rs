//! Access to a cluster's trace, network capture and recording.

use klamm_common::TraceEvent;
use klamm_world::request_list::RequestFilter;

use super::{Core, Server};
#[cfg(doc)]
use crate::ServerSettings;
use crate::driver::State;
use crate::recording::network_capture::NetworkCapture;
use crate::recording::recorder::NoRecording;
use crate::recording::trace::TraceStream;
use crate::runtime::{enter, run_blocking};

impl Server {
    /// Subscribes to the trace from now on. If [`ServerSettings::trace_from_start`] is set, the
    /// first subscriber receives all events since startup.
    pub fn trace(&self) -> TraceStream {
        if let Some(startup_trace) = self.startup_trace.lock().take() {
            return startup_trace;
        }
        TraceStream::new(self.core.driver.with("listen", State::subscribe_trace))
    }

    /// Starts capturing network messages.
    pub fn network(&self) -> NetworkCapture {
        NetworkCapture::watch(self.core.driver.clone())
    }

    /// Finishes the file recording, if there is one. The cluster keeps running.
    pub async fn end_recording(&self) {
        enter(self.core.end_recording()).await;
    }

    /// Returns the recording so far, in the format that [`ServerSettings::record`] writes.
    /// Recording continues. Requires [`ServerSettings::keep_recording`].
    ///
    /// # Errors
    ///
    /// Returns an error if there is no in-memory recording.
    pub fn recording(&self) -> Result<Vec<u8>, NoRecording> {
        self.core.driver.assert_unlocked();
        self.core.driver.threads.handle_pending_io();
        self.core.driver.recording()
    }

    /// Returns the number of requests in [`Server::recording`] that match a filter, without a
    /// replay.
    ///
    /// # Errors
    ///
    /// Returns an error if there is no in-memory recording.
    pub fn count_requests(&self, filter: &RequestFilter) -> Result<u64, NoRecording> {
        self.core.driver.assert_unlocked();
        self.core.driver.threads.handle_pending_io();
        self.core.driver.read(|state| match &state.memory_recorder {
            Ok(memory_recorder) => Ok(memory_recorder.request_counts.count(filter)),
            Err(reason) => Err(*reason),
        })
    }

    /// Records the boundary between two tests, and returns that trace event. The latest event
    /// before it would not separate them, because most requests cause none.
    pub fn mark_test_boundary(&self) -> klamm_common::EventId {
        self.core.driver.with("end of a test", |state| {
            state.input(klamm_world::Input::TestEnded);
            klamm_common::EventId(state.world.trace().recorded())
        })
    }

    /// Marks a boundary between tests, and moves [`Server::findings_start`] there.
    pub fn clear_findings(&self) {
        let end = self.mark_test_boundary();
        self.core.driver.inspect("findings", |state| state.findings_start = end);
    }

    /// Returns the trace event after which findings are reported.
    pub fn findings_start(&self) -> klamm_common::EventId {
        self.core.driver.read(|state| state.findings_start)
    }

    /// Returns the buffered trace events, oldest first.
    ///
    /// If the trace is not buffered, returns the latest events since the in-memory recording grew
    /// too large. Those are returned only once.
    pub fn known_events(&self) -> Vec<TraceEvent> {
        self.core.driver.known_events()
    }
}

impl Core {
    /// Finishes the recording, which covers the run but not the shutdown.
    pub(super) async fn end_recording(&self) {
        if !self.driver.inspect("recording", |state| state.recorder.is_some()) {
            return;
        }
        let driver = self.driver.clone();
        run_blocking(move || {
            driver.threads.handle_pending_io();
            driver.end_recording();
        })
        .await;
    }
}
