//! Formatting of records, offsets and counts.

pub(crate) use klamm_common::printable;
use klamm_common::trace::phrases::List;
pub(crate) use klamm_common::trace::phrases::count;

use crate::logs::Entry;

/// The maximum number of characters of a key or value in an excerpt.
const MAX_CHARS: usize = 80;
/// The maximum number of bytes of a binary key or value in an excerpt. They fit in a `u128`.
const MAX_BYTES: usize = 16;
/// The maximum number of offset ranges in a message.
const MAX_RANGES: usize = 4;
/// The maximum number of items in a list.
const MAX_ITEMS: usize = 5;

/// The part of a record that a finding shows. Every record has one and few are ever shown, so it
/// is formatted only on demand.
#[derive(Debug, Clone)]
pub(crate) struct Excerpt {
    key: Option<FieldExcerpt>,
    value: Option<FieldExcerpt>,
}

impl Excerpt {
    pub(crate) fn new(key: Option<&[u8]>, value: Option<&[u8]>) -> Self {
        Self { key: key.map(FieldExcerpt::new), value: value.map(FieldExcerpt::new) }
    }

    /// Formats the record on one line, such as `key=customer-2 value={"order": 2}`.
    pub(crate) fn format(&self) -> String {
        line(self.key.as_ref().map(FieldExcerpt::format), self.value.as_ref().map(FieldExcerpt::format))
    }
}

/// The start of a key or value.
#[derive(Debug, Clone)]
struct FieldExcerpt {
    start: Box<[u8]>,
    /// The size of the whole key or value, in bytes.
    len: usize,
    is_text: bool,
}

impl FieldExcerpt {
    fn new(bytes: &[u8]) -> Self {
        let text = str::from_utf8(bytes).ok().filter(|_| !bytes.contains(&0));
        let shown = match text {
            None => MAX_BYTES,
            // Decoding characters is slow in an unoptimized build.
            Some(_) if bytes.len() <= MAX_CHARS || bytes[..MAX_CHARS].is_ascii() => MAX_CHARS,
            Some(text) => text.char_indices().nth(MAX_CHARS).map_or(text.len(), |(at, _)| at),
        };
        Self { start: bytes[..shown.min(bytes.len())].into(), len: bytes.len(), is_text: text.is_some() }
    }

    fn format(&self) -> String {
        let start = if self.is_text {
            printable(&String::from_utf8_lossy(&self.start))
        } else {
            let number = self.start.iter().fold(0, |number, byte| number << 8 | u128::from(*byte));
            format!("0x{number:0digits$x}", digits = 2 * self.start.len())
        };
        if self.start.len() < self.len { format!("{start}... ({} bytes)", self.len) } else { start }
    }
}

/// Joins a formatted key and value.
pub(crate) fn line(key: Option<String>, value: Option<String>) -> String {
    let value = value.as_deref().unwrap_or("null");
    match key {
        Some(key) => format!("key={key} value={value}"),
        None => format!("value={value}"),
    }
}

/// Formats the start of a key or value as text, or as hexadecimal digits if it is binary.
pub(crate) fn field(bytes: &[u8]) -> String {
    FieldExcerpt::new(bytes).format()
}

/// Replaces the last of many items with their number.
pub(crate) fn abridge(mut items: Vec<String>) -> Vec<String> {
    if items.len() > MAX_ITEMS + 1 {
        let more = format!("{} more", items.len() - MAX_ITEMS);
        items.splice(MAX_ITEMS.., [more]);
    }
    items
}

/// Formats the offsets of sorted records, such as `offset 1` or `offsets 1, 2 and 5-9`.
pub(crate) fn offsets(records: &[&Entry]) -> String {
    let offsets: Vec<_> = records.iter().map(|record| record.offset).collect();
    let mut ranges = Vec::new();
    for run in offsets.chunk_by(|a, b| b - a <= 1) {
        match run {
            [first, _, .., last] => ranges.push(format!("{first}-{last}")),
            _ => ranges.extend(run.iter().map(ToString::to_string)),
        }
    }
    if ranges.len() > MAX_RANGES {
        ranges.truncate(MAX_RANGES);
        ranges.push("others".to_owned());
    }
    format!("offset{} {}", if offsets.len() == 1 { "" } else { "s" }, List(&ranges))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn excerpt(key: Option<&[u8]>, value: Option<&[u8]>) -> String {
        Excerpt::new(key, value).format()
    }

    #[test]
    fn excerpt_ends_at_a_character_and_depends_on_the_whole_value() {
        let ascii = "a".repeat(79);
        assert_eq!(field(b""), "");
        assert_eq!(field(format!("{ascii}ö").as_bytes()), format!("{ascii}ö"));
        assert_eq!(field(format!("{ascii}öb").as_bytes()), format!("{ascii}ö... (82 bytes)"));
        assert_eq!(field(format!("{ascii}bö").as_bytes()), format!("{ascii}b... (82 bytes)"));
        assert_eq!(field(format!("{ascii}bc\0").as_bytes()), format!("0x{}... (82 bytes)", "61".repeat(16)));
    }

    #[test]
    fn excerpt_is_one_short_line() {
        assert_eq!(excerpt(Some(b"k"), None), "key=k value=null");
        assert_eq!(excerpt(None, Some(b"a\n\x1b[2J")), "value=a\\n\\u{1b}[2J");
        assert_eq!(excerpt(None, Some(&[0, 0, 0, 0, 7])), "value=0x0000000007");
        assert_eq!(excerpt(None, Some(&[0xff; 17])), format!("value=0x{}... (17 bytes)", "ff".repeat(16)));
        let long = "ö".repeat(81);
        assert_eq!(excerpt(None, Some(long.as_bytes())), format!("value={}... (162 bytes)", "ö".repeat(80)));
    }
}
