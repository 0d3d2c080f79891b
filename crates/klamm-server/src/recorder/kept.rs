//! Records to memory, so that a failure report can replay the run.

use std::io::{self, Write};

use klamm_node::Timestamp;
use klamm_world::{Input, World, WorldSettings};

use super::Recorder;

/// Maximum size of an in-memory recording, in bytes.
const MOST: usize = 32 << 20;

/// The reason that a cluster has no in-memory recording.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum NotKept {
    /// Recording is not enabled.
    #[error("the cluster has no in-memory recording")]
    Off,
    /// The cluster started with logs from an earlier run.
    #[error("the data directory was not empty, and a run that starts with existing data cannot be replayed")]
    OldData,
    /// The recording exceeded the size limit.
    #[error("the recording exceeded {} MiB and was discarded", MOST >> 20)]
    TooLarge,
}

/// A recorder that writes to memory, up to a size limit.
#[derive(Debug)]
pub(crate) struct Kept(Recorder<Memory>);

impl Kept {
    /// See [`Recorder::new`].
    pub(crate) fn begin(settings: &WorldSettings) -> Result<Self, NotKept> {
        Recorder::begin(Memory(Vec::new()), settings).map(Self).map_err(|_| NotKept::TooLarge)
    }

    /// See [`Recorder::input`].
    pub(crate) fn input(&mut self, now: Timestamp, input: &Input) {
        self.0.input(now, input);
    }

    /// Like [`Recorder::handled`]. Returns an error if the recording has been abandoned.
    pub(crate) fn handled(&mut self, world: &World) -> Result<(), NotKept> {
        self.0.handled(world);
        self.0.out().map(drop).ok_or(NotKept::TooLarge)
    }

    /// Returns a copy of the recording so far. Recording continues.
    pub(crate) fn until_now(&mut self, world: &World) -> Result<Vec<u8>, NotKept> {
        self.0.reached(world);
        self.0.out().map(|memory| memory.0.clone()).ok_or(NotKept::TooLarge)
    }
}

#[derive(Debug)]
struct Memory(Vec<u8>);

impl Write for Memory {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.0.len() + bytes.len() > MOST {
            return Err(io::Error::other(format!("in-memory recordings are limited to {} MiB", MOST >> 20)));
        }
        self.0.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
