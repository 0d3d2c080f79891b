//! The `Disk` implementation of the file disk, which uses write-behind I/O.

use std::any::Any;
use std::fs::{self, OpenOptions};
use std::io::{self, Read as _, Seek as _, SeekFrom, Write as _};
use std::sync::{Arc, Mutex, PoisonError};

use bytes::{Bytes, BytesMut};
use klamm_sorted::SortedMap;

use super::hands::{Append, Lent, Step};
use super::names::Known;
use super::open::{Data, OpenFile};
use super::os::{error, read_full, replace};
use super::{FileDisk, Flushing, MADE_AT_ONCE, MOST_WAITING, there};
use crate::disk::{
    DirEntry, Disk, DiskError, DiskErrorKind, FileId, FileKind, FlushId, FlushJob, FlushOutcome, FlushState,
};

impl Disk for FileDisk {
    fn open(&mut self, path: &str, kind: FileKind) -> Result<FileId, DiskError> {
        let known = self.names().get(path);
        let data = match known {
            Some(Known { slot: Some(slot), .. }) => return Ok(FileId(slot)),
            Some(known) => {
                self.settle(path, known);
                Data::of(&self.behind.root().join(path), kind).map_err(|e| error(path, &e))?
            }
            None => {
                if !self.behind.write_unmade(path, &[]) {
                    self.push(path, Step::Make(path.into()));
                }
                Data::new(kind)
            }
        };
        let flushed = self.unflushed.remove(path).unwrap_or_else(|| data.len());
        let id = self.files.add(path, flushed, data);
        self.names().paths.insert(path, Known { slot: Some(id.0), ..Known::default() });
        Ok(id)
    }

    fn preallocate(&mut self, id: FileId, bytes: u64) -> Result<(), DiskError> {
        if let Data::Log { tail, preallocated } = &mut self.files.get_mut(id)?.data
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
            let _ = self.write_held(id).and_then(|()| self.trim(id, len));
            self.forget(id.0);
        }
    }

    fn seal(&mut self, id: FileId) -> Result<(), DiskError> {
        let len = self.files.get(id)?.len();
        self.trim(id, len)?;
        self.write_held(id)?;
        let step = self.behind.ahead().pushed;
        let file = self.files.get_mut(id)?;
        if let Data::Held { sealed, .. } = &mut file.data {
            *sealed = Some(step);
            self.held.push_back((step, id.0, file.number));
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
        let Data::Log { tail, .. } = &mut file.data else {
            return chunks.iter().try_for_each(|chunk| self.append_bytes(id, chunk));
        };
        let (at, number) = (tail.len(), file.number);
        let append =
            Append { file: number, path: file.path.clone(), at, chunks: chunks.iter().cloned().collect() };
        let step = self.behind.push(&file.path, Step::Append(append));
        chunks.iter().for_each(|chunk| tail.push(step, chunk));
        self.added += tail.len() - at;
        self.held.push_back((step, id.0, number));
        if self.behind.waiting() > MOST_WAITING {
            self.behind.perform(step);
            self.note_done();
        }
        Ok(())
    }

    fn append_bytes(&mut self, id: FileId, bytes: &[u8]) -> Result<(), DiskError> {
        match self.files.get_mut(id)?.data.hold() {
            Some((held, _)) => held.extend_from_slice(bytes),
            None => return self.append(id, &[Bytes::copy_from_slice(bytes)]),
        }
        Ok(())
    }

    fn read(&self, id: FileId, position: u64, len: usize, out: &mut Vec<Bytes>) -> Result<(), DiskError> {
        let file = self.files.get(id)?;
        let len = there(file, position, len);
        if len == 0 {
            return Ok(());
        }
        let Data::Log { tail, .. } = &file.data else {
            let contents = file.data.contents().unwrap_or_default();
            out.push(Bytes::copy_from_slice(&contents[position as usize..][..len]));
            return Ok(());
        };
        let written = len.min(usize::try_from(tail.written().saturating_sub(position)).unwrap_or(usize::MAX));
        if written > 0 {
            let mut buffer = BytesMut::zeroed(written);
            let read = read_full(&*self.reader(file)?, position, &mut buffer);
            let read = read.map_err(|e| error(&file.path, &e))?;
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
        let len = there(file, position, buffer.len());
        let buffer = &mut buffer[..len];
        if len == 0 {
            return Ok(0);
        }
        let Data::Log { tail, .. } = &file.data else {
            let contents = file.data.contents().unwrap_or_default();
            buffer.copy_from_slice(&contents[position as usize..][..len]);
            return Ok(len);
        };
        let written = len.min(usize::try_from(tail.written().saturating_sub(position)).unwrap_or(usize::MAX));
        let (in_file, in_tail) = buffer.split_at_mut(written);
        if written > 0 {
            let read = read_full(&*self.reader(file)?, position, in_file);
            let read = read.map_err(|e| error(&file.path, &e))?;
            if read < written {
                return Ok(read);
            }
        }
        tail.read_into(position + written as u64, in_tail);
        Ok(len)
    }

    fn contents(&self, id: FileId) -> Result<&[u8], DiskError> {
        let file = self.files.get(id)?;
        file.data
            .contents()
            .ok_or_else(|| DiskError::new(DiskErrorKind::Io, &*file.path, "a log file is not in one piece"))
    }

    fn truncate(&mut self, id: FileId, len: u64) -> Result<(), DiskError> {
        let file = self.files.get_mut(id)?;
        if len >= file.len() {
            return Ok(());
        }
        file.flushed = file.flushed.min(len);
        match &mut file.data {
            Data::Log { tail, preallocated } => {
                tail.truncate(len);
                *preallocated = false;
            }
            data => {
                data.shorten(len as usize);
                let Some((bytes, written)) = data.hold() else { return Ok(()) };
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
        self.write_held(id)?;
        let file = self.files.get(id)?;
        let (lent, path) = (Lent::default(), file.path.clone());
        let step = Step::Lend { file: file.number, path: path.clone(), to: lent.clone() };
        let through = self.push(&path, step);
        let flush = self.flush_id(Flushing::File(id, len));
        let behind = self.behind.clone();
        self.jobs.push(FlushJob::new(flush, move || {
            behind.perform(through);
            let handle = lent.lock().unwrap_or_else(PoisonError::into_inner).take();
            handle
                .unwrap_or_else(|| Err(DiskError::new(DiskErrorKind::Io, &*path, "it was flushed before")))?
                .sync_data()
                .map_err(|e| error(&path, &e))
        }));
        Ok(FlushState::Pending(flush))
    }

    fn take_flush_jobs(&mut self) -> Vec<FlushJob> {
        self.note_done();
        let mut jobs = Vec::new();
        let ahead = self.behind.ahead();
        if ahead.pushed > self.handed_out || ahead.failed {
            self.handed_out = ahead.pushed;
            let (behind, added) = (self.behind.clone(), std::mem::take(&mut self.added));
            jobs.push(FlushJob::writing(added, move || behind.work(ahead.pushed)));
        }
        if ahead.unmade {
            self.behind.set_making(true);
            let behind = self.behind.clone();
            jobs.push(FlushJob::new(FlushId::BEHIND, move || behind.make_some(MADE_AT_ONCE)));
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
            Some(Flushing::File(id, len)) => {
                if let Ok(file) = self.files.get_mut(id) {
                    file.flushed = file.flushed.max(len.min(file.len()));
                }
            }
            Some(Flushing::Replacement { path, len }) => {
                self.names().paths.insert(&path, Known { len: Some(len), ..Known::default() });
            }
            None => {}
        }
    }

    fn flush(&mut self, id: FileId) -> Result<(), DiskError> {
        self.write_held(id)?;
        let file = self.files.get_mut(id)?;
        if file.flushed < file.len() {
            file.flushed = file.len();
            let (file, path) = (file.number, file.path.clone());
            self.behind.push(&path.clone(), Step::Sync { file, path });
        }
        Ok(())
    }

    fn exists(&self, path: &str) -> bool {
        self.names().has(path)
    }

    fn list(&self, dir: &str) -> Result<Vec<DirEntry>, DiskError> {
        self.names().list(dir)
    }

    fn create_dir(&mut self, dir: &str) -> Result<bool, DiskError> {
        let mut names = self.names();
        let above = std::iter::successors(Some(dir), |dir| dir.rsplit_once('/').map(|(above, _)| above));
        let new: Vec<&str> = above.take_while(|dir| !names.paths.has_dir(dir)).collect();
        if !names.paths.make_dir(dir) {
            return Ok(false);
        }
        new.into_iter().for_each(|dir| self.behind.add_dir(dir));
        Ok(true)
    }

    fn remove_dir(&mut self, dir: &str) -> Result<(), DiskError> {
        if !self.names().has(dir) {
            return Ok(());
        }
        let files = self.names().under(dir);
        files.iter().filter_map(|(_, known)| known.slot).for_each(|slot| self.forget(slot));
        self.names().paths.remove_dir(dir);
        let prefix = format!("{dir}/");
        self.unflushed.retain(|path, _| !path.starts_with(&prefix));
        self.push(dir, Step::RemoveDir(dir.to_owned()));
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
        self.behind.reach(to);
        let step = self.push(from, Step::Rename { from: from.to_owned(), to: to.to_owned() });
        self.renamed = step;
        let mut names = self.names();
        let moved = match file {
            Some(known) => {
                names.paths.remove(from);
                names.paths.insert(to, known);
                vec![(to.to_owned(), known)]
            }
            None => {
                names.paths.rename_dir(from, to);
                names.under(to)
            }
        };
        drop(names);
        for (path, known) in moved {
            if let Some(slot) = known.slot
                && let Ok(file) = self.files.get_mut(FileId(slot))
            {
                file.path = path.into();
                file.named = step;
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
            self.push(path, Step::Delete(path.to_owned()));
        }
        Ok(())
    }

    fn read_file(&self, path: &str) -> Result<Option<Vec<u8>>, DiskError> {
        let Some(known) = self.names().get(path) else { return Ok(None) };
        if let Some(slot) = known.slot {
            let (id, mut parts) = (FileId(slot), Vec::new());
            self.read(id, 0, usize::try_from(self.len(id)).unwrap_or(usize::MAX), &mut parts)?;
            return Ok(Some(parts.concat()));
        }
        self.settle(path, known);
        match fs::read(self.behind.root().join(path)) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(cause) if cause.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(cause) => Err(error(path, &cause)),
        }
    }

    /// Writes a temporary file and renames it, so the file is never partially written. It is not
    /// fsynced, because the contents of such files can be rebuilt from the log.
    fn write_file(&mut self, path: &str, contents: &[u8]) -> Result<(), DiskError> {
        self.drop_file(path);
        let step = match self.behind.write_unmade(path, contents) {
            true => 0,
            false => self.push(path, Step::Replace { path: path.to_owned(), contents: contents.to_vec() }),
        };
        self.names().paths.insert(path, Known { slot: None, len: Some(contents.len() as u64), step });
        Ok(())
    }

    /// The job does all the work: it writes a temporary file, fsyncs it, renames it and fsyncs the
    /// directory (`Utils.atomicMoveWithFallback`).
    fn replace_file(&mut self, path: &str, contents: &[u8]) -> Result<FlushState, DiskError> {
        let open = self.names().get(path).and_then(|known| known.slot);
        if let Some(slot) = open {
            self.forget(slot);
        }
        self.unflushed.remove(path);
        let flush =
            self.flush_id(Flushing::Replacement { path: path.to_owned(), len: contents.len() as u64 });
        let (alive, contents, path) = (self.alive.clone(), contents.to_vec(), path.to_owned());
        let (behind, before) = (self.behind.clone(), self.behind.ahead().pushed);
        self.jobs.push(FlushJob::new(flush, move || {
            behind.settle(&path, before);
            let real = behind.root().join(&path);
            let beside = behind.root().join(format!("{path}.{}.part", flush.0));
            replace(&real, &beside, &contents, &alive).map_err(|e| error(&path, &e))
        }));
        Ok(FlushState::Pending(flush))
    }

    fn used_bytes(&self) -> u64 {
        let files: Vec<_> =
            self.names().paths.all().into_iter().map(|(path, known)| (path, *known)).collect();
        let len = |(path, known): (String, Known)| match known {
            Known { slot: Some(slot), .. } => self.len(FileId(slot)),
            Known { len: Some(len), .. } => len,
            _ => {
                self.settle(&path, known);
                fs::metadata(self.behind.root().join(path)).map_or(0, |it| it.len())
            }
        };
        files.into_iter().map(len).sum()
    }

    fn corrupt(&mut self, path: &str, position: u64, mask: u8) -> Result<(), DiskError> {
        let slot = self.names().get(path).and_then(|known| known.slot);
        if let Some(slot) = slot {
            self.write_held(FileId(slot))?;
            if let Some((bytes, _)) = self.files.get_mut(FileId(slot))?.data.hold()
                && let Some(byte) = bytes.get_mut(position as usize)
            {
                *byte ^= mask;
            }
        }
        self.behind.finish();
        self.note_done();
        let flip = || {
            let mut file = OpenOptions::new().read(true).write(true).open(self.behind.root().join(path))?;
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
        self.behind.push_alone(Step::Restart);
        *self.names.get_mut() = None;
        self.held.clear();
        self.behind.set_making(false);
        self.jobs.clear();
        self.flushing.clear();
        *self.alive.lock().unwrap_or_else(PoisonError::into_inner) = false;
        self.alive = Arc::new(Mutex::new(true));
    }

    fn power_loss(&mut self, keep: &mut dyn FnMut(&str, u64) -> u64) {
        let written: SortedMap<_, _> =
            self.files.iter().map(|(_, file)| (file.path.clone(), file.len())).collect();
        self.crash();
        self.behind.finish();
        for (path, flushed) in std::mem::take(&mut self.unflushed) {
            let real = self.behind.root().join(&path);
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
