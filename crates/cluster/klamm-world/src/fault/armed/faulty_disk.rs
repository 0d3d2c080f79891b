//! A disk wrapper that injects faults. Every node's disk is wrapped in one, which costs a single
//! branch while no fault is armed.

use std::any::Any;
use std::cell::RefCell;
use std::time::Duration;

use bytes::Bytes;
use klamm_common::TopicPartition;
use klamm_log::Disk;
use klamm_log::disk::{
    DirEntry, DiskError, DiskErrorKind, FileId, FileKind, FlushJob, FlushOutcome, FlushState,
};
use klamm_sorted::{DynSort as _, SortedMap};

use super::{Capacity, batches};
use crate::fault::{DiskFault, DiskLocation, DiskOperation, DiskScope, FaultId, PowerLossPolicy};

/// The effects of disk faults since the world last collected them.
#[derive(Debug, Default)]
pub(crate) struct FiredFaults {
    /// The faults that fired, each with a description for the trace.
    pub(crate) fired: Vec<(FaultId, String)>,
    /// The faults that are exhausted.
    pub(crate) exhausted: Vec<FaultId>,
    /// The time that slow operations add to the current step.
    pub(crate) cost: Duration,
}

/// A disk and its armed faults.
#[derive(Debug)]
pub(crate) struct FaultyDisk {
    inner: Box<dyn Disk>,
    /// The paths of the open files. Only faults need them, so the map is built lazily.
    open: RefCell<Option<SortedMap<FileId, String>>>,
    /// In a `RefCell` because reads take `&self` and can fail too.
    faults: RefCell<Vec<Armed>>,
    fired_faults: RefCell<FiredFaults>,
    pub(crate) capacities: Vec<Capacity>,
}

#[derive(Debug, Clone)]
struct Armed {
    id: FaultId,
    fault: DiskFault,
    /// The number of bytes that can still be written, or of operations that will still fail.
    remaining: u64,
}

fn covers(scope: &DiskScope, path: &str) -> bool {
    match scope {
        DiskScope::Everything => true,
        DiskScope::Partition(partition) => {
            let name = partition.to_string();
            path.split('/').any(|part| part == name)
        }
        DiskScope::Path(scope) => {
            let rest = path.strip_prefix(scope.trim_end_matches('/'));
            rest.is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        }
    }
}

impl Armed {
    fn new(id: FaultId, fault: DiskFault) -> Self {
        let remaining = match &fault {
            DiskFault::Full { after_bytes, .. } => *after_bytes,
            DiskFault::Error { times, .. } => times.map_or(u64::MAX, u64::from),
            _ => u64::MAX,
        };
        Self { id, fault, remaining }
    }

    /// Applies the fault to an operation that writes `bytes` bytes.
    fn apply_faults(
        &mut self,
        path: &str,
        operation: DiskOperation,
        bytes: u64,
        fired_faults: &mut FiredFaults,
    ) -> Result<(), DiskError> {
        let failed =
            |kind, reason: &str| Err(DiskError::new(kind, path, format!("{reason} (fault {})", self.id)));
        let result = match &self.fault {
            DiskFault::Full { scope, .. } if bytes > 0 && covers(scope, path) => {
                if let Some(remaining) = self.remaining.checked_sub(bytes) {
                    self.remaining = remaining;
                    return Ok(());
                }
                failed(DiskErrorKind::Full, "No space left on device")
            }
            DiskFault::Error { scope, on, .. } if *on == operation && covers(scope, path) => {
                self.remaining -= 1;
                if self.remaining == 0 {
                    fired_faults.exhausted.push(self.id);
                }
                failed(DiskErrorKind::Io, "Input/output error")
            }
            DiskFault::LostDirectory { scope } if covers(scope, path) => {
                failed(DiskErrorKind::Io, "Input/output error: the directory is lost")
            }
            DiskFault::Slow { scope, on, by } if *on == operation && covers(scope, path) => {
                fired_faults.cost += *by;
                Ok(())
            }
            _ => return Ok(()),
        };
        let description = result.as_ref().map_or_else(
            |error| format!("{operation} failed: {error}"),
            |()| format!("a {operation} of {path} is slow"),
        );
        fired_faults.fired.push((self.id, description));
        result
    }
}

impl FaultyDisk {
    pub(crate) fn new(inner: Box<dyn Disk>) -> Self {
        Self {
            inner,
            open: RefCell::default(),
            faults: RefCell::default(),
            fired_faults: RefCell::default(),
            capacities: Vec::new(),
        }
    }

    fn has_faults(&self) -> bool {
        !self.faults.borrow().is_empty() || !self.capacities.is_empty()
    }

    /// Fails a write that exceeds a capacity.
    fn reserve(&self, path: &str, bytes: u64) -> Result<(), DiskError> {
        for capacity in &self.capacities {
            if capacity.covers(path) && !capacity.reserve(&*self.inner, bytes) {
                let message = format!("No space left on device (fault {})", capacity.fault);
                let error = DiskError::new(DiskErrorKind::Full, path, message);
                self.fired_faults.borrow_mut().fired.push((capacity.fault, format!("write failed: {error}")));
                return Err(error);
            }
        }
        Ok(())
    }

    pub(crate) fn arm(&mut self, id: FaultId, fault: DiskFault) {
        self.faults.get_mut().push(Armed::new(id, fault));
    }

    pub(crate) fn disarm(&mut self, id: FaultId) {
        self.faults.get_mut().retain(|armed| armed.id != id);
        self.capacities.retain(|capacity| capacity.fault != id);
        if !self.has_faults() {
            self.invalidate_paths();
        }
    }

    /// Returns the effects of faults since the last call, and disarms the exhausted faults.
    pub(crate) fn take_fired(&mut self) -> FiredFaults {
        let fired_faults = std::mem::take(self.fired_faults.get_mut());
        for id in &fired_faults.exhausted {
            self.disarm(*id);
        }
        fired_faults
    }

    /// Flips bits of a stored byte and returns a description of its location.
    ///
    /// # Errors
    ///
    /// Returns a human-readable message if the location does not exist.
    pub(crate) fn flip_bits(&mut self, location: &DiskLocation, mask: u8) -> Result<String, String> {
        let mask = if mask == 0 { 0xff } else { mask };
        let (path, position) = match location {
            DiskLocation::File { path, position } => (path.clone(), *position),
            DiskLocation::Batch { partition, offset, byte } => self.find_batch(partition, *offset, *byte)?,
        };
        self.inner.corrupt(&path, position, mask).map_err(|error| error.to_string())?;
        Ok(format!("byte {position} of {path}"))
    }

    fn find_batch(
        &self,
        partition: &TopicPartition,
        offset: i64,
        byte: u32,
    ) -> Result<(String, u64), String> {
        for path in self.segments(&DiskScope::Partition(partition.clone())) {
            let contents =
                self.inner.read_file(&path).map_err(|error| error.to_string())?.unwrap_or_default();
            if let Some(batch) = batches::parse(&contents).find(|batch| batch.contains(offset)) {
                let (start, size) = (batch.position, batch.size);
                if u64::from(byte) >= size {
                    return Err(format!(
                        "the batch at offset {offset} has only {size} bytes (positions start at 0)"
                    ));
                }
                return Ok((path, start + u64::from(byte)));
            }
        }
        Err(format!("{partition} has no record at offset {offset} on this disk"))
    }

    /// Returns the paths of the log segments in `scope`, sorted.
    fn segments(&self, scope: &DiskScope) -> Vec<String> {
        let (mut found, mut remaining) = (Vec::new(), vec![".".to_owned()]);
        while let Some(dir) = remaining.pop() {
            // A directory that cannot be listed has no readable segments.
            for entry in self.inner.list(&dir).unwrap_or_default() {
                let path = if dir == "." { entry.name } else { format!("{dir}/{}", entry.name) };
                if entry.is_dir {
                    remaining.push(path);
                } else if path.ends_with(".log") && covers(scope, &path) {
                    found.push(path);
                }
            }
        }
        found.dyn_sort();
        found
    }

    fn apply_faults(&self, path: &str, operation: DiskOperation, bytes: u64) -> Result<(), DiskError> {
        self.reserve(path, bytes)?;
        let mut faults = self.faults.borrow_mut();
        if faults.is_empty() {
            return Ok(());
        }
        let mut fired_faults = self.fired_faults.borrow_mut();
        faults
            .iter_mut()
            .filter(|armed| armed.remaining > 0 || matches!(armed.fault, DiskFault::Full { .. }))
            .try_for_each(|armed| armed.apply_faults(path, operation, bytes, &mut fired_faults))
    }

    fn apply_faults_to_file(
        &self,
        file: FileId,
        operation: DiskOperation,
        bytes: u64,
    ) -> Result<(), DiskError> {
        if !self.has_faults() {
            return Ok(());
        }
        let mut open = self.open.borrow_mut();
        let open = open.get_or_insert_with(|| {
            self.inner.open_files().into_iter().map(|(path, file)| (file, path)).collect()
        });
        self.apply_faults(open.get(&file).map_or("", String::as_str), operation, bytes)
    }

    /// Returns `true` if a `LostDirectory` fault covers `path`.
    fn is_lost(&self, path: &str) -> bool {
        self.faults
            .borrow()
            .iter()
            .any(|armed| matches!(&armed.fault, DiskFault::LostDirectory { scope } if covers(scope, path)))
    }

    /// Invalidates the cached paths, because open files may change their paths or ids.
    fn invalidate_paths(&mut self) {
        *self.open.get_mut() = None;
    }

    /// Returns, for each segment covered by an offset-based `AtPowerLoss` fault, the length that
    /// survives a power loss (flushed or not) and the current length.
    fn kept_lengths(&self) -> SortedMap<String, (u64, u64)> {
        let mut kept = SortedMap::new();
        for armed in self.faults.borrow().iter() {
            let DiskFault::AtPowerLoss { scope, keep } = &armed.fault else { continue };
            let (offset, torn) = match *keep {
                PowerLossPolicy::UpTo { offset } => (offset, 0),
                PowerLossPolicy::Torn { offset, bytes } => (offset, bytes),
                PowerLossPolicy::Nothing | PowerLossPolicy::Everything | PowerLossPolicy::Bytes(_) => {
                    continue;
                }
            };
            for path in self.segments(scope) {
                let contents = self.inner.read_file(&path).ok().flatten().unwrap_or_default();
                let lost = batches::parse(&contents).find(|batch| batch.last_offset >= offset);
                let len = lost.map_or(contents.len() as u64, |batch| {
                    batch.position + torn.min(batch.size.saturating_sub(1))
                });
                kept.insert(path, (len, contents.len() as u64));
            }
        }
        kept
    }
}

impl Disk for FaultyDisk {
    fn open(&mut self, path: &str, kind: FileKind) -> Result<FileId, DiskError> {
        if self.has_faults() {
            self.apply_faults(path, DiskOperation::Write, u64::from(!self.inner.exists(path)))?;
        }
        let file = self.inner.open(path, kind)?;
        if let Some(open) = self.open.get_mut() {
            open.insert(file, path.to_owned());
        }
        Ok(file)
    }

    fn close(&mut self, file: FileId) {
        self.inner.close(file);
    }

    fn preallocate(&mut self, file: FileId, bytes: u64) -> Result<(), DiskError> {
        self.apply_faults_to_file(file, DiskOperation::Write, 0)?;
        self.inner.preallocate(file, bytes)
    }

    fn seal(&mut self, file: FileId) -> Result<(), DiskError> {
        self.apply_faults_to_file(file, DiskOperation::Write, 0)?;
        self.inner.seal(file)
    }

    fn open_files(&self) -> Vec<(String, FileId)> {
        self.inner.open_files()
    }

    fn len(&self, file: FileId) -> u64 {
        self.inner.len(file)
    }

    fn append(&mut self, file: FileId, chunks: &[Bytes]) -> Result<(), DiskError> {
        if self.has_faults() {
            let bytes = chunks.iter().map(|chunk| chunk.len() as u64).sum();
            if let Err(error) = self.apply_faults_to_file(file, DiskOperation::Write, bytes) {
                // As on a real disk, the start of the failed write takes the remaining space.
                let capacities = self.capacities.iter().filter(|capacity| capacity.covers(&error.path));
                let free = capacities.map(|capacity| capacity.free(&*self.inner)).min();
                if let Some(free) = free.filter(|free| (1..bytes).contains(free)) {
                    self.reserve(&error.path, free)?;
                    self.inner.append(file, &[Bytes::from(chunks.concat()).slice(..free as usize)])?;
                }
                return Err(error);
            }
        }
        self.inner.append(file, chunks)
    }

    fn append_bytes(&mut self, file: FileId, bytes: &[u8]) -> Result<(), DiskError> {
        self.apply_faults_to_file(file, DiskOperation::Write, bytes.len() as u64)?;
        self.inner.append_bytes(file, bytes)
    }

    fn read(&self, file: FileId, position: u64, len: usize, out: &mut Vec<Bytes>) -> Result<(), DiskError> {
        self.apply_faults_to_file(file, DiskOperation::Read, 0)?;
        self.inner.read(file, position, len, out)
    }

    fn read_into(&self, file: FileId, position: u64, buffer: &mut [u8]) -> Result<usize, DiskError> {
        self.apply_faults_to_file(file, DiskOperation::Read, 0)?;
        self.inner.read_into(file, position, buffer)
    }

    fn contents(&self, file: FileId) -> Result<&[u8], DiskError> {
        self.apply_faults_to_file(file, DiskOperation::Read, 0)?;
        self.inner.contents(file)
    }

    fn truncate(&mut self, file: FileId, len: u64) -> Result<(), DiskError> {
        self.apply_faults_to_file(file, DiskOperation::Write, 0)?;
        self.inner.truncate(file, len)
    }

    fn request_flush(&mut self, file: FileId) -> Result<FlushState, DiskError> {
        self.apply_faults_to_file(file, DiskOperation::Flush, 0)?;
        self.inner.request_flush(file)
    }

    fn take_flush_jobs(&mut self) -> Vec<FlushJob> {
        self.inner.take_flush_jobs()
    }

    fn complete_flush(&mut self, outcome: &FlushOutcome) {
        self.inner.complete_flush(outcome);
    }

    fn flush(&mut self, file: FileId) -> Result<(), DiskError> {
        self.apply_faults_to_file(file, DiskOperation::Flush, 0)?;
        self.inner.flush(file)
    }

    fn exists(&self, path: &str) -> bool {
        self.inner.exists(path) && !self.is_lost(path)
    }

    fn list(&self, dir: &str) -> Result<Vec<DirEntry>, DiskError> {
        self.apply_faults(dir, DiskOperation::Read, 0)?;
        self.inner.list(dir)
    }

    fn create_dir(&mut self, dir: &str) -> Result<bool, DiskError> {
        if self.has_faults() {
            self.apply_faults(dir, DiskOperation::Write, u64::from(!self.inner.exists(dir)))?;
        }
        self.inner.create_dir(dir)
    }

    fn remove_dir(&mut self, dir: &str) -> Result<(), DiskError> {
        self.apply_faults(dir, DiskOperation::Write, 0)?;
        self.inner.remove_dir(dir)
    }

    fn rename(&mut self, from: &str, to: &str) -> Result<(), DiskError> {
        self.apply_faults(from, DiskOperation::Write, 0)?;
        self.inner.rename(from, to)?;
        self.invalidate_paths();
        Ok(())
    }

    fn delete(&mut self, path: &str) -> Result<(), DiskError> {
        self.apply_faults(path, DiskOperation::Write, 0)?;
        self.inner.delete(path)
    }

    fn read_file(&self, path: &str) -> Result<Option<Vec<u8>>, DiskError> {
        self.apply_faults(path, DiskOperation::Read, 0)?;
        self.inner.read_file(path)
    }

    fn write_file(&mut self, path: &str, contents: &[u8]) -> Result<(), DiskError> {
        self.apply_faults(path, DiskOperation::Write, contents.len() as u64)?;
        self.inner.write_file(path, contents)
    }

    fn replace_file(&mut self, path: &str, contents: &[u8]) -> Result<FlushState, DiskError> {
        self.apply_faults(path, DiskOperation::Write, contents.len() as u64)?;
        self.apply_faults(path, DiskOperation::Flush, 0)?;
        self.inner.replace_file(path, contents)
    }

    fn is_real(&self) -> bool {
        self.inner.is_real()
    }

    fn used_bytes(&self) -> u64 {
        self.inner.used_bytes()
    }

    fn free_bytes(&self, dir: &str) -> Option<u64> {
        let faults = self.faults.borrow();
        let remaining = faults.iter().filter_map(|armed| match &armed.fault {
            DiskFault::Full { scope, .. } if covers(scope, dir) => Some(armed.remaining),
            _ => None,
        });
        let capacities = self.capacities.iter().filter(|capacity| capacity.covers(dir));
        remaining
            .chain(capacities.map(|capacity| capacity.free(&*self.inner)))
            .chain(self.inner.free_bytes(dir))
            .min()
    }

    fn used_bytes_under(&self, prefix: &str) -> u64 {
        self.inner.used_bytes_under(prefix)
    }

    fn capacity(&self, dir: &str) -> Option<u64> {
        self.capacities.iter().filter(|capacity| capacity.covers(dir)).map(|capacity| capacity.bytes).min()
    }

    fn corrupt(&mut self, path: &str, position: u64, mask: u8) -> Result<(), DiskError> {
        self.inner.corrupt(path, position, mask)
    }

    fn crash(&mut self) {
        self.invalidate_paths();
        self.inner.crash();
    }

    fn power_loss(&mut self, keep: &mut dyn FnMut(&str, u64) -> u64) {
        let lengths = self.kept_lengths();
        let faults = self.faults.get_mut();
        let fired_faults = self.fired_faults.get_mut();
        self.inner.power_loss(&mut |path, unflushed| {
            // The most recently armed fault takes precedence.
            let armed = faults.iter().rev().find_map(|armed| match &armed.fault {
                DiskFault::AtPowerLoss { scope, keep } if covers(scope, path) => Some((armed.id, *keep)),
                _ => None,
            });
            let Some((id, chosen)) = armed else { return keep(path, unflushed) };
            let kept = match chosen {
                PowerLossPolicy::Nothing => 0,
                PowerLossPolicy::Everything => unflushed,
                PowerLossPolicy::Bytes(bytes) => bytes.min(unflushed),
                // Indexes are rebuilt from the log.
                PowerLossPolicy::UpTo { .. } | PowerLossPolicy::Torn { .. } => {
                    let (target, len) = lengths.get(path).copied().unwrap_or((0, unflushed));
                    target.saturating_sub(len.saturating_sub(unflushed)).min(unflushed)
                }
            };
            fired_faults
                .fired
                .push((id, format!("{kept} of {unflushed} unflushed bytes of {path} survived")));
            kept
        });
        for armed in faults.iter() {
            if matches!(armed.fault, DiskFault::AtPowerLoss { .. }) {
                fired_faults.exhausted.push(armed.id);
            }
        }
        self.invalidate_paths();
    }

    fn fork(&self) -> Option<Box<dyn Disk>> {
        Some(Box::new(Self {
            inner: self.inner.fork()?,
            open: self.open.clone(),
            faults: self.faults.clone(),
            capacities: self.capacities.clone(),
            fired_faults: RefCell::default(),
        }))
    }

    fn as_any(&mut self) -> &mut dyn Any {
        self
    }
}
