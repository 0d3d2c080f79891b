//! The state of an open file on the file disk.

use std::fs;
use std::io;
use std::path::Path;
use std::sync::Arc;

use super::os::{Mapping, map};
use super::tail::Tail;
use crate::disk::FileKind;

#[derive(Debug)]
pub(super) struct OpenFile {
    pub(super) path: Arc<str>,
    /// A unique number that is never reused. Operations identify files by number because paths can
    /// change.
    pub(super) number: u64,
    /// The operation that renamed the file to `path`. Until it completes, the real file is at its
    /// old path.
    pub(super) rename_op: u64,
    /// Bytes that survive a simulated power loss.
    pub(super) flushed: u64,
    pub(super) data: FileData,
}

/// The storage of a file's contents.
#[derive(Debug)]
pub(super) enum FileData {
    /// A log segment. Everything but the tail is in the real file. A `preallocated` file is longer
    /// than its contents.
    Log { tail: Tail, preallocated: bool },
    /// An index or other small file, buffered in memory. It is written when it is sealed, flushed
    /// or closed, and rebuilt from the log after a crash. For a sealed file, `sealed` is the
    /// operation that completes the real file; until then the real file has stale contents.
    Buffered { bytes: Vec<u8>, written: usize, sealed: Option<u64> },
    /// A sealed index, memory-mapped.
    Mapped(Mapping),
}

impl FileData {
    pub(super) const fn buffered(bytes: Vec<u8>) -> Self {
        Self::Buffered { written: bytes.len(), bytes, sealed: None }
    }

    /// Creates the contents of a new, empty file.
    pub(super) const fn new(kind: FileKind) -> Self {
        match kind {
            FileKind::Log => Self::Log { tail: Tail::new(0), preallocated: false },
            FileKind::Index | FileKind::Plain => Self::buffered(Vec::new()),
        }
    }

    /// Loads an existing file.
    pub(super) fn load(path: &Path, kind: FileKind) -> io::Result<Self> {
        match kind {
            FileKind::Log => {
                Ok(Self::Log { tail: Tail::new(fs::metadata(path)?.len()), preallocated: false })
            }
            FileKind::Index if fs::metadata(path)?.len() > 0 => map(path).map(Self::Mapped),
            FileKind::Index => Ok(Self::buffered(Vec::new())),
            FileKind::Plain => fs::read(path).map(Self::buffered),
        }
    }

    pub(super) fn len(&self) -> u64 {
        match self {
            Self::Log { tail, .. } => tail.len(),
            _ => self.contents().map_or(0, <[u8]>::len) as u64,
        }
    }

    /// Returns the buffered or memory-mapped contents, or `None` for a log file.
    pub(super) fn contents(&self) -> Option<&[u8]> {
        match self {
            Self::Log { .. } => None,
            Self::Buffered { bytes, .. } => Some(bytes),
            Self::Mapped(map) => Some(map),
        }
    }

    /// Copies the first `len` bytes of a memory-mapped index into a buffer, without the trailing
    /// zeros that another process may have left.
    pub(super) fn shorten(&mut self, len: usize) {
        if let Self::Mapped(map) = self {
            let (bytes, written) = (map[..len].to_vec(), map.len());
            *self = Self::Buffered { bytes, written, sealed: None };
        }
    }

    /// Prepares an index or plain file for modification. Returns its buffer and the number of
    /// buffered bytes already written, or `None` for a log file.
    pub(super) fn buffer_mut(&mut self) -> Option<(&mut Vec<u8>, &mut usize)> {
        if let Self::Mapped(map) = self {
            *self = Self::buffered(map.to_vec());
        }
        match self {
            Self::Buffered { bytes, written, sealed } => {
                *sealed = None;
                Some((bytes, written))
            }
            _ => None,
        }
    }
}

impl OpenFile {
    pub(super) fn len(&self) -> u64 {
        self.data.len()
    }

    /// Releases buffers that are no longer needed once the operations up to `done` have completed.
    /// Returns `false` if it must be called again later.
    pub(super) fn release_written_buffers(&mut self, done: u64, root: &Path) -> bool {
        match &mut self.data {
            FileData::Log { tail, .. } => tail.release_written_buffers(done),
            FileData::Buffered { bytes, written, sealed: Some(sealed) }
                if *sealed <= done && *written == bytes.len() && !bytes.is_empty() =>
            {
                if self.rename_op > done {
                    return false;
                }
                // If mapping fails, keep the buffer.
                if let Ok(map) = map(&root.join(&*self.path)) {
                    self.data = FileData::Mapped(map);
                }
            }
            _ => {}
        }
        true
    }
}

#[cfg(test)]
mod tests {
    use super::super::FileDisk;
    use super::*;
    use crate::disk::Disk;

    #[test]
    fn resealed_index_is_not_read_from_stale_file() {
        let dir = tempfile::tempdir().unwrap();
        let mut disk = FileDisk::open(dir.path()).unwrap();
        let index = disk.open("0.index", FileKind::Index).unwrap();
        disk.append_bytes(index, &[1; 16]).unwrap();
        disk.seal(index).unwrap();
        disk.write_file("between", b"x").unwrap();
        disk.truncate(index, 8).unwrap();
        disk.append_bytes(index, &[2; 8]).unwrap();
        disk.seal(index).unwrap();

        // Executes the queued operations up to this file's write, but not the later ones.
        assert_eq!(disk.read_file("between").unwrap().unwrap(), b"x");
        let jobs = disk.take_flush_jobs();
        let expected = [[1; 8], [2; 8]].concat();
        assert_eq!(disk.contents(index).unwrap(), expected);

        jobs.into_iter().for_each(|job| drop(job.run()));
        disk.take_flush_jobs();
        assert_eq!(disk.contents(index).unwrap(), expected);
        assert_eq!(fs::read(dir.path().join("0.index")).unwrap(), expected);
    }
}
