//! Decompresses a recording.

use std::io::Read as _;
use std::sync::Arc;

use flate2::read::GzDecoder;

/// Maximum size of a recording, in bytes. All of it is held in memory.
const MAX_BYTES: u64 = 256 << 20;
/// The gzip magic number.
const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];

/// Returns the recording's bytes, decompressed if necessary.
pub(crate) fn decompress(file: &[u8]) -> Result<Arc<[u8]>, String> {
    if !file.starts_with(&GZIP_MAGIC) {
        return Ok(file.into());
    }
    let mut bytes = Vec::new();
    let read = GzDecoder::new(file).take(MAX_BYTES + 1).read_to_end(&mut bytes);
    // If the file is truncated, use the part that could be decompressed.
    if let Err(error) = read
        && bytes.is_empty()
    {
        return Err(format!("cannot decompress the recording: {error}"));
    }
    if bytes.len() as u64 > MAX_BYTES {
        return Err(format!("the recording is larger than {} MiB, the limit of the web UI", MAX_BYTES >> 20));
    }
    Ok(bytes.into())
}
