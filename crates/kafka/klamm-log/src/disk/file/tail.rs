//! The tail of a log file that has not been written to the real file yet.

use std::collections::VecDeque;

use bytes::Bytes;

use crate::disk::rope::share;

/// A log file's length, and the slices after its [written](Self::written) part. A slice is retained
/// until the operation that writes it completes.
#[derive(Debug)]
pub(super) struct Tail {
    written: u64,
    len: u64,
    chunks: VecDeque<Chunk>,
}

#[derive(Debug)]
struct Chunk {
    start: u64,
    /// The number of the operation that writes this chunk.
    op: u64,
    bytes: Bytes,
}

impl Tail {
    /// Creates an empty tail for a file of `len` bytes.
    pub(super) const fn new(len: u64) -> Self {
        Self { written: len, len, chunks: VecDeque::new() }
    }

    pub(super) const fn len(&self) -> u64 {
        self.len
    }

    /// Returns the number of bytes that are read from the real file.
    pub(super) const fn written(&self) -> u64 {
        self.written
    }

    pub(super) fn push(&mut self, op: u64, bytes: &Bytes) {
        if !bytes.is_empty() {
            self.chunks.push_back(Chunk { start: self.len, op, bytes: bytes.clone() });
            self.len += bytes.len() as u64;
        }
    }

    /// Releases the chunks written by the operations up to `done`.
    pub(super) fn release_written_buffers(&mut self, done: u64) {
        while let Some(first) = self.chunks.pop_front_if(|first| first.op <= done) {
            self.written = first.start + first.bytes.len() as u64;
        }
    }

    /// Appends the `len` bytes at `position` to `out`. They must all be in the tail.
    pub(super) fn read(&self, position: u64, len: usize, out: &mut Vec<Bytes>) {
        if len > 0 {
            let from = self.chunk_at(position);
            let to = self.chunks.partition_point(|chunk| chunk.start < position + len as u64);
            let skip = (position - self.chunks[from].start) as usize;
            share(self.chunks.range(from..to).map(|chunk| &chunk.bytes), skip, len, out);
        }
    }

    /// Like [`Tail::read`], but copies into a buffer.
    pub(super) fn read_into(&self, position: u64, buffer: &mut [u8]) {
        if buffer.is_empty() {
            return;
        }
        let from = self.chunk_at(position);
        let mut skip = (position - self.chunks[from].start) as usize;
        let mut filled = 0;
        for chunk in self.chunks.range(from..) {
            let bytes = &chunk.bytes[skip..];
            let take = bytes.len().min(buffer.len() - filled);
            buffer[filled..filled + take].copy_from_slice(&bytes[..take]);
            filled += take;
            skip = 0;
            if filled == buffer.len() {
                break;
            }
        }
    }

    /// Returns the index of the chunk that contains `position`, which must be in the tail.
    fn chunk_at(&self, position: u64) -> usize {
        self.chunks.partition_point(|chunk| chunk.start <= position) - 1
    }

    pub(super) fn truncate(&mut self, len: u64) {
        self.chunks.truncate(self.chunks.partition_point(|chunk| chunk.start < len));
        if let Some(last) = self.chunks.back_mut() {
            last.bytes.truncate((len - last.start) as usize);
        }
        self.written = self.written.min(len);
        self.len = self.len.min(len);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        /// Compares the tail with a model: a vector of all bytes.
        #[test]
        fn tail_contains_all_unwritten_bytes(steps in prop::collection::vec((0..4_u8, 0..40_usize), 1..60)) {
            let (mut tail, mut all) = (Tail::new(0), Vec::<u8>::new());
            for (n, (kind, size)) in steps.into_iter().enumerate() {
                let op = n as u64;
                match kind {
                    0 | 1 => {
                        let bytes: Vec<u8> = (0..size).map(|at| (n + at) as u8).collect();
                        all.extend_from_slice(&bytes);
                        tail.push(op, &bytes.into());
                    }
                    2 => {
                        let len = all.len().saturating_sub(size);
                        all.truncate(len);
                        tail.truncate(len as u64);
                    }
                    _ => tail.release_written_buffers(op.saturating_sub(size as u64 / 8)),
                }
                prop_assert_eq!(tail.len(), all.len() as u64);
                let written = tail.written() as usize;
                for from in [written, written + (all.len() - written) / 2] {
                    let mut out = Vec::new();
                    tail.read(from as u64, all.len() - from, &mut out);
                    prop_assert_eq!(&out.concat(), &all[from..]);
                    let mut buffer = vec![0; (all.len() - from) / 2];
                    tail.read_into(from as u64, &mut buffer);
                    prop_assert_eq!(&buffer, &all[from..from + buffer.len()]);
                }
            }
            tail.release_written_buffers(u64::MAX);
            prop_assert_eq!(tail.written(), tail.len());
        }
    }
}
