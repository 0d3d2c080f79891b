//! Tests that the tables agree with the decoder, and that no input that passes them makes the
//! decoder allocate much memory.
//!
//! The messages are generated from the tables themselves, so every API and version is covered.

use std::alloc::{GlobalAlloc, Layout as Shape, System};
use std::cell::Cell;

use bytes::{BufMut, Bytes, BytesMut};
use kafka_protocol::protocol::Encodable;

use super::*;
use crate::api::{APIS, Request, RequestHeader, decode_request, decode_response, encode_request};
use crate::messages::ResponseKind;
use crate::record::inspect::inspect_produced;

/// The memory limit in bytes for a thread that decodes one request.
const CAP: usize = 128 << 20;

/// An allocator that counts each thread's live bytes and fails allocations beyond [`CAP`]. The test
/// then aborts with "memory allocation of … bytes failed", as a broker would.
struct CappedAllocator;

thread_local! {
    static ALLOCATED: Cell<usize> = const { Cell::new(0) };
    static PEAK: Cell<usize> = const { Cell::new(0) };
}

#[global_allocator]
static ALLOCATOR: CappedAllocator = CappedAllocator;

// SAFETY: every call is either forwarded unchanged to the system allocator or returns null, which
// the contract allows.
unsafe impl GlobalAlloc for CappedAllocator {
    unsafe fn alloc(&self, layout: Shape) -> *mut u8 {
        let allocated = ALLOCATED.try_with(|allocated| {
            allocated.set(allocated.get().saturating_add(layout.size()));
            allocated.get()
        });
        let allocated = allocated.unwrap_or(0);
        let _ = PEAK.try_with(|peak| peak.set(peak.get().max(allocated)));
        if allocated > CAP {
            return std::ptr::null_mut();
        }
        // SAFETY: the caller upholds the contract.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, at: *mut u8, layout: Shape) {
        // Memory may be freed by a different thread than the one that allocated it.
        let _ = ALLOCATED.try_with(|allocated| allocated.set(allocated.get().saturating_sub(layout.size())));
        // SAFETY: the caller upholds the contract.
        unsafe { System.dealloc(at, layout) }
    }
}

fn peak_of<T>(work: impl FnOnce() -> T) -> (T, usize) {
    let before = ALLOCATED.get();
    PEAK.set(before);
    let result = work();
    (result, PEAK.get().saturating_sub(before))
}

/// A SplitMix64 generator, which makes the tests reproducible.
struct Random(u64);

impl Random {
    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut z = self.0;
        z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    fn below(&mut self, bound: usize) -> usize {
        (self.next() % bound as u64) as usize
    }
}

/// Returns the number of elements for an array at a given nesting depth.
type Count = fn(&mut Random, usize) -> usize;

/// A generator of messages that conform to a table.
struct Writer<'a> {
    table: &'static Table,
    out: BytesMut,
    random: &'a mut Random,
    count: Count,
    /// Whether to write nulls and tagged fields.
    rich: bool,
}

impl Writer<'_> {
    fn run(&mut self, program: u16, depth: usize) {
        for op in self.table.programs[usize::from(program)] {
            match *op {
                // Bytes of 0 and 1 are valid for every fixed-size type.
                Op::Skip(bytes) => {
                    let byte = if self.rich { self.random.below(2) as u8 } else { 0 };
                    self.out.put_bytes(byte, usize::from(bytes));
                }
                Op::Text(len) => {
                    if let Some(len) = self.len(len, true) {
                        self.out.put_bytes(b'x', len);
                    }
                }
                Op::Data(len) => {
                    if let Some(len) = self.len(len, false) {
                        self.out.put_bytes(0xff, len);
                    }
                }
                Op::Numbers(len, size) => {
                    if let Some(count) = self.len(len, false) {
                        self.out.put_bytes(1, count * usize::from(size));
                    }
                }
                Op::Array(len, element) => {
                    let count = (self.count)(self.random, depth);
                    self.put_len(len, count, false);
                    for _ in 0..count {
                        self.run(element, depth + 1);
                    }
                }
                Op::StructOrNull(content) => {
                    if self.rich && self.random.below(2) == 0 {
                        self.out.put_i8(1);
                        self.run(content, depth);
                    } else {
                        self.out.put_i8(-1);
                    }
                }
                Op::Tags(known) => self.tags(self.table.tags[usize::from(known)], depth),
            }
        }
    }

    fn tags(&mut self, known: &[Tag], depth: usize) {
        if !self.rich || depth > 4 {
            self.out.put_u8(0);
            return;
        }
        let fields: Vec<&Tag> = known.iter().filter(|_| self.random.below(2) == 0).collect();
        varint::write_unsigned(&mut self.out, fields.len() as u32 + 1);
        for field in fields {
            let outer = std::mem::take(&mut self.out);
            self.run(field.program, depth + 1);
            let content = std::mem::replace(&mut self.out, outer);
            varint::write_unsigned(&mut self.out, field.tag);
            varint::write_unsigned(&mut self.out, content.len() as u32);
            self.out.put_slice(&content);
        }
        // Add one unknown tagged field.
        self.out.put_slice(&[99, 2, 7, 7]);
    }

    fn len(&mut self, len: Len, short: bool) -> Option<usize> {
        let nullable = matches!(len, Len::PlainOrNull | Len::CompactOrNull);
        if self.rich && nullable && self.random.below(4) == 0 {
            match len {
                Len::PlainOrNull if short => self.out.put_i16(-1),
                Len::PlainOrNull => self.out.put_i32(-1),
                _ => self.out.put_u8(0),
            }
            return None;
        }
        let count = if self.rich { self.random.below(4) } else { 0 };
        self.put_len(len, count, short);
        Some(count)
    }

    fn put_len(&mut self, len: Len, count: usize, short: bool) {
        match len {
            Len::Plain | Len::PlainOrNull if short => self.out.put_i16(count as i16),
            Len::Plain | Len::PlainOrNull => self.out.put_i32(count as i32),
            Len::Compact | Len::CompactOrNull => varint::write_unsigned(&mut self.out, count as u32 + 1),
        }
    }
}

fn program(key: ApiKey, version: i16) -> u16 {
    requests::TABLE.program(key, version).unwrap()
}

fn every_version() -> impl Iterator<Item = (ApiKey, i16)> {
    APIS.iter().flat_map(|api| (api.min..=api.max).map(|version| (api.key, version)))
}

#[test]
fn tables_match_decoder() {
    let mut random = Random(1);
    for (key, version) in every_version() {
        for _ in 0..30 {
            let mut writer = Writer {
                table: &requests::TABLE,
                out: BytesMut::new(),
                random: &mut random,
                count: |random, depth| random.below(if depth < 3 { 4 } else { 2 }),
                rich: true,
            };
            writer.run(program(key, version), 0);
            let bytes = writer.out.freeze();
            check(key, version, &bytes).unwrap_or_else(|error| panic!("{key:?} v{version}: {error}"));
            let mut rest = bytes.clone();
            Request::decode(key, &mut rest, version)
                .unwrap_or_else(|error| panic!("{key:?} v{version}: {error:#}\n{bytes:?}"));
            assert!(rest.is_empty(), "{key:?} v{version}: decoding left {rest:?} of {bytes:?} unread");
        }
    }
}

#[test]
fn valid_responses_decode_and_corrupted_ones_allocate_little_memory() {
    let mut random = Random(5);
    for (key, version) in every_version() {
        for _ in 0..20 {
            let mut writer = Writer {
                table: &responses::TABLE,
                out: BytesMut::new(),
                random: &mut random,
                count: |random, depth| random.below(if depth < 3 { 3 } else { 2 }),
                rich: true,
            };
            writer.run(responses::TABLE.program(key, version).unwrap(), 0);
            let bytes = writer.out.freeze();
            check_response(key, version, &bytes)
                .unwrap_or_else(|error| panic!("{key:?} v{version}: {error}"));
            let mut rest = bytes.clone();
            ResponseKind::decode(key, &mut rest, version)
                .unwrap_or_else(|error| panic!("{key:?} v{version}: {error:#}\n{bytes:?}"));
            assert!(rest.is_empty(), "{key:?} v{version}: decoding left {rest:?} of {bytes:?} unread");

            let mut frame = vec![0; 4 + crate::messages::response_header_version(key, version) as usize];
            frame.extend(&bytes);
            let at = random.below(frame.len());
            frame.splice(at..at, [b"\x7f\xff\xff\xff", b"\xff\xff\xff\x7f"][random.below(2)].iter().copied());
            let frame = Bytes::from(frame);
            let (_, peak) = peak_of(|| decode_response(key, version, frame.clone()));
            assert!(peak < 1 << 20, "{key:?} v{version}: {peak} bytes for {frame:?}");
        }
    }
}

#[test]
fn malformed_response_is_reported_as_a_response() {
    let error =
        |frame| decode_response(ApiKey::Metadata, 1, Bytes::from_static(frame)).unwrap_err().to_string();
    assert_eq!(error(b"\0\0"), "malformed Metadata v1 response: truncated header");
    assert_eq!(error(b"\0\0\0\0\x7f\xff\xff\xff"), format!("malformed Metadata v1 response: {TRUNCATED}"));
}

#[test]
fn corrupted_requests_allocate_little_memory() {
    let mut random = Random(2);
    for (key, version) in every_version() {
        let header = RequestHeader { api_key: key, api_version: version, correlation_id: 1, client_id: None };
        for _ in 0..40 {
            let mut writer = Writer {
                table: &requests::TABLE,
                out: BytesMut::new(),
                random: &mut random,
                count: |random, _| random.below(3),
                rich: true,
            };
            writer.run(program(key, version), 0);
            let mut body = writer.out.to_vec();
            match random.below(4) {
                0 => body.truncate(random.below(body.len() + 1)),
                1 => body = (0..random.below(60)).map(|_| random.next() as u8).collect(),
                _ => {}
            }
            for _ in 0..random.below(4).min(body.len()) {
                let at = random.below(body.len());
                body[at] = match random.below(3) {
                    0 => 0xff,
                    1 => 0x7f,
                    _ => random.next() as u8,
                };
            }
            let body = Bytes::from(body);
            let decode =
                || check(key, version, &body).map(|()| Request::decode(key, &mut body.clone(), version));
            let (_, peak) = peak_of(decode);
            assert!(peak < 1 << 20, "{key:?} v{version}: {peak} bytes for {body:?}");
            let mut frame = BytesMut::new();
            frame.put_i16(key as i16);
            frame.put_i16(header.api_version);
            frame.put_i32(header.correlation_id);
            frame.put_i16(random.below(8) as i16 - 2);
            frame.put_u8(random.next() as u8);
            frame.put_slice(&body);
            let _ = decode_request(frame.freeze());
        }
    }
}

#[test]
fn minimal_elements_allocate_little_memory_each() {
    const MANY: usize = 4_000;
    // At this size per element, `MAX_ELEMENTS` elements still fit within `CAP`.
    const BYTES_EACH: usize = CAP / MAX_ELEMENTS;
    let mut random = Random(3);
    // Layouts change little between versions, so test only the oldest and the newest.
    for (key, version) in APIS.iter().flat_map(|api| [(api.key, api.min), (api.key, api.max)]) {
        let shapes: [(usize, Count); 4] = [
            (1, |_, depth| [MANY, 0, 0, 0, 0, 0][depth]),
            (1, |_, depth| [1, MANY, 0, 0, 0, 0][depth]),
            (1, |_, depth| [1, 1, MANY, 0, 0, 0][depth]),
            (4, |_, depth| [MANY, 3, 0, 0, 0, 0][depth]),
        ];
        for (share, count) in shapes {
            let mut writer = Writer {
                table: &requests::TABLE,
                out: BytesMut::new(),
                random: &mut random,
                count,
                rich: false,
            };
            writer.run(program(key, version), 0);
            let body = writer.out.freeze();
            check(key, version, &body).unwrap();
            let (_, peak) = peak_of(|| Request::decode(key, &mut body.clone(), version));
            // A request may have several arrays at the same depth.
            let limit = MANY * share * 3 * BYTES_EACH;
            assert!(peak < limit, "{key:?} v{version}: {peak} bytes for {} elements", MANY * share);
        }
    }
}

#[test]
fn huge_counts_are_rejected() {
    // These would abort the process if they reached the decoder.
    assert_eq!(check(ApiKey::Metadata, 1, b"\x7f\xff\xff\xff"), Err(TRUNCATED));
    assert_eq!(check(ApiKey::Metadata, 12, b"\xff\xff\xff\xff\x0f"), Err(TRUNCATED));
    assert_eq!(check(ApiKey::Produce, 9, b"\0\0\x01\0\0\0\x10\xff\xff\xff\xff\x0f"), Err(TRUNCATED));
    let mut body = vec![0x00, 0x0f, 0x42, 0x40];
    body.extend(vec![0; 3_000_000]);
    assert_eq!(check(ApiKey::Metadata, 4, &body), Err(TOO_MANY));
    // Null in a version in which the field is not nullable.
    assert_eq!(check(ApiKey::Metadata, 0, b"\xff\xff\xff\xff"), Err(NULL));
    assert_eq!(check(ApiKey::Metadata, 1, b"\xff\xff\xff\xff"), Ok(()));
    assert_eq!(check(ApiKey::Metadata, 99, b""), Err("unknown API key or version"));
}

#[test]
fn random_records_allocate_little_memory() {
    let mut random = Random(4);
    for _ in 0..20_000 {
        let len = random.below(120);
        let mut bytes: Vec<u8> = (0..len).map(|_| random.next() as u8).collect();
        if len > 61 {
            bytes[..16].copy_from_slice(&[0; 16]);
            bytes[8..12].copy_from_slice(&(len as u32 - 12).to_be_bytes());
            bytes[16] = 2;
            bytes[21] = 0;
            bytes[22] &= 0x1f;
            let crc = crate::record::crc::crc32c(&bytes[21..]);
            bytes[17..21].copy_from_slice(&crc.to_be_bytes());
            bytes[23..27].copy_from_slice(&[0; 4]);
            bytes[57..61].copy_from_slice(&[0, 0, 0, 1]);
            let crc = crate::record::crc::crc32c(&bytes[21..]);
            bytes[17..21].copy_from_slice(&crc.to_be_bytes());
        }
        let bytes = Bytes::from(bytes);
        let (_, peak) = peak_of(|| inspect_produced(&bytes, 13));
        assert!(peak < 10 << 20, "{peak} bytes for {bytes:?}");
    }
}

#[test]
fn valid_request_passes_limits() {
    let header = RequestHeader {
        api_key: ApiKey::Fetch,
        api_version: 18,
        correlation_id: 1,
        client_id: Some("c".to_owned().into()),
    };
    let request = Request::Fetch(Default::default());
    let frame = encode_request(&header, &request).unwrap();
    assert_eq!(decode_request(frame.slice(4..)).unwrap().request, request);
}

/// A compact length can exceed Kafka's maximum string length.
#[test]
fn compact_string_longer_than_i16_max_is_rejected() {
    let checked = |len: usize| {
        let mut body = BytesMut::new();
        crate::messages::ShareGroupHeartbeatRequest::default()
            .with_member_id("m".repeat(len).into())
            .encode(&mut body, 1)
            .unwrap();
        check(ApiKey::ShareGroupHeartbeat, 1, &body)
    };
    assert_eq!(checked(0x7fff), Ok(()));
    assert_eq!(checked(0x8000), Err(TOO_LONG));
}
