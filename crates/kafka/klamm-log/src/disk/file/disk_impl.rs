//! The `Disk` implementation of the file disk, which uses write-behind I/O.

use std::any::Any;
use std::fs::{self, OpenOptions};
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use std::sync::{Arc, Mutex, PoisonError};

use bytes::{Bytes, BytesMut};
use klamm_sorted::SortedMap;

use super::executor::{Append, FileOp, HandleSlot};
use super::open::{FileData, OpenFile};
use super::os::{error, read_full, replace};
use super::tree::FileEntry;
use super::{DIRS_PER_JOB, FileDisk, MAX_QUEUED_BYTES, PendingFlush, readable_len};
use crate::disk::{
    DirEntry, Disk, DiskError, DiskErrorKind, FileId, FileKind, FlushId, FlushJob, FlushOutcome, FlushState,
};

impl Disk for FileDisk {
    fn open(&mut self, path: &str, kind: FileKind) -> Result<FileId, DiskError> {
        let entry = self.names().get(path);
        let data = match entry {
            Some(FileEntry { slot: Some(slot), .. }) => return Ok(FileId(slot)),
            Some(entry) => {
                self.complete_pending_ops(path, entry);
                FileData::load(&self.write_behind.root().join(path), kind)
                    .map_err(|e| self.write_behind.reporter.error(path, &e))?
            }
            None => {
                if !self.write_behind.write_in_pending_dir(path, &[]) {
                    self.push(path, FileOp::CreateFile(path.into()));
                }
                FileData::new(kind)
            }
        };
        let flushed = self.unflushed.remove(path).unwrap_or_else(|| data.len());
        let id = self.files.add(path, flushed, data);
        self.names().paths.insert(path, FileEntry { slot: Some(id.0), ..FileEntry::default() });
        Ok(id)
    }

    fn preallocate(&mut self, id: FileId, bytes: u64) -> Result<(), DiskError> {
        if let FileData::Log { tail, preallocated } = &mut self.files.get_mut(id)?.data
            && tail.len() == 0
        {
            *preallocated = true;
            self.set_len(id, bytes)?;
        }
        Ok(())
    }

    fn close(&mut self, id: FileId) {
        if let Ok(file) = self.files.get(id) {
            let len = file.len();
            // This fails only if the file is closed.
            let _ = self.write_buffered(id).and_then(|()| self.trim(id, len));
            self.close_slot(id.0);
        }
    }

    fn seal(&mut self, id: FileId) -> Result<(), DiskError> {
        let len = self.files.get(id)?.len();
        self.trim(id, len)?;
        self.write_buffered(id)?;
        let op = self.write_behind.status().pushed;
        let file = self.files.get_mut(id)?;
        if let FileData::Buffered { sealed, .. } = &mut file.data {
            *sealed = Some(op);
            self.buffered_files.push_back((op, id.0, file.number));
        }
        Ok(())
    }

    fn open_files(&self) -> Vec<(String, FileId)> {
        self.files.iter().map(|(id, file)| (file.path.to_string(), id)).collect()
    }

    fn len(&self, file: FileId) -> u64 {
        self.files.get(file).map_or(0, OpenFile::len)
    }

    fn append(&mut self, id: FileId, chunks: &[Bytes]) -> Result<(), DiskError> {
        let file = self.files.get_mut(id)?;
        let FileData::Log { tail, .. } = &mut file.data else {
            return chunks.iter().try_for_each(|chunk| self.append_bytes(id, chunk));
        };
        let (at, number) = (tail.len(), file.number);
        let append =
            Append { file: number, path: file.path.clone(), at, chunks: chunks.iter().cloned().collect() };
        let op = self.write_behind.push(&file.path, FileOp::Append(append));
        chunks.iter().for_each(|chunk| tail.push(op, chunk));
        self.undispatched_bytes += tail.len() - at;
        self.buffered_files.push_back((op, id.0, number));
        if self.write_behind.queued_bytes() > MAX_QUEUED_BYTES {
            self.write_behind.execute_through(op);
            self.release_written_buffers();
        }
        Ok(())
    }

    fn append_bytes(&mut self, id: FileId, bytes: &[u8]) -> Result<(), DiskError> {
        match self.files.get_mut(id)?.data.buffer_mut() {
            Some((buffer, _)) => buffer.extend_from_slice(bytes),
            None => return self.append(id, &[Bytes::copy_from_slice(bytes)]),
        }
        Ok(())
    }

    fn read(&self, id: FileId, position: u64, len: usize, out: &mut Vec<Bytes>) -> Result<(), DiskError> {
        let file = self.files.get(id)?;
        let len = readable_len(file, position, len);
        if len == 0 {
            return Ok(());
        }
        let FileData::Log { tail, .. } = &file.data else {
            let contents = file.data.contents().unwrap_or_default();
            out.push(Bytes::copy_from_slice(&contents[position as usize..][..len]));
            return Ok(());
        };
        let written = len.min(usize::try_from(tail.written().saturating_sub(position)).unwrap_or(usize::MAX));
        if written > 0 {
            let mut buffer = BytesMut::zeroed(written);
            let read = read_full(&*self.reader(file)?, position, &mut buffer);
            let read = read.map_err(|e| self.write_behind.reporter.error(&file.path, &e))?;
            buffer.truncate(read);
            out.push(buffer.freeze());
            if read < written {
                return Ok(());
            }
        }
        tail.read(position + written as u64, len - written, out);
        Ok(())
    }

    fn read_into(&self, id: FileId, position: u64, buffer: &mut [u8]) -> Result<usize, DiskError> {
        let file = self.files.get(id)?;
        let len = readable_len(file, position, buffer.len());
        let buffer = &mut buffer[..len];
        if len == 0 {
            return Ok(0);
        }
        let FileData::Log { tail, .. } = &file.data else {
            let contents = file.data.contents().unwrap_or_default();
            buffer.copy_from_slice(&contents[position as usize..][..len]);
            return Ok(len);
        };
        let written = len.min(usize::try_from(tail.written().saturating_sub(position)).unwrap_or(usize::MAX));
        let (in_file, in_tail) = buffer.split_at_mut(written);
        if written > 0 {
            let read = read_full(&*self.reader(file)?, position, in_file);
            let read = read.map_err(|e| self.write_behind.reporter.error(&file.path, &e))?;
            if read < written {
                return Ok(read);
            }
        }
        tail.read_into(position + written as u64, in_tail);
        Ok(len)
    }

    fn contents(&self, id: FileId) -> Result<&[u8], DiskError> {
        let file = self.files.get(id)?;
        file.data.contents().ok_or_else(|| {
            DiskError::new(
                DiskErrorKind::Io,
                &*file.path,
                "a log file cannot be read as one contiguous slice",
            )
        })
    }

    fn truncate(&mut self, id: FileId, len: u64) -> Result<(), DiskError> {
        let file = self.files.get_mut(id)?;
        if len >= file.len() {
            return Ok(());
        }
        file.flushed = file.flushed.min(len);
        match &mut file.data {
            FileData::Log { tail, preallocated } => {
                tail.truncate(len);
                *preallocated = false;
            }
            data => {
                data.shorten(len as usize);
                let Some((bytes, written)) = data.buffer_mut() else { return Ok(()) };
                bytes.truncate(len as usize);
                if *written <= bytes.len() {
                    return Ok(());
                }
                *written = bytes.len();
            }
        }
        self.set_len(id, len)
    }

    fn request_flush(&mut self, id: FileId) -> Result<FlushState, DiskError> {
        let file = self.files.get(id)?;
        let len = file.len();
        if file.flushed == len {
            return Ok(FlushState::Done);
        }
        self.write_buffered(id)?;
        let file = self.files.get(id)?;
        let (shared_handle, path) = (HandleSlot::default(), file.path.clone());
        let op = FileOp::ShareHandle { file: file.number, path: path.clone(), to: shared_handle.clone() };
        let through = self.push(&path, op);
        let flush = self.flush_id(PendingFlush::File(id, len));
        let write_behind = self.write_behind.clone();
        self.jobs.push(FlushJob::new(flush, move || {
            write_behind.execute_through(through);
            let handle = shared_handle.lock().unwrap_or_else(PoisonError::into_inner).take();
            handle
                .unwrap_or_else(|| {
                    Err(DiskError::new(
                        DiskErrorKind::Io,
                        &*path,
                        "no file handle is available for this fsync",
                    ))
                })?
                .map_or(Ok(()), |handle| handle.sync_data())
                .map_err(|e| write_behind.reporter.error(&path, &e))
        }));
        Ok(FlushState::Pending(flush))
    }

    fn take_flush_jobs(&mut self) -> Vec<FlushJob> {
        self.release_written_buffers();
        let mut jobs = Vec::new();
        let status = self.write_behind.status();
        if status.pushed > self.last_dispatched_op || status.failed {
            self.last_dispatched_op = status.pushed;
            let (write_behind, added) =
                (self.write_behind.clone(), std::mem::take(&mut self.undispatched_bytes));
            jobs.push(FlushJob::writing(added, move || write_behind.execute_and_take_error(status.pushed)));
        }
        if status.needs_dir_job {
            self.write_behind.set_creating_dirs(true);
            let write_behind = self.write_behind.clone();
            jobs.push(FlushJob::new(FlushId::WRITE_BEHIND, move || {
                write_behind.create_pending_dirs(DIRS_PER_JOB)
            }));
        }
        jobs.append(&mut self.jobs);
        jobs
    }

    fn complete_flush(&mut self, outcome: &FlushOutcome) {
        let flushing = self.flushing.remove(&outcome.id);
        if outcome.result.is_err() {
            return;
        }
        match flushing {
            Some(PendingFlush::File(id, len)) => {
                if let Ok(file) = self.files.get_mut(id) {
                    file.flushed = file.flushed.max(len.min(file.len()));
                }
            }
            Some(PendingFlush::Replacement { path, len }) => {
                self.names().paths.insert(&path, FileEntry { len: Some(len), ..FileEntry::default() });
            }
            None => {}
        }
    }

    fn flush(&mut self, id: FileId) -> Result<(), DiskError> {
        self.write_buffered(id)?;
        let file = self.files.get_mut(id)?;
        if file.flushed < file.len() {
            file.flushed = file.len();
            let (file, path) = (file.number, file.path.clone());
            self.write_behind.push(&path.clone(), FileOp::Sync { file, path });
        }
        Ok(())
    }

    fn exists(&self, path: &str) -> bool {
        self.names().exists(path)
    }

    fn list(&self, dir: &str) -> Result<Vec<DirEntry>, DiskError> {
        self.names().list(dir)
    }

    fn create_dir(&mut self, dir: &str) -> Result<bool, DiskError> {
        let mut names = self.names();
        let parents =
            std::iter::successors(Some(dir), |dir| dir.rsplit_once('/').map(|(parents, _)| parents));
        let new: Vec<&str> = parents.take_while(|dir| !names.paths.has_dir(dir)).collect();
        if !names.paths.create_dir(dir) {
            return Ok(false);
        }
        new.into_iter().for_each(|dir| self.write_behind.add_dir(dir));
        Ok(true)
    }

    fn remove_dir(&mut self, dir: &str) -> Result<(), DiskError> {
        if !self.names().exists(dir) {
            return Ok(());
        }
        let files = self.names().files_under(dir);
        files.iter().filter_map(|(_, entry)| entry.slot).for_each(|slot| self.close_slot(slot));
        self.names().paths.remove_dir(dir);
        let prefix = format!("{dir}/");
        self.unflushed.retain(|path, _| !path.starts_with(&prefix));
        self.push(dir, FileOp::RemoveDir(dir.to_owned()));
        Ok(())
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        let (file, is_dir) = {
            let names = self.names();
            (names.get(from), names.paths.has_dir(from))
        };
        if file.is_some() {
            self.drop_file(to);
        } else if !is_dir {
            return Err(DiskError::new(DiskErrorKind::NotFound, from, "no such file or directory"));
        }
        if is_dir && super::os::OPEN_FILES_BLOCK_RENAME {
            self.readers.clear();
        }
        self.write_behind.queue_required_dirs(to);
        let op = self.push(from, FileOp::Rename { from: from.to_owned(), to: to.to_owned() });
        self.last_rename_op = op;
        let mut names = self.names();
        let moved = match file {
            Some(entry) => {
                names.paths.remove(from);
                names.paths.insert(to, entry);
                vec![(to.to_owned(), entry)]
            }
            None => {
                names.paths.rename_dir(from, to);
                names.files_under(to)
            }
        };
        drop(names);
        for (path, entry) in moved {
            if let Some(slot) = entry.slot
                && let Ok(file) = self.files.get_mut(FileId(slot))
            {
                file.path = path.into();
                file.rename_op = op;
            }
        }
        let prefix = format!("{from}/");
        let closed = self.unflushed.take_if(|path, _| path == from || path.starts_with(&prefix));
        let closed: Vec<_> =
            closed.map(|(path, len)| (format!("{to}{}", &path[from.len()..]), len)).collect();
        self.unflushed.extend(closed);
        Ok(())
    }

    fn delete(&mut self, path: &str) -> Result<(), DiskError> {
        if self.drop_file(path).is_some() {
            self.push(path, FileOp::Delete(path.to_owned()));
        }
        Ok(())
    }

    fn read_file(&self, path: &str) -> Result<Option<Vec<u8>>, DiskError> {
        let Some(entry) = self.names().get(path) else { return Ok(None) };
        if let Some(slot) = entry.slot {
            let (id, mut parts) = (FileId(slot), Vec::new());
            self.read(id, 0, usize::try_from(self.len(id)).unwrap_or(usize::MAX), &mut parts)?;
            return Ok(Some(parts.concat()));
        }
        self.complete_pending_ops(path, entry);
        match fs::read(self.write_behind.root().join(path)) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(cause) if cause.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(cause) => Err(self.write_behind.reporter.error(path, &cause)),
        }
    }

    /// Writes a temporary file and renames it, so the file is never partially written. It is not
    /// fsynced, because the contents of such files can be rebuilt from the log.
    fn write_file(&mut self, path: &str, contents: &[u8]) -> Result<(), DiskError> {
        self.drop_file(path);
        let op = match self.write_behind.write_in_pending_dir(path, contents) {
            true => 0,
            false => self.push(path, FileOp::Replace { path: path.to_owned(), contents: contents.to_vec() }),
        };
        self.names()
            .paths
            .insert(path, FileEntry { slot: None, len: Some(contents.len() as u64), last_op: op });
        Ok(())
    }

    /// The job does all the work: it writes a temporary file, fsyncs it, renames it and fsyncs the
    /// directory (`Utils.atomicMoveWithFallback`).
    fn replace_file(&mut self, path: &str, contents: &[u8]) -> Result<FlushState, DiskError> {
        let open = self.names().get(path).and_then(|entry| entry.slot);
        if let Some(slot) = open {
            self.close_slot(slot);
        }
        self.unflushed.remove(path);
        let flush =
            self.flush_id(PendingFlush::Replacement { path: path.to_owned(), len: contents.len() as u64 });
        let (alive, contents, path) = (self.alive.clone(), contents.to_vec(), path.to_owned());
        let (write_behind, before) = (self.write_behind.clone(), self.write_behind.status().pushed);
        self.jobs.push(FlushJob::new(flush, move || {
            write_behind.complete_pending_ops(&path, before);
            let real = write_behind.root().join(&path);
            let temp_path = write_behind.root().join(format!("{path}.{}.part", flush.0));
            replace(&real, &temp_path, &contents, &alive).map_err(|e| write_behind.reporter.error(&path, &e))
        }));
        Ok(FlushState::Pending(flush))
    }

    fn used_bytes_under(&self, prefix: &str) -> u64 {
        let mut files: Vec<_> =
            self.names().paths.all().into_iter().map(|(path, entry)| (path, *entry)).collect();
        files.retain(|(path, _)| path.starts_with(prefix));
        let len = |(path, entry): (String, FileEntry)| match entry {
            FileEntry { slot: Some(slot), .. } => self.len(FileId(slot)),
            FileEntry { len: Some(len), .. } => len,
            _ => {
                self.complete_pending_ops(&path, entry);
                fs::metadata(self.write_behind.root().join(path)).map_or(0, |it| it.len())
            }
        };
        files.into_iter().map(len).sum()
    }

    fn corrupt(&mut self, path: &str, position: u64, mask: u8) -> Result<(), DiskError> {
        let slot = self.names().get(path).and_then(|entry| entry.slot);
        if let Some(slot) = slot {
            self.write_buffered(FileId(slot))?;
            if let Some((bytes, _)) = self.files.get_mut(FileId(slot))?.data.buffer_mut()
                && let Some(byte) = bytes.get_mut(position as usize)
            {
                *byte ^= mask;
            }
        }
        self.write_behind.finish();
        self.release_written_buffers();
        let flip = || {
            let mut file =
                OpenOptions::new().read(true).write(true).open(self.write_behind.root().join(path))?;
            let mut byte = [0];
            file.seek(SeekFrom::Start(position))?;
            file.read_exact(&mut byte)?;
            file.seek(SeekFrom::Start(position))?;
            file.write_all(&[byte[0] ^ mask])
        };
        flip().map_err(|cause: io::Error| error(path, &cause))
    }

    fn crash(&mut self) {
        self.close_all();
        self.write_behind.push_without_path(FileOp::Restart);
        *self.names.get_mut() = None;
        self.buffered_files.clear();
        self.write_behind.set_creating_dirs(false);
        self.jobs.clear();
        self.flushing.clear();
        *self.alive.lock().unwrap_or_else(PoisonError::into_inner) = false;
        self.alive = Arc::new(Mutex::new(true));
    }

    fn power_loss(&mut self, keep: &mut dyn FnMut(&str, u64) -> u64) {
        let written: SortedMap<_, _> =
            self.files.iter().map(|(_, file)| (file.path.clone(), file.len())).collect();
        self.crash();
        self.write_behind.finish();
        for (path, flushed) in std::mem::take(&mut self.unflushed) {
            let real = self.write_behind.root().join(&path);
            let on_disk = fs::metadata(&real).map_or(0, |meta| meta.len());
            let len = written.get(&*path).copied().unwrap_or(on_disk);
            let unflushed = len.saturating_sub(flushed);
            if unflushed > 0 {
                let kept = flushed + keep(&path, unflushed).min(unflushed);
                // If the truncation fails, the file looks as if it had been flushed. Recovery
                // handles both cases.
                let _ = OpenOptions::new().write(true).open(&real).and_then(|file| file.set_len(kept));
            }
        }
    }

    fn is_real(&self) -> bool {
        true
    }

    fn fork(&self) -> Option<Box<dyn Disk>> {
        None
    }

    fn as_any(&mut self) -> &mut dyn Any {
        self
    }
}
