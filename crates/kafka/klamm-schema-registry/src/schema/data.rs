//! What the Avro and Protobuf codecs share: errors with a path, and the budget of one payload.

use serde_json::Value;

use super::DataError;
use super::limits::{MAX_DECODED_BYTES, MAX_DEPTH, MAX_VALUES};

/// The maximum number of characters of a value that an error message quotes.
pub(super) const QUOTED_CHARS: usize = 60;

/// A difference between data and its schema.
#[derive(Debug)]
pub(super) struct Mismatch {
    message: String,
    /// The path to the value, from the innermost segment to the outermost.
    path: Vec<String>,
    /// Whether a limit was exceeded, in which case no alternative may be tried.
    pub(super) is_fatal: bool,
}

impl Mismatch {
    pub(super) fn new(message: impl Into<String>) -> Self {
        Self { message: message.into(), path: Vec::new(), is_fatal: false }
    }

    pub(super) fn limit(message: String) -> Self {
        Self { is_fatal: true, ..Self::new(message) }
    }

    /// Records that the value is in the field `name`.
    pub(super) fn in_field(self, name: &str) -> Self {
        self.within(|| format!(".{name}"))
    }

    /// Records that the value is in the map entry `key`.
    pub(super) fn in_entry(self, key: &str) -> Self {
        self.within(|| format!("[{}]", quote(key)))
    }

    /// Records that the value is in the array element `index`.
    pub(super) fn in_element(self, index: usize) -> Self {
        self.within(|| format!("[{index}]"))
    }

    /// Returns how deep in the value the difference is.
    pub(super) fn depth(&self) -> usize {
        self.path.len()
    }

    /// Adds a segment to the path. Limits apply to the whole payload, so their errors have none.
    fn within(mut self, segment: impl FnOnce() -> String) -> Self {
        if !self.is_fatal {
            self.path.push(segment());
        }
        self
    }
}

impl From<Mismatch> for DataError {
    fn from(mismatch: Mismatch) -> Self {
        let path: String = mismatch.path.into_iter().rev().collect();
        match path.trim_start_matches('.') {
            "" => Self::new(mismatch.message),
            path => Self::new(format!("{path}: {}", mismatch.message)),
        }
    }
}

/// Returns the start of `text` in quotes.
pub(super) fn quote(text: &str) -> String {
    match text.char_indices().nth(QUOTED_CHARS) {
        Some((end, _)) => format!("{:?}...", &text[..end]),
        None => format!("{text:?}"),
    }
}

/// The values and the memory that one payload has used.
#[derive(Default)]
pub(super) struct Budget {
    values: usize,
    bytes: usize,
}

impl Budget {
    /// The approximate memory of an object with few fields, which is one node of a B-tree.
    pub(super) const OBJECT_BYTES: usize = 640;

    /// Counts one value at the given nesting depth.
    pub(super) fn add_value(&mut self, depth: usize) -> Result<(), Mismatch> {
        if depth > MAX_DEPTH {
            return Err(Mismatch::limit(format!("the data is nested more than {MAX_DEPTH} levels deep")));
        }
        self.check_count(1)?;
        self.values += 1;
        self.add_bytes(size_of::<Value>())
    }

    /// Checks that `count` more values are within the limit.
    pub(super) fn check_count(&self, count: u64) -> Result<(), Mismatch> {
        if count > (MAX_VALUES - self.values) as u64 {
            return Err(Mismatch::limit(format!("the data has more than {MAX_VALUES} values")));
        }
        Ok(())
    }

    /// Counts memory.
    pub(super) fn add_bytes(&mut self, bytes: usize) -> Result<(), Mismatch> {
        self.bytes = self.bytes.saturating_add(bytes);
        if self.bytes > MAX_DECODED_BYTES {
            return Err(Mismatch::limit(format!(
                "the data needs more than {MAX_DECODED_BYTES} bytes of memory"
            )));
        }
        Ok(())
    }

    /// Counts `value` and everything in it.
    pub(super) fn add_json(&mut self, value: &Value, depth: usize) -> Result<(), Mismatch> {
        self.add_value(depth)?;
        match value {
            Value::Array(elements) => elements.iter().try_for_each(|value| self.add_json(value, depth + 1)),
            Value::Object(fields) => fields.values().try_for_each(|value| self.add_json(value, depth + 1)),
            _ => Ok(()),
        }
    }
}

/// A cursor over a payload. Both formats use base-128 varints.
pub(super) struct Input<'a>(pub(super) &'a [u8]);

impl<'a> Input<'a> {
    pub(super) fn take(&mut self, len: u64) -> Result<&'a [u8], Mismatch> {
        let taken = usize::try_from(len).ok().and_then(|len| self.0.split_off(..len));
        taken.ok_or_else(|| Mismatch::new(format!("expected {len} bytes, but {} remain", self.0.len())))
    }

    pub(super) fn array<const N: usize>(&mut self) -> Result<[u8; N], Mismatch> {
        let mut array = [0; N];
        array.copy_from_slice(self.take(N as u64)?);
        Ok(array)
    }

    pub(super) fn varint(&mut self) -> Result<u64, Mismatch> {
        let mut value = 0;
        for shift in (0..64).step_by(7) {
            let &byte = self.0.split_off_first().ok_or_else(|| Mismatch::new("the data ends too early"))?;
            if shift == 63 && byte > 1 {
                break;
            }
            value |= u64::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Ok(value);
            }
        }
        Err(Mismatch::new("an integer has more than 64 bits"))
    }

    pub(super) fn zigzag(&mut self) -> Result<i64, Mismatch> {
        self.varint().map(|value| (value >> 1).cast_signed() ^ -(value & 1).cast_signed())
    }
}

pub(super) fn write_varint(out: &mut Vec<u8>, mut value: u64) {
    while value >= 0x80 {
        out.push(value as u8 | 0x80);
        value >>= 7;
    }
    out.push(value as u8);
}

pub(super) fn write_zigzag(out: &mut Vec<u8>, value: i64) {
    write_varint(out, ((value << 1) ^ (value >> 63)).cast_unsigned());
}

/// Returns whether `name` matches `[A-Za-z_][A-Za-z0-9_]*`.
pub(super) fn is_identifier(name: &str) -> bool {
    name.starts_with(|first: char| !first.is_ascii_digit())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
}
