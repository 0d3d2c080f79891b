//! Records to a file, which a dedicated thread writes.

use std::fs::File;
use std::io::{self, Write};
use std::ops::{Deref, DerefMut};
use std::path::Path;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread::JoinHandle;

use klamm_world::recording::is_recording;
use klamm_world::{World, WorldSettings};

use super::Recorder;
use crate::check_replaceable;

/// Number of bytes buffered before they are passed to the writer thread.
const CHUNK: usize = 64 << 10;
/// Maximum number of queued chunks. Beyond that, the cluster blocks.
const MAX_QUEUED_CHUNKS: usize = 256;

/// A recorder that writes to a file.
#[derive(Debug)]
pub(crate) struct FileRecorder {
    recorder: Recorder<Spool>,
    thread: JoinHandle<io::Result<()>>,
}

impl FileRecorder {
    /// Creates the file and starts a recording, like [`Recorder::new`].
    pub(crate) fn create(path: &Path, settings: &WorldSettings) -> io::Result<Self> {
        check_replaceable(path, "a recording", is_recording)?;
        let file = File::create(path)?;
        let (sender, receiver) = sync_channel(MAX_QUEUED_CHUNKS);
        let path = path.to_owned();
        let thread = std::thread::Builder::new().name("klamm record".to_owned()).spawn(move || {
            write_chunks(&receiver, file).inspect_err(|error| {
                tracing::error!("cannot write the recording {}: {error}", path.display());
            })
        })?;
        let spool = Spool { chunk: Vec::with_capacity(CHUNK), sender };
        Ok(Self { recorder: Recorder::new(spool, settings)?, thread })
    }

    /// Finishes the recording. The returned closure waits until the file is complete, and must not
    /// be called under the lock.
    pub(crate) fn finish(mut self, world: &World) -> impl FnOnce() -> io::Result<()> + use<> {
        self.recorder.checkpoint(world);
        let Self { recorder, thread } = self;
        // The thread exits once its sender is dropped.
        drop(recorder);
        move || thread.join().unwrap_or_else(|_| Err(io::Error::other("the writer thread panicked")))
    }
}

impl Deref for FileRecorder {
    type Target = Recorder<Spool>;

    fn deref(&self) -> &Self::Target {
        &self.recorder
    }
}

impl DerefMut for FileRecorder {
    fn deref_mut(&mut self) -> &mut Self::Target {
        &mut self.recorder
    }
}

/// A writer that sends chunks to the writer thread.
#[derive(Debug)]
pub(crate) struct Spool {
    chunk: Vec<u8>,
    sender: SyncSender<Vec<u8>>,
}

impl Write for Spool {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.chunk.extend_from_slice(bytes);
        if self.chunk.len() >= CHUNK {
            self.flush()?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        if self.chunk.is_empty() {
            return Ok(());
        }
        let chunk = std::mem::replace(&mut self.chunk, Vec::with_capacity(CHUNK));
        self.sender.send(chunk).map_err(|_| io::Error::other("cannot write the file"))
    }
}

fn write_chunks(chunks: &Receiver<Vec<u8>>, mut file: File) -> io::Result<()> {
    while let Ok(chunk) = chunks.recv() {
        file.write_all(&chunk)?;
    }
    file.flush()
}
