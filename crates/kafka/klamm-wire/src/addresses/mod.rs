//! Finds and rewrites the node addresses in responses, for a proxy between clients and a cluster.
//!
//! A response is scanned according to its schema, up to its last address. Nothing is decoded, and
//! all other bytes are left unchanged. `cargo xtask codegen` generates the table from Kafka's
//! response schemas, so that no address is missed.

mod table;

use std::ops::RangeInclusive;

use bytes::{BufMut, Bytes, BytesMut};

use crate::frame::FrameError;
use crate::record::varint;

/// An instruction that scans the next part of a struct.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Op {
    /// Fixed-size fields with this total size in bytes.
    Skip(u8),
    /// A string with a two-byte length prefix.
    Short,
    /// A varint count, followed by that many elements of this size in bytes.
    Compact(u8),
    /// An array of structs with a four-byte count.
    Array(u8),
    /// An array of structs with a varint count.
    CompactArray(u8),
    /// The id of the node that the following addresses belong to.
    Node,
    /// The host of an address, with a two-byte length prefix.
    Host,
    /// The host of an address, with a varint length prefix.
    CompactHost,
    /// The port of an address, with this size in bytes.
    Port(u8),
    /// Tagged fields, with the index of the list of tags that contain addresses.
    Tags(u8),
}

/// A tagged field that contains addresses.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Tag {
    tag: u32,
    program: u8,
}

/// The scan programs of a response, one per version starting at `first_version`.
#[derive(Debug)]
struct Layout {
    first_version: i16,
    programs: &'static [u8],
}

/// The advertised address of a node.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Address {
    pub node: i32,
    pub host: String,
    pub port: u16,
}

/// Returns the versions of an API for which the positions of addresses are known, or `None` if the
/// API is newer than the schemas.
pub fn versions(api_key: i16) -> Option<RangeInclusive<i16>> {
    let Layout { first_version, programs } = table::RESPONSES.get(usize::try_from(api_key).ok()?)?;
    let count = i16::try_from(programs.len()).ok().filter(|count| *count > 0)?;
    Some(*first_version..=*first_version + count - 1)
}

/// Returns whether this version of an API's response contains addresses, or `None` if that is
/// unknown.
pub fn has_addresses(api_key: i16, version: i16) -> Option<bool> {
    program(api_key, version).map(|program| program != 0)
}

/// Returns the scan program for a version. Program 0 means that there are no addresses. This also
/// applies to versions older than the schemas, because only versions without addresses were removed
/// from them.
fn program(api_key: i16, version: i16) -> Option<u8> {
    let known = versions(api_key)?;
    if version < *known.start() {
        return Some(0);
    }
    let at = usize::try_from(version - known.start()).ok()?;
    table::RESPONSES.get(usize::try_from(api_key).ok()?)?.programs.get(at).copied()
}

/// Rewrites the addresses in a response, given without the frame's length prefix. `change` returns
/// the replacement for an address, if any. Returns `None` if nothing was changed.
///
/// # Errors
///
/// Returns an error if the response does not match its schema, or if the schema is unknown.
pub fn rewrite(
    api_key: i16,
    version: i16,
    response: &[u8],
    change: &mut dyn FnMut(&Address) -> Option<(String, u16)>,
) -> Result<Option<Bytes>, FrameError> {
    let program = program(api_key, version).ok_or(FrameError::Header("unknown API version"))?;
    if program == 0 {
        return Ok(None);
    }
    let out = BytesMut::new();
    let mut scanner =
        Scanner { response, position: 0, copied: 0, out, node: -1, host: None, changed: false, change };
    scanner
        .run(program)
        .ok_or(FrameError::Header("the response is truncated, or a length exceeds its size"))?;
    if !scanner.changed {
        return Ok(None);
    }
    scanner.copy(response.len());
    Ok(Some(scanner.out.freeze()))
}

struct Scanner<'a> {
    response: &'a [u8],
    /// The read position.
    position: usize,
    /// The number of response bytes that have been copied to `out` or replaced in it.
    copied: usize,
    out: BytesMut,
    /// The most recently read node id.
    node: i32,
    host: Option<PendingHost<'a>>,
    changed: bool,
    change: &'a mut dyn FnMut(&Address) -> Option<(String, u16)>,
}

/// A host whose port has not been read yet.
struct PendingHost<'a> {
    /// The position of the host's length prefix.
    start: usize,
    compact: bool,
    host: &'a str,
}

impl<'a> Scanner<'a> {
    fn run(&mut self, program: u8) -> Option<()> {
        for op in table::PROGRAMS[usize::from(program)] {
            match *op {
                Op::Skip(bytes) => drop(self.take(bytes.into())?),
                Op::Short => drop(self.short()?),
                Op::Compact(size) => {
                    let count = self.compact()?;
                    self.take(count.checked_mul(size.into())?)?;
                }
                Op::Array(element) => {
                    // A null array has count -1 and is treated as empty.
                    let count = i32::from_be_bytes(self.take(4)?.try_into().ok()?);
                    for _ in 0..count {
                        self.run(element)?;
                    }
                }
                Op::CompactArray(element) => {
                    for _ in 0..self.compact()? {
                        self.run(element)?;
                    }
                }
                Op::Node => self.node = i32::from_be_bytes(self.take(4)?.try_into().ok()?),
                Op::Host => {
                    let start = self.position;
                    let host = std::str::from_utf8(self.short()?).ok()?;
                    self.host = Some(PendingHost { start, compact: false, host });
                }
                Op::CompactHost => {
                    let start = self.position;
                    let len = self.compact()?;
                    let host = std::str::from_utf8(self.take(len)?).ok()?;
                    self.host = Some(PendingHost { start, compact: true, host });
                }
                Op::Port(size) => self.port(size.into())?,
                Op::Tags(known) => self.tags(table::TAGS[usize::from(known)])?,
            }
        }
        Some(())
    }

    /// Reads the port, which completes the address, and writes the replacement if there is one.
    fn port(&mut self, size: usize) -> Option<()> {
        let PendingHost { start, compact, host } = self.host.take()?;
        let port = self.take(size)?.iter().fold(0_u32, |port, byte| port << 8 | u32::from(*byte));
        // An unknown node has an empty host or port -1.
        let Some(port) = u16::try_from(port).ok().filter(|port| *port > 0 && !host.is_empty()) else {
            return Some(());
        };
        let address = Address { node: self.node, host: host.to_owned(), port };
        let Some((host, port)) = (self.change)(&address) else { return Some(()) };
        self.changed = true;
        self.copy(start);
        if compact {
            varint::write_unsigned(&mut self.out, u32::try_from(host.len()).ok()? + 1);
        } else {
            self.out.put_i16(i16::try_from(host.len()).ok()?);
        }
        self.out.put_slice(host.as_bytes());
        self.out.put_uint(port.into(), size);
        self.copied = self.position;
        Some(())
    }

    fn tags(&mut self, known: &[Tag]) -> Option<()> {
        for _ in 0..self.varint()? {
            let tag = self.varint()?;
            let size_at = self.position;
            let size = self.varint()? as usize;
            let Some(Tag { program, .. }) = known.iter().find(|known| known.tag == tag) else {
                self.take(size)?;
                continue;
            };
            let end = self.position.checked_add(size)?;
            // The field is prefixed with its size, which changes if an address is rewritten.
            self.copy(size_at);
            let before = std::mem::take(&mut self.out);
            self.copied = self.position;
            self.run(*program)?;
            if self.position != end {
                return None;
            }
            self.copy(end);
            let field = std::mem::replace(&mut self.out, before);
            varint::write_unsigned(&mut self.out, u32::try_from(field.len()).ok()?);
            self.out.put_slice(&field);
        }
        Some(())
    }

    /// Copies the unchanged bytes up to position `to` into `out`.
    fn copy(&mut self, to: usize) {
        self.out.put_slice(&self.response[self.copied..to]);
        self.copied = to;
    }

    fn take(&mut self, bytes: usize) -> Option<&'a [u8]> {
        let taken = self.response.get(self.position..)?.get(..bytes)?;
        self.position += bytes;
        Some(taken)
    }

    /// Reads a string with a two-byte length prefix. Null is treated as empty.
    fn short(&mut self) -> Option<&'a [u8]> {
        let len = i16::from_be_bytes(self.take(2)?.try_into().ok()?);
        self.take(usize::try_from(len).unwrap_or(0))
    }

    /// Reads a compact length. Null is treated as 0.
    fn compact(&mut self) -> Option<usize> {
        Some((self.varint()? as usize).saturating_sub(1))
    }

    fn varint(&mut self) -> Option<u32> {
        let mut rest = self.response.get(self.position..)?;
        let value = varint::read_unsigned(&mut rest)?;
        self.position = self.response.len() - rest.len();
        Some(value)
    }
}

#[cfg(test)]
mod tests;
