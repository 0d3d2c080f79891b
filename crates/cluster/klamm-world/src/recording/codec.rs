//! Encoding and decoding of the primitive values of an entry.

use std::time::Duration;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use klamm_common::{Address, NodeId};
use klamm_wire::StrBytes;

use crate::settings::LinkSettings;

/// An encoder that builds one entry at a time.
#[derive(Debug, Default)]
pub(super) struct Encoder {
    pub(super) entry: BytesMut,
    taken: bool,
}

impl Encoder {
    /// Returns the finished entry. The next write starts a new one.
    pub(super) fn take(&mut self) -> &[u8] {
        self.taken = true;
        &self.entry
    }

    fn buffer(&mut self) -> &mut BytesMut {
        if std::mem::take(&mut self.taken) {
            self.entry.clear();
        }
        &mut self.entry
    }

    pub(super) fn varint(&mut self, mut value: u64) {
        let out = self.buffer();
        while value >= 0x80 {
            out.put_u8((value & 0x7f) as u8 | 0x80);
            value >>= 7;
        }
        out.put_u8(value as u8);
    }

    /// Writes a signed integer in zigzag encoding.
    pub(super) fn signed(&mut self, value: i64) {
        self.varint(((value << 1) ^ (value >> 63)) as u64);
    }

    pub(super) fn bytes(&mut self, bytes: &[u8]) {
        self.varint(bytes.len() as u64);
        self.entry.put_slice(bytes);
    }

    pub(super) fn optional(&mut self, text: Option<&str>) {
        match text {
            None => self.varint(0),
            Some(text) => {
                self.varint(1);
                self.bytes(text.as_bytes());
            }
        }
    }

    pub(super) fn node(&mut self, node: NodeId) {
        self.signed(node.0.into());
    }

    pub(super) fn link(&mut self, link: LinkSettings) {
        self.varint(u64::try_from(link.latency.as_nanos()).unwrap_or(u64::MAX));
        self.varint(u64::try_from(link.jitter.as_nanos()).unwrap_or(u64::MAX));
    }

    pub(super) fn address(&mut self, address: &Address) {
        self.bytes(address.host.as_bytes());
        self.varint(address.port.into());
    }
}

/// An error while decoding an entry.
#[derive(Debug)]
pub(super) struct DecodeError(pub(super) String);

pub(super) type Decoded<T> = Result<T, DecodeError>;

pub(super) fn invalid<T>(message: impl Into<String>) -> Decoded<T> {
    Err(DecodeError(message.into()))
}

/// A decoder for one entry.
#[derive(Debug)]
pub(super) struct Decoder {
    pub(super) entry: Bytes,
}

impl Decoder {
    pub(super) fn new(entry: Vec<u8>) -> Self {
        Self { entry: entry.into() }
    }

    pub(super) fn varint(&mut self) -> Decoded<u64> {
        let mut value = 0_u64;
        for shift in (0..64).step_by(7) {
            let Ok(byte) = self.entry.try_get_u8() else { return invalid("unexpected end of entry") };
            value |= u64::from(byte & 0x7f) << shift;
            if byte & 0x80 == 0 {
                return Ok(value);
            }
        }
        invalid("varint is too long")
    }

    pub(super) fn signed<T: TryFrom<i64>>(&mut self) -> Decoded<T> {
        let value = self.varint()?;
        let value = (value >> 1) as i64 ^ -((value & 1) as i64);
        T::try_from(value).or_else(|_| invalid(format!("{value} is out of range")))
    }

    pub(super) fn blob(&mut self) -> Decoded<Bytes> {
        let len = usize::try_from(self.varint()?).unwrap_or(usize::MAX);
        if len > self.entry.len() {
            return invalid("byte array is truncated");
        }
        Ok(self.entry.split_to(len))
    }

    pub(super) fn text(&mut self) -> Decoded<StrBytes> {
        let len = usize::try_from(self.varint()?).unwrap_or(usize::MAX);
        if len > self.entry.len() {
            return invalid("string is truncated");
        }
        StrBytes::from_utf8(self.entry.split_to(len)).or_else(|_| invalid("string is not valid UTF-8"))
    }

    pub(super) fn optional(&mut self) -> Decoded<Option<StrBytes>> {
        match self.varint()? {
            0 => Ok(None),
            1 => self.text().map(Some),
            other => invalid(format!("invalid option tag {other}")),
        }
    }

    pub(super) fn node(&mut self) -> Decoded<NodeId> {
        self.signed().map(NodeId)
    }

    pub(super) fn link(&mut self) -> Decoded<LinkSettings> {
        Ok(LinkSettings {
            latency: Duration::from_nanos(self.varint()?),
            jitter: Duration::from_nanos(self.varint()?),
        })
    }

    pub(super) fn list<T>(&mut self, mut item: impl FnMut(&mut Self) -> Decoded<T>) -> Decoded<Vec<T>> {
        let count = self.varint()?;
        (0..count).map(|_| item(self)).collect()
    }

    pub(super) fn address(&mut self) -> Decoded<Address> {
        Ok(Address { host: self.text()?, port: self.port()? })
    }

    pub(super) fn port(&mut self) -> Decoded<u16> {
        u16::try_from(self.varint()?).or_else(|_| invalid("port is out of range"))
    }

    pub(super) fn number<T: TryFrom<u64>>(&mut self) -> Decoded<T> {
        let value = self.varint()?;
        T::try_from(value).or_else(|_| invalid(format!("{value} is out of range")))
    }
}
