//! Frames, which consist of a four-byte length followed by that many bytes (`NetworkReceive`).

use bytes::{Buf, BufMut, Bytes, BytesMut};

use crate::api::table::Api;
use crate::messages::ApiKey;

/// The size of a frame's length prefix in bytes.
pub const PREFIX_LEN: usize = 4;

/// An error from decoding a frame. As in Kafka, every error except
/// [`FrameError::UnsupportedApiVersions`] closes the connection.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FrameError {
    /// The length is negative or exceeds `socket.request.max.bytes`.
    #[error("invalid frame size {len} (the limit is {max} bytes)")]
    Size {
        /// The length in the frame's prefix.
        len: i32,
        max: usize,
    },
    /// The header is truncated or invalid.
    #[error("malformed request header: {0}")]
    Header(&'static str),
    /// The API key is not assigned.
    #[error("unknown API key {0}")]
    UnknownApi(i16),
    /// klamm does not implement the API.
    #[error("the {} API is not supported", Api::of(*.0).name)]
    NotServed(ApiKey),
    /// The API version is out of range.
    #[error("unsupported {} version {version} (supported: {min} to {max})", Api::of(*.key).name)]
    UnsupportedVersion {
        key: ApiKey,
        /// The requested version.
        version: i16,
        /// The lowest supported version.
        min: i16,
        /// The highest supported version.
        max: i16,
    },
    /// An ApiVersions request has an unsupported version. Respond with
    /// [`unsupported_api_versions`](crate::api::unsupported_api_versions) and keep the connection
    /// open (KIP-511).
    #[error("unsupported ApiVersions version")]
    UnsupportedApiVersions {
        /// The correlation id that the response must echo.
        correlation_id: i32,
    },
    /// The body does not match the schema.
    #[error("malformed {} v{version} request: {reason}", Api::of(*.key).name)]
    Malformed { key: ApiKey, version: i16, reason: String },
    /// The header or body of a response does not match the schema.
    #[error("malformed {} v{version} response: {reason}", Api::of(*.key).name)]
    MalformedResponse { key: ApiKey, version: i16, reason: String },
}

/// Removes the first frame from `buffer` and returns it without its length prefix, or `Ok(None)` if
/// it is incomplete.
///
/// The frame shares the buffer's memory. No memory is reserved based on the untrusted length. While
/// a frame is incomplete, [`missing`] returns the number of bytes still to come.
pub fn split_frame(buffer: &mut BytesMut, max: usize) -> Result<Option<Bytes>, FrameError> {
    let Some(len) = frame_len(buffer, max)? else { return Ok(None) };
    if buffer.len() < PREFIX_LEN + len {
        return Ok(None);
    }
    buffer.advance(PREFIX_LEN);
    Ok(Some(buffer.split_to(len).freeze()))
}

/// Returns the number of bytes that the first frame in `buffer` still lacks. If the length prefix
/// is incomplete, returns the number of bytes missing from the prefix.
pub fn missing(buffer: &[u8], max: usize) -> Result<usize, FrameError> {
    Ok(match frame_len(buffer, max)? {
        Some(len) => (PREFIX_LEN + len).saturating_sub(buffer.len()),
        None => PREFIX_LEN - buffer.len(),
    })
}

fn frame_len(mut buffer: &[u8], max: usize) -> Result<Option<usize>, FrameError> {
    if buffer.len() < PREFIX_LEN {
        return Ok(None);
    }
    let len = buffer.get_i32();
    match usize::try_from(len) {
        Ok(len) if len <= max => Ok(Some(len)),
        _ => Err(FrameError::Size { len, max }),
    }
}

/// Starts a response frame with a placeholder for the length, followed by the response header.
pub(crate) fn put_response_header(out: &mut BytesMut, key: ApiKey, version: i16, correlation_id: i32) {
    out.put_i32(0);
    out.put_i32(correlation_id);
    // ApiVersions responses always use header v0, because the client may not know yet which header
    // version to expect.
    if version >= Api::of(key).flexible && key != ApiKey::ApiVersions {
        out.put_u8(0);
    }
}

/// Fills in a frame's length prefix. `external_len` is the number of bytes of the frame that are
/// not in `out`.
pub(crate) fn finish_frame(mut out: BytesMut, external_len: usize) -> Bytes {
    let len = out.len() - 4 + external_len;
    // A frame is far smaller than 2 GiB, because the request bounds the size of its response.
    out[..4].copy_from_slice(&(len as u32).to_be_bytes());
    out.freeze()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn frames_are_split_one_at_a_time() {
        let mut buffer = BytesMut::from(&b"\0\0\0\x02ab\0\0\0\0\0\0\0\x03c"[..]);
        assert_eq!(split_frame(&mut buffer, 10).unwrap().unwrap(), "ab");
        assert_eq!(split_frame(&mut buffer, 10).unwrap().unwrap(), "");
        assert_eq!(split_frame(&mut buffer, 10).unwrap(), None);
        assert_eq!(missing(&buffer, 10).unwrap(), 2);
        assert_eq!(missing(&buffer[..1], 10).unwrap(), 3);
    }

    #[test]
    fn negative_and_oversized_lengths_are_rejected() {
        for len in [-1, i32::MIN, 11, i32::MAX] {
            let mut buffer = BytesMut::from(&len.to_be_bytes()[..]);
            assert_eq!(split_frame(&mut buffer, 10), Err(FrameError::Size { len, max: 10 }));
            assert_eq!(missing(&buffer, 10), Err(FrameError::Size { len, max: 10 }));
        }
    }
}
