//! Abbreviates a log to one line, in a time that does not depend on its length.

use std::fmt::Write as _;
use std::ops::Range;

use super::Record;

/// The number of latest records, or ranges of numbered records, that are shown with their values.
const MAX_SHOWN_RECORDS: usize = 8;
/// The number of leader epochs before those records whose offsets are shown separately.
const MAX_SHOWN_EPOCHS: usize = 8;
/// The number of consecutively numbered records that form a range.
const MIN_RANGE: usize = 3;

/// The records of a log, indexed for its outline.
#[derive(Debug, Clone, Default)]
pub(crate) struct IndexedLog {
    records: Vec<Record>,
    /// The sequences that end at each record.
    lengths: Vec<SequenceLengths>,
}

/// The lengths of the sequences that end at a record. They can include deleted records.
#[derive(Debug, Clone, Copy)]
struct SequenceLengths {
    /// The records with the same leader epoch.
    epoch: usize,
    /// The consecutively numbered records with the same leader epoch.
    numbered: usize,
}

/// Records on the same side of the high watermark that the outline shows as one item.
struct Item {
    indexes: Range<usize>,
    has_values: bool,
}

impl IndexedLog {
    pub(crate) fn records(&self) -> &[Record] {
        &self.records
    }

    /// Returns the records from an offset on.
    pub(crate) fn records_from(&self, offset: i64) -> &[Record] {
        &self.records[self.count_before(offset)..]
    }

    fn count_before(&self, offset: i64) -> usize {
        self.records.partition_point(|record| record.offset < offset)
    }

    /// Appends records.
    pub(crate) fn extend(&mut self, records: impl IntoIterator<Item = Record>) {
        for record in records {
            let mut lengths = SequenceLengths { epoch: 1, numbered: 1 };
            if let (Some(last), Some(before)) = (self.records.last(), self.lengths.last())
                && last.epoch == record.epoch
            {
                lengths.epoch += before.epoch;
                if is_next_name(&last.value, &record.value) {
                    lengths.numbered += before.numbered;
                }
            }
            self.records.push(record);
            self.lengths.push(lengths);
        }
    }

    /// Deletes the records below an offset.
    pub(crate) fn delete_before(&mut self, offset: i64) {
        let count: usize = self.count_before(offset);
        self.records.drain(..count);
        self.lengths.drain(..count);
    }

    /// Deletes the records from an offset on.
    pub(crate) fn truncate(&mut self, offset: i64) {
        let count: usize = self.count_before(offset);
        self.records.truncate(count);
        self.lengths.truncate(count);
    }

    /// Renders the log as `offset:value` pairs, for example `0..9:r0..r9 10:a ┊ [epoch 1] 11:b`.
    /// The `┊` marks the high watermark. A label precedes the first record of each leader epoch
    /// after 0. The start of a long log is abbreviated to offsets: `0..99:…`.
    pub(crate) fn outline(&self, high_watermark: i64) -> String {
        let committed: usize = self.count_before(high_watermark);
        let mut out = String::new();
        let mut epoch: i32 = 0;
        for Item { indexes, has_values } in self.items(committed).into_iter().rev() {
            let (first, last) = (&self.records[indexes.start], &self.records[indexes.end - 1]);
            if indexes.start == committed {
                out.push_str("┊ ");
            }
            if first.epoch != last.epoch {
                let _ = write!(out, "[epochs {}..{}] ", first.epoch, last.epoch);
            } else if first.epoch != epoch {
                let _ = write!(out, "[epoch {}] ", first.epoch);
            }
            epoch = last.epoch;
            let _ = match (indexes.len(), has_values) {
                (1, _) => write!(out, "{}:{} ", first.offset, first.label()),
                (_, true) => {
                    write!(out, "{}..{}:{}..{} ", first.offset, last.offset, first.value, last.value)
                }
                (_, false) => write!(out, "{}..{}:… ", first.offset, last.offset),
            };
        }
        if committed == self.records.len() {
            out.push_str("┊ ");
        }
        klamm_common::printable(&out)
    }

    /// Returns the items of the outline, latest first. The first `committed` records are below the
    /// high watermark.
    fn items(&self, committed: usize) -> Vec<Item> {
        let ending_at = |end: usize, length: usize| -> Range<usize> {
            end.saturating_sub(length).max(if end > committed { committed } else { 0 })..end
        };
        let mut items: Vec<Item> = Vec::new();
        let mut end: usize = self.records.len();
        // A single item before the latest ones is not worth abbreviating.
        while end > 0 && items.len() <= MAX_SHOWN_RECORDS {
            let numbered: Range<usize> = ending_at(end, self.lengths[end - 1].numbered);
            let indexes: Range<usize> = if numbered.len() < MIN_RANGE { end - 1..end } else { numbered };
            end = indexes.start;
            items.push(Item { indexes, has_values: true });
        }
        if end > 0 {
            end = items.pop().map_or(end, |item| item.indexes.end);
        }
        while end > 0 {
            let has_room: bool = items.len() < MAX_SHOWN_RECORDS + MAX_SHOWN_EPOCHS;
            let indexes: Range<usize> =
                ending_at(end, if has_room { self.lengths[end - 1].epoch } else { end });
            end = indexes.start;
            items.push(Item { indexes, has_values: false });
        }
        items
    }
}

/// Returns `true` if `next` is `name` with its trailing number increased by one.
fn is_next_name(name: &str, next: &str) -> bool {
    let (prefix, digits) = name.split_at(name.trim_end_matches(|c: char| c.is_ascii_digit()).len());
    let number: Option<u64> = digits.parse::<u64>().ok().and_then(|number| number.checked_add(1));
    number.is_some_and(|number| next.strip_prefix(prefix) == Some(&number.to_string()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rendered(records: &[(i32, &str)], high_watermark: i64) -> String {
        let mut log = IndexedLog::default();
        for (offset, (epoch, value)) in (0..).zip(records) {
            log.extend([Record::from((offset, *epoch, (*value).to_owned()))]);
        }
        log.outline(high_watermark).trim_end().to_owned()
    }

    #[test]
    fn log_shows_offsets_values_and_epoch_changes() {
        let three = [(0, "r0"), (0, "r1"), (0, "r2")];
        assert_eq!(rendered(&three, 3), "0..2:r0..r2 ┊");
        // A range never spans the high watermark or an epoch change, and needs at least three
        // records.
        assert_eq!(rendered(&three, 1), "0:r0 ┊ 1:r1 2:r2");
        assert_eq!(rendered(&[three[0], three[1], (1, "r2"), (1, "a")], 0), "┊ 0:r0 1:r1 [epoch 1] 2:r2 3:a");
        assert_eq!(rendered(&[(0, "r9"), (0, "r10"), (0, "r11"), (0, "x11")], 4), "0..2:r9..r11 3:x11 ┊");
    }

    #[test]
    fn start_of_long_log_is_abbreviated_to_offsets() {
        let names: Vec<String> = (0..20).map(|n| format!("{}", char::from(b'a' + n))).collect();
        let records: Vec<_> = names.iter().map(|name| (0, name.as_str())).collect();
        let text = rendered(&records, 2);
        assert!(text.starts_with("0..1:… ┊ 2..11:… 12:m") && text.ends_with("18:s 19:t"), "{text}");
    }

    #[test]
    fn old_epochs_share_one_item() {
        let records: Vec<_> = (0..100).map(|epoch| (epoch, "a")).collect();
        let text = rendered(&records, 100);
        assert!(text.starts_with("[epochs 0..83] 0..83:… [epoch 84] 84:a "), "{text}");
    }
}
