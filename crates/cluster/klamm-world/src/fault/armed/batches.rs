//! Locates the record batches in the raw bytes of a log segment.

/// The size of the base offset and length fields that precede the rest of a batch's header.
const LOG_OVERHEAD: usize = 12;
/// The position of the last offset delta in a batch
/// (`DefaultRecordBatch.LAST_OFFSET_DELTA_OFFSET`).
const LAST_OFFSET_DELTA: usize = 23;

/// The location of a batch in a segment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Batch {
    /// The batch's byte position in the segment.
    pub(super) position: u64,
    /// The batch's size in bytes.
    pub(super) size: u64,
    base_offset: i64,
    pub(super) last_offset: i64,
}

impl Batch {
    /// Returns `true` if the batch's offset range includes `offset`.
    pub(super) const fn contains(&self, offset: i64) -> bool {
        self.base_offset <= offset && offset <= self.last_offset
    }
}

/// Iterates over the batches of a segment, stopping at the first incomplete one.
pub(super) fn parse(segment: &[u8]) -> impl Iterator<Item = Batch> {
    let mut position = 0;
    std::iter::from_fn(move || {
        let rest = segment.get(position..)?;
        let base_offset = i64::from_be_bytes(rest.get(..8)?.try_into().ok()?);
        let length = i32::from_be_bytes(rest.get(8..LOG_OVERHEAD)?.try_into().ok()?);
        let delta = rest.get(LAST_OFFSET_DELTA..LAST_OFFSET_DELTA + 4)?;
        let last_offset = base_offset.checked_add(i32::from_be_bytes(delta.try_into().ok()?).into())?;
        let size = usize::try_from(length).ok()?.checked_add(LOG_OVERHEAD)?;
        if size > rest.len() {
            return None;
        }
        let batch = Batch { position: position as u64, size: size as u64, base_offset, last_offset };
        position += size;
        Some(batch)
    })
}
