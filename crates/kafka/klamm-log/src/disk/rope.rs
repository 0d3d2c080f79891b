//! A file's contents as a list of shared slices.

use std::cell::Cell;

use bytes::Bytes;

use super::blocks::Blocks;

/// A read of more than this many slices that are on average smaller than [`SMALL_SLICE_BYTES`] is
/// copied into one buffer, because passing a small slice costs more than copying it.
const COALESCE_ABOVE_SLICES: usize = 8;
/// Less than half the size of a batch with one 1 KiB record.
const SMALL_SLICE_BYTES: usize = 384;

/// The number of slices after the last read to scan linearly before falling back to a search. This
/// covers a header, a body and the next header.
const LINEAR_SCAN_CHUNKS: usize = 4;

/// A sequence of slices. Appending retains a slice, and reading shares it.
#[derive(Debug, Clone, Default)]
pub(super) struct Rope {
    chunks: Blocks<Chunk>,
    len: u64,
    /// The chunk index of the last read. Batches are usually read sequentially.
    last_read: Cell<usize>,
}

#[derive(Debug, Clone)]
struct Chunk {
    start: u64,
    bytes: Bytes,
}

impl Rope {
    pub(super) const fn len(&self) -> u64 {
        self.len
    }

    pub(super) fn push(&mut self, bytes: Bytes) {
        if bytes.is_empty() {
            return;
        }
        let start = self.len;
        self.len += bytes.len() as u64;
        self.chunks.push(Chunk { start, bytes });
    }

    /// Returns the index of the chunk that contains `position`, which must be less than the length.
    fn chunk_at(&self, position: u64) -> usize {
        let ends_after_position =
            |at: usize| self.chunks.get(at + 1).is_none_or(|next| next.start > position);
        let near = self.last_read.get();
        let at = match (self.chunks.last(), self.chunks.get(near)) {
            (Some(last), _) if position >= last.start => self.chunks.len() - 1,
            (_, Some(chunk)) if chunk.start <= position && ends_after_position(near + LINEAR_SCAN_CHUNKS) => {
                (near..).find(|at| ends_after_position(*at)).unwrap_or(near)
            }
            _ => self.search(position),
        };
        self.last_read.set(at);
        at
    }

    /// Like [`Rope::chunk_at`], but uses an exponential search from the end. Most readers are close
    /// to the end of the log, and older chunks are not in the CPU cache.
    fn search(&self, position: u64) -> usize {
        let count = self.chunks.len();
        let mut back = 1;
        while back < count && self.chunks[count - back].start > position {
            back *= 2;
        }
        let (from, to) = (count.saturating_sub(back), count - back / 2);
        self.chunks.partition_point(from..to, |chunk| chunk.start <= position) - 1
    }

    pub(super) fn read(&self, position: u64, len: usize, out: &mut Vec<Bytes>) {
        let end = self.len.min(position.saturating_add(len as u64));
        if position >= end {
            return;
        }
        let at = self.chunk_at(position);
        let skip = (position - self.chunks[at].start) as usize;
        let to = self.chunks.partition_point(at..self.chunks.len(), |chunk| chunk.start < end);
        share((at..to).map(|at| &self.chunks[at].bytes), skip, (end - position) as usize, out);
    }

    pub(super) fn read_into(&self, position: u64, buffer: &mut [u8]) -> usize {
        if position >= self.len {
            return 0;
        }
        let mut at = self.chunk_at(position);
        let mut skip = (position - self.chunks[at].start) as usize;
        let mut filled = 0;
        while filled < buffer.len() && at < self.chunks.len() {
            let bytes = &self.chunks[at].bytes[skip..];
            let take = bytes.len().min(buffer.len() - filled);
            buffer[filled..filled + take].copy_from_slice(&bytes[..take]);
            filled += take;
            skip = 0;
            at += 1;
        }
        filled
    }

    pub(super) fn truncate(&mut self, len: u64) {
        if len >= self.len {
            return;
        }
        self.chunks.truncate(self.chunks.partition_point(0..self.chunks.len(), |chunk| chunk.start < len));
        if let Some(last) = self.chunks.last_mut() {
            last.bytes.truncate((len - last.start) as usize);
        }
        self.len = len;
    }

    /// Flips bits of the byte at `position`, which must be less than the length. The slice is
    /// copied first, so other holders are not affected.
    pub(super) fn flip(&mut self, position: u64, mask: u8) {
        let at = self.chunk_at(position);
        let chunk = &mut self.chunks[at];
        let mut bytes = chunk.bytes.to_vec();
        bytes[(position - chunk.start) as usize] ^= mask;
        chunk.bytes = bytes.into();
    }

    /// Copies the contents into one vector.
    pub(super) fn to_vec(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(self.len as usize);
        for chunk in self.chunks.iter() {
            out.extend_from_slice(&chunk.bytes);
        }
        out
    }
}

/// Appends `len` bytes of `slices` to `out`, starting `skip` bytes into the first slice. The bytes
/// are shared, or copied into one buffer if there are many small slices.
pub(super) fn share<'a>(
    slices: impl ExactSizeIterator<Item = &'a Bytes>,
    mut skip: usize,
    len: usize,
    out: &mut Vec<Bytes>,
) {
    let (count, mut left) = (slices.len(), len);
    if count > COALESCE_ABOVE_SLICES && left / count < SMALL_SLICE_BYTES {
        let mut joined = Vec::with_capacity(left);
        for slice in slices {
            let bytes = &slice[skip..];
            joined.extend_from_slice(&bytes[..bytes.len().min(left - joined.len())]);
            skip = 0;
        }
        out.push(joined.into());
        return;
    }
    for bytes in slices {
        let take = left.min(bytes.len() - skip);
        out.push(if take == bytes.len() { bytes.clone() } else { bytes.slice(skip..skip + take) });
        left -= take;
        skip = 0;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn read_is_correct_for_any_last_read_position() {
        for count in [1, 2, 3, 4, 5, 8, 13, 40] {
            let mut rope = Rope::default();
            for chunk in 0..count {
                rope.push(Bytes::from(vec![chunk; 1 + usize::from(chunk) % 3]));
            }
            let whole = rope.to_vec();
            for last in 0..usize::from(count) {
                for (position, byte) in whole.iter().enumerate() {
                    rope.last_read.set(last);
                    let mut found = [0xff];
                    rope.read_into(position as u64, &mut found);
                    assert_eq!(found, [*byte], "byte {position} of {count} chunks, last read in {last}");
                }
            }
        }
    }
}
