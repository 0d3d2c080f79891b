//! A segmented vector, which grows without moving its elements.

use std::ops::{Index, IndexMut, Range};

/// Items per block. A list that fits in one block is an ordinary vector.
const BLOCK: usize = 256;

/// A vector that copies at most [`BLOCK`] items when it grows. Reallocating a long vector would
/// stall the append.
#[derive(Debug, Clone)]
pub(super) struct Blocks<T> {
    /// All blocks but the last are full.
    blocks: Vec<Vec<T>>,
}

impl<T> Default for Blocks<T> {
    fn default() -> Self {
        Self { blocks: Vec::new() }
    }
}

impl<T> Blocks<T> {
    pub(super) fn len(&self) -> usize {
        self.blocks.last().map_or(0, |last| (self.blocks.len() - 1) * BLOCK + last.len())
    }

    pub(super) fn push(&mut self, item: T) {
        match self.blocks.last_mut() {
            Some(last) if last.len() < BLOCK => last.push(item),
            Some(_) => {
                let mut block = Vec::with_capacity(BLOCK);
                block.push(item);
                self.blocks.push(block);
            }
            None => self.blocks.push(vec![item]),
        }
    }

    pub(super) fn get(&self, at: usize) -> Option<&T> {
        self.blocks.get(at / BLOCK)?.get(at % BLOCK)
    }

    pub(super) fn last(&self) -> Option<&T> {
        self.blocks.last()?.last()
    }

    pub(super) fn last_mut(&mut self) -> Option<&mut T> {
        self.blocks.last_mut()?.last_mut()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &T> {
        self.blocks.iter().flatten()
    }

    /// Returns the index of the first item in `range` for which `before` is false, or the end of
    /// the range if there is none. The range must be partitioned by `before`.
    pub(super) fn partition_point(&self, range: Range<usize>, before: impl Fn(&T) -> bool) -> usize {
        let Range { start: mut from, end: mut to } = range;
        while from < to {
            let middle = from + (to - from) / 2;
            if before(&self[middle]) {
                from = middle + 1;
            } else {
                to = middle;
            }
        }
        from
    }

    pub(super) fn truncate(&mut self, len: usize) {
        if len >= self.len() {
            return;
        }
        self.blocks.truncate(len.div_ceil(BLOCK));
        if let Some(last) = self.blocks.last_mut()
            && !len.is_multiple_of(BLOCK)
        {
            last.truncate(len % BLOCK);
        }
    }
}

impl<T> Index<usize> for Blocks<T> {
    type Output = T;

    fn index(&self, at: usize) -> &T {
        &self.blocks[at / BLOCK][at % BLOCK]
    }
}

impl<T> IndexMut<usize> for Blocks<T> {
    fn index_mut(&mut self, at: usize) -> &mut T {
        &mut self.blocks[at / BLOCK][at % BLOCK]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blocks_behave_like_vec() {
        for len in [0, 1, BLOCK - 1, BLOCK, BLOCK + 1, 3 * BLOCK, 3 * BLOCK + 7] {
            let (mut blocks, mut vector) = (Blocks::default(), Vec::new());
            for item in 0..len {
                blocks.push(item);
                vector.push(item);
            }
            for cut in [len + 1, len, len.saturating_sub(1), len.min(2 * BLOCK), len.min(BLOCK), len / 2, 0] {
                blocks.truncate(cut);
                vector.truncate(cut);
                assert!(blocks.iter().eq(&vector), "{len} items truncated to {cut}");
                assert_eq!((blocks.len(), blocks.last()), (vector.len(), vector.last()));
                assert_eq!(blocks.get(cut), None);
                for sought in [0, vector.len() / 3, vector.len()] {
                    assert_eq!(blocks.partition_point(0..vector.len(), |item| *item < sought), sought);
                }
            }
            blocks.push(len);
            assert_eq!((blocks.len(), blocks[0]), (1, len), "push works after truncating to zero");
        }
    }
}
