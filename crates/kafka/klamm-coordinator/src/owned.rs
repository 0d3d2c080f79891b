//! Copies request data that must outlive the request.

use bytes::Bytes;
use klamm_wire::StrBytes;

/// Returns a deep copy of a string. A string in a request is a slice of the connection's read
/// buffer, so storing it would keep the whole buffer alive.
pub(crate) fn to_owned_str(text: &StrBytes) -> StrBytes {
    StrBytes::from_string(text.as_str().to_owned())
}

/// Like [`to_owned_str`], for bytes.
pub(crate) fn to_owned_bytes(bytes: &Bytes) -> Bytes {
    Bytes::copy_from_slice(bytes)
}
