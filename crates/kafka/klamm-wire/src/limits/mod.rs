//! Validates the sizes in a request or response before it is decoded.
//!
//! Elements take far more memory decoded than encoded, and a failed allocation aborts the process.
//! The encoded message is therefore scanned first, according to its schema. Each count and length
//! must fit in the remaining bytes, null may only appear in nullable fields, and the number of
//! elements is limited.
//!
//! The scan does not allocate. `cargo xtask codegen` generates the tables from Kafka's message
//! schemas.

mod requests;
#[cfg(feature = "client")]
mod responses;

use crate::api::ApiKey;
use crate::record::varint;

/// The maximum number of elements in one request, counting structs and strings in arrays, and
/// tagged fields.
pub const MAX_ELEMENTS: usize = 250_000;

/// The maximum number of elements in one response, which may describe a whole cluster.
#[cfg(feature = "client")]
const MAX_RESPONSE_ELEMENTS: usize = 4_000_000;

/// The encoding of a length, and whether it is nullable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Len {
    Plain,
    PlainOrNull,
    Compact,
    CompactOrNull,
}

/// An instruction that scans the next part of a struct.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Op {
    /// Fixed-size fields with this total size in bytes.
    Skip(u16),
    /// A string.
    Text(Len),
    /// A bytes or records field.
    Data(Len),
    /// An array of numbers of this size in bytes.
    Numbers(Len, u8),
    /// An array of structs or strings.
    Array(Len, u16),
    /// A nullable struct, prefixed with a presence byte.
    StructOrNull(u16),
    /// Tagged fields, with the index of the list of known tags.
    Tags(u16),
}

/// A known tagged field of a struct.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Tag {
    tag: u32,
    program: u16,
}

/// The scan programs of a message, one per version starting at `first_version`.
#[derive(Debug)]
struct Layout {
    first_version: i16,
    programs: &'static [u16],
}

/// The layouts of all requests, or of all responses.
#[derive(Debug)]
struct Table {
    programs: &'static [&'static [Op]],
    tags: &'static [&'static [Tag]],
    /// Indexed by API key.
    layouts: &'static [Layout],
}

impl Table {
    fn program(&self, key: ApiKey, version: i16) -> Result<u16, &'static str> {
        let layout = usize::try_from(key as i16).ok().and_then(|key| self.layouts.get(key));
        let program = layout.and_then(|layout| {
            let version = usize::try_from(version.checked_sub(layout.first_version)?).ok()?;
            layout.programs.get(version)
        });
        program.copied().ok_or("unknown API key or version")
    }
}

/// Validates the body of a request. The error describes the problem.
pub fn check(key: ApiKey, version: i16, body: &[u8]) -> Result<(), &'static str> {
    let table = &requests::TABLE;
    Scanner { table, rest: body, elements_left: MAX_ELEMENTS }.run(table.program(key, version)?)
}

/// Validates the body of a response. The error describes the problem.
#[cfg(feature = "client")]
pub(crate) fn check_response(key: ApiKey, version: i16, body: &[u8]) -> Result<(), &'static str> {
    let table = &responses::TABLE;
    Scanner { table, rest: body, elements_left: MAX_RESPONSE_ELEMENTS }.run(table.program(key, version)?)
}

/// The maximum length of a string in bytes. It is the limit of a two-byte length prefix, and Kafka
/// also applies it to compact strings.
const MAX_STRING_LEN: usize = 0x7fff;

const TRUNCATED: &str = "the body is truncated, or a length exceeds its size";
const NULL: &str = "a non-nullable field is null";
const TOO_MANY: &str = "the body has too many elements";
const TOO_LONG: &str = "a string is too long";

struct Scanner<'a> {
    table: &'static Table,
    rest: &'a [u8],
    elements_left: usize,
}

impl Scanner<'_> {
    fn run(&mut self, program: u16) -> Result<(), &'static str> {
        for op in self.table.programs[usize::from(program)] {
            match *op {
                Op::Skip(bytes) => self.skip(usize::from(bytes))?,
                Op::Text(len) => {
                    let bytes = match len {
                        Len::Plain | Len::PlainOrNull => self.short_len(len)?,
                        Len::Compact | Len::CompactOrNull => self.len(len)?,
                    };
                    if bytes > MAX_STRING_LEN {
                        return Err(TOO_LONG);
                    }
                    self.skip(bytes)?;
                }
                Op::Data(len) => {
                    let bytes = self.len(len)?;
                    self.skip(bytes)?;
                }
                Op::Numbers(len, size) => {
                    let count = self.len(len)?;
                    self.skip(count.checked_mul(usize::from(size)).ok_or(TRUNCATED)?)?;
                }
                Op::Array(len, element) => {
                    let count = self.len(len)?;
                    self.elements(count)?;
                    for _ in 0..count {
                        self.run(element)?;
                    }
                }
                Op::StructOrNull(content) => {
                    let (&present, rest) = self.rest.split_first().ok_or(TRUNCATED)?;
                    self.rest = rest;
                    match present as i8 {
                        1 => self.run(content)?,
                        -1 => {}
                        _ => return Err("invalid presence byte of a nullable struct"),
                    }
                }
                Op::Tags(known) => self.tags(self.table.tags[usize::from(known)])?,
            }
        }
        Ok(())
    }

    fn tags(&mut self, known: &[Tag]) -> Result<(), &'static str> {
        let count = self.varint()?;
        if count == 0 {
            return Ok(());
        }
        self.elements(count)?;
        for _ in 0..count {
            let tag = self.varint()?;
            let size = self.varint()?;
            let after = self.rest.len().checked_sub(size).ok_or(TRUNCATED)?;
            match known.iter().find(|field| field.tag as usize == tag) {
                // The decoder reads the field's content and ignores its declared size, so the two
                // must agree.
                Some(field) => {
                    self.run(field.program)?;
                    if self.rest.len() != after {
                        return Err("a tagged field's content does not match its declared size");
                    }
                }
                None => self.skip(size)?,
            }
        }
        Ok(())
    }

    /// Subtracts `count` from the element budget. Each element takes at least one byte.
    const fn elements(&mut self, count: usize) -> Result<(), &'static str> {
        if count > self.rest.len() {
            return Err(TRUNCATED);
        }
        match self.elements_left.checked_sub(count) {
            Some(left) => self.elements_left = left,
            None => return Err(TOO_MANY),
        }
        Ok(())
    }

    /// Reads the two-byte length of a string in a non-flexible version.
    fn short_len(&mut self, len: Len) -> Result<usize, &'static str> {
        let (bytes, rest) = self.rest.split_first_chunk().ok_or(TRUNCATED)?;
        self.rest = rest;
        non_negative(i64::from(i16::from_be_bytes(*bytes)), len)
    }

    fn len(&mut self, len: Len) -> Result<usize, &'static str> {
        match len {
            Len::Plain | Len::PlainOrNull => {
                let (bytes, rest) = self.rest.split_first_chunk().ok_or(TRUNCATED)?;
                self.rest = rest;
                non_negative(i64::from(i32::from_be_bytes(*bytes)), len)
            }
            Len::Compact | Len::CompactOrNull => {
                let raw = varint::read_unsigned(&mut self.rest).ok_or(TRUNCATED)?;
                non_negative(i64::from(raw) - 1, len)
            }
        }
    }

    fn varint(&mut self) -> Result<usize, &'static str> {
        varint::read_unsigned(&mut self.rest).map(|value| value as usize).ok_or(TRUNCATED)
    }

    fn skip(&mut self, bytes: usize) -> Result<(), &'static str> {
        self.rest = self.rest.get(bytes..).ok_or(TRUNCATED)?;
        Ok(())
    }
}

/// Validates a length. Null counts as 0 in a nullable field.
const fn non_negative(len: i64, kind: Len) -> Result<usize, &'static str> {
    match (len, kind) {
        (0.., _) => Ok(len as usize),
        (-1, Len::PlainOrNull | Len::CompactOrNull) => Ok(0),
        (-1, _) => Err(NULL),
        _ => Err(TRUNCATED),
    }
}

#[cfg(test)]
mod tests;
