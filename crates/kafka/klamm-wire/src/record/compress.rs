//! The five compression codecs of record batches. Decompression has a size limit, so a compression
//! bomb causes an error instead of exhausting memory.

use std::io::{self, Read, Write};

use bytes::Bytes;

use crate::ErrorCode;
use crate::record::error::RecordError;
use crate::record::lz4_hc;

/// The level at which Kafka uses the fast LZ4 compressor (`CompressionType.LZ4.defaultLevel`). Any
/// other level uses high compression.
const LZ4_DEFAULT_LEVEL: i32 = 9;

/// The compression codec of a batch's records (`CompressionType`).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, Default)]
pub enum Compression {
    /// No compression.
    #[default]
    None = 0,
    /// gzip.
    Gzip = 1,
    /// snappy, in snappy-java's block framing.
    Snappy = 2,
    /// LZ4 frames.
    Lz4 = 3,
    /// Zstandard, which requires Produce v7 or later.
    Zstd = 4,
}

impl Compression {
    /// All codecs.
    pub const ALL: [Self; 5] = [Self::None, Self::Gzip, Self::Snappy, Self::Lz4, Self::Zstd];

    /// Returns the codec in the lowest three bits of a batch's attributes, or `None` for the three
    /// unassigned ids.
    pub const fn from_attributes(attributes: i16) -> Option<Self> {
        match attributes & 0x07 {
            0 => Some(Self::None),
            1 => Some(Self::Gzip),
            2 => Some(Self::Snappy),
            3 => Some(Self::Lz4),
            4 => Some(Self::Zstd),
            _ => None,
        }
    }

    /// Returns the codec with this `compression.type` name.
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|codec| codec.name() == name)
    }

    /// Returns the codec's id in a batch's attributes.
    pub const fn id(self) -> i16 {
        self as i16
    }

    /// Returns the codec's `compression.type` name.
    pub const fn name(self) -> &'static str {
        match self {
            Self::None => "none",
            Self::Gzip => "gzip",
            Self::Snappy => "snappy",
            Self::Lz4 => "lz4",
            Self::Zstd => "zstd",
        }
    }
}

/// Decompresses `bytes`, and fails if the output exceeds `limit` bytes.
///
/// Uncompressed records are returned unchanged, regardless of the limit.
pub fn decompress(codec: Compression, bytes: &Bytes, limit: usize) -> Result<Bytes, RecordError> {
    if codec == Compression::None {
        return Ok(bytes.clone());
    }
    let mut out = Vec::new();
    expand(codec, bytes, limit, &mut out).map_err(|error| error.into_record_error(codec, limit))?;
    Ok(out.into())
}

/// Decompresses roughly the first `limit` bytes, or fewer if the data ends or is invalid before
/// that.
pub fn decompress_head(codec: Compression, bytes: &Bytes, limit: usize) -> Bytes {
    if codec == Compression::None {
        return bytes.slice(..bytes.len().min(limit));
    }
    let mut out = Vec::new();
    // Ignore any error, because the output before it is still valid.
    let _ = expand(codec, bytes, limit, &mut out);
    out.into()
}

fn expand(codec: Compression, input: &[u8], limit: usize, out: &mut Vec<u8>) -> Result<(), CodecError> {
    match codec {
        Compression::None => out.extend_from_slice(input),
        Compression::Gzip => read_bounded(flate2::read::MultiGzDecoder::new(input), limit, out)?,
        Compression::Snappy => snappy::decompress(input, limit, out)?,
        Compression::Lz4 => read_bounded(lz4_flex::frame::FrameDecoder::new(input), limit, out)?,
        Compression::Zstd => zstd_codec::decompress(input, limit, out)?,
    }
    Ok(())
}

/// Rejects the LZ4 frames that `lz4_flex` can read but Kafka cannot: those with dependent blocks,
/// and those in the legacy format without flags (`Lz4BlockInputStream.readHeader`).
pub(crate) fn check_lz4_frame(frame: &[u8]) -> Result<(), RecordError> {
    const MAGIC: [u8; 4] = 0x184D_2204_u32.to_le_bytes();
    const INDEPENDENT_BLOCKS: u8 = 0x20;
    let problem = match frame {
        [a, b, c, d, ..] if [*a, *b, *c, *d] != MAGIC => "Stream unsupported (invalid magic bytes)",
        [_, _, _, _, flags, ..] if flags & INDEPENDENT_BLOCKS == 0 => "Dependent block stream is unsupported",
        _ => return Ok(()),
    };
    Err(CodecError::Io(io::Error::other(problem)).into_record_error(Compression::Lz4, usize::MAX))
}

/// Compresses `bytes` at a codec-specific `level`, or at the codec's default level if it is `None`.
pub fn compress(codec: Compression, bytes: &Bytes, level: Option<i32>) -> Result<Bytes, RecordError> {
    let out = match codec {
        Compression::None => return Ok(bytes.clone()),
        Compression::Gzip => gzip(bytes, level),
        Compression::Snappy => snappy::compress(bytes),
        Compression::Lz4 => match level {
            None | Some(LZ4_DEFAULT_LEVEL) => lz4(bytes),
            Some(level) => Ok(lz4_hc::frame(bytes, level)),
        },
        Compression::Zstd => zstd_codec::compress(bytes, level),
    };
    out.map(Bytes::from).map_err(|error| error.into_record_error(codec, usize::MAX))
}

/// An error from a codec.
enum CodecError {
    TooLarge,
    #[cfg_attr(feature = "zstd", expect(dead_code, reason = "only used without the zstd feature"))]
    NotBuiltIn,
    Io(io::Error),
}

impl From<io::Error> for CodecError {
    fn from(error: io::Error) -> Self {
        Self::Io(error)
    }
}

impl CodecError {
    fn into_record_error(self, codec: Compression, limit: usize) -> RecordError {
        let name = codec.name();
        match self {
            Self::TooLarge => {
                RecordError::invalid(format!("the {name} records of a batch expand beyond {limit} bytes"))
            }
            Self::NotBuiltIn => RecordError::new(
                ErrorCode::UnsupportedCompressionType,
                format!("this build of klamm does not support {name} compression"),
            ),
            // Kafka does not catch the codec's exception, and responds with `UNKNOWN_SERVER_ERROR`.
            Self::Io(error) => RecordError::new(
                ErrorCode::UnknownServerError,
                format!("failed to decompress the {name} records of a batch: {error}"),
            ),
        }
    }
}

fn read_bounded(reader: impl Read, limit: usize, out: &mut Vec<u8>) -> Result<(), CodecError> {
    reader.take((limit as u64).saturating_add(1)).read_to_end(out)?;
    if out.len() > limit { Err(CodecError::TooLarge) } else { Ok(()) }
}

fn gzip(bytes: &[u8], level: Option<i32>) -> Result<Vec<u8>, CodecError> {
    let level = match level {
        Some(level @ 0..=9) => flate2::Compression::new(level.unsigned_abs()),
        _ => flate2::Compression::default(),
    };
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), level);
    encoder.write_all(bytes)?;
    Ok(encoder.finish()?)
}

fn lz4(bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
    use lz4_flex::frame::{BlockMode, BlockSize, FrameEncoder, FrameInfo};
    // Match Kafka's `Lz4BlockOutputStream`: independent blocks of 64 KiB without checksums.
    let info = FrameInfo::new().block_mode(BlockMode::Independent).block_size(BlockSize::Max64KB);
    let mut encoder = FrameEncoder::with_frame_info(info, Vec::new());
    encoder.write_all(bytes)?;
    Ok(encoder.finish().map_err(io::Error::from)?)
}

/// snappy-java's framing: a 16-byte header followed by length-prefixed blocks. As in snappy-java,
/// input without that header is read as one raw block.
mod snappy {
    use super::CodecError;
    use snap::raw::{Decoder, Encoder, decompress_len, max_compress_len};
    use std::io;

    const MAGIC: [u8; 8] = *b"\x82SNAPPY\0";
    const HEADER: [u8; 16] = *b"\x82SNAPPY\0\0\0\0\x01\0\0\0\x01";
    const BLOCK: usize = 32 * 1024;
    /// The maximum compression ratio: three bytes of input expand to at most 64.
    const MAX_RATIO: usize = 22;

    pub(super) fn decompress(mut input: &[u8], limit: usize, out: &mut Vec<u8>) -> Result<(), CodecError> {
        if !input.starts_with(&MAGIC) {
            return block(input, limit, out);
        }
        while !input.is_empty() {
            if input.starts_with(&MAGIC) {
                input = input.get(HEADER.len()..).ok_or_else(truncated)?;
                continue;
            }
            let len = input.split_off(..4).ok_or_else(truncated)?;
            let len = u32::from_be_bytes([len[0], len[1], len[2], len[3]]) as usize;
            block(input.split_off(..len).ok_or_else(truncated)?, limit, out)?;
        }
        Ok(())
    }

    fn block(input: &[u8], limit: usize, out: &mut Vec<u8>) -> Result<(), CodecError> {
        let len = decompress_len(input).map_err(io::Error::from)?;
        if len > limit.saturating_sub(out.len()) {
            return Err(CodecError::TooLarge);
        }
        if len > input.len().saturating_mul(MAX_RATIO) {
            return Err(CodecError::Io(io::Error::other(
                "snappy block declares an impossible uncompressed length",
            )));
        }
        let start = out.len();
        out.resize(start + len, 0);
        Decoder::new().decompress(input, &mut out[start..]).map_err(io::Error::from)?;
        Ok(())
    }

    pub(super) fn compress(bytes: &[u8]) -> Result<Vec<u8>, CodecError> {
        let mut out = HEADER.to_vec();
        let mut encoder = Encoder::new();
        for block in bytes.chunks(BLOCK) {
            let start = out.len();
            out.resize(start + 4 + max_compress_len(block.len()), 0);
            let len = encoder.compress(block, &mut out[start + 4..]).map_err(io::Error::from)?;
            // A block of 32 KiB compresses to far less than 4 GiB.
            out[start..start + 4].copy_from_slice(&(len as u32).to_be_bytes());
            out.truncate(start + 4 + len);
        }
        Ok(out)
    }

    fn truncated() -> CodecError {
        CodecError::Io(io::Error::from(io::ErrorKind::UnexpectedEof))
    }
}

#[cfg(feature = "zstd")]
mod zstd_codec {
    use super::{CodecError, read_bounded};

    pub(super) fn decompress(input: &[u8], limit: usize, out: &mut Vec<u8>) -> Result<(), CodecError> {
        read_bounded(zstd::stream::read::Decoder::with_buffer(input)?, limit, out)
    }

    pub(super) fn compress(bytes: &[u8], level: Option<i32>) -> Result<Vec<u8>, CodecError> {
        Ok(zstd::stream::encode_all(bytes, level.unwrap_or(zstd::DEFAULT_COMPRESSION_LEVEL))?)
    }
}

#[cfg(not(feature = "zstd"))]
mod zstd_codec {
    use super::CodecError;

    /// Decompresses all frames. The web UI needs this to replay the requests of real clients.
    #[cfg(target_family = "wasm")]
    pub(super) fn decompress(mut input: &[u8], limit: usize, out: &mut Vec<u8>) -> Result<(), CodecError> {
        while !input.is_empty() {
            let frame = ruzstd::decoding::StreamingDecoder::new(&mut input).map_err(std::io::Error::other)?;
            super::read_bounded(frame, limit, out)?;
        }
        Ok(())
    }

    #[cfg(not(target_family = "wasm"))]
    pub(super) fn decompress(_: &[u8], _: usize, _: &mut Vec<u8>) -> Result<(), CodecError> {
        Err(CodecError::NotBuiltIn)
    }

    pub(super) fn compress(_: &[u8], _: Option<i32>) -> Result<Vec<u8>, CodecError> {
        Err(CodecError::NotBuiltIn)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn compression_round_trips() {
        let long: Vec<u8> = (0..200_000u32).flat_map(|i| (i / 7).to_le_bytes()).collect();
        for sample in [Bytes::new(), Bytes::from_static(b"x"), Bytes::from(long)] {
            for codec in Compression::ALL {
                let compressed = compress(codec, &sample, None).unwrap();
                assert_eq!(decompress(codec, &compressed, sample.len()).unwrap(), sample, "{codec:?}");
            }
        }
    }

    #[test]
    fn compression_bomb_is_rejected() {
        let zeros = Bytes::from(vec![0u8; 4 << 20]);
        for codec in [Compression::Gzip, Compression::Snappy, Compression::Lz4, Compression::Zstd] {
            let compressed = compress(codec, &zeros, None).unwrap();
            let error = decompress(codec, &compressed, zeros.len() - 1).unwrap_err();
            assert_eq!(error.code, ErrorCode::InvalidRecord, "{codec:?}: {error}");
        }
    }

    #[test]
    fn raw_snappy_without_framing_is_decompressed() {
        let text = Bytes::from_static(b"a raw block, as some clients send it, without snappy-java's head");
        let raw = Bytes::from(snap::raw::Encoder::new().compress_vec(&text).unwrap());
        assert_eq!(decompress(Compression::Snappy, &raw, 1000).unwrap(), text);
    }

    #[test]
    fn invalid_data_is_rejected_by_every_codec() {
        let garbage = Bytes::from_static(b"\xff\xff\xff\xff\x0f nonsense that no codec wrote");
        for codec in [Compression::Gzip, Compression::Snappy, Compression::Lz4, Compression::Zstd] {
            decompress(codec, &garbage, 1 << 20).unwrap_err();
        }
    }
}
