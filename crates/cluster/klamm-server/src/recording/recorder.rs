//! Records a live run. Entries are built under the world's lock, which determines their order.

mod file;
mod memory;

pub(crate) use file::FileRecorder;
pub(crate) use memory::MemoryRecorder;
pub use memory::NoRecording;

use std::io::{self, Write};
use std::time::Duration;

use klamm_common::Timestamp;
use klamm_world::recording::RecordingWriter;
use klamm_world::{Input, World, WorldSettings};

/// Minimum cluster time between two digests.
const DIGEST_INTERVAL: Duration = Duration::from_millis(10);

/// A recorder of every input.
#[derive(Debug)]
pub(crate) struct Recorder<W> {
    /// `None` once the recording has failed.
    writer: Option<RecordingWriter<W>>,
    /// The number of trace events at the last digest.
    digested: u64,
    /// The earliest time of the next digest.
    due: Timestamp,
}

impl<W: Write> Recorder<W> {
    /// Starts a recording. The world must be in its initial state, with trace digests enabled.
    pub(crate) fn new(out: W, settings: &WorldSettings) -> io::Result<Self> {
        let writer = RecordingWriter::start_with_digests(out, settings)?;
        Ok(Self { writer: Some(writer), digested: 0, due: Timestamp::ZERO })
    }

    /// Records an input. Ticks are omitted, because the next input carries the time.
    pub(crate) fn input(&mut self, now: Timestamp, input: &Input) {
        if matches!(input, Input::Tick) {
            return;
        }
        self.write(|writer| writer.input(now, input));
    }

    /// Called after every input, recorded or not. Writes a digest if one is due and there are new
    /// trace events.
    pub(crate) fn handled(&mut self, world: &World) {
        if world.trace().recorded() != self.digested && world.now() >= self.due {
            self.digest(world);
        }
    }

    fn digest(&mut self, world: &World) {
        let (now, trace) = (world.now(), world.trace());
        self.digested = trace.recorded();
        self.due = now + DIGEST_INTERVAL;
        self.write(|writer| writer.digest(now, trace.digest()));
    }

    /// Writes a checkpoint, so that replaying the recording so far ends in the current state.
    pub(crate) fn checkpoint(&mut self, world: &World) {
        self.write(|writer| writer.input(world.now(), &Input::Tick));
        self.digest(world);
        self.flush();
    }

    /// Flushes the recording to its output.
    pub(crate) fn flush(&mut self) {
        self.write(RecordingWriter::flush);
    }

    /// Returns the output, or `None` if the recording has failed.
    pub(crate) fn out(&self) -> Option<&W> {
        self.writer.as_ref().map(RecordingWriter::get_ref)
    }

    fn write(&mut self, write: impl FnOnce(&mut RecordingWriter<W>) -> io::Result<()>) {
        let Some(writer) = &mut self.writer else { return };
        if let Err(error) = write(writer) {
            tracing::warn!("recording stopped: {error}");
            self.writer = None;
        }
    }
}
