//! Records to memory, so that a failure report can replay the run.

use std::io::{self, Write};

use klamm_common::Timestamp;
use klamm_world::request_list::RequestCounts;
use klamm_world::{Input, Output, World, WorldSettings};

use super::Recorder;

/// Maximum size of an in-memory recording, in bytes.
const MAX_BYTES: usize = 32 << 20;

/// The reason that a cluster has no in-memory recording.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum NoRecording {
    /// Recording is not enabled.
    #[error("the cluster has no in-memory recording")]
    Off,
    /// The cluster started with logs from an earlier run.
    #[error("the data directory was not empty, and a run that starts with existing data cannot be replayed")]
    OldData,
    /// The recording exceeded the size limit.
    #[error("the recording exceeded {} MiB and was discarded", MAX_BYTES >> 20)]
    TooLarge,
}

/// A recorder that writes to memory, up to a size limit.
#[derive(Debug)]
pub(crate) struct MemoryRecorder {
    recorder: Recorder<Memory>,
    /// The number of requests in the recording.
    pub(crate) request_counts: RequestCounts,
}

impl MemoryRecorder {
    /// See [`Recorder::new`].
    pub(crate) fn new(settings: &WorldSettings) -> Result<Self, NoRecording> {
        let recorder = Recorder::new(Memory(Vec::new()), settings).map_err(|_| NoRecording::TooLarge)?;
        Ok(Self { recorder, request_counts: RequestCounts::default() })
    }

    /// See [`Recorder::input`].
    pub(crate) fn input(&mut self, now: Timestamp, input: &Input) {
        self.recorder.input(now, input);
    }

    /// Like [`Recorder::handled`]. Returns an error if the recording has been abandoned.
    pub(crate) fn handled(&mut self, world: &World, outputs: &[Output]) -> Result<(), NoRecording> {
        self.recorder.handled(world);
        self.request_counts.handled(world, outputs);
        self.recorder.out().map(drop).ok_or(NoRecording::TooLarge)
    }

    /// Returns a copy of the recording so far. Recording continues.
    pub(crate) fn snapshot(&mut self, world: &World) -> Result<Vec<u8>, NoRecording> {
        self.recorder.checkpoint(world);
        self.recorder.out().map(|memory| memory.0.clone()).ok_or(NoRecording::TooLarge)
    }
}

#[derive(Debug)]
struct Memory(Vec<u8>);

impl Write for Memory {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.0.len() + bytes.len() > MAX_BYTES {
            return Err(io::Error::other(format!(
                "in-memory recordings are limited to {} MiB",
                MAX_BYTES >> 20
            )));
        }
        self.0.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
