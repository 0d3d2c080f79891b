//! Decodes the base64url-encoded JSON in JWTs.

use base64::Engine as _;
use base64::alphabet::URL_SAFE;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use serde_json::{Map, Value};

/// Padding is optional, as in Java's decoder.
const BASE64: GeneralPurpose = GeneralPurpose::new(
    &URL_SAFE,
    GeneralPurposeConfig::new()
        .with_decode_padding_mode(DecodePaddingMode::Indifferent)
        .with_decode_allow_trailing_bits(true),
);

pub(super) fn decode(part: &str) -> Option<Vec<u8>> {
    BASE64.decode(part).ok()
}

/// Parses the first JSON value in a JWT segment and ignores any trailing data. Returns `None` for
/// nesting deeper than 128 levels.
pub(super) fn value(part: &str) -> Option<Value> {
    let text = decode(part)?;
    serde_json::Deserializer::from_slice(&text).into_iter().next()?.ok()
}

/// Parses a JWT segment that must consist of exactly one JSON object.
pub(super) fn object(part: &str) -> Option<Map<String, Value>> {
    serde_json::from_slice(&decode(part)?).ok()
}
