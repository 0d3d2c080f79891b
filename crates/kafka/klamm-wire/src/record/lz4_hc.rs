//! LZ4 high compression for `compression.lz4.level`, which `lz4_flex` does not implement.
//!
//! Kafka's `Lz4BlockOutputStream` uses lz4-java's fast compressor at the default level, and its
//! high compressor at any other. The output here is not byte-identical to that, but as there, a
//! higher level examines more candidates for each match.

/// The block size in bytes, which is also the maximum match distance.
const BLOCK: usize = 64 * 1024;
/// The minimum match length that a sequence can encode.
const MIN_MATCH: usize = 4;
/// The minimum number of literals at the end of a block.
const LAST_LITERALS: usize = 5;
/// The number of bytes at the end of a block in which no match may start.
const MATCH_MARGIN: usize = 12;
const HASH_BITS: u32 = 15;
/// The sentinel for an absent position.
const NONE: u32 = u32::MAX;

/// The frame header: the magic number, the descriptor for version 1 with independent blocks of at
/// most 64 KiB and no checksums, and the descriptor's checksum.
const FRAME_HEADER: [u8; 7] = [0x04, 0x22, 0x4d, 0x18, 0x60, 0x40, 0x82];
/// The flag for an uncompressed block.
const STORED: u32 = 1 << 31;

/// Compresses `bytes` into one frame.
pub(super) fn frame(bytes: &[u8], level: i32) -> Vec<u8> {
    let mut out = FRAME_HEADER.to_vec();
    for bytes in bytes.chunks(BLOCK) {
        let start = out.len();
        out.extend([0; 4]);
        block(bytes, attempts(level), &mut out);
        let mut size = out.len() - start - 4;
        let mut mark = 0;
        if size >= bytes.len() {
            out.truncate(start + 4);
            out.extend_from_slice(bytes);
            (size, mark) = (bytes.len(), STORED);
        }
        // A block is at most 64 KiB.
        out[start..start + 4].copy_from_slice(&(size as u32 | mark).to_le_bytes());
    }
    out.extend([0; 4]);
    out
}

/// Returns the number of candidates to examine per match. It doubles with each level
/// (`LZ4HCJavaSafeCompressor`) up to level 12, the highest that the C library distinguishes.
fn attempts(level: i32) -> usize {
    1 << level.clamp(1, 12).saturating_sub(1)
}

/// Hash chains that hold the latest and earlier positions of each four-byte sequence.
struct Chains<'a> {
    bytes: &'a [u8],
    heads: Vec<u32>,
    previous: Vec<u32>,
    /// The next position to insert.
    next: usize,
}

/// The position and length of an earlier occurrence of some bytes.
#[derive(Clone, Copy)]
struct Match {
    from: usize,
    len: usize,
}

impl<'a> Chains<'a> {
    fn new(bytes: &'a [u8]) -> Self {
        Self { bytes, heads: vec![NONE; 1 << HASH_BITS], previous: vec![NONE; bytes.len()], next: 0 }
    }

    fn hash(&self, at: usize) -> usize {
        let bytes = &self.bytes[at..at + MIN_MATCH];
        let word = u32::from_le_bytes([bytes[0], bytes[1], bytes[2], bytes[3]]);
        (word.wrapping_mul(2_654_435_761) >> (32 - HASH_BITS)) as usize
    }

    /// Returns the longest match for the bytes at position `at`.
    fn longest(&mut self, at: usize, attempts: usize) -> Option<Match> {
        for position in self.next..at {
            let hash = self.hash(position);
            self.previous[position] = std::mem::replace(&mut self.heads[hash], position as u32);
        }
        self.next = self.next.max(at);
        let here = &self.bytes[at..self.bytes.len() - LAST_LITERALS];
        let mut best = Match { from: 0, len: MIN_MATCH - 1 };
        let mut candidate = self.heads[self.hash(at)];
        for _ in 0..attempts {
            // A match that reaches the end cannot be improved on.
            if candidate == NONE || best.len == here.len() {
                break;
            }
            let from = candidate as usize;
            if self.bytes[from + best.len] == here[best.len] {
                let len = here.iter().zip(&self.bytes[from..]).take_while(|(a, b)| a == b).count();
                if len > best.len {
                    best = Match { from, len };
                }
            }
            candidate = self.previous[from];
        }
        (best.len >= MIN_MATCH).then_some(best)
    }
}

/// Compresses one block into sequences of literals and a match. The last sequence has no match.
fn block(bytes: &[u8], attempts: usize, out: &mut Vec<u8>) {
    let mut chains = Chains::new(bytes);
    // The start of the literals that have not been written yet.
    let mut anchor = 0;
    let mut at = 0;
    let ends = bytes.len().saturating_sub(MATCH_MARGIN - 1);
    while at < ends {
        let Some(mut found) = chains.longest(at, attempts) else {
            at += 1;
            continue;
        };
        // Lazy matching: a longer match one byte later is worth an extra literal.
        while at + 1 < ends
            && let Some(later) = chains.longest(at + 1, attempts)
            && later.len > found.len
        {
            at += 1;
            found = later;
        }
        sequence(out, &bytes[anchor..at], Some((at - found.from, found.len)));
        at += found.len;
        anchor = at;
    }
    sequence(out, &bytes[anchor..], None);
}

/// Writes a sequence: the literals, then the match's distance and length, if there is a match.
fn sequence(out: &mut Vec<u8>, literals: &[u8], repeat: Option<(usize, usize)>) {
    let more = repeat.map_or(0, |(_, len)| len - MIN_MATCH);
    // Each half of the token is at most 15.
    out.push(((literals.len().min(15) << 4) | more.min(15)) as u8);
    length(out, literals.len());
    out.extend_from_slice(literals);
    if let Some((distance, _)) = repeat {
        // The distance is within one block, so it is less than 64 KiB.
        out.extend_from_slice(&(distance as u16).to_le_bytes());
        length(out, more);
    }
}

/// Writes the part of a length that does not fit in its half of the token.
fn length(out: &mut Vec<u8>, len: usize) {
    let Some(mut rest) = len.checked_sub(15) else { return };
    while rest >= 255 {
        out.push(255);
        rest -= 255;
    }
    out.push(rest as u8);
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::io::Read as _;

    fn decompress(frame: &[u8]) -> Vec<u8> {
        let mut out = Vec::new();
        lz4_flex::frame::FrameDecoder::new(frame).read_to_end(&mut out).unwrap();
        out
    }

    proptest! {
        /// Uses few distinct bytes so that there are many matches, and lengths near the format's
        /// boundaries.
        #[test]
        fn compression_round_trips(
            bytes in prop_oneof![
                proptest::collection::vec(0u8..3, 0..40),
                proptest::collection::vec(0u8..5, 0..3_000),
                proptest::collection::vec(any::<u8>(), 0..2_000),
                (proptest::collection::vec(0u8..9, 1..400), 65_000usize..66_500)
                    .prop_map(|(part, len)| part.into_iter().cycle().take(len).collect()),
            ],
            level in 1..=17i32,
        ) {
            let compressed = frame(&bytes, level);
            prop_assert!(compressed.len() <= bytes.len() + FRAME_HEADER.len() + 4 * (2 + bytes.len() / BLOCK));
            prop_assert_eq!(decompress(&compressed), bytes);
        }
    }

    #[test]
    fn higher_level_compresses_better() {
        let bytes = (0u32..100_000).scan(1u32, |state, _| {
            *state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            Some((*state >> 24) as u8 & 7)
        });
        let text: Vec<u8> = bytes.collect();
        let sizes = [1, 3, 5, 8].map(|level| frame(&text, level).len());
        assert!(sizes.windows(2).all(|pair| pair[1] < pair[0]), "{sizes:?} of {}", text.len());
    }
}
